import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { oldestServedLevel } from "../../node/catalog/model/level.ts";
import { startCluster } from "../support/cluster.ts";
import { preloading } from "../support/preloads.ts";
import { upgradeConfig, upgradeUnderLoad } from "../support/rolling-upgrade.ts";
import { upgradeMarkerFile } from "../support/upgrade-marker.ts";

test("Upgrade: five nodes are upgraded one by one; clients notice nothing, and the cluster then raises its level", async (t) => {
  const cluster = await startCluster(t, {
    nodes: 5,
    environment: preloading("older-release"),
    config: upgradeConfig,
  });
  const client = await cluster.registerClient();

  await upgradeUnderLoad(t, {
    cluster,
    client,
    fromLevel: oldestServedLevel,
    install: ({ id }) => writeFileSync(upgradeMarkerFile(cluster.configFile, id), ""),
  });
});
