import assert from "node:assert/strict";
import { test } from "node:test";
import { type CleanupRequest, cleanupStep, spacePage } from "../../../../../client/wire/bucket.ts";
import { openWithUser } from "../../../s3/support/users.ts";

const { cluster, service, owner, user, as, allow } = await openWithUser();
await owner("PATCH /v1/rules", { body: { folder: "", keepVersionsDays: 7 } });

async function step(kind: string, body: CleanupRequest, send = owner) {
  return cleanupStep.parse(JSON.parse((await send(`POST /v1/cleanups/${kind}`, { body })).text));
}
const plan = (kind: string, body: CleanupRequest) => step(`${kind}?dryRun=true`, body);
const space = async (query = "", send = owner) =>
  spacePage.parse(JSON.parse((await send(`GET /v1/space${query}`)).text));

async function put(name: string, ...bodies: readonly string[]): Promise<void> {
  for (const body of bodies) await owner(`PUT /v1/files/${name}`, { body });
}

async function startUpload(name: string): Promise<string> {
  const path = `/${name}?uploadId=${/<UploadId>(.*?)</.exec((await owner(`POST /${name}?uploads`)).text)?.[1]}`;
  await owner(`PUT ${path}&partNumber=1`, { body: "part" });
  return path;
}

test("Space: the figures include deleted buckets and files outside buckets, and only what the key may list", async () => {
  for (const bucket of ["gone", "kept"]) await owner(`PUT /${bucket}`);
  for (const name of ["gone/a", "kept/a", "loose"]) await put(name, "1", "22");
  await owner("DELETE /gone/a");
  await owner("DELETE /gone");
  await startUpload("kept/big");
  const first = await space("?limit=1");
  const all = [...first.folders, ...(await space(`?after=${first.next}`)).folders];
  assert.deepEqual(
    all.map(({ folder, current, earlier, uploads }) => [folder, current.bytes, earlier.bytes, uploads.bytes]),
    [
      ["", 2, 1, 0],
      ["gone/", 0, 3, 0],
      ["kept/", 2, 1, 4],
    ],
  );
  await allow({ "kept/": ["list", "delete"], "gone/sub/": ["list", "delete"] });
  assert.partialDeepStrictEqual(await space("", user), { isPartial: true });
  assert.deepEqual((await space("", user)).folders, all.slice(2));
  assert.equal(first.disks, undefined);

  const outside = { prefix: "", skipSubfolders: true };
  assert.deepEqual([(await step("versions", outside)).count, (await step("uploads", outside)).count], [1, 0]);
  assert.deepEqual((await space()).folders.slice(1), all.slice(1));
});

test("Cleanup: a version that was current during the dry run stays", async () => {
  await put("late/replaced", "1", "22");
  await put("late/deleted", "333");
  const planned = await plan("versions", { prefix: "late/" });
  assert.partialDeepStrictEqual(planned, { count: 1, bytes: 1 });
  await put("late/replaced", "4444");
  await owner("DELETE /late/deleted");
  assert.deepEqual(await step("versions", { prefix: "late/", asOf: planned.asOf }), { ...planned, newer: 2 });
  assert.equal((await plan("versions", { prefix: "late/" })).bytes, 5);
  assert.equal((await owner("GET /late/replaced")).text, "4444");
});

test("Cleanup: a version that was locked during the dry run stays, behind its delete marker", async () => {
  await owner("PUT /vault", { headers: { "x-amz-bucket-object-lock-enabled": "true" } });
  const held = await owner("PUT /vault/a", { body: "held", headers: { "x-amz-object-lock-legal-hold": "ON" } });
  const until = new Date(cluster.clock.wallMs() + 5000).toISOString();
  const headers = { "x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": until };
  await owner("PUT /vault/a", { body: "retained", headers });
  await put("vault/a", "free");
  await owner("DELETE /vault/a");
  const { asOf, ...planned } = await plan("versions", { prefix: "vault/" });
  assert.partialDeepStrictEqual(planned, { count: 1, locked: 2 });
  const body = "<LegalHold><Status>OFF</Status></LegalHold>";
  await owner(`PUT /vault/a?legal-hold&versionId=${String(held.headers["x-amz-version-id"])}`, { body });
  cluster.clock.advance(6000);
  assert.partialDeepStrictEqual(await step("versions", { prefix: "vault/", asOf }), { count: 1, locked: 1, newer: 1 });
  assert.match((await owner("GET /vault?versions")).text, /<DeleteMarker>/);
  assert.equal((await step("versions", { prefix: "vault/" })).count, 2);
  assert.doesNotMatch((await owner("GET /vault?versions")).text, /<Key>/);
});

test("Cleanup: uploads go in steps, and one that began or got a part after the dry run stays", async () => {
  await owner("PUT /parts");
  const active = await startUpload("parts/active");
  await startUpload("parts/stale");
  await Promise.all(Array.from({ length: 100 }, () => owner("POST /parts/many?uploads")));
  const { asOf } = await plan("uploads", { prefix: "parts/" });
  await owner(`PUT ${active}&partNumber=2`, { body: "more" });
  await startUpload("parts/young");
  const first = await step("uploads", { prefix: "parts/", asOf });
  assert.partialDeepStrictEqual(first, { count: 99, newer: 1 });
  const second = await step("uploads", { prefix: "parts/", asOf, after: first.next ?? "" });
  assert.partialDeepStrictEqual(second, { count: 2, bytes: 4, newer: 1, next: null });
  assert.deepEqual((await owner("GET /parts?uploads")).text.match(/(?<=<Key>)\w+/g), ["active", "young"]);
});

test("Cleanup: the right is needed on the whole folder, and a denial in a subfolder holds", async () => {
  await put("team/secret/a", "1", "22");
  await startUpload("team/secret/big");
  const body = { prefix: "team/" };
  const assertRefused = async () => {
    for (const kind of ["versions", "uploads", "versions?dryRun=true", "uploads?dryRun=true"])
      assert.equal((await user(`POST /v1/cleanups/${kind}`, { body })).status, 403, kind);
  };
  const attach = async (...denials: readonly object[]) => {
    const Statement = [{ Effect: "Allow", Action: "s3:*", Resource: "*" }, ...denials];
    await service.policies.set(cluster.grant, {
      name: "tried",
      document: JSON.stringify({ Version: "2012-10-17", Statement }),
    });
    await service.users.set(cluster.grant, as.clientId, { policies: ["tried"] });
  };
  await allow({ "team/": ["list", "add"], "team/own/": ["delete"] });
  await assertRefused();
  await attach({
    Effect: "Deny",
    Action: ["s3:DeleteObjectVersion", "s3:AbortMultipartUpload"],
    Resource: "arn:aws:s3:::team/secret/*",
  });
  await assertRefused();
  await attach();
  for (const kind of ["versions", "uploads"]) assert.equal((await step(kind, body, user)).count, 1, kind);
});
