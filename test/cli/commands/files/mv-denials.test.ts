import assert from "node:assert/strict";
import { test } from "node:test";
import { documentOfFolders } from "../../../../node/service/policy/folder-policy.ts";
import { openWithUser } from "../../../api/s3/support/users.ts";
import { deny, documentOf } from "../../../service/policy/statements.ts";
import { runCommand } from "../../../support/run-deposito.ts";

const { cluster, service, owner, as, api } = await openWithUser();
const environment = {
  DEPOSITO_ENDPOINTS: `http://127.0.0.1:${api.port}`,
  DEPOSITO_CLIENT_ID: cluster.client,
  DEPOSITO_CLIENT_SECRET: cluster.secret,
};
const denying = (...paths: readonly string[]) =>
  JSON.stringify(documentOf(...paths.map((path) => deny("GetObject", path))));

async function isRefused(folder: string, to = `new-${folder}`): Promise<boolean> {
  await owner(`PUT /${folder.split("/")[0]}`);
  await owner(`PUT /${folder}/a`, { body: "a" });
  const { code, stderr } = await runCommand(["mv", `${folder}/`, `${to}/`], environment);
  const isAsked = /same\s+Deny/.test(stderr);
  assert.equal(code, isAsked ? 2 : 0, stderr);
  await owner(`GET /${isAsked ? folder : to}/a`);
  return isAsked;
}

test("mv: renaming a bucket is refused if its files leave a Deny in the policy of a user or a key", async () => {
  const document = denying("wages/*", "both/*", "new-both/*", "beside/other/*", "*.key");
  await service.policies.set(cluster.grant, { name: "limited", document });
  await service.users.addServiceAccount(cluster.grant, { parent: as.clientId, policy: denying("jobs/*") });
  for (const bucket of ["wages", "jobs"]) assert.equal(await isRefused(bucket), true, bucket);
  for (const bucket of ["both", "beside", "free"]) assert.equal(await isRefused(bucket), false, bucket);
});

test("mv: renaming a subfolder is refused only if files leave a folder without access", async () => {
  const denied = ["parents", "both", "Both", "outer/inner", "kept"].map((name) => `family/${name}/`);
  await service.policies.set(cluster.grant, { name: "children", document: documentOfFolders({ rights: [], denied }) });
  await owner("PUT /family");
  await owner("PUT /family/outer/inner/a", { body: "a" });
  for (const [from, to, refuses] of [
    ["parents", "Parents", true],
    ["outer", "Outer", true],
    ["kept/sub", "sub", true],
    ["both", "Both", false],
    ["photos", "pictures", false],
    ["gifts", "kept/gifts", false],
    ["kept/one", "kept/two", false],
  ] as const)
    assert.equal(await isRefused(`family/${from}`, `family/${to}`), refuses, from);
});

test("mv: renaming a subfolder is also refused for a Deny in the bucket's policy, or with a variable", async () => {
  await owner("PUT /office");
  const body = JSON.stringify(documentOf({ ...deny("GetObject", "office/pay/*"), Principal: { AWS: as.clientId } }));
  assert.equal((await owner("PUT /office?policy", { body })).status, 204);
  await service.policies.set(cluster.grant, { name: "reviews", document: denying(`office/\${aws:username}/review/*`) });
  for (const [from, refuses] of [
    ["pay", true],
    ["ana/review", true],
    ["ana/notes", false],
  ] as const)
    assert.equal(await isRefused(`office/${from}`, `office/${from}-old`), refuses, from);
});

test("mv: a single file leaves a Deny only with --force, also in a batch", async () => {
  await service.policies.set(cluster.grant, { name: "papers", document: denying("home/taxes/*", "home/*.key") });
  await owner("PUT /home");
  for (const name of ["taxes/a", "b.key", "c.txt"]) await owner(`PUT /home/${name}`, { body: "a" });
  const codeOf = async (...args: string[]) => (await runCommand(["mv", ...args], environment)).code;
  assert.deepEqual([await codeOf("home/taxes/a", "home/a"), await codeOf("home/b.key", "home/b.txt")], [2, 2]);
  const body = { changes: [{ name: "home/taxes/a", edit: { name: "home/a" } }] };
  await assert.rejects(owner("POST /v1/changes", { body }), /409 .*denial-left/);

  assert.deepEqual([await codeOf("home/taxes/a", "home/taxes/b"), await codeOf("home/c.txt", "other/c.txt")], [0, 0]);
  assert.equal(await codeOf("home/taxes/b", "home/a", "--force"), 0);
});
