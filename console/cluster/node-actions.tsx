/**
 * The operator's action menu for a node: transfer leadership, drain, stop draining, remove. Each action asks for
 * confirmation.
 */

import { useState } from "preact/hooks";
import type { ClusterNodeJson, OperatorClient } from "../../client/index.ts";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { Choice } from "../components/form-fields.tsx";
import { isOneServer, refreshCluster } from "../state/cluster.ts";
import { operator } from "../state/session.ts";
import { text } from "../text/text.ts";

type Action = "lead" | "drain" | "keep" | "remove";

const calls: Readonly<
  Record<Action, (operator: OperatorClient, id: string, form: HTMLFormElement) => Promise<unknown>>
> = {
  lead: (api, id) => api.moveLeadership(id),
  drain: (api, id) => api.drain(id),
  keep: (api, id) => api.cancelDrain(id),
  remove: (api, id, form) => api.removeNode(id, { acceptDataLoss: new FormData(form).has("loss") }),
};

export function NodeActions({ node, isLeader }: { readonly node: ClusterNodeJson; readonly isLeader: boolean }) {
  const [selected, setSelected] = useState<Action>();
  const { nodes: strings, nodeActions } = text.value;
  const { id } = node;
  const menuId = `actions-${id}`;
  const details = {
    lead: nodeActions.leadDetail,
    drain: nodeActions.drainDetail,
    keep: nodeActions.keepDetail,
    remove: nodeActions.removeDetail,
  };
  return (
    <>
      <Button class="quiet" popovertarget={menuId} aria-label={strings.actionsLabel(id)}>
        <span aria-hidden="true">⋯</span>
      </Button>
      <div id={menuId} class="menu small" popover="auto">
        {availableActions(node, isLeader).map((action) => (
          <button type="button" key={action} popovertarget={menuId} onClick={() => setSelected(action)}>
            {strings[action]}
          </button>
        ))}
      </div>
      {selected !== undefined && (
        <Confirm
          title={nodeActions[selected](id)}
          detail={details[selected]}
          action={strings[selected]}
          isDestructive={selected === "remove"}
          onClose={() => setSelected(undefined)}
          onConfirm={async (form) => {
            if (operator.value !== undefined) await calls[selected](operator.value, id, form);
            void refreshCluster();
          }}
        >
          {selected === "remove" && node.state !== "up" && <Choice label={nodeActions.acceptLoss(id)} name="loss" />}
        </Confirm>
      )}
    </>
  );
}

function availableActions({ membership, condition, state }: ClusterNodeJson, isLeader: boolean): readonly Action[] {
  const isUp = state === "up";
  const mayLead = membership === "voter" && isUp && !isLeader && !isOneServer.value;
  const isStaying = condition !== "leaving" && condition !== "lost";
  return [
    ...(mayLead ? (["lead"] as const) : []),
    ...(isStaying ? ([condition === "draining" ? "keep" : "drain"] as const) : []),
    // A node that went down during its removal can be removed again, this time accepting data loss.
    ...(isStaying || (condition === "leaving" && !isUp) ? (["remove"] as const) : []),
  ];
}
