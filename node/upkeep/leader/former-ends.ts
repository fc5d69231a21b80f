/**
 * Removes noncurrent entries of histories: those that have expired by the present rules of their folder, and before that the oldest
 * of the undo history where space is short (`eviction.ts`).
 *
 *   the clients that have any ──► the oldest of each, as far as one may be due ──► remove, remove-entry
 *
 * Nothing has to be remembered. It rests during the migration to level 4, until which the counters and the markers are incomplete.
 */
import type { BlobId, ClientId, Sha256 } from "../../base/ids.ts";
import { isEvictable } from "../../catalog/destruction.ts";
import { rulesOf } from "../../catalog/folders/lookup.ts";
import { eventRefOfEnding, type HistoryEvent, isS3Version, keptFor, readEvent } from "../../catalog/history/entries.ts";
import { endingRange, endingsAfter, parseEndingKey } from "../../catalog/history/keys.ts";
import { migrationKey } from "../../catalog/keys.ts";
import { hasStoredModel } from "../../catalog/level.ts";
import { isLocked, lockedUntil } from "../../catalog/locks.ts";
import { nameBefore } from "../../catalog/names.ts";
import { dueAt } from "../../catalog/rule-work.ts";
import { type FolderRules, type Rules, rulesFor } from "../../catalog/rules.ts";
import { type Row, readClient, readFileOf, readLevel } from "../../catalog/tables.ts";
import type { FileCommand, FileRecord, WallMs } from "../../catalog/types.ts";
import type { AgeClock } from "../../consensus/agreed-time.ts";
import type { Replication } from "../../consensus/types.ts";
import { proposeTogether } from "../together.ts";
import { RulesCache } from "./client-rules.ts";
import type { FillsOptions } from "./disk-fills.ts";
import { DiskShortage, excessOf, undoBytesOf } from "./eviction.ts";
import { isLone, isOldest } from "./lone-markers.ts";
import { rangePages } from "./range-pages.ts";
import { SteppedRounds } from "./stepped-rounds.ts";

export interface FormerEndsOptions extends FillsOptions {
  readonly group: Pick<Replication, "catalog" | "members" | "propose" | "totals">;
  readonly clock: AgeClock;
}

const rowsAtOnce = 64;
const restMs = 10_000;
/** A client's entries are scanned again after so long at the latest. */
const longestMs = 3_600_000;
/** Entries that stay for ever are passed by every scan, so a long scan is followed by a long rest. */
const restMsPerRow = 10;

/** What the last scan of a client has left. */
interface Look {
  readonly rules: Sha256;
  /** Until when nothing expires by these rules. */
  readonly untilMs: WallMs;
  /** When the oldest version ended that could be evicted. */
  readonly oldestMs: WallMs;
  /** What the client has above its quota and cannot be evicted. */
  readonly excessBytes: number;
}

export class FormerEnds {
  readonly #options: FormerEndsOptions;
  readonly #rounds: SteppedRounds;
  readonly #rules = new RulesCache();
  readonly #looked = new Map<ClientId, Look>();

  constructor(options: FormerEndsOptions) {
    this.#options = options;
    this.#rounds = new SteppedRounds(options.clock, restMs, () => this.#round());
  }

  /** Begins anew, with the next leader. */
  reset(): void {
    this.#rounds.reset();
    this.#rules.clear();
    this.#looked.clear();
  }

