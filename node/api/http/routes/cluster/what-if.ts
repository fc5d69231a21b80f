import { type WhatIfJson, whatIf, whatIfQuery } from "../../../../../client/what-if-wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import { parseNodeId } from "../../../../base/ids.ts";
import type { FilesAtRisk } from "../../../../maintenance/health/risk-counter.ts";
import { RequestQueue } from "../../../admission/request-queue.ts";
import type { ApiOptions } from "../../../options.ts";
import { sendCompressedJson } from "../../../response.ts";
import { jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";
import { readQuery } from "../../validation.ts";

/** All records of a client may be read for it. */
const queueLimits = { concurrency: 2, maxQueued: 1024 };

/** `GET /v1/cluster/what-if`: a client's own files, or for operators the number of all. */
export function whatIfRoute({ service }: ApiOptions): Route {
  const queue = new RequestQueue(queueLimits);
  return {
    method: "get",
    path: "/v1/cluster/what-if",
    auth: "either",
    doc: {
      summary: "Foresee which files would be out of reach, at risk or lost if some nodes were switched off",
      request: { query: whatIfQuery },
      responses: { 200: jsonResponse("The client's own files, or everybody's", whatIf) },
      problems: ["node-not-found"],
    },
    async handle(exchange, grant) {
      const nodes = readQuery(exchange, whatIfQuery)
        .nodes.split(",")
        .map((text) => {
          const node = parseNodeId(text);
          if (node === undefined) throw new DepositoError("node-not-found", `no node can have the id '${text}'`);
          return node;
        });
      if (grant !== undefined) await queue.acquire(grant.clientId, exchange.response);
      const forecast = await service.whatIf({ grant, nodes, isAborted: () => exchange.response.destroyed });
      const json: WhatIfJson = {
        nodes,
        majority: forecast.hasMajority,
        files: sumsJson(forecast.files),
        folders: [...forecast.folders].map(([prefix, files]) => ({ prefix, ...sumsJson(files) })),
        names: [...forecast.names],
      };
      sendCompressedJson(exchange, json);
    },
  };
}

function sumsJson({ short, atRisk, unreadable, lost }: FilesAtRisk): WhatIfJson["files"] {
  return { short, atRisk, unreachable: unreadable - lost, lost };
}
