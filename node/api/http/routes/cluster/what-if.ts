/**
 * The HTTP route that predicts which files would become unreachable or be at risk if given nodes, machines or remotes
 * were switched off. It changes nothing, and is meant for planning maintenance.
 */

import { type WhatIfJson, whatIf, whatIfQuery } from "../../../../../client/wire/what-if.ts";
import { DepositoError } from "../../../../base/errors.ts";
import type { NodeId } from "../../../../base/ids.ts";
import type { MemberInfo } from "../../../../catalog/model/types.ts";
import { machineOf } from "../../../../catalog/placement/machines.ts";
import type { FilesAtRisk } from "../../../../maintenance/health/risk-counter.ts";
import { RequestQueue } from "../../../admission/request-queue.ts";
import type { ApiOptions } from "../../../options.ts";
import { eitherRoute } from "../../declare-route.ts";
import type { Route } from "../../route.ts";
import { machineNamer } from "./machine-names.ts";

/** Concurrency is low because one request may scan all records of a client. */
const queueLimits = { concurrency: 2 };

export function whatIfRoute({ service, endpoints }: ApiOptions): Route {
  const queue = new RequestQueue(queueLimits);
  return eitherRoute("foreseeOutage", "get", "/v1/cluster/what-if", ["s3:ListBucket"])
    .describe(
      "Predict whether writes would stop, and which files would be unreachable, at risk or lost, if the given nodes, machines or remotes were switched off",
    )
    .problems("node-not-found")
    .query(whatIfQuery)
    .largeJson(
      "The prediction for the client's own files or, for an operator, for all files",
      whatIf,
      async ({ exchange, grant, query }) => {
        const names = query.nodes.split(",");
        const status = await service.clusterStatus();
        const members = status.nodes.map(({ member }) => member);
        const remotes = status.remotes
          .map(({ record }) => record)
          .filter((remote) => names.some((name) => isNamed(remote, name)));
        const others = names.filter((name) => !remotes.some((remote) => isNamed(remote, name)));
        const nameOf = machineNamer(members, endpoints?.() ?? [], grant);
        const nodes = [...new Set(others.flatMap((name) => nodesNamed(name, members, nameOf)))];
        if (grant !== undefined) await queue.acquire(grant.share, exchange.response);
        const forecast = await service.whatIf({
          grant,
          nodes,
          remotes: remotes.map(({ id }) => id),
          isAborted: () => exchange.response.destroyed,
        });
        return {
          nodes,
          ...(remotes.length > 0 && { remotes: remotes.map(({ name }) => name) }),
          ...(forecast.hostedRemotes.length > 0 && { hostedRemotes: [...forecast.hostedRemotes] }),
          safe: forecast.harm === undefined,
          majority: forecast.hasMajority,
          ...(status.quorums.keyHolders !== undefined && { keys: forecast.hasKey }),
          ...(forecast.harm === "voter-with-key" && { losesVoterWithKey: true }),
          writes: forecast.acceptsWrites,
          files: countsJson(forecast.files),
          folders: [...forecast.folders].map(([prefix, files]) => ({ prefix, ...countsJson(files) })),
          names: [...forecast.names],
        };
      },
    );
}

function isNamed(remote: { readonly name: string }, name: string): boolean {
  return name.replace(/^remote:/, "").toLowerCase() === remote.name.toLowerCase();
}

/** The node with this id, or else the nodes of the machine with this name. @throws {DepositoError} `node-not-found` */
function nodesNamed(name: string, members: readonly MemberInfo[], nameOf: (machine: string) => string): NodeId[] {
  const node = members.find(({ id }) => id === name);
  if (node !== undefined) return [node.id];
  const machine = name.replace(/^machine:/, "");
  const nodes = members.filter((member) => nameOf(machineOf(member)) === machine).map(({ id }) => id);
  if (nodes.length > 0) return nodes;
  throw new DepositoError(
    "node-not-found",
    `there is no node or machine ${name} in the cluster, and no such remote; its status lists them`,
  );
}

function countsJson({ short, atRisk, unreadable, lost }: FilesAtRisk): WhatIfJson["files"] {
  return { short, atRisk, unreachable: unreadable - lost, lost };
}
