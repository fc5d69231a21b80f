import { z } from "zod";
import {
  addNodeRequest,
  clusterLevel,
  type Leadership,
  leadership,
  moveLeadershipRequest,
  nodeMembership,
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

const randomIdempotencyHeader = z.object({
  "Idempotency-Key": z.string().min(1).optional().meta({
    description:
      "A random UUID (version 4), the same when the request is sent again, to any node: then it counts once. Other keys have no effect here",
  }),
});

/** `POST /v1/cluster/nodes`: adds a node that was started and is waiting. */
export function addNodeRoute({ service, config }: ApiOptions): Route {
  return {
    method: "post",
    path: "/v1/cluster/nodes",
    auth: "operator",
    doc: {
      summary: "Add a node: it catches up as a learner, and votes, if it is a voter, when it is close",
      request: { headers: randomIdempotencyHeader, body: jsonBody(addNodeRequest) },
      responses: { 202: jsonResponse("It is decided; GET /v1/cluster shows how far it is", nodeMembership) },
      problems: ["node-busy", "already-a-member", "node-mismatch", "node-unreachable", "invalid-header"],
    },
    async handle(exchange) {
      const { id: text, peer } = await readJson(exchange, addNodeRequest, config.limits);
      const id = parseNodeId(text);
      invariant(id !== undefined, () => `the schema let ${text} through`);
      sendJson(exchange, 202, nodeMembershipJson(await service.addMember(id, peer, membershipContextOf(exchange))));
    },
  };
}

const suffix = "/drain";

/** `POST` and `DELETE /v1/cluster/nodes/{id}/drain`: has a node's replicas made on others, or cancels that. */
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
      "Drain a node: its replicas are made elsewhere first; it votes on, and stays until it is removed",
      "It is decided; the node is empty when GET /v1/cluster shows no replicas for it",
    ),
    route("delete", "Drain a node no longer", "It is decided: the node keeps what it has, and takes replicas again"),
  ];
}

const query = z.strictObject({
  "accept-data-loss": z
    .enum(["", "1", "true"])
    .optional()
    .meta({ description: "Given: what only this node holds is given up. For a node that is gone for good" }),
});

/** `DELETE /v1/cluster/nodes/{id}`: takes a node out of the group once other nodes have its replicas. */
export function removeNodeRoute({ service }: ApiOptions): Route {
  return {
    method: "delete",
    path: nodePath(),
    auth: "operator",
    doc: {
      summary: "Remove a node: it stops voting at once, and leaves when other nodes have its replicas",
      request: { params: nodeIdParameter, query, headers: randomIdempotencyHeader },
      responses: { 202: jsonResponse("It is decided; GET /v1/cluster shows how far it is", nodeMembership) },
      problems: ["node-not-found", "node-busy", "last-voter", "node-unreachable", "invalid-header"],
    },
    async handle(exchange) {
      const acceptLoss = readQuery(exchange, query)["accept-data-loss"] !== undefined;
      const context = { ...membershipContextOf(exchange), acceptLoss };
      sendJson(exchange, 202, nodeMembershipJson(await service.removeMember(nodeIdOf(exchange), context)));
    },
  };
}

/** `POST /v1/cluster/leader`: hands leadership to a node. */
export function moveLeadershipRoute({ service, config }: ApiOptions): Route {
  return {
    method: "post",
    path: "/v1/cluster/leader",
    auth: "operator",
    doc: {
      summary: "Hand leadership to a voter",
      request: { body: jsonBody(moveLeadershipRequest) },
      responses: { 200: jsonResponse("It leads", leadership) },
      problems: ["node-not-found", "node-mismatch", "node-unreachable"],
    },
    async handle(exchange) {
      const body = await readJson(exchange, moveLeadershipRequest, config.limits);
      const to = parseNodeId(body.to);
      invariant(to !== undefined, () => `the schema let ${body.to} through`);
      const { term } = await service.moveLeadership(to);
      const json: Leadership = { leader: to, term };
      sendJson(exchange, 200, json);
    },
  };
}

/** `POST /v1/cluster/level`: turns on what a new release brings. */
export function raiseLevelRoute({ service }: ApiOptions): Route {
  return {
    method: "post",
    path: "/v1/cluster/level",
    auth: "operator",
    doc: {
      summary:
        "Raise the group's level now, as far as every node can follow; the leader does so when all have been up for a while",
      responses: { 200: jsonResponse("The group decides by its rules from now on", clusterLevel) },
      problems: ["node-mismatch"],
    },
    async handle(exchange) {
      sendJson(exchange, 200, await service.raiseLevel());
    },
  };
}

function membershipContextOf({ request, response }: Exchange): MembershipContext {
  const key = idempotencyKeyOf(request);
  // Earlier releases ignored keys here, so a script may send one such as `add-n4` with every repair.
  return { key: isRandomKey(key) ? key : undefined, isAborted: () => response.destroyed };
}

const prefix = "/v1/cluster/nodes/";

/** The path of requests about one node, for the OpenAPI document. */
export function nodePath(suffix = ""): string {
  return `${prefix}{id}${suffix}`;
}

/**
 * The node that the path names, between `/v1/cluster/nodes/` and `suffix`.
 * @throws {DepositoError} `node-not-found`, `invalid-request`
 */
export function nodeIdOf({ target: { path } }: Exchange, suffix = ""): NodeId {
  const text = percentDecode(path.slice(prefix.length, path.length - suffix.length), "invalid-request");
  const id = parseNodeId(text);
  if (id === undefined) throw new DepositoError("node-not-found", `no node can have the id '${text}'`);
  return id;
}
