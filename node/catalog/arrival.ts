/**
 * What happens when a file arrives under a name? Deposits of every kind, copies, moves and reverts all come here.
 *
 *   quota ──► what becomes of the version that it replaces ──► replica count, default retention, version id, ACL ──► its row
 */
import { type ClientId, type ReplicaCount, version } from "../base/ids.ts";
import { type FileAttributes, lastMs, withAttributes } from "./attributes.ts";
import type { Draft } from "./draft.ts";
import { countOf, type StandingCount, type StandingTerms } from "./file-terms.ts";
import { rulesOfClient } from "./folders/lookup.ts";
import { noteArrival } from "./folders/write.ts";
import { isS3Version, namedAtOf } from "./history/entries.ts";
import {
  addMarker,
  addMove,
  asNoncurrent,
  inheritedNamedAt,
  type NameChange,
  retire,
  vacateNull,
} from "./history/write.ts";
import { countPresent } from "./holders.ts";
import { type CommandTime, refuseShorterLock } from "./locks.ts";
import { type FileName, nameBefore } from "./names.ts";
import { refuse } from "./preconditions.ts";
import { defaultCount } from "./replica-count.ts";
import { type Rules, usualCount } from "./rules.ts";
import { readClient, readFile } from "./tables.ts";
import { addToClient, noClientTotals } from "./totals.ts";
import type {
  Actor,
  CatalogView,
  ClientRecord,
  ClientTotals,
  FileContext,
  FileRecord,
  MemberRecord,
  Mutable,
  Outcome,
} from "./types.ts";
import { epochForAcl } from "./visibility.ts";

export interface Arrival extends NameChange {
  readonly client: ClientRecord | undefined;
  readonly actor: Actor;
  /** The current version, which it replaces. */
  readonly current: FileRecord | undefined;
}

/** What arrives. */
export interface Incoming {
  readonly sizeBytes: number;
  /** The version whose bytes move here; undefined for new bytes. */
  readonly source?: FileRecord | undefined;
  /** The bytes of the upload's parts, which are removed next. */
  readonly partsBytes?: number | undefined;
}

interface ArrivingCommand extends CommandTime {
  readonly clientId: ClientId;
  readonly isRevert?: true | undefined;
}

export function arrivalAt(
  view: CatalogView,
  { index, actor }: FileContext,
  command: ArrivingCommand,
  name: FileName,
): Arrival {
  const { clientId } = command;
  const client = readClient(view, clientId);
  const rules = rulesOfClient(view, client, name);
  const mustKeep = actor.mayOnlyAdd || command.isRevert === true;
  return {
    index,
    clientId,
    name,
    rules,
    time: command,
    mustKeep,
    client,
    actor,
    current: readFile(view, clientId, name),
  };
}

/** `uncounted`: what the client's row lacks of the commands that were decided since it was written. */
export function refuseArrival(
  arrival: Arrival,
  incoming: Incoming,
  uncounted: ClientTotals = noClientTotals,
): Outcome | undefined {
  const { client, current, actor } = arrival;
  if (client?.quotaBytes === undefined) return undefined;
  const { bytes, former, versionBytes = 0 } = addToClient(client, uncounted, 1);
  // The undo history is evicted to make room, but never for a limited key.
  const counts = (file: FileRecord | undefined) =>
    file !== undefined && (actor.isLimited || file.ended === undefined || isS3Version(file));
  const historyBytes = actor.isLimited ? (former?.bytes ?? 0) : versionBytes;
  const freedBytes =
    current === undefined || counts(asNoncurrent(arrival, current, "replaced")) ? 0 : current.blob.sizeBytes;
  const addedBytes = (counts(incoming.source) ? 0 : incoming.sizeBytes) - freedBytes - (incoming.partsBytes ?? 0);
  // What takes no more room is accepted also where the quota was lowered since.
  if (addedBytes <= 0 || bytes + historyBytes + addedBytes <= client.quotaBytes) return undefined;
  const used = `the client may store ${client.quotaBytes} bytes, and has ${bytes - freedBytes} besides this file`;
  const history = actor.isLimited
    ? "noncurrent versions, which this key may not push out"
    : "noncurrent versions of S3";
  return refuse(
    "not-enough-space",
    historyBytes === 0 ? used : `${used}, and ${historyBytes} in ${history}: delete some`,
  );
}

/** A revert loses nothing. */
export function refuseLoss(arrival: Arrival): Outcome | undefined {
  const { current, name } = arrival;
  if (current === undefined || countPresent(current.holders) === 0) return undefined;
  if (asNoncurrent(arrival, current, "replaced") !== undefined) return undefined;
  return refuse(
    "precondition-failed",
    `no versions of ${name} are kept, so its current bytes would be lost: set a rule first`,
  );
}

