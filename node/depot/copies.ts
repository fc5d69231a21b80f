import { DepositoError } from "../base/errors.ts";
import type { BlobId, ClientId, LogIndex, NodeId, Staged } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { memberInLife } from "../catalog/members.ts";
import { rankBeside } from "../catalog/placement.ts";
import { readBlob } from "../catalog/tables.ts";
import type { BlobFacts, Copy, FileRecord } from "../catalog/types.ts";
import type { FileExtent, SmallBlob } from "../storage/types.ts";
import type { DepotOptions } from "./options.ts";
import type { Asked } from "./types.ts";

/** Where the bytes of a deposit go. */
export interface CopyPlan extends Pick<Asked, "whenLeft" | "hasSent"> {
  readonly clientId: ClientId;
  readonly blobId: BlobId;
  /** Live nodes with room, best first; more than `count` are spares. */
  readonly takers: readonly NodeId[];
  /** All nodes that store, best first, for replicas that are still to be made. */
  readonly ranking: readonly NodeId[];
  readonly lives: ReadonlyMap<NodeId, LogIndex>;
  /** How many copies are wanted. */
  readonly count: number;
  /** How many must be durable before the deposit may be ordered. */
  readonly enough: number;
  /** What a limited key may send at most, where its body has no declared length. */
  readonly mostBytes?: number | undefined;
  /** Where the first bytes of the body lie on this node's disk, for its own copy to link. */
  readonly spool?: FileExtent | undefined;
}

/** Copies on disk that no command has named yet. */
export interface DurableCopies {
  readonly blob: BlobFacts;
  readonly copies: readonly Copy[];
  /** Nodes that were tried and failed. */
  readonly failed: readonly FailedCopy[];
}

/** A small blob, held in memory, and where it goes. */
export interface SmallCopy {
  readonly plan: CopyPlan;
  readonly blob: SmallBlob;
}

/** Stores small blobs on their chosen nodes, with one call to each node. Where nodes fail, a blob may be left with too few copies. */
export async function storeCopies(options: DepotOptions, all: readonly SmallCopy[]): Promise<readonly DurableCopies[]> {
  const byNode = new Map<NodeId, SmallBlob[]>();
  for (const { plan, blob } of all)
    for (const node of plan.takers.slice(0, plan.count))
      if (byNode.get(node)?.push(blob) === undefined) byNode.set(node, [blob]);
  const calls = await attemptEach([...byNode], ([node, blobs]) => storeOn(options, node, blobs));
  const errors = new Map(calls.failed.map(({ target: [node], error }) => [node, error]));
  const results = new Map(calls.succeeded.map(({ target: [node], result }) => [node, result.values()]));
  for (const [node, error] of errors) noteFailures(options, [{ node, error }]);
  return all.map(({ plan, blob }) => {
    const copies: Copy[] = [];
    const failed: FailedCopy[] = [];
    for (const node of plan.takers.slice(0, plan.count)) {
      const staged = results.get(node)?.next().value;
      if (staged !== undefined) copies.push(copyOf(plan, { node, staged }));
      else failed.push({ node, error: errors.get(node) ?? arrivedDamaged(options, node, blob) });
    }
    return { blob: blob.facts, copies, failed };
  });
}

/**
 * Stores a small blob on spare nodes until there are enough copies.
 * @throws {DepositoError} `not-enough-nodes`, `not-enough-space`; nothing is kept then.
 */
export function storeOnSpares(
  options: DepotOptions,
  { plan, blob }: SmallCopy,
  made: DurableCopies,
): Promise<DurableCopies> {
  return topUp(options, plan, made, async (node) => {
    const [staged] = await storeOn(options, node, [blob]);
    if (staged === undefined) throw arrivedDamaged(options, node, blob);
    return staged;
  });
}

/**
 * Of larger bodies no copy waits until other nodes have pulled theirs: that may take so long that it is collected, since no command names it
 * yet. Those that a door sends to all nodes at once are ready at the same time.
 */
const mostPulledBytes = 16 * 1024 * 1024;

/**
 * Has the holders of `source` copy their own replicas, and the other chosen nodes pull from these. Undefined if the door has to send the bytes:
 * the holders have no room, lost it, or are of an older release, or are too few for a large file.
 * @throws {DepositoError} `not-enough-nodes`, `not-enough-space`; nothing is kept then.
 */
