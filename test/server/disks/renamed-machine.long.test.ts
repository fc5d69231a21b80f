import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClusterStatusJson } from "../../../client/wire.ts";
import { TestMachine } from "./support/test-machine.ts";

test("Disks: a disk that is added after node set gets the machine's present name and zone", async (t) => {
  const machine = await TestMachine.create(t);
  await machine.start("d1");
  await machine.api("PATCH", "/v1/cluster/nodes/n1", { machine: "rack-2", zone: "cellar" });
  await machine.stop();
  await machine.start("d1", "d2");
  await machine.settled(["d1", "d2"], 1);
  await machine.stop();

  await machine.start("d2", "d1");

  const { nodes } = JSON.parse(await machine.api("GET", "/v1/cluster")) as ClusterStatusJson;
  assert.deepEqual(
    nodes.map((node) => `${node.zone} ${node.machine}`),
    ["cellar rack-2", "cellar rack-2"],
  );
});
