/** Both sides of the peer call `requests`, which reads a node's failures, live requests, activity or uses of keys. */

import { z } from "zod";
import type { RequestLogQuery, RequestLogResponse } from "../../base/telemetry/request-record.ts";
import type { ConnectionPool } from "../rpc/connection-pool.ts";
import { type CallHandler, malformedCall } from "../rpc/serve-calls.ts";
import { malformedResponse } from "./arguments.ts";

const count = z.int().min(0);
const scope = z.string().optional();
const position = z.object({ startedAtMs: count, sequence: count });
const filter = z
  .object({
    errors: z.boolean(),
    bucket: z.string(),
    caller: z.string(),
    requestId: z.string(),
    minDurationMs: z.number(),
  })
  .partial();
const querySchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("failures"), scope, filter }),
  z.object({ type: z.literal("live"), scope, filter, after: position.optional() }),
  z.object({ type: z.literal("activity"), scope, nowMs: z.number() }),
  z.object({ type: z.literal("uses"), scope }),
]);

const text = z.string().nullable();
const record = z.object({
  at: z.string(),
  requestId: z.string(),
  node: z.string(),
  api: z.enum(["http", "s3"]),
  client: text,
  caller: text,
  address: z.string(),
  method: z.string(),
  operation: z.string(),
  name: text,
  status: count,
  errorCode: text,
  reason: text,
  receivedBytes: count,
  sentBytes: count,
  durationMs: z.number(),
});
const responseSchema = z
  .object({
    failures: z.array(record.extend({ count, firstAt: z.string() })),
    live: z.object({ requests: z.array(record), missed: count, position }),
    activity: z.array(z.object({ requests: count, errors: count, receivedBytes: count, sentBytes: count })),
    uses: z.array(z.object({ keyId: z.string(), at: count })),
  })
  .partial();

export async function readRequests(
  pool: ConnectionPool,
  query: RequestLogQuery,
  signal: AbortSignal,
): Promise<RequestLogResponse> {
  // On the shared connection, a large response would delay deposits, and missed deadlines would close it.
  const { args } = await pool.call("own", "requests", query, { signal });
  const { data } = responseSchema.safeParse(args);
  if (data === undefined) throw malformedResponse(pool.peer, "list of requests");
  return data;
}

export const serveRequests: CallHandler = async ({ services, args }) => {
  const { data } = querySchema.safeParse(args);
  if (data === undefined) throw malformedCall("a query for requests");
  return { args: services.requests(data) };
};
