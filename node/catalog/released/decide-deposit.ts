import { type LogIndex, version } from "../../base/ids.ts";
import { type FileAttributes, lastMs, withAttributes } from "../attributes.ts";
import { refuseByClient } from "../decide-client.ts";
import {
  bringsBytes,
  changeOf,
  type Deposit,
  type DepositWithBytes,
  defaultContentType,
  discardCopies,
  factsOf,
  hasBytes,
  placeCopies,
  refuseByUpload,
  renewed,
  renews,
} from "../deposit-copies.ts";
import type { Draft } from "../draft.ts";
import { redescribe } from "../file-changes.ts";
import { countOf, type StandingCount, type StandingTerms, termsOf, withTerms } from "../file-terms.ts";
import { rulesOf } from "../folders/lookup.ts";
import { countPresent, isReadable } from "../holders.ts";
import { holdsAt } from "../level.ts";
import { type CommandTime, expiryTime, isLocked, refuseShorterLock } from "../locks.ts";
import { refuse, refuseByFile } from "../preconditions.ts";
import { defaultCount, recountHolders, refuseByCount } from "../replica-count.ts";
import { type Rules, usualCount } from "../rules.ts";
import { readClient, readFile, readGroup } from "../tables.ts";
import { noClientTotals } from "../totals.ts";
import type { ClientRecord, ClientTotals, FileRecord, Group, Outcome } from "../types.ts";
import { replaceFile, takeNull, versionMark } from "./former-versions.ts";

/**
 * A deposit. What would be refused whatever stands there comes before the preconditions (RFC 9110 §13.2.1). Identical
 * bytes are kept where they are, unless the deposit brings them, or no node that is there has a replica of them any more: those
 * of a lost node are in no file, whether or not the file was settled since.
 */
export function decideDeposit(draft: Draft, index: LogIndex, deposit: Deposit): Outcome {
  const client = readClient(draft, deposit.clientId);
  const unknown = refuseByClient(client, deposit);
  if (unknown !== undefined) return unknown;
  const group = readGroup(draft);
  const { members } = group;
  const standing = readFile(draft, deposit.clientId, deposit.name);
  const refusal =
    refuseByUpload(draft, deposit) ??
    refuseByCount(deposit.replicas, members) ??
    refuseByFile(deposit.preconditions, standing, group.level) ??
    (keepsWhatStands(deposit, standing) ? refuseShorterLock(standing, deposit.attributes, deposit) : undefined);
  if (refusal !== undefined) return refusal;
  const isKept = standing !== undefined && hasBytes(standing, deposit) && isReadable(standing.holders, members);
  const isApart = deposit.isNewVersion === true && makesVersions(draft, deposit, standing);
  if (isKept && !isApart && !renews(deposit, standing, group)) return keepBytes(draft, index, deposit, standing, group);
  const uncounted = draft.counts.clients.get(deposit.clientId) ?? noClientTotals;
  const overQuota =
    refuseByQuota(client, deposit, standing, uncounted) ?? refuseByLocked(draft, client, deposit, uncounted);
  if (overQuota !== undefined) return overQuota;
  if (!bringsBytes(deposit)) return { type: "bytes-needed" };
  return storeBytes(draft, index, deposit, standing, group);
}

/**
 * A file may always be replaced by a smaller one, and lost bytes be brought back, also where the quota was lowered since. The counters of
 * a client lack what was decided since they were last written.
 */
export function refuseByQuota(
  client: ClientRecord | undefined,
  { sizeBytes, completes, sparesFormer }: Pick<Deposit, "sizeBytes" | "completes" | "sparesFormer">,
  standing: FileRecord | undefined,
  uncounted: ClientTotals = noClientTotals,
): Outcome | undefined {
  const { quotaBytes, bytes = 0, former } = client ?? {};
  if (quotaBytes === undefined) return undefined;
  if (standing !== undefined && sizeBytes <= standing.blob.sizeBytes) return undefined;
  const goingBytes = (standing?.blob.sizeBytes ?? 0) + (completes?.partsBytes ?? 0);
  const usedBytes = bytes + uncounted.bytes - goingBytes;
  const formerBytes = sparesFormer === true ? (former?.bytes ?? 0) + (uncounted.former?.bytes ?? 0) : 0;
  if (usedBytes + formerBytes + sizeBytes <= quotaBytes) return undefined;
  const besides =
    formerBytes === 0
      ? ""
      : `, and ${formerBytes} in former versions, which this key may not push out: the client can remove some`;
  const used = `the client may store ${quotaBytes} bytes, and has ${usedBytes} besides this file`;
  return refuse("not-enough-space", used + besides);
}

/** Former versions make room for files, but locked ones cannot, and nobody could remove what a client piles up by them. */
function refuseByLocked(
  draft: Draft,
  client: ClientRecord | undefined,
  deposit: Deposit,
  uncounted: ClientTotals,
): Outcome | undefined {
  const { quotaBytes = Number.POSITIVE_INFINITY } = client ?? {};
  const formerBytes = (client?.former?.bytes ?? 0) + (uncounted.former?.bytes ?? 0);
  if (formerBytes <= quotaBytes || rulesOf(draft, deposit).hasLocks !== true) return undefined;
  const what = `former versions take ${formerBytes} bytes, and the client may store ${quotaBytes}`;
  return refuse("not-enough-space", `${what}: remove some, or wait until their locks have ended`);
}

/** Whether the same bytes, where they come again, are kept beside those that are there. */
function makesVersions(draft: Draft, deposit: Deposit, standing: FileRecord | undefined): boolean {
  const { s3Versions } = rulesOf(draft, deposit);
  // Switched off again, S3 still keeps what has an id.
  const isMade = s3Versions === "enabled" || (s3Versions === "suspended" && standing?.s3Version === "own");
  return isMade || (standing !== undefined && isLocked(standing, expiryTime(deposit)));
}

