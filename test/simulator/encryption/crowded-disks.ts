/** Leaves some disks a little more than the 5 % of usable space below which the trash is evicted. */

import { layoutOf } from "../../../node/storage/disk/layout.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { capacityBytes, type SimulatedNode } from "../runtime/simulated-node.ts";
import type { World } from "../world.ts";

/** As on a real disk, the reserve has space for all the small files that the job writes at once. */
export const minFreeBytes = 1 << 19;
/** Until the nodes have measured and gossiped their space, the job would act on that of the large disks. */
const reportedWithinMs = 7000;
const resizeIntervalMs = 100;

/**
 * The LevelDBs and the log's spare get their space on top. They are out of proportion on a disk of a few megabytes, so
 * that their growth alone would cause an eviction. The returned function gives the disks their usual size again.
 */
export async function crowdDisks({ plan, nodes, timeline, trace }: World): Promise<() => void> {
  const random = new SeededRandom(plan.seed, "crowded disks");
  const crowded = random.shuffled(nodes).slice(0, random.pick([1, nodes.length, nodes.length]));
  const sizes = crowded.map((node) => {
    const neededBytes = countedBytes(node) + minFreeBytes + plan.segments.preallocateBytes;
    return { node, bytes: Math.ceil(neededBytes * random.between(1.06, 1.3)) };
  });
  let cancel: () => void;
  const resize = () => {
    for (const { node, bytes } of sizes) node.disk.fill(bytes - countedBytes(node));
    cancel = timeline.after(resizeIntervalMs, resize);
  };
  resize();
  await timeline.sleep(reportedWithinMs);
  return () => {
    cancel();
    for (const { disk } of crowded) disk.capacityBytes = capacityBytes;
    trace.record("disks enlarged");
  };
}

function countedBytes({ id, disk }: SimulatedNode): number {
  const { root, spareLog } = layoutOf(`/${id}`);
  return [...disk.levelDbsIn(root, ""), spareLog].reduce((rest, path) => rest - disk.bytesAt(path), disk.bytesAt(root));
}
