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

/**
 * `GET /v1/cluster/events`: the state of the group and its changes, as this node sees it; for a client also the
 * progress of its own files' replicas, for an operator that of all files and nodes.
 */
export function clusterEventsRoute({ service }: ApiOptions, streams: EventStreams): Route {
  return {
    method: "get",
    path: "/v1/cluster/events",
    auth: "either",
    doc: {
      summary: "Follow changes of leader, nodes, membership and replicas, as this node sees them",
      responses: {
        200: {
          description:
            "First how things stand, then each change: `leader`, `node` and `member` events; for operators `repair` and `emptying`, for clients `file`, of their own files only, when replicas of it are made, lost or dropped. Who does not read is cut off",
          content: {
            "text/event-stream": {
              schema: z.union([leadership, nodeStateChange, nodeMembership, repairProgress, emptying, fileProgress]),
            },
          },
        },
      },
      problems: ["too-many-requests"],
    },
    handle(exchange, grant) {
      if (grant === undefined)
        return streams.serve(exchange, { client: undefined, isAuthorized: () => true }, (emit) =>
          service.clusterEvents((event) => emit(toServerSentEvent(event))),
        );
      // Credentials are checked only at the beginning, so the stream must end when the secret is replaced.
      streams.serve(exchange, { client: grant.clientId, isAuthorized: () => service.isValid(grant) }, (send) => {
        const emit = (event: ClusterEvent | FileEvent) => send(toServerSentEvent(event));
        const isForOperators = ({ type }: ClusterEvent) => type === "repair" || type === "emptying";
        const unsubscribers = [
          service.clusterEvents((event) => (isForOperators(event) ? undefined : emit(event))),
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
      const { present, missing, doomed } = event.replicas;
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
