/**
 * The control loop for cluster-wide maintenance. It runs on every node, but acts only while the node is the Raft
 * leader:
 *
 *   members change, fail or catch up   ──► planMembershipChange            ──► Raft configuration change
 *   all nodes support a higher level   ──► LevelWatch                      ──► raise-level
 *   a node is silent for too long      ──► AwayDetector                    ──► note-away
 *   other nodes find this one slow     ──► SlowLeaderWatch                 ──► transfer of leadership
 *   files need different holders       ──► PlacementScanner                ──► reassign-replicas, move-replicas
 *   nodes have joined a small cluster  ──► countGrowth                     ──► raise-counts
 *   a rule names another remote        ──► remoteAssignment                ──► assign-remote
 *   folder rules are due               ──► LifecycleScanner, VersionExpiry ──► edit, remove
 *   a multipart upload has expired     ──► UploadExpiry                    ──► remove
 *   a person's time has passed         ──► lapsedPeople                    ──► remove-lapsed
 *   no file needs a replaced node      ──► MemberRemoval                   ──► remove-member
 *   a leaving node is empty            ──► MemberRemoval                   ──► forget-member
 *
 * Every action is idempotent and can be interrupted, because the catalog always shows what remains to be done.
 */

import type { Clock } from "../../base/clock.ts";
import { sleep } from "../../base/flow/abort.ts";
import type { Job, Jobs } from "../../base/flow/job.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Limits } from "../../base/settings.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { currentLevel } from "../../catalog/model/level.ts";
import { isStaying, nodesInTransition } from "../../catalog/placement/members.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import { clusterClock } from "../../consensus/cluster-clock.ts";
import type { Replication } from "../../consensus/types.ts";
import type { DesiredMembers, MembershipRefusal } from "../../raft/types.ts";
import { findReplacements, type ListView } from "../health/listed-members.ts";
import { AwayDetector } from "./away-detector.ts";
import { LevelWatch } from "./cluster-level.ts";
import { countGrowth } from "./count-growth.ts";
import type { ScanStep } from "./in-steps.ts";
import { lapsedPeople } from "./lapsed-people.ts";
import { LifecycleScanner } from "./lifecycle-scanner.ts";
import { MemberRemoval } from "./member-removal.ts";
import { planMembershipChange } from "./membership-planner.ts";
import { PlacementScanner } from "./placement-scanner.ts";
import { remoteAssignment } from "./remote-assignment.ts";
import { SlowLeaderWatch } from "./slow-leader.ts";
import { UploadExpiry, type UploadExpiryOptions } from "./upload-expiry.ts";
import { VersionExpiry, type VersionExpiryOptions } from "./version-expiry.ts";

/** The part of the replicated catalog that the supervisor uses. */
export interface SupervisedCluster
  extends Pick<
    Replication,
    | "catalog"
    | "changes"
    | "configuration"
    | "members"
    | "onClusterChange"
    | "propose"
    | "raft"
    | "totals"
    | "transferLeadership"
  > {
  changeMembership(wanted: DesiredMembers): MembershipRefusal | undefined;
}

export interface SupervisorOptions
  extends ListView,
    Pick<VersionExpiryOptions, "onEvicted">,
    Pick<UploadExpiryOptions, "snapshotCatalog" | "signal"> {
  readonly self: NodeId;
  readonly cluster: SupervisedCluster;
  /** A node that is silent for this long is marked away. */
  readonly graceMs: number;
  /** As `LevelBackup.save`. */
  readonly saveLevelBackup: () => boolean;
  readonly limits: Pick<Limits, "minFreeBytes">;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly jobs: Jobs;
}

/** The poll interval while the leader waits for silent nodes, catching-up learners or replica transfers. */
const pollIntervalMs = 250;
/** The poll interval on a follower or an idle leader. */
const idlePollIntervalMs = 1000;

/** The scans of one period as the leader, by name and in order of priority. The next period starts afresh. */
interface Scans {
  readonly placement: PlacementScanner;
  readonly steps: readonly (readonly [name: string, step: ScanStep])[];
  close(): void;
}

