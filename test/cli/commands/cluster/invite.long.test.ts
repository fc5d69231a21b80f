import assert from "node:assert/strict";
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { parseToken } from "../../../../node/peers/invitations/token.ts";
import { InProcessServer, secrets } from "../../../server/in-process-server.ts";
import { lacksOpenssl, TestAuthority } from "../../../support/certificates.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { temporaryFolder } from "../../../support/serve.ts";

const withoutLogin = { DEPOSITO_PROFILES: "none", LC_ALL: "C" };
const rootKey = { MINIO_ROOT_USER: "admin", MINIO_ROOT_PASSWORD: "a chosen password" };

test("invite: prints one line for a server's directory, and works from elsewhere with the root key", async (t) => {
  const machine = await InProcessServer.create(t);
  await machine.start(rootKey);

  const local = await runCommand(["invite", machine.directory], withoutLogin);
  const remote = await runCommand(["invite", "-e", new URL(machine.apiUrl).host], { ...withoutLogin, ...rootKey });
  const stranger = await runCommand(["invite", "-e", new URL(machine.apiUrl).host], withoutLogin);

  assert.equal(local.stdout.replace(/dep1[\w-]+/, "TOKEN"), `deposito server ${machine.directory} --join TOKEN\n`);
  assert.match(local.stderr, /listens only on 127\.0\.0\.1:\d+, so no other machine can join/);
  assert.match(remote.stdout, /^deposito server \/data --join dep1[\w-]+\n$/, remote.stderr);
  assert.deepEqual([local.code, remote.code, stranger.code, stranger.stdout], [0, 0, 4, ""]);
});

test("invite: an operator of a cluster with a configuration file gets JSON with the expiry that was asked for", async (t) => {
  const node = (await InProcessServer.configured(t, "n1")).serve();
  await node.untilMembers(["n1"]);
  const environment = { ...withoutLogin, DEPOSITO_ENDPOINTS: node.apiUrl, DEPOSITO_ADMIN_TOKEN: secrets.adminToken };
  const beforeMs = Date.now();

  const { stdout, stderr } = await runCommand(["invite", "--json", "--expires", "2d"], environment);

  const { token, command, expiresAt, isLocalOnly } = JSON.parse(stdout);
  const issuedMs = Date.parse(expiresAt) - 2 * 86_400_000;
  assert.ok(beforeMs <= issuedMs && issuedMs <= Date.now());
  assert.deepEqual(parseToken(token)?.addresses, [node.peer]);
  assert.deepEqual([command, isLocalOnly, stderr], [`deposito server /data --join ${token}`, true, ""]);
});

test("invite: a directory without a server is refused with the next step", async (t) => {
  const { code, stdout, stderr } = await runCommand(["invite", temporaryFolder(t)], withoutLogin);
  assert.deepEqual([code, stdout], [2, ""]);
  assert.match(stderr, /no server has started on .*: name the directory/);
});

test("invite: a server with TLS invites only machines with TLS", { skip: lacksOpenssl }, async (t) => {
  const [first, second] = [await InProcessServer.create(t), await InProcessServer.create(t)];
  const certsDir = temporaryFolder(t);
  const { certificate, key } = new TestAuthority(certsDir).issue({ names: "DNS:s3.example.org" });
  copyFileSync(certificate, join(certsDir, "public.crt"));
  copyFileSync(key, join(certsDir, "private.key"));
  await first.start(rootKey, { certsDir });

  const { stdout, stderr } = await runCommand(["invite", first.directory], withoutLogin);

  assert.ok(stdout.includes(` --certs-dir ${certsDir} --join `), stderr);
  const token = stdout.split(" ").at(-1);
  await assert.rejects(second.prepare({ join: token }), /the cluster serves HTTPS.*add --certs-dir/);
  assert.equal((await second.prepare({ join: token, certsDir })).self.id, "n2");
});
