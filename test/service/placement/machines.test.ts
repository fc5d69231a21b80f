import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { unreachable } from "../../support/in-process-peers.ts";

const hosts = ["a", "a", "a", "b", "b"];
const cluster = await InProcessCluster.start({ nodes: 5, zones: hosts.map(() => "default"), hosts });
afterEach(() => {
  cluster.onCall = () => undefined;
});

function machinesOf({ holders }: FileRecord): string {
  return holders
    .map(({ node }) => hosts[cluster.ids.indexOf(node)] ?? "")
    .sort()
    .join();
}

test("Machines: a deposit, a higher count and a lower count all keep a file on both machines", async () => {
  for (let file = 0; file < 15; file++) {
    const name = `counts/${file}`;
    assert.equal(machinesOf((await cluster.deposit(file % 5, name, someBytes(100))).record), "a,b");
    await cluster.setReplicas(name, 1);
    assert.equal(machinesOf(await cluster.setReplicas(name, 2)), "a,b");
    assert.equal(
      machinesOf((await cluster.deposit(file % 5, name, someBytes(100), { replicas: 5 })).record),
      "a,a,a,b,b",
    );
    assert.equal(machinesOf(await cluster.setReplicas(name, 2)), "a,b");
  }
});

test("Machines: if a disk fails to take a copy, the other disk of its machine gets it", async () => {
  cluster.onCall = ({ to }) => {
    if (to === "n4") throw unreachable(to);
  };
  for (const sizeBytes of [500, 100_000])
    for (let file = 0; file < 10; file++)
      assert.equal(machinesOf((await cluster.deposit(0, `failed/${file}`, someBytes(sizeBytes))).record), "a,b");
});

test("Machines: a copy with fewer replicas than its source is on both machines", async () => {
  for (let file = 0; file < 40; file++) {
    const bytes = someBytes(100);
    const { record: copySource } = await cluster.deposit(0, "source", bytes, { replicas: 3 });
    const { record } = await cluster.deposit(file % 5, `copies/${file}`, bytes, {
      replicas: 2,
      reusable: { copySource },
    });
    assert.equal(machinesOf(record), "a,b");
  }
});
