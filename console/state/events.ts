/**
 * Subscribes to the cluster's event stream. It builds the event log for the Cluster page, and notifies other modules
 * when a file or its replicas change.
 */

import { signal } from "@preact/signals";
import {
  type ClusterEvent,
  type ClusterNodeJson,
  type DepositoClient,
  DepositoProblem,
  type WatchEvent,
} from "../../client/index.ts";
import { client, operator, refreshAccount, session, signOutIfUnauthenticated } from "./session.ts";

/** An event with its arrival time. */
export interface EventLogEntry {
  readonly id: number;
  readonly at: number;
  readonly event: ClusterEvent;
  /** For an entry that merges consecutive file events: the names of those files. */
  readonly files?: Set<string>;
}

const maxLogEntries = 200;
const retryMs = 1000;

/** The endpoint of the node that sends the events. */
export const connectedTo = signal<string | undefined>(undefined);
/** Newest first. */
export const eventLog = signal<readonly EventLogEntry[]>([]);

type FileEvent = Extract<ClusterEvent, { type: "file" }>;
const fileListeners = new Set<(event: FileEvent) => void>();

/**
 * Calls `listener` when replicas of the client's files are created, lost or deleted. Returns a function that
 * unsubscribes.
 */
export function onFileEvent(listener: (event: FileEvent) => void): () => void {
  fileListeners.add(listener);
  return () => fileListeners.delete(listener);
}

const changeListeners = new Set<(name: string) => void>();

/** Calls `listener` when one of the client's files is created, changed or deleted. Returns a function that unsubscribes. */
export function onFileChange(listener: (name: string) => void): () => void {
  changeListeners.add(listener);
  return () => changeListeners.delete(listener);
}

/**
 * The last event for each subject. Every connection starts by sending the current state, which must not be logged as a
 * change.
 */
const lastEventByKey = new Map<string, string>();
/** The nodes that were down when the stream first reported them, and that the log does not have yet. */
const downAtStart = new Set<string>();
let lastId = 0;

/** Clears the log, so that the next user does not see it. */
export function clearEvents(): void {
  lastEventByKey.clear();
  downAtStart.clear();
  eventLog.value = [];
}

/** Logs the nodes that failed before the page was opened. An event has no time, so the cluster's status supplies it. */
export function logEarlierFailures(nodes: readonly ClusterNodeJson[]): void {
  for (const { id, state, lastSeen } of nodes) {
    if (!downAtStart.delete(id) || state !== "down") continue;
    const at = lastSeen === null ? Date.now() : Date.parse(lastSeen);
    const entry: EventLogEntry = { id: ++lastId, at, event: { type: "node", id, state } };
    eventLog.value = [...eventLog.value, entry].sort((one, other) => other.at - one.at);
  }
}

/**
 * Follows the operator's and the client's event streams, which carry different events. Returns a function that stops
 * following. A later call also reports what changed in between.
 */
export function followEvents(onChange: () => void): () => void {
  const controller = new AbortController();
  const onEvent = (event: WatchEvent) => {
    if (event.type === "change") {
      for (const listener of changeListeners) listener(event.name);
      return;
    }
    if (event.type === "file") for (const listener of fileListeners) listener(event);
    if (event.type === "connected") {
      connectedTo.value = event.endpoint;
      // The rights may have changed between two streams.
      onRightsChange();
    }
    if (event.type === "node" && event.state === "down" && !lastEventByKey.has(keyOf(event))) downAtStart.add(event.id);
    if (!isChange(event)) return;
    eventLog.value = prependEvent(event).slice(0, maxLogEntries);
    onChange();
  };
  // The root key's stream carries both kinds of event.
  const [asOperator, asClient] = [session.peek().isRoot === true ? undefined : operator.value, client.value];
  if (asOperator !== undefined) void follow((signal) => asOperator.events({ signal }), onEvent, controller.signal);
  if (asClient !== undefined) void follow((signal) => clientEvents(asClient, signal), onEvent, controller.signal);
  return () => controller.abort();
}

function onRightsChange(): void {
  void refreshAccount().catch(() => undefined); // the header reports connection errors
}

/** A key that may list nothing gets no changes of files. */
async function* clientEvents(api: DepositoClient, signal: AbortSignal): AsyncGenerator<WatchEvent> {
  try {
    yield* api.watch({ signal, onRightsChange });
  } catch (error) {
    if (!(error instanceof DepositoProblem && error.slug === "forbidden")) throw error;
    yield* api.events({ signal, onRightsChange });
  }
}

async function follow(
  open: (signal: AbortSignal) => AsyncIterable<WatchEvent>,
  onEvent: (event: WatchEvent) => void,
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
  // The operator's and the client's connections break together. Report that only once.
  if (event.type === "connected") lastEventByKey.delete("disconnected");
  if (event.type === "disconnected") return previous === undefined;
  return previous !== undefined && previous !== serialized && !isRedundant(event, JSON.parse(previous) as ClusterEvent);
}

/**
 * Only the start and the end of a repair are logged, because the page already shows its progress. Another term without
 * a leader is not logged either.
 */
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
 * Returns the log with `event` added. Consecutive file events share one entry, because a node failure causes thousands.
 * Each draining node also has only one entry.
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
