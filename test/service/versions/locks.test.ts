import assert from "node:assert/strict";
import { test } from "node:test";
import { ownEntries } from "../../../client/base/follow-moves.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { FileAttributes } from "../../../node/catalog/model/types.ts";
import { BatchIdempotency } from "../../../node/service/request/batch-idempotency.ts";
import { grantOf } from "../../support/grants.ts";
import { InProcessCluster, noPreconditions } from "../../support/in-process-cluster.ts";

const yearMs = 365 * 86_400_000;

const cluster = await InProcessCluster.start({ nodes: 3 });

function put(name: string, content: string, attributes: FileAttributes = {}, grant = cluster.grant) {
  return cluster.deposit(0, name, Buffer.from(content), { grant, attributes, version: { isNew: true } });
}

test("Locks: a node whose clock is years ahead does not expire a lock", async (t) => {
  const { statusOverrides, clock } = cluster;
  // Advancing the clock makes the nodes exchange and compare their statuses.
  clock.advance(1000);
  t.after(() => {
    statusOverrides.clear();
    clock.advance(1000);
  });
  // All test nodes share one clock, so the other nodes report a time ten years earlier.
  const nowMs = clock.wallMs() - 10 * yearMs;
  for (const id of cluster.ids.slice(1)) statusOverrides.set(id, { wallMs: nowMs });
  statusOverrides.set("n1" as never, { wallMs: clock.wallMs() });
  const name = parseFileName("ahead");
  const { record } = await put("ahead", "one", { retention: { mode: "compliance", until: nowMs + yearMs } });
  assert.equal(record.updatedAt, nowMs);
  const { service } = cluster.node(0);
  await service.remove(name, { grant: cluster.grant, ...noPreconditions });
  const removal = { grant: cluster.grant, name, version: record.version };
  await assert.rejects(service.versions.remove(removal), { code: "forbidden" });
});

test("Locks: a purge removes all noncurrent versions except the locked ones, and reports their number", async () => {
  const until = cluster.clock.wallMs() + yearMs;
  await cluster.node(0).service.rules.set(cluster.grant, "", { restorableMs: yearMs });
  for (const at of [1, 2, 3]) await put("some", `free ${at}`);
  await put("some", "locked", { retention: { mode: "governance", until } });
  await put("some", "held", { isHeld: true });
  await put("some", "last");
  const { versions } = cluster.node(0).service;
  const name = parseFileName("some");
  await assert.rejects(versions.remove({ grant: cluster.grant, name, version: undefined, ownEntries }), {
    code: "forbidden",
    message: `2 locked versions stay, the last until ${new Date(until).toISOString()}, 1 of them until the client ends their legal hold: all other versions were removed`,
  });
  const request = { grant: cluster.grant, of: { name }, onlyRemoved: false, after: undefined, limit: 9 };
  assert.equal((await versions.list(request)).versions.length, 3, "including the current version");
});

test("Locks: a retried deletion of a locked version is refused again", async () => {
  const { grant } = cluster;
  const { record } = await put("again", "held", { isHeld: true });
  await put("again", "last");
  for (const _ of ["first", "repeated"]) {
    const idempotency = new BatchIdempotency({ grant, key: "a key" });
    const removal = { grant, idempotency, name: parseFileName("again"), version: record.version };
    await assert.rejects(cluster.node(0).service.versions.remove(removal), { code: "forbidden" });
  }
});

test("Clients: removing a client with locked files deletes its other files, and disables it until the locks expire", async () => {
  const { service, replication } = cluster.node(0);
  const { client } = await service.registerClient("keeper");
  const grant = grantOf(replication.catalog, client.clientId);
  const until = cluster.clock.wallMs() + yearMs;
  await put("a", "locked", { retention: { mode: "compliance", until } }, grant);
  await put("a", "free", {}, grant);
  for (const _ of [1, 2])
    await assert.rejects(service.removeClient(client.clientId), {
      code: "forbidden",
      message: `1 locked version stays, the last until ${new Date(until).toISOString()}: the client stays disabled and can be removed once the locks have ended`,
    });
  const { files, noncurrent, isDisabled } = await service.client(client.clientId);
  assert.deepEqual([files, noncurrent?.files, isDisabled], [0, 1, true]);
  cluster.clock.advance(yearMs);
  assert.equal(await service.removeClient(client.clientId), undefined);
});
