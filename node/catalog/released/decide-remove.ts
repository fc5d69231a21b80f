import { refuseByClient } from "../decide-client.ts";
import type { Draft } from "../draft.ts";
import { agesFrom } from "../file-changes.ts";
import { expiryTime, refuseByLock } from "../locks.ts";
import { refuse, refuseByFile, refuseMissingFile } from "../preconditions.ts";
import { ruleWork } from "../rule-work.ts";
import { readRules, rulesFor } from "../rules.ts";
import { readClient, readFile, readLevel } from "../tables.ts";
import type { ClientRecord, Command, FileRecord, Outcome } from "../types.ts";
import { deleteNull, endFile } from "./former-versions.ts";

/** Removes a file's record; its replicas become pending deletions, unless a rule keeps it. */
export function decideRemove(draft: Draft, remove: Extract<Command, { type: "remove" }>): Outcome {
  const { isForGood = false } = remove;
  const client = readClient(draft, remove.clientId);
  const unknown = refuseByClient(client, remove);
  if (unknown !== undefined) return unknown;
  const standing = readFile(draft, remove.clientId, remove.name);
  if (standing === undefined) {
    const isDeletion = remove.needsNoFile === true && remove.preconditions.ifMatch === undefined;
    return isDeletion && deleteNull(draft, remove, remove) ? { type: "done" } : refuseMissingFile();
  }
  const refusal = refuseByFile(remove.preconditions, standing, readLevel(draft));
  if (refusal !== undefined) return refusal;
  if (remove.agesFrom !== undefined) {
    const work = ruleWork(rulesFor(readRules(draft, client), remove.name), standing, { nowMs: expiryTime(remove) });
    if (work?.type !== "remove" || agesFrom(standing) > remove.agesFrom)
      return refuse("precondition-failed", "the file was deposited again meanwhile, or its rule was changed");
  }
  if (remove.blobId !== undefined && remove.blobId !== standing.blob.blobId)
    return refuse("precondition-failed", "another version stands there now");
  const isOver = isForGood || standing.ended !== undefined;
  const locked = isOver ? refuseByLock(standing, remove) : undefined;
  if (locked !== undefined) return locked;
  noteForgotten(draft, client, standing, remove);
  if (isOver) draft.changeFile(standing, undefined);
  else endFile(draft, standing, "removed", remove);
  if (!isOver && remove.sparesFormer !== true) deleteNull(draft, remove, remove);
  return { type: "done" };
}

/** Of what the group itself gives up. A client that ends a version wants it forgotten. */
function noteForgotten(
  draft: Draft,
  client: ClientRecord | undefined,
  { ended }: FileRecord,
  { provenBy }: Extract<Command, { type: "remove" }>,
): void {
  if (client === undefined || provenBy !== undefined || ended?.how !== "removed") return;
  if (ended.at > (client.forgottenTo ?? 0)) draft.putClient({ ...client, forgottenTo: ended.at });
}
