/**
 * Group commit for small deposits. Deposits that wait at the same time are placed, stored and proposed as one batch. A
 * lone deposit is a batch of one.
 *
 *   add ──► queue ──► one placement ──► one memory permit ──► one call per holder ──► one `proposeAll`
 *             ▲                                                       │
 *             └───── deposits that arrived meanwhile: next batch ◄────┘
 *
 * A batch holds either the deposits of one access key, which keeps placement and memory use separate per client, or the
 * files of one archive, which also share a log entry.
 */
import { Coalescer } from "../../base/flow/coalescer.ts";
import type { OnAbort } from "../../base/flow/semaphore.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import { checksumsOf } from "../../storage/blobs/blob-format.ts";
import type { SmallBlob } from "../../storage/types.ts";
import type { ServiceOptions } from "../options.ts";
import { chooseNodesFor } from "../placement/choose-nodes.ts";
import type { BlobCache } from "../read/blob-cache.ts";
import type { DepositResult } from "../types.ts";
import { type BatchedDeposit, commitDeposit, commitDeposits, type DepositResponse } from "./commit-deposit.ts";
import { type CopyPlan, type DurableCopies, hasEnoughCopies, storeOnSpares, storeSmallCopies } from "./copies.ts";
import { latenessOf } from "./late-copies.ts";
import type { PendingDeposit } from "./pending-deposit.ts";

type BatchOptions = ServiceOptions & { readonly blobCache: BlobCache };

interface Write {
  readonly deposit: PendingDeposit;
  readonly blob: SmallBlob;
  readonly respond: (response: DepositResponse) => void;
}

type PlacedWrite = Write & { readonly plan: CopyPlan };

/** A batch fits into one call to a peer. */
const maxWrites = 256;
const maxBytes = 4 << 20;
/** The longest that a batch waits for the previous batches' copies, because a holder may hang or be far away. */
const maxHoldMs = 100;

export class DepositBatcher {
  readonly #options: BatchOptions;
  readonly #coalescer: Coalescer;
  #queue: Write[] = [];
  /** The batches of the latest flush that are still storing their copies. */
  #storing = new Set<readonly Write[]>();
  /** Set while the queue waits for the batches in `#storing`. Cancels the timer of `maxHoldMs`. */
  #cancelHold: (() => void) | undefined;

  constructor(options: BatchOptions) {
    this.#options = options;
    this.#coalescer = new Coalescer(options.clock);
  }

