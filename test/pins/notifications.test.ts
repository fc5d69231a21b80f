/** Pins the stored targets of notifications, and the keys of what they were told. `disk.test.ts` pins that file. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { readStoreSettings } from "../../node/catalog/tables/store-settings.ts";
import type { HealthProblem } from "../../node/service/health/problems/types.ts";
import { noObservations, observe } from "../../node/service/notifications/news.ts";
import { changeStoredTargets, readStoredTargets } from "../../node/service/notifications/stored-targets.ts";
import { parseTarget } from "../../node/service/notifications/target.ts";
import type { ServiceOptions } from "../../node/service/options.ts";
import { ann } from "../catalog/support/fixture.ts";
import { MemoryRemote } from "../remote/support/memory-remote.ts";
import { createTestRemotes } from "../remote/support/test-remotes.ts";
import { InProcessCluster } from "../support/in-process-cluster.ts";
import { fixedRandom } from "./support/fixed-crypto.ts";
import { Pins } from "./support/pins.ts";

const pins = new Pins("notifications");

test("Pins: the sealed list of targets, with each kind", async (t) => {
  const urls = ["ntfy", "slack", "discord", "json", "heartbeat"].map((kind) => `${kind}+https://target.test/topic`);
  const targets = [...urls, "smtp://ana:secret@mail.test?to=ana@mail.test"].map((url) => parseTarget(url));
  const { replication } = (await InProcessCluster.start({ nodes: 1, level: 9 }, t)).node(0);
  const remotes = createTestRemotes({ connect: async () => new MemoryRemote(), random: fixedRandom });
  const options = { replication, remotes } as unknown as ServiceOptions;
  await changeStoredTargets(options, () => targets);

  pins.text("targets", JSON.stringify(targets));
  pins.bytes("sealed targets", readStoreSettings(replication.catalog).sealedTargets ?? assert.fail());
  assert.deepEqual(await readStoredTargets(options), targets);
});

test("Pins: the keys of problems, by which a target is told nothing twice", () => {
  const problem = { code: "node-down", subject: "n2", severity: "warning" } as HealthProblem;
  const { sightings } = observe(noObservations, [problem, { ...problem, owner: ann }], 1);
  pins.text("keys of problems", [...sightings.keys()].join(" "));
});
