import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { test } from "node:test";
import { parseFileName } from "../../../../node/catalog/model/names.ts";
import { remove } from "../../../../node/service/modify/remove.ts";
import { testKeys } from "../../../support/test-keys.ts";
import { HttpClient } from "../support/http-client.ts";
import { elements } from "../support/responses.ts";
import type { S3RequestOptions } from "../support/s3-client.ts";
import { startS3Server } from "../support/start-server.ts";

const { cluster, s3 } = await startS3Server();
const api = await HttpClient.open(cluster, 0);
const json = { "content-type": "application/json" };
await s3.request("PUT", "/repo");

async function makeKey(can: string, folder = "/"): Promise<NonNullable<S3RequestOptions["as"]>> {
  const { text } = await api.request("POST", "/v1/keys", { headers: json, body: JSON.stringify({ can, folder }) });
  const { keyId, secret } = JSON.parse(text) as { keyId: string; secret: string };
  return { clientId: keyId, secret };
}
const as = await makeKey("add");

/** Stores a file under its SHA-256, as restic does, and returns its name. */
async function store(folder: string, body: string, headers: S3RequestOptions["headers"] = {}): Promise<string> {
  const name = `${folder}${hash("sha256", body)}`;
  assert.equal((await s3.request("PUT", `/${name}`, { body, headers })).status, 200);
  return name;
}
const statusOf = async (method: string, name: string, options: S3RequestOptions = {}) =>
  (await s3.request(method, `/${name}`, options)).status;
const versioning = (status: string) => `<VersioningConfiguration><Status>${status}</Status></VersioningConfiguration>`;

test("Add-only key: can delete a restic lock file by DeleteObject, DeleteObjects and the HTTP API", async () => {
  const names = await Promise.all(["1", "2", "3"].map((body) => store("repo/locks/", body)));
  const [one = "", two = "", three = ""] = names;
  assert.equal(await statusOf("DELETE", one, { as, headers: { "if-match": '"other"' } }), 412);
  assert.equal(await statusOf("DELETE", one, { as }), 204);
  assert.equal(await statusOf("DELETE", one, { as }), 204, "deleting a missing file succeeds");
  assert.equal((await api.request("DELETE", `/v1/files/${two}`, { as })).status, 204);
  const body = `<Delete><Object><Key>${three.slice("repo/".length)}</Key></Object></Delete>`;
  assert.deepEqual(elements((await s3.request("POST", "/repo?delete", { as, body })).text, "Code"), []);
  for (const name of names) assert.equal(await statusOf("HEAD", name), 404);
});

test("Add-only key: cannot delete other files, and a read-only key cannot delete a lock file", async () => {
  const misnamed = `repo/locks/${hash("sha256", "other bytes")}`;
  await s3.request("PUT", `/${misnamed}`, { body: "a backup" });
  const others = await Promise.all(["snapshots/", "blocks/", "locks/deeper/"].map((to) => store(`repo/${to}`, "4")));
  for (const name of [misnamed, ...others]) assert.equal(await statusOf("DELETE", name, { as }), 403, name);
  const lock = await store("repo/locks/", "5");
  assert.equal(await statusOf("DELETE", lock, { as: await makeKey("read") }), 403);
  await s3.request("DELETE", `/${lock}`, { as: await makeKey("add", "elsewhere/") });
  for (const name of [misnamed, ...others, lock]) assert.equal(await statusOf("HEAD", name), 200, name);
});

test("Add-only key: a file that replaces the lock file before the deletion commits is not deleted", async () => {
  const name = parseFileName(await store("repo/locks/", "6"));
  const { service, replication } = cluster.node(0);
  const racing: typeof replication = Object.create(replication, {
    catalog: { value: replication.catalog },
    propose: {
      async value(command: Parameters<typeof replication.propose>[0]) {
        await s3.request("PUT", `/${name}`, { body: "a backup" });
        return await replication.propose(command);
      },
    },
  });
  const options = { grant: await service.authenticate(as), ifMatch: undefined, ifNoneMatch: undefined };
  const removal = remove({ clusterKeys: testKeys, replication: racing, clock: cluster.clock }, name, {
    ...options,
    isAborted: () => false,
  });
  await assert.rejects(removal, { code: "precondition-failed" });
  assert.equal((await s3.request("GET", `/${name}`)).text, "a backup");
});

test("Add-only key: cannot delete a version of a lock file, and object lock preserves the version", async () => {
  await s3.request("PUT", "/vault", { headers: { "x-amz-bucket-object-lock-enabled": "true" } });
  const name = await store("vault/locks/", "7", { "x-amz-object-lock-legal-hold": "ON" });
  const version = `${name}?versionId=${String((await s3.request("HEAD", `/${name}`)).headers["x-amz-version-id"])}`;
  assert.equal(await statusOf("DELETE", version, { as }), 403);
  assert.equal(await statusOf("DELETE", name, { as }), 204);
  assert.equal((await s3.request("GET", `/${version}`)).text, "7");
});

test("Add-only key: while versioning is suspended, deleting a lock file keeps an older null version", async () => {
  await s3.request("PUT", "/paused");
  const name = `paused/locks/${hash("sha256", "8")}`;
  await s3.request("PUT", `/${name}`, { body: "a backup" });
  await s3.request("PUT", "/paused?versioning", { body: versioning("Enabled") });
  await store("paused/locks/", "8");
  await s3.request("PUT", "/paused?versioning", { body: versioning("Suspended") });
  for (const _ of ["the lock", "nothing"]) assert.equal(await statusOf("DELETE", name, { as }), 204);
  // The delete marker has the version id `null`, so the older version gets its own id.
  const { text } = await s3.request("GET", "/paused?versions");
  const ids = [...text.matchAll(/<Version>.*?<VersionId>([^<]+)</g)].map(([, id]) => id);
  const versions = await Promise.all(ids.map(async (id) => (await s3.request("GET", `/${name}?versionId=${id}`)).text));
  assert.deepEqual(versions, ["8", "a backup"]);
});
