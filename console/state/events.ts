import { signal } from "@preact/signals";
import type { ClusterEvent } from "../../client/index.ts";
import { client, operator, signOutIfUnauthenticated } from "./session.ts";

/** An event, and when it arrived. */
export interface EventLogEntry {
  readonly id: number;
  readonly at: number;
  readonly event: ClusterEvent;
  /** Of a line about files: the names of all that changed since the line before it. */
  readonly files?: Set<string>;
}

const maxLogEntries = 200;
const retryMs = 1000;

/** The address of the node that tells the events. */
export const connectedTo = signal<string | undefined>(undefined);
/** The newest first. */
export const eventLog = signal<readonly EventLogEntry[]>([]);

type FileEvent = Extract<ClusterEvent, { type: "file" }>;
const fileListeners = new Set<(event: FileEvent) => void>();

/** Calls `listener` when replicas of the client's own files are made, lost or dropped; the result ends it. */
export function onFileEvent(listener: (event: FileEvent) => void): () => void {
  fileListeners.add(listener);
  return () => fileListeners.delete(listener);
}

/** The last event about each thing: a connection begins with the present state, which is no news. */
const lastEventByKey = new Map<string, string>();
let lastId = 0;

/** So that the next user does not see them. */
export function clearEvents(): void {
  lastEventByKey.clear();
  eventLog.value = [];
}

/**
 * Follows the events of the cluster, which are others for an operator than for a client. The result ends it; after a pause
 * what changed meanwhile is reported too.
 */
export function followEvents(onChange: () => void): () => void {
  const controller = new AbortController();
  const onEvent = (event: ClusterEvent) => {
    if (event.type === "file") for (const listener of fileListeners) listener(event);
    if (event.type === "connected") connectedTo.value = event.endpoint;
    if (!isChange(event)) return;
    eventLog.value = prependEvent(event).slice(0, maxLogEntries);
    onChange();
  };
  for (const source of [operator.value, client.value])
    if (source !== undefined) void follow((signal) => source.events({ signal }), onEvent, controller.signal);
  return () => controller.abort();
}

async function follow(
  open: (signal: AbortSignal) => AsyncIterable<ClusterEvent>,
  onEvent: (event: ClusterEvent) => void,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    try {
      for await (const event of open(signal)) if (!signal.aborted) onEvent(event);
    } catch (error) {
      if (!signal.aborted) signOutIfUnauthenticated(error);
    }
    await new Promise((resolve) => setTimeout(resolve, retryMs));
  }
}

function isChange(event: ClusterEvent): boolean {
  if (event.type === "file") return true;
  const key = keyOf(event);
  const serialized = JSON.stringify(event);
  const previous = lastEventByKey.get(key);
  lastEventByKey.set(key, serialized);
  // The connections of an operator and of a client break together; that is reported once.
  if (event.type === "connected") lastEventByKey.delete("disconnected");
  if (event.type === "disconnected") return previous === undefined;
  return previous !== undefined && previous !== serialized && !isRedundant(event, JSON.parse(previous) as ClusterEvent);
}

/** Only the beginning and the end of a repair are news, since the page shows its progress anyway; a term without a leader is none. */
function isRedundant(event: ClusterEvent, previous: ClusterEvent): boolean {
  if (event.type === "repair" && previous.type === "repair") return event.missing > 0 === previous.missing > 0;
  return event.type === "leader" && previous.type === "leader" && event.leader === null && previous.leader === null;
}

function keyOf(event: Exclude<ClusterEvent, { type: "file" }>): string {
  switch (event.type) {
    case "connected":
    case "disconnected":
    case "leader":
    case "repair":
      return event.type;
    case "node":
    case "member":
    case "emptying":
      return `${event.type} ${event.id}`;
  }
}

/**
 * Files that change one after the other share a line, since thousands do after a node has died; each node that is emptied
 * has one.
 */
function prependEvent(event: ClusterEvent): readonly EventLogEntry[] {
  const newest = { id: ++lastId, at: Date.now(), event };
  const [last, ...others] = eventLog.value;
  if (event.type === "file") {
    const files = (last?.files ?? new Set()).add(event.name);
    return [{ ...newest, files }, ...(last?.files === undefined ? eventLog.value : others)];
  }
  const isSuperseded = ({ event: other }: EventLogEntry) =>
    event.type === "emptying" && other.type === "emptying" && other.id === event.id;
  return [newest, ...eventLog.value.filter((entry) => !isSuperseded(entry))];
}
