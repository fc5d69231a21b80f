/** What the checks of claims share. */

import type { NodeId } from "../../../node/base/ids.ts";
import type { Service } from "../../../node/service/service.ts";
import { callNode } from "../clients/call-node.ts";
import type { SeededRandom } from "../runtime/seeded-random.ts";
import { retryUntilDone } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";
import type { KnownFiles } from "./known-files.ts";
import type { Outages } from "./outages.ts";

/** Longer than gossip, the repair's grace period and a remote's probe. A report may be out of date until then. */
export const noticedWithinMs = 10_000;

export interface ClaimRun {
  readonly world: World;
  readonly random: SeededRandom;
  readonly outages: Outages;
  readonly files: KnownFiles;
}

/** The nodes whose API is open, in random order. */
export function servingNodes({ world, random }: ClaimRun): readonly NodeId[] {
  return random.shuffled([...world.hosts.apis.keys()]);
}

/** A node must report on the cluster even if it has no majority. */
export function ask<T>({ world }: ClaimRun, node: NodeId, question: (service: Service) => Promise<T>): Promise<T> {
  return retryUntilDone(world, `${node} reports on the cluster`, () => callNode(world, node, question));
}
