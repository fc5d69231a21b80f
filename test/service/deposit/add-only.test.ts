import assert from "node:assert/strict";
import { test } from "node:test";
import { grantOf } from "../../support/grants.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

test("Deposit: an add-only key does not replace a file that arrives during its upload", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const { service, replication } = cluster.node(0);
  const { key } = await service.addKey(cluster.grant, {
    label: undefined,
    can: "add",
    folder: "",
    endsAt: undefined,
  });
  const grant = grantOf(replication.catalog, key.keyId);
  const [first, late] = [someBytes(10), someBytes(100_000)];
  for (const ifNoneMatch of [undefined, { type: "tags", tags: ['"other"'] } as const]) {
    const name = `raced-${ifNoneMatch?.type}`;
    async function* body(): AsyncGenerator<Uint8Array> {
      await cluster.deposit(0, name, first);
      yield late;
    }
    const preconditions = { ifMatch: undefined, ifNoneMatch };
    await assert.rejects(cluster.deposit(0, name, late, { grant, preconditions, body: body() }), {
      code: "precondition-failed",
      message: /this key only adds new files/,
    });
    assert.ok((await cluster.retrieve(0, name)).equals(first));
  }
});