  /** A part of a round. True: there is more. @throws {DepositoError} what `propose` and the catalog throw; the round begins anew then */
  async step(): Promise<boolean> {
    if (this.#options.group.catalog.get(migrationKey) === undefined) return await this.#rounds.step();
    this.reset();
    return false;
  }

  async *#round(): AsyncGenerator<void, void> {
    const { group, clock } = this.#options;
    const shortage = await DiskShortage.find(this.#options, clock.wallMs(), (id) => this.#looked.get(id)?.oldestMs);
    for (let clientId: ClientId | undefined; ; ) {
      const [first] = await group.catalog.range({ ...endingsAfter(clientId), limit: 1 });
      if (first === undefined) return;
      ({ clientId } = parseEndingKey(first.key));
      yield* this.#scanIfDue(clientId, shortage);
      yield;
    }
  }

  async *#scanIfDue(clientId: ClientId, shortage: DiskShortage): AsyncGenerator<void, void> {
    const { group, clock } = this.#options;
    const client = readClient(group.catalog, clientId);
    if (client === undefined) return;
    const rules = await this.#rules.of(group.catalog, client);
    const excessBytes = await excessOf(group, clientId);
    const nowMs = clock.wallMs();
    const looked = this.#looked.get(clientId);
    const isQuiet = looked?.rules === rules.mark && nowMs < looked.untilMs && excessBytes <= looked.excessBytes;
    if (isQuiet && !shortage.reaches(clientId, looked.oldestMs)) return;
    const [leastMs, hasUndo] = [leastKeptMs(rules.all), undoBytesOf(client) > 0];
    const scan = new Scan({ group, clientId, shortage, nowMs, leastMs, hasUndo }, excessBytes);
    for await (const rows of rangePages(group, endingRange(clientId), rowsAtOnce)) {
      const hasMore = await scan.page(rows);
      yield;
      if (!hasMore) break;
    }
    this.#looked.set(clientId, { rules: rules.mark, ...scan.left });
  }
}

interface ScanOptions {
  readonly group: FormerEndsOptions["group"];
  readonly clientId: ClientId;
  readonly shortage: DiskShortage;
  readonly nowMs: WallMs;
  /** Nothing that is younger expires. */
  readonly leastMs: number;
  readonly hasUndo: boolean;
}

/** Goes through the noncurrent entries of one client, from the oldest up to the first after which none is due. */
class Scan {
  readonly #options: ScanOptions;
  #excessBytes: number;
  #untilMs: WallMs;
  #oldestMs: WallMs | undefined;
  #keptRows = 0;
  /** A marker has expired, but an older entry of its name is left. */
  #isMarkerWaiting = false;

  constructor(options: ScanOptions, excessBytes: number) {
    this.#options = options;
    this.#excessBytes = excessBytes;
    this.#untilMs = options.nowMs + longestMs;
  }

