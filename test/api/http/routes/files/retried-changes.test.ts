// A response is lost, and another program changes the same thing before the request is retried on another node.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { InProcessCluster } from "../../../../support/in-process-cluster.ts";
import { HttpClient, operatorToken } from "../../../s3/support/http-client.ts";

const cluster = await InProcessCluster.start({ nodes: 3 });
const [first, second] = [await HttpClient.open(cluster, 0), await HttpClient.open(cluster, 1)];
await cluster.node(0).service.rules.set(cluster.grant, "", { restorableMs: 7 * 86_400_000 });

/** Sends one request twice, and calls `between` in between. Returns the JSON of both responses. */
async function twice(method: string, path: string, json: unknown, between: () => Promise<unknown>, more = {}) {
  const headers = { "idempotency-key": randomUUID(), "content-type": "application/json", ...more };
  const options = { headers, body: json === undefined ? "" : JSON.stringify(json) };
  const responses: unknown[] = [];
  for (const coordinator of [first, second]) {
    const { status, text } = await coordinator.request(method, path, options);
    assert.ok(status < 300, text);
    responses.push(text === "" ? undefined : JSON.parse(text));
    if (coordinator === first) await between();
  }
  return responses;
}

async function put(name: string, text: string): Promise<void> {
  cluster.clock.advance(1000);
  await cluster.deposit(2, name, Buffer.from(text));
}
async function remove(name: string): Promise<void> {
  cluster.clock.advance(1000);
  assert.equal((await second.request("DELETE", `/v1/files/${name}`)).status, 204);
}
const contentOf = async (name: string) => String(await cluster.retrieve(0, name));
const jsonOf = async (path: string) => JSON.parse((await first.request("GET", path)).text) as never;

test("Retries: a retried revert keeps the changes made since the first attempt", async () => {
  for (const name of ["day/changed", "day/deleted", "day/same"]) await put(name, "old");
  const to = new Date(cluster.clock.wallMs()).toISOString();
  for (const name of ["day/changed", "day/deleted", "day/later"]) await put(name, "spoiled");
  const [one, other] = await twice("POST", "/v1/reverts", { prefix: "day/", to }, async () => {
    await put("day/changed", "new");
    for (const name of ["day/later", "day/same"]) await put(name, "new");
    await remove("day/deleted");
  });
  const counts = { reverted: 2, deleted: 1, unchanged: 1, lost: 0, busy: 0, next: null };
  assert.partialDeepStrictEqual(one, counts);
  assert.partialDeepStrictEqual(other, { ...counts, unchanged: 0, busy: 1 });
  for (const name of ["day/changed", "day/later", "day/same"]) assert.equal(await contentOf(name), "new");
  await assert.rejects(cluster.retrieve(0, "day/deleted"), { code: "file-not-found" });
});

test("Retries: a retried deletion of noncurrent versions keeps the versions created since the first attempt", async () => {
  for (const text of ["one", "two", "three"]) await put("past", text);
  await twice("DELETE", "/v1/versions/past", undefined, () => put("past", "four"));
  const { versions } = (await jsonOf("/v1/versions/past")) as { versions: { ended: string | null }[] };
  assert.deepEqual(
    versions.map(({ ended }) => ended),
    [null, "replaced"],
  );
});

test("Retries: a retried change to rules or public folders does not undo another program's later change", async () => {
  const rule = (json: object) => async () => {
    const headers = { "content-type": "application/json" };
    const body = JSON.stringify(json);
    assert.equal((await second.request("PATCH", "/v1/rules", { headers, body })).status, 200);
  };
  const [, retried] = await twice(
    "PATCH",
    "/v1/rules",
    { folder: "logs/", deleteAfterDays: 1 },
    rule({ folder: "logs/", deleteAfterDays: null }),
  );
  assert.deepEqual(retried, { folder: "logs/" });
  const path = "/v1/public-folders/site/";
  const publish = async () => {
    const headers = { "content-type": "application/json" };
    assert.equal((await second.request("PUT", path, { headers, body: "{}" })).status, 200);
  };
  await publish();
  await twice("DELETE", path, undefined, publish);
  const { folders } = (await jsonOf("/v1/public-folders")) as { folders: { folder: string }[] };
  assert.deepEqual(
    folders.map(({ folder }) => folder),
    ["site/"],
  );
});

test("Retries: a retried edit of a client does not undo another operator's later edit", async () => {
  const { service } = cluster.node(2);
  const { clientId } = (await service.registerClient("guest")).client;
  const enable = () => service.editClient(clientId, { isDisabled: false });
  const authorization = `Bearer ${operatorToken}`;
  const responses = await twice("PATCH", `/v1/clients/${clientId}`, { disabled: true }, enable, { authorization });
  assert.deepEqual(
    responses.map((response) => (response as { disabled: boolean }).disabled),
    [true, false],
  );
});
