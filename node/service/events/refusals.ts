/**
 * Judges from a target's answers whether the target refuses one event, or is only down or overloaded.
 *
 * If event A fails, event B is accepted, and A fails again, that is a *proof* that the target works and refuses A. The
 * time between an event's proofs adds up. The event is given up when the sum reaches its *patience*, which depends on
 * the status: for example, ten minutes for 400 and a day for 500.
 */

const dayMs = 24 * 3_600_000;
/**
 * The time between two proofs uses up at most this share of an event's patience. A long gap may have been an outage,
 * because a target that is going down or coming up also accepts some events and fails others.
 */
const maxGapShare = 0.1;
/** This many failures in a row suggest an outage. The guess only affects the order and pace of retries. */
const failuresOfOutage = 8;
/**
 * Statuses that point to a wrong URL, a wrong token or an unavailable target. Any other from 400 up blames the record.
 */
const targetStatuses: ReadonlySet<number> = new Set([401, 403, 404, 405, 408, 429, 502, 503, 504]);

function blamesRecord(status: number | undefined): boolean {
  return status !== undefined && status >= 400 && !targetStatuses.has(status);
}

/**
 * How long an event may keep failing while the target accepts others. An overloaded target also fails only some events,
 * but it answers with 429, with a 5xx status or not at all. So only a 4xx that blames the record gets a short patience.
 */
function patienceFor(status: number | undefined): number {
  if (status === 429) return Number.POSITIVE_INFINITY;
  return blamesRecord(status) && Number(status) < 500 ? 10 * 60_000 : dayMs;
}

/** The failures of one event. */
export interface Failing {
  readonly count: number;
  readonly lastMs: number;
  readonly patienceMs: number;
  /** The time of the latest proof, and the patience used up so far. A status with a different patience resets both. */
  readonly proven: { readonly lastMs: number; readonly forMs: number } | undefined;
}

export class Refusals {
  /** When the latest of the accepted requests began. */
  #acceptedMs = -Infinity;
  /** For each patience, when an event that had failed with it was last accepted. */
  readonly #recoveredMs = new Map<number, number>();
  /** Since when every answer has blamed a record. */
  #blamedSinceMs: number | undefined;
  #failuresInARow = 0;

  get seemsToFailAll(): boolean {
    return this.#failuresInARow >= failuresOfOutage;
  }

  hasAcceptedSince(failing: Failing | undefined): boolean {
    return failing !== undefined && this.#acceptedMs >= failing.lastMs;
  }

  noteAccepted(failing: Failing | undefined, tookMs: number, nowMs: number): void {
    this.#failuresInARow = 0;
    this.#acceptedMs = Math.max(this.#acceptedMs, nowMs - tookMs);
    if (failing !== undefined) this.#recoveredMs.set(failing.patienceMs, nowMs);
  }

  noteFailed(before: Failing | undefined, status: number | undefined, nowMs: number): Failing {
    // An event that fails on both sides of a success is no sign of an outage.
    if (!this.hasAcceptedSince(before)) this.#failuresInARow += 1;
    this.#blamedSinceMs = blamesRecord(status) ? (this.#blamedSinceMs ?? nowMs) : undefined;
    const patienceMs = patienceFor(status);
    let proven = before?.patienceMs === patienceMs ? before.proven : undefined;
    // This failure is no proof if another event has recovered from the same kind of failure meanwhile: the target may
    // be overloaded, and accept this event later too.
    if (before && this.hasAcceptedSince(before) && (this.#recoveredMs.get(patienceMs) ?? -Infinity) < before.lastMs) {
      const { lastMs = nowMs, forMs = 0 } = proven ?? {};
      proven = { lastMs: nowMs, forMs: forMs + Math.min(nowMs - lastMs, patienceMs * maxGapShare) };
    }
    return { count: (before?.count ?? 0) + 1, lastMs: nowMs, patienceMs, proven };
  }

  /** Call this when an event leaves the queue. A target that blames every record then loses only one event a day. */
  noteRemoved(): void {
    this.#blamedSinceMs = undefined;
  }

  isPatienceOver({ proven, patienceMs }: Failing, isOldest: () => boolean, nowMs: number): boolean {
    if ((proven?.forMs ?? 0) >= patienceMs) return true;
    // A target that accepts nothing yields no proof. If it has blamed every record for a day, the oldest event goes.
    const blamedForMs = nowMs - (this.#blamedSinceMs ?? nowMs);
    return blamedForMs >= dayMs && isOldest();
  }
}
