import { type LogIndex, version } from "../../../base/ids.ts";
import { rulesOf } from "../../folders/read-folders.ts";
import { maxDateMs, withAttributes } from "../../model/attributes.ts";
import {
  mergeMetadata,
  pickMetadata,
  pickReplicaCount,
  type StoredMetadata,
  type StoredReplicaCount,
} from "../../model/file-metadata.ts";
import { hasFeature } from "../../model/level.ts";
import { type CommandTime, expiryTime, isLocked, refuseShorterLock } from "../../model/locks.ts";
import { refuse, refuseByFile } from "../../model/preconditions.ts";
import { updateRecord } from "../../model/record-updates.ts";
import type {
  ClientRecord,
  ClientTotals,
  ClusterState,
  FileAttributes,
  FileRecord,
  Outcome,
} from "../../model/types.ts";
import { countPresent, isReadable } from "../../placement/holders.ts";
import { cappedReplicaCount, recountHolders, refuseByCount } from "../../placement/replica-count.ts";
import type { Draft } from "../../tables/draft.ts";
import { readClient, readCluster, readFile } from "../../tables/read-rows.ts";
import { defaultReplicaCount, type Rules } from "../../tables/rules.ts";
import { noClientTotals } from "../../tables/totals.ts";
import { refuseByClient } from "../decide-client.ts";
import {
  blobInfoOf,
  type Deposit,
  type DepositWithBytes,
  defaultContentType,
  depositOutcomeOf,
  discardCopies,
  hasSameBytes,
  isWithBytes,
  placeCopies,
  refuseByUpload,
  replacesCopies,
  withRenewedAge,
} from "../deposit-copies.ts";
import { displaceNull, replaceFile, s3VersionFields } from "./noncurrent-versions.ts";

/**
 * A deposit. What would be refused whatever stands there comes before the preconditions (RFC 9110 §13.2.1). Identical
 * bytes are kept where they are, unless the deposit brings them, or no node that is there has a replica of them any more: those
 * of a lost node are in no file, whether or not the file was settled since.
 */
export function decideLegacyDeposit(draft: Draft, index: LogIndex, deposit: Deposit): Outcome {
  const client = readClient(draft, deposit.clientId);
  const clientRefusal = refuseByClient(client, deposit);
  if (clientRefusal !== undefined) return clientRefusal;
  const cluster = readCluster(draft);
  const { members } = cluster;
  const existing = readFile(draft, deposit.clientId, deposit.name);
  const refusal =
    refuseByUpload(draft, deposit) ??
    refuseByCount(deposit.replicas, members) ??
    refuseByFile(deposit.preconditions, existing, cluster.level) ??
    (keepsExisting(deposit, existing) ? refuseShorterLock(existing, deposit.attributes, deposit) : undefined);
  if (refusal !== undefined) return refusal;
  const isKept = existing !== undefined && hasSameBytes(existing, deposit) && isReadable(existing.holders, members);
  const isSeparateVersion = deposit.isNewVersion === true && makesVersions(draft, deposit, existing);
  if (isKept && !isSeparateVersion && !replacesCopies(deposit, existing, cluster))
    return keepBytes(draft, index, deposit, existing, cluster);
  const pendingTotals = draft.totalsDelta.clients.get(deposit.clientId) ?? noClientTotals;
  const overQuota =
    refuseOverLegacyQuota(client, deposit, existing, pendingTotals) ??
    refuseByLockedVersions(draft, client, deposit, pendingTotals);
  if (overQuota !== undefined) return overQuota;
  if (!isWithBytes(deposit)) return { type: "bytes-needed" };
  return storeBytes(draft, index, deposit, existing, cluster);
}

/**
 * A file may always be replaced by a smaller one, and lost bytes be brought back, also where the quota was lowered since. The counters of
 * a client lack what was decided since they were last written.
 */
