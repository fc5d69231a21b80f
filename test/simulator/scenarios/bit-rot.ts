import type { NodeId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { Credentials } from "../clients/call-node.ts";
import { noPreconditions, SimulatedClient } from "../clients/simulated-client.ts";
import { rotCopyOf } from "../faults/copies.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import { retryUntilDone } from "./wait-until.ts";

const name = parseFileName("lowered");
/** A copy rots only once its holders know of it. */
const appliedWithinMs = 300;

/**
 * One of the two copies of a file rots, and its count is lowered before any node has noticed: the good one may be the one to go. Resolves
 * to what tells whether the only good copy is the one that the record names.
 */
export async function lowerCountAfterRot(
  world: World,
  members: readonly NodeId[],
  credentials: Credentials,
): Promise<() => boolean> {
  const { plan, timeline, checks } = world;
  const random = new SeededRandom(plan.seed, "lowered count");
  const client = new SimulatedClient(world, random, credentials);
  const deposit = () =>
    client.deposit({ name, coordinator: random.pick(members), bytes: Buffer.from(name), metadata: { replicas: 2 } });
  const edit = { name, metadata: { replicas: 1 }, preconditions: noPreconditions };
  const lower = () => client.call((service, grant) => service.edit({ ...edit, grant }), random.pick(members));
  const record = () => checks.replicas.files().find((file) => file.name === name);
  await retryUntilDone(world, `${name} is deposited`, deposit);
  await timeline.sleep(appliedWithinMs);
  const file = record();
  if (file !== undefined && rotCopyOf(world, file, random)) world.coverage.count("counts lowered after rot");
  await retryUntilDone(world, "a count is lowered", lower);
  return () => {
    const lowered = record();
    if (lowered === undefined) return false;
    const intactHolders = checks.copies.holdersOf(lowered.blob.blobId);
    return (
      intactHolders.length === 1 &&
      lowered.holders.every(({ node, state }) => node === intactHolders[0] && state === "present")
    );
  };
}

/** The only copy of that file rots too, and its bytes are deposited again before any node has noticed: they must be stored. */
export async function depositOverRot(
  world: World,
  members: readonly NodeId[],
  credentials: Credentials,
): Promise<void> {
  const { plan, timeline, checks } = world;
  const random = new SeededRandom(plan.seed, "deposit over rot");
  const client = new SimulatedClient(world, random, credentials);
  for (const { blob } of checks.replicas.files().filter((file) => file.name === name))
    for (const id of checks.copies.holdersOf(blob.blobId)) world.node(id).rot(blob.blobId, random);
  const deposit = () =>
    client.deposit({ name, coordinator: random.pick(members), bytes: Buffer.from(name), metadata: {} });
  const calledAt = timeline.nowMs;
  const { record } = await retryUntilDone(world, `${name} is deposited over its rot`, deposit);
  checks.onAcknowledged(record, calledAt);
}
