/**
 * Decides which of a webhook's events is sent next, and which is given up. It does no I/O.
 *
 * 1. The events of one file name form a lane. Only a lane's first event is sent, so each file's events stay in order.
 * 2. `send-pace.ts` limits the number of requests in flight.
 * 3. A failed event is retried after a backoff, and holds back only its own lane. While retries fail, events that have
 *    not been tried yet get 19 of 20 requests.
 * 4. After a retry has failed, further retries are probes: they go one at a time, and their failures do not slow the
 *    pace. The exception is an event that may have failed in an outage that is now over. Of those, the events that
 *    failed in a long run of failures go first.
 * 5. An event that the target keeps refusing is given up. `refusals.ts` decides when.
 * 6. If the backlog exceeds its limit, events of failing lanes are given up, starting with the lanes that the target
 *    has refused while it accepted others.
 */

import { backoffMs } from "../../base/flow/backoff.ts";
import type { Answer } from "./post-event.ts";
import { type Failing, Refusals } from "./refusals.ts";
import { restMs, SendPace } from "./send-pace.ts";

/** These three limit how much of the backlog is in memory. The rest waits in the catalog's outbox. */
const maxUntriedNames = 10_000;
const maxNames = 100_000;
const maxEvents = 1_000_000;
const retries = { firstMs: 1000, maxMs: 20_000 };
const untriedPerFailedRetry = 19;

interface Lane {
  readonly name: string;
  readonly sequences: number[];
  /** Set once the first event has failed. */
  failing?: Failing | undefined;
}

export interface Attempt {
  readonly lane: Lane;
  readonly sequence: number;
  /** The requests in flight, with this one. */
  readonly load: number;
}

interface GivenUp {
  readonly name: string;
  readonly sequence: number;
}

export class SendQueue {
  readonly #pace = new SendPace();
  readonly #refusals = new Refusals();
  /** Each lane is also in exactly one of the next six collections. */
  readonly #lanes = new Map<string, Lane>();
  readonly #untried: Lane[] = [];
  readonly #inFlight = new Set<Lane>();
  /** Lanes in their backoff. At `dueMs`, a lane moves to `next`, which is one of the following three sets. */
  readonly #waiting = new Map<Lane, { readonly dueMs: number; readonly next: Set<Lane> }>();
  /** Lanes that are ready for a retry, and that failed while the target seemed to fail every event. */
  readonly #dueAfterOutage = new Set<Lane>();
  /** Lanes that are ready for a retry, and whose failure a brief outage may explain. */
  readonly #due = new Set<Lane>();
  /** Lanes that are ready for a retry, but whose event has failed again although the target accepted other events. */
  readonly #dueButDoubtful = new Set<Lane>();
  /** The three take turns, so that the probes of an outage do not all go to events that the target refuses anyway. */
  #dueSets = [this.#dueAfterOutage, this.#due, this.#dueButDoubtful];
  /** The lanes that have had an event refused and none accepted since, earliest first. */
  readonly #refused = new Set<Lane>();
  /**
   * Like `#refused`, but for any failure. `makeRoom` needs these lanes too: proving a refusal takes an accepted event,
   * and a backlog that is full of failing events admits no new one.
   */
  readonly #failed = new Set<Lane>();
  #events = 0;
  #untriedBeforeRetry = 0;
  #hasLastRetryFailed = false;
  #probe: Lane | undefined;
  #nextProbeMs = -Infinity;
  #nextScanMs = -Infinity;

  get isFull(): boolean {
    return this.#untried.length >= maxUntriedNames || this.#lanes.size >= maxNames || this.#events >= maxEvents;
  }

  get isEmpty(): boolean {
    return this.#events === 0;
  }

  /** Infinity if the queue is empty. */
  oldestSequence(): number {
    return this.#lanes.values().reduce((min, { sequences: [first = min] }) => Math.min(min, first), Infinity);
  }

  /** Events must be added in the order of their sequences. */
  add(name: string, sequence: number): void {
    this.#events += 1;
    const known = this.#lanes.get(name);
    if (known !== undefined) return void known.sequences.push(sequence);
    const lane = { name, sequences: [sequence] };
    this.#lanes.set(name, lane);
    this.#untried.push(lane);
  }

