/**
 * The sending side of a snapshot transfer: serves this node's catalog to peers in key order, in resumable chunks. Each
 * transfer holds a frozen view that keeps old LevelDB tables on disk, so at most two are open, and idle ones are
 * closed.
 */

import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { type LogIndex, logIndex, type NodeId, type Term } from "../../base/ids.ts";
import type { RandomSource } from "../../base/random-source.ts";
import { DigestAccumulator, digestHex } from "../../catalog/tables/digest.ts";
import { allRowsRange, keyAfter } from "../../catalog/tables/keys.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import type { HeldRange, SnapshotChunk, SnapshotCursor, SnapshotSource } from "../../peers/types.ts";
import type { CatalogSnapshot, CatalogStore } from "../../storage/types.ts";
import type { LogDemand } from "../log/log-retention.ts";

export interface ChunkLimits {
  /** A chunk is complete once its keys and values reach this size. */
  readonly chunkBytes: number;
  /** How many rows are read from the catalog at a time. */
  readonly pageRows: number;
}

export const defaultChunkLimits: ChunkLimits = { chunkBytes: 1 << 20, pageRows: 256 };

export interface SnapshotServerOptions {
  readonly store: () => CatalogStore;
  /** This node's current Raft term. */
  readonly term: () => Term;
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly limits: ChunkLimits;
  /** Called with each chunk that is sent. */
  readonly onChunk: (chunk: SnapshotChunk) => void;
}

/** One transfer: a frozen view of the catalog, and the peer that pulls it. */
interface Session {
  readonly id: string;
  readonly peer: NodeId;
  readonly view: CatalogSnapshot;
  /** Read after the view was taken, so nothing in the view was committed in a later term. */
  readonly term: Term;
  /** The view's applied index; undefined until the first chunk is read. */
  applied: LogIndex | undefined;
  /** The chunk that is being read, and its start key. */
  reading: { readonly from: Uint8Array; readonly chunk: Promise<SnapshotChunk> } | undefined;
  lastUsedMs: number;
  cancelIdle: () => void;
}

export class SnapshotServer implements SnapshotSource {
  readonly #options: SnapshotServerOptions;
  readonly #sessions = new Map<string, Session>();

  constructor(options: SnapshotServerOptions) {
    this.#options = options;
  }

