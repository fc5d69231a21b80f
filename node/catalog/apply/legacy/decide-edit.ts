/**
 * Decides the `edit` command, which changes a file's metadata or moves the file, at cluster levels 1 to 3. These rules
 * are frozen (see `decide-legacy.ts`); `../decide-edit.ts` has the current ones.
 */

import { type LogIndex, version } from "../../../base/ids.ts";
import type { CommandOf } from "../../commands/command-types.ts";
import { dueRuleAction } from "../../folders/rule-actions.ts";
import { withAttributes } from "../../model/attributes.ts";
import { mergeMetadata, type StoredMetadata } from "../../model/file-metadata.ts";
import { expiryTime, refuseByLock, refuseShorterLock } from "../../model/locks.ts";
import { noncurrentName, originalName } from "../../model/names.ts";
import { refuseByRecord } from "../../model/preconditions.ts";
import { updateRecord } from "../../model/record-updates.ts";
import {
  refuseLegacyCurrentVersion,
  refuseLegacyLaterVersion,
  refuseLegacyOtherVersion,
  refuseLostSource,
  refuseMissingFile,
} from "../../model/stored-refusals.ts";
import type { CatalogView, ClientRecord, FileRecord, Outcome } from "../../model/types.ts";
import { countPresent } from "../../placement/holders.ts";
import { storingMembers } from "../../placement/members.ts";
import { recountHolders, refuseByCount } from "../../placement/replica-count.ts";
import type { Draft } from "../../tables/draft.ts";
import { readClient, readCluster, readFile, readMembers } from "../../tables/read-rows.ts";
import { readRules, rulesFor } from "../../tables/rules.ts";
import { refuseByClient } from "../access/decide-client.ts";
import { refuseByNewName } from "../decide-edit.ts";
import { refuseOverLegacyQuota } from "./decide-deposit.ts";
import { displaceNull, retireFile, s3VersionFields } from "./noncurrent-versions.ts";

type Edit = CommandOf<"edit">;

/**
 * Changes a file's replica count, content type, attributes or name. A missing file and an impossible replica count are
 * refused before the preconditions are checked (RFC 9110 §13.2.1). An edit that changes nothing keeps the record's
 * version.
 */
export function decideLegacyEdit(draft: Draft, index: LogIndex, edit: Edit): Outcome {
  const client = readClient(draft, edit.clientId);
  const clientRefusal = refuseByClient(client, edit);
  if (clientRefusal !== undefined) return clientRefusal;
  const existing = readFile(draft, edit.clientId, edit.name);
  if (existing === undefined) return refuseMissingFile();
  const cluster = readCluster(draft);
  const refusal =
    refuseByCount(edit.replicas, cluster.members) ??
    refuseByRecord(edit.preconditions, existing, cluster.level) ??
    refuseByNewName(draft, edit) ??
    refuseShorterLock(existing, edit.attributes, edit);
  if (refusal !== undefined) return refusal;
  if (edit.countsAs !== undefined) return setEndReason(draft, existing, edit.countsAs);
  if (edit.isByRule === true && !isStillDue(draft, client, existing, edit)) return { type: "edited", record: existing };
  const { newName = existing.name } = edit;
  const overwritten = newName === existing.name ? undefined : readFile(draft, edit.clientId, newName);
  if (overwritten !== undefined && countPresent(existing.holders) === 0) return refuseLostSource();
  if (edit.replaces !== undefined && edit.replaces !== overwritten?.blob.blobId) return refuseLegacyOtherVersion();
  if (edit.seen !== undefined && hasUnseen(draft, { clientId: edit.clientId, name: newName }, edit.seen, index))
    return refuseLegacyLaterVersion();
  const isMoving = newName !== existing.name && newName !== originalName(existing.name);
  const ending = [isMoving ? existing : undefined, edit.replaces && overwritten];
  for (const file of ending) {
    const locked = file && refuseByLock(file, edit);
    if (locked !== undefined) return locked;
  }
  // A version that replaces a permanently deleted one does not increase the number of versions, so it skips the quota
  // check.
  if (existing.ended !== undefined && newName !== existing.name && edit.replaces === undefined) {
    const pendingTotals = draft.totalsDelta.clients.get(edit.clientId);
    const overQuota = refuseOverLegacyQuota(client, existing.blob, overwritten, pendingTotals);
    if (overQuota !== undefined) return overQuota;
  }
  const updated = updateRecord(existing, metadataAfter(existing, edit, overwritten), {
    index,
    at: Math.max(edit.at, overwritten?.updatedAt ?? 0),
    level: cluster.level,
    isNewVersion: edit.isNewVersion ?? false,
    name: newName,
  });
  if (updated === existing) return { type: "edited", record: existing };
  const holders = recountHolders(existing, updated.replicas, edit.ranking, cluster);
  const record = { ...withS3Version(draft, existing, updated), holders };
  if (edit.replaces !== undefined) draft.changeFile(overwritten, undefined);
  else if (overwritten !== undefined) retireFile(draft, overwritten, "replaced", edit);
  draft.changeFile(existing, record);
  if (newName !== existing.name) displaceNull(draft, record);
  return { type: "edited", record };
}