export function refuseOverLegacyQuota(
  client: ClientRecord | undefined,
  { sizeBytes, completes, sparesFormer }: Pick<Deposit, "sizeBytes" | "completes" | "sparesFormer">,
  existing: FileRecord | undefined,
  pendingTotals: ClientTotals = noClientTotals,
): Outcome | undefined {
  const { quotaBytes, bytes = 0, noncurrent } = client ?? {};
  if (quotaBytes === undefined) return undefined;
  if (existing !== undefined && sizeBytes <= existing.blob.sizeBytes) return undefined;
  const freedBytes = (existing?.blob.sizeBytes ?? 0) + (completes?.partsBytes ?? 0);
  const usedBytes = bytes + pendingTotals.bytes - freedBytes;
  const noncurrentBytes = sparesFormer === true ? (noncurrent?.bytes ?? 0) + (pendingTotals.noncurrent?.bytes ?? 0) : 0;
  if (usedBytes + noncurrentBytes + sizeBytes <= quotaBytes) return undefined;
  const suffix =
    noncurrentBytes === 0
      ? ""
      : `, and ${noncurrentBytes} in former versions, which this key may not push out: the client can remove some`;
  const used = `the client may store ${quotaBytes} bytes, and has ${usedBytes} besides this file`;
  return refuse("not-enough-space", used + suffix);
}

/** Former versions make room for files, but locked ones cannot, and nobody could remove what a client piles up by them. */
function refuseByLockedVersions(
  draft: Draft,
  client: ClientRecord | undefined,
  deposit: Deposit,
  pendingTotals: ClientTotals,
): Outcome | undefined {
  const { quotaBytes = Number.POSITIVE_INFINITY } = client ?? {};
  const noncurrentBytes = (client?.noncurrent?.bytes ?? 0) + (pendingTotals.noncurrent?.bytes ?? 0);
  if (noncurrentBytes <= quotaBytes || rulesOf(draft, deposit).hasLocks !== true) return undefined;
  const reason = `former versions take ${noncurrentBytes} bytes, and the client may store ${quotaBytes}`;
  return refuse("not-enough-space", `${reason}: remove some, or wait until their locks have ended`);
}

/** Whether the same bytes, where they come again, are kept beside those that are there. */
function makesVersions(draft: Draft, deposit: Deposit, existing: FileRecord | undefined): boolean {
  const { s3Versions } = rulesOf(draft, deposit);
  // Switched off again, S3 still keeps what has an id.
  const isMade = s3Versions === "enabled" || (s3Versions === "suspended" && existing?.s3Version === "own");
  return isMade || (existing !== undefined && isLocked(existing, expiryTime(deposit)));
}

/** The same bytes: what is said of them changes, the blob does not. */
function keepBytes(
  draft: Draft,
  index: LogIndex,
  deposit: Deposit,
  existing: FileRecord,
  cluster: ClusterState,
): Outcome {
  if (isWithBytes(deposit)) discardCopies(draft, deposit, []);
  const updated = redeposited(draft, index, deposit, existing);
  if (updated === existing) return { type: "deposited", how: "unchanged", record: existing };
  const record = { ...updated, holders: recountHolders(existing, updated.replicas, deposit.ranking, cluster) };
  draft.changeFile(existing, record);
  return { type: "deposited", how: depositOutcomeOf(existing, record), record };
}

/** What identical bytes make of the file that has them already. */
function redeposited(draft: Draft, index: LogIndex, deposit: Deposit, existing: FileRecord): FileRecord {
  const { level } = draft.cluster;
  const { at, isNewVersion = false } = deposit;
  const metadata = mergeMetadata(inheritedMetadata(deposit, existing, level), deposit);
  const record = updateRecord(existing, metadata, { index, at, level, isNewVersion });
  return hasFeature(level, "renewalTime") ? withRenewedAge(rulesOf(draft, deposit), at, record) : record;
}

