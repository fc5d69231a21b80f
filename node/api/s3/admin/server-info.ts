/**
 * The call behind `mc admin info`. Each node is a server, and the usage is the caller's. Figures that deposito lacks,
 * such as those of erasure sets, are left out.
 */

import { z } from "zod";
import { formatAddress } from "../../../base/addresses.ts";
import { availabilityOf } from "../../../service/health/availability.ts";
import { listBucketPage } from "../../bucket-listing.ts";
import { type AdminCalls, type AdminRequest, adminCall } from "./call.ts";

const bucketsPerPage = 1000;
const query = { metrics: z.literal("false", "must be false: scrape /metrics on each node instead").optional() };

export const infoCalls: AdminCalls = { "GET info": adminCall({ query }, serverInfo) };

async function serverInfo(request: AdminRequest): Promise<object> {
  const { options, grant } = request;
  const { cluster, nodes, quorums } = await options.service.clusterStatus();
  const { files, bytes } = await options.service.account(grant);
  const nowMs = options.clock.wallMs();
  return {
    mode: availabilityOf(quorums).acceptsWrites ? "online" : "offline",
    deploymentID: cluster,
    buckets: { count: await countBuckets(request) },
    objects: { count: files },
    usage: { size: bytes },
    servers: nodes.map((node) => {
      const { startedAtMs = nowMs, build, api = node.member.api } = node.status ?? {};
      const state = node.state === "up" ? "online" : "offline";
      const uptime = state === "online" ? Math.max(0, Math.floor((nowMs - startedAtMs) / 1000)) : 0;
      return { state, endpoint: formatAddress(api), uptime, version: build && `deposito ${build.version}` };
    }),
  };
}

async function countBuckets({ options, grant, context }: AdminRequest): Promise<number> {
  let count = 0;
  let after: string | undefined;
  do {
    const page = await listBucketPage(options.service, grant, { prefix: "", after, limit: bucketsPerPage });
    count += page.buckets.length;
    after = page.next;
  } while (after !== undefined && context.isAborted?.() !== true);
  return count;
}
