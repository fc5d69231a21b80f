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
import type { Copy } from "../../catalog/commands/command-types.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import { BlockTable } from "../../storage/blobs/blob-format.ts";
import type { ServiceOptions } from "../options.ts";
import { BodyPermit } from "./body-permit.ts";
import { type BodyReader, pieceBytes } from "./body-reader.ts";
import {
  type CopyPlan,
  copyOf,
  type DurableCopies,
  logFailures,
  pullTo,
  tooFewCopies,
  topUpCopies,
  wouldEvict,
} from "./copies.ts";
import { CopyFanOut } from "./copy-fan-out.ts";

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
  const fanOut = new CopyFanOut(options, plan, expectedBytes);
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
      const hints = { isReadSoon: plan.readers?.includes(node), sparesUndo: plan.sparesUndo };
      return node === options.self
        ? options.holder.openSink(blobId, expectedBytes, checksums, { ...hints, spool: plan.spool })
        : options.peers.openSink(node, blobId, expectedBytes, true, hints);
    };
    await fanOut.open(openSink);
    const requireSinks = () => {
      const { sinkCount, failed } = fanOut;
      if (sinkCount === 0 || wouldEvict(plan, sinkCount, failed)) throw tooFewCopies(plan, sinkCount, failed);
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
    return await addMissingCopies(options, plan, durable, fanOut.replaced);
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

/** A node that was dropped for being late has not failed, so its copy is made up for, if need be by that node itself. */
function addMissingCopies(
  options: ServiceOptions,
  plan: CopyPlan,
  durable: DurableCopies,
  replaced: CopyFanOut["replaced"],
): Promise<DurableCopies> {
  const { blob } = durable;
  const pull = (node: NodeId, copies: readonly Copy[]) => {
    const pulled = pullTo(options, plan, node, copies, blob);
    // The spare's time shows whether the late node is slow, or the whole network.
    return node === options.self ? pulled : options.delays.time(node, "upload", pulled, blob.sizeBytes);
  };
  if (replaced === undefined) return topUpCopies(options, plan, durable, pull);
  const others = plan.candidates.filter((node) => node !== replaced.spare && node !== replaced.late);
  const candidates = [replaced.spare, ...others, replaced.late];
  return topUpCopies(options, { ...plan, candidates }, durable, pull, durable.copies.length + 1);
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
