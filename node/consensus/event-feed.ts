/** Passes the events of applied log entries to the listeners on this node. */

import type { FileEvent } from "../catalog/events/event.ts";
import { type DecidedChange, eventsOf } from "../catalog/events/file-events.ts";

type EventsListener = (events: readonly FileEvent[]) => void;

export class EventFeed {
  readonly #listeners = new Set<{ readonly onEvents: EventsListener; readonly onGap: (() => void) | undefined }>();

  /**
   * Calls `onEvents` in log order, after the changes are visible in the catalog, and `onGap` when no more events follow.
   * Call the result to unsubscribe.
   */
  listen(onEvents: EventsListener, onGap?: () => void): () => void {
    const listener = { onEvents, onGap };
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  notify(changes: readonly DecidedChange[]): void {
    if (this.#listeners.size === 0) return;
    const events = changes.flatMap(eventsOf);
    if (events.length > 0) for (const { onEvents } of this.#listeners) onEvents(events);
  }

  /** The node stops applying entries. It also does so to restart on a snapshot, which skips some. */
  end(): void {
    for (const { onGap } of this.#listeners) onGap?.();
    this.#listeners.clear();
  }
}
