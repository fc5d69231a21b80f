/** An operator who takes a new backup only when a node says that the last one is outdated. */

import { assertCheck } from "../checkers/violation.ts";
import { callNode } from "../clients/call-node.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { type Backup, restoreCluster, takeBackup } from "../scenarios/backup-restore.ts";
import { repeatDuring, retryUntilDone, settleTimeoutMs, waitUntil } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";

export class Backups {
  readonly #world: World;
  readonly #random: SeededRandom;
  #last: Backup;

  private constructor(world: World, first: Backup) {
    this.#world = world;
    this.#random = new SeededRandom(world.plan.seed, "outdated backups");
    this.#last = first;
  }

  static async begin(world: World): Promise<Backups> {
    return new Backups(world, await take(world));
  }

  /** A backup in the middle of the job must not end the problem for good. */
  takeDuring(job: Promise<unknown>): Promise<void> {
    return repeatDuring(this.#world, job, this.#random.pick([500, 4000, 15_000]), () => this.#replaceIfOutdated());
  }

  /** Restores the backup with which the problem has ended. Call this after the job. */
  async restore(): Promise<void> {
    const world = this.#world;
    await this.#replaceIfOutdated();
    await waitUntil(world, "a new backup ends the problem", settleTimeoutMs, async () => !(await this.#isOutdated()));
    await restoreCluster(world, this.#last);
  }

  async #replaceIfOutdated(): Promise<void> {
    if (!(await this.#isOutdated())) return;
    this.#last = await take(this.#world);
    this.#world.coverage.count("outdated backups replaced");
  }

  async #isOutdated(): Promise<boolean> {
    const world = this.#world;
    const { problems } = await retryUntilDone(world, "a node lists the problems", () =>
      callNode(world, this.#random.pick(world.nodes).id, (service) => service.clusterStatus()),
    );
    return problems.some(({ code }) => code === "backup-outdated");
  }
}

async function take(world: World): Promise<Backup> {
  const deadlineMs = world.timeline.nowMs + settleTimeoutMs;
  const backup = await takeBackup(world, () => world.timeline.nowMs > deadlineMs);
  assertCheck("Liveness", backup !== undefined, () => "no node returns a backup");
  return backup;
}