/** The same bytes: what is said of them changes, the blob does not. */
function keepBytes(draft: Draft, index: LogIndex, deposit: Deposit, standing: FileRecord, group: Group): Outcome {
  if (bringsBytes(deposit)) discardCopies(draft, deposit, []);
  const described = redeposited(draft, index, deposit, standing);
  if (described === standing) return { type: "deposited", how: "unchanged", record: standing };
  const record = { ...described, holders: recountHolders(standing, described.replicas, deposit.ranking, group) };
  draft.changeFile(standing, record);
  return { type: "deposited", how: changeOf(standing, record), record };
}

/** What identical bytes make of the file that has them already. */
function redeposited(draft: Draft, index: LogIndex, deposit: Deposit, standing: FileRecord): FileRecord {
  const { level } = draft.group;
  const { at, isNewVersion = false } = deposit;
  const terms = withTerms(termsBefore(deposit, standing, level), deposit);
  const record = redescribe(standing, terms, { index, at, level, isNewVersion });
  return holdsAt(level, "files tell when they were renewed") ? renewed(rulesOf(draft, deposit), at, record) : record;
}

/** Other bytes, the first, or the same anew: what stood there is to be deleted, and so are copies beyond the count. */
function storeBytes(
  draft: Draft,
  index: LogIndex,
  deposit: DepositWithBytes,
  standing: FileRecord | undefined,
  group: Group,
): Outcome {
  const { members } = group;
  const isMended = keepsWhatStands(deposit, standing) && countPresent(standing.holders) === 0;
  const isSame =
    standing !== undefined && hasBytes(standing, deposit) && (isMended || !makesVersions(draft, deposit, standing));
  const isRenewed = isSame && renews(deposit, standing, group) && isReadable(standing.holders, members);
  const count = isRenewed ? countOf(standing) : usualCountOf(draft, deposit, standing, group);
  const { replicas = count.replicas } = deposit;
  const holders = placeCopies(deposit, replicas, members);
  if ("type" in holders) return holders;
  const facts = isRenewed
    ? redeposited(draft, index, deposit, standing)
    : depositedAnew(draft, index, deposit, standing, { isSame, count, level: group.level });
  const record: FileRecord = { ...facts, blob: factsOf(deposit), holders };
  const how = isRenewed ? changeOf(standing, record) : standing === undefined ? "created" : "replaced";
  if (isSame) draft.changeFile(standing, record);
  else replaceFile(draft, standing, record, deposit);
  // A key that only adds ends no version.
  if (deposit.sparesFormer !== true) takeNull(draft, record);
  discardCopies(draft, deposit, holders);
  return { type: "deposited", how, record };
}

/** What other bytes make of a file, or the same where no node has them any more. */
function depositedAnew(
  draft: Draft,
  index: LogIndex,
  deposit: Deposit,
  standing: FileRecord | undefined,
  { isSame, count, level }: { readonly isSame: boolean; readonly count: StandingCount; readonly level: number },
): Omit<FileRecord, "blob" | "holders"> {
  const { clientId, name, at } = deposit;
  const before = standing && termsBefore(deposit, standing, level);
  const { contentType = defaultContentType } = before ?? {};
  const kept = isSame || keepsWhatStands(deposit, standing) ? before?.attributes : undefined;
  const attributes = withUsualLock(kept, rulesOf(draft, deposit), deposit);
  return {
    clientId,
    name,
    ...versionMark(draft, deposit),
    ...withTerms({ contentType, attributes, ...count }, deposit),
    version: version(index),
    createdAt: standing?.createdAt ?? at,
    updatedAt: Math.max(at, standing?.updatedAt ?? 0),
  };
}

/** The usual retention of a folder makes none shorter that came with the same bytes. */
function withUsualLock(
  attributes: FileAttributes | undefined,
  { retention }: Rules,
  time: CommandTime,
): FileAttributes | undefined {
  const usual = retention && {
    retention: { mode: retention.mode, until: Math.min(time.at + retention.forMs, lastMs) },
  };
  return refuseShorterLock({ attributes }, usual, time) === undefined ? withAttributes(attributes, usual) : attributes;
}

/** The count of new bytes where the deposit names none. */
function usualCountOf(
  draft: Draft,
  { clientId, name, replicas: asked, defaultReplicas }: Deposit,
  standing: FileRecord | undefined,
  { members, level }: Group,
): StandingCount {
  if (asked !== undefined) return { replicas: asked };
  const usual = usualCount(rulesOf(draft, { clientId, name }), standing, defaultReplicas);
  // That of a file may be from a time with more nodes, which come back.
  if (usual === standing?.replicas) return countOf(standing);
  const replicas = defaultCount(usual, members);
  return holdsAt(level, "a usual count is known as such") ? { replicas, hasUsualCount: true } : { replicas };
}

/** What stays where the deposit does not say it: attributes stay with their bytes, and go with them. */
function termsBefore(deposit: Deposit, standing: FileRecord, level: number): StandingTerms {
  const saysAll = deposit.isNewVersion === true || !holdsAt(level, "the same bytes keep what is not said");
  const isKept = hasBytes(standing, deposit) && !(saysAll && deposit.attributes !== undefined);
  return { ...termsOf(standing), ...countOf(standing), ...(isKept ? {} : { attributes: undefined }) };
}

/** Whether these are the same bytes for a client to whom they are no further version: what it does not say stays. */
function keepsWhatStands(deposit: Deposit, standing: FileRecord | undefined): standing is FileRecord {
  return standing !== undefined && deposit.isNewVersion !== true && hasBytes(standing, deposit);
}
