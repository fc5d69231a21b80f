/**
 * Creates the copies of a deposit's blob on the chosen nodes, falls back to spare nodes until a write quorum has one,
 * and discards copies that end up unused. A copy becomes a replica only when the log accepts the command that lists it.
 * Streamed bodies are written by `stream-copies.ts`, which builds on this file.
 */

import { DepositoError } from "../../base/errors.ts";
import type { BlobId, LogIndex, NodeId, WriteSequence } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { Copy } from "../../catalog/commands/command-types.ts";
import type { BlobInfo, FileRecord } from "../../catalog/model/types.ts";
import { memberInEpoch } from "../../catalog/placement/members.ts";
import { rankAdditional } from "../../catalog/placement/rank-nodes.ts";
import { readBlob } from "../../catalog/tables/read-rows.ts";
import { reserveRefusal } from "../../maintenance/disk/capacity.ts";
import type { FileExtent, SmallBlob, SpaceTerms } from "../../storage/types.ts";
import type { ServiceOptions } from "../options.ts";
import type { RequestContext } from "../types.ts";
import { type NodeChoice, repeatIfLate, spareFor } from "./late-copies.ts";

/** Where the bytes of a deposit go. */
export interface CopyPlan extends NodeChoice, SpaceTerms, Pick<RequestContext, "onAbort" | "hasUnreadBytes"> {
  /** Whose turn the deposit takes in the queues that requests share. See `Grant.party`. */
  readonly share: string;
  readonly blobId: BlobId;
  /** All storing nodes, best first. The log assigns the replicas that are still missing in this order. */
  readonly ranking: readonly NodeId[];
  /** Each node's membership epoch: the log index that added it. Commands call this number `membershipEpoch`. */
  readonly epochs: ReadonlyMap<NodeId, LogIndex>;
  /** The write quorum: how many copies must be durable before the deposit may be proposed. */
  readonly minCopies: number;
  /** The most bytes that a restricted key may send, for a body without a declared length. */
  readonly maxBytes?: number | undefined;
  /**
   * The local file extent that holds the first bytes of the body. This node's copy links it instead of rewriting it.
   */
  readonly spool?: FileExtent | undefined;
  /** The nodes that will read their copy within seconds. */
  readonly readers?: readonly NodeId[];
}

/** Copies that are synced to disk, but that no command refers to yet. */
export interface DurableCopies {
  readonly blob: BlobInfo;
  readonly copies: readonly Copy[];
  /** Nodes that were tried and failed. */
  readonly failed: readonly FailedCopy[];
}

/** A small blob, held in memory, and where it goes. */
export interface SmallCopy {
  readonly plan: CopyPlan;
  readonly blob: SmallBlob;
}

/**
 * Stores small blobs on their chosen nodes, with one call per node. A late call is repeated on a spare. If nodes fail, a
 * blob may have too few copies.
 */
export async function storeSmallCopies(
  options: ServiceOptions,
  items: readonly SmallCopy[],
): Promise<readonly DurableCopies[]> {
  const byNode = new Map<NodeId, SmallCopy[]>();
  for (const item of items)
    for (const node of chosenNodes(item.plan)) byNode.getOrInsertComputed(node, () => []).push(item);
  const spares: NodeId[] = [];
  const calls = await tryEach([...byNode.keys()], (node) => {
    const ofNode = byNode.get(node) as SmallCopy[];
    const blobs = ofNode.map(({ blob }) => blob);
    if (node === options.self) return storeOn(options, node, blobs);
    const findSpare = () => {
      const found = ofNode.map(({ plan }) =>
        spareFor(options, plan, node, { holding: [...chosenNodes(plan), ...spares] }),
      );
      const [spare] = found;
      if (spare === undefined || found.some((other) => other !== spare)) return undefined;
      spares.push(spare);
      return spare;
    };
    return repeatIfLate(options, { node, call: (to, onLate) => storeOn(options, to, blobs, onLate), findSpare });
  });
  for (const { target, error } of calls.failed) logFailures(options, [{ node: target, error }]);
  const errorOf = (node: NodeId) => calls.failed.find(({ target }) => target === node)?.error;
  return items.map(({ plan, blob }) => {
    const copies: Copy[] = [];
    const failed: FailedCopy[] = [];
    for (const chosen of chosenNodes(plan)) {
      const call = calls.succeeded.find(({ target }) => target === chosen)?.result;
      const [node, writeSequence] = [call?.node ?? chosen, call?.writeSequences.next().value];
      if (writeSequence !== undefined) copies.push(copyOf(plan, { node, writeSequence }));
      else failed.push({ node, error: errorOf(chosen) ?? arrivedDamaged(options, node, blob) });
    }
    return { blob: blob.info, copies, failed };
  });
}

