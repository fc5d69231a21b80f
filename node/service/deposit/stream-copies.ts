/**
 * The write path for large bodies. The coordinator streams the body to all chosen nodes in parallel, with only a few
 * chunks in memory, and each node syncs its copy at the end. Small bodies use `deposit-batcher.ts` instead.
 *
 * "Large" means over 64 KiB here. Each holder has its own limit: it still appends a blob of up to 256 KiB to a
 * shared segment (`storage/blobs/spilling-writer.ts`).
 */

import { totalLength } from "../../base/chunks.ts";
import type { FairSharePool } from "../../base/flow/fair-share-pool.ts";
import type { NodeId } from "../../base/ids.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import { rankAdditional } from "../../catalog/placement/rank-nodes.ts";
import { BlockTable } from "../../storage/blobs/blob-format.ts";
import type { BlobSink } from "../../storage/local-holder.ts";
import type { ServiceOptions } from "../options.ts";
import { BodyPermit } from "./body-permit.ts";
import { type BodyReader, pieceBytes } from "./body-reader.ts";
import {
  type CopyPlan,
  copyOf,
  type DurableCopies,
  type FailedCopy,
  logFailures,
  pullTo,
  type SyncedCopy,
  tooFewCopies,
  topUpCopies,
  tryEach,
} from "./copies.ts";

/**
 * Streams a body of any size to the chosen nodes. If too many of them fail, spare nodes pull from one that succeeded.
 * @throws {DepositoError} errors of the body, `not-enough-nodes`, `not-enough-space`; all copies are then discarded.
 */
export async function streamCopies(
  options: ServiceOptions,
  plan: CopyPlan,
  body: BodyReader,
  expectedBytes: number | undefined,
): Promise<DurableCopies> {
  const { blobId } = plan;
  const fanOut = new CopyFanOut();
  const checksums = new BlockTable(blobId);
  const { clock, clients } = options;
  const permit = new BodyPermit({ ...plan, semaphore: clients.transferMemory, clock, owner: plan.share });
  const fullBytes = reservePieces(clients.pieceMemory, plan.share, expectedBytes);
  // Each piece wakes several threads on every holder, so a short body starts at the full size. The pieces of any other
  // body start small and grow, so that holders can start, or refuse, early.
  const firstBytes = isShort(expectedBytes) ? fullBytes : 0;
  let sentBytes = 0;
  const wantedBytes = () => {
    if (permit.isContended) return pieceBytes.small;
    const defaultBytes = fanOut.isWriting ? pieceBytes.medium : pieceBytes.small;
    return Math.max(defaultBytes, firstBytes, Math.min(8 * sentBytes, fullBytes));
  };
  try {
    await permit.acquire();
    // Other holders verify a CRC (`hasChecksum`), and only this node computes the digest.
    const openSink = (node: NodeId) => {
      const isReadSoon = plan.readers?.includes(node);
      return node === options.self
        ? options.holder.openSink(blobId, expectedBytes, checksums, { spool: plan.spool, isReadSoon })
        : options.peers.openSink(node, blobId, expectedBytes, true, { isReadSoon });
    };
    const { replication } = options;
    await fanOut.open(plan.candidates, plan.count, openSink, (untried, holding) =>
      rankAdditional(replication.members(), untried, holding),
    );
    const requireSinks = () => {
      if (fanOut.hasNoSinks) throw tooFewCopies(plan, 0, fanOut.failed);
    };
    requireSinks();
    permit.releaseIfIdle();
    const read = () => body.next(wantedBytes);
    const send = async (chunks: readonly Uint8Array[]) => {
      const isSent = await fanOut.write(chunks);
      requireSinks();
      await body.hashOldest(isSent);
      permit.releaseIfIdle();
    };
    for (let chunks = await read(); chunks !== undefined;) {
      await permit.acquire();
      for (const chunk of chunks) checksums.add(chunk);
      sentBytes += totalLength(chunks);
      // The next chunks are read while these are sent. A write error must surface even if they never arrive.
      [, chunks] = await Promise.all([send(chunks), read()]);
    }
    const blob: BlobInfo = { blobId, ...(await body.finish()) };
    // The final sync needs a permit too, because hundreds of concurrent syncs would delay all other writes.
    await permit.acquireForCommit();
    const copies = (await fanOut.commit(blob, checksums.finish().tableCrc)).map((copy) => copyOf(plan, copy));
    permit.release();
    const durable: DurableCopies = { blob, copies, failed: fanOut.failed };
    if (durable.copies.length === 0) throw tooFewCopies(plan, 0, fanOut.failed);
    return await topUpCopies(options, plan, durable, (node, copies) => pullTo(options, node, copies, blob));
  } catch (error) {
    // Spreads mass aborts over several event loop ticks. There is nothing to release.
    await clients.abortCleanups.acquire();
    await fanOut.abort();
    throw error;
  } finally {
    permit.release();
    clients.pieceMemory.release(plan.share, fullBytes);
    logFailures(options, fanOut.failed);
  }
}

