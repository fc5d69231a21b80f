import assert from "node:assert/strict";
import { test } from "node:test";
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

async function isWarned(bucket: string): Promise<boolean> {
  await owner(`PUT /${bucket}`);
  await owner(`PUT /${bucket}/a`, { body: "a" });
  const { code, stderr } = await runCommand(["mv", `${bucket}/`, `new-${bucket}/`], environment);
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
