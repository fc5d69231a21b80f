/** Both sides of the peer call `counters`, by which one scrape shows the S3 requests and processes of several nodes. */

import { z } from "zod";
import { type ClientId, parseClientId } from "../../base/ids.ts";
import type { NodeCounters } from "../../base/telemetry/node-counters.ts";
import type { ConnectionPool } from "../rpc/connection-pool.ts";
import type { CallHandler } from "../rpc/serve-calls.ts";
import { malformedResponse } from "./arguments.ts";

const amount = z.number().min(0);
const traffic = z.object({ receivedBytes: amount, sentBytes: amount });

const counters = z.object({
  responses: z.array(z.object({ route: z.string(), status: amount, count: amount })),
  durations: z.array(z.object({ route: z.string(), maxSeconds: amount.nullable(), count: amount })),
  traffic,
  clientTraffic: traffic,
  process: z.record(z.string(), amount),
});

export async function readCounters(pool: ConnectionPool, client: ClientId | undefined): Promise<NodeCounters> {
  const { args } = await pool.call("shared", "counters", client ?? null);
  const { data } = counters.safeParse(args);
  if (data === undefined) throw malformedResponse(pool.peer, "set of counters");
  return data;
}

export const serveCounters: CallHandler = async ({ services, args }) => ({
  args: services.counters(typeof args === "string" ? parseClientId(args) : undefined),
});
