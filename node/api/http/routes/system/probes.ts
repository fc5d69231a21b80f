/** The probes for load balancers and orchestrators. Only the announcement of a stop needs credentials. */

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
import { openRoute, operatorRoute } from "../../declare-route.ts";
import { jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";

/** `GET /livez`: succeeds whenever the process can respond. */
export function livezRoute({ self }: Pick<ApiOptions, "self">): Route {
  return openRoute("readLiveness", "get", "/livez")
    .describe("Check that the process is alive, and get the node's id")
    .json(200, "The process is alive", liveness, (): Liveness => ({ live: true, node: self }));
}

/** `GET /readyz`: whether this node has caught up with what was committed when it joined. */
export function readyzRoute(options: Pick<ApiOptions, "readiness">): Route {
  return openRoute("readReadiness", "get", "/readyz")
    .describe("Check whether the node is ready for requests")
    .respond(
      {
        200: jsonResponse("The node is ready", readiness),
        503: jsonResponse("The node is not ready; `reasons` explains why", readiness),
      },
      ({ exchange }) => {
        const { ready, reasons } = options.readiness();
        const json: Readiness = { ready, reasons: [...reasons] };
        if (ready) sendJson(exchange, 200, json);
        else sendJson(exchange, 503, json, { "Retry-After": "1" });
      },
    );
}

export function stopzRoute({ service }: Pick<ApiOptions, "service">): Route {
  return openRoute("readStoppability", "get", "/stopz")
    .describe("Check whether this server can stop without harm")
    .respond(
      {
        200: jsonResponse(
          "The majority and default writes would remain, and no file would become unreadable",
          stoppability,
        ),
        412: jsonResponse("Stopping would do harm; `reasons` explains which", stoppability),
      },
      async ({ exchange }) => {
        const { reasons, waitingMayHelp } = await service.forecastStop();
        const json: Stoppability = { stoppable: reasons.length === 0, reasons: [...reasons], waitingMayHelp };
        sendJson(exchange, json.stoppable ? 200 : 412, json);
      },
    );
}

export function announceStopRoute({ service }: Pick<ApiOptions, "service">): Route {
  return operatorRoute("announceStop", "post", "/v1/cluster/planned-stop")
    .describe("Announce that this server is waiting to stop. Once all running servers do, /stopz advises no wait")
    .empty("The announcement lasts 10 seconds. It stops nothing", () => service.stopAnnouncement.renew());
}
