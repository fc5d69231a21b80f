/** Checks that every node of a healed cluster serves every kind of request. */

import { setTimeout as delay } from "node:timers/promises";
import type { ApiClient, Reply } from "../../support/api-client.ts";
import type { Violation } from "../violation.ts";

const timeoutMs = 60_000;
const attempts = 5;
const retryMs = 1000;

/** Sends each kind of request to every node, and removes the files that it deposited. */
export async function auditResponses(
  client: ApiClient,
  nodes: readonly string[],
  tag: string,
): Promise<readonly Violation[]> {
  return (await Promise.all(nodes.map((node) => probeNode(client, node, `probe/${tag}/${node}`)))).flat();
}

async function probeNode(client: ApiClient, node: string, name: string): Promise<readonly Violation[]> {
  const limit = { timeoutMs };
  const probes: readonly (readonly [what: string, ask: () => Promise<Reply>, expected: readonly number[]])[] = [
    // 200: the response of an earlier attempt was lost.
    ["deposit", () => client.deposit(node, name, name, { replicas: 2, ...limit }), [200, 201]],
    ["retrieve", () => client.retrieve(node, name, limit), [200]],
    ["edit", () => client.edit(node, name, { replicas: 1 }, limit), [200]],
    ["record", () => client.record(node, name, limit), [200]],
    ["remove", () => client.remove(node, name, limit), [204, 404]],
  ];
  const violations: Violation[] = [];
  for (const [operation, send, expected] of probes) {
    const failure = await lastFailure(send, expected);
    if (failure !== undefined)
      violations.push({ kind: "not healed", text: `${operation} of ${name} at ${node}: ${failure}` });
  }
  return violations;
}

/** Returns the last failure, unless the status is an expected one. Retries only if the node is unavailable. */
async function lastFailure(send: () => Promise<Reply>, expected: readonly number[]): Promise<string | undefined> {
  let failure: string | undefined;
  for (let attempt = 0; attempt < attempts; attempt++) {
    if (attempt > 0) await delay(retryMs);
    const reply = await send().catch((error: unknown) => String(error));
    if (typeof reply !== "string" && expected.includes(reply.status)) return undefined;
    failure = typeof reply === "string" ? reply : `${reply.status} ${reply.slug ?? ""}`;
    if (typeof reply !== "string" && ![429, 503, 507].includes(reply.status)) break;
  }
  return failure;
}
