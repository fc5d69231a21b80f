import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { test } from "node:test";
import { maxWebhooks } from "../../../../node/catalog/events/webhooks.ts";
import { InProcessServer, root, rootVariables } from "../../../server/in-process-server.ts";
import { useCheapKeyDerivation } from "../../../support/cheap-key-derivation.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { jsonLines } from "../../support/cli-user.ts";

useCheapKeyDerivation();

const subscription = `<NotificationConfiguration><QueueConfiguration><Queue>arn:minio:sqs::thumbs:webhook</Queue><Event>s3:ObjectCreated:*</Event></QueueConfiguration></NotificationConfiguration>`;

function commandsOf(server: InProcessServer) {
  const login = { DEPOSITO_ENDPOINTS: server.apiUrl, DEPOSITO_CLIENT_ID: root.id, DEPOSITO_CLIENT_SECRET: root.secret };
  return (...args: string[]) => runCommand(args, login);
}

test("webhook: an operator adds, tests, pauses and removes one, and status shows its backlog but no secret", async (t) => {
  let status = 204;
  const tokens: (string | undefined)[] = [];
  const target = createServer((request, response) => {
    tokens.push(request.headers.authorization);
    response.writeHead(status, { connection: "close" }).end();
  }).listen(0, "127.0.0.1");
  t.after(() => target.close());
  await once(target, "listening");
  const url = `http://127.0.0.1:${(target.address() as AddressInfo).port}/hook`;
  const server = await InProcessServer.create(t);
  await server.start({ ...rootVariables(), DEPOSITO_BUCKETS: "photos" });
  const [run, tokenFile] = [commandsOf(server), join(server.folder, "token")];
  writeFileSync(tokenFile, "hidden\n");

  assert.match((await run("webhook", "add", "a:b", url)).stderr, /name must be up to 64 letters/);
  assert.match((await run("webhook", "add", "thumbs", "ftp://127.0.0.1")).stderr, /http or https URL/);
  const added = await run("webhook", "add", "thumbs", `${url}?key=hidden`, "--token-file", tokenFile, "--limit", "1");
  assert.match(added.stdout, /^arn:minio:sqs::thumbs:webhook +http:\S+\/hook +yes +command$/m);
  assert.match((await run("webhook", "test", "thumbs")).stdout, /thumbs answered 204/);
  assert.deepEqual(tokens, ["Bearer hidden"]);
  status = 401;
  const refused = await run("webhook", "test", "thumbs");
  assert.match(refused.stderr, /answered 401/);
  assert.notEqual(refused.code, 0);

  await run("webhook", "pause", "thumbs");
  assert.equal((await server.s3("PUT", "/photos?notification", { body: subscription })).status, 200);
  for (const name of ["a", "b"]) await server.s3("PUT", `/photos/${name}`, { body: name });
  const full = await run("status", "--check");
  assert.match(full.stdout, /^thumbs +full +1\/1 +\d+ s +1 +0 +-$/m);
  for (const { stdout } of [full, await run("webhook", "ls")])
    assert.match(stdout, /new events are dropped[^]*deposito webhook add/);
  assert.equal(full.code, 6);
  const { keyId: id, secret } = await server.client().addKey({ can: "read" });
  assert.equal((await server.client({ id, secret }).cluster()).webhooks, undefined);

  await run("webhook", "add", "thumbs", `${url}?key=hidden`, "--token-file", tokenFile);
  assert.match((await run("webhook", "ls")).stdout, /^thumbs +paused +1\/100000/m);
  await run("webhook", "resume", "thumbs");
  await server.until("the failure shows", async () => /failing .*status 401/.test((await run("status")).stdout));
  assert.doesNotMatch((await run("webhook", "ls", "--json")).stdout + server.log.join(), /hidden/);
  assert.match((await run("webhook", "rm", "thumbs")).stderr, /backlog of 1[^]*--discard-backlog/);
  assert.equal((await run("webhook", "rm", "thumbs", "--discard-backlog")).code, 0);
  assert.match((await run("webhook", "ls")).stderr, /no webhooks/);
});

test("webhook: each start applies the variables, but neither ends a pause nor removes a webhook", async (t) => {
  const server = await InProcessServer.create(t);
  const run = commandsOf(server);
  const variables = (path: string) => ({
    ...rootVariables(),
    MINIO_NOTIFY_WEBHOOK_ENABLE_thumbs: "on",
    MINIO_NOTIFY_WEBHOOK_ENDPOINT_thumbs: `${server.apiUrl}${path}`,
  });
  const listed = async () =>
    jsonLines((await run("webhook", "ls", "--json")).stdout).map((each) => [each["url"], each["pausedFor"]]);
  await server.start(variables("/first"));
  await run("webhook", "pause", "thumbs");

  await server.start(variables("/second"));
  assert.deepEqual(await listed(), [[`${server.apiUrl}/second`, "operator"]]);

  await server.start({ ...rootVariables(), MINIO_NOTIFY_KAFKA_ENABLE: "on" });
  assert.deepEqual(await listed(), [[`${server.apiUrl}/second`, "operator"]]);
  assert.match(server.logged.join("\n"), /gets no events: MINIO_NOTIFY_KAFKA_ENABLE[^]*deposito webhook rm thumbs/);
});

test("webhook: a server logs a webhook that the cluster refuses, and serves", async (t) => {
  const server = await InProcessServer.create(t);
  const variables = Array.from({ length: maxWebhooks + 1 }, (_, name) => [
    [`MINIO_NOTIFY_WEBHOOK_ENABLE_${name}`, "on"],
    [`MINIO_NOTIFY_WEBHOOK_ENDPOINT_${name}`, server.apiUrl],
  ]);
  await server.start({ ...rootVariables(), ...Object.fromEntries(variables.flat()) });
  assert.equal((await server.client().cluster()).webhooks?.length, maxWebhooks);
  assert.match(server.log.join(), /at most 32 webhooks.*the webhook was not defined/);
});
