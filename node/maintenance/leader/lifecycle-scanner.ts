/**
 * The leader's job that applies folder lifecycle rules to current files: it changes their replica count, or removes
 * them once they are old enough. Each action is an ordinary conditional edit or removal, so it is idempotent.
 *
 *   clients with rules ──► their folders with such rules ──► pages of files ──► edit, remove
 *
 * The job persists no state: the next leader finds the same work in the catalog. After a scan, a client's files are not
 * scanned again for an hour unless its rules change. A count is not lowered before the folder's remote has the file, so
 * a client with such files is also scanned again once the remotes have received more.
 */

import type { ClientId, Sha256 } from "../../base/ids.ts";
import type { FileCommand } from "../../catalog/commands/command-types.ts";
import { rulesOfClient } from "../../catalog/folders/read-folders.ts";
import { dueRuleAction, type RuleAction } from "../../catalog/folders/rule-actions.ts";
import { isLocked } from "../../catalog/model/locks.ts";
import { contentTag, recordTag } from "../../catalog/model/preconditions.ts";
import { ageStartOf } from "../../catalog/model/record-updates.ts";
import type { FileRecord, WallMs } from "../../catalog/model/types.ts";
import { presentNodes } from "../../catalog/placement/holders.ts";
import { placementMembers, storingMembers } from "../../catalog/placement/members.ts";
import { nodeReplicaCount } from "../../catalog/placement/remote-replica.ts";
import { maxReplicaCount } from "../../catalog/placement/replica-count.ts";
import { exemptLocked } from "../../catalog/remotes/opt-outs.ts";
import { readRemotes, readRemoteTotals, remoteByRule } from "../../catalog/remotes/read-remotes.ts";
import { clientRange, fileRange } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { clientOfRow, readClient } from "../../catalog/tables/read-rows.ts";
import type { FolderRules } from "../../catalog/tables/rules.ts";
import type { AgeClock } from "../../consensus/cluster-clock.ts";
import type { Replication } from "../../consensus/types.ts";
import { proposeInBatches } from "../propose-batch.ts";
import { rankCandidates } from "../replica-ranking.ts";
import type { DiskFillOptions } from "./disk-fills.ts";
import { inSteps, type ScanStep } from "./in-steps.ts";
import { RulesCache } from "./rules-cache.ts";
import { expireSurplusVersions } from "./surplus-versions.ts";

export interface LifecycleScannerOptions extends DiskFillOptions {
  readonly cluster: Pick<Replication, "catalog" | "members" | "propose" | "totals">;
  readonly clock: AgeClock;
}

/** Rules are measured in days, so hourly scans suffice. Rule changes are checked often, since a user may be waiting. */
const fileScanIntervalMs = 3_600_000;
const ruleCheckIntervalMs = 10_000;

/** The pause before a scan for files that awaited their upload, as a multiple of the last scan's duration. */
const uploadPauseFactor = 10;

/** The last scan of a client's files. */
interface Scan {
  /** The fingerprint of the rules used. */
  readonly rules: Sha256;
  readonly atMs: number;
  /** Set if files awaited their upload: the remotes' state when the scan began, and the earliest time for the next. */
  readonly awaited?: { readonly uploads: string; readonly notBeforeMs: number } | undefined;
}

export class LifecycleScanner {
  readonly #options: LifecycleScannerOptions;
  readonly step: ScanStep;
  readonly #rules = new RulesCache();
  readonly #lastScans = new Map<ClientId, Scan>();

  constructor(options: LifecycleScannerOptions) {
    this.#options = options;
    this.step = inSteps({ pass: () => this.#runPass(), pause: { clock: options.clock, ms: ruleCheckIntervalMs } });
  }

  async *#runPass(): AsyncGenerator<void, void> {
    const { clock } = this.#options;
    const { catalog } = this.#options.cluster;
    for await (const rows of rangePages(this.#options.cluster, clientRange(undefined))) {
      for (const client of rows.map(clientOfRow)) {
        if (client.hasRules !== true && client.folders === undefined) continue;
        const { clientId } = client;
        const { all, fingerprint } = await this.#rules.of(catalog, client);
        const lastScan = this.#lastScans.get(clientId);
        const nowMs = clock.monotonicMs();
        if (lastScan?.rules === fingerprint && !this.#isDueAgain(lastScan, nowMs)) continue;
        const uploads = this.#uploadsFingerprint();
        let isWaiting = false;
        for (const folder of foldersToScan(all, actsOnFiles))
          if (yield* this.#scanFolder(clientId, folder)) isWaiting = true;
        const notBeforeMs = nowMs + (clock.monotonicMs() - nowMs) * uploadPauseFactor;
        for (const folder of foldersToScan(all, countsVersions))
          yield* expireSurplusVersions(this.#options.cluster, { clientId, folder, rules: all, nowMs: clock.wallMs() });
        this.#lastScans.set(clientId, {
          rules: fingerprint,
          atMs: nowMs,
          awaited: isWaiting ? { uploads, notBeforeMs } : undefined,
        });
      }
      yield;
    }
  }

  #isDueAgain({ atMs, awaited }: Scan, nowMs: number): boolean {
    if (nowMs - atMs >= fileScanIntervalMs) return true;
    return awaited !== undefined && nowMs >= awaited.notBeforeMs && awaited.uploads !== this.#uploadsFingerprint();
  }

  #uploadsFingerprint(): string {
    const { catalog } = this.#options.cluster;
    return readRemotes(catalog)
      .map(({ id, state }) => `${id} ${state} ${readRemoteTotals(catalog, id).presentFiles}`)
      .join();
  }

  /** Returns whether a file's count can be lowered only after its upload to a remote. */
  async *#scanFolder(clientId: ClientId, folder: string): AsyncGenerator<void, boolean> {
    const { clock, cluster } = this.#options;
    let isWaiting = false;
    for await (const rows of rangePages(cluster, fileRange(clientId, folder, undefined))) {
      const client = readClient(cluster.catalog, clientId);
      const nowMs = clock.wallMs();
      const commands = rows.flatMap((row) => {
        const file = listedFile(clientId, row);
        const rules = rulesOfClient(cluster.catalog, client, file.name);
        const remote = remoteByRule(cluster.catalog, exemptLocked(cluster.catalog, file, rules));
        const work = dueRuleAction(rules, file, { nowMs, maxReplicas: maxReplicaCount(cluster.members(), remote) });
        const isLowered = work?.type === "recount" && work.replicas < file.replicas;
        if (!isLowered || remote === undefined || (file.remote?.id === remote && file.remote.state === "present"))
          return (work && this.#commandFor(file, work, nowMs)) ?? [];
        isWaiting = true;
        return [];
      });
      yield* proposeInBatches(cluster, commands);
      yield;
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

function actsOnFiles({ replicas, later, removeAfterMs, filtered = [] }: FolderRules): boolean {
  return (replicas ?? later ?? removeAfterMs) !== undefined || filtered.some(({ deletes }) => deletes === "files");
}

function countsVersions({ filtered = [] }: FolderRules): boolean {
  return filtered.some(({ keepsNewest }) => keepsNewest !== undefined);
}

/** The outermost folders whose rules need the scan. Scanning them covers the nested folders. */
function foldersToScan(rules: readonly FolderRules[], needsScan: (row: FolderRules) => boolean): readonly string[] {
  const folders: string[] = [];
  // The rules are sorted by folder, so subfolders directly follow their parent.
  for (const { folder } of rules.filter(needsScan)) {
    const last = folders.at(-1);
    if (last === undefined || !folder.startsWith(last)) folders.push(folder);
  }
  return folders;
}
