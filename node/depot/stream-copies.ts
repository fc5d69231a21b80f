import { sizeOfAll } from "../base/chunks.ts";
import type { NodeId } from "../base/ids.ts";
import { passed } from "../base/passing-bytes.ts";
import { rankBeside } from "../catalog/placement.ts";
import type { BlobFacts } from "../catalog/types.ts";
import { BlockTable } from "../storage/blobs/format.ts";
import type { BlobSink } from "../storage/holder.ts";
import { BodyPlace } from "./body-place.ts";
import { type BodyReader, pieceBytes } from "./body-reader.ts";
import {
  attemptEach,
  type CopyPlan,
  copyOf,
  type DurableCopies,
  type FailedCopy,
  type MadeCopy,
  noteFailures,
  pullTo,
  tooFewCopies,
  topUp,
} from "./copies.ts";
import type { DepotOptions } from "./options.ts";

/**
 * Streams a body of any size to the chosen nodes, with a few chunks in memory. If too many fail, spare nodes pull from one
 * that did not.
 * @throws {DepositoError} what the body ends with, `not-enough-nodes`, `not-enough-space`; nothing is kept then.
 */
export async function streamCopies(
  options: DepotOptions,
  plan: CopyPlan,
  body: BodyReader,
  expectedBytes: number | undefined,
): Promise<DurableCopies> {
  const { blobId } = plan;
  const fanOut = new CopyFanOut();
  const checksums = new BlockTable(blobId);
  const { clock, clients } = options;
  const place = new BodyPlace({ ...plan, places: clients.travelling, clock, owner: plan.clientId });
  const hasLargePieces = clients.largePieces.take(plan.clientId);
  let sentBytes = 0;
  const wantedBytes = () => {
    if (place.isWanted) return pieceBytes.small;
    const usualBytes = fanOut.isWriting ? pieceBytes.medium : pieceBytes.small;
    // Pieces double up to their full size, so that holders start, or refuse, early.
    return hasLargePieces ? Math.max(usualBytes, Math.min(sentBytes, pieceBytes.large)) : usualBytes;
  };
  try {
    await place.enter();
    const openSink = (node: NodeId) =>
      node === options.self
        ? options.holder.openSink(blobId, expectedBytes, true, plan.spool)
        : options.peers.openSink(node, blobId, expectedBytes, true);
    const { replication } = options;
    await fanOut.open(plan.takers, plan.count, openSink, (untried, holding) =>
      rankBeside(replication.members(), untried, holding),
    );
    const refuseDry = () => {
      if (fanOut.isDry) throw tooFewCopies(plan, 0, fanOut.failed);
    };
    refuseDry();
    place.pause();
    const read = () => body.next(wantedBytes);
    for (let chunks = await read(); chunks !== undefined; ) {
      await place.enter();
      for (const chunk of chunks) checksums.add(chunk);
      sentBytes += sizeOfAll(chunks);
      const written = fanOut.write(chunks).then(() => {
        place.pause();
        refuseDry();
      });
      // The next chunks are gathered while these are sent. If they never come, a refusal must not wait for them.
      [chunks] = await Promise.all([read(), written]);
    }
    // Hundreds of syncs at once would delay the writes of all others.
    await place.enterToEnd();
    const blob: BlobFacts = { blobId, ...body.facts };
    const copies = (await fanOut.commit(blob, checksums.finish().tableCrc)).map((copy) => copyOf(plan, copy));
    place.leave();
    const made: DurableCopies = { blob, copies, failed: fanOut.failed };
    if (made.copies.length === 0) throw tooFewCopies(plan, 0, fanOut.failed);
    return await topUp(options, plan, made, (node, copies) => pullTo(options, node, copies, blob));
  } catch (error) {
    await clients.partings.next();
    await fanOut.abort();
    throw error;
  } finally {
    place.leave();
    if (hasLargePieces) clients.largePieces.leave(plan.clientId);
    noteFailures(options, fanOut.failed);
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
   * `beside` puts those that were not tried in the order to take them beside the nodes that have a sink.
   */
  async open(
    candidates: readonly NodeId[],
    count: number,
    openSink: (node: NodeId) => Promise<BlobSink>,
    beside: (untried: readonly NodeId[], holding: readonly NodeId[]) => readonly NodeId[] = (untried) => untried,
  ): Promise<void> {
    let untried = candidates;
    while (untried.length > 0 && this.#sinks.length < count) {
      const holding = this.#sinks.map(({ node }) => node);
      const ranked = holding.length === 0 ? untried : beside(untried, holding);
      const next = ranked.slice(0, count - holding.length);
      untried = ranked.slice(next.length);
      const opened = await attemptEach(next, openSink);
      this.#sinks = [...this.#sinks, ...opened.succeeded.map(({ result }) => result)];
      this.failed.push(...opened.failed.map(({ target, error }) => ({ node: target, error })));
    }
  }

  /** No sink is left: the stream has nowhere to go. */
  get isDry(): boolean {
    return this.#sinks.length === 0;
  }

  /** Whether a sink that is left does not take more yet. */
  get isWriting(): boolean {
    return this.#isWriting;
  }

  /**
   * Resolves when every sink that is left takes more. The chunks' memory is freed (`passed`) only if all took them, since
   * a failed sink may not have sent them yet.
   */
  async write(chunks: readonly Uint8Array[]): Promise<void> {
    const { length: count } = this.#sinks;
    this.#isWriting = true;
    const took = await this.#onEach((sink) => sink.write(chunks));
    this.#isWriting = false;
    if (took.length === count) passed(chunks);
  }

  /** Makes the copies durable, and answers those that are, once the last one has ended. */
  async commit(...facts: Parameters<BlobSink["commit"]>): Promise<readonly MadeCopy[]> {
    const committed = await this.#onEach((sink) => sink.commit(...facts));
    this.#sinks = [];
    return committed.map(({ target, result }) => ({ node: target.node, staged: result }));
  }

  /** Nothing is kept on any node whose copy was not committed. */
  async abort(): Promise<void> {
    for (const sink of this.#sinks) this.#giveUp(sink);
    this.#sinks = [];
    await Promise.all(this.#aborts);
  }

  async #onEach<R>(act: (sink: BlobSink) => Promise<R>) {
    const { succeeded, failed } = await attemptEach(this.#sinks, act);
    this.#sinks = succeeded.map(({ target }) => target);
    for (const { target, error } of failed) {
      this.failed.push({ node: target.node, error });
      this.#giveUp(target);
    }
    return succeeded;
  }

  #giveUp(sink: BlobSink): void {
    this.#aborts.push(attemptEach([sink], (each) => each.abort()));
  }
}
