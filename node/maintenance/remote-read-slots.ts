/**
 * Limits the client reads that a node has open on each remote. A remote may take many seconds to fail, and each waiting
 * read occupies memory and one of the node's requests in flight, which deposits and other reads need too.
 */

import type { Clock } from "../base/clock.ts";
import { DepositoError, hasCode } from "../base/errors.ts";
import { sleep } from "../base/flow/abort.ts";
import { FairSharePool, isLong, type Owner } from "../base/flow/fair-share-pool.ts";
import type { RemoteId } from "../catalog/model/remote-types.ts";

/** One reader gets at most half of a remote's slots. */
export const slotsPerRemote = 128;
/** A sealed block, its plaintext, and what the socket has buffered. */
const bytesPerRead = 192 * 1024;
/**
 * Reads wait their turn while the remote delivers bytes. This many of them bear `maxSilenceMs` without any. The others
 * bear only `briefSilenceMs`, so that a hanging remote cannot hold all of a client's requests in flight.
 */
export const waitersPerRemote = 512;
const maxSilenceMs = 10_000;
const briefSilenceMs = 2000;
const maxWaitMs = 600_000;
/**
 * A remote that took this long to fail is not asked for as long again. Otherwise each file of an archive would wait for
 * its own timeout.
 */
const hangMs = 5000;

interface RemoteSlots {
  readonly open: FairSharePool;
  readonly waiting: FairSharePool;
  /** Oldest first. Each takes a slot if it can. */
  readonly waiters: Set<() => boolean>;
  hangsUntilMs: number;
  deliveredChunks: number;
}

export class RemoteReadSlots {
  readonly #clock: Clock;
  readonly #memory: FairSharePool;
  readonly #remotes = new Map<RemoteId, RemoteSlots>();

  /** Each open read is charged to `memory`. */
  constructor(clock: Clock, memory: FairSharePool) {
    this.#clock = clock;
    this.#memory = memory;
  }

  /**
   * Passes on `chunks`, which must not have started, once a slot is free.
   * @throws {DepositoError} `node-busy` if no slot becomes free in time;
   * `remote-unreachable` if another read has just timed out; the signal's reason
   */
  async *read<Chunk>(
    remote: RemoteId,
    reader: Owner,
    chunks: AsyncIterable<Chunk>,
    signal: AbortSignal,
  ): AsyncGenerator<Chunk, void, undefined> {
    const slots = this.#slotsOf(remote);
    const release = await this.#acquire(remote, reader, signal);
    let askedMs = this.#clock.monotonicMs();
    try {
      if (askedMs < slots.hangsUntilMs)
        throw new DepositoError("remote-unreachable", "another read has just timed out");
      for await (const chunk of chunks) {
        slots.deliveredChunks++;
        yield chunk;
        askedMs = this.#clock.monotonicMs();
      }
    } catch (error) {
      const nowMs = this.#clock.monotonicMs();
      if (hasCode(error, "remote-unreachable") && nowMs - askedMs >= hangMs) slots.hangsUntilMs = nowMs + hangMs;
      throw error;
    } finally {
      release();
    }
  }

  /** Resolves to the function that releases the slot. */
  async #acquire(remote: RemoteId, reader: Owner, signal: AbortSignal): Promise<() => void> {
    const slots = this.#slotsOf(remote);
    const account = { names: [`remote ${remote}`], isLong: isLong(reader) };
    const tryAcquire = () => {
      // The first read always starts, since only the end of another read wakes a waiter.
      const hasMemory = !this.#memory.has(account) || this.#memory.canAcquire(account, bytesPerRead);
      if (!hasMemory || !slots.open.tryAcquire(reader)) return false;
      this.#memory.charge(account, bytesPerRead);
      return true;
    };
    if (!tryAcquire() && !(await this.#wait(slots, reader, tryAcquire, signal))) {
      signal.throwIfAborted();
      throw new DepositoError("node-busy", "too many reads are waiting for it");
    }
    return () => {
      slots.open.release(reader);
      this.#memory.release(account, bytesPerRead);
      for (const waiter of slots.waiters) if (waiter()) break;
    };
  }

  async #wait(slots: RemoteSlots, reader: Owner, tryAcquire: () => boolean, signal: AbortSignal): Promise<boolean> {
    const isPatient = slots.waiting.tryAcquire(reader);
    const granted = new AbortController();
    const waiter = () => {
      if (!tryAcquire()) return false;
      slots.waiters.delete(waiter);
      granted.abort();
      return true;
    };
    slots.waiters.add(waiter);
    const ended = AbortSignal.any([signal, granted.signal]);
    const endMs = this.#clock.monotonicMs() + maxWaitMs;
    let seenChunks: number;
    do {
      seenChunks = slots.deliveredChunks;
      await sleep(this.#clock, isPatient ? maxSilenceMs : briefSilenceMs, ended);
    } while (!ended.aborted && slots.deliveredChunks > seenChunks && this.#clock.monotonicMs() < endMs);
    slots.waiters.delete(waiter);
    if (isPatient) slots.waiting.release(reader);
    return granted.signal.aborted;
  }

  #slotsOf(remote: RemoteId): RemoteSlots {
    const slots = this.#remotes.get(remote) ?? {
      open: new FairSharePool(slotsPerRemote),
      waiting: new FairSharePool(waitersPerRemote),
      waiters: new Set(),
      hangsUntilMs: Number.NEGATIVE_INFINITY,
      deliveredChunks: 0,
    };
    this.#remotes.set(remote, slots);
    return slots;
  }
}
