/** Tells a listener what happens to a client's files, as this node applies it. It sees only names that it may list. */

import { isDeepStrictEqual } from "node:util";
import { repeatEvery } from "../../base/clock.ts";
import { sliceMs } from "../../base/flow/pacer.ts";
import type { TickLimiter } from "../../base/flow/tick-limiter.ts";
import type { FileEvent } from "../../catalog/events/event.ts";
import { currentEventsOf } from "../../catalog/events/file-events.ts";
import { isHidden } from "../../catalog/model/names.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import { isValid } from "../access/authentication.ts";
import { healthOf } from "../file-health/file-health.ts";
import type { ServiceOptions } from "../options.ts";
import type { Grant } from "../request/grant.ts";
import { scanScope } from "../request/scan-scope.ts";
import type { SharedBarrier } from "../request/shared-barrier.ts";
import type { ReplicaEvent } from "../types.ts";

type Options = Pick<ServiceOptions, "replication" | "gossip" | "clock">;
type StepOptions = Options & { readonly ticks: TickLimiter };
type ChangeOptions = StepOptions & { readonly barrier: SharedBarrier };

/** A node without a leader would stay silent, and would not learn that the listener's key was removed. */
const confirmEveryMs = 5000;
const eventsPerStep = 256;
const maxWaitingEvents = 20_000;

export interface Listener {
  /** In the order of the log; never empty. */
  readonly onEvents: (events: readonly FileEvent[]) => void;
  /** The listener has missed events, or may miss some, and gets no more. */
  readonly onLost: () => void;
}

/** Subscribes a listener, and returns the function that unsubscribes it. */
export type Subscribe = (listener: Listener) => () => void;

/**
 * Offers the changes of the files under `prefix`. The caller must stop once the grant is no longer valid.
 * @throws {DepositoError} `forbidden` if the key may list none of them
 */
export function fileChanges(options: ChangeOptions, grant: Grant, prefix: string): Subscribe {
  const { replication, clock, barrier } = options;
  const requireListing = () =>
    grant.access.peek(() => scanScope(replication.catalog, refreshGrant(options, grant), prefix));
  requireListing();
  grant.access.relyOn(() => grant.narrowPrefix(prefix).length > 0);
  return ({ onEvents, onLost }) => {
    const show = (event: FileEvent) => (mayList(grant, event.file) ? redacted(options, grant, event) : undefined);
    const queue = stepQueue(options, grant, show, onEvents);
    const lose = () => {
      stop();
      onLost();
    };
    const collect = (events: readonly FileEvent[]) => {
      if (!queue.add(events.filter(({ clientId, file }) => clientId === grant.clientId && file.startsWith(prefix))))
        lose();
    };
    const stopEvents = replication.events.listen(collect, lose, currentEventsOf);
    const stopTimer = repeatEvery(clock, confirmEveryMs, () => void barrier.pass().then(requireListing).catch(lose));
    const stop = () => {
      queue.clear();
      stopEvents();
      stopTimer();
    };
    return stop;
  };
}

interface StepQueue<Item> {
  /** Returns false if too many events wait. The caller must then end the stream. */
  add(events: readonly Item[]): boolean;
  isEmpty(): boolean;
  clear(): void;
}

/** Passes events on in steps, because a large batch times many listeners, or times a large policy, would stall the node. */
function stepQueue<Item>(
  options: StepOptions,
  grant: Grant,
  show: (event: Item) => Item | undefined,
  onEvents: (events: readonly Item[]) => void,
): StepQueue<Item> {
  const { clock, ticks } = options;
  const waiting: Item[] = [];
  let isSending = false;
  const sendWaiting = async () => {
    isSending = true;
    while (waiting.length > 0) {
      await ticks.acquire();
      refreshGrant(options, grant);
      const endMs = clock.monotonicMs() + sliceMs;
      const shown: Item[] = [];
      let count = 0;
      for (const event of waiting) {
        const visible = show(event);
        if (visible !== undefined) shown.push(visible);
        if (++count === eventsPerStep || clock.monotonicMs() >= endMs) break;
      }
      waiting.splice(0, count);
      if (shown.length > 0) onEvents(shown);
    }
    isSending = false;
  };
  return {
    add(events) {
      if (waiting.length + events.length > maxWaitingEvents) return false;
      for (const event of events) waiting.push(event);
      if (!isSending && waiting.length > 0) void sendWaiting();
      return true;
    },
    isEmpty: () => waiting.length === 0,
    clear() {
      waiting.length = 0;
    },
  };
}

/**
 * Reports when replicas of the client's files are created, lost or dropped, except for new files that start with all
 * their replicas. `onLost` is as in `Listener`. Returns the function that unsubscribes.
 */
export function replicaEvents(
  options: StepOptions,
  grant: Grant,
  listener: (event: ReplicaEvent) => void,
  onLost?: () => void,
): () => void {
  const show = (event: ReplicaEvent) => (mayList(grant, event.name) ? event : undefined);
  const queue = stepQueue(options, grant, show, (events) => {
    for (const event of events) listener(event);
  });
  const stop = () => {
    queue.clear();
    stopWatching();
  };
  const stopWatching: () => void = options.replication.files.watch(grant.clientId, undefined, ({ before, after }) => {
    if (after === undefined) return;
    const isNew = before?.blob.blobId !== after.blob.blobId;
    const { state, placement } = healthOf(options, after);
    if (isNew && state === "safe") return;
    const countOf = (...states: readonly string[]) =>
      placement.filter((replica) => states.includes(replica.state)).length;
    const { name, version, replicas } = after;
    const [present, missing] = [countOf("present"), countOf("missing", "damaged")];
    const event: ReplicaEvent = { type: "file", name, version, replicas, present, missing, state };
    // Only a policy's document can make the decision slow.
    if (queue.isEmpty() && !refreshGrant(options, grant).hasDocuments) {
      if (mayList(grant, name)) listener(event);
    } else if (!queue.add([event])) {
      stop();
      onLost?.();
    }
  });
  return stop;
}

/**
 * Updates the grant to the current rights and time, because a stream can stay open long after its request was checked.
 */
function refreshGrant(options: Options, grant: Grant): Grant {
  if (isValid(options, grant) && grant.hasDocuments) grant.access.describe({ nowMs: options.clock.wallMs() });
  return grant;
}

function mayList(grant: Grant, name: string): boolean {
  return !isHidden(name) && grant.mayAlso("list", name, { isPrefix: false });
}

/**
 * Removes what a listing would not show a limited key either: who made the change, and an unreadable file's metadata.
 */
function redacted({ replication }: Options, grant: Grant, event: FileEvent): FileEvent {
  if (grant.hasFullAccess && !grant.hasDocuments) return event;
  const { principal: _principal, request: _request, ...shown } = event;
  const { record, file } = shown;
  if (record === undefined) return shown;
  const { tags, s3Tag } = record.attributes ?? {};
  // A policy's conditions see the tags of the current file, which may have replaced this one already.
  const isVersion = !isDeepStrictEqual(tags, readFile(replication.catalog, grant.clientId, file)?.attributes?.tags);
  return grant.mayAlso("get", file, { isVersion }) ? shown : { ...shown, record: { ...record, attributes: { s3Tag } } };
}