  /** The event to send now, if any. Each must be passed to `settle` or `drop`. */
  take(nowMs: number): Attempt | undefined {
    if (this.#inFlight.size >= this.#pace.limit(nowMs)) return undefined;
    const mayRetry = this.#untriedBeforeRetry <= 0 || this.#untried.length === 0;
    const lane = (mayRetry ? this.#takeRetry(nowMs) : undefined) ?? this.#untried.shift();
    const sequence = lane?.sequences[0];
    if (lane === undefined || sequence === undefined) return undefined;
    this.#untriedBeforeRetry = lane.failing === undefined ? this.#untriedBeforeRetry - 1 : untriedPerFailedRetry;
    return { lane, sequence, load: this.#inFlight.add(lane).size };
  }

  settle(attempt: Attempt, answer: Answer, nowMs: number): "delivered" | "givenUp" | "failed" {
    const { lane, sequence, load } = attempt;
    const before = lane.failing;
    if (before !== undefined) this.#hasLastRetryFailed = answer.failure !== undefined;
    if (answer.failure === undefined) {
      if (before !== undefined) this.#untriedBeforeRetry = 0;
      this.#pace.noteAccepted(answer.tookMs, load);
      this.#refusals.noteAccepted(before, answer.tookMs, nowMs);
      this.#refused.delete(lane);
      this.#failed.delete(lane);
      this.drop(attempt);
      return "delivered";
    }
    if (lane !== this.#probe) this.#pace.noteFailed(answer, nowMs);
    const failing = this.#refusals.noteFailed(before, answer.status, nowMs);
    if (failing.proven) this.#refused.add(lane);
    this.#failed.add(lane);
    if (this.#refusals.isPatienceOver(failing, () => sequence === this.oldestSequence(), nowMs)) {
      this.drop(attempt);
      return "givenUp";
    }
    lane.failing = failing;
    this.#endRequest(lane);
    const due = this.#refusals.seemsToFailAll ? this.#dueAfterOutage : this.#due;
    const next = failing.proven || this.#refusals.hasAcceptedSince(before) ? this.#dueButDoubtful : due;
    this.#waiting.set(lane, { dueMs: nowMs + backoffMs(retries, failing.count), next });
    return "failed";
  }

  /** Goes on to the name's next event. */
  drop({ lane }: Attempt): void {
    this.#endRequest(lane);
    this.#advance(lane);
  }

  /** Gives up at most `excess` events of failing names, and returns them. */
  makeRoom(excess: number): readonly GivenUp[] {
    const refused = this.#giveUp(this.#refused, excess);
    return [...refused, ...this.#giveUp(this.#failed, excess - refused.length)];
  }

  /**
   * Gives up the failed first event of each lane. If that is not enough, it gives up the events queued behind, because
   * a file may be written faster than its events fail.
   */
  #giveUp(lanes: ReadonlySet<Lane>, excess: number): readonly GivenUp[] {
    const givenUp: GivenUp[] = [];
    for (const lane of lanes) {
      if (givenUp.length >= excess) break;
      const [sequence] = lane.sequences;
      const wasHeldBack = this.#waiting.delete(lane) || this.#dueSets.some((lanes) => lanes.delete(lane));
      if (!wasHeldBack || sequence === undefined) continue;
      givenUp.push({ name: lane.name, sequence });
      this.#advance(lane);
    }
    for (const { name, sequences } of lanes) {
      if (givenUp.length >= excess) break;
      // Two events stay: the first, which may be in flight, and the last, which tells the target the file's final
      // state.
      const removed = sequences.splice(1, Math.min(excess - givenUp.length, sequences.length - 2));
      this.#events -= removed.length;
      for (const sequence of removed) givenUp.push({ name, sequence });
    }
    return givenUp;
  }

  #takeRetry(nowMs: number): Lane | undefined {
    if (nowMs >= this.#nextScanMs) {
      this.#nextScanMs = nowMs + restMs;
      for (const [lane, { dueMs, next }] of this.#waiting)
        if (dueMs <= nowMs && this.#waiting.delete(lane)) next.add(lane);
    }
    const promising = this.#promising();
    const lanes = promising ?? this.#dueSets.find(({ size }) => size > 0);
    const [lane] = lanes ?? [];
    if (lanes === undefined || lane === undefined) return undefined;
    if (this.#hasLastRetryFailed && promising === undefined) {
      if (this.#probe !== undefined || nowMs < this.#nextProbeMs) return undefined;
      this.#probe = lane;
      this.#nextProbeMs = nowMs + restMs;
    }
    lanes.delete(lane);
    this.#dueSets = [...this.#dueSets.filter((other) => other !== lanes), lanes];
    return lane;
  }

  /**
   * A set whose first lane failed before the target's latest success. A long run of failures holds back only `#due`,
   * because the run may also be a folder of refused files among the events of an outage.
   */
  #promising(): Set<Lane> | undefined {
    const sets = this.#refusals.seemsToFailAll ? [this.#dueAfterOutage] : [this.#dueAfterOutage, this.#due];
    return sets.find(([lane]) => this.#refusals.hasAcceptedSince(lane?.failing));
  }

  #endRequest(lane: Lane): void {
    this.#inFlight.delete(lane);
    if (lane === this.#probe) this.#probe = undefined;
  }

  #advance(lane: Lane): void {
    this.#events -= 1;
    this.#refusals.noteRemoved();
    lane.failing = undefined;
    lane.sequences.shift();
    if (lane.sequences.length > 0) return void this.#untried.push(lane);
    this.#lanes.delete(lane.name);
    this.#refused.delete(lane);
    this.#failed.delete(lane);
  }
}