export async function copyReplicas(
  options: DepotOptions,
  plan: CopyPlan,
  source: FileRecord,
): Promise<DurableCopies | undefined> {
  const { self, holder, peers, logger, replication } = options;
  const blob: BlobFacts = { ...source.blob, blobId: plan.blobId };
  const holding = source.holders.filter(({ state }) => state === "present").map(({ node }) => node);
  const near = plan.takers.filter((node) => holding.includes(node)).slice(0, plan.count);
  const isLarge = blob.sizeBytes > mostPulledBytes;
  if (isLarge && near.length < plan.count) return undefined;
  const own = await attemptEach(near, (node) =>
    node === self ? holder.copy(source.blob.blobId, blob) : peers.askToCopy(node, source.blob.blobId, blob),
  );
  for (const { target, error } of own.failed)
    logger.debug({ holder: target, blob: source.blob.blobId, err: error }, "a holder did not copy its own replica");
  if (own.succeeded.length === 0) return undefined;
  const copies = own.succeeded.map(({ target, result }) => copyOf(plan, { node: target, staged: result }));
  const made = copies.map(({ node }) => node);
  const others = plan.takers.filter((node) => !made.includes(node));
  const next = rankBeside(replication.members(), others, made).slice(0, isLarge ? 0 : plan.count - made.length);
  const pulled = await attemptEach(next, (node) => pullTo(options, node, copies, blob));
  const failed = pulled.failed.map(({ target, error }) => ({ node: target, error }));
  noteFailures(options, failed);
  copies.push(...pulled.succeeded.map(({ target, result }) => copyOf(plan, { node: target, staged: result })));
  return await topUp(options, plan, { blob, copies, failed }, (node, present) => pullTo(options, node, present, blob));
}

/**
 * Has spare nodes pull more copies until there are `enough`, because the count was raised after `made` was begun.
 * @throws {DepositoError} `not-enough-nodes`, `not-enough-space`; nothing is kept then.
 */
export function addCopies(
  options: DepotOptions,
  plan: CopyPlan,
  made: DurableCopies,
  enough: number,
): Promise<DurableCopies> {
  return topUp(options, { ...plan, enough }, made, (node, copies) => pullTo(options, node, copies, made.blob));
}

/** Removes copies that no command names from the nodes that can be reached; elsewhere they are orphaned blobs. */
export async function discardCopies(options: DepotOptions, made: DurableCopies): Promise<void> {
  const { self, holder, peers, logger, replication } = options;
  // Where an answer was lost, the deposit may have been decided, and its file have another name by now.
  if (readBlob(replication.catalog, made.blob.blobId) !== undefined) return;
  const blobIds = [made.blob.blobId];
  const { failed } = await attemptEach(made.copies, ({ node }) =>
    node === self ? holder.discard(blobIds) : peers.discard(node, blobIds),
  );
  for (const { target, error } of failed) {
    logger.warn({ holder: target.node, blob: made.blob.blobId, err: error }, "a copy that is not needed stays for now");
  }
}

/**
 * Has spare nodes make copies until there are enough; those on a node that left the group meanwhile do not count.
 * @throws {DepositoError} when there are not enough; the copies that were made are discarded then.
 */
export async function topUp(
  options: DepotOptions,
  plan: CopyPlan,
  made: DurableCopies,
  make: (node: NodeId, copies: readonly Copy[]) => Promise<Staged>,
): Promise<DurableCopies> {
  if (hasEnough(options, plan, made)) return made;
  const copies = [...made.copies];
  const failed = [...made.failed];
  const tried = new Set([...copies, ...failed].map(({ node }) => node));
  const lacking = () => plan.enough - countUsable(options, copies);
  while (lacking() > 0) {
    const untried = plan.takers.filter((node) => !tried.has(node));
    const holding = copies.map(({ node }) => node);
    const spares = rankBeside(options.replication.members(), untried, holding).slice(0, lacking());
    if (spares.length === 0) break;
    for (const node of spares) tried.add(node);
    const attempts = await attemptEach(spares, (node) => make(node, copies));
    copies.push(...attempts.succeeded.map(({ target, result }) => copyOf(plan, { node: target, staged: result })));
    const more = attempts.failed.map(({ target, error }) => ({ node: target, error }));
    noteFailures(options, more);
    failed.push(...more);
  }
  if (lacking() <= 0) return { blob: made.blob, copies, failed };
  await discardCopies(options, { blob: made.blob, copies, failed });
  throw tooFewCopies(plan, copies.length, failed);
}

