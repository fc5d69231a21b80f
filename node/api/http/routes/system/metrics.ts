/**
 * The HTTP route that exposes the node's Prometheus metrics. Byte counts are rounded unless the caller is an operator.
 */

import { z } from "zod";
import { approximateBytes } from "../../../../base/approximate-bytes.ts";
import { clientAddressOf } from "../../../admission/attempt-limit.ts";
import { RequestQueue } from "../../../admission/request-queue.ts";
import type { Exchange } from "../../../exchange.ts";
import type { ApiOptions } from "../../../options.ts";
import { send } from "../../../response.ts";
import type { Authenticator } from "../../authenticator.ts";
import type { Route } from "../../route.ts";

/** Enough concurrency for all scrapers. Further requests wait in the queue without holding a response in memory. */
const queueLimits = { concurrency: 64, maxQueued: 1024 };

/** `GET /metrics`. */
export function metricsRoute(
  { metrics, config }: Pick<ApiOptions, "metrics" | "config">,
  authenticator: Pick<Authenticator, "authenticate">,
): Route {
  const queue = new RequestQueue(queueLimits);
  return {
    method: "get",
    path: "/metrics",
    auth: config.metrics === "admin" ? "operator" : "none",
    doc: {
      summary: "Get the node's metrics. Byte counts are exact only for operators",
      responses: {
        200: { description: "Prometheus text format", content: { "text/plain": { schema: z.string() } } },
      },
    },
    async handle(exchange: Exchange) {
      await queue.acquire(clientAddressOf(exchange.request), exchange.response);
      const headers = { "Cache-Control": "no-store", "Content-Type": metrics.contentType };
      const exact = await metrics.metrics();
      const body = (await isOperator(exchange, authenticator)) ? exact : publicMetrics(exact);
      send(exchange, { status: 200, headers, body });
    },
  };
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

/**
 * Matches a sample of a metric measured in bytes. Captures the series (name and labels), the `_total` suffix and the
 * value.
 */
const bytesSample = /^(deposito_(?!node_takes_)\w*_bytes(_total)?(?:\{.*\})?) (\d+)$/gm;
/**
 * Byte counters are rounded down to this step: fine enough for a busy node's throughput, too coarse to reveal a file's
 * size.
 */
const counterStep = 10_000_000;

/**
 * Returns the metrics with byte counts rounded down, for callers other than operators. Exact values would reveal the
 * size of a client's deposit, and the order of magnitude is enough for graphs and alerts.
 */
export function publicMetrics(exact: string): string {
  return exact.replaceAll(bytesSample, (_, series: string, isCounter: string | undefined, value: string) => {
    const bytes = Number(value);
    return `${series} ${isCounter === undefined ? approximateBytes(bytes) : bytes - (bytes % counterStep)}`;
  });
}
