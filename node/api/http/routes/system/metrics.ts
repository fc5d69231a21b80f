/**
 * The HTTP route that exposes the node's Prometheus metrics. Only an operator gets exact byte counts, and the metrics of buckets.
 */

import { z } from "zod";
import { asExpectedError } from "../../../../base/errors.ts";
import { clientAddressOf } from "../../../admission/attempt-limit.ts";
import { usageOfBuckets } from "../../../bucket-listing.ts";
import type { Exchange } from "../../../exchange.ts";
import { formatBucketMetrics } from "../../../observability/bucket-metrics.ts";
import { publicMetrics, scrapeQueue } from "../../../observability/scrapes.ts";
import type { ApiOptions } from "../../../options.ts";
import { send } from "../../../response.ts";
import type { Authenticator } from "../../authenticator.ts";
import { openRoute, operatorRoute } from "../../declare-route.ts";
import type { Route } from "../../route.ts";

/** `GET /metrics`. A node that is still starting has no service. */
export function metricsRoute(
  {
    metrics,
    config,
    clock,
    service,
  }: Pick<ApiOptions, "metrics" | "config" | "clock"> & Partial<Pick<ApiOptions, "service">>,
  authenticator: Pick<Authenticator, "authenticate">,
): Route {
  const queue = scrapeQueue(clock);
  const route = config.metrics === "admin" ? operatorRoute : openRoute;
  return route("readMetrics", "get", "/metrics")
    .describe("Get the node's metrics. Byte counts are exact only for operators")
    .respond(
      { 200: { description: "Prometheus text format", content: { "text/plain": { schema: z.string() } } } },
      async ({ exchange }) => {
        await queue.acquire(clientAddressOf(exchange.request), exchange.response);
        const headers = { "Cache-Control": "no-store", "Content-Type": metrics.contentType };
        await service?.refreshLocalFacts().catch(asExpectedError);
        const exact = await metrics.metrics();
        const body = (await isOperator(exchange, authenticator))
          ? `${exact}\n${await formatBucketMetrics((service && (await usageOfBuckets(service))) ?? [])}`
          : publicMetrics(exact);
        send(exchange, { status: 200, headers, body });
      },
    );
}

/**
 * Whether the request was admitted as an operator's, or carries the admin token. Other credentials are ignored rather than refused, because a scraper may
 * send credentials meant for a proxy in front of the node.
 */
async function isOperator({ request, response }: Exchange, authenticator: Pick<Authenticator, "authenticate">) {
  if (response.locals.requester !== undefined) return "operator" in response.locals.requester;
  if (!/^bearer /i.test(request.headers.authorization ?? "")) return false;
  try {
    return (await authenticator.authenticate(request, response, "operator")).type === "operator";
  } catch {
    response.removeHeader("WWW-Authenticate");
    return false;
  }
}
