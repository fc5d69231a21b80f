import type { SeededRandom } from "../runtime/seeded-random.ts";
import { capacityBytes, type SimulatedNode } from "../runtime/simulated-node.ts";
import type { Fault } from "./fault.ts";

export const fillDisk: Fault = {
  inject(_world, random) {
    const node = random.pick(_world.nodes);
    node.disk.fill(random.pick([0, 2000, 20_000, 80_000]));
    return () => {
      node.disk.capacityBytes = capacityBytes;
      node.start();
    };
  },
};

/** Others have far more room than this node, for long enough that its replicas begin to move to them. */
export const shrinkDisk: Fault = {
  inject(world, random) {
    const { disk } = random.pick(world.nodes);
    disk.fill(Math.max(disk.usedBytes, 256 << 10));
    return () => {
      world.timeline.after(shrunkMs, () => {
        disk.capacityBytes = capacityBytes;
      });
    };
  },
};
const shrunkMs = 5000;

export const slowDisk: Fault = {
  inject(world, random) {
    const node = random.pick(world.nodes);
    const nodes = random.happens(0.3) ? world.nodes : [node];
    for (const { disk } of nodes) disk.slowDown(random.skewed(30));
    return () => {
      for (const { disk } of nodes) disk.slowDown(1);
    };
  },
};

/** Parts of the data directory whose syncs or writes may fail; the first is any. */
const failingPaths = ["", "/log-", "/catalog-", "/hard-state", "/blobs", "/stage", "/segments/", "/segment-index"];

/**
 * One sync fails; the process notices, and is started again when the fault is undone. What the sync was for is still read
 * back from the cache, and no later sync writes it: so this is damage as well, that only a power cut shows.
 */
export const failSync: Fault = {
  inject(world, random) {
    const node = world.damagedNodes.choose(random);
    if (node?.process === undefined) return undefined;
    node.isDamaged = true;
    node.disk.failNextSync(random.pick(failingPaths));
    return () => {
      node.disk.clearFaults();
      node.start();
    };
  },
};

/** One write fails, and the process ends; nothing that was acknowledged is lost with it, so this is no damage. */
export const failWrite: Fault = {
  inject(world, random) {
    const node = random.pick(world.nodes);
    if (node.process === undefined) return undefined;
    node.disk.failNextWrite(random.pick(failingPaths));
    return () => {
      node.disk.clearFaults();
      node.start();
    };
  },
};

/**
 * Damages what lies on the disk of one node. Only a minority of the nodes ever has a bad disk in one world, since no more
 * is promised: two bad disks of three may both have held what was acknowledged.
 */
function damageFault(damage: (node: SimulatedNode, random: SeededRandom) => boolean): Fault {
  return {
    inject(world, random) {
      const node = world.damagedNodes.choose(random);
      if (node === undefined || !damage(node, random)) return undefined;
      node.isDamaged = true;
      return () => node.start();
    },
  };
}

function bitFlipper(part: RegExp): (node: SimulatedNode, random: SeededRandom) => boolean {
  return ({ disk }, random) => {
    const targets = disk.contents().filter(({ path, flipPositions }) => part.test(path) && flipPositions > 0);
    if (targets.length === 0) return false;
    const { path, flipPositions } = random.pick(targets);
    return disk.flip(path, random.int(flipPositions), random.int(1 << 16));
  };
}

export const flipBlob = damageFault(bitFlipper(/\/(blobs|segments)\/|\/segment-index$/));

/** In the newest segment, which is all that tells of its blobs after a power cut: the index was not synced for them. */
export const flipNewestAndLosePower: Fault = {
  inject(world, random) {
    const node = world.damagedNodes.choose(random);
    const path = node?.disk.filesIn(`/${node.id}/segments`).at(-1);
    if (node === undefined || path === undefined) return undefined;
    const written = node.disk.visibleFile(path)?.findLastIndex((byte) => byte !== 0) ?? -1;
    if (!node.disk.flip(path, random.int(written + 1), random.int(8))) return undefined;
    node.isDamaged = true;
    node.crash("power-cut");
    return () => node.start();
  },
};
export const flipLog = damageFault(bitFlipper(/\/log-/));
export const flipCatalog = damageFault(bitFlipper(/\/catalog-/));
export const flipHardState = damageFault(bitFlipper(/\/hard-state/));

export const misdirectWrite = damageFault(({ disk }, random) => {
  disk.misdirectNextWrite(random.pick(["/stage/", "/hard-state", "/segments/"]));
  return true;
});

/** The directory is emptied while the process is down: its peers must not take what comes back for the node they knew. */
export const emptyDirectory: Fault = {
  inject(world, random) {
    const node = world.damagedNodes.choose(random);
    if (node === undefined) return undefined;
    node.crash("kill");
    node.emptyDisk();
    return () => node.start();
  },
};
