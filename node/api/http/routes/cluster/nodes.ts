/**
 * HTTP routes with which operators change the cluster: add, change, drain and remove nodes, transfer leadership, and
 * raise the feature level after an upgrade.
 */

import { z } from "zod";
import {
  addNodeRequest,
  clusterLevel,
  editQuery,
  leadership,
  type MachineRemovalJson,
  machineRemoval,
  moveLeadershipRequest,
  nodeEdit,
  nodeMembership,
  nodePruning,
} from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import { parseNodeId } from "../../../../base/ids.ts";
import { invariant } from "../../../../base/invariant.ts";
import { isRandomKey } from "../../../../service/access/derived-credentials.ts";
import type { MembershipContext } from "../../../../service/request/propose-once.ts";
import type { Exchange } from "../../../exchange.ts";
import { idempotencyKeyOf } from "../../../headers/idempotency-key.ts";
import type { ApiOptions } from "../../../options.ts";
import { hasAdminToken } from "../../authenticator.ts";
import { operatorRoute } from "../../declare-route.ts";
import { nodeMembershipJson } from "../../json/membership-json.ts";
import { pathSegment } from "../../path-parameters.ts";
import type { Route } from "../../route.ts";

export const randomIdempotencyHeader = z.object({
  "Idempotency-Key": z.string().min(1).optional().meta({
    description:
      "A random UUID (version 4) that makes the request idempotent: send the same one with each retry, to any node. Keys in any other format are ignored",
  }),
});

const committed = "The change is committed; `GET /v1/cluster` shows its progress";

export const nodeParameter = pathSegment(z.string().meta({ example: "n3" }), (text) => {
  const id = parseNodeId(text);
  if (id === undefined) throw new DepositoError("node-not-found", `'${text}' is not a valid node id`);
  return { id };
});

export function addNodeRoute({ service, config }: ApiOptions): Route {
  return operatorRoute("addNode", "post", "/v1/cluster/nodes")
    .describe("Add a node. It joins as a learner; if its role is voter, it starts voting once it has nearly caught up")
    .problems("node-busy", "already-a-member", "node-mismatch", "node-unreachable", "invalid-header")
    .headers(randomIdempotencyHeader)
    .body(addNodeRequest, config.limits)
    .json(202, committed, nodeMembership, async ({ exchange, body }) => {
      const { id: text, peer } = body;
      const id = parseNodeId(text);
      invariant(id !== undefined, () => `the schema accepted the invalid node id ${text}`);
      return nodeMembershipJson(await service.addMember(id, peer, membershipContextOf(exchange)));
    });
}

export function editNodeRoute({ service, config }: ApiOptions): Route {
  return operatorRoute("editNode", "patch", nodePath())
    .describe("Change a node's role, zone or machine. Votes and replicas then move as needed")
    .problems("node-not-found", "node-busy", "last-voter", "node-unreachable", "node-mismatch", "invalid-header")
    .headers(randomIdempotencyHeader)
    .parameter(nodeParameter)
    .body(nodeEdit, config.limits)
    .json(202, committed, nodeMembership, async ({ exchange, id, body: edit }) =>
      nodeMembershipJson(await service.setMember(id, edit, membershipContextOf(exchange))),
    );
}

/** `POST` and `DELETE /v1/cluster/nodes/{id}/drain`: start and cancel moving a node's replicas to other nodes. */
export function drainNodeRoutes({ service }: ApiOptions): readonly Route[] {
  const route = (routeId: string, method: "post" | "delete", summary: string, acceptedDescription: string): Route =>
    operatorRoute(routeId, method, nodePath("/drain"))
      .describe(summary)
      .problems("node-not-found", "node-busy", "invalid-header")
      .headers(randomIdempotencyHeader)
      .read(({ exchange }) => ({ context: membershipContextOf(exchange) }))
      .parameter(nodeParameter)
      .json(202, acceptedDescription, nodeMembership, async ({ context, id }) =>
        nodeMembershipJson(await service.drainMember(id, { ...context, cancel: method === "delete" })),
      );
  return [
    route(
      "drainNode",
      "post",
      "Drain a node: move its replicas to other nodes. The node keeps its vote and remains a member until it is removed",
      "The change is committed; the node is empty when `GET /v1/cluster` shows no replicas on it",
    ),
    route(
      "cancelDrain",
      "delete",
      "Stop draining a node",
      "The change is committed; the node keeps its remaining replicas and accepts new ones again",
    ),
  ];
}

