import assert from "node:assert/strict";
import { test } from "node:test";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { InProcessCluster, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";

const cluster = await InProcessCluster.start({ nodes: 3 });

test("Remove: a removed file is gone on every node", async () => {
  await cluster.deposit(0, "gone", someBytes(100));
  await cluster.node(2).service.remove(parseFileName("gone"), { ...noPreconditions, grant: cluster.grant });
  for (const at of [0, 1, 2]) await assert.rejects(cluster.retrieve(at, "gone"), { code: "file-not-found" });
});
