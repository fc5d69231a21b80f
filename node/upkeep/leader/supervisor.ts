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
import { pause } from "../../base/aborting.ts";
import { type Clock, untilBeat } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Logger } from "../../base/logger.ts";
import type { Limits } from "../../base/settings.ts";
import { currentLevel } from "../../catalog/level.ts";
import { isStaying, unsettledNodes } from "../../catalog/members.ts";
import { readLevel } from "../../catalog/tables.ts";
import { agreedTime } from "../../consensus/agreed-time.ts";
import type { Gossip, Replication } from "../../consensus/types.ts";
import type { MembershipRefusal, WantedMembers } from "../../raft/types.ts";
import { AwayWatch } from "./away-watch.ts";
import { FileWalk } from "./file-walk.ts";
import { FormerEnds } from "./former-ends.ts";
import { LevelWatch } from "./group-level.ts";
import { Migration } from "./migration.ts";
import { Removals } from "./removals.ts";
import { RuleWalk } from "./rule-walk.ts";
import { nextMembers } from "./wanted-members.ts";

/** The replicated catalog, as its supervisor uses it. */
export interface SupervisedGroup
  extends Pick<Replication, "catalog" | "configuration" | "members" | "onGroupChange" | "propose" | "raft" | "totals"> {
  changeMembership(wanted: WantedMembers): MembershipRefusal | undefined;
}

export interface SupervisorOptions {
  readonly self: NodeId;
  readonly group: SupervisedGroup;
  readonly heard: Gossip["of"];
  /** A node that is silent for so long is away. */
  readonly graceMs: number;
  readonly limits: Pick<Limits, "minFreeBytes">;
  readonly clock: Clock;
  readonly logger: Logger;
  /** A bug came to light: the process must end. */
  readonly onFatal: (error: unknown) => void;
}

/** How often it looks by itself: at silent nodes, at learners that catch up, and at replicas that are on their way. */
const lookEveryMs = 250;
/** On a follower, and on a leader that has none of these to wait for. */
const idleLookEveryMs = 1000;