function createScans(options: SupervisorOptions): Scans {
  const withClusterClock = { ...options, clock: clusterClock(options) };
  const placement = new PlacementScanner(options);
  // A restored backup may have periods that were removed since, and lack locks that were set.
  const isPaused = () =>
    options.cluster
      .members()
      .some(({ id }) => (options.gossipOf(id)?.status.rulesResumeAtMs ?? 0) > options.clock.wallMs());
  const unlessPaused = (step: ScanStep) => async () => !isPaused() && (await step());
  const [versions, lifecycle] = [new VersionExpiry(withClusterClock), new LifecycleScanner(withClusterClock)];
  return {
    placement,
    close() {
      versions.close();
      lifecycle.close();
    },
    steps: [
      ["placement", () => placement.step()],
      ["count-growth", countGrowth(withClusterClock)],
      ["version-expiry", unlessPaused(versions.step)],
      ["remote-assignment", remoteAssignment(options)],
      ["upload-expiry", unlessPaused(new UploadExpiry(withClusterClock).step)],
      ["lapsed-people", unlessPaused(lapsedPeople(withClusterClock))],
      ["lifecycle", unlessPaused(lifecycle.step)],
    ],
  };
}

export class Supervisor {
  readonly #options: SupervisorOptions;
  readonly #awayDetector: AwayDetector;
  readonly #slowLeader: SlowLeaderWatch;
  readonly #levelWatch: LevelWatch;
  readonly #memberRemoval: MemberRemoval;
  /** Never waits for the log. It has the only timer, and wakes the other two. */
  readonly #pollJob: Job;
  /** Level and away updates are quick, and have their own job so that they do not wait for a scan. */
  readonly #watchJob: Job;
  readonly #scanJob: Job;
  #unsubscribe: (() => void) | undefined;
  /** The applied index at the last poll. */
  #applied = 0;
  #isAtCurrentLevel = false;
  #scans: Scans | undefined;
  /** The scan that is taking a step, or whose step has failed. */
  #task: string | undefined;

