/**
 * The leader's job that applies folder lifecycle rules to current files: it changes their replica count, or removes
 * them once they are old enough. It also lowers the count of noncurrent versions. Each action is an ordinary conditional
 * edit or removal, so it is idempotent.
 *
 *   clients with rules ──► their folders with such rules ──► pages of files ──► edit, remove
 *
 * The job persists no state: the next leader finds the same work in the catalog. A client's files are scanned once an
 * hour, and a folder's also when its rules change. A count is not lowered before the folder's remote has the file, so a
 * folder with such files is also scanned again once the remotes have received more.
 */

import type { ClientId } from "../../base/ids.ts";
import type { FileCommand } from "../../catalog/commands/command-types.ts";
import { folderPages, foldersAlong, rulesIn, rulesOfClient } from "../../catalog/folders/read-folders.ts";
import { dueRuleAction, dueVersionCount, type RuleAction } from "../../catalog/folders/rule-actions.ts";
import { countReachesVersions } from "../../catalog/folders/version-counts.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import { isLocked } from "../../catalog/model/locks.ts";
import { noncurrentPrefixOf, originalName } from "../../catalog/model/names.ts";
import { contentTag, recordTag } from "../../catalog/model/preconditions.ts";
import { ageStartOf } from "../../catalog/model/record-updates.ts";
import type { CatalogReader, FileRecord, WallMs } from "../../catalog/model/types.ts";
import { presentNodes } from "../../catalog/placement/holders.ts";
import { placementMembers, storingMembers } from "../../catalog/placement/members.ts";
import { nodeReplicaCount } from "../../catalog/placement/remote-replica.ts";
import { maxReplicaCount } from "../../catalog/placement/replica-count.ts";
import { exemptLocked } from "../../catalog/remotes/opt-outs.ts";
import { readRemotes, readRemoteTotals, remoteByRule } from "../../catalog/remotes/read-remotes.ts";
import { clientRange, fileRange } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { clientOfRow, readClient, readLevel } from "../../catalog/tables/read-rows.ts";
import type { FolderRules, Rules } from "../../catalog/tables/rules.ts";
import type { AgeClock } from "../../consensus/cluster-clock.ts";
import type { Replication } from "../../consensus/types.ts";
import { proposeInBatches } from "../propose-batch.ts";
import { rankCandidates } from "../replica-ranking.ts";
import type { DiskFillOptions } from "./disk-fills.ts";
import { inSteps, type ScanStep } from "./in-steps.ts";
import { outermost, RuleChanges } from "./rule-changes.ts";
import { expireSurplusVersions } from "./surplus-versions.ts";

export interface LifecycleScannerOptions extends DiskFillOptions {
  readonly cluster: Pick<Replication, "catalog" | "changes" | "members" | "propose" | "totals">;
  readonly clock: AgeClock;
}

/** Rules are measured in days, so hourly scans suffice. Rule changes are checked often, since a user may be waiting. */
const fileScanIntervalMs = 3_600_000;
const ruleCheckIntervalMs = 10_000;

/** Each step makes the supervisor ask all other scans for work, so one step takes several small folders. */
const foldersPerStep = 32;
const smallFolderFiles = 8;

/** The pause before a scan for files that awaited their upload, as a multiple of the last scan's duration. */
const uploadPauseFactor = 10;

/** What the scans of a client's files have left to do. */
interface Scan {
  /** When the last scan of all folders began. */
  readonly atMs: number;
  readonly awaited: AwaitedUploads | undefined;
}

/** The folders in which files awaited their upload. */
interface AwaitedUploads {
  readonly folders: readonly string[];
  /** The remotes' state when the scan began. */
  readonly uploads: string;
  readonly notBeforeMs: number;
}

export class LifecycleScanner {
  readonly #options: LifecycleScannerOptions;
  readonly step: ScanStep;
  readonly #changes: RuleChanges;
  readonly #lastScans = new Map<ClientId, Scan>();

