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

async function isWarned(folder: string, to = `new-${folder}`): Promise<boolean> {
  await owner(`PUT /${folder.split("/")[0]}`);
  await owner(`PUT /${folder}/a`, { body: "a" });
  const { code, stderr } = await runCommand(["mv", `${folder}/`, `${to}/`], environment);
  assert.equal(code, 0, stderr);
  return /same\s+Deny/.test(stderr);
}

test("mv: renaming a bucket warns if its files leave a Deny in the policy of a user or a key", async () => {
  const document = denying("wages/*", "both/*", "new-both/*", "beside/other/*", "*.key");
  await service.policies.set(cluster.grant, { name: "limited", document });
  await service.users.addServiceAccount(cluster.grant, { parent: as.clientId, policy: denying("jobs/*") });
  for (const bucket of ["wages", "jobs"]) assert.equal(await isWarned(bucket), true, bucket);
  for (const bucket of ["both", "beside", "free"]) assert.equal(await isWarned(bucket), false, bucket);
});

test("mv: renaming a subfolder warns only if files leave a folder without access", async () => {
  const denied = ["parents", "both", "Both", "outer/inner", "kept"].map((name) => `family/${name}/`);
  await service.policies.set(cluster.grant, { name: "children", document: documentOfFolders({ rights: [], denied }) });
  await owner("PUT /family");
  await owner("PUT /family/outer/inner/a", { body: "a" });
  for (const [from, to, warns] of [
    ["parents", "Parents", true],
    ["outer", "Outer", true],
    ["kept/sub", "sub", true],
    ["both", "Both", false],
    ["photos", "pictures", false],
    ["gifts", "kept/gifts", false],
    ["kept/one", "kept/two", false],
  ] as const)
    assert.equal(await isWarned(`family/${from}`, `family/${to}`), warns, from);
});

test("mv: renaming a subfolder also warns of a Deny in the bucket's policy, or with a variable", async () => {
  await owner("PUT /office");
  const body = JSON.stringify(documentOf({ ...deny("GetObject", "office/pay/*"), Principal: { AWS: as.clientId } }));
  assert.equal((await owner("PUT /office?policy", { body })).status, 204);
  await service.policies.set(cluster.grant, { name: "reviews", document: denying(`office/\${aws:username}/review/*`) });
  for (const [from, warns] of [
    ["pay", true],
    ["ana/review", true],
    ["ana/notes", false],
  ] as const)
    assert.equal(await isWarned(`office/${from}`, `office/${from}-old`), warns, from);
});