function isShort(expectedBytes: number | undefined): expectedBytes is number {
  return expectedBytes !== undefined && expectedBytes <= 2 * pieceBytes.large;
}

/** Returns the size of piece that the body may wait for, or 0. A short body leaves the last large ones to others. */
function reservePieces(memory: FairSharePool, owner: string, expectedBytes: number | undefined): number {
  const wantsLarge =
    !isShort(expectedBytes) ||
    (expectedBytes > 2 * pieceBytes.medium && memory.canAcquire(owner, 4 * pieceBytes.large));
  const sizes = wantsLarge ? [pieceBytes.large, pieceBytes.medium] : [pieceBytes.medium];
  return sizes.find((sizeBytes) => memory.tryAcquire(owner, sizeBytes)) ?? 0;
}

/**
 * Writes one stream of bytes to several nodes at once.
 *
 *            ┌─► sink n1 (local disk)
 *   bytes ──►├─► sink n2 ✗ ──► dropped and listed in `failed`; the others continue
 *            └─► sink n3 (the slowest sink sets the pace)
 *
 * A sink that has failed is never used again, because it has missed bytes.
 */
export class CopyFanOut {
  readonly failed: FailedCopy[] = [];
  #sinks: readonly BlobSink[] = [];
  #isWriting = false;
  /** The aborts of dropped sinks. They are awaited only at the end, because a dead node responds late. */
  readonly #aborts: Promise<unknown>[] = [];

  /**
   * Opens sinks on the first `count` candidates that accept one, or on fewer if not enough do. After a failure,
   * `rankSpares` orders the untried nodes, given the nodes that already have a sink.
   */
  async open(
    candidates: readonly NodeId[],
    count: number,
    openSink: (node: NodeId) => Promise<BlobSink>,
    rankSpares: (untried: readonly NodeId[], holding: readonly NodeId[]) => readonly NodeId[] = (untried) => untried,
  ): Promise<void> {
    let untried = candidates;
    while (untried.length > 0 && this.#sinks.length < count) {
      const holding = this.#sinks.map(({ node }) => node);
      const ranked = holding.length === 0 ? untried : rankSpares(untried, holding);
      const next = ranked.slice(0, count - holding.length);
      untried = ranked.slice(next.length);
      const opened = await tryEach(next, openSink);
      this.#sinks = [...this.#sinks, ...opened.succeeded.map(({ result }) => result)];
      this.failed.push(...opened.failed.map(({ target, error }) => ({ node: target, error })));
    }
  }

  /** Whether every sink has failed or been closed. */
  get hasNoSinks(): boolean {
    return this.#sinks.length === 0;
  }

  /** Whether a write is still waiting for a sink. */
  get isWriting(): boolean {
    return this.#isWriting;
  }

  /**
   * Resolves when every remaining sink is ready for more. Returns whether the chunks' memory may be freed, which needs all
   * sinks to have accepted them: a failed sink may not have sent them yet.
   */
  async write(chunks: readonly Uint8Array[]): Promise<boolean> {
    const { length: count } = this.#sinks;
    this.#isWriting = true;
    const accepted = await this.#onEach((sink) => sink.write(chunks));
    this.#isWriting = false;
    return accepted.length === count;
  }

  /** Makes the copies durable. Waits for all sinks, and returns the copies that succeeded. */
  async commit(...args: Parameters<BlobSink["commit"]>): Promise<readonly SyncedCopy[]> {
    const committed = await this.#onEach((sink) => sink.commit(...args));
    this.#sinks = [];
    return committed.map(({ target, result }) => ({ node: target.node, writeSequence: result }));
  }

  /** Discards every copy that has not been made durable by `commit`. */
  async abort(): Promise<void> {
    for (const sink of this.#sinks) this.#abortSink(sink);
    this.#sinks = [];
    await Promise.all(this.#aborts);
  }

  async #onEach<R>(action: (sink: BlobSink) => Promise<R>) {
    const { succeeded, failed } = await tryEach(this.#sinks, action);
    this.#sinks = succeeded.map(({ target }) => target);
    for (const { target, error } of failed) {
      this.failed.push({ node: target.node, error });
      this.#abortSink(target);
    }
    return succeeded;
  }

  #abortSink(sink: BlobSink): void {
    this.#aborts.push(tryEach([sink], (each) => each.abort()));
  }
}
