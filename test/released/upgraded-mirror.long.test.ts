import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { registerClient } from "../../cli/local/cluster-api.ts";
import { DepositoClient, OperatorClient } from "../../client/index.ts";
import { hangTimeoutMs, testEncryptionKey } from "../support/cluster-options.ts";
import { environmentOf } from "../support/run-deposito.ts";
import { temporaryFolder } from "../support/serve.ts";
import { type Build, buildCandidate, buildRelease, skipWithout } from "./builds.ts";
import { startBuild } from "./server.ts";

/** When each object of files or metadata in a folder remote was written. */
function writeTimes(folder: string): ReadonlyMap<string, number> {
  const files = readdirSync(join(folder, "data"), { recursive: true, withFileTypes: true });
  const paths = files.flatMap((entry) => (entry.isFile() ? join(entry.parentPath, entry.name) : []));
  return new Map(paths.map((path) => [path, statSync(path).mtimeMs]));
}

const skip = skipWithout("0.10.0");

test("Upgrade: a mirror of 0.10.0 keeps its objects and its history, and gets new points", { skip }, async (t) => {
  const [release, candidate] = [buildRelease("0.10.0"), buildCandidate()];
  const server = await startBuild(t, release);
  const endpoints = [`http://127.0.0.1:${server.ports.http}`];
  const credentials = await registerClient(endpoints[0] ?? "");
  const client = new DepositoClient({ endpoints, ...credentials });
  const operator = new OperatorClient({ endpoints, adminToken: server.adminToken });
  const [backup, mirror] = [temporaryFolder(t), temporaryFolder(t)];
  const run = async ({ command }: Build, words: readonly string[], variables = {}) => {
    const env = { ...environmentOf(endpoints, credentials), DEPOSITO_ADMIN_TOKEN: server.adminToken, ...variables };
    const options = { env, timeout: hangTimeoutMs };
    const { stdout, stderr } = await promisify(execFile)(process.execPath, [command, ...words], options);
    return stdout + stderr;
  };
  const save = async (build: Build, day: string) => {
    await client.put("dump", day);
    await run(build, ["remote", "backup", "spare", "--wait"]);
  };

  await client.put("dump", "monday");
  await client.put("kept", "monday");
  const settings = ["--history", "30d", "--keep-backups", "1"];
  const added = await run(release, ["remote", "add", "main", backup, "--backup", ...settings]);
  await run(release, ["remote", "add", "spare", mirror, "--mirror"]);
  await run(release, ["remote", "backup", "spare", "--wait"]);
  const monday = new Date().toISOString();
  await save(release, "tuesday");
  const before = writeTimes(mirror);

  await server.upgradeTo(candidate);
  await save(candidate, "wednesday");

  const kept = [...writeTimes(mirror)].filter(([path]) => before.has(path));
  assert.ok(kept.length > 0);
  for (const [path, writtenMs] of kept) assert.equal(writtenMs, before.get(path), `${path} was copied again`);
  const { mirrors: [status] = [] } = await operator.cluster();
  assert.equal(status?.state, "up");
  assert.ok(status.until !== undefined && status.until > monday);
  assert.match(await run(candidate, ["remote", "verify", "spare"]), / 0 damaged/);
  const keys = {
    DEPOSITO_RECOVERY_KEY: /recovery key: (.*)/.exec(added)?.[1],
    DEPOSITO_ENCRYPTION_KEY: testEncryptionKey,
  };
  const exported = async (...flags: readonly string[]) => {
    const to = temporaryFolder(t);
    await run(candidate, ["export", "--from-remote", mirror, "--to", to, ...flags], keys);
    return Object.fromEntries(readdirSync(to).map((name) => [name, readFileSync(join(to, name), "utf8")]));
  };
  assert.deepEqual(await exported("--as-of", monday), { dump: "monday", kept: "monday" });
  assert.deepEqual(await exported(), { dump: "wednesday", kept: "monday" });
});