export function pruneNodeRoute({ service }: ApiOptions): Route {
  return operatorRoute("pruneNode", "post", nodePath("/prune"))
    .describe("Delete the file data on a node that the restored backup does not know")
    .problems("node-not-found", "node-busy", "node-unreachable")
    .query(editQuery)
    .parameter(nodeParameter)
    .json(
      200,
      "What the node now deletes in the background or, with `dryRun`, would delete",
      nodePruning,
      async ({ query: { dryRun }, id }) => {
        return { id, ...(await service.pruneNode(id, dryRun)) };
      },
    );
}

const removalQuery = z.strictObject({
  "accept-data-loss": z.enum(["", "1", "true"]).optional().meta({
    description:
      "If present, replicas that only this node or machine holds are abandoned. Use it for one that is permanently gone",
  }),
});

export function removeNodeRoute({ service }: ApiOptions): Route {
  return operatorRoute("removeNode", "delete", nodePath())
    .describe(
      "Remove a node. Its vote ends or moves first, and it leaves the cluster once other nodes hold its replicas",
    )
    .problems("node-not-found", "node-busy", "last-voter", "node-unreachable", "invalid-header")
    .headers(randomIdempotencyHeader)
    .consent()
    .query(removalQuery)
    .read(({ exchange }) => ({ context: membershipContextOf(exchange) }))
    .parameter(nodeParameter)
    .json(202, committed, nodeMembership, async ({ query, context, consent, id }) => {
      const acceptLoss = query["accept-data-loss"] !== undefined;
      return nodeMembershipJson(await service.removeMember(id, { ...context, acceptLoss, consent }));
    });
}

const machineParameter = pathSegment(z.string().meta({ example: "10.0.0.3" }), (machine) => ({ machine }));

export function removeMachineRoute({ service }: ApiOptions): Route {
  return operatorRoute("removeMachine", "delete", "/v1/cluster/machines/{machine}")
    .describe("Remove all nodes of a machine. They leave the cluster once other machines hold their replicas")
    .problems("node-not-found", "node-busy", "last-voter", "node-unreachable", "node-mismatch", "invalid-header")
    .headers(randomIdempotencyHeader)
    .consent()
    .query(removalQuery)
    .parameter(machineParameter)
    .json(
      202,
      committed,
      machineRemoval,
      async ({ exchange, query, consent, machine }): Promise<MachineRemovalJson> => {
        const acceptLoss = query["accept-data-loss"] !== undefined;
        const nodes = await service.removeMachine(machine, { ...membershipContextOf(exchange), acceptLoss, consent });
        return { machine, membership: nodes.length > 0 ? "leaving" : "removed", nodes: [...nodes] };
      },
    );
}

export function moveLeadershipRoute({ service, config }: ApiOptions): Route {
  return operatorRoute("moveLeadership", "post", "/v1/cluster/leader")
    .describe("Transfer leadership to a voter")
    .problems("node-not-found", "node-mismatch", "node-unreachable")
    .body(moveLeadershipRequest, config.limits)
    .json(200, "The node is the leader", leadership, async ({ body }) => {
      const to = parseNodeId(body.to);
      invariant(to !== undefined, () => `the schema accepted the invalid node id ${body.to}`);
      const { term } = await service.moveLeadership(to);
      return { leader: to, term };
    });
}

export function raiseLevelRoute({ service }: ApiOptions): Route {
  return operatorRoute("raiseLevel", "post", "/v1/cluster/level")
    .describe(
      "Raise the cluster's feature level to the highest that every node supports. The leader also does this automatically once all nodes have been up for a while",
    )
    .problems("node-mismatch")
    .json(200, "The level that is now in effect", clusterLevel, () => service.raiseLevel());
}

export function membershipContextOf({ request, response }: Exchange): MembershipContext {
  const key = idempotencyKeyOf(request);
  // Only random keys count. Earlier releases ignored the header here, so a script may reuse a fixed key such as
  // `add-n4` for every repair.
  return {
    key: isRandomKey(key) ? key : undefined,
    isAborted: () => response.destroyed,
    isByPassword: !hasAdminToken(request),
  };
}

/** Returns the OpenAPI path template of a route that addresses one node. */
export function nodePath(suffix = ""): string {
  return `/v1/cluster/nodes/{id}${suffix}`;
}
