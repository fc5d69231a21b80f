import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import { currentLevel, firstLevel } from "../../../node/catalog/model/level.ts";
import { raiseLevel } from "../../../node/service/cluster/members.ts";
import type { ServiceOptions } from "../../../node/service/options.ts";
import { foundingOf } from "../../consensus/support/node-disk.ts";
import { firstReleaseFounding } from "../../support/first-release-founding.ts";
import { InProcessLog, InProcessReplication } from "../../support/in-process-log.ts";
import { nodeStatus } from "../../support/node-status.ts";

test("Raising the level succeeds once every node supports it, and otherwise names the nodes that do not", async () => {
  const replication = new InProcessReplication(
    "n1" as NodeId,
    new InProcessLog(foundingOf("n1", "n2"), firstReleaseFounding),
  );
  let maxLevel = firstLevel;
  const of = (node: NodeId) => {
    const build = { version: "1.0.0", level: node === "n2" ? maxLevel : currentLevel };
    return { status: nodeStatus(node, { build }), lastSeenWallMs: 0, alive: node !== "n2" };
  };
  const options = { replication, gossip: { of } } as unknown as ServiceOptions;
  await assert.rejects(
    raiseLevel(options),
    /the cluster stays at level 1, because n2 reported no support for a higher one/,
  );
  maxLevel = currentLevel;
  assert.deepEqual(await raiseLevel(options), { level: currentLevel });
  assert.deepEqual(await raiseLevel(options), { level: currentLevel }, "the level is already raised");
});
