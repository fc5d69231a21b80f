/** Edits, moves and restores, from level 4 on. */
import type { LogIndex, NodeId, ReplicaCount } from "../base/ids.ts";
import {
  type Arrival,
  arrivalAt,
  arrive,
  countOnArrival,
  keepsCountOnMove,
  refuseArrival,
  refuseLoss,
} from "./arrival.ts";
import { type FileAttributes, withAttributes } from "./attributes.ts";
import { refuseByClient } from "./decide-client.ts";
import { type DepositWithBytes, discardCopies, factsOf, hasBytes, placeCopies } from "./deposit-copies.ts";
import { refuseDestruction, refuseWeakening } from "./destruction.ts";
import type { Draft } from "./draft.ts";
import { originOf, redescribe } from "./file-changes.ts";
import { countOf, type FileTerms, type StandingTerms, withTerms } from "./file-terms.ts";
import { rulesOfClient } from "./folders/lookup.ts";
import { staysInHistory } from "./history/write.ts";
import { countPresent } from "./holders.ts";
import { expiryTime } from "./locks.ts";
import { storingMembers } from "./members.ts";
import { nameBefore } from "./names.ts";
import { refuse, refuseByRecord, refuseMissingFile, refuseOutdatedCommand } from "./preconditions.ts";
import { migrateVersion } from "./released/migrate.ts";
import { recountHolders, refuseByCount } from "./replica-count.ts";
import { ruleWork } from "./rule-work.ts";
import { readClient, readFile, readFileOf } from "./tables.ts";
import type { CatalogView, ClientTotals, CommandOf, FileContext, FileRecord, Outcome } from "./types.ts";
import { epochForAcl, staysPublic } from "./visibility.ts";

type Edit = CommandOf<"edit">;

/**
 * Changes a version's count, type or attributes, or moves a file. A missing file and an impossible count are refused before the
 * preconditions (RFC 9110 §13.2.1); an edit that changes nothing leaves the record's version as it is.
 */
export function decideEdit(draft: Draft, context: FileContext, edit: Edit): Outcome {
  const { clientId, name, newName = name } = edit;
  const client = readClient(draft, clientId);
  const unknown = refuseByClient(client, edit);
  if (unknown !== undefined) return unknown;
  const file = readFile(draft, clientId, name);
  if (file === undefined) return refuseMissingFile();
  if (edit.countsAs !== undefined || (file.ended !== undefined && newName !== name)) return refuseOutdatedCommand();
  const { members, level } = draft.group;
  const refusal =
    refuseByCount(edit.replicas, members) ??
    refuseByRecord(edit.preconditions, file, level) ??
    refuseByNewName(draft, edit);
  if (refusal !== undefined) return refusal;
  if (newName !== name) return move(draft, arrivalAt(draft, context, edit, newName), file, edit);
  if (edit.isByRule !== true) return editInPlace(draft, context.index, file, edit);
  // The rule may have been changed since it was read, or another count have been asked for.
  const now = { nowMs: expiryTime(edit), mostReplicas: storingMembers(members).length };
  const work = ruleWork(rulesOfClient(draft, client, name), file, now);
  const isDue = work?.type === "recount" && work.replicas === edit.replicas;
  return isDue ? editInPlace(draft, context.index, file, edit) : { type: "edited", record: file };
}

function editInPlace(draft: Draft, index: LogIndex, file: FileRecord, edit: Edit): Outcome {
  const terms = { ...withTerms(file, edit), ...(edit.isByRule && { hasUsualCount: edit.isByRule }) };
  const refusal = refuseWeakening(file, terms, edit);
  if (refusal !== undefined) return refusal;
  const by = { index, at: edit.at, level: draft.group.level, isNewVersion: edit.isNewVersion ?? false };
  const described = withAclEpoch(draft, index, redescribe(file, terms, by), edit.attributes);
  if (described === file) return { type: "edited", record: file };
  const record = { ...described, holders: recountHolders(file, described.replicas, edit.ranking, draft.group) };
  draft.changeFile(file, record);
  return { type: "edited", record };
}

/** An ACL that is set to public counts in the bucket's present epoch, also where the file had one from an earlier epoch. */
export function withAclEpoch(
  view: CatalogView,
  index: LogIndex,
  file: FileRecord,
  requested: FileAttributes | undefined,
): FileRecord {
  if (requested?.isPublic !== true) return file;
  const aclEpoch = epochForAcl(view, index, file.clientId, nameBefore(file.name) ?? file.name);
  return aclEpoch === file.aclEpoch ? file : { ...file, aclEpoch };
}

/**
 * Makes a version the current file of a name without copying its bytes. It is named by its blob, so that the restores of one
 * batch can swap files. A version of S3 never moves this way: it is copied.
 */
