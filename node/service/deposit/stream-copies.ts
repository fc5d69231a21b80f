import { totalLength } from "../../base/chunks.ts";
import type { NodeId } from "../../base/ids.ts";
import { freeTransient } from "../../base/transient-buffers.ts";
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
  type StagedCopy,
  tooFewCopies,
  topUpCopies,
  tryEach,
} from "./copies.ts";

/**
 * Streams a body of any size to the chosen nodes, with a few chunks in memory. If too many fail, spare nodes pull from one
 * that did not.
 * @throws {DepositoError} what the body ends with, `not-enough-nodes`, `not-enough-space`; nothing is kept then.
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
  const permit = new BodyPermit({ ...plan, semaphore: clients.transferMemory, clock, owner: plan.clientId });
  const hasLargePieces = clients.largeChunkSlots.tryAcquire(plan.clientId);
  let sentBytes = 0;
  const wantedBytes = () => {
    if (permit.isContended) return pieceBytes.small;
    const defaultBytes = fanOut.isWriting ? pieceBytes.medium : pieceBytes.small;
    // Pieces double up to their full size, so that holders start, or refuse, early.
    return hasLargePieces ? Math.max(defaultBytes, Math.min(sentBytes, pieceBytes.large)) : defaultBytes;
  };
  try {
    await permit.acquire();
    const openSink = (node: NodeId) =>
      node === options.self
        ? options.holder.openSink(blobId, expectedBytes, true, plan.spool)
        : options.peers.openSink(node, blobId, expectedBytes, true);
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
    for (let chunks = await read(); chunks !== undefined; ) {
      await permit.acquire();
      for (const chunk of chunks) checksums.add(chunk);
      sentBytes += totalLength(chunks);
      const written = fanOut.write(chunks).then(() => {
        permit.releaseIfIdle();
        requireSinks();
      });
      // The next chunks are gathered while these are sent. If they never come, a refusal must not wait for them.
      [chunks] = await Promise.all([read(), written]);
    }
    // Hundreds of syncs at once would delay the writes of all others.
    await permit.acquireForCommit();
    const blob: BlobInfo = { blobId, ...body.info };
    const copies = (await fanOut.commit(blob, checksums.finish().tableCrc)).map((copy) => copyOf(plan, copy));
    permit.release();
    const durable: DurableCopies = { blob, copies, failed: fanOut.failed };
    if (durable.copies.length === 0) throw tooFewCopies(plan, 0, fanOut.failed);
    return await topUpCopies(options, plan, durable, (node, copies) => pullTo(options, node, copies, blob));
  } catch (error) {
    await clients.abortCleanups.acquire();
    await fanOut.abort();
    throw error;
  } finally {
    permit.release();
    if (hasLargePieces) clients.largeChunkSlots.release(plan.clientId);
    logFailures(options, fanOut.failed);
  }
}

/**
 * Writes one stream of bytes to several nodes at once.
 *
 *            ┌─► sink n1 (own disk)
 *   bytes ──►├─► sink n2 ✗ ──► dropped, in `failed`; the others go on
 *            └─► sink n3 (the slowest decides when more may come)
 *
 * A sink that failed is not used again, because it misses bytes.
 */
export class CopyFanOut {
  readonly failed: FailedCopy[] = [];
  #sinks: readonly BlobSink[] = [];
  #isWriting = false;
  /** Aborts of dropped sinks, awaited only at the end, because a dead node answers late. */
  readonly #aborts: Promise<unknown>[] = [];

  /**
   * Opens sinks on the first `count` of `candidates` that take one; on fewer when there are not as many. Where some fail,
   * `rankSpares` puts those that were not tried in the order to take them beside the nodes that have a sink.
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

  /** No sink is left: the stream has nowhere to go. */
  get hasNoSinks(): boolean {
    return this.#sinks.length === 0;
  }

  /** Whether a sink that is left does not take more yet. */
  get isWriting(): boolean {
    return this.#isWriting;
  }

  /**
   * Resolves when every sink that is left takes more. The chunks' memory is freed (`freeTransient`) only if all took them, since
   * a failed sink may not have sent them yet.
   */
  async write(chunks: readonly Uint8Array[]): Promise<void> {
    const { length: count } = this.#sinks;
    this.#isWriting = true;
    const accepted = await this.#onEach((sink) => sink.write(chunks));
    this.#isWriting = false;
    if (accepted.length === count) freeTransient(chunks);
  }

  /** Makes the copies durable, and answers those that are, once the last one has ended. */
  async commit(...args: Parameters<BlobSink["commit"]>): Promise<readonly StagedCopy[]> {
    const committed = await this.#onEach((sink) => sink.commit(...args));
    this.#sinks = [];
    return committed.map(({ target, result }) => ({ node: target.node, staged: result }));
  }

  /** Nothing is kept on any node whose copy was not committed. */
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
