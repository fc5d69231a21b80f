import type { Clock } from "../base/clock.ts";
import { Gathering } from "../base/gathering.ts";
import type { LogIndex, NodeId } from "../base/ids.ts";

/** Has the core append the commands of these nodes; returns the last entry's index, or undefined when they were refused. */
type Append = (commands: readonly Uint8Array[], proposers: readonly NodeId[]) => LogIndex | undefined;

/**
 * Commands reach the leader's log in rounds:
 *
 *   gathered ──► one append ──► one message to each follower, one sync on each node ──► committed
 *       ▲                                                                                 │
 *       └────────────────────── what came meanwhile is the next round ◄───────────────────┘
 *
 * A round costs about the same however many commands share it. So they are gathered while a round is under way, and then for
 * some turns of the event loop. A single command on an idle leader does not wait.
 *
 * Followers may be far away. When this node's own disk has the round and a majority has not, the next one begins after
 * `patienceMs`, so that several rounds are under way at once.
 */
export class ProposalRounds {
  readonly #clock: Clock;
  readonly #gathering: Gathering;
  readonly #fullBytes: number;
  readonly #append: Append;
  #gathered: Uint8Array[] = [];
  #proposers: NodeId[] = [];
  #gatheredBytes = 0;
  #isBeginDue = false;
  /** The last entry of the newest round while that is under way. */
  #underWay: LogIndex | undefined;
  /** When this node's disk had that round. */
  #syncedMs: number | undefined;
  #cancelPatience: (() => void) | undefined;

  /** Commands of `fullBytes` begin a round of their own at once. */
  constructor(clock: Clock, fullBytes: number, append: Append) {
    this.#clock = clock;
    this.#gathering = new Gathering(clock);
    this.#fullBytes = fullBytes;
    this.#append = append;
  }

  /** Commands for this round or the next. */
  add(commands: readonly Uint8Array[], proposer: NodeId): void {
    if (!this.#proposers.includes(proposer)) this.#proposers.push(proposer);
    for (const command of commands) {
      this.#gathered.push(command);
      this.#gatheredBytes += command.byteLength;
    }
    if (this.#gatheredBytes >= this.#fullBytes) this.#begin();
    else if (this.#underWay === undefined) this.#beginSoon();
    else this.#limitWait();
  }

  /** This node's disk has everything up to `index`. */
  synced(index: LogIndex): void {
    if (this.#underWay === undefined || index < this.#underWay) return;
    this.#syncedMs ??= this.#clock.monotonicMs();
    this.#limitWait();
  }

  /** A majority has everything up to `index`. */
  committed(index: LogIndex): void {
    if (this.#underWay !== undefined && index >= this.#underWay) this.over();
  }

  /** The round is over: it is committed, or this node does not lead any more. */
  over(): void {
    this.#forgetRound();
    if (this.#gathered.length > 0) this.#beginSoon();
  }

  /** Sets a timer only when commands wait: a lone write needs none. */
  #limitWait(): void {
    if (this.#syncedMs === undefined || this.#gathered.length === 0 || this.#cancelPatience !== undefined) return;
    const leftMs = this.#syncedMs + patienceMs - this.#clock.monotonicMs();
    if (leftMs <= 0) this.over();
    else this.#cancelPatience = this.#clock.after(leftMs, () => this.over());
  }

  #forgetRound(): void {
    this.#cancelPatience?.();
    this.#cancelPatience = undefined;
    this.#syncedMs = undefined;
    this.#underWay = undefined;
  }

  #beginSoon(): void {
    if (this.#isBeginDue) return;
    this.#isBeginDue = true;
    this.#gathering.after(() => {
      this.#isBeginDue = false;
      if (this.#underWay === undefined && this.#gathered.length > 0) this.#begin();
    });
  }

  #begin(): void {
    const commands = this.#gathered;
    const proposers = this.#proposers;
    this.#gathering.took(commands.length);
    this.#gathered = [];
    this.#proposers = [];
    this.#gatheredBytes = 0;
    this.#forgetRound();
    this.#underWay = this.#append(commands, proposers);
  }
}

const patienceMs = 5;
