/**
 * HTTP routes with which operators change the cluster: add, change, drain and remove nodes, transfer leadership, and
 * raise the feature level after an upgrade.
 */

import { z } from "zod";
import {
  addNodeRequest,
  clusterLevel,
  editQuery,
  type Leadership,
  leadership,
  type MachineRemovalJson,
  machineRemoval,
  moveLeadershipRequest,
  type NodePruning,
  nodeEdit,
  nodeMembership,
  nodePruning,
} from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import { type NodeId, parseNodeId } from "../../../../base/ids.ts";
import { invariant } from "../../../../base/invariant.ts";
import { isRandomKey } from "../../../../service/access/derived-credentials.ts";
import type { MembershipContext } from "../../../../service/request/propose-once.ts";
import type { Exchange } from "../../../exchange.ts";
import { idempotencyKeyOf } from "../../../headers/idempotency-key.ts";
import type { ApiOptions } from "../../../options.ts";
import { percentDecode } from "../../../request-target.ts";
import { sendJson } from "../../../response.ts";
import { nodeMembershipJson } from "../../json/membership-json.ts";
import { jsonBody, readJson } from "../../json-body.ts";
import { jsonResponse, nodeIdParameter } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";
import { readQuery } from "../../validation.ts";

export const randomIdempotencyHeader = z.object({
  "Idempotency-Key": z.string().min(1).optional().meta({
    description:
      "A random UUID (version 4) that makes the request idempotent: send the same one with each retry, to any node. Keys in any other format are ignored",
  }),
});

export function addNodeRoute({ service, config }: ApiOptions): Route {
  return {
    method: "post",
    path: "/v1/cluster/nodes",
    auth: "operator",
    doc: {
      summary: "Add a node. It joins as a learner; if its role is voter, it starts voting once it has nearly caught up",
      request: { headers: randomIdempotencyHeader, body: jsonBody(addNodeRequest) },
      responses: { 202: jsonResponse("The change is committed; `GET /v1/cluster` shows its progress", nodeMembership) },
      problems: ["node-busy", "already-a-member", "node-mismatch", "node-unreachable", "invalid-header"],
    },
    async handle(exchange) {
      const { id: text, peer } = await readJson(exchange, addNodeRequest, config.limits);
      const id = parseNodeId(text);
      invariant(id !== undefined, () => `the schema accepted the invalid node id ${text}`);
      sendJson(exchange, 202, nodeMembershipJson(await service.addMember(id, peer, membershipContextOf(exchange))));
    },
  };
}

export function editNodeRoute({ service, config }: ApiOptions): Route {
  return {
    method: "patch",
    path: nodePath(),
    auth: "operator",
    doc: {
      summary: "Change a node's role, zone or machine. Votes and replicas then move as needed",
      request: { params: nodeIdParameter, headers: randomIdempotencyHeader, body: jsonBody(nodeEdit) },
      responses: { 202: jsonResponse("The change is committed; `GET /v1/cluster` shows its progress", nodeMembership) },
      problems: ["node-not-found", "node-busy", "last-voter", "node-unreachable", "node-mismatch", "invalid-header"],
    },
    async handle(exchange) {
      const id = nodeIdOf(exchange);
      const edit = await readJson(exchange, nodeEdit, config.limits);
      sendJson(exchange, 202, nodeMembershipJson(await service.setMember(id, edit, membershipContextOf(exchange))));
    },
  };
}

const suffix = "/drain";

/** `POST` and `DELETE /v1/cluster/nodes/{id}/drain`: start and cancel moving a node's replicas to other nodes. */
export function drainNodeRoutes({ service }: ApiOptions): readonly Route[] {
  const route = (method: "post" | "delete", summary: string, acceptedDescription: string): Route => ({
    method,
    path: nodePath(suffix),
    auth: "operator",
    doc: {
      summary,
      request: { params: nodeIdParameter, headers: randomIdempotencyHeader },
      responses: { 202: jsonResponse(acceptedDescription, nodeMembership) },
      problems: ["node-not-found", "node-busy", "invalid-header"],
    },
    async handle(exchange) {
      const context = { ...membershipContextOf(exchange), cancel: method === "delete" };
      sendJson(exchange, 202, nodeMembershipJson(await service.drainMember(nodeIdOf(exchange, suffix), context)));
    },
  });
  return [
    route(
      "post",
      "Drain a node: move its replicas to other nodes. The node keeps its vote and remains a member until it is removed",
      "The change is committed; the node is empty when `GET /v1/cluster` shows no replicas on it",
    ),
    route(
      "delete",
      "Stop draining a node",
      "The change is committed; the node keeps its remaining replicas and accepts new ones again",
    ),
  ];
}

export function pruneNodeRoute({ service }: ApiOptions): Route {
  return {
    method: "post",
    path: nodePath("/prune"),
    auth: "operator",
    doc: {
      summary: "Delete the file data on a node that the restored backup does not know",
      request: { params: nodeIdParameter, query: editQuery },
      responses: {
        200: jsonResponse("What the node now deletes in the background or, with `dryRun`, would delete", nodePruning),
      },
      problems: ["node-not-found", "node-busy", "node-unreachable"],
    },
    async handle(exchange) {
      const { dryRun } = readQuery(exchange, editQuery);
      const id = nodeIdOf(exchange, "/prune");
      const json: NodePruning = { id, ...(await service.pruneNode(id, dryRun)) };
      sendJson(exchange, 200, json);
    },
  };
}