  get left(): Omit<Look, "rules"> {
    const restsUntilMs = this.#options.nowMs + Math.min(this.#keptRows * restMsPerRow, longestMs);
    const untilMs = Math.max(this.#untilMs, restsUntilMs);
    return { untilMs, oldestMs: this.#oldestMs ?? this.#options.nowMs, excessBytes: Math.max(0, this.#excessBytes) };
  }

  /** False: no later entry is due. */
  async page(rows: readonly Row[]): Promise<boolean> {
    const { group, clientId } = this.#options;
    const removals: FileCommand[] = [];
    const events: HistoryEvent[] = [];
    let hasMore = true;
    for (const row of rows) {
      const { endedAt, blobId } = parseEndingKey(row.key);
      hasMore = this.#mayBeDue(endedAt);
      if (!hasMore) break;
      const ref = eventRefOfEnding(row);
      const event = ref && readEvent(group.catalog, clientId, ref.name, ref);
      const record = ref === undefined ? readFileOf(group.catalog, blobId) : undefined;
      const removal = record?.ended && this.#versionRemoval(record, endedAt);
      if (removal !== undefined) removals.push(removal);
      if (event !== undefined) events.push(event);
    }
    this.#keptRows += rows.length;
    // The versions first: a marker stays if the removal of the version below it is refused.
    await this.#propose(removals);
    await this.#propose(await this.#eventRemovals(events));
    return hasMore;
  }

  #mayBeDue(endedAt: WallMs): boolean {
    const { clientId, shortage, nowMs, leastMs, hasUndo } = this.#options;
    // The row of an event is a millisecond later than the event.
    const firstMs = endedAt - 1 + leastMs;
    if (leastMs === 0 || firstMs <= nowMs) return true;
    const mayEvict = this.#oldestMs === undefined || this.#excessBytes > 0 || shortage.reaches(clientId, endedAt);
    if (hasUndo && mayEvict) return true;
    this.#untilMs = Math.min(this.#untilMs, firstMs);
    return false;
  }

  #versionRemoval(record: FileRecord, endedAt: WallMs): FileCommand | undefined {
    const { group, shortage, nowMs } = this.#options;
    const { clientId, name, blob } = record;
    if (isLocked(record, nowMs)) {
      this.#untilMs = Math.min(this.#untilMs, lockedUntil(record));
      return undefined;
    }
    const rules = rulesOf(group.catalog, { clientId, name: nameBefore(name) ?? name });
    const isExpired = this.#isExpired(endedAt, keptFor(rules, record));
    const isEvicted = !isExpired && isEvictable(record) && (this.#excessBytes > 0 || shortage.needs(record, endedAt));
    if (!isExpired && !isEvicted) {
      if (isEvictable(record) && !shortage.isElsewhere(record)) this.#oldestMs ??= endedAt;
      return undefined;
    }
    this.#excessBytes -= blob.sizeBytes;
    shortage.noteFreed(record);
    const isEviction = isEvicted && hasStoredModel(readLevel(group.catalog)) ? true : undefined;
    const preconditions = { ifMatch: undefined, ifNoneMatch: undefined };
    return { type: "remove", clientId, name, preconditions, at: nowMs, isEviction };
  }

  async #eventRemovals(events: readonly HistoryEvent[]): Promise<readonly FileCommand[]> {
    const { clientId, nowMs } = this.#options;
    const going = new Set<BlobId>();
    const removals: FileCommand[] = [];
    for (const event of events.toSorted((one, other) => one.position - other.position)) {
      if (!(await this.#isDue(event, going))) continue;
      const { name, type, position, id } = event;
      going.add(id);
      removals.push({ type: "remove-entry", clientId, name, entry: { type, position }, at: nowMs });
    }
    return removals;
  }

  async #isDue(event: HistoryEvent, going: ReadonlySet<BlobId>): Promise<boolean> {
    const { group } = this.#options;
    const rules = rulesOf(group.catalog, event);
    const isExpired = this.#isExpired(event.at, keptFor(rules, event));
    if (event.type !== "marker" || !isS3Version(event)) return isExpired;
    if (!isExpired && !this.#expiresIfLone(event, rules)) return false;
    const isDue = await (isExpired ? isOldest : isLone)(group, event, going);
    this.#isMarkerWaiting ||= !isDue;
    return isDue;
  }

  /** As at Amazon, a rule that expires files by their age does the same to lone markers. */
  #expiresIfLone({ at }: HistoryEvent, { expiresLoneMarkers, removeAfterMs = 0 }: Rules): boolean {
    return expiresLoneMarkers === true || (removeAfterMs > 0 && this.#isExpired(at, dueAt(at, removeAfterMs) - at));
  }

  /** What no rule keeps has expired, also where the clock was ahead by which it ended. */
  #isExpired(endedAt: WallMs, keptMs: number): boolean {
    if (keptMs === 0 || endedAt + keptMs <= this.#options.nowMs) return true;
    this.#untilMs = Math.min(this.#untilMs, endedAt + keptMs);
    return false;
  }

  async #propose(removals: readonly FileCommand[]): Promise<void> {
    await proposeTogether(this.#options.group, removals);
    this.#keptRows -= removals.length;
    // One of them may be the entry that the marker waits for.
    if (removals.length > 0 && this.#isMarkerWaiting) this.#untilMs = this.#options.nowMs;
  }
}

/** The shortest time for which any folder keeps entries. */
function leastKeptMs(all: readonly FolderRules[]): number {
  if (all.some(({ expiresLoneMarkers }) => expiresLoneMarkers === true)) return 0;
  const atRoot = rulesFor(all, "").keepUndoMs ?? 0;
  return all.reduce(
    (least, { keepFormerMs = least, removeAfterMs }) => Math.min(least, keepFormerMs, removeAfterMs || least),
    atRoot,
  );
}
