/** Restarts with other variables. Webhooks, keys, buckets and single sign-on have tests of their own. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { InProcessServer, rootVariables } from "../in-process-server.ts";

useCheapKeyDerivation();

test("Changed variables: the root key, the buckets and encryption outlast theirs", async (t) => {
  const server = await InProcessServer.create(t);
  const key = { DEPOSITO_ENCRYPTION_KEY: `first:${randomBytes(32).toString("base64")}` };
  await server.start({ ...rootVariables(), ...key, DEPOSITO_BUCKETS: "files", MINIO_KMS_AUTO_ENCRYPTION: "on" });
  for (const variables of [{ MINIO_KMS_AUTO_ENCRYPTION: "off", DEPOSITO_BUCKETS: "files:download" }, {}]) {
    await server.start({ ...key, ...variables });
    const { headers } = await server.s3("PUT", "/files/a", { body: JSON.stringify(variables) });
    assert.equal(headers.get("x-amz-server-side-encryption"), "aws:kms");
    assert.equal(await server.statusOf(`${server.s3Url}/files/a`), 403);
  }
});

test("Changed variables: a removed one ends its setting, also on a machine that joined while it was set", async (t) => {
  const machines = await Promise.all([1, 2].map(() => InProcessServer.create(t)));
  const publicPaths = async (variables: NodeJS.ProcessEnv) => {
    for (const server of machines) await server.launch(machines, { ...rootVariables(), ...variables });
    const paths: string[] = [];
    for (const server of machines) {
      await server.until("it is prepared", async () =>
        ["serving", "the root key and the buckets are ready"].every((line) => server.logged.includes(line)),
      );
      for (const url of [`${server.apiUrl}/metrics`, `${server.s3Url}/minio/v2/metrics/cluster`])
        if ((await server.statusOf(url)) === 200) paths.push(url);
    }
    return paths;
  };
  assert.equal((await publicPaths({ MINIO_PROMETHEUS_AUTH_TYPE: "public" })).length, 4);
  assert.deepEqual(await publicPaths({}), []);
});
