/**
 * Decides the `remove` command, which deletes a file, at cluster levels 1 to 3. These rules are frozen (see
 * `decide-legacy.ts`); `../decide-remove.ts` has the current ones.
 */

import type { CommandOf } from "../../commands/command-types.ts";
import { dueRuleAction } from "../../folders/rule-actions.ts";
import { expiryTime, refuseByLock } from "../../model/locks.ts";
import { refuseByFile } from "../../model/preconditions.ts";
import { ageStartOf } from "../../model/record-updates.ts";
import { refuseLegacyOtherVersion, refuseMissingFile, refuseRenewedFile } from "../../model/stored-refusals.ts";
import type { ClientRecord, FileRecord, Outcome } from "../../model/types.ts";
import type { Draft } from "../../tables/draft.ts";
import { readClient, readFile, readLevel } from "../../tables/read-rows.ts";
import { readRules, rulesFor } from "../../tables/rules.ts";
import { refuseByClient } from "../access/decide-client.ts";
import { deleteNull, retireFile } from "./noncurrent-versions.ts";

/**
 * Removes a file's record. Its replicas become pending deletions, unless a rule keeps the file as a noncurrent version.
 */
export function decideLegacyRemove(draft: Draft, remove: CommandOf<"remove">): Outcome {
  const { isPermanent = false } = remove;
  const client = readClient(draft, remove.clientId);
  const clientRefusal = refuseByClient(client, remove);
  if (clientRefusal !== undefined) return clientRefusal;
  const existing = readFile(draft, remove.clientId, remove.name);
  if (existing === undefined) {
    const isDeletion = remove.allowsMissing === true && remove.preconditions.ifMatch === undefined;
    return isDeletion && deleteNull(draft, remove, remove) ? { type: "done" } : refuseMissingFile();
  }
  const refusal = refuseByFile(remove.preconditions, existing, readLevel(draft));
  if (refusal !== undefined) return refusal;
  if (remove.agesFrom !== undefined) {
    const action = dueRuleAction(rulesFor(readRules(draft, client), remove.name), existing, {
      nowMs: expiryTime(remove),
    });
    if (action?.type !== "remove" || ageStartOf(existing) > remove.agesFrom) return refuseRenewedFile();
  }
  if (remove.blobId !== undefined && remove.blobId !== existing.blob.blobId) return refuseLegacyOtherVersion();
  const isDestroyed = isPermanent || existing.ended !== undefined;
  const locked = isDestroyed ? refuseByLock(existing, remove) : undefined;
  if (locked !== undefined) return locked;
  recordEviction(draft, client, existing, remove);
  if (isDestroyed) draft.changeFile(existing, undefined);
  else retireFile(draft, existing, "removed", remove);
  if (!isDestroyed && remove.keepsNoncurrent !== true) deleteNull(draft, remove, remove);
  return { type: "done" };
}

/**
 * Advances the client's `evictedUpTo` when the cluster itself removes a deleted file's version. A removal by the client
 * is not recorded, because the client wants the version forgotten.
 */
function recordEviction(
  draft: Draft,
  client: ClientRecord | undefined,
  { ended }: FileRecord,
  { provenBy }: CommandOf<"remove">,
): void {
  if (client === undefined || provenBy !== undefined || ended?.how !== "removed") return;
  if (ended.at > (client.evictedUpTo ?? 0)) draft.putClient({ ...client, evictedUpTo: ended.at });
}
