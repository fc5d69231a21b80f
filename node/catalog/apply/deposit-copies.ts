/** What deposits have in common at every level: the copies that they bring, and how they compare with the file that is there. */
import type { ReplicaCount } from "../../base/ids.ts";
import type { CommandOf, Copy } from "../commands/command-types.ts";
import { hasFeature } from "../model/level.ts";
import { refuse } from "../model/preconditions.ts";
import { ageStartOf } from "../model/record-updates.ts";
import type {
  BlobInfo,
  ClusterState,
  DepositOutcome,
  FileRecord,
  Holder,
  MemberRecord,
  Outcome,
  WallMs,
} from "../model/types.ts";
import { growHolders } from "../placement/holders.ts";
import { memberInEpoch } from "../placement/members.ts";
import { writeQuorum } from "../placement/replica-count.ts";
import type { Draft } from "../tables/draft.ts";
import { readFile } from "../tables/read-rows.ts";
import type { Rules } from "../tables/rules.ts";

export type Deposit = CommandOf<"deposit">;
export type DepositWithBytes = Deposit & { readonly blobId: BlobInfo["blobId"] };

export const defaultContentType = "application/octet-stream";

/** Without a rule that goes by age, a file's row is rewritten for its age no more often than this. */
const renewIntervalMs = 3_600_000;

/** Deposited again, a file is young again for the rules that go by its age, also for those that come later. */
export function withRenewedAge({ removeAfterMs = 0, later }: Rules, at: WallMs, record: FileRecord): FileRecord {
  const hasAgeRule = removeAfterMs > 0 || later !== undefined;
  return at > ageStartOf(record) + (hasAgeRule ? 0 : renewIntervalMs) ? { ...record, renewedAt: at } : record;
}

/** The holders of a file with the deposit's copies; a refusal if those are too few, or may be collected already. */
export function placeCopies(
  deposit: DepositWithBytes,
  replicas: ReplicaCount,
  members: readonly MemberRecord[],
): readonly Holder[] | Outcome {
  const copies = usableCopies(deposit.copies, members);
  const refusal = refuseByCopies(copies, members) ?? refuseTooFew(deposit, copies, replicas, members);
  if (refusal !== undefined) return refusal;
  const present = copies
    .slice(0, replicas)
    .map(({ node, staged }): Holder => ({ node, state: "present", staged, yielding: false }));
  return growHolders(present, replicas, { ranking: deposit.ranking, members, lane: "repair" });
}

/** Has the deposit's copies on other nodes than `holders` deleted now, and not with the next garbage collection. */
export function discardCopies(draft: Draft, deposit: DepositWithBytes, holders: readonly Holder[]): void {
  const { clientId, name } = deposit;
  const surplus = deposit.copies.filter(({ node }) => !holders.some((holder) => holder.node === node));
  for (const { node } of usableCopies(surplus, draft.cluster.members))
    draft.putTask({ node, blob: blobInfoOf(deposit), clientId, name, state: "doomed" });
}

export function refuseByUpload(draft: Draft, { clientId, completes }: Deposit): Outcome | undefined {
  if (completes === undefined || readFile(draft, clientId, completes.name) !== undefined) return undefined;
  return refuse("file-not-found", "the upload was completed or aborted meanwhile");
}

/** A file whose type changes is another one to its readers. */
export function depositOutcomeOf(before: FileRecord, after: FileRecord): DepositOutcome {
  if (after.version === before.version) return "unchanged";
  return after.replicas === before.replicas ? "replaced" : "replicas-changed";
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
  if (copies.length >= writeQuorum(replicas, members)) return undefined;
  return refuse("too-few-copies", `${copies.length} copies are too few for ${replicas} replicas: deposit again`);
}

/**
 * Those on nodes that keep them: a leaving node gets no new row, and an earlier incarnation of one has nothing any more. A copy on a
 * node that began to be drained meanwhile is as good as any until others are made; it comes last.
 */
function usableCopies(copies: readonly Copy[], members: readonly MemberRecord[]): readonly Copy[] {
  const copiesInState = (state: MemberRecord["state"]) =>
    copies.filter(({ node, life }) => memberInEpoch(members, node, life)?.state === state);
  const staying = copiesInState("member");
  return staying.length === copies.length ? staying : [...staying, ...copiesInState("draining")];
}

export function isWithBytes(deposit: Deposit): deposit is DepositWithBytes {
  return deposit.blobId !== undefined;
}

/** Whether the copies that were just made take the place of those that are there. */
export function replacesCopies(
  deposit: Deposit,
  { blob, replicas }: FileRecord,
  { members, level }: ClusterState,
): boolean {
  if (!isWithBytes(deposit)) return false;
  if (deposit.renews === blob.blobId) return true;
  const copies = usableCopies(deposit.copies, members);
  const areEnough = copies.length >= writeQuorum(deposit.replicas ?? replicas, members);
  return hasFeature(level, "keepFreshCopies") && areEnough && refuseByCopies(copies, members) === undefined;
}

export function hasSameBytes({ blob }: FileRecord, { sizeBytes, sha256 }: Deposit): boolean {
  return blob.sizeBytes === sizeBytes && blob.sha256 === sha256;
}

export function blobInfoOf({ blobId, sizeBytes, sha256 }: DepositWithBytes): BlobInfo {
  return { blobId, sizeBytes, sha256 };
}
