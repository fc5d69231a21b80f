import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { startApi } from "../api/support/running-api.ts";
import { temporaryFolder } from "../support/serve.ts";

const root = join(import.meta.dirname, "../..");
const page = readFileSync(join(root, "docs/reference/library.md"), "utf8");

describe("docs/reference/library.md", async () => {
  const { port, client, cluster } = await startApi({ cluster: { reconciling: true } });

  test("the examples run, print the expected output, and raise the count", async (t) => {
    const folder = temporaryFolder(t);
    const [, example = ""] = /```ts\n([^]*?)```/.exec(page) ?? [];
    const [, raise = ""] = /## Raise a replica count[^]*?```ts\n([^]*?)```/.exec(page) ?? [];
    const here = `${example}${raise}`
      .replace('"deposito-client"', JSON.stringify(pathToFileURL(join(root, "client/index.ts")).href))
      .replace(/(?<=const endpoints = ).*/, `["http://127.0.0.1:${port}"];`);
    writeFileSync(join(folder, "example.mts"), here);
    writeFileSync(join(folder, "cat.jpg"), "miaow\n");
    writeFileSync(join(folder, "today.log"), "nothing happened\n");
    const env = { ...process.env, DEPOSITO_ROOT_USER: client.clientId, DEPOSITO_ROOT_PASSWORD: client.secret };
    const running = promisify(execFile)(process.execPath, ["example.mts"], { cwd: folder, env });
    const { stdout } = await cluster.advanceUntilSettled(running);
    assert.equal(stdout, "miaow\nphotos/cat.jpg 1\n");
    const { holders } = await cluster.record(0, "photos/cat.jpg");
    assert.deepEqual(
      holders.map(({ state }) => state),
      ["present", "present"],
    );
  });
});
