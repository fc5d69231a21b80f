/** The webhooks of a `deposito server` that is moved, copied, restored or given other variables. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { cpSync, renameSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { OperatorClient } from "../../client/index.ts";
import { systemRandom } from "../../node/base/random-source.ts";
import { deriveKeys } from "../../node/base/sealing.ts";
import { silentLogger as logger } from "../../node/base/telemetry/logger.ts";
import { readWebhooks } from "../../node/catalog/events/webhooks.ts";
import { RemoteSecrets, remoteSecretsPurpose } from "../../node/remote/secrets.ts";
import { readServerDirectory } from "../../node/server/directory/server-directory.ts";
import { saveBackup, withStoredCatalog } from "../../node/server/recovery/backup.ts";
import { backupSourceOf, restoreServer } from "../../node/server/recovery/server-recovery.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { until } from "../support/until.ts";
import { InProcessServer, rootVariables } from "./in-process-server.ts";

useCheapKeyDerivation();

const variables = {
  ...rootVariables(),
  DEPOSITO_BUCKETS: "files",
  MINIO_NOTIFY_WEBHOOK_ENABLE_hook: "on",
  MINIO_NOTIFY_WEBHOOK_ENDPOINT_hook: "http://hook.invalid/",
  MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN_hook: "sesame",
};
const switchedOff = { ...variables, MINIO_NOTIFY_WEBHOOK_ENABLE_hook: "off" };
const moved = { ...variables, MINIO_NOTIFY_WEBHOOK_ENDPOINT_hook: "http://moved.invalid/" };
const subscription =
  "<NotificationConfiguration><QueueConfiguration><Queue>arn:minio:sqs::hook:webhook</Queue>" +
  "<Event>s3:ObjectCreated:*</Event></QueueConfiguration></NotificationConfiguration>";

/** A server whose bucket subscribes to a webhook. `sent` has the name and the token of each accepted request. */
async function start(t: TestContext) {
  const server = await InProcessServer.create(t);
  const sent: string[] = [];
  const target = { status: 200, urls: new Set<string>() };
  server.environment = {
    ...server.environment,
    async postEvent({ url, body, token }) {
      target.urls.add(url);
      if (target.status === 200) sent.push(`${JSON.parse(body).Key} ${token}`);
      return { status: target.status };
    },
  };
  await server.start(variables);
  assert.equal((await server.s3("PUT", "/files?notification", { body: subscription })).status, 200);
  const secrets = () => readServerDirectory(server.directory).secrets;
  const webhooks = () =>
    new OperatorClient({ endpoints: [server.apiUrl], adminToken: secrets()["DEPOSITO_ADMIN_TOKEN"] ?? "" }).webhooks;
  const put = (name: string) => server.s3("PUT", `/files/${name}`, { body: name });
  const untilSent = (name: string) => until(`${name} is sent`, () => sent.includes(`files/${name} sesame`));
  const assertPausedUntilResumed = async (cause: string) => {
    await put(cause);
    await until("it is paused", async () => (await webhooks().list())[0]?.pausedFor === cause);
    assert.ok(!sent.includes(`files/${cause} sesame`));
    await webhooks().resume("hook");
    await untilSent(cause);
  };
  return { server, target, webhooks, secrets, put, untilSent, assertPausedUntilResumed };
}

test("Webhooks: a copied directory sends nothing until it is resumed, but a renamed one goes on", async (t) => {
  const { server, put, untilSent, assertPausedUntilResumed } = await start(t);
  await server.stop();
  const [copy, renamed] = [join(server.folder, "copy"), join(server.folder, "renamed")];
  cpSync(server.directory, copy, { recursive: true, preserveTimestamps: true });
  server.directory = copy;
  await server.start(variables);
  await assertPausedUntilResumed("copied");

  await server.stop();
  renameSync(copy, renamed);
  server.directory = renamed;
  await server.start(variables);
  await put("renamed");
  await untilSent("renamed");
});

test("Webhooks: a restored store sends nothing until it is resumed", async (t) => {
  const { server, assertPausedUntilResumed } = await start(t);
  const [{ directory }, out] = [server, join(server.folder, "backup")];
  await saveBackup({ ...backupSourceOf(directory, {}, false), out, offline: false, logger });
  await server.stop();
  await restoreServer({ directory, from: out, others: [], secrets: {}, replace: true, logger });
  await server.start(variables);
  await assertPausedUntilResumed("restored");
});

test("Webhooks: once there is an encryption key, the directory no longer opens a token", async (t) => {
  const { server, secrets, put, untilSent } = await start(t);
  await server.start({ ...variables, DEPOSITO_ENCRYPTION_KEY: `first:${randomBytes(32).toString("base64")}` });
  await until("it is resealed", () => server.logged.some((line) => line.includes("under the encryption key")));
  await put("keyed");
  await untilSent("keyed");
  await server.stop();
  const keys = await deriveKeys({ secret: secrets()["DEPOSITO_SECRET"] ?? assert.fail() }, remoteSecretsPurpose);
  await withStoredCatalog({ ...backupSourceOf(server.directory, {}, true), logger }, async ({ view }) => {
    const sealed = readWebhooks(view)[0]?.sealedToken ?? assert.fail();
    assert.throws(() => new RemoteSecrets(keys, systemRandom).openToken(sealed), { code: "webhook-unusable" });
  });
});

test("Webhooks: after a start with another address, no waiting event goes to the former one", async (t) => {
  const { server, target, put, untilSent } = await start(t);
  target.status = 503;
  await put("waiting");
  await server.stop();
  target.status = 200;
  target.urls.clear();
  // The buckets are created before the webhooks are defined.
  await server.start({ ...moved, DEPOSITO_BUCKETS: "one,two,three,four" });
  await untilSent("waiting");
  assert.deepEqual([...target.urls], ["http://moved.invalid/"]);
});

test("Webhooks: one that is switched off keeps its events until it is on again, also without variables", async (t) => {
  const { server, target, webhooks, put, untilSent } = await start(t);
  await server.start(switchedOff);
  await put("waiting");
  await server.start(rootVariables());
  assert.partialDeepStrictEqual(await webhooks().list(), [{ state: "paused", isSwitchedOff: true, backlog: 1 }]);
  assert.match(JSON.stringify((await server.client().cluster()).problems), /webhook-paused.*switch-webhook-on/);
  await server.start(moved);
  await untilSent("waiting");
  assert.deepEqual([...target.urls], ["http://moved.invalid/"]);
});

test("Webhooks: switching one on in a copy of its store sends nothing", async (t) => {
  const { server, assertPausedUntilResumed } = await start(t);
  await server.start(switchedOff);
  await server.stop();
  const copy = join(server.folder, "copy");
  cpSync(server.directory, copy, { recursive: true, preserveTimestamps: true });
  server.directory = copy;
  await server.start(variables);
  await assertPausedUntilResumed("copied");
});
