import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import { after, test } from "node:test";
import { hasCode } from "../../../node/base/errors.ts";
import type { Entry, HardState, LogPosition } from "../../../node/raft/types.ts";
import { examples } from "../../support/long-form.ts";
import { isChange, spyDisk } from "../spy-disk.ts";
import {
  appliedRow,
  base,
  contentOf,
  entries,
  entry,
  lineOf,
  openStores,
  position,
  temporaryDirectory,
  vote,
  withStores,
} from "../support.ts";
import { type DiskLocation, onEachDisk } from "../test-disks.ts";

/** The expected content of a log, from its caller's point of view. */
interface Model {
  readonly hardState: HardState;
  readonly base: LogPosition;
  readonly entries: readonly Entry[];
}

type Step =
  | { readonly type: "persist"; readonly hardState?: HardState; readonly append: readonly Entry[] }
  | { readonly type: "trim" | "reset"; readonly to: LogPosition };

function advanced(model: Model, step: Step): Model {
  switch (step.type) {
    case "persist": {
      const first = step.append[0]?.index ?? Number.POSITIVE_INFINITY;
      return {
        hardState: step.hardState ?? model.hardState,
        base: model.base,
        entries: [...model.entries.filter((logEntry) => logEntry.index < first), ...step.append],
      };
    }
    case "trim":
      return { ...model, base: step.to, entries: model.entries.filter((logEntry) => logEntry.index > step.to.index) };
    case "reset":
      return { ...model, base: step.to, entries: [] };
  }
}

const scenario: readonly Step[] = [
  { type: "persist", hardState: vote(1, "n1"), append: [] },
  { type: "persist", append: entries(2, 12, 1) },
  { type: "persist", append: entries(13, 20, 1) },
  { type: "persist", hardState: vote(2, "n2"), append: entries(10, 14, 2) }, // truncates
  { type: "persist", append: entries(14, 30, 2) }, // truncates, then grows past the old end
  { type: "trim", to: position(13, 2) },
  { type: "persist", hardState: vote(3), append: [] },
  { type: "persist", append: [entry(15, 3)] }, // truncates far back
  { type: "reset", to: position(40, 3) },
  { type: "persist", hardState: vote(4, "n3"), append: entries(41, 45, 4) },
  { type: "reset", to: position(43, 4) }, // backwards, to an index that the log holds
  { type: "persist", append: entries(44, 44, 4) },
];

onEachDisk((newLocation) => {
  test("crash: after a crash at any point, the log has all acknowledged writes, and the in-flight write is atomic", async (t) => {
    let crashPoints = 0;
    for (let dieAt = 1; ; dieAt += examples(9, 1)) {
      const location = await newLocation();
      const { acknowledged, inFlight, moment } = await runUntil(location, dieAt);
      await withStores(location, async ({ log }) => {
        const { lostAcks, lastIndex, hardState } = log.recovered;
        const at = `died at ${moment}, step ${JSON.stringify(inFlight)}`;
        assert.equal(lostAcks, false, at);
        const found = {
          hardState,
          base: log.recovered.base,
          lines: await contentOf(log, log.recovered.base.index + 1, lastIndex),
        };
        // A truncating persist writes the term and vote first. Those alone are also a valid state.
        const allowed = [acknowledged, advanced(acknowledged, inFlight), voteOnly(acknowledged, inFlight)].map(
          (model) => ({
            hardState: model.hardState,
            base: model.base,
            lines: model.entries.map(lineOf),
          }),
        );
        assert.ok(
          allowed.some((model) => JSON.stringify(model) === JSON.stringify(found)),
          `${at}: ${JSON.stringify(found)}`,
        );
        // The recovered log accepts new writes.
        const next = position(lastIndex + 1, 9);
        await log.persist({ hardState: vote(9), append: [entry(next.index, 9)] });
      });
      await withStores(location, async ({ log }) => assert.equal(log.recovered.lostAcks, false));
      if (moment === "the end") break;
      crashPoints = dieAt;
    }
    t.diagnostic(`${crashPoints} crash points`);
    assert.ok(crashPoints > 50, `${crashPoints} crash points`);
  });

  test("crash: a crash at any point of an installation leaves either the old or the new catalog", async () => {
    for (let dieAt = 1; ; dieAt += examples(4, 1)) {
      const { path, disk } = await newLocation();
      await (await openStores({ path, disk })).directory.close();
      let touched = 0;
      let armed = false;
      let died = false;
      const dying = spyDisk(disk);
      dying.before = (call) => {
        if (!armed || !isChange(call) || ++touched < dieAt) return;
        died = true;
        throw new Error("the process died");
      };
      const { directory, installCatalog } = await openStores({ path, disk: dying });
      armed = true;
      try {
        const installer = await installCatalog();
        await installer.write([appliedRow(position(50, 2)), { key: Buffer.from("k"), value: Buffer.from("v") }]);
        await installer.complete();
      } catch (error) {
        if (!hasCode(error, "storage-failed") && !died) throw error;
      }
      armed = false;
      await directory.close();
      await withStores({ path, disk }, async ({ catalog, log }) => {
        const installed = catalog?.get(Buffer.from("k")) !== undefined;
        assert.deepEqual(log.recovered.base, installed ? position(50, 2) : base);
        assert.equal(log.recovered.lostAcks, false);
        if (!died) assert.equal(installed, true);
      });
      if (!died) {
        assert.ok(dieAt > 8, `${dieAt} crash points`);
        return;
      }
    }
  });
});