function chosenNodes({ candidates, count }: CopyPlan): readonly NodeId[] {
  return candidates.slice(0, count);
}

/**
 * Stores a small blob on spare nodes until there are enough copies.
 * @throws {DepositoError} `not-enough-nodes`, `not-enough-space`; all copies are then discarded.
 */
export function storeOnSpares(
  options: ServiceOptions,
  { plan, blob }: SmallCopy,
  durable: DurableCopies,
): Promise<DurableCopies> {
  return topUpCopies(options, plan, durable, async (node) => {
    const [writeSequence] = (await storeOn(options, node, [blob])).writeSequences;
    if (writeSequence === undefined) throw arrivedDamaged(options, node, blob);
    return writeSequence;
  });
}

/**
 * The largest blob that other nodes may pull during a server-side copy. Pulling a larger one would keep the finished
 * copies waiting. No command refers to them yet, so garbage collection might delete them first. The coordinator streams
 * such a blob to all nodes instead, so that all copies finish at the same time.
 */
const maxPulledBytes = 16 * 1024 * 1024;

/**
 * Server-side copy: the holders of `source` copy their own replicas, and the other chosen nodes pull from them. Returns
 * undefined if the coordinator must send the bytes instead, because the holders lack space, have lost the replica, or
 * are too few for a large file.
 * @throws {DepositoError} `not-enough-nodes`, `not-enough-space`; all copies are then discarded.
 */
export async function copyReplicas(
  options: ServiceOptions,
  plan: CopyPlan,
  source: FileRecord,
): Promise<DurableCopies | undefined> {
  const { self, holder, peers, logger, replication } = options;
  const blob: BlobInfo = { blobId: plan.blobId, sizeBytes: source.blob.sizeBytes, sha256: source.blob.sha256 };
  const holding = source.holders.filter(({ state }) => state === "present").map(({ node }) => node);
  const isAvoided = (node: NodeId) => options.delays.lateness(node) > 0 && spareFor(options, plan, node, { holding });
  const usable = plan.candidates.filter((node) => holding.includes(node) && !isAvoided(node));
  const sourceHolders = rankAdditional(replication.members(), usable, []).slice(0, plan.count);
  const isTooLargeToPull = blob.sizeBytes > maxPulledBytes;
  if (isTooLargeToPull && sourceHolders.length < plan.count) return undefined;
  const terms = { sparesUndo: plan.sparesUndo };
  const localCopies = await tryEach(sourceHolders, (node) =>
    node === self
      ? holder.copy(source.blob.blobId, blob, terms)
      : options.delays.time(node, "copy", peers.requestCopy(node, source.blob.blobId, blob, terms), blob.sizeBytes),
  );
  for (const { target, error } of localCopies.failed)
    logger.debug({ holder: target, blob: source.blob.blobId, err: error }, "a holder failed to copy its own replica");
  if (localCopies.succeeded.length === 0) return undefined;
  const copies = localCopies.succeeded.map(({ target, result }) =>
    copyOf(plan, { node: target, writeSequence: result }),
  );
  const copiedNodes = copies.map(({ node }) => node);
  // A holder that had no space for its copy is not asked to pull one, because it would refuse that too.
  const full = localCopies.failed.filter(({ error }) => error.code === "not-enough-space");
  const others = plan.candidates.filter(
    (node) => !copiedNodes.includes(node) && full.every(({ target }) => target !== node),
  );
  const next = rankAdditional(replication.members(), others, copiedNodes).slice(
    0,
    isTooLargeToPull ? 0 : plan.count - copiedNodes.length,
  );
  const pulled = await tryEach(next, (node) => pullTo(options, plan, node, copies, blob));
  const failed = [...full, ...pulled.failed].map(({ target, error }) => ({ node: target, error }));
  logFailures(options, failed);
  copies.push(...pulled.succeeded.map(({ target, result }) => copyOf(plan, { node: target, writeSequence: result })));
  return await topUpCopies(options, plan, { blob, copies, failed }, (node, present) =>
    pullTo(options, plan, node, present, blob),
  );
}

