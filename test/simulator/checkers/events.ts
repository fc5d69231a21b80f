/**
 * Compares what a webhook's receiver gets with what the clients did. It knows only the clients' requests, their
 * responses and the receiver's records, and nothing of the catalog.
 */

import { assertCheck } from "./violation.ts";

/** The parts of a record that the checks read. */
export interface ReceivedEvent {
  /** The id of the request that caused it. */
  readonly request: string;
  readonly type: string;
  readonly name: string;
  readonly sequencer: string;
  /** Undefined for a removal. */
  readonly sizeBytes: number | undefined;
}

/** A client's request, with the events that it causes if it takes effect. */
export interface Change {
  readonly id: string;
  readonly events: readonly Pick<ReceivedEvent, "type" | "name">[];
  readonly calledAt: number;
  /** An `unknown` change may take effect at any later time, or never. */
  outcome: "unknown" | "refused" | { readonly acknowledgedAt: number };
}

interface Body {
  readonly Key: string;
  readonly Records: readonly [
    {
      readonly eventName: string;
      readonly responseElements: Readonly<Record<string, string>>;
      readonly s3: { readonly object: { readonly sequencer: string; readonly size?: number } };
    },
  ];
}

export function parseEvent(body: string): ReceivedEvent {
  const { Key: name, Records } = JSON.parse(body) as Body;
  const [{ eventName: type, responseElements, s3 }] = Records;
  const { sequencer, size: sizeBytes } = s3.object;
  return { request: responseElements["x-amz-request-id"] ?? "", type, name, sequencer, sizeBytes };
}

export class EventChecks {
  /** Whether the webhook's backlog can exceed its limit. */
  mayGiveUp = false;
  readonly #receiver: string;
  readonly #changes: ReadonlyMap<string, Change>;
  /** Every event that a node has sent, by `keyOf`. */
  readonly #sent = new Map<string, ReceivedEvent>();
  /** The events that the receiver has accepted, by `keyOf`. */
  readonly #accepted = new Map<string, ReceivedEvent>();
  /** The last new event of each name. */
  readonly #latest = new Map<string, ReceivedEvent>();

  constructor(receiver: string, changes: ReadonlyMap<string, Change>) {
    this.#receiver = receiver;
    this.#changes = changes;
  }

  get acceptedCount(): number {
    return this.#accepted.size;
  }

  onSent(event: ReceivedEvent): void {
    const key = keyOf(event.request, event);
    const isCaused = this.#changes.get(event.request)?.events.some((each) => keyOf(event.request, each) === key);
    assertCheck("EventsReal", isCaused, () => `${this.#receiver} is sent ${key}, which no request asked for`);
    const first = this.#sent.get(key) ?? event;
    assertCheck("EventsReal", first.sequencer === event.sequencer, () => {
      return `${this.#receiver} is sent ${key} with the sequencers ${first.sequencer} and ${event.sequencer}`;
    });
    this.#sent.set(key, first);
  }

  /** A receiver that drops what is not newer than a name's last event must drop only repeats. False for a repeat. */
  onAccepted(event: ReceivedEvent): boolean {
    const key = keyOf(event.request, event);
    if (this.#accepted.has(key)) return false;
    const latest = this.#latest.get(event.name);
    // A former leader's request may arrive after its event was given up. The event must then be counted as lost.
    if (this.mayGiveUp && latest !== undefined && event.sequencer < latest.sequencer) return false;
    assertCheck("EventsOrdered", latest === undefined || latest.sequencer < event.sequencer, () => {
      return `${this.#receiver} first gets ${JSON.stringify(event)} after ${JSON.stringify(latest)}`;
    });
    this.#accepted.set(key, event);
    this.#latest.set(event.name, event);
    return true;
  }

  /** No refused change has an event, and no event precedes one whose change was acknowledged before its own began. */
  verify(): void {
    const lastCalled = new Map<string, Change>();
    for (const [key, { request }] of this.#sent)
      assertCheck("EventsReal", this.#changes.get(request)?.outcome !== "refused", () => {
        return `${this.#receiver} is sent ${key}, which was refused`;
      });
    for (const [key, { request, name }] of this.#accepted) {
      const [change, earlier] = [this.#changes.get(request), lastCalled.get(name)];
      if (change === undefined) continue;
      const acknowledgedAt = typeof change.outcome === "object" ? change.outcome.acknowledgedAt : Infinity;
      assertCheck("EventsOrdered", earlier === undefined || earlier.calledAt <= acknowledgedAt, () => {
        return `${this.#receiver} gets ${key} after the event of ${earlier?.id}, which was requested later`;
      });
      if (earlier === undefined || earlier.calledAt < change.calledAt) lastCalled.set(name, change);
    }
  }

  /** The events of acknowledged changes that the receiver has not accepted, except those of one name. */
  missing(exceptName?: string): readonly string[] {
    return [...this.#changes.values()]
      .filter(({ outcome }) => typeof outcome === "object")
      .flatMap(({ id, events }) => events.filter(({ name }) => name !== exceptName).map((event) => keyOf(id, event)))
      .filter((key) => !this.#accepted.has(key));
  }

  /** The size of the file that a receiver which mirrors the bucket has under this name. */
  mirroredSize(name: string): number | undefined {
    return this.#latest.get(name)?.sizeBytes;
  }
}

function keyOf(request: string, { type, name }: Change["events"][number]): string {
  return `${type} of ${name} by ${request}`;
}