/** The replica count of what arrives without asking for one. `before`: the file whose count it keeps where no rule gives one. */
export function countOnArrival(
  { rules }: Pick<Arrival, "rules">,
  before: FileRecord | undefined,
  defaultReplicas: ReplicaCount,
  members: readonly MemberRecord[],
): StandingCount {
  const usual = usualCount(rules, before, defaultReplicas);
  // That count may be from a time with more nodes, which come back.
  if (usual === before?.replicas) return countOf(before);
  return { replicas: defaultCount(usual, members), hasUsualCount: true };
}

/** Whether a moved file keeps its count. One that nobody asked for may come from `later`, and the file's age starts again. */
export function keepsCountOnMove(source: FileRecord, from: Rules, to: Rules): boolean {
  if (source.hasUsualCount !== true) return true;
  return from.replicas === to.replicas && from.later === undefined && to.later === undefined;
}

/** What arrives, as far as its command decides it. `attributes.isPublic` means that it shall be public here. */
export type Content = StandingTerms & Pick<FileRecord, "blob" | "holders"> & Partial<Pick<FileRecord, "createdAt">>;

/**
 * Makes the content the current version of its name. `source`: the version that moves here; if the content has another blob, that
 * is its copy, and its own name is deleted. `requested`: the attributes that the command itself names.
 */
export function arrive(
  draft: Draft,
  arrival: Arrival,
  content: Content,
  { source, requested }: { readonly source?: FileRecord | undefined; readonly requested: FileAttributes | undefined },
): FileRecord {
  const { index, clientId, name, rules, time, current } = arrival;
  const at = Math.max(time.at, current?.updatedAt ?? 0, source?.updatedAt ?? 0);
  const { createdAt = current?.createdAt ?? time.at, attributes: given } = content;
  const namedAt =
    inheritedNamedAt(draft, arrival) ??
    (current === undefined ? (source === undefined ? createdAt : at) : namedAtOf(current));
  const attributes = requested?.retention === undefined ? withDefaultRetention(given, rules, time) : given;
  const { blob, holders, replicas, contentType } = content;
  const record: Mutable<FileRecord> = {
    clientId,
    name,
    blob,
    contentType,
    replicas,
    version: version(index),
    createdAt,
    updatedAt: at,
    holders,
  };
  if (content.hasUsualCount === true) record.hasUsualCount = true;
  if (attributes !== undefined) record.attributes = attributes;
  if (namedAt !== createdAt) record.namedAt = namedAt;
  if (rules.s3Versions === "enabled") record.s3Version = "own";
  if (attributes?.isPublic === true) record.aclEpoch = epochForAcl(draft, index, clientId, name);
  if (current !== undefined) retire(draft, arrival, current, asNoncurrent(arrival, current, "replaced"));
  draft.changeFile(isSameBlob(source, record) ? source : undefined, record);
  if (record.s3Version === undefined) vacateNull(draft, arrival);
  if (source !== undefined) leave(draft, arrival, source, record);
  if (arrival.client?.folders !== undefined) noteArrival(draft, index, clientId, name);
  return record;
}

function isSameBlob(source: FileRecord | undefined, { blob }: FileRecord): boolean {
  return source?.blob.blobId === blob.blobId;
}

/** Records in the history of the source's name where it went, or that it was deleted there. */
function leave(draft: Draft, arrival: Arrival, source: FileRecord, record: FileRecord): void {
  const name = nameBefore(source.name) ?? source.name;
  const change = { ...arrival, name, rules: rulesOfClient(draft, arrival.client, name) };
  const isMoved = isSameBlob(source, record);
  if (isMoved) addMove(draft, change, source, record);
  else retire(draft, change, source, asNoncurrent(change, source, "removed"));
  if (source.ended !== undefined) return;
  const marker = addMarker(draft, change, source, isMoved ? record.name : undefined);
  if (marker?.s3Version !== undefined) noteArrival(draft, change.index, change.clientId, name);
}

/** The default retention of a bucket shortens none that came with the file. */
function withDefaultRetention(
  attributes: FileAttributes | undefined,
  { retention }: Rules,
  time: CommandTime,
): FileAttributes | undefined {
  if (retention === undefined) return attributes;
  const locked = { retention: { mode: retention.mode, until: Math.min(time.at + retention.forMs, lastMs) } };
  return refuseShorterLock({ attributes }, locked, time) === undefined
    ? withAttributes(attributes, locked)
    : attributes;
}
