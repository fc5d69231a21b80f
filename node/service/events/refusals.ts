/** Judges from a target's answers whether it refuses an event, or is only down or overloaded. */

const dayMs = 24 * 3_600_000;
/**
 * The time between two proofs uses up at most this share of an event's patience. It may have been an outage: a target
 * that is going down or coming up also accepts some events and fails others.
 */
const maxGapShare = 0.1;
/** These tell of the address, the token or the target's state, as redirects do. Other statuses blame the record. */
const targetStatuses: ReadonlySet<number> = new Set([401, 403, 404, 405, 408, 429, 502, 503, 504]);

function blamesRecord(status: number | undefined): boolean {
  return status !== undefined && status >= 400 && !targetStatuses.has(status);
}

/**
 * How long an event may keep failing while the target accepts others. An overloaded target also does that, but it says
 * so with 429, with a 5xx status or with silence, and not with a status that calls the request wrong.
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
  /** Set by a proof: the target has accepted another event between two failures of this one. A new patience clears it. */
  readonly proven: { readonly lastMs: number; readonly forMs: number } | undefined;
}

export class Refusals {
  /** When the latest of the accepted requests began. */
  #acceptedMs = -Infinity;
  /** For each patience, when an event that had failed with it was last accepted. */
  readonly #recoveredMs = new Map<number, number>();
  /** Since when every answer has blamed a record. */
  #blamedSinceMs: number | undefined;

  hasAcceptedSince(failing: Failing | undefined): boolean {
    return failing !== undefined && this.#acceptedMs >= failing.lastMs;
  }

  noteAccepted(failing: Failing | undefined, tookMs: number, nowMs: number): void {
    this.#acceptedMs = Math.max(this.#acceptedMs, nowMs - tookMs);
    if (failing !== undefined) this.#recoveredMs.set(failing.patienceMs, nowMs);
  }

  noteFailed(before: Failing | undefined, status: number | undefined, nowMs: number): Failing {
    this.#blamedSinceMs = blamesRecord(status) ? (this.#blamedSinceMs ?? nowMs) : undefined;
    const patienceMs = patienceFor(status);
    let proven = before?.patienceMs === patienceMs ? before.proven : undefined;
    // While retries after such failures succeed, this event may only be waiting for its turn.
    if (before && this.hasAcceptedSince(before) && (this.#recoveredMs.get(patienceMs) ?? -Infinity) < before.lastMs) {
      const { lastMs = nowMs, forMs = 0 } = proven ?? {};
      proven = { lastMs: nowMs, forMs: forMs + Math.min(nowMs - lastMs, patienceMs * maxGapShare) };
    }
    return { count: (before?.count ?? 0) + 1, lastMs: nowMs, patienceMs, proven };
  }

  /** The day starts again when an event leaves the queue, so a target that blames every record loses one a day. */
  noteRemoved(): void {
    this.#blamedSinceMs = undefined;
  }

  isPatienceOver({ proven, patienceMs }: Failing, isOldest: () => boolean, nowMs: number): boolean {
    return (proven?.forMs ?? 0) >= patienceMs || (nowMs - (this.#blamedSinceMs ?? nowMs) >= dayMs && isOldest());
  }
}
