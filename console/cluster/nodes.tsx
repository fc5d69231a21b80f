/** The node table on the Cluster page, and the operator's dialog for adding a node. */

import { useState } from "preact/hooks";
import type { ClusterStatusJson } from "../../client/index.ts";
import { InviteMachine } from "../access/invite-machine.tsx";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { Field, fieldValue } from "../components/form-fields.tsx";
import { isOneServer, isSingleServer, refreshCluster } from "../state/cluster.ts";
import { operator } from "../state/session.ts";
import { text } from "../text/text.ts";
import { NodeRow } from "./node-row.tsx";

export function Nodes({ status }: { readonly status: ClusterStatusJson }) {
  const [isAdding, setAdding] = useState(false);
  const { nodes: strings } = text.value;
  return (
    <section aria-labelledby="nodes-title">
      <div class="section-head">
        <h2 id="nodes-title">{strings.title}</h2>
        {operator.value !== undefined && <InviteMachine operator={operator.value} />}
        {operator.value !== undefined && !isOneServer.value && (
          <Button class="quiet" onClick={() => setAdding(true)}>
            {strings.add}
          </Button>
        )}
      </div>
      <table class="nodes" aria-labelledby="nodes-title">
        <thead>
          <tr>
            <th scope="col">{strings.node}</th>
            <th scope="col">{strings.condition}</th>
            <th scope="col">{strings.disk}</th>
            {!isSingleServer.value && <th scope="col">{strings.replicas}</th>}
            <th scope="col">{strings.verified}</th>
            {operator.value !== undefined && <td />}
          </tr>
        </thead>
        <tbody>
          {status.nodes.map((node) => (
            <NodeRow key={node.id} node={node} status={status} />
          ))}
        </tbody>
      </table>
      {isAdding && <AddNode onClose={() => setAdding(false)} />}
    </section>
  );
}

/** The dialog that adds a node. The node must already be running and waiting to join. */
export function AddNode({ onClose }: { readonly onClose: () => void }) {
  const { nodeActions: strings, nodes } = text.value;
  const add = async (form: HTMLFormElement) => {
    const peer = { host: fieldValue(form, "host"), port: Number(fieldValue(form, "port")) };
    await operator.value?.addNode({ id: fieldValue(form, "id"), peer });
    void refreshCluster();
  };
  return (
    <Confirm title={strings.add} detail={strings.addDetail} action={nodes.add} onClose={onClose} onConfirm={add}>
      <Field
        label={strings.id}
        name="id"
        required
        pattern="[a-z0-9][a-z0-9\-]{0,31}"
        placeholder="n4"
        spellcheck={false}
      />
      <Field label={strings.peerHost} name="host" required maxLength={255} spellcheck={false} />
      <Field label={strings.peerPort} name="port" required type="number" min={1} max={65_535} />
    </Confirm>
  );
}
