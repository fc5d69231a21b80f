/**
 * Deposit logic shared by all cluster levels: validates the staged copies that a deposit carries, turns them into
 * holders, and compares the deposit with the existing file.
 */
import type { LogIndex, ReplicaCount } from "../../base/ids.ts";
import type { CommandOf, Copy } from "../commands/command-types.ts";
import { mergeMetadata } from "../model/file-metadata.ts";
import { hasFeature } from "../model/level.ts";
import { uploadOutcomeOf, withUploadOutcome } from "../model/multipart-names.ts";
import { isHidden } from "../model/names.ts";
import { refuse } from "../model/preconditions.ts";
import { ageStartOf, updateRecord } from "../model/record-updates.ts";
import { hasSameContent } from "../model/seal.ts";
import { refuseFinishedUpload } from "../model/stored-refusals.ts";
import type {
  BlobInfo,
  ClusterState,
  DepositOutcome,
  FileBlob,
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
/** The part of a command that brings copies of a new blob. */
type NewCopies = Pick<DepositWithBytes, "blobId" | "sizeBytes" | "sha256" | "seal" | "copies" | "ranking">;

export const defaultContentType = "application/octet-stream";

/** Unless an age-based rule applies, a file's `renewedAt` is updated at most this often. */
const renewIntervalMs = 3_600_000;

/**
 * Resets the age of a file that is deposited again. This matters to age-based rules, including rules that are added
 * later.
 */
export function withRenewedAge(
  { removeAfterMs = 0, later, filtered }: Rules,
  at: WallMs,
  record: FileRecord,
): FileRecord {
  const hasAgeRule = removeAfterMs > 0 || (later ?? filtered) !== undefined;
  return at > ageStartOf(record) + (hasAgeRule ? 0 : renewIntervalMs) ? { ...record, renewedAt: at } : record;
}

/**
 * Turns the deposit's copies into the file's holders. Returns a refusal if the copies are too few or may already have
 * been garbage-collected.
 */
export function placeCopies(
  deposit: NewCopies & Pick<Deposit, "replicas">,
  replicas: ReplicaCount,
  members: readonly MemberRecord[],
): readonly Holder[] | Outcome {
  const copies = usableCopies(deposit.copies, members);
  const refusal = refuseByCopies(copies, members) ?? refuseTooFew(deposit, copies, replicas, members);
  if (refusal !== undefined) return refusal;
  const present = copies
    .slice(0, replicas)
    .map(({ node, writeSequence }): Holder => ({ node, state: "present", writeSequence, yielding: false }));
  return growHolders(present, replicas, { ranking: deposit.ranking, members, lane: "repair" });
}

/**
 * Schedules the deposit's copies on nodes outside `holders` for deletion now, without waiting for garbage collection.
 */
export function deleteUnusedCopies(
  draft: Draft,
  deposit: NewCopies & Pick<Deposit, "clientId" | "name">,
  holders: readonly Holder[],
): void {
  const { clientId, name } = deposit;
  const surplus = deposit.copies.filter(({ node }) => !holders.some((holder) => holder.node === node));
  for (const { node } of usableCopies(surplus, draft.cluster.members))
    draft.putTask({ node, blob: blobInfoOf(deposit), clientId, name, state: "pendingDeletion" });
}

export function refuseByUpload(draft: Draft, { clientId, completes, isNewVersion }: Deposit): Outcome | undefined {
  if (completes === undefined) return undefined;
  const upload = readFile(draft, clientId, completes.name);
  const outcome = upload && hasFeature(draft.cluster.level, "uploadOutcomes") ? uploadOutcomeOf(upload) : undefined;
  // A retry that only stores the lost bytes of its completion again makes no new version.
  if (upload !== undefined && (outcome === undefined || (outcome === "completed" && isNewVersion !== true)))
    return undefined;
  return refuseFinishedUpload();
}

/** Ends the upload in the command that stores its object, so that no other completion and no abort can also succeed. */
export function markUploadCompleted(draft: Draft, index: LogIndex, { clientId, name, completes, at }: Deposit): void {
  const { level } = draft.cluster;
  if (completes === undefined || isHidden(name) || !hasFeature(level, "uploadOutcomes")) return;
  const upload = readFile(draft, clientId, completes.name);
  if (upload === undefined) return;
  const metadata = mergeMetadata(upload, { attributes: withUploadOutcome(upload, "completed") });
  draft.changeFile(upload, updateRecord(upload, metadata, { index, at, level, isNewVersion: false }));
}

/**
 * Classifies a deposit of identical bytes. A metadata change, such as a new content type, counts as `replaced`, because
 * readers see a different file.
 */
export function depositOutcomeOf(before: FileRecord, after: FileRecord): DepositOutcome {
  if (after.version === before.version) return "unchanged";
  return after.replicas === before.replicas ? "replaced" : "replicas-changed";
}

/**
 * Refuses a deposit that has no usable copy, or has a copy behind its node's collection fence, which may already be
 * deleted.
 */
function refuseByCopies(copies: readonly Copy[], members: readonly MemberRecord[]): Outcome | undefined {
  if (copies.length === 0)
    return refuse("behind-fence", "no copy is on a node that remains in the cluster: deposit again");
  for (const { node, writeSequence } of copies) {
    const collectionFence = members.find(({ id }) => id === node)?.collectionFence ?? 0;
    if (writeSequence <= collectionFence)
      return refuse(
        "behind-fence",
        `copy ${writeSequence} on ${node} is behind the collection fence ${collectionFence} and may be deleted: deposit again`,
      );
  }
  return undefined;
}

/**
 * Refuses a deposit with fewer copies than the write quorum. The coordinator makes enough copies, but two things can
 * change afterwards: the replica count may be raised (if the deposit specifies none), and nodes with a copy may leave.
 */
function refuseTooFew(
  deposit: Pick<Deposit, "copies" | "replicas">,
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
 * The copies on nodes that will keep them. A leaving node gets no new replicas. A copy from an earlier membership epoch
 * (`membershipEpoch`) is gone, because its node has been removed since. A copy on a node that has started draining counts until
 * replacements are made, but is listed last.
 */
function usableCopies(copies: readonly Copy[], members: readonly MemberRecord[]): readonly Copy[] {
  const copiesInState = (state: MemberRecord["state"]) =>
    copies.filter(({ node, membershipEpoch }) => memberInEpoch(members, node, membershipEpoch)?.state === state);
  const staying = copiesInState("member");
  return staying.length === copies.length ? staying : [...staying, ...copiesInState("draining")];
}

export function isWithBytes(deposit: Deposit): deposit is DepositWithBytes {
  return deposit.blobId !== undefined;
}

/** Whether the deposit's new copies replace the file's existing replicas. */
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

export function hasSameBytes({ blob }: FileRecord, deposit: Deposit): boolean {
  return hasSameContent(blob, deposit);
}

export function blobInfoOf({ blobId, sizeBytes, sha256, seal }: NewCopies): FileBlob {
  return seal === undefined ? { blobId, sizeBytes, sha256 } : { blobId, sizeBytes, sha256, seal };
}
