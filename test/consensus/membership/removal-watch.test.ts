import assert from "node:assert/strict";
import { test } from "node:test";
import { hasCode } from "../../../node/base/errors.ts";
import { logIndex } from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { RemovalWatch } from "../../../node/consensus/membership/roster-watch.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { foundingOf, member } from "../support/node-disk.ts";

const { clusterId, clusterName, members } = foundingOf("n1", "n2");
const n1 = members.find(({ id }) => id === "n1") ?? member("n1");

test("Removal watch: a roster without this node means that it was removed, but only if the roster is newer", async () => {
  let applied = 50;
  const clock = new ManualClock();
  using watch = new RemovalWatch({
    self: n1,
    clusterId,
    clusterName,
    lastMemberIndex: logIndex(50),
    addresses: () => [{ host: "h", port: 2 }],
    hello: async () => ({
      self: member("n2"),
      roster: { clusterId, clusterName, applied: logIndex(applied), members: [] },
    }),
    clock,
    logger: silentLogger,
  });
  const second = async () => {
    clock.advance(1000);
    await new Promise((resolve) => setImmediate(resolve));
  };
  await second();
  assert.equal(watch.signal.aborted, false);
  applied = 51;
  await second();
  assert.ok(hasCode(watch.signal.reason, "not-a-member"));
});
