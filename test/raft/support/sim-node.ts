/** One node of the simulated Raft group: a real core with an in-memory disk and state machine. */

import { type LogIndex, logIndex, type NodeId, term } from "../../../node/base/ids.ts";
import { decodeConfiguration } from "../../../node/raft/configuration.ts";
import { isUpToDateWith } from "../../../node/raft/log-position.ts";
import { Raft } from "../../../node/raft/raft.ts";
import type {
  Configuration,
  Effects,
  Entry,
  Envelope,
  HardState,
  Input,
  LogPosition,
  RaftOptions,
} from "../../../node/raft/types.ts";
import { at, runsOf } from "./fixtures.ts";

/** What survives a crash. */
export interface Disk {
  hardState: HardState;
  base: LogPosition;
  entries: Entry[];
  /** The catalog's applied position, and the configuration at that position. */
  applied: LogPosition;
  configuration: Configuration;
  /** The last position that may have been acknowledged. It does not change while the log ends before it. */
  acknowledged: LogPosition;
  /** The record of `acknowledged` was damaged, so the real position may be later. */
  isAckRecordLost: boolean;
  /** The commit index when `acknowledged` was written. */
  commitIndex: LogIndex;
}

/** The writes of one step, and the messages that wait for them. */
export interface PendingWrite {
  readonly hardState: HardState | undefined;
  readonly append: readonly Entry[];
  readonly commitIndex: LogIndex | undefined;
  readonly messages: readonly Envelope[];
}

/** How writes reach the disk: in order, and only when `next` is called. */
export interface DiskWrites {
  push(write: PendingWrite): void;
  /** Advances the oldest write. Returns the write once it is done, or undefined if none is pending. */
  next(): PendingWrite | "in flight" | undefined;
  /** Discards the pending writes, as a crash does. */
  drop(): void;
  /** Call after `drop`. Undoes the last overwrite, so that older entries reappear. Returns false if there is none. */
  revert(): boolean;
  /** Called with the catalog's current state before an unsynced write changes it. */
  applying?(catalog: Pick<Disk, "applied" | "configuration">): void;
  /** Writes a later term immediately, without a vote. */
  raiseTerm(term: HardState["term"]): void;
  /** Called when the log was reset at startup. */
  logReset(): void;
  /** Called when the catalog's current state becomes durable. */
  catalogSynced?(): void;
  readonly isIdle: boolean;
  /** The first index that a pending write touches, or Infinity if there is none. */
  readonly from: number;
}

export interface SimHooks {
  send(from: NodeId, envelope: Envelope): void;
  /** After every step, before its writes are synced. */
  stepped(node: SimNode, input: Input, effects: Effects): void;
  /** Called when a write is on disk, before the messages that waited for it are sent. */
  synced(node: SimNode, write: PendingWrite): void;
}

/**
 * One core with a disk that loses unsynced writes in a crash. Writes queue until `sync`. Loads are served immediately
 * from the synced log. Committed entries are applied immediately and durably.
 */
export class SimNode {
  readonly id: NodeId;
  readonly disk: Disk;
  core: Raft | undefined;
  /** The running core's log after `memoryBase`, including unsynced entries. */
  memory: Entry[] = [];
  memoryBase: LogPosition = at(0, 0);
  snapshotNeeded: Effects["snapshotNeeded"];
  readonly confirmedReads: { readonly position: number; readonly readIndex: LogIndex }[] = [];
  readonly refusedReads: number[] = [];
  /** If false, the state machine applies nothing until `apply` is called. */
  appliesImmediately = true;
  readonly #hooks: SimHooks;
  readonly #settings: Partial<RaftOptions>;
  readonly #random: () => number;
  readonly #writes: DiskWrites;
  #unapplied: Entry[] = [];
  #nowMs = 0;

  constructor(options: {
    readonly id: NodeId;
    readonly disk: Disk;
    readonly hooks: SimHooks;
    readonly settings: Partial<RaftOptions>;
    readonly random: () => number;
    readonly writes: DiskWrites;
  }) {
    this.id = options.id;
    this.#writes = options.writes;
    this.disk = options.disk;
    this.#hooks = options.hooks;
    this.#settings = options.settings;
    this.#random = options.random;
  }

  get alive(): Raft {
    if (this.core === undefined) throw new Error(`${this.id} is down`);
    return this.core;
  }

  get diskLast(): LogPosition {
    return this.disk.entries.at(-1) ?? this.disk.base;
  }

