/**
 * Counts the files in the cluster that are under-replicated, at risk, unreadable or lost, either now or if certain
 * nodes or remotes were to go down.
 */

import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { sleep } from "../../base/flow/abort.ts";
import type { Job, Jobs } from "../../base/flow/job.ts";
import type { NodeId } from "../../base/ids.ts";
import { stayingMembers, storingMembers } from "../../catalog/placement/members.ts";
import { hasRemoteReplica } from "../../catalog/placement/remote-replica.ts";
import { countFilesToRaise, dueReplicaCount } from "../../catalog/placement/replica-count.ts";
import type { Gossip, Replication } from "../../consensus/types.ts";
import {
  type FileCondition,
  fileConditionOf,
  type HolderId,
  isLeftover,
  presentHolders,
  type Reachability,
  reachabilityOf,
  reachabilityOfRemote,
} from "./file-state.ts";
import { type KeyView, keysWithout } from "./key-state.ts";
import { machineLayoutOf } from "./machine-layout.ts";
import { type Placement, PlacementCounts, type PlacementCountsOptions, type UploadCounts } from "./placement-counts.ts";
import type { RemoteView } from "./remote-state.ts";

/** Numbers of unhealthy files. The categories overlap. The parts of an unfinished upload are no files. */
export interface FilesAtRisk {
  /** Files that are not safe. */
  readonly short: number;
  /** Files that have all their replicas, but on too few machines. */
  readonly colocated: number;
  /** Files that should have several replicas and have exactly one reachable. */
  readonly atRisk: number;
  /** Files with no reachable replica, or that no running node can decrypt. */
  readonly unreadable: number;
  /** Unreadable files of which no node is known to have a replica, or whose key was given up. */
  readonly lost: number;
}

/** What cannot be read for other reasons than the replicas of a file. */
export interface UnreadableCounts {
  /** The files in the condition `key-away`, and in `key-gone`. `FilesAtRisk` includes both. */
  readonly keyAway: number;
  readonly keyGone: number;
  /** The leftovers (`isLeftover`), which `FilesAtRisk` omits. */
  readonly versions: number;
  readonly uploadFiles: number;
}

/** Files, and the sum of their sizes. */
export interface FilesAtStake {
  readonly files: number;
  readonly bytes: number;
}

export interface RiskCounterOptions extends PlacementCountsOptions {
  readonly cluster: PlacementCountsOptions["cluster"] & Pick<Replication, "members" | "totals">;
  readonly isSilent: Gossip["isSilent"];
  readonly remotes: () => readonly RemoteView[];
  readonly keys: () => readonly KeyView[];
  readonly clock: Clock;
  readonly jobs: Jobs;
}

/** How long a request waits for the initial count, which takes longer than this with millions of files. */
const firstCountTimeoutMs = 500;
export const noFilesAtRisk: FilesAtRisk = { short: 0, colocated: 0, atRisk: 0, unreadable: 0, lost: 0 };

/**
 * The results come from `PlacementCounts`, which is built on first use and kept up to date from then on. The catalog's
 * totals stand in for it while it is being built, and whenever they give the same result.
 */
export class RiskCounter {
  readonly #options: RiskCounterOptions;
  readonly #placements: PlacementCounts;
  readonly #job: Job;

  constructor(options: RiskCounterOptions) {
    this.#options = options;
    this.#placements = new PlacementCounts(options);
    const step = (signal: AbortSignal) => this.#placements.start(signal);
    this.#job = options.jobs.add({ name: "risk-count", step });
  }

