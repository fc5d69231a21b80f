import assert from "node:assert/strict";
import { basename, join } from "node:path";
import { test } from "node:test";
import { hasCode } from "../../../node/base/errors.ts";
import { logIndex, term } from "../../../node/base/ids.ts";
import { InvariantError } from "../../../node/base/invariant.ts";
import { decodeSlot, encodeSlot } from "../../../node/storage/log/hard-state-slot.ts";
import { type DiskCall, spyDisk, systemError } from "../spy-disk.ts";
import { entries, layout, node, type OpenDirectory, openDirectory, vote, withStores } from "../support.ts";
import { bytesOf, flipByte, onEachDisk, putFile } from "../test-disks.ts";

const isHardState = ({ path }: DiskCall) => basename(path) === "hard-state";

onEachDisk((newLocation) => {
  test("hard state: a vote survives a restart", async () => {
    const location = await newLocation();
    await withStores(location, ({ log }) => log.persist({ hardState: vote(7, "n3"), append: [] }));
    await withStores(location, async ({ log }) => assert.deepEqual(log.recovered.hardState, vote(7, "n3")));
  });

  test("hard state: a second vote in one term, or an older term, is a bug and never written", async () => {
    const location = await newLocation();
    await withStores(location, async ({ log }) => {
      await log.persist({ hardState: vote(7, "n3"), append: [] });
      await assert.rejects(log.persist({ hardState: vote(7, "n2"), append: [] }), InvariantError);
      await assert.rejects(log.persist({ hardState: vote(7), append: [] }), InvariantError);
      await assert.rejects(log.persist({ hardState: vote(6, "n2"), append: [] }), InvariantError);
    });
    await withStores(location, async ({ log }) => assert.deepEqual(log.recovered.hardState, vote(7, "n3")));
  });

  for (const { slot, last } of [
    { slot: 0, last: 1 },
    { slot: 1, last: 1 },
    { slot: 0, last: 4 },
    { slot: 1, last: 4 },
  ]) {
    test(`hard state: damage to slot ${slot} after entry ${last} keeps the vote, but sets lostAcks until the Raft core clears it`, async () => {
      const { path, disk } = await newLocation();
      await withStores({ path, disk }, async ({ log }) => {
        await log.persist({ hardState: vote(7, "n3"), append: [] });
        for (let index = 2; index <= last; index += 1) {
          await log.persist({ hardState: undefined, append: entries(index, index, 7) });
        }
      });
      await flipByte(disk, layout(path).hardState, slot * 4096 + 100);
      await withStores({ path, disk }, async ({ log }) => {
        assert.equal(log.recovered.lostAcks, true);
        assert.deepEqual(log.recovered.hardState, vote(7, "n3"));
        assert.equal(log.recovered.lastIndex, last);
        await log.persist({ hardState: undefined, append: entries(last + 1, 9, 7) });
      });
      await withStores({ path, disk }, async ({ log }) => {
        assert.equal(log.recovered.lostAcks, true, "lostAcks survives a restart, and appends do not clear it");
        await log.markAcksRestored();
      });
      await withStores({ path, disk }, async ({ log }) => assert.equal(log.recovered.lostAcks, false));
    });
  }

  test("hard state: every single-bit flip in a slot is detected", async () => {
    const { path, disk } = await newLocation();
    await withStores({ path, disk }, ({ log }) => log.persist({ hardState: vote(7, "n3"), append: [] }));
    const slot = await bytesOf(disk, layout(path).hardState, 512);
    const decoded = decodeSlot(slot);
    assert.notEqual(decoded, undefined);
    assert.deepEqual(decoded && encodeSlot(decoded.sequence, decoded.state), slot);
    for (let bit = 0; bit < 512 * 8; bit += 1) {
      const flipped = Buffer.from(slot);
      flipped.writeUInt8(flipped.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
      assert.equal(decodeSlot(flipped), undefined, `bit ${bit}`);
    }
  });

  test("hard state: a file that is truncated to one slot is damage, but keeps the vote", async () => {
    const { path, disk } = await newLocation();
    await withStores({ path, disk }, ({ log }) => log.persist({ hardState: vote(7, "n3"), append: [] }));
    await putFile(disk, layout(path).hardState, await bytesOf(disk, layout(path).hardState, 4096));
    await withStores({ path, disk }, async ({ log }) => {
      assert.equal(log.recovered.lostAcks, true);
      assert.deepEqual(log.recovered.hardState, vote(7, "n3"));
    });
  });

  test("hard state: a write that is misdirected to the other slot loses no vote, across repeated restarts", async () => {
    const { path, disk } = await newLocation();
    await withStores({ path, disk }, ({ log }) => log.persist({ hardState: vote(7, "n3"), append: [] }));
    for (const target of [0, 1]) {
      // Both slots hold the vote. Simulate a newer write that lands entirely in the wrong slot.
      const file = await bytesOf(disk, layout(path).hardState, 8192);
      const [even, odd] = [0, 4096].map((at) => Buffer.from(file.subarray(at, at + 512)));
      const state = decodeSlot(even ?? file)?.state ?? assert.fail();
      const sequence = 1 + Math.max(decodeSlot(even ?? file)?.sequence ?? 0, decodeSlot(odd ?? file)?.sequence ?? 0);
      const misplaced = sequence % 2 === target ? sequence + 1 : sequence;
      encodeSlot(misplaced, { ...state, term: term(9 + target), votedFor: node("n2") }).copy(file, target * 4096);
      await putFile(disk, layout(path).hardState, file);
      for (const start of [1, 2]) {
        await withStores({ path, disk }, async ({ log }) => {
          assert.deepEqual(log.recovered.hardState, vote(9 + target, "n2"), `start ${start}`);
          assert.equal(log.recovered.lostAcks, true);
          assert.deepEqual(log.recovered.promised, { index: Number.MAX_SAFE_INTEGER, term: 9 + target });
        });
      }
    }
  });

  test("hard state: the acknowledged position of lost entries keeps its term, or uses the current term if an earlier build stored none", async () => {
    for (const isOfEarlierBuild of [false, true]) {
      const { path, disk } = await newLocation();
      await withStores({ path, disk }, ({ log }) =>
        log.persist({ hardState: vote(7, "n3"), append: entries(2, 5, 3) }),
      );
      const file = await bytesOf(disk, layout(path).hardState, 8192);
      for (const at of [0, 4096]) {
        const { sequence, state } = decodeSlot(file.subarray(at, at + 512)) ?? assert.fail();
        const { index, chain } = state.promised;
        if (isOfEarlierBuild) encodeSlot(sequence, { ...state, promised: { index, chain } }).copy(file, at);
        const json: unknown = JSON.parse(file.toString("latin1", at + 20, at + 20 + file.readUInt32BE(at + 16)));
        assert.deepEqual(
          (json as typeof state).promised,
          { index, chain },
          "the fields that earlier builds read are unchanged",
        );
      }
      await putFile(disk, layout(path).hardState, file);
      await disk.unlink(layout(path).spareLog);
      await disk.removeTree(layout(path).log(1));
      await disk.makeDirectory(layout(path).log(1));
      await putFile(disk, join(layout(path).log(1), "CURRENT"), Buffer.alloc(0));
      const promised = { index: 5, term: isOfEarlierBuild ? 7 : 3 };
      for (const start of [1, 2])
        await withStores({ path, disk }, async ({ log }) =>
          assert.deepEqual(log.recovered.promised, promised, `start ${start}`),
        );
    }
  });

  test("hard state: the count of votes and acknowledgements survives damage to either slot", async () => {
    for (const damaged of [undefined, 100, 4196]) {
      const { path, disk } = await newLocation();
      const writesAfter = (voted: number) =>
        withStores({ path, disk }, async ({ directory, log }) => {
          await log.persist({ hardState: vote(voted, "n3"), append: [] });
          return directory.hardStateWrites;
        });
      const written = await writesAfter(7);
      if (damaged !== undefined) await flipByte(disk, layout(path).hardState, damaged);
      const { found, now } = await writesAfter(8);
      assert.ok(found >= written.now && found <= written.now + 1 && now > found, `${written.now}, ${found}, ${now}`);
    }
  });

  test("hard state: a start is counted only once it is reported, and a write only if it records a vote or acknowledgement", async () => {
    const location = await newLocation();
    const start = (work: (stores: OpenDirectory) => Promise<void> = async () => undefined) =>
      withStores(location, async (stores) => {
        const { starts, hardStateWrites } = stores.directory;
        await work(stores);
        return [starts, hardStateWrites.found];
      });
    const [starts = 0, found = 0] = await start();
    assert.deepEqual(await start(), [starts, found]);
    assert.deepEqual(await start(({ directory }) => directory.countStart()), [starts, found]);
    assert.deepEqual(await start(({ log }) => log.persist({ hardState: vote(7, "n3"), append: [] })), [
      starts + 1,
      found,
    ]);
    assert.deepEqual(await start(), [starts + 1, found + 1]);
  });

  test("hard state: the commit index is persisted with or without entries, and is ignored if the log was lost", async () => {
    const { path, disk } = await newLocation();
    const found = (work: (log: OpenDirectory["log"]) => Promise<void> = async () => undefined) =>
      withStores({ path, disk }, async ({ log }) => {
        await work(log);
        return log.recovered.commitIndex;
      });
    const append = entries(2, 5, 3);
    await found((log) => log.persist({ hardState: vote(7, "n3"), append, commitIndex: logIndex(3) }));
    assert.equal(await found((log) => log.persist({ hardState: undefined, append: [], commitIndex: logIndex(4) })), 3);
    assert.equal(await found((log) => log.persist({ hardState: undefined, append: entries(5, 6, 7) })), 4);
    assert.equal(await found(), 4);
    await disk.unlink(layout(path).spareLog);
    await disk.removeTree(layout(path).log(1));
    await disk.makeDirectory(layout(path).log(1));
    await putFile(disk, join(layout(path).log(1), "CURRENT"), Buffer.alloc(0));
    assert.equal(await found(), 0);
  });

  test("hard state: a directory stays outdated through later starts and writes", async () => {
    const location = await newLocation();
    await withStores(location, ({ directory }) => directory.markOutdated("older"));
    for (const start of [1, 2])
      await withStores(location, async ({ directory, log }) => {
        assert.equal(directory.outdated, "older", `start ${start}`);
        await log.persist({ hardState: vote(start, "n3"), append: [] });
      });
  });

  test("hard state: one unreadable slot counts as damaged", async () => {
    const { path, disk: inner } = await newLocation();
    const disk = spyDisk(inner);
    await withStores({ path, disk }, ({ log }) => log.persist({ hardState: vote(7, "n3"), append: [] }));
    let reads = 0;
    disk.before = (call) => {
      if (call.operation === "read" && isHardState(call) && reads++ === 0) throw systemError("EIO");
    };
    const { hardState, lostAcks } = await withStores({ path, disk }, async ({ log }) => log.recovered);
    assert.deepEqual([hardState, lostAcks], [vote(7, "n3"), true]);
  });

  test("hard state: with both slots damaged, the spare keeps the vote, and the count of writes does not fall", async () => {
    const { path, disk } = await newLocation();
    const writes = await withStores({ path, disk }, async ({ log, directory }) => {
      await log.persist({ hardState: vote(7, "n3"), append: [] });
      for (const index of [2, 3, 4]) await log.persist({ hardState: undefined, append: entries(index, index, 7) });
      return directory.hardStateWrites.now;
    });
    for (const offset of [100, 4196]) await flipByte(disk, layout(path).hardState, offset);
    await withStores({ path, disk }, async ({ log: { recovered }, directory }) => {
      assert.deepEqual([recovered.hardState, recovered.lastIndex, recovered.lostAcks], [vote(7, "n3"), 4, true]);
      assert.ok(directory.hardStateWrites.found >= writes);
    });
  });

  test("hard state: with both slots and the spare damaged, the start fails with recovery instructions instead of creating a fresh voter", async () => {
    const { path, disk } = await newLocation();
    await withStores({ path, disk }, ({ log }) => log.persist({ hardState: vote(7, "n3"), append: [] }));
    await flipByte(disk, layout(path).hardState, 100);
    await flipByte(disk, layout(path).hardState, 4196);
    await flipByte(disk, layout(path).spareHardState, 100);
    await assert.rejects(
      openDirectory({ path, disk }),
      (error) => hasCode(error, "data-directory-foreign") && /add it again/.test(error.message),
    );
  });

  test("hard state: a failure of either slot write leaves the old vote or the new one, never a mix", async () => {
    for (const failing of [1, 2]) {
      for (const operation of ["write", "sync-file"]) {
        const { path, disk } = await newLocation();
        await withStores({ path, disk }, ({ log }) => log.persist({ hardState: vote(7, "n3"), append: [] }));
        const failingDisk = spyDisk(disk);
        await withStores({ path, disk: failingDisk }, async ({ log }) => {
          let seen = 0;
          failingDisk.before = (call) => {
            if (isHardState(call) && call.operation === operation && ++seen === failing) throw systemError("EIO");
          };
          await assert.rejects(log.persist({ hardState: vote(8, "n2"), append: [] }), { code: "storage-failed" });
        });
        await withStores({ path, disk }, async ({ log }) => {
          const found = log.recovered.hardState;
          assert.ok(
            (found.term === 7 && found.votedFor === "n3") || (found.term === 8 && found.votedFor === "n2"),
            JSON.stringify(found),
          );
          assert.equal(log.recovered.lostAcks, false);
        });
      }
    }
  });

  test("hard state: a failed sync stops all writes to every store in the directory", async () => {
    const { path, disk } = await newLocation();
    const failingDisk = spyDisk(disk);
    await withStores({ path, disk: failingDisk }, async ({ log, catalog, markCatalogDamaged, installCatalog }) => {
      await log.persist({ hardState: undefined, append: entries(2, 5, 1) });
      failingDisk.before = (call) => {
        if (!isHardState(call) || call.operation !== "sync-file") return;
        failingDisk.before = () => undefined;
        throw systemError("EIO");
      };
      const failed = { code: "storage-failed" };
      await assert.rejects(log.persist({ hardState: undefined, append: entries(6, 7, 1) }), failed);
      await assert.rejects(log.persist({ hardState: undefined, append: entries(6, 7, 1) }), failed);
      await assert.rejects(log.persist({ hardState: vote(3, "n2"), append: [] }), failed);
      await assert.rejects(log.read(entries(2, 2, 1)[0]?.index ?? assert.fail(), 100), failed);
      await assert.rejects(
        log.reset({ index: entries(5, 5, 1)[0]?.index ?? assert.fail(), term: vote(1).term }),
        failed,
      );
      await assert.rejects(Promise.resolve(catalog?.write([], { sync: true })), failed);
      await assert.rejects(markCatalogDamaged(), failed);
      await assert.rejects(installCatalog(), failed);
    });
    await withStores({ path, disk }, async ({ log }) => {
      assert.deepEqual(log.recovered.hardState, vote(1));
      assert.ok(log.recovered.lastIndex >= 5);
      assert.equal(log.recovered.lostAcks, false);
    });
  });
});
