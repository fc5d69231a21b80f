/**
 * The control loop for cluster-wide maintenance. It runs on every node, but acts only while the node is the Raft
 * leader:
 *
 *   members change, fail or catch up   ──► planMembershipChange            ──► Raft configuration change
 *   all nodes support a higher level   ──► LevelWatch                      ──► raise-level
 *   a node is silent for too long      ──► AwayDetector                    ──► note-away
 *   files need different holders       ──► PlacementScanner                ──► reassign-replicas, move-replicas
 *   nodes have joined a small cluster  ──► CountGrowth                     ──► raise-counts
 *   rows have the format of level 3    ──► Migration                       ──► migrate
 *   a rule names another remote        ──► RemoteAssignment                ──► assign-remote
 *   folder rules are due               ──► LifecycleScanner, VersionExpiry ──► edit, remove
 *   a leaving node is empty            ──► MemberRemoval                   ──► forget-member
 *
 * Every action is idempotent and can be interrupted, because the catalog always shows what remains to be done.
 */

import { alignedDelay, type Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { sleep } from "../../base/flow/abort.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Limits } from "../../base/settings.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { currentLevel } from "../../catalog/model/level.ts";
import { isStaying, nodesInTransition } from "../../catalog/placement/members.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import { clusterClock } from "../../consensus/cluster-clock.ts";
import type { Gossip, Replication } from "../../consensus/types.ts";
import type { DesiredMembers, MembershipRefusal } from "../../raft/types.ts";
import { AwayDetector } from "./away-detector.ts";
import { LevelWatch } from "./cluster-level.ts";
import { CountGrowth, markCappedCounts } from "./count-growth.ts";
import type { IncrementalJob } from "./incremental-job.ts";
import { LifecycleScanner } from "./lifecycle-scanner.ts";
import { MemberRemoval } from "./member-removal.ts";
import { planMembershipChange } from "./membership-planner.ts";
import { Migration } from "./migration.ts";
import { PlacementScanner } from "./placement-scanner.ts";
import { RemoteAssignment } from "./remote-assignment.ts";
import { VersionExpiry } from "./version-expiry.ts";

/** The part of the replicated catalog that the supervisor uses. */
export interface SupervisedCluster
  extends Pick<
    Replication,
    "catalog" | "configuration" | "members" | "onClusterChange" | "propose" | "raft" | "totals"
  > {
  changeMembership(wanted: DesiredMembers): MembershipRefusal | undefined;
}

export interface SupervisorOptions {
  readonly self: NodeId;
  readonly cluster: SupervisedCluster;
  readonly gossipOf: Gossip["of"];
  /** A node that is silent for this long is marked away. */
  readonly graceMs: number;
  readonly defaultReplicas: number;
  readonly limits: Pick<Limits, "minFreeBytes">;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called on a bug; the process must exit. */
  readonly onFatal: (error: unknown) => void;
}

/** The poll interval while the leader waits for silent nodes, catching-up learners or replica transfers. */
const pollIntervalMs = 250;
/** The poll interval on a follower or an idle leader. */
const idlePollIntervalMs = 1000;

export class Supervisor {
  readonly #options: SupervisorOptions;
  readonly #awayDetector: AwayDetector;
  readonly #levelWatch: LevelWatch;
  readonly #memberRemoval: MemberRemoval;
  readonly #placementScanner: PlacementScanner;
  /** In order of priority. */
  readonly #jobs: readonly Pick<IncrementalJob, "reset" | "step">[];
  readonly #stopping = new AbortController();
  #unsubscribe: (() => void) | undefined;
  #cancelPoll: (() => void) | undefined;
  /** The applied index at the last poll. */
  #applied = 0;
  #hasLed = false;
  #isAtCurrentLevel = false;
  /** Level and away updates are quick, and run separately so that they do not wait for a scan. */
  #statusUpdate: Promise<void> | undefined;
  #jobRun: Promise<void> | undefined;

  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.#awayDetector = new AwayDetector(options);
    this.#levelWatch = new LevelWatch(options);
    this.#memberRemoval = new MemberRemoval(options);
    const withClusterClock = { ...options, clock: clusterClock(options) };
    this.#placementScanner = new PlacementScanner(options);
    this.#jobs = [
      this.#placementScanner,
      new CountGrowth(withClusterClock),
      new Migration({ ...options, markCappedCounts: () => markCappedCounts(withClusterClock) }),
      new VersionExpiry(withClusterClock),
      new RemoteAssignment(options),
      new LifecycleScanner(withClusterClock),
    ];
  }

  start(): void {
    this.#unsubscribe = this.#options.cluster.onClusterChange(() => this.#poll());
    this.#schedulePoll(pollIntervalMs);
  }

  /** Resolves when no proposal is in flight. The caller must make sure that pending `propose` calls settle. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#unsubscribe?.();
    this.#cancelPoll?.();
    await Promise.all([this.#statusUpdate, this.#jobRun]);
  }

  get #isLeader(): boolean {
    return !this.#stopping.signal.aborted && this.#options.cluster.raft().role === "leader";
  }

  #schedulePoll(delayMs: number): void {
    const { clock } = this.#options;
    this.#cancelPoll?.();
    this.#cancelPoll = clock.after(alignedDelay(clock, delayMs), () => this.#poll());
  }

  /** Whether the log has grown since the last poll, a scan is in progress, or a node is down, joining or leaving. */
  #isBusy(applied: number): boolean {
    const { cluster, gossipOf } = this.#options;
    const members = cluster.members();
    return (
      applied !== this.#applied ||
      this.#placementScanner.isScanning ||
      members.some((member) => !isStaying(member) || gossipOf(member.id)?.alive !== true) ||
      nodesInTransition(members, cluster.configuration()).length > 0
    );
  }

  #poll(): void {
    if (this.#stopping.signal.aborted) return;
    const { role, applied } = this.#options.cluster.raft();
    this.#schedulePoll(role === "leader" && this.#isBusy(applied) ? pollIntervalMs : idlePollIntervalMs);
    this.#applied = applied;
    if (role === "leader" || !this.#isAtCurrentLevel)
      this.#statusUpdate ??= this.#runGuarded(this.#updateLevelAndAway(), () => {
        this.#statusUpdate = undefined;
      });
    if (role !== "leader") return this.#resetLeaderState();
    this.#hasLed = true;
    this.#syncRaftMembership();
    this.#jobRun ??= this.#runGuarded(this.#runJobs(), () => {
      this.#jobRun = undefined;
    });
  }

  #resetLeaderState(): void {
    if (!this.#hasLed) return;
    // A step that is still in flight may write job state after this reset, so reset again on the next poll.
    this.#hasLed = this.#jobRun !== undefined;
    this.#awayDetector.reset();
    for (const job of this.#jobs) job.reset();
  }

  async #runGuarded(work: Promise<void>, onSettled: () => void): Promise<void> {
    try {
      await work;
    } catch (error) {
      // There is no majority, or this node is stopping. The next poll or the next leader continues the work.
      if (error instanceof DepositoError)
        this.#options.logger.debug({ err: error }, "leader maintenance was interrupted; retrying");
      else this.#options.onFatal(error);
    } finally {
      onSettled();
    }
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

  async #updateLevelAndAway(): Promise<void> {
    const { cluster, gossipOf, clock, logger, graceMs } = this.#options;
    const activeLevel = readLevel(cluster.catalog);
    this.#isAtCurrentLevel = activeLevel >= currentLevel;
    const level = activeLevel < currentLevel ? this.#levelWatch.check(cluster.members()) : undefined;
    if (!this.#isLeader) return;
    if (level !== undefined && activeLevel < level) {
      logger.info({ level }, "all nodes are up and support a higher level: raising the cluster's level");
      await cluster.propose({ type: "raise-level", level });
    }
    const at = { nowMs: clock.monotonicMs(), term: cluster.raft().term };
    const changes = this.#awayDetector.check(at, cluster.members(), (node) => gossipOf(node)?.alive === true);
    for (const { id: node, membershipEpoch, away } of changes) {
      if (away)
        logger.warn(
          { silent: node, graceMs },
          "a node has been unreachable for too long: rebuilding its replicas on other nodes",
        );
      else logger.info({ returned: node }, "a node is back: its replicas count again");
      await cluster.propose({ type: "note-away", node, membershipEpoch, away });
    }
  }

  /** Runs one step of the most urgent job that has work. */
  async #stepJobs(): Promise<boolean> {
    for (const job of this.#jobs) if (await job.step()) return true;
    return false;
  }

  async #runJobs(): Promise<void> {
    const { clock } = this.#options;
    await this.#memberRemoval.step();
    while (this.#isLeader) {
      const startedMs = clock.monotonicMs();
      if (!(await this.#stepJobs())) break;
      // Clients wait while the nodes apply a job's commands, so leave half of the time to clients.
      await sleep(clock, Math.min(clock.monotonicMs() - startedMs, pollIntervalMs), this.#stopping.signal);
    }
  }
}
