import { type LogIndex, version } from "../base/ids.ts";
import { type FileAttributes, lastMs, withAttributes } from "./attributes.ts";
import { refuseByClient } from "./decide-client.ts";
import type { Draft } from "./draft.ts";
import { agesFrom, redescribe } from "./file-changes.ts";
import { countOf, type StandingCount, type StandingTerms, termsOf, withTerms } from "./file-terms.ts";
import { replaceFile, takeNull, versionMark } from "./former-versions.ts";
import { countPresent, growHolders, isReadable } from "./holders.ts";
import { holdsAt } from "./level.ts";
import { type CommandTime, expiryTime, isLocked, refuseShorterLock } from "./locks.ts";
import { memberInLife } from "./members.ts";
import { refuse, refuseByFile } from "./preconditions.ts";
import { defaultCount, enoughCopies, recountHolders, refuseByCount } from "./replica-count.ts";
import { type Rules, rulesOf, usualCount } from "./rules.ts";
import { readClient, readFile, readGroup } from "./tables.ts";
import { noClientTotals } from "./totals.ts";
import type {
  BlobFacts,
  ClientRecord,
  ClientTotals,
  Command,
  Copy,
  DepositOutcome,
  FileRecord,
  Group,
  Holder,
  MemberRecord,
  Outcome,
} from "./types.ts";

type Deposit = Extract<Command, { type: "deposit" }>;
type DepositWithBytes = Deposit & { readonly blobId: BlobFacts["blobId"] };

export const defaultContentType = "application/octet-stream";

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

function refuseByUpload(draft: Draft, { clientId, completes }: Deposit): Outcome | undefined {
  if (completes === undefined || readFile(draft, clientId, completes.name) !== undefined) return undefined;
  return refuse("file-not-found", "the upload was completed or aborted meanwhile");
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
  if (bringsBytes(deposit)) orderDeletionOf(draft, deposit, usableCopies(deposit, group.members));
  const described = renewed(draft, deposit, redeposited(index, deposit, standing, group.level), group);
  if (described === standing) return { type: "deposited", how: "unchanged", record: standing };
  const record = { ...described, holders: recountHolders(standing, described.replicas, deposit.ranking, group) };
  draft.changeFile(standing, record);
  return { type: "deposited", how: changeOf(standing, record), record };
}

/** Without a rule that goes by age, a file is written anew for that no more often than this. */
const renewedEveryMs = 3_600_000;

/** Deposited again, a file is young again for the rules that go by its age, also for those that come later. */
function renewed(
  draft: Draft,
  { clientId, name, at }: Deposit,
  record: FileRecord,
  { level }: Pick<Group, "level">,
): FileRecord {
  if (!holdsAt(level, "files tell when they were renewed")) return record;
  const { removeAfterMs = 0, later } = rulesOf(draft, { clientId, name });
  const goesByAge = removeAfterMs > 0 || later !== undefined;
  return at > agesFrom(record) + (goesByAge ? 0 : renewedEveryMs) ? { ...record, renewedAt: at } : record;
}

/** What identical bytes make of the file that has them already. */
function redeposited(index: LogIndex, deposit: Deposit, standing: FileRecord, level: number): FileRecord {
  const { at, isNewVersion = false } = deposit;
  const terms = withTerms(termsBefore(deposit, standing, level), deposit);
  return redescribe(standing, terms, { index, at, level, isNewVersion });
}

