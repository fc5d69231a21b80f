/**
 * Measures how long each peer keeps this node waiting, and decides which peers are late or slow (decision 78).
 *
 * A call is *late* when it takes four times as long as the same kind of call to comparable peers. Each peer has a
 * score for each kind of call, which changes at most once a second:
 *
 *   score   0 ──late──► 2 ──again──► 4 ──again──► 6 ──again──► 8      a call that is on time takes 1 off
 *   avoided             2 s          8 s          32 s         60 s   after the last late call; then it is tried again
 *   slow                                          from 6, until the score is below 3
 *
 * A peer is late *again* only if many of its recent calls were late, and far fewer of the other peers' calls. So neither
 * rare hiccups nor load that slows all peers alike make a peer slow.
 *
 * The kinds are scored apart, because a node with a failing disk answers pings at once, and one behind a thin link
 * stores small files at once.
 */

import type { Clock } from "../base/clock.ts";
import type { NodeId } from "../base/ids.ts";

/** No call is late before this fraction of the election timeout, the setting that says which delays are normal. */
const minLateFraction = {
  ping: 0.25,
  open: 0.1,
  store: 0.1,
  read: 0.1,
  upload: 0.5,
  download: 0.5,
  copy: 0.5,
} as const;
export type CallKind = keyof typeof minLateFraction;

const lateFactor = 4;
/** A call counts as one unit, and as one more for each `unitBytes` that it moves. */
const unitBytes = 256 * 1024;
/** No peer is expected to beat a gigabit link. Socket buffers can make one seem much faster than it is. */
const minUnitMs = 2.5;
/** A long transfer is judged anew after each 16 MiB, so that its start does not decide for all the rest. */
const sectionUnits = 64;
/**
 * The least share of late calls at which a peer is late *again*. It is also the weight of the last call in `lateShare`,
 * so a peer whose previous call was late always reaches this share.
 */
const repeatedShare = 0.25;
/** How long a measurement is used for comparisons. An older one says nothing about the present load. */
const comparableForMs = 60_000;
const scores = { perLateCall: 2, slowFrom: 6, slowUntil: 3, max: 8 } as const;
/**
 * The least time between two steps of a score, so that the many calls that wait for one stall count once. It is a
 * little less than the interval of pings.
 */
const scoreEveryMs = 900;
const maxAvoidedMs = 60_000;
/** A score is reset this long after the last late call. Without further calls, nothing else would show a recovery. */
const forgetAfterMs = 180_000;

export interface PeerDelaysOptions {
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
  /** The other peers that should be as quick as `peer`. */
  readonly comparablePeers: (peer: NodeId) => readonly NodeId[];
  /** Called when `slowPeers` has grown. */
  readonly onSlow: (peer: NodeId, kind: CallKind) => void;
}

/** A peer that has been late again and again. `kind` is text, because a newer release may know more kinds. */
export interface SlowPeer {
  readonly node: NodeId;
  readonly kind: string;
}

/** What is known of one kind of call to one peer. */
interface Measured {
  unitMs: number;
  /** The share of late calls, in which the last call weighs a quarter. */
  lateShare: number;
  measuredAtMs: number;
  score: number;
  raisedAtMs: number;
  loweredAtMs: number;
  /** When a late call last kept this node waiting. */
  lateAtMs: number;
  isSlow: boolean;
}

/** Times one call, which may wait for its peer several times, as an upload does for each piece. */
export interface Stopwatch {
  /** Returns the result of `step`, and calls `onLate` if the call becomes late meanwhile. A failed step ends the call. */
  time<T>(step: Promise<T>, sizeBytes: number, onLate?: () => void): Promise<T>;
  /** Records the call. Call it when the call has succeeded. */
  stop(): void;
}

export class PeerDelays {
  readonly #options: PeerDelaysOptions;
  readonly #peers = new Map<NodeId, Map<CallKind, Measured>>();

  constructor(options: PeerDelaysOptions) {
    this.#options = options;
  }

