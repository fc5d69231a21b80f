/** Slow, because `put` resumes only files of at least 64 MiB. */

import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { readFileSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { startFaultyProxy } from "../../client/support/faulty-proxy.ts";
import { runCommand, startDeposito } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { startCliUser } from "../support/cli-user.ts";

/** Interrupts a `put` of 65 MiB halfway, and returns the fraction of the file that the next `put` sends. */
async function sentAfter(t: TestContext, signal: "SIGINT" | "SIGKILL", change: (path: string) => void = () => {}) {
  const { client, environment } = await startCliUser();
  const folder = temporaryFolder(t);
  const sizeBytes = 65 * 1024 * 1024;
  writeFileSync(join(folder, "disk"), Buffer.alloc(sizeBytes, "sectors"));
  const hourAgo = Date.now() / 1000 - 3600;
  utimesSync(join(folder, "disk"), hourAgo, hourAgo);
  let passed = 0;
  const half = Promise.withResolvers<void>();
  const proxy = await startFaultyProxy(environment["DEPOSITO_ENDPOINTS"] ?? "", {
    toNode: () => (bytes) => {
      passed += bytes.length;
      if (passed < sizeBytes / 2) return bytes;
      half.resolve();
      return Buffer.alloc(0);
    },
  });
  const profiles = join(folder, "own", "profiles.json");
  const put = ["put", "disk", "--replicas", "1"];
  const through = (url: string) => ({ ...environment, DEPOSITO_ENDPOINTS: url, DEPOSITO_PROFILES: profiles });
  const { child, ended } = startDeposito(t, put, through(proxy), folder);
  await half.promise;
  child.kill(signal);
  const { code, stderr } = await ended;
  if (signal === "SIGINT") {
    assert.equal(code, 130);
    assert.match(stderr, /keeps the partial upload of disk .* same command to resume/);
  }
  change(join(folder, "disk"));
  let sent = 0;
  const counting = await startFaultyProxy(environment["DEPOSITO_ENDPOINTS"] ?? "", {
    toNode: () => (bytes) => ((sent += bytes.length), bytes),
  });
  assert.equal((await runCommand(put, through(counting), { folder })).code, 0);
  assert.equal((await client.stat("disk")).sha256, hash("sha256", readFileSync(join(folder, "disk"))));
  return sent / sizeBytes;
}

test("Command line: put sends only the rest of a large file, even after SIGKILL", async (t) => {
  for (const signal of ["SIGINT", "SIGKILL"] as const) {
    const share = await sentAfter(t, signal);
    assert.ok(share < 0.7, `${signal}: sent ${share} of the file`);
  }
});

test("Command line: put sends the whole file if the file changed after put was killed", async (t) => {
  assert.ok((await sentAfter(t, "SIGKILL", (path) => writeFileSync(path, "another", { flag: "r+" }))) >= 1);
});