  /** The current counts. `isExact` is true if the totals suffice, or the initial count has finished. */
  read(): FilesAtRisk & { readonly isExact: boolean } {
    this.#startCounting();
    const { cluster } = this.#options;
    const [members, totals] = [cluster.members(), cluster.totals()];
    const unreachable = this.#unreachableHolders();
    const toRaise = countFilesToRaise(totals, members);
    const hasRemotes = this.#options.remotes().length > 0;
    // The totals know neither the key of a file, nor whether a lost file belongs to an upload.
    const isAllReadable = totals.none === 0 && this.#options.keys().every(({ openedBy }) => openedBy.length > 0);
    const doTotalsSuffice =
      isAllReadable &&
      !hasRemotes &&
      unreachable.size === 0 &&
      !machineLayoutOf(members).allowsColocation &&
      toRaise === 0;
    // The totals count the parts of uploads among the short files.
    const placements = doTotalsSuffice && totals.short === 0 ? undefined : this.#placements.all;
    if (placements !== undefined) return { ...countAtRisk(this.#judge(placements)), isExact: true };
    const { single, none } = totals;
    const short = Math.max(totals.short, toRaise);
    return { short, colocated: 0, atRisk: single, unreadable: none, lost: none, isExact: doTotalsSuffice };
  }

  /** All 0 until the initial count has finished. */
  unreadable(): UnreadableCounts {
    const counts = { keyAway: 0, keyGone: 0, versions: 0, uploadFiles: 0 };
    for (const { kind, condition, files } of this.#judge(this.#placements.all ?? [])) {
      if (isLeftover(kind, condition)) counts[kind === "upload" ? "uploadFiles" : "versions"] += files;
      else if (condition === "key-away") counts.keyAway += files;
      else if (condition === "key-gone") counts.keyGone += files;
    }
    return counts;
  }

  /**
   * For each failure domain, the files that have a replica in it and no readable replica outside it, or that only its
   * nodes can decrypt. Domains without such files are omitted. Undefined until the initial count has finished.
   */
  filesAtStake(domainOf: (holder: HolderId) => string): ReadonlyMap<string, FilesAtStake> | undefined {
    this.#startCounting();
    const placements = this.#placements.all;
    if (placements === undefined) return undefined;
    const unreachable = this.#unreachableHolders();
    const keys = this.#options.keys();
    const byDomain = new Map<string, FilesAtStake>();
    for (const { files, bytes, ...placement } of placements) {
      if (placement.kind === "upload") continue;
      const holders = presentHolders(placement);
      const readable = holders.filter((holder) => !unreachable.has(holder));
      const candidates =
        readable.length > 0 ? readable : holders.filter((holder) => unreachable.get(holder) !== "gone");
      const domains = new Set(candidates.map(domainOf));
      if (readable.length > 0 && domains.size > 1) domains.clear();
      const [withKey, ...othersWithKey] = new Set(
        keys.find(({ id }) => id === placement.keyId)?.openedBy.map(domainOf),
      );
      if (candidates.length > 0 && withKey !== undefined && othersWithKey.length === 0) domains.add(withKey);
      for (const domain of domains) {
        const sum = byDomain.get(domain) ?? { files: 0, bytes: 0 };
        byDomain.set(domain, { files: sum.files + files, bytes: sum.bytes + bytes });
      }
    }
    return byDomain;
  }

  /** Undefined until the initial count has finished. */
  uploads(): UploadCounts | undefined {
    this.#startCounting();
    return this.#placements.uploads;
  }

  /** 0 until the initial count has finished. */
  folderMarkers(): number {
    return this.#placements.folderMarkers;
  }

  /** The counts if `holders` were also unreachable. Waits for the initial count. @throws {DepositoError} `no-quorum` */
  async assumingDown(holders: ReadonlySet<HolderId>, { withUploads = false } = {}): Promise<FilesAtRisk> {
    return countAtRisk(this.#judge(await this.#counted(), holders), withUploads);
  }

  /**
   * How many files lose a place for a replica if `nodes` are removed, and then want more replicas than the other
   * members can hold. Waits for the initial count. @throws {DepositoError} `no-quorum`
   */
  async shortWithout(nodes: readonly NodeId[]): Promise<number> {
    const placements = await this.#counted();
    const before = stayingMembers(this.#options.cluster.members());
    const after = before.filter(({ id }) => !nodes.includes(id));
    const storing = new Set(storingMembers(before).map(({ id }) => id));
    let files = 0;
    for (const placement of placements) {
      const holders = presentHolders(placement);
      if (placement.kind === "upload" || holders.length === 0) continue;
      // A draining node keeps a replica that no other node can take.
      const isPlace = (node: NodeId) => storing.has(node) || holders.includes(node);
      const places = after.filter(({ id }) => isPlace(id)).length + Number(hasRemoteReplica(placement));
      if (nodes.some(isPlace) && dueReplicaCount(placement, after) > places) files += placement.files;
    }
    return files;
  }

  async #counted(): Promise<readonly Placement[]> {
    this.#startCounting();
    await this.#job.stepEnded;
    const placements = this.#placements.all;
    if (placements === undefined)
      throw new DepositoError(
        "no-quorum",
        "cannot count the files while this node is stopping or its catalog is unavailable; retry the request",
      );
    return placements;
  }

  /** Resolves once the initial count has finished, or after `firstCountTimeoutMs`. */
  async waitUntilExact(): Promise<void> {
    this.#startCounting();
    if (!this.#job.isStepping) return;
    const ended = new AbortController();
    void this.#job.stepEnded.then(() => ended.abort());
    await sleep(this.#options.clock, firstCountTimeoutMs, ended.signal);
  }

  /** Resolves when counting has stopped. */
  close(): Promise<void> {
    return this.#job.close();
  }

  /** The condition of each placement if `down` were unreachable too. */
  #judge(placements: readonly Placement[], down: ReadonlySet<HolderId> = new Set()): readonly JudgedFiles[] {
    const members = this.#options.cluster.members();
    const keys = keysWithout(this.#options.keys(), down);
    const unreachable = this.#unreachableHolders();
    const reachability = (holder: HolderId) => unreachable.get(holder) ?? (down.has(holder) ? "away" : "here");
    return placements.map((placement) => {
      const { kind, files, keyId } = placement;
      const key = keys.find(({ id }) => id === keyId);
      return { kind, files, condition: fileConditionOf(placement, reachability, members, key) };
    });
  }

  /** The nodes that hold replicas and are not reachable now, and the remotes that are not. */
  #unreachableHolders(): ReadonlyMap<HolderId, Reachability> {
    const { cluster, isSilent, remotes } = this.#options;
    const { nodes } = cluster.totals();
    const members = cluster.members();
    const storing = members.filter(({ id }) => (nodes.get(id)?.present ?? 0) > 0);
    const reachabilities: (readonly [HolderId, Reachability])[] = [
      ...storing.map(({ id }) => [id, reachabilityOf({ members, isSilent }, id)] as const),
      ...remotes().map((remote) => [remote.record.id, reachabilityOfRemote(remote)] as const),
    ];
    return new Map(reachabilities.filter(([, reachability]) => reachability !== "here"));
  }

  #startCounting(): void {
    if (!this.#job.isStepping && !this.#placements.isComplete) this.#job.wake();
  }
}

interface JudgedFiles extends Pick<Placement, "kind" | "files"> {
  readonly condition: FileCondition;
}

function countAtRisk(judged: readonly JudgedFiles[], withUploads = false): FilesAtRisk {
  let total = noFilesAtRisk;
  for (const { kind, condition, files } of judged)
    if ((withUploads || kind !== "upload") && !isLeftover(kind, condition))
      total = addRisk(total, riskByCondition[condition], files);
  return total;
}

/** What one file in each condition contributes to the counts. */
export const riskByCondition: Readonly<Record<FileCondition, FilesAtRisk>> = {
  safe: noFilesAtRisk,
  colocated: { ...noFilesAtRisk, short: 1, colocated: 1 },
  short: { ...noFilesAtRisk, short: 1 },
  "at-risk": { ...noFilesAtRisk, short: 1, atRisk: 1 },
  unreachable: { ...noFilesAtRisk, short: 1, unreadable: 1 },
  lost: { ...noFilesAtRisk, short: 1, unreadable: 1, lost: 1 },
  "key-away": { ...noFilesAtRisk, short: 1, unreadable: 1 },
  "key-gone": { ...noFilesAtRisk, short: 1, unreadable: 1, lost: 1 },
};

export function addRisk(one: FilesAtRisk, other: FilesAtRisk, times: number): FilesAtRisk {
  return {
    short: one.short + times * other.short,
    colocated: one.colocated + times * other.colocated,
    atRisk: one.atRisk + times * other.atRisk,
    unreadable: one.unreadable + times * other.unreadable,
    lost: one.lost + times * other.lost,
  };
}
