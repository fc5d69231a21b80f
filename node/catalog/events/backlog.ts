/** The row that counts a webhook's events. */

import type { LogIndex } from "../../base/ids.ts";
import { decodeFields, encodeFields, type Fields } from "../codec/fields.ts";
import { integer, rowOf } from "../codec/layouts.ts";
import { hasFeature } from "../model/level.ts";
import type { CatalogView } from "../model/types.ts";
import { backlogKey } from "../tables/event-keys.ts";
import type { Overlay } from "../tables/overlay.ts";

export interface Backlog {
  /** The events in the outbox. */
  readonly count: number;
  /** The events that found the backlog at its capacity. */
  readonly dropped: number;
  /** The events that the target refused for good, or that failed and made room for others. */
  readonly givenUp: number;
  readonly lastSequence: number;
}

const row = rowOf<Backlog>({ count: integer, dropped: integer, givenUp: integer, lastSequence: integer });

const maxReserve = 1000;

/** The count at which new events are dropped. Those above `limit` wait there while the sender gives up failing ones. */
export function backlogCapacity(limit: number, level: number): number {
  return hasFeature(level, "backlogReserve") ? limit + Math.min(Math.floor(limit / 5), maxReserve) : limit;
}

/** @throws {DepositoError} `catalog-damaged` */
export function readBacklog(view: CatalogView, webhookId: LogIndex): Backlog {
  const value = view.get(backlogKey(webhookId));
  if (value === undefined) return { count: 0, dropped: 0, givenUp: 0, lastSequence: 0 };
  return decodeFields(value, "catalog-damaged", "a webhook's backlog", row.read);
}

export function putBacklog(draft: Overlay, webhookId: LogIndex, backlog: Backlog): void {
  draft.write(backlogKey(webhookId), encodeFields(row.write(backlog) as Fields));
}
