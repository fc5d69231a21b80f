import assert from "node:assert/strict";
import { closeSync, openSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { logMinioReadyLine } from "../../node/server/announce.ts";
import { serverLogger } from "../../node/server/run-process.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { temporaryFolder } from "../support/serve.ts";
import { InProcessServer } from "./in-process-server.ts";

useCheapKeyDerivation();

test("Server output: --anonymous logs messages without their details", (t) => {
  const path = join(temporaryFolder(t), "log");
  const descriptor = openSync(path, "w");
  t.after(() => closeSync(descriptor));

  serverLogger({ logLevel: "warn", isAnonymous: true }, descriptor)
    .child({ node: "n1" })
    .warn({ name: "a.jpg" }, "slow");

  assert.deepEqual(Object.keys(JSON.parse(readFileSync(path, "utf8"))), ["level", "time", "node", "msg"]);
});

test("Server output: --json prints only JSON, and --anonymous needs a chosen key", async (t) => {
  const server = await InProcessServer.create(t);
  await assert.rejects(server.start({}, { anonymous: true }), /--anonymous hides a generated root key/);
  assert.deepEqual(readdirSync(server.directory), []);

  await server.start({}, { json: true });

  const [key, ready] = server.printed.map((line) => JSON.parse(line));
  assert.deepEqual(ready.s3, [server.s3Url]);
  assert.deepEqual(await server.buckets({ id: key.rootUser, secret: key.rootPassword }), []);
});

for (const [situation, variables, flags, isLogged] of [
  ["with any of MinIO's variables", { MINIO_REGION: "eu-west-1" }, {}, true],
  ["without MinIO's variables", {}, {}, false],
  ["with --quiet", { MINIO_REGION: "eu-west-1" }, { quiet: true }, false],
  ["if only errors are logged", { MINIO_REGION: "eu-west-1", DEPOSITO_LOG_LEVEL: "error" }, {}, false],
] as const)
  test(`Server output: the log ${isLogged ? "has" : "lacks"} MinIO's API line ${situation}`, async (t) => {
    const server = await InProcessServer.create(t);
    const opened = await server.prepare(flags, variables);
    const path = join(temporaryFolder(t), "log");
    const descriptor = openSync(path, "w");
    t.after(() => closeSync(descriptor));

    logMinioReadyLine(opened, serverLogger(opened.settings, descriptor));

    const log = readFileSync(path, "utf8");
    assert.equal(log && JSON.parse(log).msg, isLogged ? `API: ${server.s3Url}` : "");
  });
