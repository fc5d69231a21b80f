/**
 * The leader's job that removes noncurrent entries from version histories. It removes entries whose period has ended
 * (`catalog/versions/expiry.ts`), and evicts the oldest undo history early when space is short (`eviction.ts`).
 *
 *   clients with noncurrent entries ──► their entries, oldest first, while any may be due ──► remove, remove-entry
 *
 * When the rules of a folder change, only its entries are visited, by name.
 *
 * The job persists no state.
 */

import type { BlobId, ClientId, LogIndex } from "../../base/ids.ts";
import { isEvictable } from "../../catalog/apply/prechecks.ts";
import type { FileCommand } from "../../catalog/commands/command-types.ts";
import { type KeptPeriod, readKeptPeriods } from "../../catalog/folders/kept-periods.ts";
import { folderPages, rulesIn, rulesOf } from "../../catalog/folders/read-folders.ts";
import { dueAt, importedAgeStart } from "../../catalog/folders/rule-actions.ts";
import { isLocked, lockedUntil } from "../../catalog/model/locks.ts";
import { type FileName, noncurrentPrefixOf } from "../../catalog/model/names.ts";
import { sizeOf } from "../../catalog/model/seal.ts";
import type { ClientRecord, FileRecord, WallMs } from "../../catalog/model/types.ts";
import { nodeReplicaCount } from "../../catalog/placement/remote-replica.ts";
import { shortestVersionPeriodMs } from "../../catalog/tables/filtered-rules.ts";
import { fileRange, keptPeriodsRange, parseKeptPeriodsKey } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { type Row, readClient, readFileByBlob } from "../../catalog/tables/read-rows.ts";
import { type FolderRules, type Rules, trashPeriodMs } from "../../catalog/tables/rules.ts";
import { eventRange, expiryRange, expiryRangeAfter, parseExpiryKey } from "../../catalog/tables/version-keys.ts";
import { endedBy, expiresAt, periodOf } from "../../catalog/versions/expiry.ts";
import {
  eventOfRow,
  eventRefOfExpiryRow,
  type HistoryEvent,
  isS3Version,
  readEvent,
} from "../../catalog/versions/history-entries.ts";
import type { AgeClock } from "../../consensus/cluster-clock.ts";
import type { Replication } from "../../consensus/types.ts";
import { proposeBatch } from "../propose-batch.ts";
import { bytesOverQuota, DiskShortage, type EvictionOptions, undoBytesOf } from "./eviction.ts";
import { isLoneMarker, isOldestVersion } from "./expired-delete-markers.ts";
import { inSteps, type ScanStep } from "./in-steps.ts";
import { outermost, RuleChanges } from "./rule-changes.ts";

export interface VersionExpiryOptions extends EvictionOptions {
  readonly cluster: Pick<Replication, "catalog" | "changes" | "members" | "propose" | "totals">;
  readonly clock: AgeClock;
  /** Is told how many versions have been removed before their time. */
  readonly onEvicted?: ((count: number) => void) | undefined;
}

const pageRows = 64;
const passIntervalMs = 10_000;
/** The maximum time between two scans of a client's entries. */
const maxScanIntervalMs = 3_600_000;
/** Every scan has to step over the entries that are kept for ever, so the pause grows with their number. */
const pauseMsPerRow = 10;

/** The result of a client's last scan, which determines when the next one is needed. */
interface ScanSummary {
  /** Setting a rule to the value that it has can still drop a kept period. */
  readonly kept: readonly KeptPeriod[];
  /** No entry expires before this time, unless its rules change. */
  readonly untilMs: WallMs;
  /** When the oldest evictable version became noncurrent. */
  readonly oldestMs: WallMs;
  /** The size of the evictable versions seen that lie only on a remote. */
  readonly coldBytes: number;
  /** Bytes over the client's quota that eviction could not free. */
  readonly excessBytes: number;
}

export class VersionExpiry {
  readonly #options: VersionExpiryOptions;
  readonly step: ScanStep;
  readonly #changes: RuleChanges;
  readonly #shortestPeriods = new Map<ClientId, { readonly changedBy: LogIndex; readonly ms: number }>();
  readonly #lastScans = new Map<ClientId, ScanSummary>();
  #cleanupDueMs = 0;

  constructor(options: VersionExpiryOptions) {
    this.#options = options;
    this.#changes = new RuleChanges(options.cluster);
    this.step = inSteps({
      pass: () => this.#runPass(),
      pause: { clock: options.clock, ms: passIntervalMs },
    });
  }

  close(): void {
    this.#changes.close();
  }