  start(nowMs: number): void {
    const { disk } = this;
    const acknowledgedTerm = this.diskTermAt(disk.acknowledged.index);
    if (acknowledgedTerm !== disk.acknowledged.term) disk.commitIndex = logIndex(0);
    // The log has a different entry at the acknowledged position, so only the entries before it can be trusted.
    if (acknowledgedTerm !== undefined && acknowledgedTerm !== disk.acknowledged.term)
      disk.entries = disk.entries.filter(({ index }) => index < disk.acknowledged.index);
    const isHeld = disk.applied.index >= disk.base.index && this.diskTermAt(disk.applied.index) === disk.applied.term;
    if (!isHeld) {
      const hadAcknowledgedLog = this.hasAcknowledgedLog;
      disk.base = disk.applied;
      disk.entries = [];
      disk.commitIndex = disk.applied.index;
      if (hadAcknowledgedLog) disk.acknowledged = disk.applied;
      this.#writes.logReset();
    }
    if (this.hasAcknowledgedLog) disk.acknowledged = this.diskLast;
    this.memory = [...disk.entries];
    this.memoryBase = disk.base;
    this.#nowMs = nowMs;
    this.core = new Raft({
      electionTimeoutMs: 500,
      heartbeatMs: 50,
      maxAppendBytes: 256,
      maxInflightAppends: 4,
      termFloor: term(0),
      maxUncommittedBytes: 1 << 20,
      maxCachedBytes: 256,
      ...this.#settings,
      id: this.id,
      hardState: disk.hardState,
      configuration: disk.configuration,
      logBase: disk.base,
      termRuns: runsOf(disk.entries),
      entries: disk.entries.filter(({ index }) => index > disk.applied.index),
      lastIndex: this.diskLast.index,
      applied: disk.applied.index,
      commitIndex: logIndex(Math.max(disk.applied.index, disk.commitIndex)),
      lostAcks: disk.isAckRecordLost || !this.hasAcknowledgedLog,
      acknowledged: disk.isAckRecordLost ? at(Number.MAX_SAFE_INTEGER, disk.hardState.term) : disk.acknowledged,
      random: this.#random,
    });
  }

  /** Kills the process. Unsynced writes are lost. */
  crash(): void {
    this.core = undefined;
    this.#writes.drop();
    this.#unapplied = [];
    this.snapshotNeeded = undefined;
  }

  /** Crashes, and also loses the last `count` synced entries. */
  crashAndLose(count: number): void {
    this.crash();
    this.disk.entries.splice(Math.max(0, this.disk.entries.length - count));
  }

  /** Crashes, and then lets `lose` damage the disk. */
  crashAnd(lose: () => void): void {
    this.crash();
    lose();
  }

  /** Crashes, and undoes the last overwrite, so that older entries reappear. Returns false if there is none. */
  crashAndRevert(): boolean {
    this.crash();
    return this.#writes.revert();
  }

