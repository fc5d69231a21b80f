import assert from "node:assert/strict";
import { test } from "node:test";
import { newIncarnation } from "../../../node/base/ids.ts";
import type { StorageDisk } from "../../../node/storage/disk/storage-disk.ts";
import { seeded } from "../../raft/support/fixtures.ts";
import { AutoAdvancingClock } from "../../simulator/disk/auto-advancing-clock.ts";
import { SimulatedDisk } from "../../simulator/disk/simulated-disk.ts";
import { systemError } from "../spy-disk.ts";
import { openDirectory } from "../support.ts";

const path = "/mnt/cluster/n1";
const hardState = `${path}/hard-state`;

function newDisk(seed = 7): SimulatedDisk {
  return new SimulatedDisk({ clock: new AutoAdvancingClock(), random: seeded(seed), walBytes: 20_000 });
}

/** The disk, of which directories cannot be synced as `fail` says: it throws what then comes of it. */
function withSyncs(disk: StorageDisk, fail: (path: string) => void): StorageDisk {
  const paths = new Map<number, string>();
  return new Proxy(disk, {
    get(target, name: keyof StorageDisk) {
      if (name === "open")
        return async (opened: string, access: "read" | "update") => {
          const fd = await target.open(opened, access);
          paths.set(fd, opened);
          return fd;
        };
      if (name === "syncDirectory")
        return async (fd: number) => {
          fail(paths.get(fd) ?? "");
          await target.syncDirectory(fd);
        };
      return target[name].bind(target);
    },
  });
}

test("Durable names: a claimed directory is found after a power cut, with every folder that was made for it", async () => {
  const simulated = newDisk();
  const directory = await openDirectory({ path, disk: simulated.boot() });
  await directory.claim(newIncarnation());
  assert.ok(simulated.isDurable(hardState));
  await directory.close();
});

test("Durable names: a claim whose process was killed before its name was synced is not told before it is", async () => {
  for (const unsynced of [path, "/mnt"]) {
    const simulated = newDisk();
    const disk = withSyncs(simulated.boot(), (synced) => {
      if (synced === unsynced) throw new Error("killed");
    });
    const killed = await openDirectory({ path, disk });
    const incarnation = newIncarnation();
    await assert.rejects(killed.claim(incarnation));
    simulated.crash("kill");
    const again = await openDirectory({ path, disk: simulated.boot() });
    assert.equal(again.identity?.incarnation, incarnation);
    assert.ok(simulated.isDurable(hardState), unsynced);
    await again.close();
  }
});

for (const code of ["EACCES", "EINVAL", "EROFS"])
  test(`Durable names: a folder above that answers ${code} was not made here, and keeps no node from starting`, async () => {
    const disk = withSyncs(newDisk().boot(), (synced) => {
      if (synced === "/") throw systemError(code);
    });
    const directory = await openDirectory({ path, disk });
    await directory.claim(newIncarnation());
    await directory.close();
  });

test("Durable names: after a sync that failed the next one tells nothing: the name may go, and never comes back as another's", async () => {
  const found = new Set<boolean>();
  for (let seed = 1; seed <= 20; seed++) {
    const simulated = newDisk(seed);
    const disk = withSyncs(simulated.boot(), (synced) => {
      if (synced === path) simulated.failNextSync(path);
    });
    const failing = await openDirectory({ path, disk });
    const incarnation = newIncarnation();
    await assert.rejects(failing.claim(incarnation), { code: "storage-failed" });
    simulated.crash("kill");
    const again = await openDirectory({ path, disk: simulated.boot() });
    assert.equal(again.identity?.incarnation, incarnation);
    assert.equal(simulated.isDurable(hardState), false, "though every sync has succeeded since");
    simulated.crash("power-cut");
    const { identity } = await openDirectory({ path, disk: simulated.boot() });
    if (identity !== undefined) assert.equal(identity.incarnation, incarnation);
    found.add(identity !== undefined);
  }
  assert.equal(found.size, 2, "it is lost with some power cuts, and not with others");
});