  async *#runPass(): AsyncGenerator<void, void> {
    const { cluster, clock } = this.#options;
    const shortage = await DiskShortage.find(this.#options, clock.wallMs(), (id) => this.#lastScans.get(id));
    for (let clientId: ClientId | undefined; ;) {
      const [first] = await cluster.catalog.range({ ...expiryRangeAfter(clientId), limit: 1 });
      if (first === undefined) break;
      ({ clientId } = parseExpiryKey(first.key));
      yield* this.#scanIfDue(clientId, shortage);
      yield;
    }
    if (clock.wallMs() < this.#cleanupDueMs) return;
    yield* forgetUnusedPeriods(cluster);
    this.#cleanupDueMs = clock.wallMs() + maxScanIntervalMs;
  }

  async *#scanIfDue(clientId: ClientId, shortage: DiskShortage): AsyncGenerator<void, void> {
    const { cluster, clock, onEvicted } = this.#options;
    const client = readClient(cluster.catalog, clientId);
    if (client === undefined) return;
    const excessBytes = await bytesOverQuota(cluster, clientId);
    const nowMs = clock.wallMs();
    const last = this.#lastScans.get(clientId);
    const kept = readKeptPeriods(cluster.catalog, clientId);
    const changed = outermost([...this.#changes.take(clientId), ...droppedPrefixes(last?.kept ?? [], kept)]);
    const common = { cluster, clientId, shortage, nowMs, hasUndo: undoBytesOf(client) > 0, onEvicted };
    const isRecent = last !== undefined && nowMs < last.untilMs && excessBytes <= last.excessBytes;
    // If this scan fails, the next one is due at once.
    if (last !== undefined) this.#lastScans.set(clientId, { ...last, untilMs: 0 });
    if (isRecent && !changed.includes("") && !shortage.mayEvict(clientId, last.oldestMs)) {
      const scan = new ClientScan({ ...common, minPeriodMs: 0, mayEvict: false }, 0);
      for (const prefix of changed) yield* scan.processFolder(prefix);
      this.#lastScans.set(clientId, { ...last, kept, untilMs: Math.min(last.untilMs, scan.summary.untilMs) });
      return;
    }
    const minPeriodMs = await this.#shortestPeriodMs(client);
    const scan = new ClientScan({ ...common, minPeriodMs, mayEvict: true }, excessBytes);
    for await (const rows of rangePages(cluster, expiryRange(clientId), pageRows)) {
      const hasMore = await scan.processPage(rows);
      yield;
      if (!hasMore) break;
    }
    this.#lastScans.set(clientId, { kept, ...scan.summary });
  }

  /** The shortest time for which any of the client's folders keeps entries. */
  async #shortestPeriodMs({ clientId, folders }: ClientRecord): Promise<number> {
    const { catalog } = this.#options.cluster;
    const known = this.#shortestPeriods.get(clientId);
    if (known !== undefined && known.changedBy === folders?.changedBy) return known.ms;
    let ms = rulesOf(catalog, { clientId, name: "" as FileName }).trashMs ?? 0;
    for await (const rows of folderPages(catalog, clientId, [""])) {
      ms = rulesIn(rows).reduce((shortestMs, row) => Math.min(shortestMs, shortestPeriodOf(row)), ms);
      if (ms === 0) break;
    }
    if (folders !== undefined) this.#shortestPeriods.set(clientId, { changedBy: folders.changedBy, ms });
    return ms;
  }
}

/** The folders of the kept periods that are gone. */
function droppedPrefixes(before: readonly KeptPeriod[], after: readonly KeptPeriod[]): readonly string[] {
  if (before === after) return [];
  const idOf = ({ part, upTo, periodMs, prefix }: KeptPeriod) => `${part} ${upTo} ${periodMs} ${prefix}`;
  const remaining = new Set(after.map(idOf));
  return before.flatMap((period) => (remaining.has(idOf(period)) ? [] : period.prefix));
}

interface ClientScanOptions extends Pick<VersionExpiryOptions, "onEvicted"> {
  readonly cluster: VersionExpiryOptions["cluster"];
  readonly clientId: ClientId;
  readonly shortage: DiskShortage;
  readonly nowMs: WallMs;
  /** No entry younger than this can expire. */
  readonly minPeriodMs: number;
  readonly hasUndo: boolean;
  /** Eviction must take the oldest entries first. */
  readonly mayEvict: boolean;
}

/** Scans one client's noncurrent entries, oldest first, until no later entry can be due. */
class ClientScan {
  readonly #options: ClientScanOptions;
  #excessBytes: number;
  #untilMs: WallMs;
  #oldestMs: WallMs | undefined;
  #keptRows = 0;
  #coldBytes = 0;
  /** Set when a marker is due but must wait for another entry of its name to be removed. */
  #isMarkerWaiting = false;

