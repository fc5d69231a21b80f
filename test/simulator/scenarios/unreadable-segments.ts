/** A scenario in which a node starts while its segments are temporarily unreadable. */

import type { NodeId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import type { Service } from "../../../node/service/service.ts";
import { assertContentKept } from "../clients/assert-content-kept.ts";
import { bytesOf, type Credentials } from "../clients/call-node.ts";
import { SimulatedClient } from "../clients/simulated-client.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import { retryUntilDone } from "./wait-until.ts";

const name = parseFileName("in an unread segment");
/** A node reads its segments, or tries to, within this time. */
const startsWithinMs = 300;

/**
 * The only holder of a small file loses power, and with it the unsynced part of its index. At its next start, no
 * segment is readable. Once the segments are readable again, the file must be too.
 */
export async function verifyUnreadableSegments(
  world: World,
  members: readonly NodeId[],
  credentials: Credentials,
): Promise<void> {
  const { plan, timeline } = world;
  const random = new SeededRandom(plan.seed, "unread segment");
  const client = new SimulatedClient(world, random, credentials);
  const value = `hidden-${plan.seed}`;
  const file = { name, coordinator: random.pick(members), bytes: bytesOf(value), metadata: { replicas: 1 } };
  const { record } = await retryUntilDone(world, `${name} is deposited`, () => client.deposit(file));
  const holders = record.holders.map(({ node }) => world.node(node));
  for (const holder of holders) {
    holder.disk.failReads("/segments/0", "EIO");
    holder.crash("power-cut");
    holder.start();
  }
  await timeline.sleep(startsWithinMs);
  for (const holder of holders) holder.disk.restoreReads();
  world.coverage.count("segments unreadable at startup");
  const find = (service: Service, grant: Grant) => service.retrieve(grant, name);
  await assertContentKept(world, client, {
    check: "LastCopy",
    what: "a file in a temporarily unreadable segment",
    value,
    find,
  });
}
