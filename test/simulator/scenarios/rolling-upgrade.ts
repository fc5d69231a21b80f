/** A rolling upgrade: installs the current release on one node at a time, while clients and faults stay active. */

import { currentLevel } from "../../../node/catalog/model/level.ts";
import { readLevel } from "../../../node/catalog/tables/read-rows.ts";
import type { Replication } from "../../../node/consensus/types.ts";
import { assertCheck } from "../checkers/violation.ts";
import { callNode } from "../clients/call-node.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";

const raiseRetryMs = 200;

export async function upgradeNodes(world: World, isDone: () => boolean): Promise<void> {
  const { plan, timeline } = world;
  if (plan.upgradesAfter === undefined) return;
  const random = new SeededRandom(plan.seed, "upgrade");
  await timeline.sleep(plan.upgradesAfter * plan.durationMs);
  assertAtStartLevel(world);
  world.coverage.count(`upgrades from level ${plan.startLevel}`);
  for (const node of random.shuffled(world.nodes)) {
    world.trace.record("upgrade", node.id);
    node.crash("kill");
    node.installedLevel = currentLevel;
    await timeline.sleep(random.skewed(200));
    node.start();
    await timeline.sleep(random.skewed(500));
  }
  if (plan.raisesLevel) await raiseLevel(world, random, isDone);
}

/** A cluster that was founded at another level would pass every check without testing the planned one. */
function assertAtStartLevel(world: World): void {
  const { startLevel } = world.plan;
  for (const catalog of servingCatalogs(world)) {
    const level = catalog && unlessReinstalling(() => readLevel(catalog));
    assertCheck("KnownLevel", level === undefined || level === startLevel, () => {
      return `the cluster is at level ${level} before its upgrade from level ${startLevel}`;
    });
  }
}

/** Repeats `deposito node raise-level`, which is refused until every node has reported its new release. */
async function raiseLevel(world: World, random: SeededRandom, isDone: () => boolean): Promise<void> {
  for (; !isDone(); await world.timeline.sleep(raiseRetryMs)) {
    const response = await callNode(world, random.pick(world.nodes).id, (service) => service.raiseLevel());
    if (response.type === "done" && response.value.level === currentLevel)
      return world.coverage.count("levels raised under load");
  }
}

/** Whether every serving node is at the current level. */
export function isUpgraded(world: World): boolean {
  return servingCatalogs(world).every(
    (catalog) => catalog && unlessReinstalling(() => readLevel(catalog) === currentLevel),
  );
}

/** The catalog of each serving node; undefined for a node that is fetching one. */
function servingCatalogs({ hosts }: World): readonly (Replication["catalog"] | undefined)[] {
  return [...hosts.apis.values()].map(({ options }) => {
    const { catalog }: Partial<Pick<Replication, "catalog" | "raft">> = options.replication;
    return catalog;
  });
}

/** A catalog cannot be read while it is being reinstalled. */
function unlessReinstalling<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