export class Supervisor {
  readonly #options: SupervisorOptions;
  readonly #watch: AwayWatch;
  readonly #level: LevelWatch;
  readonly #removals: Removals;
  readonly #fileWalk: FileWalk;
  /** The more urgent first. */
  readonly #walks: readonly (FileWalk | Migration | FormerEnds | RuleWalk)[];
  readonly #stopping = new AbortController();
  #unsubscribe: (() => void) | undefined;
  #cancelLook: (() => void) | undefined;
  /** The applied index at the last look. */
  #applied = 0;
  #hasLed = false;
  #isAtCurrentLevel = false;
  /** Notes are short, and do not wait for files that are looked over. */
  #noting: Promise<void> | undefined;
  #moving: Promise<void> | undefined;

  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.#watch = new AwayWatch(options);
    this.#level = new LevelWatch(options);
    this.#removals = new Removals(options);
    const byAge = { ...options, clock: agreedTime(options) };
    this.#fileWalk = new FileWalk(options);
    this.#walks = [this.#fileWalk, new Migration(options), new FormerEnds(byAge), new RuleWalk(byAge)];
  }

  start(): void {
    this.#unsubscribe = this.#options.group.onGroupChange(() => this.#look());
    this.#lookAfter(lookEveryMs);
  }

  /** Resolves when nothing is proposed any more; `propose` must not keep it waiting. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#unsubscribe?.();
    this.#cancelLook?.();
    await Promise.all([this.#noting, this.#moving]);
  }

  get #leads(): boolean {
    return !this.#stopping.signal.aborted && this.#options.group.raft().role === "leader";
  }

  #lookAfter(delayMs: number): void {
    const { clock } = this.#options;
    this.#cancelLook?.();
    this.#cancelLook = clock.after(untilBeat(clock, delayMs), () => this.#look());
  }

  /** Whether the log has grown since the last look, or a node or a walk is waited for. */
  #isBusy(applied: number): boolean {
    const { group, heard } = this.#options;
    const members = group.members();
    return (
      applied !== this.#applied ||
      this.#fileWalk.isUnderWay ||
      members.some((member) => !isStaying(member) || heard(member.id)?.alive !== true) ||
      unsettledNodes(members, group.configuration()).length > 0
    );
  }

  #look(): void {
    if (this.#stopping.signal.aborted) return;
    const { role, applied } = this.#options.group.raft();
    this.#lookAfter(role === "leader" && this.#isBusy(applied) ? lookEveryMs : idleLookEveryMs);
    this.#applied = applied;
    if (role === "leader" || !this.#isAtCurrentLevel)
      this.#noting ??= this.#attempt(this.#note(), () => {
        this.#noting = undefined;
      });
    if (role !== "leader") return this.#forgetLeading();
    this.#hasLed = true;
    this.#follow();
    this.#moving ??= this.#attempt(this.#move(), () => {
      this.#moving = undefined;
    });
  }

  #forgetLeading(): void {
    if (!this.#hasLed) return;
    // A step that is still under way may leave something behind.
    this.#hasLed = this.#moving !== undefined;
    this.#watch.reset();
    for (const walk of this.#walks) walk.reset();
  }

  async #attempt(work: Promise<void>, ended: () => void): Promise<void> {
    try {
      await work;
    } catch (error) {
      // No majority, or this node is ending: the leader of then goes on.
      if (error instanceof DepositoError) this.#options.logger.debug({ err: error }, "it cannot be seen to yet");
      else this.#options.onFatal(error);
    } finally {
      ended();
    }
  }

  /** Consensus follows the members, one step at a time. */
  #follow(): void {
    const { self, group, logger } = this.#options;
    if (unsettledNodes(group.members(), group.configuration()).length === 0) return;
    const { configuration, progress } = group.raft();
    const isActive = (node: NodeId) => node === self || progress.get(node)?.isActive === true;
    const wanted = nextMembers(group.members(), configuration, isActive);
    if (wanted === undefined) return;
    const refusal = group.changeMembership(wanted);
    if (refusal === undefined) logger.info(wanted, "the members of consensus change");
    else logger.debug({ ...wanted, refusal }, "the members of consensus do not change yet");
  }

  async #note(): Promise<void> {
    const { group, heard, clock, logger, graceMs } = this.#options;
    const present = readLevel(group.catalog);
    this.#isAtCurrentLevel = present >= currentLevel;
    const level = present < currentLevel ? this.#level.look(group.members()) : undefined;
    if (!this.#leads) return;
    if (level !== undefined && present < level) {
      logger.info({ level }, "every node is well and can follow further rules: the group's level is raised");
      await group.propose({ type: "raise-level", level });
    }
    const at = { nowMs: clock.monotonicMs(), term: group.raft().term };
    const notes = this.#watch.look(at, group.members(), (node) => heard(node)?.alive === true);
    for (const { id: node, life, away } of notes) {
      if (away)
        logger.warn({ silent: node, graceMs }, "a node is silent for too long: its replicas are made elsewhere");
      else logger.info({ returned: node }, "a node is back: its replicas count again");
      await group.propose({ type: "note-away", node, life, away });
    }
  }

  /** A page of the most urgent walk that is due. */
  async #step(): Promise<boolean> {
    for (const walk of this.#walks) if (await walk.step()) return true;
    return false;
  }

  async #move(): Promise<void> {
    const { clock } = this.#options;
    await this.#removals.step();
    while (this.#leads) {
      const beganMs = clock.monotonicMs();
      if (!(await this.#step())) break;
      // Every node applies what was ordered, and clients wait for that: half of the time is theirs.
      await pause(clock, Math.min(clock.monotonicMs() - beganMs, lookEveryMs), this.#stopping.signal);
    }
  }
}
