/** Fills the log of a simulated cluster by registering clients. */

import assert from "node:assert/strict";
import { type ClientId, newClientId } from "../../../node/base/ids.ts";
import type { ScriptedNode } from "../../simulator/scripted-world.ts";
import { metricValue } from "../../support/metric-value.ts";
import { registerClient } from "./node-disk.ts";

export async function register(node: ScriptedNode, clientId: ClientId = newClientId()): Promise<ClientId> {
  const outcome = await node.replicated.propose(registerClient(clientId));
  assert.equal(outcome.type, "done");
  return clientId;
}

/** Registers in rounds, because the log is trimmed only between two batches. */
export async function registerMany(node: ScriptedNode, count: number): Promise<void> {
  for (let done = 0; done < count; done += 10) await Promise.all(Array.from({ length: 10 }, () => register(node)));
}

export async function metricOf({ metrics }: ScriptedNode, name: string): Promise<number> {
  return metricValue(await metrics.getSingleMetricAsString(name), name) ?? assert.fail(`no ${name}`);
}