/**
 * Makes spare nodes pull copies until there are `minCopies`, for example after the replica count was raised during the
 * deposit.
 * @throws {DepositoError} `not-enough-nodes`, `not-enough-space`; all copies are then discarded.
 */
export function addCopies(
  options: ServiceOptions,
  plan: CopyPlan,
  durable: DurableCopies,
  minCopies: number,
): Promise<DurableCopies> {
  return topUpCopies(options, { ...plan, minCopies }, durable, (node, copies) =>
    pullTo(options, plan, node, copies, durable.blob),
  );
}

/**
 * Deletes a blob's copies now, by calling their nodes. Copies on unreachable nodes remain as orphaned blobs.
 *
 * The caller must know that no command in flight can still refer to the copies. This function only checks the local
 * catalog, which may be stale, and keeps the copies if a record there refers to the blob.
 */
export async function discardCopies(options: ServiceOptions, durable: DurableCopies): Promise<void> {
  const { self, holder, peers, logger, replication } = options;
  // If a response was lost, the deposit may have succeeded, and its file may have been renamed since.
  if (readBlob(replication.catalog, durable.blob.blobId) !== undefined) return;
  const blobIds = [durable.blob.blobId];
  const { failed } = await tryEach(durable.copies, ({ node }) =>
    node === self ? holder.discard(blobIds) : peers.discard(node, blobIds),
  );
  for (const { target, error } of failed) {
    logger.warn(
      { holder: target.node, blob: durable.blob.blobId, err: error },
      "could not delete an unused copy; it is left to garbage collection",
    );
  }
}

/**
 * Calls `make` for spare nodes until the write quorum is met, and there are `wantedCount` copies if that is possible.
 * Copies on nodes that have left the cluster do not count.
 * @throws {DepositoError} if the quorum cannot be met; all copies are then discarded.
 */
export async function topUpCopies(
  options: ServiceOptions,
  plan: CopyPlan,
  durable: DurableCopies,
  make: (node: NodeId, copies: readonly Copy[]) => Promise<WriteSequence>,
  wantedCount = 0,
): Promise<DurableCopies> {
  const copies = [...durable.copies];
  const failed = [...durable.failed];
  const tried = new Set([...copies, ...failed].map(({ node }) => node));
  const missingCount = () =>
    Math.max(plan.minCopies, wouldEvict(plan, copies.length, failed) ? plan.count : wantedCount) -
    countUsable(options, copies);
  while (missingCount() > 0) {
    const untried = plan.candidates.filter((node) => !tried.has(node));
    const holding = copies.map(({ node }) => node);
    const spares = rankAdditional(options.replication.members(), untried, holding).slice(0, missingCount());
    if (spares.length === 0) break;
    for (const node of spares) tried.add(node);
    const attempts = await tryEach(spares, (node) => make(node, copies));
    copies.push(
      ...attempts.succeeded.map(({ target, result }) => copyOf(plan, { node: target, writeSequence: result })),
    );
    const more = attempts.failed.map(({ target, error }) => ({ node: target, error }));
    logFailures(options, more);
    failed.push(...more);
  }
  const result = { blob: durable.blob, copies, failed };
  if (hasEnoughCopies(options, plan, result)) return result;
  await discardCopies(options, result);
  throw tooFewCopies(plan, copies.length, failed);
}

/** Whether the deposit may be proposed with these copies. */
export function hasEnoughCopies(options: ServiceOptions, plan: CopyPlan, { copies, failed }: DurableCopies): boolean {
  return countUsable(options, copies) >= plan.minCopies && !wouldEvict(plan, copies.length, failed);
}

/**
 * Whether accepting these copies could evict undo history, which this deposit must not cause (`sparesUndo`). That is so
 * if a node has refused its copy for lack of space, and no spare node has taken that copy. A repair would make the
 * missing copy later, and repairs may evict undo history.
 */
export function wouldEvict(plan: CopyPlan, copyCount: number, failed: readonly FailedCopy[]): boolean {
  return (
    plan.sparesUndo === true && copyCount < plan.count && failed.some(({ error }) => error.code === "not-enough-space")
  );
}

function countUsable({ replication }: ServiceOptions, copies: readonly Copy[]): number {
  const members = replication.members();
  return copies.filter(({ node, membershipEpoch }) => memberInEpoch(members, node, membershipEpoch)?.state === "member")
    .length;
}