  constructor(options: ClientScanOptions, excessBytes: number) {
    this.#options = options;
    this.#excessBytes = excessBytes;
    this.#untilMs = options.nowMs + maxScanIntervalMs;
  }

  get summary(): Omit<ScanSummary, "kept"> {
    const pauseUntilMs = this.#options.nowMs + Math.min(this.#keptRows * pauseMsPerRow, maxScanIntervalMs);
    const untilMs = Math.max(this.#untilMs, pauseUntilMs);
    const oldestMs = this.#oldestMs ?? this.#options.nowMs;
    return { untilMs, oldestMs, coldBytes: this.#coldBytes, excessBytes: Math.max(0, this.#excessBytes) };
  }

  /** Returns false if no later entry can be due. */
  async processPage(rows: readonly Row[]): Promise<boolean> {
    const { cluster, clientId } = this.#options;
    const removals: FileCommand[] = [];
    const events: HistoryEvent[] = [];
    let hasMore = true;
    for (const row of rows) {
      const { endedAt, blobId } = parseExpiryKey(row.key);
      hasMore = this.#mayBeDue(endedAt);
      if (!hasMore) break;
      const ref = eventRefOfExpiryRow(row);
      const event = ref && readEvent(cluster.catalog, clientId, ref.name, ref);
      const record = ref === undefined ? readFileByBlob(cluster.catalog, blobId) : undefined;
      const removal = record?.ended && this.#versionRemoval(record, endedAt);
      if (removal !== undefined) removals.push(removal);
      if (event !== undefined) events.push(event);
    }
    this.#keptRows += rows.length;
    // Remove versions first, so that a marker stays if the removal of the version below it is refused.
    await this.#propose(removals);
    await this.#propose(await this.#eventRemovals(events));
    return hasMore;
  }

  /** Visits all entries under the prefix. */
  async *processFolder(prefix: string): AsyncGenerator<void, void> {
    const { cluster, clientId } = this.#options;
    for await (const rows of rangePages(
      cluster,
      fileRange(clientId, noncurrentPrefixOf(prefix), undefined),
      pageRows,
    )) {
      const records = rows.map((row) => listedFile(clientId, row));
      this.#keptRows += rows.length;
      await this.#propose(records.flatMap((each) => (each.ended && this.#versionRemoval(each, each.ended.at)) ?? []));
      yield;
    }
    for await (const rows of rangePages(cluster, eventRange(clientId, prefix), pageRows)) {
      this.#keptRows += rows.length;
      await this.#propose(await this.#eventRemovals(rows.map(eventOfRow)));
      if (rows.length > 0) yield;
    }
  }

  #mayBeDue(endedAt: WallMs): boolean {
    const { clientId, shortage, nowMs, minPeriodMs, hasUndo } = this.#options;
    // An event's expiry row is dated one millisecond after the event.
    const earliestExpiryMs = endedAt - 1 + minPeriodMs;
    if (minPeriodMs === 0 || earliestExpiryMs <= nowMs) return true;
    const mayEvict = this.#oldestMs === undefined || this.#excessBytes > 0 || shortage.mayEvict(clientId, endedAt);
    if (hasUndo && mayEvict) return true;
    this.#untilMs = Math.min(this.#untilMs, earliestExpiryMs);
    return false;
  }

  #versionRemoval(record: FileRecord, endedAt: WallMs): FileCommand | undefined {
    const { cluster, shortage, nowMs, mayEvict } = this.#options;
    const { clientId, name } = record;
    if (isLocked(record, nowMs)) {
      this.#untilMs = Math.min(this.#untilMs, lockedUntil(record));
      return undefined;
    }
    const isExpired = this.#isExpired(endedAt, periodOf(cluster.catalog, record));
    const isEvicted =
      mayEvict && !isExpired && isEvictable(record) && (this.#excessBytes > 0 || shortage.shouldEvict(record, endedAt));
    if (!isExpired && !isEvicted) {
      if (isEvictable(record) && nodeReplicaCount(record) === 0) this.#coldBytes += sizeOf(record);
      else if (isEvictable(record) && !shortage.isOnOtherDisks(record)) this.#oldestMs ??= endedAt;
      return undefined;
    }
    this.#excessBytes -= sizeOf(record);
    shortage.noteFreed(record);
    const [isEviction, isExpiry] = [isEvicted || undefined, isExpired || undefined];
    const preconditions = { ifMatch: undefined, ifNoneMatch: undefined };
    return { type: "remove", clientId, name, preconditions, at: nowMs, isEviction, isExpiry };
  }

  async #eventRemovals(events: readonly HistoryEvent[]): Promise<readonly FileCommand[]> {
    const { clientId, nowMs } = this.#options;
    const removing = new Set<BlobId>();
    const removals: FileCommand[] = [];
    for (const event of events.toSorted((one, other) => one.position - other.position)) {
      if (!(await this.#isDue(event, removing))) continue;
      const { name, type, position, id } = event;
      removing.add(id);
      removals.push({ type: "remove-entry", clientId, name, entry: { type, position }, at: nowMs });
    }
    return removals;
  }

  async #isDue(event: HistoryEvent, removing: ReadonlySet<BlobId>): Promise<boolean> {
    const { cluster } = this.#options;
    const rules = rulesOf(cluster.catalog, event);
    const isExpired = this.#isExpired(event.at, periodOf(cluster.catalog, event));
    if (event.type !== "marker" || !isS3Version(event)) return isExpired;
    if (!isExpired && !this.#expiresIfLone(event, rules)) return false;
    const isDue = await (isExpired ? isOldestVersion : isLoneMarker)(cluster, event, removing);
    this.#isMarkerWaiting ||= !isDue;
    return isDue;
  }

  /** As in Amazon S3, a rule that expires files by age also expires lone delete markers. */
  #expiresIfLone({ at, importedId }: HistoryEvent, { expiresLoneMarkers, removeAfterMs = 0 }: Rules): boolean {
    const fromMs = importedId === undefined ? at : importedAgeStart(at);
    return expiresLoneMarkers === true || (removeAfterMs > 0 && this.#isExpired(at, dueAt(fromMs, removeAfterMs) - at));
  }

  #isExpired(endedAt: WallMs, periodMs: number): boolean {
    if (expiresAt(endedAt, periodMs) <= this.#options.nowMs) return true;
    this.#untilMs = Math.min(this.#untilMs, endedAt + periodMs);
    return false;
  }

  async #propose(removals: readonly FileCommand[]): Promise<void> {
    const outcomes = await proposeBatch(this.#options.cluster, removals);
    const evicted = removals.filter(
      (each, at) => each.type === "remove" && each.isEviction && outcomes[at]?.type !== "refused",
    );
    if (evicted.length > 0) this.#options.onEvicted?.(evicted.length);
    this.#keptRows -= removals.length;
    // A waiting marker may have depended on one of these entries, so scan again soon.
    if (removals.length > 0 && this.#isMarkerWaiting) this.#untilMs = this.#options.nowMs;
  }
}

/** The shortest time for which a folder's own rules keep entries. */
function shortestPeriodOf(row: FolderRules): number {
  if (row.expiresLoneMarkers === true) return 0;
  // The rules that count versions are applied by `surplus-versions.ts`.
  const ms = shortestVersionPeriodMs(row.filtered?.filter(({ keepsNewest }) => keepsNewest === undefined));
  return Math.min(ms, row.s3VersionsMs ?? ms, trashPeriodMs(row) ?? ms, row.removeAfterMs || ms);
}

type ClusterView = Pick<Replication, "catalog" | "propose">;

/** Keeps a command well below the size limit of a proposal. */
const periodsPerCommand = 256;

/** Has the kept periods (`catalog/folders/kept-periods.ts`) forgotten that apply to no entry any more. */
async function* forgetUnusedPeriods(cluster: ClusterView): AsyncGenerator<void, void> {
  for await (const rows of rangePages(cluster, keptPeriodsRange, 1))
    for (const clientId of rows.map(({ key }) => parseKeptPeriodsKey(key))) {
      const periods: KeptPeriod[] = [];
      for (const period of readKeptPeriods(cluster.catalog, clientId)) {
        if (!(yield* isUsed(cluster, clientId, period))) periods.push(period);
        if (periods.length === periodsPerCommand)
          await cluster.propose({ type: "forget-periods", clientId, periods: periods.splice(0) });
        yield;
      }
      if (periods.length > 0) await cluster.propose({ type: "forget-periods", clientId, periods });
    }
}

/**
 * Entries that become noncurrent later are too new for the period. An S3 version that is old enough may still join the
 * undo history, so the part of the history is ignored.
 */
async function* isUsed(cluster: ClusterView, clientId: ClientId, period: KeptPeriod): AsyncGenerator<void, boolean> {
  const versions = fileRange(clientId, noncurrentPrefixOf(period.prefix), undefined);
  for await (const rows of rangePages(cluster, versions, pageRows)) {
    if (rows.some((row) => endedBy(listedFile(clientId, row)) <= period.upTo)) return true;
    yield;
  }
  for await (const rows of rangePages(cluster, eventRange(clientId, period.prefix), pageRows)) {
    if (rows.some((row) => endedBy(eventOfRow(row)) <= period.upTo)) return true;
    yield;
  }
  return false;
}
