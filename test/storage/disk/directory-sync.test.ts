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

/** Wraps `disk` so that `fail` runs before each directory sync, and can fail it by throwing. */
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
      return target[name]?.bind(target);
    },
  });
}

test("Directory sync: a claimed directory and all parents created for it survive a power cut", async () => {
  const simulated = newDisk();
  const directory = await openDirectory({ path, disk: simulated.boot() });
  await directory.claim(newIncarnation());
  assert.ok(simulated.isDurable(hardState));
  await directory.close();
});

test("Directory sync: a claim that was killed before its directory sync is made durable before it is reported", async () => {
  for (const unsynced of [path, "/mnt"]) {
    const simulated = newDisk();
    const disk = withSyncs(simulated.boot(), (synced) => {
      if (synced !== unsynced) return;
      disk.unlink = () => Promise.resolve(false); // a killed process cannot withdraw its claim
      throw new Error("killed");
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
  test(`Directory sync: an ancestor whose sync fails with ${code} is assumed to be pre-existing, and does not prevent a start`, async () => {
    const disk = withSyncs(newDisk().boot(), (synced) => {
      if (synced === "/") throw systemError(code);
    });
    const directory = await openDirectory({ path, disk });
    await directory.claim(newIncarnation());
    await directory.close();
  });

test("Directory sync: after a failed sync, which no later one makes up for, the claim is withdrawn", async () => {
  const simulated = newDisk();
  const disk = withSyncs(simulated.boot(), (synced) => {
    if (synced === path) simulated.failNextSync(path);
  });
  const failing = await openDirectory({ path, disk });
  await assert.rejects(failing.claim(newIncarnation()), { code: "storage-failed" });
  simulated.crash("kill");
  const again = await openDirectory({ path, disk: simulated.boot() });
  assert.equal(again.identity, undefined);
  const { incarnation } = await again.claim(newIncarnation());
  simulated.crash("power-cut");
  assert.equal((await openDirectory({ path, disk: simulated.boot() })).identity?.incarnation, incarnation);
});
