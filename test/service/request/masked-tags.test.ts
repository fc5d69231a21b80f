import assert from "node:assert/strict";
import { test } from "node:test";
import type { DepositoError } from "../../../node/base/errors.ts";
import type { Preconditions } from "../../../node/catalog/commands/command-types.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { contentTag, fileTag } from "../../../node/catalog/model/preconditions.ts";
import { RequestIdempotency } from "../../../node/service/request/idempotency.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { sha256Of } from "../../support/sha256.ts";
import { missingKeys, testKey, testKeys } from "../../support/test-keys.ts";

const cluster = await InProcessCluster.start({ nodes: 3, clusterKeys: (id) => (id === "n3" ? missingKeys : testKeys) });
const { grant } = cluster;

const bytes = someBytes(100);
const md5 = "0123456789abcdef0123456789abcdef";
const tags = { content: fileTag(sha256Of(bytes)), s3: `"${md5}"`, other: fileTag(sha256Of(someBytes(1))) };
const ifMatch = (tag: string): Preconditions => ({ ifMatch: { type: "tags", tags: [tag] }, ifNoneMatch: undefined });
const ifNoneMatch = (tag: string): Preconditions => ({ ifMatch: undefined, ifNoneMatch: ifMatch(tag).ifMatch });
const store = (name: string) =>
  cluster.deposit(0, name, bytes, { encryption: { kind: "s3", key: testKey }, attributes: { s3Tag: md5 } });

const changes = {
  deposit: (at: number, name: string, preconditions: Preconditions) =>
    cluster.deposit(at, name, someBytes(10), { preconditions }),
  edit: (at: number, name: string, preconditions: Preconditions) =>
    cluster.node(at).service.edit({ grant, name: parseFileName(name), metadata: { replicas: 3 }, preconditions }),
  removal: (at: number, name: string, preconditions: Preconditions) =>
    cluster.node(at).service.remove(parseFileName(name), { grant, ...preconditions }),
};

for (const [name, change] of Object.entries(changes))
  for (const kind of name === "edit" ? (["content"] as const) : (["content", "s3"] as const))
    test(`Masked tags: the ${name} of an encrypted file compares the ${kind} tag that readers see`, async () => {
      const masked = contentTag((await store(name)).record);
      const isRefusal = (error: DepositoError) =>
        error.code === "precondition-failed" && !error.message.includes(masked);
      await assert.rejects(change(1, name, ifMatch(tags.other)), isRefusal);
      await assert.rejects(change(1, name, ifNoneMatch(tags[kind])), isRefusal);
      await change(1, name, ifMatch(tags[kind]));
    });

test("Masked tags: If-Match does not write the digest of an encrypted file to the log", async (t) => {
  await store("logged");
  const propose = t.mock.method(cluster.node(1).replication, "propose");
  await changes.removal(1, "logged", ifMatch(tags.content));
  assert.equal(propose.mock.callCount(), 1);
  assert.ok(!JSON.stringify(propose.mock.calls[0]?.arguments).includes(sha256Of(bytes)));
});

test("Masked tags: a command's id does not follow from the digest in its condition alone", () => {
  const [one, other] = ["one", "other"].map((key) => {
    const request = { grant, name: parseFileName("id"), key, fingerprint: JSON.stringify(ifMatch(tags.content)) };
    const idempotency = new RequestIdempotency({ ...request, operation: "remove" });
    idempotency.storedResponse(cluster.node(0).replication.catalog);
    return idempotency.next()?.slice(-8);
  });
  assert.notEqual(one, other);
});

test("Masked tags: a node without the key refuses what it cannot compare, and accepts the tag that it shows", async () => {
  const { record } = await store("locked");
  for (const preconditions of [ifNoneMatch(tags.content), ifMatch(tags.content)])
    await assert.rejects(changes.deposit(2, "locked", preconditions), { code: "encryption-key-missing" });
  await changes.removal(2, "locked", ifMatch(contentTag(record)));
});
