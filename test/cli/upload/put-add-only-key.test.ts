import assert from "node:assert/strict";
import { mkdirSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { DepositoClient } from "../../../client/index.ts";
import { HttpClient } from "../../api/s3/support/http-client.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";
import { environmentOf, runCommand } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";

test("Command line: put with an add-only key deposits new files, even if existing ones have another replica count", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 2 });
  const httpClient = await HttpClient.open(cluster, 0);
  const settings = { label: undefined, can: "add", folder: "", endsAt: undefined } as const;
  const { key, secret } = await cluster.node(0).service.addKey(cluster.grant, settings);
  const environment = environmentOf([`http://127.0.0.1:${httpClient.port}`], { clientId: key.keyId, secret });
  const folder = temporaryFolder(t);
  mkdirSync(join(folder, "backup"));
  const put = async (name: string, ...more: string[]) => {
    writeFileSync(join(folder, "backup", name), name);
    return await runCommand(["put", "backup", "--parallel", "1", ...more], environment, { folder });
  };
  assert.equal((await put("a", "--replicas", "2")).code, 0);
  const { code, stdout, stderr } = await put("b", "--replicas", "1");
  assert.deepEqual([code, stdout], [5, "created  backup/b  1 B  1 replica\n"], stderr);
  assert.match(stderr, /backup\/a: a file with this name exists, and this key only adds/);

  const sync = () => runCommand(["sync", "./backup", "synced/"], environment, { folder });
  assert.equal((await sync()).code, 0);
  utimesSync(join(folder, "backup/a"), 1, 1);
  const touched = await sync();
  assert.deepEqual([touched.code, touched.stdout], [0, ""], `the bytes are unchanged\n${touched.stderr}`);
  const again = await runCommand(["put", "backup"], environment, { folder });
  assert.deepEqual([again.code, again.stderr.match(/unchanged files keep their age/g)?.length], [0, 1], again.stderr);
});

test("Command line: put by a user who may not list or read stores small and resumable files, and says so", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const endpoints = [`http://127.0.0.1:${(await HttpClient.open(cluster, 0)).port}`];
  const owner = new DepositoClient({ endpoints, ...(await DepositoClient.register({ endpoints })) });
  const customer = { clientId: "customer", secret: "a long password" };
  const rights = [{ prefix: "inbox/", actions: ["add" as const] }];
  await owner.addUser({ name: customer.clientId, password: customer.secret, rights });
  const folder = temporaryFolder(t);
  mkdirSync(join(folder, "inbox"));
  writeFileSync(join(folder, "inbox/a"), "a");
  writeFileSync(join(folder, "inbox/b"), Buffer.alloc(64 * 1024 * 1024));

  const { code, stdout, stderr } = await runCommand(
    ["put", "inbox", "--parallel", "1"],
    environmentOf(endpoints, customer),
    { folder },
  );
  assert.deepEqual([code, stdout], [0, "created  inbox/a  1 B  1 replica\ncreated  inbox/b  64.0 MiB\n"], stderr);

  const args = ["put", "inbox/b", "--name", "inbox/c", "--wait"];
  const waited = await runCommand(args, environmentOf(endpoints, customer), { folder });
  assert.match(waited.stderr, /inbox\/c is stored, but this key cannot confirm its replicas\nhint: /);
  assert.deepEqual([waited.code, (await owner.stat("inbox/c")).size], [4, 64 * 1024 * 1024]);
});
