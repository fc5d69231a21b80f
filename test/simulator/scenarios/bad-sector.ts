/** A scenario in which a sector under one replica cannot be read. */

import type { NodeId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import type { Service } from "../../../node/service/service.ts";
import { assertCheck } from "../checkers/violation.ts";
import { assertContentKept } from "../clients/assert-content-kept.ts";
import { bytesOf, type Credentials } from "../clients/call-node.ts";
import { SimulatedClient } from "../clients/simulated-client.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import { pollIntervalMs, restartExitedNodes, retryUntilDone, settleTimeoutMs, waitUntil } from "./wait-until.ts";

const name = parseFileName("on a bad sector");
/** With a longer interval, waiting for the scrub would take too much of a run. */
const maxScrubIntervalHours = 0.001;

/**
 * Once a read has failed on the sector, the file must not stay safe by counting that replica. A second replica must
 * renew it while the sector is still bad, and an only one must count again once the sector can be read.
 */
export async function verifyBadSector(
  world: World,
  members: readonly NodeId[],
  credentials: Credentials,
): Promise<void> {
  const { plan, timeline } = world;
  const random = new SeededRandom(plan.seed, "bad sector");
  const client = new SimulatedClient(world, random, credentials);
  const value = `sector-${plan.seed}`;
  const file = { name, coordinator: random.pick(members), bytes: bytesOf(value) };
  const deposit = () => client.deposit({ ...file, metadata: { replicas: random.pick([1, 2]) } });
  const { record } = await retryUntilDone(world, `${name} is deposited`, deposit);
  const { blobId } = record.blob;
  const present = record.holders.filter(({ state }) => state === "present");
  const victim = world.node(random.pick(present).node);
  if (!victim.breakSectorOf(blobId, random)) return;
  world.coverage.count("bad sectors");

  const inspect = async () => {
    const health = async (service: Service, grant: Grant) => service.health(await service.record(grant, name));
    const { placement } = await retryUntilDone(world, `${name} is looked up`, () =>
      client.call(health, random.pick(members)),
    );
    const counted = placement.filter(({ state }) => state === "present").map(({ node }) => node);
    return { replicas: counted.length, countsBadSector: counted.includes(victim.id) && victim.isOnBadSector(blobId) };
  };
  const find = random.pick(findersFor(world));
  const deadlineMs = timeline.nowMs + settleTimeoutMs;
  while ((await inspect()).countsBadSector) {
    assertCheck("SafeIsSafe", timeline.nowMs < deadlineMs, () => `${name} still counts its replica on ${victim.id}`);
    await client.call(find, victim.id);
    restartExitedNodes(world);
    await timeline.sleep(10 * pollIntervalMs);
  }

  if (present.length === 1) {
    await timeline.sleep(random.between(0, 5000));
    victim.disk.mendSectors();
  }
  await waitUntil(world, `${name} has its replicas again`, settleTimeoutMs, async () => {
    const { replicas, countsBadSector } = await inspect();
    // A small replica may be renewed in the rest of the same sector, which only another read shows.
    if (countsBadSector) await client.call(find, victim.id);
    return replicas >= present.length && !countsBadSector;
  });
  victim.disk.mendSectors();
  await assertContentKept(world, client, {
    check: "LastCopy",
    what: name,
    value,
    find: (service, grant) => service.retrieve(grant, name),
  });
}

type Finder = (service: Service, grant: Grant) => Promise<unknown>;

/** The ways in which this run's nodes can come across the sector. */
function findersFor({ plan }: World): readonly Finder[] {
  const { signal } = new AbortController();
  const verify: Finder = async (service, grant) => service.verify(await service.record(grant, name), signal);
  const read: Finder = async (service, grant) => {
    const retrieval = await service.retrieve(grant, name);
    return await Array.fromAsync(retrieval.read({ start: 0, end: retrieval.record.blob.sizeBytes }, signal));
  };
  const leaveToScrub: Finder = async () => undefined;
  return [verify, read, ...(plan.scrubIntervalHours <= maxScrubIntervalHours ? [leaveToScrub] : [])];
}
