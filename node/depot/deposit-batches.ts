/**
 * Small deposits that wait at the same time pass all stages as one batch; a lone deposit is a batch of one.
 *
 *   add ──► gathered ──► one placement ──► one share of memory ──► one call to each holder ──► one submission
 *              ▲                                                                   │
 *              └──────────────── what came meanwhile is the next batch ◄───────────┘
 *
 * A batch has the deposits of one key, so that clients stay apart in placement and memory, or the files of one archive, which
 * share a log entry too.
 */
import { Gathering } from "../base/gathering.ts";
import type { WhenLeft } from "../base/room.ts";
import type { BlobFacts } from "../catalog/types.ts";
import { checksumsOf } from "../storage/blobs/format.ts";
import type { SmallBlob } from "../storage/types.ts";
import { chooseNodesFor } from "./choose-nodes.ts";
import { type BatchedDeposit, commit, commitAll, type DepositResponse } from "./commit-deposit.ts";
import { type CopyPlan, type DurableCopies, hasEnough, storeCopies, storeOnSpares } from "./copies.ts";
import type { DepotOptions } from "./options.ts";
import type { PendingDeposit } from "./pending-deposit.ts";
import type { RecentBlobs } from "./recent-blobs.ts";
import type { DepositAnswer } from "./types.ts";

type BatchOptions = DepotOptions & { readonly recent: RecentBlobs };

interface Write {
  readonly deposit: PendingDeposit;
  readonly blob: SmallBlob;
  readonly respond: (response: DepositResponse) => void;
}

type PlacedWrite = Write & { readonly plan: CopyPlan };

/** A batch fits into one call to a peer. */
const maxWrites = 256;
const maxBytes = 4 << 20;
/** The longest that batches wait for the copies of those before them, whose holder may hang or be far away. */
const maxHoldMs = 100;

export class DepositBatches {
  readonly #options: BatchOptions;
  readonly #gathering: Gathering;
  #waiting: Write[] = [];
  /** Resolves when the batches that began last have their copies; undefined once they have. */
  #storing: Promise<unknown> | undefined;

  constructor(options: BatchOptions) {
    this.#options = options;
    this.#gathering = new Gathering(options.clock);
  }

  /** Stores and commits a deposit whose verified bytes are in memory. */
  add(deposit: PendingDeposit, facts: BlobFacts, bytes: Uint8Array): Promise<DepositAnswer> {
    // Computed at once, because holders compare this instead of the hash.
    const blob = { facts, bytes, checksum: checksumsOf(facts.blobId, bytes).tableCrc };
    return new Promise((respond) => {
      if (this.#waiting.push({ deposit, blob, respond }) === 1) void this.#beginSoon();
    });
  }

  /** Messages and syncs cost the same for one deposit and for many, so what comes while copies are made shares the next ones. */
  async #beginSoon(): Promise<void> {
    if (this.#storing !== undefined) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const cancel = this.#options.clock.after(maxHoldMs, resolve);
      await Promise.race([this.#storing, promise]);
      cancel();
    }
    this.#gathering.after(() => this.#begin());
  }

  #begin(): void {
    const writes = this.#waiting;
    this.#waiting = [];
    this.#gathering.took(writes.length);
    const groups = Map.groupBy(writes, ({ deposit: { request } }) => request.batch ?? request.grant.keyId);
    const batches = [...groups.values()].flatMap((group) => [...bounded(group)]);
    const storing = Promise.all(batches.map((batch) => this.#run(batch))).then(() => {
      if (this.#storing === storing) this.#storing = undefined;
    });
    this.#storing = storing;
  }

  /** Resolves when the batch has its copies, or has failed. */
  async #run(batch: readonly Write[]): Promise<void> {
    const fail = (error: unknown): void => {
      const failure = Promise.reject(error);
      failure.catch(() => undefined); // requests that have their response ignore it
      for (const { respond } of batch) respond(failure);
    };
    try {
      commitAll(this.#options, await store(this.#options, batch)).catch(fail);
    } catch (error) {
      fail(error);
    }
  }
}

/** Makes the copies, and returns the writes that have enough. The others go on alone. */
async function store(options: BatchOptions, batch: readonly Write[]): Promise<readonly BatchedDeposit[]> {
  const writes = place(options, batch);
  const [first] = writes;
  if (first === undefined) return [];
  const sizeBytes = writes.reduce((sum, { blob }) => sum + blob.bytes.length, 0);
  const leave = await options.clients.travelling.enter(first.plan.clientId, sizeBytes, {
    whenLeft: whenAllLeft(writes),
  });
  const copies = await storeCopies(options, writes).finally(leave);
  const stored: BatchedDeposit[] = [];
  for (const [at, write] of writes.entries()) {
    const { deposit, plan, blob, respond } = write;
    const made = copies[at] as DurableCopies;
    // The files of an archive would push out what clients read.
    if (deposit.request.batch === undefined) options.recent.keep(plan.blobId, blob.bytes);
    if (hasEnough(options, plan, made)) stored.push({ deposit, plan, made, respond });
    else respond(storeOnSpares(options, write, made).then((more) => commit(options, { deposit, plan, made: more })));
  }
  return stored;
}

/** Chooses the same nodes for all, so that each gets one message. Refuses the writes for which there are too few. */
function place(options: DepotOptions, batch: readonly Write[]): readonly PlacedWrite[] {
  const largest = batch.reduce((one, other) => (other.blob.bytes.length > one.blob.bytes.length ? other : one));
  const { blobId, sizeBytes } = largest.blob.facts;
  const shared = chooseNodesFor(options, largest.deposit.request.grant, blobId, sizeBytes);
  const placed: PlacedWrite[] = [];
  for (const { deposit, blob, respond } of batch) {
    try {
      placed.push({ deposit, blob, respond, plan: deposit.plan(blob.facts.blobId, blob.facts.sizeBytes, shared) });
    } catch (error) {
      respond(Promise.reject(error));
    }
  }
  return placed;
}

function* bounded(writes: readonly Write[]): Generator<readonly Write[]> {
  let [from, sizeBytes] = [0, 0];
  for (const [at, { blob }] of writes.entries()) {
    if (at - from === maxWrites || sizeBytes + blob.bytes.length > maxBytes) {
      yield writes.slice(from, at);
      [from, sizeBytes] = [at, 0];
    }
    sizeBytes += blob.bytes.length;
  }
  yield writes.slice(from);
}

/** A batch stops waiting for memory when the last of its clients has left. */
function whenAllLeft(writes: readonly PlacedWrite[]): WhenLeft {
  return (onLeft) => {
    const clients = new Set(writes.map(({ plan }) => plan.whenLeft));
    let waiting = clients.size;
    const ends = [...clients].map((whenLeft) => whenLeft?.(() => --waiting === 0 && onLeft()));
    return () => {
      for (const end of ends) end?.();
    };
  };
}