  constructor(options: LifecycleScannerOptions) {
    this.#options = options;
    this.#changes = new RuleChanges(options.cluster);
    this.step = inSteps({ pass: () => this.#runPass(), pause: { clock: options.clock, ms: ruleCheckIntervalMs } });
  }

  close(): void {
    this.#changes.close();
  }

  async *#runPass(): AsyncGenerator<void, void> {
    for await (const rows of rangePages(this.#options.cluster, clientRange(undefined))) {
      for (const { clientId, hasRules, folders } of rows.map(clientOfRow))
        if (hasRules === true || folders !== undefined) yield* this.#scanIfDue(clientId);
      yield;
    }
  }

  async *#scanIfDue(clientId: ClientId): AsyncGenerator<void, void> {
    const { clock, cluster } = this.#options;
    const nowMs = clock.monotonicMs();
    const lastScan = this.#lastScans.get(clientId);
    const recent = lastScan !== undefined && nowMs - lastScan.atMs < fileScanIntervalMs ? lastScan : undefined;
    const awaited = recent?.awaited;
    const hasArrived =
      awaited !== undefined && nowMs >= awaited.notBeforeMs && awaited.uploads !== this.#uploadsFingerprint();
    const due = recent === undefined ? [""] : hasArrived ? awaited.folders : [];
    const prefixes = outermost([...this.#changes.take(clientId), ...due]);
    if (prefixes.length === 0) return;
    // If this scan fails, the next one covers all folders.
    this.#lastScans.delete(clientId);
    const pending = hasArrived ? undefined : awaited;
    const uploads = pending?.uploads ?? this.#uploadsFingerprint();
    const waiting = new Set(pending?.folders);
    const folders = yield* findFolders(cluster.catalog, clientId, prefixes);
    for (const [at, { folder, prefix }] of prefixesToScan(cluster.catalog, folders).entries()) {
      if (yield* this.#scanPrefix(clientId, prefix)) waiting.add(folder);
      if ((at + 1) % foldersPerStep === 0) yield;
    }
    const notBeforeMs = pending?.notBeforeMs ?? nowMs + (clock.monotonicMs() - nowMs) * uploadPauseFactor;
    for (const folder of folders.versions) {
      const rules = rulesIn(await foldersAlong(cluster.catalog, clientId, [folder]));
      yield* expireSurplusVersions(cluster, { clientId, folder, rules, nowMs: clock.wallMs() });
    }
    this.#lastScans.set(clientId, {
      atMs: recent?.atMs ?? nowMs,
      awaited: waiting.size > 0 ? { folders: [...waiting], uploads, notBeforeMs } : undefined,
    });
  }

  #uploadsFingerprint(): string {
    const { catalog } = this.#options.cluster;
    return readRemotes(catalog)
      .map(({ id, state }) => `${id} ${state} ${readRemoteTotals(catalog, id).presentFiles}`)
      .join();
  }

  /** Returns whether a file's count can be lowered only after its upload to a remote. */
  async *#scanPrefix(clientId: ClientId, prefix: string): AsyncGenerator<void, boolean> {
    const { clock, cluster } = this.#options;
    let isWaiting = false;
    for await (const rows of rangePages(cluster, fileRange(clientId, prefix, undefined))) {
      const client = readClient(cluster.catalog, clientId);
      const nowMs = clock.wallMs();
      const commands = rows.flatMap((row) => {
        const file = listedFile(clientId, row);
        const rules = rulesOfClient(cluster.catalog, client, originalName(file.name) ?? file.name);
        const remote = remoteByRule(cluster.catalog, exemptLocked(cluster.catalog, file, rules));
        const work = dueAction(cluster.catalog, rules, file, nowMs, maxReplicaCount(cluster.members(), remote));
        const isLowered = work?.type === "recount" && work.replicas < file.replicas;
        if (!isLowered || remote === undefined || (file.remote?.id === remote && file.remote.state === "present"))
          return (work && this.#commandFor(file, work, nowMs)) ?? [];
        isWaiting = true;
        return [];
      });
      yield* proposeInBatches(cluster, commands);
      if (rows.length >= smallFolderFiles) yield;
    }
    return isWaiting;
  }

  /** Returns undefined if there is nothing to do, or the action must wait for free space or for a lock to expire. */
  #commandFor(file: FileRecord, work: RuleAction, at: WallMs): FileCommand | undefined {
    const { cluster } = this.#options;
    const { clientId, name, version } = file;
    const ifMatchTag = (tag: string) => ({ ifMatch: { type: "tags", tags: [tag] }, ifNoneMatch: undefined }) as const;
    if (work.type === "keep") return undefined;
    if (work.type === "remove") {
      const preconditions = ifMatchTag(contentTag(file));
      return { type: "remove", clientId, name, preconditions, at, agesFrom: ageStartOf(file) };
    }
    if (work.replicas < file.replicas && isLocked(file, at)) return undefined;
    const capacity = { ...this.#options, totals: cluster.totals() };
    const { fit } = rankCandidates(file, placementMembers(cluster.members()), capacity);
    const { replicas } = work;
    const onNodes = Math.min(
      nodeReplicaCount({ replicas, remote: file.remote }),
      storingMembers(cluster.members()).length,
    );
    if (onNodes - nodeReplicaCount(file) > fit.length) return undefined;
    // When the count is lowered, prefer to keep the replicas on live nodes.
    const liveHolders = presentNodes(file.holders).filter((node) => this.#options.gossipOf(node)?.alive === true);
    const changes = { replicas, contentType: undefined, ranking: [...fit, ...liveHolders], isByRule: true } as const;
    return { type: "edit", clientId, name, preconditions: ifMatchTag(recordTag(version)), at, ...changes };
  }
}

/** Versions come last, so that a file which is deleted during the scan is found in one place or the other. */
function prefixesToScan(catalog: CatalogReader, { files, counts }: Record<"files" | "counts", readonly string[]>) {
  const counted = hasFeature(readLevel(catalog), "versionCounts") ? counts : [];
  return [
    ...files.map((folder) => ({ folder, prefix: folder })),
    ...counted.map((folder) => ({ folder, prefix: noncurrentPrefixOf(folder) })),
  ];
}

function dueAction(
  catalog: CatalogReader,
  rules: Rules,
  file: FileRecord,
  nowMs: WallMs,
  maxReplicas: number,
): RuleAction | undefined {
  const name = originalName(file.name);
  if (name === undefined) return dueRuleAction(rules, file, { nowMs, maxReplicas });
  const replicas = dueVersionCount(rules, file, maxReplicas);
  return replicas && countReachesVersions(catalog, file.clientId, name) ? { type: "recount", replicas } : undefined;
}

function actsOnFiles({ replicas, later, removeAfterMs, filtered = [] }: FolderRules): boolean {
  return (replicas ?? later ?? removeAfterMs) !== undefined || filtered.some(({ deletes }) => deletes === "files");
}

function countsVersions({ filtered = [] }: FolderRules): boolean {
  return filtered.some(({ keepsNewest }) => keepsNewest !== undefined);
}

/** The outermost parts of the prefixes whose rules need each scan. Scanning them covers the nested folders. */
async function* findFolders(
  catalog: CatalogReader,
  clientId: ClientId,
  prefixes: readonly string[],
): AsyncGenerator<void, Readonly<Record<"files" | "counts" | "versions", readonly string[]>>> {
  const [files, counts, versions]: [string[], string[], string[]] = [[], [], []];
  let pages = 0;
  for (const prefix of prefixes)
    for await (const rows of folderPages(catalog, clientId, [prefix])) {
      for (const rules of rulesIn(rows)) {
        const part = rules.folder.length < prefix.length ? prefix : rules.folder;
        if (actsOnFiles(rules)) files.push(part);
        if (rules.replicas !== undefined) counts.push(part);
        if (countsVersions(rules)) versions.push(part);
      }
      if (++pages % foldersPerStep === 0) yield;
    }
  return { files: outermost(files), counts: outermost(counts), versions: outermost(versions) };
}
