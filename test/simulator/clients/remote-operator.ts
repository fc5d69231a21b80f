/** The operator who adds a remote for each bucket, and the rule by which other clients' files get a replica there. */

import { isCollectable } from "../remote/simulated-bucket.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import { type CallResult, callNode } from "./call-node.ts";
import type { SimulatedClient } from "./simulated-client.ts";

const pollIntervalMs = 300;
export const remoteCredentials = { accessKeyId: "simulated", secretAccessKey: "the key of a simulated bucket" };

/** Adds each bucket that is not a remote. */
export async function runRemoteOperator(world: World, isDone: () => boolean): Promise<void> {
  const random = new SeededRandom(world.plan.seed, "remote operator");
  // Scenarios need cold files on the first bucket, and a fork needs them on all.
  const backup = world.plan.seed % 2 === 1 && world.plan.fork === undefined ? world.buckets[1]?.name : undefined;
  for (; !isDone(); await world.timeline.sleep(pollIntervalMs))
    for (const { name } of world.buckets)
      if (!world.checks.remotes.records.some((record) => record.name === name))
        await addRemote(world, name, random, { isBackup: name === backup });
}

/** Without `schedule`, backups and scrubs are frequent enough for a run of a few seconds. */
export function addRemote(
  world: World,
  name: string,
  random: SeededRandom,
  {
    isBackup,
    ...schedule
  }: { readonly isBackup?: boolean; readonly backupEveryMs?: number; readonly scrubRequestsPerDay?: number } = {},
): Promise<CallResult<unknown>> {
  // A removal leaves `owner` behind if an object has arrived after its deletion, and nobody can add such a bucket.
  const bucket = world.bucket(name);
  if ([...bucket.memory.objects.keys()].some((key) => isCollectable(key) && bucket.isLate(key))) bucket.empty();
  const settings = {
    backupEveryMs: random.pick([2000, 8000]),
    keepBackups: random.pick([1, 2]),
    // A stretch gets only its share of a day's budget.
    scrubRequestsPerDay: random.pick([1000, 1e6]),
    scrubBytesPerDay: 1e12,
    ...schedule,
  };
  const address = { url: "https://remote.example", bucket: name, prefix: "", region: "simulated" };
  const request = {
    name,
    ...address,
    credentials: remoteCredentials,
    settings,
    ...(isBackup && { isBackup, isProtected: false }),
  };
  return callNode(world, random.pick(world.nodes).id, ({ remotes }) => remotes.add(request));
}

/** Sets the remote of a folder. `null` removes the rule, which is also how a folder gets the backup. */
export function setRemoteRule(
  client: SimulatedClient,
  folder: string,
  remote: string | null,
): Promise<CallResult<unknown>> {
  return client.call((service, grant) => {
    const id = remote === null ? null : service.remotes.resolve(remote);
    const isBackup = typeof id === "number" && !service.remotes.names().some((each) => each.id === id);
    return service.rules.set(grant, folder, { remote: isBackup ? null : id });
  });
}

/** Now and then points the rule for all of a client's files to one of the remotes. */
export async function runRemoteRule(world: World, client: SimulatedClient, isDone: () => boolean): Promise<void> {
  if (world.buckets.length === 0) return;
  const random = new SeededRandom(world.plan.seed, `remote rule of ${client.credentials.clientId}`);
  for (let dueMs = 0; !isDone(); await world.timeline.sleep(pollIntervalMs)) {
    if (world.timeline.nowMs < dueMs) continue;
    const { type } = await setRemoteRule(client, "", random.pick(world.buckets).name);
    if (type === "done") dueMs = world.timeline.nowMs + random.between(3000, 20_000);
  }
}