/** If more log entries than this follow `seen`, the edit is refused and the proposer reads the history again. */
const maxUnseenEntries = 1024;

/**
 * Whether a version of this name was created after the entry `seen` and has since become noncurrent. Point reads
 * suffice, because a noncurrent version's hidden name contains the index of the entry that created it.
 */
function hasUnseen(
  view: CatalogView,
  file: Pick<FileRecord, "clientId" | "name">,
  seen: LogIndex,
  now: LogIndex,
): boolean {
  if (now - seen > maxUnseenEntries) return true;
  for (let entry = seen + 1; entry < now; entry++)
    if (readFile(view, file.clientId, noncurrentName(file.name, version(entry))) !== undefined) return true;
  return false;
}

/**
 * Sets the record's `s3Version` after an edit. A noncurrent S3 version and a file that keeps its name keep the value;
 * any other moved file gets the value for its new folder.
 */
function withS3Version(draft: Draft, { name, ended }: FileRecord, updated: FileRecord): FileRecord {
  const { s3Version, ...record } = updated;
  const isVersion = s3Version === "own" || s3Version === "null";
  if (record.name === name || (ended !== undefined && isVersion)) return updated;
  return { ...record, ...s3VersionFields(draft, record) };
}

function setEndReason(draft: Draft, existing: FileRecord, how: "replaced"): Outcome {
  if (existing.ended === undefined) return refuseLegacyCurrentVersion();
  const record: FileRecord = { ...existing, ended: { ...existing.ended, how } };
  draft.changeFile(existing, record);
  return { type: "edited", record };
}

/**
 * Checks the rule again: since the proposer read it, the rule may have changed or the client may have set an explicit
 * replica count.
 */
function isStillDue(draft: Draft, client: ClientRecord | undefined, existing: FileRecord, edit: Edit): boolean {
  const maxReplicas = storingMembers(readMembers(draft)).length;
  const action = dueRuleAction(rulesFor(readRules(draft, client), existing.name), existing, {
    nowMs: expiryTime(edit),
    maxReplicas,
  });
  return action?.type === "recount" && action.replicas === edit.replicas;
}

/**
 * The file's metadata after the edit. A replica count set by a rule is marked as the default. A restored noncurrent
 * version is public only if the file that it replaces is public.
 */
function metadataAfter(existing: FileRecord, edit: Edit, overwritten: FileRecord | undefined): StoredMetadata {
  const metadata = mergeMetadata(existing, edit);
  if (edit.isByRule === true) return { ...metadata, hasDefaultCount: true };
  if (existing.ended === undefined) return metadata;
  const { isPublic = false } = overwritten?.attributes ?? {};
  return { ...metadata, attributes: withAttributes(metadata.attributes, { isPublic }) };
}