/** Whether the deposit may be proposed with these copies. */
export function hasEnough(options: DepotOptions, plan: CopyPlan, made: DurableCopies): boolean {
  return countUsable(options, made.copies) >= plan.enough;
}

function countUsable({ replication }: DepotOptions, copies: readonly Copy[]): number {
  const members = replication.members();
  return copies.filter(({ node, life }) => memberInLife(members, node, life)?.state === "member").length;
}

export function copyOf(plan: CopyPlan, { node, staged }: MadeCopy): Copy {
  const life = plan.lives.get(node);
  invariant(life !== undefined, () => `node ${node} made a copy, but was not chosen`);
  return { node, life, staged };
}

async function storeOn(
  { self, holder, peers }: DepotOptions,
  node: NodeId,
  blobs: readonly SmallBlob[],
): Promise<readonly (Staged | undefined)[]> {
  if (node !== self) return await peers.storeSmall(node, blobs);
  return (await holder.storeSmall(blobs)).map((result) => ("failed" in result ? undefined : result.staged));
}

function arrivedDamaged({ logger }: DepotOptions, node: NodeId, { facts }: SmallBlob): DepositoError {
  logger.warn({ holder: node, blob: facts.blobId }, "a blob arrived damaged at a holder");
  return new DepositoError("digest-mismatch", `blob ${facts.blobId} arrived damaged`);
}

export async function pullTo(
  options: DepotOptions,
  node: NodeId,
  copies: readonly Copy[],
  blob: BlobFacts,
): Promise<Staged> {
  const [source] = copies;
  invariant(source !== undefined, () => `blob ${blob.blobId} has no copy to pull from`);
  return node === options.self
    ? options.holder.pull(source.node, blob)
    : options.peers.askToPull(node, source.node, blob);
}

/** A deposit goes on without the nodes that failed. */
export function noteFailures({ logger }: DepotOptions, failed: readonly FailedCopy[]): void {
  for (const { node, error } of failed) logger.warn({ holder: node, err: error }, "a chosen node took no copy");
}

/** The error for too few copies: lack of space, if the nodes without room would have been enough. */
export function tooFewCopies(plan: CopyPlan, made: number, failed: readonly FailedCopy[]): DepositoError {
  const full = failed.filter(({ error }) => error.code === "not-enough-space");
  const code = full.length > 0 && made + full.length >= plan.enough ? "not-enough-space" : "not-enough-nodes";
  const reasons = failed.map(({ node, error }) => `${node}: ${error.code}`).join("; ");
  const message = `${made} of at least ${plan.enough} copies could be made${reasons === "" ? "" : ` (${reasons})`}`;
  return new DepositoError(code, message, { cause: failed[0]?.error });
}

/** A node that has made its copy durable. */
export type MadeCopy = Pick<Copy, "node" | "staged">;

/** A node that could not make its copy, and why. */
export interface FailedCopy {
  readonly node: NodeId;
  readonly error: DepositoError;
}

/** The results and failures of the same action on several targets, in their order. */
interface Attempts<T, R> {
  readonly succeeded: readonly { readonly target: T; readonly result: R }[];
  readonly failed: readonly { readonly target: T; readonly error: DepositoError }[];
}

/**
 * Acts on all targets at once and waits for all of them. Expected failures are part of the answer.
 * @throws any error that is no `DepositoError`: a bug.
 */
export async function attemptEach<T, R>(
  targets: readonly T[],
  act: (target: T) => Promise<R>,
): Promise<Attempts<T, R>> {
  const succeeded: { target: T; result: R }[] = [];
  const failed: { target: T; error: DepositoError }[] = [];
  const settled = await Promise.allSettled(targets.map(act));
  for (const [index, target] of targets.entries()) {
    const outcome = settled[index];
    if (outcome?.status === "fulfilled") succeeded.push({ target, result: outcome.value });
    else if (outcome?.reason instanceof DepositoError) failed.push({ target, error: outcome.reason });
    else throw outcome?.reason;
  }
  return { succeeded, failed };
}