/** A file whose type changes is another one to its readers. */
function changeOf(before: FileRecord, after: FileRecord): DepositOutcome {
  if (after.version === before.version) return "unchanged";
  return after.replicas === before.replicas ? "replaced" : "replicas-changed";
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
  const copies = usableCopies(deposit, members);
  const isMended = keepsWhatStands(deposit, standing) && countPresent(standing.holders) === 0;
  const isSame =
    standing !== undefined && hasBytes(standing, deposit) && (isMended || !makesVersions(draft, deposit, standing));
  const isRenewed = isSame && renews(deposit, standing, group) && isReadable(standing.holders, members);
  const count = isRenewed ? countOf(standing) : usualCountOf(draft, deposit, standing, group);
  const { replicas = count.replicas } = deposit;
  const refusal = refuseByCopies(copies, members) ?? refuseTooFew(deposit, copies, replicas, members);
  if (refusal !== undefined) return refusal;
  const present = copies
    .slice(0, replicas)
    .map(({ node, staged }): Holder => ({ node, state: "present", staged, yielding: false }));
  const facts = isRenewed
    ? renewed(draft, deposit, redeposited(index, deposit, standing, group.level), group)
    : depositedAnew(draft, index, deposit, standing, { isSame, count, level: group.level });
  const holders = growHolders(present, replicas, { ranking: deposit.ranking, members, lane: "repair" });
  const record: FileRecord = { ...facts, blob: factsOf(deposit), holders };
  const how = isRenewed ? changeOf(standing, record) : standing === undefined ? "created" : "replaced";
  if (isSame) draft.changeFile(standing, record);
  else replaceFile(draft, standing, record, deposit);
  // A key that only adds ends no version.
  if (deposit.sparesFormer !== true) takeNull(draft, record);
  // This very deposit may want a replica there.
  const isWanted = ({ node }: Copy) => holders.some((holder) => holder.node === node);
  orderDeletionOf(
    draft,
    deposit,
    copies.slice(replicas).filter((copy) => !isWanted(copy)),
  );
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

/** Copies that must not be named any more, for they may be collected already. */
function refuseByCopies(copies: readonly Copy[], members: readonly MemberRecord[]): Outcome | undefined {
  if (copies.length === 0) return refuse("behind-fence", "no copy lies on a node that stays: deposit again");
  for (const { node, staged } of copies) {
    const collectionFence = members.find(({ id }) => id === node)?.collectionFence ?? 0;
    if (staged <= collectionFence)
      return refuse(
        "behind-fence",
        `the copy ${staged} on ${node} may be deleted, up to ${collectionFence}: deposit again`,
      );
  }
  return undefined;
}

/**
 * A door makes enough copies. But where it was given no count, the one that stood when it began may have been raised
 * since; and nodes that made one may have left.
 */
function refuseTooFew(
  deposit: Deposit,
  copies: readonly Copy[],
  replicas: number,
  members: readonly MemberRecord[],
): Outcome | undefined {
  const areAllUsable = copies.length === deposit.copies.length;
  if (deposit.replicas !== undefined && areAllUsable) return undefined;
  if (copies.length >= enoughCopies(replicas, members)) return undefined;
  return refuse("too-few-copies", `${copies.length} copies are too few for ${replicas} replicas: deposit again`);
}

/** Has copies deleted that no file needs now, and not with the next garbage collection. */
function orderDeletionOf(draft: Draft, deposit: DepositWithBytes, copies: readonly Copy[]): void {
  const { clientId, name } = deposit;
  for (const { node } of copies) draft.putTask({ node, blob: factsOf(deposit), clientId, name, state: "doomed" });
}

/**
 * Those on nodes that keep them: a leaving node gets no new row, and an earlier incarnation of one has nothing any more. A copy on a
 * node that began to be drained meanwhile is as good as any until others are made; it comes last.
 */
function usableCopies(deposit: Deposit, members: readonly MemberRecord[]): readonly Copy[] {
  const on = (state: MemberRecord["state"]) =>
    deposit.copies.filter(({ node, life }) => memberInLife(members, node, life)?.state === state);
  return [...on("member"), ...on("draining")];
}

function bringsBytes(deposit: Deposit): deposit is DepositWithBytes {
  return deposit.blobId !== undefined;
}

/** Whether the copies that were just made take the place of those that are there. */
function renews(deposit: Deposit, { blob, replicas }: FileRecord, { members, level }: Group): boolean {
  if (!bringsBytes(deposit)) return false;
  if (deposit.renews === blob.blobId) return true;
  const copies = usableCopies(deposit, members);
  const areEnough = copies.length >= enoughCopies(deposit.replicas ?? replicas, members);
  return holdsAt(level, "bytes that came are kept") && areEnough && refuseByCopies(copies, members) === undefined;
}

/** Whether these are the same bytes for a client to whom they are no further version: what it does not say stays. */
function keepsWhatStands(deposit: Deposit, standing: FileRecord | undefined): standing is FileRecord {
  return standing !== undefined && deposit.isNewVersion !== true && hasBytes(standing, deposit);
}

function hasBytes({ blob }: FileRecord, { sizeBytes, sha256 }: Deposit): boolean {
  return blob.sizeBytes === sizeBytes && blob.sha256 === sha256;
}

function factsOf({ blobId, sizeBytes, sha256 }: DepositWithBytes): BlobFacts {
  return { blobId, sizeBytes, sha256 };
}