  step(nowMs: number, input: Input): Effects {
    this.#nowMs = Math.max(this.#nowMs, nowMs);
    const effects = this.alive.step(this.#nowMs, input);
    this.#appendToMemory(effects);
    if (!this.alive.status().lostAcks) this.disk.isAckRecordLost = false;
    this.#hooks.stepped(this, input, effects);
    const { hardState, append, commitIndex, messagesAfterSync: messages } = effects;
    if (hardState !== undefined || append.length > 0 || messages.length > 0)
      this.#writes.push({ hardState, append, commitIndex, messages });
    for (const envelope of effects.messages) this.#hooks.send(this.id, envelope);
    this.confirmedReads.push(...effects.confirmedReads);
    this.refusedReads.push(...effects.refusedReads);
    if (effects.snapshotNeeded !== undefined) this.snapshotNeeded = effects.snapshotNeeded;
    this.#unapplied.push(...effects.committed);
    if (this.appliesImmediately) this.apply(Number.POSITIVE_INFINITY);
    for (const { to, from, maxBytes } of effects.loads) {
      const entries = this.#read(from, maxBytes);
      this.step(nowMs, { type: "entries-loaded", to, entries });
    }
    return effects;
  }

  /** Applies up to `count` of the committed entries. */
  apply(count: number): void {
    const entries = this.#unapplied.splice(0, count);
    const last = entries.at(-1);
    if (last === undefined) return;
    this.#writes.applying?.(this.disk);
    for (const { kind, data } of entries)
      if (kind === "configuration") this.disk.configuration = decodeConfiguration(data);
    this.disk.applied = at(last.index, last.term);
    this.step(this.#nowMs, { type: "applied", index: last.index });
  }

  /** Advances the oldest pending write and, once it is done, sends its messages. Returns false if none is pending. */
  sync(): boolean {
    if (this.core === undefined) return false;
    const write = this.#writes.next();
    if (write === undefined) return false;
    if (write === "in flight") return true;
    const last = write.append.at(-1);
    this.#hooks.synced(this, write);
    for (const envelope of write.messages) this.#hooks.send(this.id, envelope);
    if (last !== undefined) this.step(this.#nowMs, { type: "log-persisted", last: at(last.index, last.term) });
    return true;
  }

  /** Trims the log through an applied index. Does nothing while writes are pending. */
  trim(through: LogIndex): void {
    const { disk } = this;
    if (!this.#writes.isIdle) return;
    const entryTerm = this.diskTermAt(through);
    if (entryTerm === undefined || through <= disk.base.index || through > disk.applied.index) return;
    this.#writes.catalogSynced?.();
    disk.base = at(through, entryTerm);
    disk.entries = disk.entries.filter(({ index }) => index > through);
    this.memory = this.memory.filter(({ index }) => index > through);
    this.memoryBase = disk.base;
    this.step(this.#nowMs, { type: "trimmed", through });
  }

  /** Atomically and durably replaces the catalog with that of `source`, and restarts the core on it. */
  installSnapshotOf(source: SimNode): void {
    this.install({ ...source.disk, term: source.alive.status().term });
  }

  /** `term` is the source's term. No leader that committed an entry of the snapshot had a later term. */
  install(snapshot: Pick<Disk, "applied" | "configuration"> & Pick<HardState, "term">): void {
    const { disk } = this;
    this.snapshotNeeded = undefined;
    if (snapshot.applied.index <= disk.applied.index) return;
    this.crash();
    this.#writes.catalogSynced?.();
    if (snapshot.term > disk.hardState.term) this.#writes.raiseTerm(snapshot.term);
    disk.applied = snapshot.applied;
    disk.configuration = snapshot.configuration;
    this.start(this.#nowMs);
  }

  /** The running core's entry at `index`, or undefined if it is trimmed or does not exist. */
  memoryAt(index: number): Entry | undefined {
    return this.memory[index - this.memoryBase.index - 1];
  }

  get writesFrom(): number {
    return this.#writes.from;
  }

  /** Whether the log reaches the acknowledged position. */
  get hasAcknowledgedLog(): boolean {
    return isUpToDateWith(this.diskLast, this.disk.acknowledged);
  }

  /** Whether the entry is synced, or was synced and the node is still bound by its acknowledgement. */
  hasOnDisk(position: LogPosition): boolean {
    const { base, acknowledged, isAckRecordLost } = this.disk;
    if (isAckRecordLost || (!this.hasAcknowledgedLog && isUpToDateWith(acknowledged, position))) return true;
    return position.index <= base.index || this.diskTermAt(position.index) === position.term;
  }

  diskTermAt(index: number): number | undefined {
    if (index === this.disk.base.index) return this.disk.base.term;
    return this.disk.entries[index - this.disk.base.index - 1]?.term;
  }

  #read(from: LogIndex, maxBytes: number): readonly Entry[] {
    const found = this.disk.entries.slice(Math.max(0, from - this.disk.base.index - 1));
    let [count, size] = [0, 0];
    for (const { data } of found) {
      size += data.byteLength + 32;
      if (count > 0 && size > maxBytes) break;
      count += 1;
    }
    return found.slice(0, count);
  }

  #appendToMemory({ append }: Effects): void {
    const first = append[0];
    if (first !== undefined)
      this.memory = [...this.memory.slice(0, first.index - this.memoryBase.index - 1), ...append];
  }
}

/** The initial disk of a founding node. */
export function blankDisk(configuration: Configuration, terms: readonly Entry[] = []): Disk {
  const last = terms.at(-1);
  return {
    hardState: { term: term(last?.term ?? 0), votedFor: undefined },
    base: at(0, 0),
    entries: [...terms],
    applied: at(0, 0),
    configuration,
    acknowledged: at(last?.index ?? 0, last?.term ?? 0),
    isAckRecordLost: false,
    commitIndex: logIndex(0),
  };
}
