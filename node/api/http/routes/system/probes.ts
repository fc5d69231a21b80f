/** The probes for load balancers and orchestrators. They need no credentials. */

import {
  type Liveness,
  liveness,
  type Readiness,
  readiness,
  type Stoppability,
  stoppability,
} from "../../../../../client/wire.ts";
import type { ApiOptions } from "../../../options.ts";
import { sendJson } from "../../../response.ts";
import { jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";

/** `GET /livez`: succeeds whenever the process can respond. */
export function livezRoute({ self }: Pick<ApiOptions, "self">): Route {
  return {
    method: "get",
    path: "/livez",
    auth: "none",
    doc: {
      summary: "Check that the process is alive, and get the node's id",
      responses: { 200: jsonResponse("The process is alive", liveness) },
    },
    handle(exchange) {
      const json: Liveness = { live: true, node: self };
      sendJson(exchange, 200, json);
    },
  };
}

/** `GET /readyz`: whether this node has caught up with what was committed when it joined. */
export function readyzRoute(options: Pick<ApiOptions, "readiness">): Route {
  return {
    method: "get",
    path: "/readyz",
    auth: "none",
    doc: {
      summary: "Check whether the node is ready for requests",
      responses: {
        200: jsonResponse("The node is ready", readiness),
        503: jsonResponse("The node is not ready; `reasons` explains why", readiness),
      },
    },
    handle(exchange) {
      const { ready, reasons } = options.readiness();
      const json: Readiness = { ready, reasons: [...reasons] };
      if (ready) sendJson(exchange, 200, json);
      else sendJson(exchange, 503, json, { "Retry-After": "1" });
    },
  };
}

export function stopzRoute({ service }: Pick<ApiOptions, "service">): Route {
  return {
    method: "get",
    path: "/stopz",
    auth: "none",
    doc: {
      summary: "Check whether this server can stop without harm",
      responses: {
        200: jsonResponse(
          "The majority and default writes would remain, and no file would become unreadable",
          stoppability,
        ),
        412: jsonResponse("Stopping would do harm; `reasons` explains which", stoppability),
      },
    },
    async handle(exchange) {
      const { reasons, waitingMayHelp } = await service.forecastStop();
      const json: Stoppability = { stoppable: reasons.length === 0, reasons: [...reasons], waitingMayHelp };
      sendJson(exchange, json.stoppable ? 200 : 412, json);
    },
  };
}
