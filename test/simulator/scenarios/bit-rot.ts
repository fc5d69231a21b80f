/** Scenarios in which a client changes a file after one of its copies was silently corrupted. */

import type { NodeId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { Credentials } from "../clients/call-node.ts";
import { noPreconditions, SimulatedClient } from "../clients/simulated-client.ts";
import { rotCopyOf } from "../faults/copies.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import { retryUntilDone } from "./wait-until.ts";

const name = parseFileName("lowered");
/** Corrupt a copy only after its holders have applied the deposit. */
const appliedWithinMs = 300;

/**
 * Corrupts one of a file's two copies and lowers its replica count before any node notices, so the intact copy may be
 * the one chosen for deletion. Resolves to a predicate: whether the record lists only the single intact copy.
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
  if (file !== undefined && rotCopyOf(world, file, random)) world.coverage.count("counts lowered after bit rot");
  await retryUntilDone(world, "the replica count is lowered", lower);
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

/**
 * Corrupts that file's remaining copy and deposits the same content before any node notices. It must be stored again.
 */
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
  const { record } = await retryUntilDone(world, `${name} is deposited over its corrupt copy`, deposit);
  checks.onAcknowledged(record, calledAt);
}