  /** One demand per open session: the peer will need the log entries that follow its snapshot. */
  get logDemands(): readonly LogDemand[] {
    return [...this.#sessions.values()].map(({ applied = logIndex(0) }) => ({ after: applied, isActive: true }));
  }

  async chunk(peer: NodeId, cursor: SnapshotCursor | undefined): Promise<SnapshotChunk> {
    const { clock, limits, onChunk } = this.#options;
    const existing = cursor === undefined ? undefined : this.#sessions.get(cursor.session);
    const from = existing === undefined || cursor === undefined ? allRowsRange.from : keyAfter(cursor.after);
    if (existing?.reading !== undefined) {
      // The peer's connection broke during the read, and it is requesting the same chunk again.
      if (Buffer.compare(existing.reading.from, from) === 0) return await existing.reading.chunk;
      throw new DepositoError("node-busy", "another chunk of this session is being read");
    }
    const session = existing ?? (await this.#openSession(peer));
    session.cancelIdle();
    try {
      session.reading = { from, chunk: readChunk(session, from, cursor?.held ?? [], limits) };
      const chunk = await session.reading.chunk;
      onChunk(chunk);
      return chunk;
    } catch (error) {
      await this.#closeSession(session);
      throw error;
    } finally {
      session.reading = undefined;
      session.lastUsedMs = clock.monotonicMs();
      if (this.#sessions.get(session.id) === session) this.#closeWhenIdle(session);
    }
  }

  /** Closes every view. Transfers in flight fail. */
  async close(): Promise<void> {
    await Promise.all([...this.#sessions.values()].map((session) => this.#closeSession(session)));
  }

  async #openSession(peer: NodeId): Promise<Session> {
    const view = await this.#options.store().snapshot();
    const term = this.#options.term();
    try {
      this.#evictSessions(peer);
    } catch (error) {
      await view.close();
      throw error;
    }
    const id = this.#options.random.secret(16).toString("hex");
    const lastUsedMs = this.#options.clock.monotonicMs();
    const session: Session = {
      id,
      peer,
      view,
      term,
      applied: undefined,
      reading: undefined,
      lastUsedMs,
      cancelIdle: () => {},
    };
    this.#sessions.set(id, session);
    return session;
  }

  /**
   * Frees a slot for a new session. The limits are one per peer and `maxSessions` in total.
   * @throws {DepositoError} `node-busy`
   */
  #evictSessions(peer: NodeId): void {
    const previous = [...this.#sessions.values()].find((session) => session.peer === peer);
    if (previous !== undefined) this.#closeInBackground(previous);
    if (this.#sessions.size >= maxSessions) this.#closeInBackground(this.#oldestIdleSession());
  }

  /** The session to evict for a new one. @throws {DepositoError} `node-busy` if all sessions are in use. */
  #oldestIdleSession(): Session {
    const nowMs = this.#options.clock.monotonicMs();
    const idle = [...this.#sessions.values()]
      .filter((session) => session.reading === undefined && nowMs - session.lastUsedMs >= evictableAfterMs)
      .sort((one, other) => one.lastUsedMs - other.lastUsedMs)[0];
    if (idle === undefined) throw new DepositoError("node-busy", `${maxSessions} snapshots are already being served`);
    return idle;
  }

  #closeWhenIdle(session: Session): void {
    session.cancelIdle = this.#options.clock.after(sessionIdleMs, () => this.#closeInBackground(session));
  }

  /** Closes a view without waiting. If that fails, the store closes it later. */
  #closeInBackground(session: Session): void {
    this.#closeSession(session).catch(() => undefined);
  }

  async #closeSession(session: Session): Promise<void> {
    session.cancelIdle();
    if (!this.#sessions.delete(session.id)) return;
    await session.view.close();
  }
}

/**
 * Reads a chunk from `start` up to, at most, the end of the peer's ranges (`held`). Omits the ranges that the peer
 * already has.
 */
async function readChunk(
  session: Session,
  start: Uint8Array,
  held: readonly HeldRange[],
  { chunkBytes, pageRows }: ChunkLimits,
): Promise<SnapshotChunk> {
  const { id, view, term } = session;
  const applied = (session.applied ??= readMeta(view).applied.index);
  const end = held.at(-1)?.through;
  const before = end === undefined ? allRowsRange.before : keyAfter(end);
  const diff = new RowDiff(held);
  const chunk = (through: Uint8Array | undefined, last: boolean): SnapshotChunk => {
    return { session: id, applied, term, ...diff.finish(), through, last };
  };
  for (let from = start; ;) {
    const page = await view.range({ from, before, limit: pageRows });
    const isEnd = page.length < pageRows;
    const through = page.at(-1)?.key;
    for (const { key, value } of page) {
      diff.add({ key, value });
      if (diff.sizeBytes >= chunkBytes) return chunk(key, end === undefined && isEnd && key === through);
    }
    if (through === undefined || isEnd) return chunk(end ?? through, end === undefined);
    from = keyAfter(through);
  }
}

/**
 * Computes which rows a peer lacks, given the digests of the ranges that it holds from an older or different catalog.
 */
class RowDiff {
  readonly #peerRanges: readonly HeldRange[];
  readonly #rows: Row[] = [];
  readonly #matchingRanges: number[] = [];
  /** The rows of the range that is being read. */
  #rangeRows: Row[] = [];
  #rangeBytes = 0;
  #sentBytes = 0;
  #rangeIndex = 0;

  constructor(held: readonly HeldRange[]) {
    this.#peerRanges = held;
  }

  /**
   * The size of the rows to send so far. The current range may still match, so it counts only once it reaches
   * `maxRangeBytes`.
   */
  get sizeBytes(): number {
    const isInRange = this.#rangeIndex < this.#peerRanges.length && this.#rangeBytes < maxRangeBytes;
    return this.#sentBytes + (isInRange ? 0 : this.#rangeBytes);
  }

  add(row: Row): void {
    for (
      let range = this.#peerRanges[this.#rangeIndex];
      range !== undefined;
      range = this.#peerRanges[this.#rangeIndex]
    ) {
      if (Buffer.compare(row.key, range.through) <= 0) break;
      this.#finishRange(range);
    }
    this.#rangeRows.push(row);
    this.#rangeBytes += row.key.length + row.value.length;
  }

  /** Ends the chunk. A partly read range has a different digest, so its rows are sent. */
  finish(): Pick<SnapshotChunk, "rows" | "same"> {
    const range = this.#peerRanges[this.#rangeIndex];
    if (range !== undefined) this.#finishRange(range);
    return { rows: [...this.#rows, ...this.#rangeRows], same: this.#matchingRanges };
  }

  #finishRange({ digest }: HeldRange): void {
    const read = new DigestAccumulator();
    for (const { key, value } of this.#rangeRows) read.add(key, value);
    if (digestHex(read.value) === digest) this.#matchingRanges.push(this.#rangeIndex);
    else {
      this.#rows.push(...this.#rangeRows);
      this.#sentBytes += this.#rangeBytes;
    }
    this.#rangeRows = [];
    this.#rangeBytes = 0;
    this.#rangeIndex += 1;
  }
}

const maxRangeBytes = 64 << 10;
const maxSessions = 2;
/** A session is closed this long after its last request. */
const sessionIdleMs = 60_000;

/** A session that has been idle this long may be evicted for a new one. */
const evictableAfterMs = 5_000;
