import { type LogIndex, version } from "../../base/ids.ts";
import { withAttributes } from "../attributes.ts";
import { refuseByClient } from "../decide-client.ts";
import { refuseByNewName } from "../decide-edit.ts";
import type { Draft } from "../draft.ts";
import { redescribe } from "../file-changes.ts";
import { type StandingTerms, withTerms } from "../file-terms.ts";
import { countPresent } from "../holders.ts";
import { expiryTime, refuseByLock, refuseShorterLock } from "../locks.ts";
import { storingMembers } from "../members.ts";
import { formerName, nameBefore } from "../names.ts";
import { refuse, refuseByRecord, refuseMissingFile } from "../preconditions.ts";
import { recountHolders, refuseByCount } from "../replica-count.ts";
import { ruleWork } from "../rule-work.ts";
import { readRules, rulesFor } from "../rules.ts";
import { readClient, readFile, readGroup, readMembers } from "../tables.ts";
import type { CatalogView, ClientRecord, Command, FileRecord, Outcome } from "../types.ts";
import { refuseByQuota } from "./decide-deposit.ts";
import { endFile, takeNull, versionMark } from "./former-versions.ts";

type Edit = Extract<Command, { type: "edit" }>;

/**
 * Changes a file's count, type, attributes or name. A missing file and an impossible count are refused before the preconditions
 * (RFC 9110 §13.2.1); an edit that changes nothing leaves the version as it is.
 */
export function decideEdit(draft: Draft, index: LogIndex, edit: Edit): Outcome {
  const client = readClient(draft, edit.clientId);
  const unknown = refuseByClient(client, edit);
  if (unknown !== undefined) return unknown;
  const standing = readFile(draft, edit.clientId, edit.name);
  if (standing === undefined) return refuseMissingFile();
  const group = readGroup(draft);
  const refusal =
    refuseByCount(edit.replicas, group.members) ??
    refuseByRecord(edit.preconditions, standing, group.level) ??
    refuseByNewName(draft, edit) ??
    refuseShorterLock(standing, edit.attributes, edit);
  if (refusal !== undefined) return refusal;
  if (edit.countsAs !== undefined) return countAs(draft, standing, edit.countsAs);
  if (edit.isByRule === true && !isStillDue(draft, client, standing, edit)) return { type: "edited", record: standing };
  const { newName = standing.name } = edit;
  const inTheWay = newName === standing.name ? undefined : readFile(draft, edit.clientId, newName);
  if (inTheWay !== undefined && countPresent(standing.holders) === 0)
    return refuse("precondition-failed", "no node has the bytes of this file any more, so it replaces no other");
  if (edit.replaces !== undefined && edit.replaces !== inTheWay?.blob.blobId)
    return refuse("precondition-failed", "another version stands there now");
  if (edit.seen !== undefined && hasUnseen(draft, { clientId: edit.clientId, name: newName }, edit.seen, index))
    return refuse("precondition-failed", "another version has followed meanwhile");
  const isMoving = newName !== standing.name && newName !== nameBefore(standing.name);
  const ending = [isMoving ? standing : undefined, edit.replaces && inTheWay];
  for (const file of ending) {
    const locked = file && refuseByLock(file, edit);
    if (locked !== undefined) return locked;
  }
  // What takes the place of a version that goes for good makes no more of them.
  if (standing.ended !== undefined && newName !== standing.name && edit.replaces === undefined) {
    const uncounted = draft.counts.clients.get(edit.clientId);
    const overQuota = refuseByQuota(client, standing.blob, inTheWay, uncounted);
    if (overQuota !== undefined) return overQuota;
  }
  const described = redescribe(standing, termsAfter(standing, edit, inTheWay), {
    index,
    at: Math.max(edit.at, inTheWay?.updatedAt ?? 0),
    level: group.level,
    isNewVersion: edit.isNewVersion ?? false,
    name: newName,
  });
  if (described === standing) return { type: "edited", record: standing };
  const holders = recountHolders(standing, described.replicas, edit.ranking, group);
  const record = { ...marked(draft, standing, described), holders };
  if (edit.replaces !== undefined) draft.changeFile(inTheWay, undefined);
  else if (inTheWay !== undefined) endFile(draft, inTheWay, "replaced", edit);
  draft.changeFile(standing, record);
  if (newName !== standing.name) takeNull(draft, record);
  return { type: "edited", record };
}

/** Who asks looks again when there were more entries of the log since. */
const mostUnseen = 1024;

/** Whether the name had a file after the entry `seen` that is a former version by now: those names tell which entry brought them. */
function hasUnseen(
  view: CatalogView,
  file: Pick<FileRecord, "clientId" | "name">,
  seen: LogIndex,
  now: LogIndex,
): boolean {
  if (now - seen > mostUnseen) return true;
  for (let entry = seen + 1; entry < now; entry++)
    if (readFile(view, file.clientId, formerName(file.name, version(entry))) !== undefined) return true;
  return false;
}

/** What has a name among versions keeps it, unless the file moves away from them. */
function marked(draft: Draft, { name, ended }: FileRecord, described: FileRecord): FileRecord {
  const { s3Version, ...record } = described;
  const isVersion = s3Version === "own" || s3Version === "null";
  if (record.name === name || (ended !== undefined && isVersion)) return described;
  return { ...record, ...versionMark(draft, record) };
}

function countAs(draft: Draft, standing: FileRecord, how: "replaced"): Outcome {
  if (standing.ended === undefined) return refuse("precondition-failed", "this version is the file again");
  const record: FileRecord = { ...standing, ended: { ...standing.ended, how } };
  draft.changeFile(standing, record);
  return { type: "edited", record };
}

/** The rule may have been changed since it was looked at, or another count have been asked for. */
function isStillDue(draft: Draft, client: ClientRecord | undefined, standing: FileRecord, edit: Edit): boolean {
  const mostReplicas = storingMembers(readMembers(draft)).length;
  const work = ruleWork(rulesFor(readRules(draft, client), standing.name), standing, {
    nowMs: expiryTime(edit),
    mostReplicas,
  });
  return work?.type === "recount" && work.replicas === edit.replicas;
}

/** A count that a rule gives is the usual one. A former version that comes back is public only if the file is that it replaces. */
function termsAfter(standing: FileRecord, edit: Edit, inTheWay: FileRecord | undefined): StandingTerms {
  const terms = withTerms(standing, edit);
  if (edit.isByRule === true) return { ...terms, hasUsualCount: true };
  if (standing.ended === undefined) return terms;
  const { isPublic = false } = inTheWay?.attributes ?? {};
  return { ...terms, attributes: withAttributes(terms.attributes, { isPublic }) };
}
