/** A rolling upgrade: installs the current release on one node at a time, while clients and faults stay active. */

import { DepositoError } from "../../../node/base/errors.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { currentLevel, firstLevel } from "../../../node/catalog/model/level.ts";
import { areBucketsCounted } from "../../../node/catalog/tables/bucket-totals.ts";
import { allRowsRange } from "../../../node/catalog/tables/keys.ts";
import { readMeta } from "../../../node/catalog/tables/meta.ts";
import { readLevel } from "../../../node/catalog/tables/read-rows.ts";
import type { Replication } from "../../../node/consensus/types.ts";
import { openDataDirectory } from "../../../node/storage/data-directory.ts";
import { rowsOfFirstFormat } from "../../support/first-format.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import type { SimulatedNode } from "../runtime/simulated-node.ts";
import type { World } from "../world.ts";

const rewriteTimeoutMs = 5000;

export async function upgradeNodes(world: World): Promise<void> {
  const { plan, timeline } = world;
  if (plan.upgradesAfter === undefined) return;
  const random = new SeededRandom(plan.seed, "upgrade");
  await timeline.sleep(plan.upgradesAfter * plan.durationMs);
  for (const node of random.shuffled(world.nodes)) {
    world.trace.record("upgrade", node.id);
    node.crash("kill");
    node.installedLevel = currentLevel;
    node.isKeptDown = true;
    // Another fault may crash the disk during the rewrite. The data then stays as it is.
    if (plan.upgradesFrom === firstLevel)
      await Promise.race([rewriteInFirstFormat(world, node), timeline.sleep(rewriteTimeoutMs)]);
    node.disk.crash("kill");
    node.isKeptDown = false;
    await timeline.sleep(random.skewed(200));
    node.start();
    await timeline.sleep(random.skewed(500));
  }
}

/** Rewrites the node's catalog in the first release's format, so that the current release must migrate it. */
async function rewriteInFirstFormat({ coverage }: World, { id, disk }: SimulatedNode): Promise<void> {
  try {
    const directory = await openDataDirectory({
      path: `/${id}`,
      nodeId: id,
      disk: disk.boot(),
      logger: silentLogger,
      readApplied: (catalog) => readMeta(catalog).applied,
    });
    const stores = directory.identity?.clusterId === undefined ? undefined : await directory.open();
    if (stores?.catalog === undefined) return;
    const rows = await stores.catalog.range({ ...allRowsRange, limit: Number.MAX_SAFE_INTEGER });
    const installer = await stores.installCatalog();
    await installer.write(rowsOfFirstFormat(rows));
    await installer.complete();
    coverage.count("catalogs of the first release");
  } catch (error) {
    if (!(error instanceof DepositoError)) throw error;
  }
}

/** Whether every serving node is at the current level and has counted its buckets, which follows the migration. */
export function isUpgraded(world: World): boolean {
  return [...world.hosts.apis.values()].every(({ options }) => {
    const { catalog }: Partial<Pick<Replication, "catalog" | "raft">> = options.replication;
    try {
      return catalog !== undefined && readLevel(catalog) === currentLevel && areBucketsCounted(catalog);
    } catch {
      return false; // its catalog is being reinstalled
    }
  });
}
