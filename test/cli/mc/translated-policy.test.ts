import assert from "node:assert/strict";
import { test } from "node:test";
import { proposeAs } from "../../../node/service/request/propose.ts";
import { startS3Server } from "../../api/s3/support/start-server.ts";
import { runCommand } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";

test("mc: policy info says that a policy has its translated rights, until its document changes", async (t) => {
  const { cluster, s3 } = await startS3Server();
  // The command signs with the real time.
  t.mock.method(cluster.clock, "wallMs", Date.now);
  const { service, replication } = cluster.node(0);
  const { grant, client, secret } = cluster;
  const statement = { Effect: "Allow", Action: "s3:DeleteObject", Resource: "arn:aws:s3:::docs/*" };
  const document = JSON.stringify({ Version: "2012-10-17", Statement: [statement] });
  const rights = [{ prefix: "docs/", actions: ["delete"] }] as const;
  await proposeAs(grant, replication, { type: "set-policy", clientId: client, policy: "old", document, rights, at: 1 });
  await service.users.add(grant, { name: "ana", password: "a long password", policies: ["old"] });
  const folder = temporaryFolder(t);
  const environment = { MC_CONFIG_DIR: folder, MC_HOST_s: `http://${client}:${secret}@127.0.0.1:${s3.port}` };
  const info = (name = "old") =>
    runCommand(["mc", "--", "admin", "policy", "info", "s", name], environment, { folder });
  const can = () => service.users.can(grant, { name: "ana", action: "s3:DeleteObjectVersion", path: "docs/a" });

  assert.match((await info()).stderr, /translated.*: delete docs\/\..*mc admin policy create s old FILE/);
  assert.equal((await can()).statement?.source, "the translated rights of the policy old");
  assert.match((await info("readonly")).stderr, /built in.*translated.*: get /);
  assert.equal((await info("readwrite")).stderr, "");
  await service.policies.set(grant, { name: "old", document: document.replace('"Effect"', '"Sid":"New","Effect"') });
  const { code, stderr } = await info();
  assert.deepEqual([code, stderr, (await can()).allows], [0, "", "none"]);
});
