/**
 * The HTTP route that streams changes of the cluster's state, as seen by this node, as server-sent events. A client
 * also receives the replication progress of its own files; an operator receives the progress of all repairs and of
 * nodes that are being emptied.
 */

import { z } from "zod";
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
import type { ClusterEvent, FileEvent } from "../../../../service/types.ts";
import type { ApiOptions } from "../../../options.ts";
import type { EventStreams, ServerSentEvent } from "../../event-streams.ts";
import { nodeMembershipJson } from "../../json/membership-json.ts";
import type { Route } from "../../route.ts";

/** `GET /v1/cluster/events`. */
export function clusterEventsRoute({ service }: ApiOptions, streams: EventStreams): Route {
  return {
    method: "get",
    path: "/v1/cluster/events",
    auth: "either",
    doc: {
      summary: "Stream changes of the leader, nodes, membership and replicas, as seen by this node",
      responses: {
        200: {
          description:
            "The current state, then each change. Every caller receives `leader`, `node` and `member` events. Operators also receive `repair` and `emptying` events. A client receives a `file` event when a replica of one of its own files is created, lost or deleted. A caller that stops reading is disconnected",
          content: {
            "text/event-stream": {
              schema: z.union([leadership, nodeStateChange, nodeMembership, repairProgress, emptying, fileProgress]),
            },
          },
        },
      },
      problems: ["too-many-requests"],
    },
    handle(exchange, client, root) {
      const grant = client ?? root;
      if (grant === undefined)
        return streams.serve(exchange, { client: undefined, isAuthorized: () => true }, (emit) =>
          service.clusterEvents((event) => emit(toServerSentEvent(event))),
        );
      // Credentials are checked only when the stream opens, so the stream must close when the secret is replaced.
      streams.serve(exchange, { client: client?.share, isAuthorized: () => service.isValid(grant) }, (send) => {
        const emit = (event: ClusterEvent | FileEvent) => send(toServerSentEvent(event));
        const isForOperators = ({ type }: ClusterEvent) => type === "repair" || type === "emptying";
        const unsubscribers = [
          service.clusterEvents((event) => (root === undefined && isForOperators(event) ? undefined : emit(event))),
          service.fileEvents(grant, emit),
        ];
        return () => {
          for (const unsubscribe of unsubscribers) unsubscribe();
        };
      });
    },
  };
}

function toServerSentEvent(event: ClusterEvent | FileEvent): ServerSentEvent {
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
