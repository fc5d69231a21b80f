/** The event log on the Cluster page: the nodes that were down when it was opened, and changes since, newest first. */

import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { ClusterEvent } from "../../client/index.ts";
import { clockTime, isToday, shortTime } from "../format.ts";
import { type EventLogEntry, eventLog } from "../state/events.ts";
import type { Text } from "../text/en.ts";
import { text } from "../text/text.ts";

export function Events() {
  const { events: strings } = text.value;
  return (
    <section class="events" aria-labelledby="events-title">
      <h2 id="events-title" class="section-head">
        {strings.title}
      </h2>
      {eventLog.value.length === 0 ? (
        <p class="dim">{strings.none}</p>
      ) : (
        // `tabIndex` lets keyboard users scroll the log.
        <div class="log" role="log" aria-labelledby="events-title" tabIndex={0}>
          <ol>
            {eventLog.value.map((entry) => (
              <EventRow key={entry.id} entry={entry} />
            ))}
          </ol>
        </div>
      )}
    </section>
  );
}

function EventRow({ entry: { at, event, files } }: { readonly entry: EventLogEntry }) {
  return (
    <li class={isBad(event) ? "bad" : undefined}>
      <time dateTime={new Date(at).toISOString()}>{isToday(at) ? clockTime(at) : shortTime(at)}</time>
      <span>
        {files !== undefined && files.size > 1 ? text.value.events.files(files.size) : describeEvent(event, text.value)}
      </span>
    </li>
  );
}

function isBad(event: ClusterEvent): boolean {
  if (event.type === "node") return event.state === "down";
  return event.type === "disconnected" || (event.type === "leader" && event.leader === null);
}

function describeEvent(event: ClusterEvent, { events: strings }: Text): string {
  switch (event.type) {
    case "connected":
      return strings.connected(new URL(event.endpoint).host);
    case "disconnected":
      return strings.disconnected;
    case "leader":
      return event.leader === null ? strings.noLeader : strings.leader(event.leader);
    case "node":
      return strings[event.state](event.id);
    case "member":
      return strings[event.membership](event.id);
    case "repair":
      if (event.missing > 0) return strings.missing(event.missing);
      return event.short === 0 ? strings.fullyReplicated : strings.stillShort(event.short);
    case "emptying":
      return event.present === 0 ? strings.emptied(event.id) : strings.emptying(event.id, event.present);
    case "file":
      return strings.file(escapeUnprintable(event.name), event.present, event.replicas);
  }
}