const query = z.strictObject({
  "accept-data-loss": z.enum(["", "1", "true"]).optional().meta({
    description:
      "If present, replicas that only this node or machine holds are abandoned. Use it for one that is permanently gone",
  }),
});

export function removeNodeRoute({ service }: ApiOptions): Route {
  return {
    method: "delete",
    path: nodePath(),
    auth: "operator",
    doc: {
      summary:
        "Remove a node. Its vote ends or moves first, and it leaves the cluster once other nodes hold its replicas",
      request: { params: nodeIdParameter, query, headers: randomIdempotencyHeader },
      responses: { 202: jsonResponse("The change is committed; `GET /v1/cluster` shows its progress", nodeMembership) },
      problems: ["node-not-found", "node-busy", "last-voter", "node-unreachable", "invalid-header"],
    },
    async handle(exchange) {
      const acceptLoss = readQuery(exchange, query)["accept-data-loss"] !== undefined;
      const context = { ...membershipContextOf(exchange), acceptLoss };
      sendJson(exchange, 202, nodeMembershipJson(await service.removeMember(nodeIdOf(exchange), context)));
    },
  };
}

const machinePrefix = "/v1/cluster/machines/";

export function removeMachineRoute({ service }: ApiOptions): Route {
  return {
    method: "delete",
    path: `${machinePrefix}{machine}`,
    auth: "operator",
    doc: {
      summary: "Remove all nodes of a machine. They leave the cluster once other machines hold their replicas",
      request: {
        params: z.object({ machine: z.string().meta({ example: "10.0.0.3" }) }),
        query,
        headers: randomIdempotencyHeader,
      },
      responses: { 202: jsonResponse("The change is committed; `GET /v1/cluster` shows its progress", machineRemoval) },
      problems: ["node-not-found", "node-busy", "last-voter", "node-unreachable", "node-mismatch", "invalid-header"],
    },
    async handle(exchange) {
      const acceptLoss = readQuery(exchange, query)["accept-data-loss"] !== undefined;
      const machine = percentDecode(exchange.target.path.slice(machinePrefix.length), "invalid-request");
      const nodes = await service.removeMachine(machine, { ...membershipContextOf(exchange), acceptLoss });
      const json: MachineRemovalJson = {
        machine,
        membership: nodes.length > 0 ? "leaving" : "removed",
        nodes: [...nodes],
      };
      sendJson(exchange, 202, json);
    },
  };
}

export function moveLeadershipRoute({ service, config }: ApiOptions): Route {
  return {
    method: "post",
    path: "/v1/cluster/leader",
    auth: "operator",
    doc: {
      summary: "Transfer leadership to a voter",
      request: { body: jsonBody(moveLeadershipRequest) },
      responses: { 200: jsonResponse("The node is the leader", leadership) },
      problems: ["node-not-found", "node-mismatch", "node-unreachable"],
    },
    async handle(exchange) {
      const body = await readJson(exchange, moveLeadershipRequest, config.limits);
      const to = parseNodeId(body.to);
      invariant(to !== undefined, () => `the schema accepted the invalid node id ${body.to}`);
      const { term } = await service.moveLeadership(to);
      const json: Leadership = { leader: to, term };
      sendJson(exchange, 200, json);
    },
  };
}

export function raiseLevelRoute({ service }: ApiOptions): Route {
  return {
    method: "post",
    path: "/v1/cluster/level",
    auth: "operator",
    doc: {
      summary:
        "Raise the cluster's feature level to the highest that every node supports. The leader also does this automatically once all nodes have been up for a while",
      responses: { 200: jsonResponse("The level that is now in effect", clusterLevel) },
      problems: ["node-mismatch"],
    },
    async handle(exchange) {
      sendJson(exchange, 200, await service.raiseLevel());
    },
  };
}

export function membershipContextOf({ request, response }: Exchange): MembershipContext {
  const key = idempotencyKeyOf(request);
  // Only random keys count. Earlier releases ignored the header here, so a script may reuse a fixed key such as
  // `add-n4` for every repair.
  return { key: isRandomKey(key) ? key : undefined, isAborted: () => response.destroyed };
}

const prefix = "/v1/cluster/nodes/";

/** Returns the OpenAPI path template of a route that addresses one node. */
export function nodePath(suffix = ""): string {
  return `${prefix}{id}${suffix}`;
}

/**
 * Parses the node id between `/v1/cluster/nodes/` and `suffix` in the request path.
 * @throws {DepositoError} `node-not-found`, `invalid-request`
 */
export function nodeIdOf({ target: { path } }: Exchange, suffix = ""): NodeId {
  const text = percentDecode(path.slice(prefix.length, path.length - suffix.length), "invalid-request");
  const id = parseNodeId(text);
  if (id === undefined) throw new DepositoError("node-not-found", `'${text}' is not a valid node id`);
  return id;
}
