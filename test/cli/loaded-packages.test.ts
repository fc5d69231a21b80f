import assert from "node:assert/strict";
import { execFile, spawnSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { DepositoClient } from "../../client/index.ts";
import { startApi } from "../api/support/running-api.ts";

const main = join(import.meta.dirname, "..", "..", "node", "main.ts");

const printPackages = `data:text/javascript,${encodeURIComponent(`
  import { registerHooks } from "node:module";
  registerHooks({ resolve(name, context, next) {
    const found = next(name, context);
    const [, own] = /node_modules\\/((?:@[^/]+\\/)?[^/]+)/.exec(found.url) ?? [];
    if (own !== undefined) console.error(own);
    return found;
  } });`)}`;

test("Command line: client commands do not load the packages for configuration and storage", () => {
  const { stderr, status } = spawnSync(process.execPath, ["--import", printPackages, main, "--version"], {
    encoding: "utf8",
  });
  assert.equal(status, 0, stderr);
  assert.deepEqual(new Set(stderr.trim().split("\n")), new Set(["commander", "@noble/hashes"]));
});

const forbidSlowGlobals = `data:text/javascript,${encodeURIComponent(`
  const forbid = (owner, name) => Object.defineProperty(owner, name, { get() { throw new Error(name + " was used"); } });
  for (const name of ["fetch", "Headers", "Response"]) forbid(globalThis, name);
  for (const name of ["NumberFormat", "DateTimeFormat"]) forbid(Intl, name);`)}`;

test("Command line: ls uses neither `fetch` nor `Intl`, which are slow to start", {
  skip: process.platform !== "linux",
}, async () => {
  const { port, client } = await startApi();
  const endpoint = `http://127.0.0.1:${port}`;
  await new DepositoClient({ endpoints: [endpoint], ...client }).put("notes/a.txt", "text");
  const env = {
    HOME: process.env["HOME"],
    DEPOSITO_PROFILES: "none",
    DEPOSITO_ENDPOINTS: endpoint,
    DEPOSITO_CLIENT_ID: client.clientId,
    DEPOSITO_CLIENT_SECRET: client.secret,
  };

  const { stdout } = await promisify(execFile)(
    process.execPath,
    ["--import", forbidSlowGlobals, main, "ls", "notes/"],
    { env },
  );

  assert.match(stdout, /4 B .* notes\/a\.txt/);
});
