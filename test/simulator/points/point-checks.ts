/** Compares the points in the bucket and in the catalog with the model, and with what the history promises. */

import { isDeepStrictEqual } from "node:util";
import type { RemoteBackup, RemoteRecord } from "../../../node/catalog/model/remote-types.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { readCountedBackup, scopeOf } from "../../../node/catalog/remotes/backup-contents.ts";
import { isFinished, isPoint } from "../../../node/catalog/remotes/backups.ts";
import { readRemotes } from "../../../node/catalog/remotes/read-remotes.ts";
import type { Replication } from "../../../node/consensus/types.ts";
import { type BackupCover, backupKey, readBackupObject } from "../../../node/remote/backups/backup-object.ts";
import { copiesOf } from "../../../node/remote/backups/runs.ts";
import { backupsPrefix, dataKey } from "../../../node/remote/layout.ts";
import type { TestCatalog } from "../../catalog/support/fixture.ts";
import { allFiles } from "../../catalog/support/invariant-checker.ts";
import { assertCheck } from "../checkers/violation.ts";
import { leaderOf } from "../faults/processes.ts";
import { isCollectable, type SimulatedBucket } from "../remote/simulated-bucket.ts";
import { effects, type RemoteRequest } from "../remote/simulated-store.ts";
import type { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import { type FileHistory, type Files, leftOut } from "./file-history.ts";
import type { PointReads } from "./point-reads.ts";
import { type OperatorSecrets, type RestoredPoint, restoreCatalog, restorePoint } from "./restore-point.ts";
import { dayMs, hourMs, type WallClock } from "./wall-clock.ts";

export interface BackedUpStore {
  readonly world: World;
  readonly bucket: SimulatedBucket;
  readonly clock: WallClock;
  readonly history: FileHistory;
  readonly reads: PointReads;
  readonly secrets: OperatorSecrets;
  readonly historyMs: number;
}

export interface Run extends BackedUpStore {
  readonly random: SeededRandom;
  readonly points: PointChecks;
}

/** What the restore of a backup has found. */
interface Findings {
  /** The number of files in the store, and in each client and bucket. A partial backup is not counted. */
  readonly counts?: ReadonlyMap<string, number>;
  /** Undefined for a partial backup. */
  readonly files?: Files;
  /** The files that have a place on the remote. */
  readonly records: readonly FileRecord[];
  /** The last log entry in its snapshot. */
  readonly index: number;
  /** Its cover, its runs, and the objects that its files point into. */
  readonly neededKeys: readonly string[];
}

const never = new AbortController().signal;

export class PointChecks {
  /** Objects that arrived after their deletion, and uploads that began after their retry. Only a prune removes those. */
  readonly strays = new Set<string>();
  readonly #store: BackedUpStore;
  /** Every point that the catalog has listed at some time. */
  readonly #made = new Map<string, RemoteBackup>();
  readonly #findings = new Map<string, Findings>();
  #seenCovers = new WeakSet<Buffer>();

  constructor(store: BackedUpStore) {
    this.#store = store;
    const lastBegins = new Map<string, RemoteRequest>();
    store.world.watchRequest = (request) => {
      const { bucket, verb, keys } = request;
      const [key = ""] = keys;
      if (verb === "begin") lastBegins.set(key, request);
      return () => {
        const isLate = bucket.isLate(key) || (verb === "begin" && lastBegins.get(key) !== request);
        if (effects[verb] === "write" && isLate) this.strays.add(key);
      };
    };
  }

  get listed(): readonly RemoteBackup[] {
    return this.#record.backups.filter(isFinished).filter(isPoint);
  }

  /** Thinned or not. */
  get lastWithoutGaps(): RemoteBackup | undefined {
    return [...this.#made.values()].findLast(({ id }) => this.gapsOf(id) === 0);
  }

  /** The files of every backup so far, thinned or not. */
  get allRecords(): readonly FileRecord[] {
    return [...this.#findings.values()].flatMap(({ records }) => records);
  }

  recordsOf(id: string): readonly FileRecord[] {
    return this.#findings.get(id)?.records ?? [];
  }

  /** Empty until `verifyNew` has restored the point. */
  filesOf(id: string): Files {
    return this.#findings.get(id)?.files ?? new Map();
  }

  /** How many files the point names as lacking. */
  gapsOf(id: string): number {
    return [...this.filesOf(id).values()].filter((sum) => sum === leftOut).length;
  }

  get #record(): RemoteRecord {
    const [record] = this.#store.world.checks.remotes.records;
    assertCheck("PointsKept", record !== undefined, () => "the remote is gone");
    return record;
  }

  /** Restores the points that have appeared since the last call. Takes no virtual time. */
  async verifyNew(): Promise<void> {
    const { bucket, secrets, reads } = this.#store;
    for (const [key, bytes] of bucket.memory.objects) {
      if (!key.startsWith(backupsPrefix) || this.#seenCovers.has(bytes) || this.strays.has(key)) continue;
      this.#seenCovers.add(bytes);
      const [store, id] = [bucket.frozen(), key.slice(backupsPrefix.length)];
      const cover = await readBackupObject({ store, keys: [secrets.recoveryKey], id }, never, async (read) => read);
      if (isPoint(cover)) this.#compare(id, cover, await restorePoint(store, secrets, id));
      else {
        const { catalog } = await restoreCatalog(store, secrets, id);
        this.#findings.set(id, findingsOf(id, cover, catalog));
      }
    }
    this.#verifyListed();
    this.#verifyCounts();
    for (const { id, at } of this.#promised(0))
      assertCheck("PointsKept", bucket.memory.objects.has(backupKey(id)), () => {
        return `point ${id} of ${new Date(at).toISOString()} ended an hour or a day of the history, but is gone`;
      });
    for (const id of reads.held)
      assertCheck("ReadPointsStay", bucket.memory.objects.has(backupKey(id)), () => {
        return `point ${id} was read less than a day ago, but is gone`;
      });
  }

  /** Restores every point again, because collection and repacking have gone on since. */
  verifyAll(): Promise<void> {
    this.#seenCovers = new WeakSet();
    return this.verifyNew();
  }

  /** What a store at rest must get rid of: backups beyond the history, and objects that nothing needs. */
  surplus(): readonly string[] {
    const { world, bucket, clock, historyMs, reads } = this.#store;
    const { objects, uploads } = bucket.memory;
    const { backups, settings } = this.#record;
    const oldest = this.listed.find(({ summary }) => summary?.files !== 0);
    const wanted = [
      ...this.#promised(1),
      ...this.#promised(1, ({ id }) => this.gapsOf(id) === 0),
      ...this.#standIns(),
      ...this.listed.filter(({ id }) => reads.mayBeHeld.includes(id)),
      ...this.listed.slice(-settings.keepBackups),
      ...(oldest !== undefined && clock.nowMs - oldest.at <= historyMs ? [oldest] : []),
    ].filter(({ id }) => objects.has(backupKey(id)));
    const { remotes } = world.checks;
    const needed = new Set(wanted.flatMap(({ id }) => this.#findings.get(id)?.neededKeys ?? []));
    // A span also covers a late upload, and an object that died between a backup's begin and its snapshot.
    const isInSpan = (key: string) =>
      wanted.some(({ id }) => remotes.spans.keepsBlobs(key, id, this.#findings.get(id)?.index ?? 0));
    return [
      ...backups.map(({ id }) => backupKey(id)),
      ...objects.keys().filter((key) => !isInSpan(key)),
      ...uploads.values().map(({ key }) => key),
    ].filter((key) => isCollectable(key) && !needed.has(key) && remotes.filesIn(key).length === 0);
  }

  #leaderCatalog(): Replication["catalog"] | undefined {
    const { world } = this.#store;
    const leader = leaderOf(world);
    const { catalog }: Partial<Pick<Replication, "catalog" | "raft">> =
      (leader && world.hosts.apis.get(leader.id)?.options.replication) ?? {};
    return catalog;
  }

  /** The newest point before each full hour of the last day and each midnight of the period, and `extra` earlier ones. */
  #promised(extra: number, isEligible = (_: RemoteBackup) => true): readonly RemoteBackup[] {
    const { clock, historyMs } = this.#store;
    const made = [...this.#made.values()].filter(isEligible).sort((one, other) => one.index - other.index);
    const boundaries = (stepMs: number, periodMs: number) =>
      Array.from(
        { length: periodMs / stepMs + extra },
        (_, back) => (Math.floor(clock.nowMs / stepMs) - back) * stepMs,
      );
    return [...boundaries(hourMs, dayMs), ...boundaries(dayMs, historyMs)].flatMap(
      (boundary) => made.findLast(({ at }) => at < boundary) ?? [],
    );
  }

  /** The last partial backup of each hour and day of the history that has no point. */
  #standIns(): readonly RemoteBackup[] {
    const { clock, historyMs } = this.#store;
    const finished = this.#record.backups.filter(isFinished);
    const inSteps = (stepMs: number, periodMs: number) =>
      [...Map.groupBy(finished, ({ at }) => Math.floor(at / stepMs)).values()].flatMap((inStep, position, steps) => {
        // A backup stands for the time until the next one.
        const untilMs = steps[position + 1]?.[0]?.at ?? clock.nowMs;
        return inStep.some(isPoint) || untilMs < clock.nowMs - periodMs - stepMs ? [] : inStep.slice(-1);
      });
    return [...inSteps(hourMs, dayMs), ...inSteps(dayMs, historyMs)];
  }

  #compare(id: string, cover: BackupCover, { catalog, files }: RestoredPoint): void {
    const { history, world, secrets } = this.#store;
    const { summary, runs = [] } = cover;
    history.verify(`point ${id} at entry ${cover.index}`, files, cover);
    const saved = allFiles(catalog).filter(({ name }) => files.get(name) !== leftOut);
    const gaps = files.size - saved.length;
    assertCheck("PointsCounted", summary?.files === saved.length && summary.missingFiles === gaps, () => {
      return `point ${id} has ${files.size} files, but its cover says ${JSON.stringify(summary)}`;
    });
    const counts = new Map<string, number>();
    for (const { clientId, name } of saved)
      for (const scope of [scopeOf(), scopeOf(clientId), scopeOf(clientId, name.slice(0, name.indexOf("/") + 1))])
        counts.set(scope, (counts.get(scope) ?? 0) + 1);
    this.#findings.set(id, { ...findingsOf(id, cover, catalog), counts, files });
    world.coverage.count(secrets.encryptionKeys.length > 0 ? "encrypted points restored" : "plain points restored");
    if (runs.length > 1) world.coverage.count("points restored from several runs");
  }

  #verifyListed(): void {
    const { bucket } = this.#store;
    for (const point of this.listed) {
      const { id, summary } = point;
      this.#made.set(id, point);
      // A point leaves the bucket before it leaves the catalog.
      if (bucket.isLate(backupKey(id))) continue;
      const counts = this.#findings.get(id)?.counts;
      assertCheck("PointsRestore", counts !== undefined, () => `the listed point ${id} is no point on the remote`);
      assertCheck(
        "PointsCounted",
        summary?.files === (counts.get(scopeOf()) ?? 0) && summary.missingFiles === this.gapsOf(id),
        () => {
          return `point ${id} has ${counts.get(scopeOf())} files, but the catalog says ${JSON.stringify(summary)}`;
        },
      );
    }
  }

  #verifyCounts(): void {
    const { world } = this.#store;
    const catalog = this.#leaderCatalog();
    const [record] = catalog === undefined ? [] : readRemotes(catalog);
    const counted = catalog && record && readCountedBackup(catalog, record);
    if (typeof counted !== "object" || !isPoint(counted.backup)) return;
    const { backupId, scopes } = counted.contents;
    const saved = new Map(scopes.flatMap(({ scope, saved }) => saved.map(({ files }) => [scope, files] as const)));
    const { waiting = 0 } = scopes.find(({ scope }) => scope === scopeOf()) ?? {};
    const lacksFiles =
      waiting !== this.gapsOf(backupId) ||
      scopes.some((each) => each.excluded || each.waiting > waiting || each.damaged || each.missingVersions);
    const recount = this.#findings.get(backupId)?.counts;
    assertCheck("PointsCounted", !lacksFiles && isDeepStrictEqual(saved, recount), () => {
      return `point ${backupId} has ${[...(recount ?? [])].join(" ")}, but is counted as ${JSON.stringify(scopes)}`;
    });
    world.coverage.count("counts of points compared");
  }
}

export function findingsOf(id: string, { index, runs = [] }: BackupCover, catalog: TestCatalog): Findings {
  const records = allFiles(catalog).filter(({ remote }) => remote?.location !== undefined);
  const ofFiles = records.flatMap(({ remote }) => remote?.location?.objectId ?? []);
  const objectIds = [...ofFiles, ...runs.flatMap((run) => copiesOf(run.id))];
  return { index, records, neededKeys: [backupKey(id), ...objectIds.map(dataKey)] };
}
