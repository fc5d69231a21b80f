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
  /** The catalog: where it stands, and the configuration at that point. */
  applied: LogPosition;
  configuration: Configuration;
  /** The last position that may have been acknowledged; stays where it is while the log ends before it. */
  acknowledged: LogPosition;
  /** The record of that was damaged: it may have been later. */
  isAckRecordLost: boolean;
  /** What was known to be committed when the promise was written. */
  commitIndex: LogIndex;
}

/** What one step wrote, and what waits for it. */
export interface PendingWrite {
  readonly hardState: HardState | undefined;
  readonly append: readonly Entry[];
  readonly commitIndex: LogIndex | undefined;
  readonly messages: readonly Envelope[];
}

/** How writes reach the disk: in turn, and each only when `next` is called. */
export interface DiskWrites {
  push(write: PendingWrite): void;
  /** Goes on with the oldest write: the write once it is done, undefined when none waits. */
  next(): PendingWrite | "in flight" | undefined;
  /** The process died: what waits is gone. */
  drop(): void;
  /** After `drop`: older entries are back in the place of those last written over them; false when there are none. */
  revert(): boolean;
  /** The catalog is about to move on from here, in a write that is not synced by itself. */
  applying?(catalog: Pick<Disk, "applied" | "configuration">): void;
  /** Writes a later term, without a vote, at once. */
  raiseTerm(term: HardState["term"]): void;
  /** A start has emptied the log. */
  logReset(): void;
  /** The catalog is durable as it is. */
  catalogSynced?(): void;
  readonly isIdle: boolean;
  /** The first index that a write under way touches; Infinity when none does. */
  readonly from: number;
}

export interface SimHooks {
  send(from: NodeId, envelope: Envelope): void;
  /** After every step, before its writes are synced. */
  stepped(node: SimNode, input: Input, effects: Effects): void;
  /** A write is on disk; before anything that waited for it leaves. */
  synced(node: SimNode, write: PendingWrite): void;
}

/**
 * One core with a disk that forgets what was not synced. Writes queue until `sync`; loads are answered at once from
 * what is synced; committed entries are applied at once, and durable there.
 */
export class SimNode {
  readonly id: NodeId;
  readonly disk: Disk;
  core: Raft | undefined;
  /** The log as the running core has written it, synced or not: entries after `memoryBase`. */
  memory: Entry[] = [];
  memoryBase: LogPosition = at(0, 0);
  snapshotNeeded: Effects["snapshotNeeded"];
  readonly confirmedReads: { readonly position: number; readonly readIndex: LogIndex }[] = [];
  readonly refusedReads: number[] = [];
  /** False: the state machine applies nothing until `apply`. */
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
    // Other entries than the promised ones are there: what can be believed ends before them.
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

  /** The process dies: whatever was not synced is gone. */
  crash(): void {
    this.core = undefined;
    this.#writes.drop();
    this.#unapplied = [];
    this.snapshotNeeded = undefined;
  }

  /** Crashes, and the end of the synced log is gone as well. */
  crashAndLose(count: number): void {
    this.crash();
    this.disk.entries.splice(Math.max(0, this.disk.entries.length - count));
  }

  /** Crashes, and the disk is then as `lose` makes it. */
  crashAnd(lose: () => void): void {
    this.crash();
    lose();
  }

  /** Crashes, and what was last written over older entries is gone, so that those are back. False when nothing was written so. */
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

  /** Goes on with the oldest pending write, and lets go what waited for it once it is done; false when there was none. */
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

  /** Trims the log through what is applied, once no write waits. */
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

  /** The catalog of `source`, whole and durable, takes the place of this one, and the core begins anew on it. */
  installSnapshotOf(source: SimNode): void {
    this.install({ ...source.disk, term: source.alive.status().term });
  }

  /** `term`: that of the source; the leaders that committed what is in the snapshot led in no later one. */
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

  /** The entry as the running core has it; undefined where it is trimmed or not there. */
  memoryAt(index: number): Entry | undefined {
    return this.memory[index - this.memoryBase.index - 1];
  }

  get writesFrom(): number {
    return this.#writes.from;
  }

  /** Whether the log reaches what was promised of it. */
  get hasAcknowledgedLog(): boolean {
    return isUpToDateWith(this.diskLast, this.disk.acknowledged);
  }

  /** Whether the entry is synced here, or was, and the node is bound by that. */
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

/** An empty disk of a founded node. */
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