  /** Stores and commits a deposit whose verified bytes are in memory. */
  add(deposit: PendingDeposit, info: BlobInfo, bytes: Uint8Array): Promise<DepositResult> {
    // Computed immediately, because holders verify this checksum instead of the SHA-256.
    const blob = { info, bytes, checksum: checksumsOf(info.blobId, bytes).tableCrc };
    return new Promise((respond) => {
      if (this.#queue.push({ deposit, blob, respond }) > 1) return;
      // Messages and syncs cost the same for one deposit as for many, so the queue fills while batches are stored.
      if (this.#storing.size === 0) this.#scheduleFlush();
      else this.#cancelHold = this.#options.clock.after(maxHoldMs, () => this.#scheduleFlush());
    });
  }

  #scheduleFlush(): void {
    this.#cancelHold?.();
    this.#cancelHold = undefined;
    this.#coalescer.schedule(() => this.#flush());
  }

  #flush(): void {
    const writes = this.#queue;
    this.#queue = [];
    this.#coalescer.recordBatchSize(writes.length);
    // Group the files of one archive upload (`request.batch`) together, and all other deposits by access key.
    const groups = Map.groupBy(writes, ({ deposit: { request } }) => request.batch ?? request.grant.keyId);
    const batches = [...groups.values()].flatMap(splitByLimits).flatMap((batch) => this.#place(batch));
    this.#storing = new Set(batches);
    for (const batch of batches) void this.#run(batch);
  }

  /**
   * Chooses the nodes, and splits the batch by how late each file's slowest node is. For example, if the third node is
   * late, files with two replicas do not need it, and must not wait with the files that have three.
   */
  #place(batch: readonly Write[]): readonly (readonly PlacedWrite[])[] {
    try {
      return [...Map.groupBy(placeBatch(this.#options, batch), ({ plan }) => latenessOf(this.#options, plan)).values()];
    } catch (error) {
      failAll(batch, error);
      return [];
    }
  }

  async #run(batch: readonly PlacedWrite[]): Promise<void> {
    const fail = (error: unknown): void => failAll(batch, error);
    try {
      commitDeposits(this.#options, await storeBatch(this.#options, batch)).catch(fail);
    } catch (error) {
      fail(error);
    }
    // The next batch does not wait for the commit.
    this.#storing.delete(batch);
    if (this.#storing.size === 0 && this.#cancelHold !== undefined) this.#scheduleFlush();
  }
}

function failAll(writes: readonly Write[], error: unknown): void {
  const failure = Promise.reject(error);
  failure.catch(() => undefined); // requests that already have a response ignore it
  for (const { respond } of writes) respond(failure);
}

/** Stores the copies and returns the writes that have a quorum. The others continue individually on spare nodes. */
async function storeBatch(options: BatchOptions, writes: readonly PlacedWrite[]): Promise<readonly BatchedDeposit[]> {
  const first = writes[0];
  if (first === undefined) return [];
  const sizeBytes = writes.reduce((sum, { blob }) => sum + blob.bytes.length, 0);
  const release = await options.clients.transferMemory.acquire(first.plan.share, sizeBytes, {
    onAbort: onAllAborted(writes),
  });
  let copies: readonly DurableCopies[];
  try {
    copies = await storeSmallCopies(options, writes);
  } finally {
    release();
  }
  const stored: BatchedDeposit[] = [];
  writes.forEach((write, at) => {
    const { deposit, plan, blob, respond } = write;
    const durable = copies[at] as DurableCopies;
    const isLocal = durable.copies.some(({ node }) => node === options.self);
    // The files of an archive are not cached, because they would evict what clients are reading.
    if (deposit.request.batch === undefined) options.blobCache.put(plan.blobId, blob.bytes, isLocal);
    if (hasEnoughCopies(options, plan, durable)) stored.push({ deposit, plan, durable, respond });
    else
      respond(
        storeOnSpares(options, write, durable).then((more) => commitDeposit(options, { deposit, plan, durable: more })),
      );
  });
  return stored;
}

/**
 * Chooses the same nodes for all writes, so that each node gets one message. Fails the writes that lack enough nodes.
 */
function placeBatch(options: ServiceOptions, batch: readonly Write[]): readonly PlacedWrite[] {
  const largest = batch.reduce((one, other) => (other.blob.bytes.length > one.blob.bytes.length ? other : one));
  const { blobId, sizeBytes } = largest.blob.info;
  const shared = chooseNodesFor(options, largest.deposit.request.grant, blobId, sizeBytes);
  const placed: PlacedWrite[] = [];
  for (const { deposit, blob, respond } of batch) {
    try {
      const plan = deposit.plan(blob.info.blobId, blob.info.sizeBytes, shared);
      placed.push({ deposit, blob: plan.sparesUndo === true ? { ...blob, sparesUndo: true } : blob, respond, plan });
    } catch (error) {
      respond(Promise.reject(error));
    }
  }
  return placed;
}

function splitByLimits(writes: readonly Write[]): (readonly Write[])[] {
  let sizeBytes = 0;
  const end = writes.findIndex(({ blob }, at) => at === maxWrites || (sizeBytes += blob.bytes.length) > maxBytes);
  return end > 0 ? [writes.slice(0, end), ...splitByLimits(writes.slice(end))] : [writes];
}

/** A batch stops waiting for memory when the last of its clients has disconnected. */
function onAllAborted(writes: readonly PlacedWrite[]): OnAbort {
  return (listener) => {
    const clients = new Set(writes.map(({ plan }) => plan.onAbort));
    let waiting = clients.size;
    const unsubscribers = [...clients].map((onAbort) => onAbort?.(() => --waiting === 0 && listener()));
    return () => {
      for (const unsubscribe of unsubscribers) unsubscribe?.();
    };
  };
}
