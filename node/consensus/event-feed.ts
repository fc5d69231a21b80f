/** Passes the events of applied log entries to the listeners on this node. */

import type { FileEvent } from "../catalog/events/event.ts";
import { type DecidedChange, eventsOf } from "../catalog/events/file-events.ts";

type EventsListener = (events: readonly FileEvent[]) => void;

interface Listener {
  readonly onEvents: EventsListener;
  readonly onGap: (() => void) | undefined;
  readonly derive: typeof eventsOf;
}

export class EventFeed {
  readonly #listeners = new Set<Listener>();

  /**
   * Calls `onEvents` in log order, after the changes are visible in the catalog, and `onGap` when no more events follow.
   * Call the result to unsubscribe.
   */
  listen(onEvents: EventsListener, onGap?: () => void, derive = eventsOf): () => void {
    const listener = { onEvents, onGap, derive };
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  notify(changes: readonly DecidedChange[]): void {
    if (this.#listeners.size === 0) return;
    for (const [derive, listeners] of Map.groupBy(this.#listeners, (each) => each.derive)) {
      const events = changes.flatMap(derive);
      if (events.length > 0) for (const { onEvents } of listeners) onEvents(events);
    }
  }

  /** The node stops applying entries. It also does so to restart on a snapshot, which skips some. */
  end(): void {
    for (const { onGap } of this.#listeners) onGap?.();
    this.#listeners.clear();
  }
}
