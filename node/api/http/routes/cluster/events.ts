/**
 * The HTTP route that streams changes of the cluster's state, as seen by this node, as server-sent events. A client
 * also receives the replication progress of its own files, and on request their changes; an operator receives the progress of all repairs and of
 * nodes that are being emptied.
 */

import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { eventsQuery, type FileChange, fileChange } from "../../../../../client/wire/change.ts";
import {
  type EmptyingJson,
  emptying,
  type FileProgress,
  fileProgress,
  type Leadership,
  leadership,
  type NodeMembershipJson,
  type NodeStateJson,
  nodeMembership,
  nodeStateChange,
  type RepairProgress,
  repairProgress,
} from "../../../../../client/wire.ts";
import { type Clock, repeatEvery } from "../../../../base/clock.ts";
import { DepositoError } from "../../../../base/errors.ts";
import type { FileEvent } from "../../../../catalog/events/event.ts";
import { sizeOf } from "../../../../catalog/model/seal.ts";
import type { ClusterEvent } from "../../../../service/cluster/cluster-events.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import type { ReplicaEvent } from "../../../../service/types.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import type { EventStreams } from "../../../transfer/event-streams.ts";
import { eitherRoute } from "../../declare-route.ts";
import { nodeMembershipJson } from "../../json/membership-json.ts";
import { setPartialHeader } from "../../json/partial-mark.ts";
import type { Route } from "../../route.ts";

const format = {
  opening: "retry: 1000\n\n",
  keepAlive: { text: ": keep-alive\n\n", everyMs: 15_000 },
  breaksAtEnd: false,
};
const rightsCheckMs = 1000;

/** `GET /v1/cluster/events`. */
export function clusterEventsRoute({ service }: ApiOptions, streams: EventStreams): Route {
  return eitherRoute("watchCluster", "get", "/v1/cluster/events", ["s3:ListBucket"])
    .describe("Stream changes of the leader, nodes, membership, replicas and files, as seen by this node")
    .problems("invalid-query", "forbidden", "too-many-requests")
    .query(eventsQuery)
    .respond(
      {
        200: {
          description:
            "The current state, then each change. Every caller receives `leader`, `node` and `member` events. Operators also receive `repair` and `emptying` events. A client receives a `file` event when a replica of one of its own files is created, lost or deleted, and a `rights` event without fields when its rights change. A caller that stops reading is disconnected. With `changes`, the stream also ends if this node loses the leader or would skip a change; changes between two streams are not repeated. The header `Deposito-Partial: true` says that the caller may not list every name under `changes`",
          content: {
            "text/event-stream": {
              schema: z.union([
                leadership,
                nodeStateChange,
                nodeMembership,
                repairProgress,
                emptying,
                fileProgress,
                fileChange,
              ]),
            },
          },
        },
      },
      ({ exchange, grant: client, root, query }) => {
        const grant = client ?? root;
        const { changes: prefix } = query;
        if (prefix !== undefined && grant === undefined)
          throw new DepositoError("forbidden", "the admin token may not list files: use a key, or leave out `changes`");
        const changes = prefix === undefined ? undefined : grant && service.fileChanges(grant, prefix);
        if (prefix !== undefined && grant !== undefined) setPartialHeader(exchange.response, grant, prefix);
        // Credentials are checked only when the stream opens, so the stream must close when the secret is replaced.
        const isAuthorized = () => grant === undefined || service.isValid(grant);
        // An operator can always watch the cluster.
        const share = (changes === undefined ? client : grant)?.share;
        streams.serve(exchange, { ...format, share, isAuthorized }, ({ send, end }) => {
          const emit = (event: ClusterEvent | ReplicaEvent) => send(textOf(toServerSentEvent(event)));
          const isForOperators = ({ type }: ClusterEvent) => type === "repair" || type === "emptying";
          const unsubscribers = [
            service.clusterEvents((event) => (client !== undefined && isForOperators(event) ? undefined : emit(event))),
            grant && service.replicaEvents(grant, emit, end),
            grant && onRightsChange(grant, exchange.clock, () => send(textOf({ event: "rights", data: {} }))),
            changes?.({ onEvents: (events) => send(events.map(changeText).join("")), onLost: end }),
          ];
          return () => {
            for (const unsubscribe of unsubscribers) unsubscribe?.();
          };
        });
      },
    );
}

/** The stream's own check of the credentials keeps the grant current. Returns a function that unsubscribes. */
function onRightsChange(grant: Grant, clock: Clock, listener: () => void): () => void {
  const summarize = () => [grant.rights, grant.exceptions, grant.hasFullAccess];
  let known = summarize();
  return repeatEvery(clock, rightsCheckMs, () => {
    const current = summarize();
    if (!isDeepStrictEqual(current, known)) listener();
    known = current;
  });
}

/** One event of a `text/event-stream` (WHATWG HTML §9.2); `data` is sent as one line of JSON. */
interface ServerSentEvent {
  readonly event: string;
  readonly data: unknown;
}

function textOf({ event, data }: ServerSentEvent): string {
  return `event: ${event}\ndata: ${JSON.stringify(data)}\n\n`;
}

function changeText({ name: event, file: name, at, record, versionId }: FileEvent): string {
  const data: FileChange = { event, name, at: isoTime(at), size: record && sizeOf(record), versionId };
  return textOf({ event: "change", data });
}

function toServerSentEvent(event: ClusterEvent | ReplicaEvent): ServerSentEvent {
  switch (event.type) {
    case "leader": {
      const data: Leadership = { leader: event.leader ?? null, term: event.term };
      return { event: "leader", data };
    }
    case "node": {
      const data: NodeStateJson = { id: event.node, state: event.state };
      return { event: "node", data };
    }
    case "repair": {
      const { type, ...data } = event;
      return { event: type, data: data satisfies RepairProgress };
    }
    case "emptying": {
      const { present, missing, pendingDeletion: doomed } = event.replicas;
      const data: EmptyingJson = { id: event.node, condition: event.condition, present, missing, doomed };
      return { event: "emptying", data };
    }
    case "file": {
      const { type, ...data } = event;
      return { event: type, data: data satisfies FileProgress };
    }
    case "member": {
      const data: NodeMembershipJson = nodeMembershipJson(event);
      return { event: "member", data };
    }
  }
}