  /**
   * The peer's highest score among the kinds for which it is avoided now, or 0. Requests prefer the lowest, so a peer
   * with one hiccup still comes before one that is always late.
   */
  lateness(peer: NodeId): number {
    const nowMs = this.#options.clock.monotonicMs();
    let lateness = 0;
    for (const { score, lateAtMs } of this.#peers.get(peer)?.values() ?? [])
      if (nowMs - lateAtMs < Math.min(1000 * 2 ** (score - 1), maxAvoidedMs)) lateness = Math.max(lateness, score);
    return lateness;
  }

  /** Whether late calls of this kind still count against the peer. */
  isSuspect(peer: NodeId, kind: CallKind): boolean {
    return this.#measured(peer, kind).score > 0;
  }

  slowPeers(): readonly SlowPeer[] {
    return [...this.#peers].flatMap(([node, kinds]) =>
      [...kinds.keys()].filter((kind) => this.#measured(node, kind).isSlow).map((kind) => ({ node, kind })),
    );
  }

  /** Drops the peer's measurements. Call it when the peer's process has ended, so that its next one starts afresh. */
  forget(peer: NodeId): void {
    this.#peers.delete(peer);
  }

  /** Times a call that waits only once. */
  async time<T>(peer: NodeId, kind: CallKind, call: Promise<T>, sizeBytes = 0, onLate?: () => void): Promise<T> {
    const stopwatch = this.start(peer, kind);
    const result = await stopwatch.time(call, sizeBytes, onLate);
    stopwatch.stop();
    return result;
  }

  start(peer: NodeId, kind: CallKind): Stopwatch {
    const { clock, electionTimeoutMs } = this.#options;
    const minLateMs = minLateFraction[kind] * electionTimeoutMs;
    let [waitedMs, units, isLate] = [0, 1, false];
    const record = (): void => this.#noteDuration(peer, kind, waitedMs / units, isLate);
    return {
      time: async (step, sizeBytes, onLate) => {
        if (units > 2 * sectionUnits || (isLate && units > sectionUnits)) {
          record();
          [waitedMs, units, isLate] = isLate ? [0, 1, false] : [waitedMs / 2, units / 2, false];
        }
        const startedMs = clock.monotonicMs();
        units += sizeBytes / unitBytes;
        let [isWaiting, hasFailed] = [true, true];
        let cancel: (() => void) | undefined;
        // The check is deferred, so that responses which have arrived are read first. After a pause of this process,
        // every timer is overdue, and the peer would seem late.
        const checkAt = (totalMs: number): void => {
          cancel = clock.after(Math.max(0, totalMs - waitedMs - (clock.monotonicMs() - startedMs)), () =>
            clock.defer(() => check(totalMs)),
          );
        };
        const check = (totalMs: number): void => {
          const expected = isWaiting ? this.#expected(peer, kind) : undefined;
          if (expected === undefined) return;
          const lateMs = lateFactor * expected.unitMs * units;
          if (lateMs > totalMs) return checkAt(lateMs);
          isLate = true;
          this.#noteLate(peer, kind, expected.lateShare);
          onLate?.();
        };
        if (!isLate) checkAt(Math.max(minLateMs, lateFactor * minUnitMs * units));
        try {
          const result = await step;
          hasFailed = false;
          return result;
        } finally {
          isWaiting = false;
          cancel?.();
          waitedMs += clock.monotonicMs() - startedMs;
          if (isLate) this.#measured(peer, kind).lateAtMs = clock.monotonicMs();
          if (isLate && hasFailed) record();
        }
      },
      stop: record,
    };
  }

  /**
   * What to expect of a call: the medians of the comparable peers' measurements. Undefined if there are no such peers.
   * `lateShare` is undefined if this node has made no call of this kind to any of them lately.
   */
  #expected(
    peer: NodeId,
    kind: CallKind,
  ): { readonly unitMs: number; readonly lateShare: number | undefined } | undefined {
    const { clock, comparablePeers } = this.#options;
    const others = comparablePeers(peer).map((other) => this.#measured(other, kind));
    if (others.length === 0) return undefined;
    const recent = others.filter(({ measuredAtMs }) => clock.monotonicMs() - measuredAtMs < comparableForMs);
    const medianOf = (field: "unitMs" | "lateShare") =>
      recent.map((other) => other[field]).sort((a, b) => a - b)[(recent.length - 1) >> 1];
    return { unitMs: Math.max(minUnitMs, medianOf("unitMs") ?? 0), lateShare: medianOf("lateShare") };
  }

  /**
   * Raises the peer's score for a late call. Without `othersShare`, the whole network may be slow, so the score is
   * raised only to that of a first late call. The peer is then avoided briefly, which gets the other peers measured.
   */
  #noteLate(peer: NodeId, kind: CallKind, othersShare: number | undefined): void {
    const measured = this.#measured(peer, kind);
    const nowMs = this.#options.clock.monotonicMs();
    const { score, lateShare, raisedAtMs } = measured;
    const isRepeated = othersShare !== undefined && lateShare >= Math.max(repeatedShare, 2 * othersShare);
    const raised = isRepeated && nowMs - raisedAtMs >= scoreEveryMs ? score + scores.perLateCall : score;
    measured.score = Math.min(Math.max(raised, scores.perLateCall), scores.max);
    if (measured.score > score) measured.raisedAtMs = nowMs;
    measured.lateAtMs = nowMs;
    if (measured.isSlow || measured.score < scores.slowFrom) return;
    measured.isSlow = true;
    this.#options.onSlow(peer, kind);
  }

  #noteDuration(peer: NodeId, kind: CallKind, unitMs: number, isLate: boolean): void {
    const measured = this.#measured(peer, kind);
    const nowMs = this.#options.clock.monotonicMs();
    // The average rises faster than it falls, so that a sudden load does not make other peers look late for long.
    const weight = nowMs - measured.measuredAtMs >= comparableForMs ? 1 : unitMs > measured.unitMs ? 1 / 2 : 1 / 4;
    measured.unitMs += weight * (unitMs - measured.unitMs);
    measured.lateShare += repeatedShare * (Number(isLate) - measured.lateShare);
    measured.measuredAtMs = nowMs;
    if (isLate || measured.score === 0) return;
    if (nowMs - Math.max(measured.raisedAtMs, measured.loweredAtMs) < scoreEveryMs) return;
    measured.score -= 1;
    measured.loweredAtMs = nowMs;
    measured.isSlow &&= measured.score >= scores.slowUntil;
  }

  #measured(peer: NodeId, kind: CallKind): Measured {
    const measured = this.#peers.getOrInsertComputed(peer, () => new Map()).getOrInsertComputed(kind, unmeasured);
    if (measured.score > 0 && this.#options.clock.monotonicMs() - measured.lateAtMs >= forgetAfterMs)
      [measured.score, measured.isSlow] = [0, false];
    return measured;
  }
}

function unmeasured(): Measured {
  const never = Number.NEGATIVE_INFINITY;
  return {
    unitMs: 0,
    lateShare: 0,
    measuredAtMs: never,
    score: 0,
    raisedAtMs: never,
    loweredAtMs: never,
    lateAtMs: never,
    isSlow: false,
  };
}
