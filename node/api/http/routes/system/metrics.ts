import { z } from "zod";
import { approximateBytes } from "../../../../base/approximate-bytes.ts";
import { clientAddressOf } from "../../../admission/attempt-limit.ts";
import { RequestQueue } from "../../../admission/request-queue.ts";
import type { Exchange } from "../../../exchange.ts";
import type { ApiOptions } from "../../../options.ts";
import { send } from "../../../response.ts";
import type { Authenticator } from "../../authenticator.ts";
import type { Route } from "../../route.ts";

/** Enough for all scrapers; further requests wait, and take no memory. */
const queueLimits = { concurrency: 64, maxQueued: 1024 };

/** `GET /metrics`: the node's metrics for Prometheus. */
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
      summary: "Read the node's metrics; numbers of bytes are exact for operators only",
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

/** Other credentials have no effect here: a scraper may send what a proxy before the node asks for. */
async function isOperator({ request, response }: Exchange, authenticator: Pick<Authenticator, "authenticate">) {
  if (!/^bearer /i.test(request.headers.authorization ?? "")) return false;
  try {
    return (await authenticator.authenticate(request, response, "operator")).type === "operator";
  } catch {
    response.removeHeader("WWW-Authenticate");
    return false;
  }
}

/** A sample of a number of bytes: its name, its labels, its value. */
const bytesSample = /^(deposito_(?!node_takes_)\w*_bytes(_total)?(?:\{.*\})?) (\d+)$/gm;
/** Fine enough for the rate of a busy node, and too coarse for the size of a file. */
const counterStep = 10_000_000;

/**
 * The metrics as everyone may read them. Bytes are rounded down, because exact numbers would tell the size of a client's
 * deposit; their order of magnitude is enough for graphs and alerts.
 */
export function publicMetrics(exact: string): string {
  return exact.replaceAll(bytesSample, (_, series: string, isCounter: string | undefined, value: string) => {
    const bytes = Number(value);
    return `${series} ${isCounter === undefined ? approximateBytes(bytes) : bytes - (bytes % counterStep)}`;
  });
}
