/**
 * Makes what the members of the catalog want come about; only where this node leads, and again wherever the next one does.
 *
 *   members ──► nextMembers ──► consensus: learner, voter, learner, none
 *   a level that every node can follow, and has been up for a while ──► LevelWatch ──► raise-level
 *   silence ──► AwayWatch ──► note-away
 *   files that other holders would be better for ──► FileWalk ──► reassign-replicas, move-replicas
 *   rows in the form of level 3 ──► Migration ──► migrate
 *   rules of folders ──► RuleWalk, FormerEnds ──► edit, remove
 *   nothing is left on a leaving node ──► Removals ──► forget-member
 *
 * Everything it does can be done twice or given up in the middle: the catalog says at any time what is still to be done.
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
import { LifecycleScanner } from "./lifecycle-scanner.ts";
import { MemberRemoval } from "./member-removal.ts";
import { planMembershipChange } from "./membership-planner.ts";
import { Migration } from "./migration.ts";
import { PlacementScanner } from "./placement-scanner.ts";
import { VersionExpiry } from "./version-expiry.ts";

/** The replicated catalog, as its supervisor uses it. */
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
  /** A node that is silent for so long is away. */
  readonly graceMs: number;
  readonly limits: Pick<Limits, "minFreeBytes">;
  readonly clock: Clock;
  readonly logger: Logger;
  /** A bug came to light: the process must end. */
  readonly onFatal: (error: unknown) => void;
}

/** How often it looks by itself: at silent nodes, at learners that catch up, and at replicas that are on their way. */
const pollIntervalMs = 250;
/** On a follower, and on a leader that has none of these to wait for. */
const idlePollIntervalMs = 1000;

export class Supervisor {
  readonly #options: SupervisorOptions;
  readonly #awayDetector: AwayDetector;
  readonly #levelWatch: LevelWatch;
  readonly #memberRemoval: MemberRemoval;
  readonly #placementScanner: PlacementScanner;
  /** The more urgent first. */
  readonly #jobs: readonly (PlacementScanner | Migration | VersionExpiry | LifecycleScanner)[];
  readonly #stopping = new AbortController();
  #unsubscribe: (() => void) | undefined;
  #cancelPoll: (() => void) | undefined;
  /** The applied index at the last look. */
  #applied = 0;
  #hasLed = false;
  #isAtCurrentLevel = false;
  /** Notes are short, and do not wait for files that are looked over. */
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
      new Migration(options),
      new VersionExpiry(withClusterClock),
      new LifecycleScanner(withClusterClock),
    ];
  }

  start(): void {
    this.#unsubscribe = this.#options.cluster.onClusterChange(() => this.#poll());
    this.#schedulePoll(pollIntervalMs);
  }

  /** Resolves when nothing is proposed any more; `propose` must not keep it waiting. */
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

  /** Whether the log has grown since the last look, or a node or a walk is waited for. */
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
    // A step that is still under way may leave something behind.
    this.#hasLed = this.#jobRun !== undefined;
    this.#awayDetector.reset();
    for (const job of this.#jobs) job.reset();
  }

  async #runGuarded(work: Promise<void>, onSettled: () => void): Promise<void> {
    try {
      await work;
    } catch (error) {
      // No majority, or this node is ending: the leader of then goes on.
      if (error instanceof DepositoError) this.#options.logger.debug({ err: error }, "it cannot be seen to yet");
      else this.#options.onFatal(error);
    } finally {
      onSettled();
    }
  }

  /** Consensus follows the members, one step at a time. */
  #syncRaftMembership(): void {
    const { self, cluster, logger } = this.#options;
    if (nodesInTransition(cluster.members(), cluster.configuration()).length === 0) return;
    const { configuration, progress } = cluster.raft();
    const isActive = (node: NodeId) => node === self || progress.get(node)?.isActive === true;
    const wanted = planMembershipChange(cluster.members(), configuration, isActive);
    if (wanted === undefined) return;
    const refusal = cluster.changeMembership(wanted);
    if (refusal === undefined) logger.info(wanted, "the members of consensus change");
    else logger.debug({ ...wanted, refusal }, "the members of consensus do not change yet");
  }

  async #updateLevelAndAway(): Promise<void> {
    const { cluster, gossipOf, clock, logger, graceMs } = this.#options;
    const activeLevel = readLevel(cluster.catalog);
    this.#isAtCurrentLevel = activeLevel >= currentLevel;
    const level = activeLevel < currentLevel ? this.#levelWatch.check(cluster.members()) : undefined;
    if (!this.#isLeader) return;
    if (level !== undefined && activeLevel < level) {
      logger.info({ level }, "every node is well and can follow further rules: the group's level is raised");
      await cluster.propose({ type: "raise-level", level });
    }
    const at = { nowMs: clock.monotonicMs(), term: cluster.raft().term };
    const changes = this.#awayDetector.check(at, cluster.members(), (node) => gossipOf(node)?.alive === true);
    for (const { id: node, life, away } of changes) {
      if (away)
        logger.warn({ silent: node, graceMs }, "a node is silent for too long: its replicas are made elsewhere");
      else logger.info({ returned: node }, "a node is back: its replicas count again");
      await cluster.propose({ type: "note-away", node, life, away });
    }
  }

  /** A page of the most urgent walk that is due. */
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
      // Every node applies what was ordered, and clients wait for that: half of the time is theirs.
      await sleep(clock, Math.min(clock.monotonicMs() - startedMs, pollIntervalMs), this.#stopping.signal);
    }
  }
}