export function decideRestore(draft: Draft, context: FileContext, restore: CommandOf<"restore">): Outcome {
  const { clientId, name, blobId } = restore;
  const arrival = arrivalAt(draft, context, { ...restore, isRevert: true }, name);
  const { client, current } = arrival;
  const unknown = refuseByClient(client, restore);
  if (unknown !== undefined) return unknown;
  const source = readFileOf(draft, blobId);
  if (source?.clientId !== clientId) return refuse("file-not-found", "this version is not kept any more");
  if (source.name === name) return { type: "edited", record: source };
  const sourceName = nameBefore(source.name) ?? source.name;
  if (sourceName !== name && (restore.within === undefined || !sourceName.startsWith(restore.within)))
    return refuse("precondition-failed", "this version was moved meanwhile");
  if (staysInHistory(source, rulesOfClient(draft, client, sourceName), restore))
    return refuse("precondition-failed", "this has become a version of S3 meanwhile");
  if (restore.seen !== undefined && current !== undefined && originOf(current).version > restore.seen)
    return refuse("precondition-failed", "the file was changed meanwhile");
  return (
    refuseLoss(arrival) ??
    refuseMove(arrival, source, { isCopied: false, uncounted: draft.counts.clients.get(clientId) }) ??
    relocate(draft, arrival, source, restore)
  );
}

interface Relocation extends FileTerms<ReplicaCount> {
  readonly ranking: readonly NodeId[];
  readonly defaultReplicas?: ReplicaCount | undefined;
}

/**
 * A version that stays in the history of its name is deleted there, and the new name gets the copy that the command brings.
 * Without a copy of the file's present bytes nothing changes, and the proposer has to make one.
 */
function move(draft: Draft, arrival: Arrival, source: FileRecord, edit: Edit): Outcome {
  const isCopied = staysInHistory(source, rulesOfClient(draft, arrival.client, source.name), edit);
  const refusal = refuseMove(arrival, source, { isCopied, uncounted: draft.counts.clients.get(edit.clientId) });
  if (refusal !== undefined) return refusal;
  if (!isCopied) return relocate(draft, arrival, source, edit);
  const { copy, defaultReplicas = source.replicas } = edit;
  if (copy === undefined) return { type: "bytes-needed" };
  const deposit: DepositWithBytes = { ...edit, ...copy, type: "deposit", name: arrival.name, defaultReplicas };
  if (!hasBytes(source, deposit)) return { type: "bytes-needed" };
  const terms = termsAfterMove(draft, arrival, source, edit);
  const holders = placeCopies(deposit, terms.replicas, draft.group.members);
  if ("type" in holders) return holders;
  const content = { ...terms, blob: factsOf(deposit), holders, createdAt: source.createdAt };
  const record = arrive(draft, arrival, content, { source, requested: edit.attributes });
  discardCopies(draft, deposit, holders);
  return { type: "edited", record };
}

/** `isCopied`: the source stays, so the bytes count twice. `uncounted`: as for `refuseArrival`. */
export function refuseMove(
  arrival: Arrival,
  source: FileRecord,
  { isCopied, uncounted }: { readonly isCopied: boolean; readonly uncounted?: ClientTotals | undefined },
): Outcome | undefined {
  if (arrival.current !== undefined && countPresent(source.holders) === 0)
    return refuse("precondition-failed", "no node has the bytes of this file any more, so it replaces no other");
  const incoming = { sizeBytes: source.blob.sizeBytes, source: isCopied ? undefined : source };
  return refuseDestruction(source, arrival.time) ?? refuseArrival(arrival, incoming, uncounted);
}

function relocate(draft: Draft, arrival: Arrival, source: FileRecord, change: Relocation): Outcome {
  const terms = termsAfterMove(draft, arrival, source, change);
  const holders = recountHolders(source, terms.replicas, change.ranking, draft.group);
  const content = { ...terms, blob: source.blob, holders, createdAt: source.createdAt };
  const migrated = migrateVersion(draft, source);
  return {
    type: "edited",
    record: arrive(draft, arrival, content, { source: migrated, requested: change.attributes }),
  };
}

function termsAfterMove(draft: Draft, arrival: Arrival, source: FileRecord, change: Relocation): StandingTerms {
  const isPublic = staysPublic(draft, source, arrival.name);
  // Only an unlocked version gets here, so a retention that it has is over.
  const attributes = withAttributes(source.attributes, { isPublic, retention: undefined });
  return withTerms(
    { ...countAfterMove(draft, arrival, source, change), contentType: source.contentType, attributes },
    change,
  );
}

function countAfterMove(draft: Draft, arrival: Arrival, source: FileRecord, { defaultReplicas }: Relocation) {
  const from = rulesOfClient(draft, arrival.client, nameBefore(source.name) ?? source.name);
  if (keepsCountOnMove(source, from, arrival.rules)) return countOf(source);
  return countOnArrival(arrival, undefined, defaultReplicas ?? source.replicas, draft.group.members);
}

/** Where an edit may replace no other file. */
export function refuseByNewName(
  view: CatalogView,
  { clientId, name, newName = name, replacesNone }: Pick<Edit, "clientId" | "name" | "newName" | "replacesNone">,
): Outcome | undefined {
  const mayBeInTheWay = replacesNone === true && newName !== name;
  if (!mayBeInTheWay || readFile(view, clientId, newName) === undefined) return undefined;
  return refuse("precondition-failed", `a file of the new name is there already: ${newName}`);
}
