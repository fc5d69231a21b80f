import assert from "node:assert/strict";
import { closeSync, openSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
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
