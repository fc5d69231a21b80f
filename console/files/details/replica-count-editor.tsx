/**
 * The control in the file details panel that changes a file's replica count. Before the user confirms, it shows how
 * many bytes the change would copy or free on which nodes. It asks before it leaves the only copy on a remote. An
 * explicit count can be given back to the folder's rule in the same way.
 */

import { useState } from "preact/hooks";
import type { EditPlanJson, FileRecordJson } from "../../../client/index.ts";
import { useAction, useQuery } from "../../components/async-hooks.ts";
import { Button } from "../../components/button.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { count, list } from "../../format.ts";
import { applyChange } from "../../state/files/listing.ts";
import { client } from "../../state/session.ts";
import type { Text } from "../../text/en.ts";
import { text } from "../../text/text.ts";
import { ConfirmCold } from "../actions/confirm-cold.tsx";
import { useReplicaChoices } from "../use-replica-choices.ts";

export function ReplicaCountEditor({ record }: { readonly record: FileRecordJson }) {
  const { name, replicas, version } = record;
  const [wanted, setWanted] = useState<number | "auto">(replicas);
  const [isAsking, setAsking] = useState(false);
  const { error, run } = useAction();
  const { max, remotes, isKnown, error: rulesError } = useReplicaChoices([name]);
  // Ask the node for a dry run each time the user picks a different count.
  const query = useQuery(String(wanted), async (signal) =>
    wanted === replicas ? undefined : await client.peek()?.planEdit(name, { replicas: wanted }, { signal }),
  );
  const { data, error: planError } = query.key === String(wanted) ? query : {};
  const plan = planError === undefined ? data : undefined; // after an error, `data` belongs to a previous count
  const shown = wanted === "auto" ? (plan?.replicas ?? replicas) : wanted;
  const isCold = shown === 1 && remotes.length > 0;
  const { file: strings } = text.value;
  const apply = async () => {
    const changed = await client.value?.edit(name, { replicas: wanted }, { ifMatch: `"v${version}"` });
    if (changed !== undefined) applyChange(name, changed);
  };
  return (
    <div class="count-editor">
      <div class="stepper" role="group" aria-label={strings.wanted}>
        <Button aria-label={strings.fewer} disabled={shown <= 1} onClick={() => setWanted(shown - 1)}>
          <span aria-hidden="true">−</span>
        </Button>
        <output>{count(shown)}</output>
        <Button aria-label={strings.more} disabled={shown >= max} onClick={() => setWanted(shown + 1)}>
          <span aria-hidden="true">+</span>
        </Button>
      </div>
      {record.explicitReplicas && wanted === replicas && (
        <Button onClick={() => setWanted("auto")}>{strings.followRule}</Button>
      )}
      {wanted !== replicas && (
        <>
          {plan !== undefined && <p class="plan">{describePlan(plan, text.value).join(" ")}</p>}
          {isCold && <p class="plan only-copy">{strings.cold.short(list(remotes))}</p>}
          <ErrorMessage error={error ?? planError ?? rulesError} />
          <Button
            class="primary"
            disabled={plan === undefined || !isKnown}
            onClick={() => (isCold ? setAsking(true) : void run(apply))}
          >
            {wanted === "auto" ? strings.applyRule(shown) : strings.apply(shown)}
          </Button>
        </>
      )}
      {isAsking && <ConfirmCold remotes={remotes} onConfirm={apply} onClose={() => setAsking(false)} />}
    </div>
  );
}

function describePlan({ bytesToCopy, bytesToFree, copyTo, freeOn }: EditPlanJson, { file }: Text): readonly string[] {
  const { plan: strings } = file;
  const nodesOf = (targets: EditPlanJson["copyTo"]) => list(targets.map(({ node }) => node));
  const sentences = [
    ...(copyTo.length > 0 ? [strings.copy(bytesToCopy, nodesOf(copyTo))] : []),
    ...copyTo.flatMap(({ node, roomAfter }) => (roomAfter === null ? [] : [strings.freeAfter(node, roomAfter)])),
    ...(freeOn.length > 0 ? [strings.free(bytesToFree, nodesOf(freeOn))] : []),
  ];
  return sentences.length === 0 ? [strings.none] : sentences;
}
