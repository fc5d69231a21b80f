/** Runs the job for existing files on disks that have no space for a second copy of the store. */

import { assertCheck } from "../checkers/violation.ts";
import { retryUntilDone } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";
import type { StoredVersions } from "./stored-versions.ts";

const crowdedForMs = 90_000;
/** Longer than the job's longest backoff. */
const finishedWithinMs = 900_000;
const pollIntervalMs = 1000;

/** The job may wait or give up for lack of space. It must then finish on larger disks. */
export async function encryptExisting(world: World, versions: StoredVersions, enlargeDisks: () => void): Promise<void> {
  if (await runJob(world, versions, crowdedForMs)) return world.coverage.count("encryptions on nearly full disks");
  enlargeDisks();
  const isFinished = await runJob(world, versions, finishedWithinMs);
  assertCheck("Liveness", isFinished, () => "the job leaves plain files although the disks have space");
  world.coverage.count("encryptions that needed space");
}

/** Starts the job whenever it is not running. Returns whether it has ended in time and left no plain version. */
async function runJob(world: World, versions: StoredVersions, timeoutMs: number): Promise<boolean> {
  const { timeline } = world;
  const { client } = versions;
  for (const endMs = timeline.nowMs + timeoutMs; timeline.nowMs < endMs; await timeline.sleep(pollIntervalMs)) {
    await versions.verifyTrash();
    const plain = await retryUntilDone(world, "the plain files are counted", () =>
      client.call((service) => service.plainFiles(undefined)),
    );
    if (plain.run?.isRunning) continue;
    if (plain.files + plain.versions === 0) return true;
    await client.call((service) => service.requestEncryption(true, "all"));
  }
  return false;
}