function voteOnly(model: Model, step: Step): Model {
  return step.type === "persist" ? { ...model, hardState: step.hardState ?? model.hardState } : model;
}

/** Runs the scenario, and simulates a crash at disk change number `dieAt`. */
async function runUntil({ path, disk }: DiskLocation, dieAt: number) {
  await withStores({ path, disk }, async ({ catalog }) => catalog?.write([appliedRow(base)], { sync: true }));
  let touched = 0;
  let armed = false;
  let moment = "the end";
  const dying = spyDisk(disk);
  dying.before = (call) => {
    if (!armed || !isChange(call) || ++touched < dieAt) return;
    if (moment === "the end") moment = `${call.operation} of ${basename(call.path)}`;
    throw new Error("the process died");
  };
  const { log, directory } = await openStores({ path, disk: dying });
  armed = true;
  let acknowledged: Model = { hardState: log.recovered.hardState, base, entries: [] };
  let inFlight: Step = { type: "persist", append: [] };
  try {
    for (inFlight of scenario) {
      if (inFlight.type === "persist") {
        await log.persist({ hardState: inFlight.hardState, append: inFlight.append });
      } else {
        await log[inFlight.type](inFlight.to);
      }
      acknowledged = advanced(acknowledged, inFlight);
      inFlight = { type: "persist", append: [] };
    }
  } catch (error) {
    if (moment === "the end") throw error;
  } finally {
    armed = false;
    await directory.close();
  }
  return { acknowledged, inFlight, moment };
}

test("crash: acknowledged entries and the term survive repeated kills", async (t) => {
  const path = await temporaryDirectory();
  await (await openStores(path)).directory.close();
  let acked = { index: 1, term: 1 };
  for (let kill = 1; kill <= examples(2, 6); kill += 1) {
    const child = spawn(process.execPath, [join(import.meta.dirname, "persist-child.ts"), path], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    after(() => child.kill("SIGKILL"));
    const lines = createInterface({ input: child.stdout });
    let acksReceived = 0;
    lines.on("line", (line) => {
      const [index, term] = line.split(" ").map(Number);
      acked = { index: index ?? 0, term: term ?? 0 };
      if (++acksReceived === 40 + kill * 17) child.kill("SIGKILL");
    });
    await once(lines, "close");
    assert.equal(child.signalCode ?? (await once(child, "exit"))[1], "SIGKILL");
    await withStores(path, async ({ log }) => {
      assert.equal(log.recovered.lostAcks, false);
      assert.ok(log.recovered.hardState.term >= acked.term);
      // In each new term the child truncates up to 3 entries and appends 5 more, so the log never ends before the
      // acknowledged index.
      assert.ok(log.recovered.lastIndex >= acked.index, `${log.recovered.lastIndex} of ${acked.index}`);
      const content = await contentOf(log, log.recovered.base.index + 1, log.recovered.lastIndex);
      assert.equal(content.length, log.recovered.lastIndex - log.recovered.base.index);
      const last = content.at(-1) ?? "";
      assert.match(last, new RegExp(`^${log.recovered.lastIndex}/\\d+ .*entry ${log.recovered.lastIndex} of`));
    });
  }
  t.diagnostic(`${acked.index} entries over ${acked.term} terms`);
});
