import assert from "node:assert/strict";
import { test } from "node:test";
import { seeded } from "../../raft/support/fixtures.ts";
import { examples } from "../../support/long-form.ts";
import { AckHistory } from "./ack-history.ts";
import { AutoAdvancingClock } from "./auto-advancing-clock.ts";
import { runDiskWorkload } from "./disk-workload.ts";
import { SimulatedDisk } from "./simulated-disk.ts";

const seeds = examples(4, 60);
const crashesPerSeed = 6;
/** Seeds that once found a bug. The short test run includes them too. */
const regressionSeeds = [46];

/** Runs several processes in sequence on one disk, and crashes each at a time chosen by the seed. */
async function crashRepeatedly(
  seed: number,
): Promise<{ readonly disk: SimulatedDisk; readonly trace: readonly string[] }> {
  const random = seeded(seed);
  const clock = new AutoAdvancingClock();
  const disk = new SimulatedDisk({ clock, random, walBytes: random() < 0.5 ? 4000 : 1 << 20 });
  const history = new AckHistory();
  const trace: string[] = [];
  try {
    for (let boot = 1; boot <= crashesPerSeed; boot += 1) {
      const ended = Promise.withResolvers<void>();
      const fault = random();
      clock.after(random() * 20, () => {
        if (fault < 0.15) disk.failNextSync();
        else if (fault < 0.25) disk.failNextWrite();
        else if (fault < 0.35) disk.fill(random() * 20_000);
        else if (fault < 0.45) disk.slowDown(1 + random() * 10);
      });
      clock.after(random() ** 2 * 400, () => ended.resolve());
      const working = runDiskWorkload({
        disk: disk.boot(),
        random,
        history,
        onOpen: () => trace.push(`${clock.monotonicMs()} open`),
      });
      // A process stops working at its first disk failure, but is still crashed at the scheduled time.
      await Promise.race([ended.promise, working.then(() => ended.promise)]);
      const crash = random() < 0.7 ? "power-cut" : "kill";
      history.hadPowerCut ||= crash === "power-cut";
      disk.crash(crash);
      disk.capacityBytes = Number.POSITIVE_INFINITY;
      disk.slowDown(1);
      trace.push(
        `${clock.monotonicMs()} ${crash} ${JSON.stringify([history.lastIndex, history.possibleSequences, [...disk.events.all()]])}`,
      );
    }
    const end = Promise.withResolvers<void>();
    await Promise.race([
      end.promise,
      runDiskWorkload({ disk: disk.boot(), random, history, onOpen: () => end.resolve() }),
    ]);
  } finally {
    disk.crash("kill"); // also after a failed check, or the workload would run forever
  }
  return { disk, trace };
}

test("simulated disk: after every crash, the stores hold all acknowledged writes, and otherwise only in-flight writes", async (t) => {
  const reached = new Map<string, number>();
  for (const seed of new Set([...Array.from({ length: seeds }, (_, index) => index + 1), ...regressionSeeds])) {
    const { disk } = await crashRepeatedly(seed).catch((error: unknown) => {
      throw new Error(`seed ${seed}`, { cause: error });
    });
    for (const [event, times] of disk.events.all()) reached.set(event, (reached.get(event) ?? 0) + times);
  }
  t.diagnostic(JSON.stringify(Object.fromEntries(reached)));
});

test("simulated disk: the same seed gives identical crashes and identical disk contents", async () => {
  for (const seed of [3, 44, 505].slice(0, examples(1, 3))) {
    const [one, other] = [await crashRepeatedly(seed), await crashRepeatedly(seed)];
    assert.deepEqual(one.trace, other.trace);
    assert.deepEqual(one.disk.contents(), other.disk.contents());
  }
});
