import { z } from "zod";
import {
  addNodeRequest,
  groupLevel,
  type Leadership,
  leadership,
  moveLeadershipRequest,
  nodeMembership,
} from "../../../../client/wire.ts";
import { DepositoError } from "../../../base/errors.ts";
import { type NodeId, parseNodeId } from "../../../base/ids.ts";
import { invariant } from "../../../base/invariant.ts";
import type { AskedOfGroup } from "../../../depot/order-once.ts";
import { isRandomKey } from "../../../depot/repeated-credentials.ts";
import type { ApiOptions } from "../../context.ts";
import type { Exchange } from "../../exchange.ts";
import { keyOf } from "../../headers/idempotency-key.ts";
import { sendJson } from "../../reply.ts";
import { percentDecode } from "../../target.ts";
import { documents, nodeIdParameter } from "../descriptions.ts";
import { jsonBody, readJson } from "../json-body.ts";
import { nodeMembershipJson } from "../membership-json.ts";
import type { Route } from "../route.ts";
import { readQuery } from "../validation.ts";

const repeatable = z.object({
  "Idempotency-Key": z.string().min(1).optional().meta({
    description:
      "A random UUID (version 4), the same when the request is sent again, to any node: then it counts once. Other keys have no effect here",
  }),
});

/** `POST /v1/cluster/nodes`: adds a node that was started and is waiting. */
export function addNodeRoute({ depot, config }: ApiOptions): Route {
  return {
    method: "post",
    path: "/v1/cluster/nodes",
    auth: "operator",
    describe: {
      summary: "Add a node: it catches up as a learner, and votes, if it is a voter, when it is close",
      request: { headers: repeatable, body: jsonBody(addNodeRequest) },
      responses: { 202: documents("It is decided; GET /v1/cluster shows how far it is", nodeMembership) },
      problems: ["node-busy", "already-a-member", "node-mismatch", "node-unreachable", "invalid-header"],
    },
    async handle(exchange) {
      const { id: text, peer } = await readJson(exchange, addNodeRequest, config.limits);
      const id = parseNodeId(text);
      invariant(id !== undefined, () => `the schema let ${text} through`);
      sendJson(exchange, 202, nodeMembershipJson(await depot.addMember(id, peer, askedBy(exchange))));
    },
  };
}

const suffix = "/drain";

/** `POST` and `DELETE /v1/cluster/nodes/{id}/drain`: has a node's replicas made on others, or cancels that. */
export function drainNodeRoutes({ depot }: ApiOptions): readonly Route[] {
  const route = (method: "post" | "delete", summary: string, decided: string): Route => ({
    method,
    path: nodePath(suffix),
    auth: "operator",
    describe: {
      summary,
      request: { params: nodeIdParameter, headers: repeatable },
      responses: { 202: documents(decided, nodeMembership) },
      problems: ["node-not-found", "node-busy", "invalid-header"],
    },
    async handle(exchange) {
      const asked = { ...askedBy(exchange), cancel: method === "delete" };
      sendJson(exchange, 202, nodeMembershipJson(await depot.drainMember(nodeIdOf(exchange, suffix), asked)));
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
export function removeNodeRoute({ depot }: ApiOptions): Route {
  return {
    method: "delete",
    path: nodePath(),
    auth: "operator",
    describe: {
      summary: "Remove a node: it stops voting at once, and leaves when other nodes have its replicas",
      request: { params: nodeIdParameter, query, headers: repeatable },
      responses: { 202: documents("It is decided; GET /v1/cluster shows how far it is", nodeMembership) },
      problems: ["node-not-found", "node-busy", "last-voter", "node-unreachable", "invalid-header"],
    },
    async handle(exchange) {
      const acceptLoss = readQuery(exchange, query)["accept-data-loss"] !== undefined;
      const asked = { ...askedBy(exchange), acceptLoss };
      sendJson(exchange, 202, nodeMembershipJson(await depot.removeMember(nodeIdOf(exchange), asked)));
    },
  };
}

/** `POST /v1/cluster/leader`: hands leadership to a node. */
export function moveLeadershipRoute({ depot, config }: ApiOptions): Route {
  return {
    method: "post",
    path: "/v1/cluster/leader",
    auth: "operator",
    describe: {
      summary: "Hand leadership to a voter",
      request: { body: jsonBody(moveLeadershipRequest) },
      responses: { 200: documents("It leads", leadership) },
      problems: ["node-not-found", "node-mismatch", "node-unreachable"],
    },
    async handle(exchange) {
      const body = await readJson(exchange, moveLeadershipRequest, config.limits);
      const to = parseNodeId(body.to);
      invariant(to !== undefined, () => `the schema let ${body.to} through`);
      const { term } = await depot.moveLeadership(to);
      const json: Leadership = { leader: to, term };
      sendJson(exchange, 200, json);
    },
  };
}

/** `POST /v1/cluster/level`: turns on what a new release brings. */
export function raiseLevelRoute({ depot }: ApiOptions): Route {
  return {
    method: "post",
    path: "/v1/cluster/level",
    auth: "operator",
    describe: {
      summary:
        "Raise the group's level now, as far as every node can follow; the leader does so when all have been up for a while",
      responses: { 200: documents("The group decides by its rules from now on", groupLevel) },
      problems: ["node-mismatch"],
    },
    async handle(exchange) {
      sendJson(exchange, 200, await depot.raiseLevel());
    },
  };
}

function askedBy({ request, response }: Exchange): AskedOfGroup {
  const key = keyOf(request);
  // Earlier releases ignored keys here, so a script may send one such as `add-n4` with every repair.
  return { key: isRandomKey(key) ? key : undefined, hasLeft: () => response.destroyed };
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
