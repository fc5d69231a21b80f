import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { InProcessNode } from "./in-process-node.ts";

test("Join: blank nodes wait for a member instead of founding a cluster, and are added one after the other", async (t) => {
  const first = await InProcessNode.create(t, "n1");
  const second = (await InProcessNode.create(t, "n2", { join: [first.peer] })).start();
  const third = (await InProcessNode.create(t, "n3", { join: [second.peer, first.peer] })).start();
  await third.until("it says why it waits", async () => {
    const text = await (await third.request("GET", "/readyz")).text();
    return /waiting for a member to add this node \(n2 has no cluster yet; .*ECONNREFUSED/.test(text);
  });

  first.start();

  for (const node of [first, second, third]) await node.untilMembers(["n1", "n2", "n3"]);
  await first.stop();
  assert.match(readFileSync(join(first.folder, "audit.log"), "utf8"), /"change":"add-node","member":"n[23]"/);
});

test("Join: a founder with a damaged catalog fetches one from members that its configuration does not list", async (t) => {
  const first = (await InProcessNode.create(t, "n1")).start();
  for (const id of ["n2", "n3"]) (await InProcessNode.create(t, id, { join: [first.peer] })).start();
  await first.untilMembers(["n1", "n2", "n3"]);
  await first.stop();
  const { dataDir } = first.self;
  const catalog = join(dataDir, "catalog-1");
  for (const name of readdirSync(catalog))
    if (name.startsWith("MANIFEST")) writeFileSync(join(catalog, name), "damaged".repeat(100));

  first.start();

  await first.untilMembers(["n1", "n2", "n3"]);
  assert.ok(first.log.some((line) => line.includes("no usable catalog")));
});