  constructor(options: SupervisorOptions) {
    const { jobs } = options;
    this.#options = options;
    this.#awayDetector = new AwayDetector(options);
    this.#slowLeader = new SlowLeaderWatch(options);
    this.#levelWatch = new LevelWatch(options);
    this.#memberRemoval = new MemberRemoval(options);
    const details = () => ({ state: this.#isLeader ? "idle" : "standby" }) as const;
    this.#pollJob = jobs.add({ name: "membership", step: async () => this.#poll(), details });
    this.#watchJob = jobs.add({ name: "node-watch", step: (signal) => this.#updateLevelAndAway(signal), details });
    this.#scanJob = jobs.add({
      name: "leader-scans",
      step: (signal) => this.#runScans(signal),
      details: () => ({ ...details(), task: this.#task }),
    });
  }

  start(): void {
    this.#unsubscribe = this.#options.cluster.onClusterChange(() => this.#pollJob.wake());
    this.#pollJob.wake(pollIntervalMs);
  }

  /** Resolves when no proposal is in flight. The caller must make sure that pending `propose` calls settle. */
  async stop(): Promise<void> {
    this.#unsubscribe?.();
    await Promise.all([this.#pollJob, this.#watchJob, this.#scanJob].map((job) => job.close()));
    this.#endScans();
  }

  get #isLeader(): boolean {
    return this.#options.cluster.raft().role === "leader";
  }

  /** Whether the log has grown since the last poll, a scan is in progress, or a node is down, joining or leaving. */
  #isBusy(applied: number): boolean {
    const { cluster, gossipOf } = this.#options;
    const members = cluster.members();
    return (
      applied !== this.#applied ||
      this.#scans?.placement.isScanning === true ||
      members.some((member) => !isStaying(member) || gossipOf(member.id)?.alive !== true) ||
      nodesInTransition(members, cluster.configuration()).length > 0
    );
  }

  /** Returns the delay before the next poll. */
  #poll(): number {
    const { role, applied } = this.#options.cluster.raft();
    const isBusy = role === "leader" && this.#isBusy(applied);
    this.#applied = applied;
    if ((role === "leader" || !this.#isAtCurrentLevel) && !this.#watchJob.isStepping) this.#watchJob.wake();
    if (role === "leader") {
      this.#slowLeader.check();
      this.#syncRaftMembership();
      if (!this.#scanJob.isStepping) this.#scanJob.wake();
    } else this.#endScans();
    return isBusy ? pollIntervalMs : idlePollIntervalMs;
  }

  #endScans(): void {
    this.#scans?.close();
    this.#scans = undefined;
  }

  /** Moves the Raft configuration one step towards the catalog's member list. */
  #syncRaftMembership(): void {
    const { self, cluster, logger } = this.#options;
    const members = cluster.members();
    const hasAutomatic = members.some(({ isAutomatic }) => isAutomatic);
    if (!hasAutomatic && nodesInTransition(members, cluster.configuration()).length === 0) return;
    const { configuration, progress } = cluster.raft();
    const wanted = planMembershipChange(members, configuration, {
      leader: self,
      isActive: (node) => node === self || progress.get(node)?.isActive === true,
      isCaughtUp: (node) => progress.get(node)?.isCaughtUp === true,
    });
    if (wanted === undefined) return;
    const refusal = cluster.changeMembership(wanted);
    if (refusal === undefined) logger.info(wanted, "changing the Raft membership");
    else logger.debug({ ...wanted, refusal }, "the Raft membership cannot be changed yet");
  }

  async #updateLevelAndAway(signal: AbortSignal): Promise<undefined> {
    const { cluster, gossipOf, clock, logger, graceMs } = this.#options;
    const activeLevel = readLevel(cluster.catalog);
    this.#isAtCurrentLevel = activeLevel >= currentLevel;
    const level = activeLevel < currentLevel ? this.#levelWatch.check(cluster.members()) : undefined;
    if (signal.aborted || !this.#isLeader) return;
    if (level !== undefined && activeLevel < level && this.#options.saveLevelBackup()) {
      logger.info({ level }, "all nodes are up and support a higher level: raising the cluster's level");
      await cluster.propose({ type: "raise-level", level });
    }
    const at = { nowMs: clock.monotonicMs(), term: cluster.raft().term };
    const members = cluster.members();
    const replacements = findReplacements(members, this.#options);
    const changes = this.#awayDetector.check(at, members, (node) => gossipOf(node)?.alive === true, replacements);
    for (const { id: node, membershipEpoch, away } of changes) {
      const successor = replacements.find(({ replaced }) => replaced.id === node)?.successor.id;
      if (successor !== undefined)
        logger.warn(
          { replaced: node, successor },
          "a new node runs at a node's address: rebuilding that one's replicas",
        );
      else if (away)
        logger.warn(
          { silent: node, graceMs },
          "a node has been unreachable for too long: rebuilding its replicas on other nodes",
        );
      else logger.info({ returned: node }, "a node is back: its replicas count again");
      await cluster.propose({ type: "note-away", node, membershipEpoch, away });
    }
  }

  /** Runs one step of the most urgent scan that has work. */
  async #stepScans(): Promise<boolean> {
    this.#scans ??= createScans(this.#options);
    for (const [name, step] of this.#scans.steps) {
      this.#task = name;
      if (await step()) return true;
    }
    return false;
  }

  async #runScans(signal: AbortSignal): Promise<undefined> {
    const { clock } = this.#options;
    this.#task = "member-removal";
    if (this.#isLeader) await this.#memberRemoval.step();
    while (!signal.aborted && this.#isLeader) {
      const startedMs = clock.monotonicMs();
      if (!(await this.#stepScans())) break;
      // Clients wait while the nodes apply a scan's commands, so leave half of the time to clients.
      await sleep(clock, Math.min(clock.monotonicMs() - startedMs, pollIntervalMs), signal);
    }
    this.#task = undefined;
  }
}