/** Other bytes, the first, or the same anew: what stood there is to be deleted, and so are copies beyond the count. */
function storeBytes(
  draft: Draft,
  index: LogIndex,
  deposit: DepositWithBytes,
  existing: FileRecord | undefined,
  cluster: ClusterState,
): Outcome {
  const { members } = cluster;
  const isRestored = keepsExisting(deposit, existing) && countPresent(existing.holders) === 0;
  const isSame =
    existing !== undefined &&
    hasSameBytes(existing, deposit) &&
    (isRestored || !makesVersions(draft, deposit, existing));
  const isRenewed = isSame && replacesCopies(deposit, existing, cluster) && isReadable(existing.holders, members);
  const count = isRenewed ? pickReplicaCount(existing) : initialCountOf(draft, deposit, existing, cluster);
  const { replicas = count.replicas } = deposit;
  const holders = placeCopies(deposit, replicas, members);
  if ("type" in holders) return holders;
  const fields = isRenewed
    ? redeposited(draft, index, deposit, existing)
    : newRecordFields(draft, index, deposit, existing, { isSame, count, level: cluster.level });
  const record: FileRecord = { ...fields, blob: blobInfoOf(deposit), holders };
  const how = isRenewed ? depositOutcomeOf(existing, record) : existing === undefined ? "created" : "replaced";
  if (isSame) draft.changeFile(existing, record);
  else replaceFile(draft, existing, record, deposit);
  // A key that only adds ends no version.
  if (deposit.sparesFormer !== true) displaceNull(draft, record);
  discardCopies(draft, deposit, holders);
  return { type: "deposited", how, record };
}

/** What other bytes make of a file, or the same where no node has them any more. */
function newRecordFields(
  draft: Draft,
  index: LogIndex,
  deposit: Deposit,
  existing: FileRecord | undefined,
  { isSame, count, level }: { readonly isSame: boolean; readonly count: StoredReplicaCount; readonly level: number },
): Omit<FileRecord, "blob" | "holders"> {
  const { clientId, name, at } = deposit;
  const before = existing && inheritedMetadata(deposit, existing, level);
  const { contentType = defaultContentType } = before ?? {};
  const kept = isSame || keepsExisting(deposit, existing) ? before?.attributes : undefined;
  const attributes = withDefaultRetention(kept, rulesOf(draft, deposit), deposit);
  return {
    clientId,
    name,
    ...s3VersionFields(draft, deposit),
    ...mergeMetadata({ contentType, attributes, ...count }, deposit),
    version: version(index),
    createdAt: existing?.createdAt ?? at,
    updatedAt: Math.max(at, existing?.updatedAt ?? 0),
  };
}

/** The usual retention of a folder makes none shorter that came with the same bytes. */
function withDefaultRetention(
  attributes: FileAttributes | undefined,
  { retention }: Rules,
  time: CommandTime,
): FileAttributes | undefined {
  const defaultLock = retention && {
    retention: { mode: retention.mode, until: Math.min(time.at + retention.forMs, maxDateMs) },
  };
  return refuseShorterLock({ attributes }, defaultLock, time) === undefined
    ? withAttributes(attributes, defaultLock)
    : attributes;
}

/** The count of new bytes where the deposit names none. */
function initialCountOf(
  draft: Draft,
  { clientId, name, replicas: requested, defaultReplicas }: Deposit,
  existing: FileRecord | undefined,
  { members, level }: ClusterState,
): StoredReplicaCount {
  if (requested !== undefined) return { replicas: requested };
  const defaultValue = defaultReplicaCount(rulesOf(draft, { clientId, name }), existing, defaultReplicas);
  // That of a file may be from a time with more nodes, which come back.
  if (defaultValue === existing?.replicas) return pickReplicaCount(existing);
  const replicas = cappedReplicaCount(defaultValue, members);
  return hasFeature(level, "defaultCountFlag") ? { replicas, hasDefaultCount: true } : { replicas };
}

/** What stays where the deposit does not say it: attributes stay with their bytes, and go with them. */
function inheritedMetadata(deposit: Deposit, existing: FileRecord, level: number): StoredMetadata {
  const namesAll = deposit.isNewVersion === true || !hasFeature(level, "redepositKeepsAttributes");
  const isKept = hasSameBytes(existing, deposit) && !(namesAll && deposit.attributes !== undefined);
  return { ...pickMetadata(existing), ...pickReplicaCount(existing), ...(isKept ? {} : { attributes: undefined }) };
}

/** Whether these are the same bytes for a client to whom they are no further version: what it does not say stays. */
function keepsExisting(deposit: Deposit, existing: FileRecord | undefined): existing is FileRecord {
  return existing !== undefined && deposit.isNewVersion !== true && hasSameBytes(existing, deposit);
}
