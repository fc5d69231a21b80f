/** Planted bugs in the delivery of events. */

import type { Mutant } from "./mutant.ts";

const defaults = { others: ["subscriber"], durationMs: 4000 } as const;

export const eventMutants: readonly Mutant[] = [
  {
    name: "events: a new leader skips the events that its predecessor has not delivered",
    ...defaults,
    foundBy: ["EventsDelivered"],
    edits: [
      {
        file: "service/events/delivery.ts",
        from: "if (this.#queue.isEmpty) await this.#read();",
        to: "if (this.#lastRead < 0) this.#lastRead = readBacklog(replication.catalog, this.webhook.id).lastSequence;",
      },
    ],
  },
  {
    name: "events: a failed event goes behind the later ones of its name",
    ...defaults,
    foundBy: ["EventsOrdered"],
    edits: [
      {
        file: "service/events/send-queue.ts",
        from: "lane.failing = failing;",
        to: "lane.failing = failing;\nlane.sequences.push(lane.sequences.shift());",
      },
    ],
  },
];