export function copyOf(plan: CopyPlan, { node, writeSequence }: SyncedCopy): Copy {
  const membershipEpoch = plan.epochs.get(node);
  invariant(membershipEpoch !== undefined, () => `node ${node} made a copy, but was not chosen`);
  return { node, membershipEpoch, writeSequence };
}

async function storeOn(
  { self, holder, peers, delays }: ServiceOptions,
  node: NodeId,
  blobs: readonly SmallBlob[],
  onLate?: () => void,
): Promise<{ readonly node: NodeId; readonly writeSequences: ArrayIterator<WriteSequence | undefined> }> {
  const sizeBytes = blobs.reduce((sum, { bytes }) => sum + bytes.length, 0);
  const results =
    node === self
      ? (await holder.storeSmall(blobs)).map((result) => ("failed" in result ? undefined : result.writeSequence))
      : await delays.time(node, "store", peers.storeSmall(node, blobs), sizeBytes, onLate);
  return { node, writeSequences: results.values() };
}

function arrivedDamaged({ logger }: ServiceOptions, node: NodeId, { info }: SmallBlob): DepositoError {
  logger.warn({ holder: node, blob: info.blobId }, "a blob arrived damaged at a holder");
  return new DepositoError("digest-mismatch", `blob ${info.blobId} arrived damaged`);
}

export async function pullTo(
  options: ServiceOptions,
  { sparesUndo }: SpaceTerms,
  node: NodeId,
  copies: readonly Copy[],
  blob: BlobInfo,
): Promise<WriteSequence> {
  const [source] = copies;
  invariant(source !== undefined, () => `blob ${blob.blobId} has no copy to pull from`);
  return node === options.self
    ? options.holder.pull(source.node, blob, undefined, { sparesUndo })
    : options.peers.requestPull(node, source.node, blob, { sparesUndo });
}

/** Failures are only logged, because a deposit continues without the nodes that failed. */
export function logFailures({ logger }: ServiceOptions, failed: readonly FailedCopy[]): void {
  for (const { node, error } of failed)
    logger.warn({ holder: node, err: error }, "a chosen node failed to store its copy");
}

/** The error for a missed write quorum. It is `not-enough-space` if the full nodes would have completed the quorum. */
export function tooFewCopies(plan: CopyPlan, copyCount: number, failed: readonly FailedCopy[]): DepositoError {
  if (wouldEvict(plan, copyCount, failed)) return reserveRefusal();
  const full = failed.filter(({ error }) => error.code === "not-enough-space");
  const code = full.length > 0 && copyCount + full.length >= plan.minCopies ? "not-enough-space" : "not-enough-nodes";
  const reasons = failed.map(({ node, error }) => `${node}: ${error.code}`).join("; ");
  const message = `only ${copyCount} of the required ${plan.minCopies} copies could be stored${reasons === "" ? "" : ` (${reasons})`}`;
  const why = code === "not-enough-space" ? `: ${full[0]?.error.message}` : "";
  return new DepositoError(code, message + why, { cause: failed[0]?.error });
}

/** A node that has made its copy durable, and the sequence number that it gave the copy. */
export type SyncedCopy = Pick<Copy, "node" | "writeSequence">;

/** A node that could not make its copy, and why. */
export interface FailedCopy {
  readonly node: NodeId;
  readonly error: DepositoError;
}

/** The results and failures of one action on several targets, in target order. */
interface Attempts<T, R> {
  readonly succeeded: readonly { readonly target: T; readonly result: R }[];
  readonly failed: readonly { readonly target: T; readonly error: DepositoError }[];
}

/**
 * Runs `action` on all targets concurrently and waits for all of them. Expected failures are returned, not thrown.
 * @throws any error that is not a `DepositoError`, which indicates a bug.
 */
export async function tryEach<T, R>(targets: readonly T[], action: (target: T) => Promise<R>): Promise<Attempts<T, R>> {
  const succeeded: { target: T; result: R }[] = [];
  const failed: { target: T; error: DepositoError }[] = [];
  const settled = await Promise.allSettled(targets.map(action));
  settled.forEach((outcome, index) => {
    const target = targets[index] as T;
    if (outcome.status === "fulfilled") succeeded.push({ target, result: outcome.value });
    else if (outcome.reason instanceof DepositoError) failed.push({ target, error: outcome.reason });
    else throw outcome.reason;
  });
  return { succeeded, failed };
}
