/** Runs the recipes for `rclone bisync` and `rclone mount` in `docs/how-to/rclone.md` verbatim. */

import assert from "node:assert/strict";
import { execFile, spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { promisify } from "node:util";
import { hangTimeoutMs } from "../support/cluster-options.ts";
import { rcloneEnvironment, shellBlockStartingWith, startS3Cluster } from "../support/file-backup.ts";
import { lacksFuse } from "../support/needs.ts";
import { temporaryFolder } from "../support/serve.ts";

const isInstalled = (program: string) => spawnSync(program, ["--version"]).status === 0;

async function start(t: TestContext) {
  const live = await startS3Cluster(t, 1);
  const folder = temporaryFolder(t);
  const env = { ...rcloneEnvironment({ live }), HOME: folder, XDG_CACHE_HOME: join(folder, "cache") };
  const run = (first: string) =>
    promisify(execFile)("sh", ["-ec", shellBlockStartingWith(first)], { cwd: folder, env, timeout: hangTimeoutMs });
  const put = (name: string, text: string) => live.client.deposit("n1", `notes/${name}`, Buffer.from(text));
  const get = async (name: string) => {
    const { status, bytes } = await live.client.retrieve("n1", `notes/${name}`);
    return status === 200 ? bytes.toString() : undefined;
  };
  return { cluster: live.cluster, folder, run, put, get };
}

test("Manual: rclone bisync carries edits and deletions both ways, and keeps both sides of a conflict", async (t) => {
  if (!isInstalled("rclone")) return t.skip("NOT RUN: rclone is not installed");
  const { cluster, folder, run, put, get } = await start(t);
  const notes = join(folder, "notes");
  const read = (name: string) => readFileSync(join(notes, name), "utf8");
  for (const name of ["mine", "theirs", "both", "gone"]) await put(name, "old");
  await run("mkdir -p notes");
  const copiedBy = Math.ceil(Date.now() / 1000) * 1000; // S3 reports times in whole seconds
  await cluster.eventually("the next second", async () => Date.now() > copiedBy || undefined);
  for (const name of ["mine", "both"]) writeFileSync(join(notes, name), "edited here");
  for (const name of ["theirs", "both"]) await put(name, "edited there");
  rmSync(join(notes, "gone"));
  await run("rclone bisync");
  assert.deepEqual([await get("mine"), read("theirs"), await get("gone")], ["edited here", "edited there", undefined]);
  const conflicts = readdirSync(notes).filter((name) => name.startsWith("both"));
  assert.deepEqual(conflicts.map(read).sort(), ["edited here", "edited there"]);

  for (const name of ["RCLONE_TEST", "mine"]) rmSync(join(notes, name));
  await assert.rejects(run("rclone bisync"));
  assert.equal(await get("mine"), "edited here");
});

test("Manual: rclone mount reads and writes a bucket, and is unmounted only when the bucket has every file", async (t) => {
  for (const program of ["rclone", "fusermount3"])
    if (!isInstalled(program)) return t.skip(`NOT RUN: ${program} is not installed`);
  const reason = lacksFuse();
  if (reason) return t.skip(reason);
  const { cluster, folder, run, put, get } = await start(t);
  const mounted = join(folder, "mounted");
  await put("theirs", "from the bucket");
  try {
    await run("mkdir -p mounted");
    assert.equal(await readFile(join(mounted, "theirs"), "utf8"), "from the bucket");
    await writeFile(join(mounted, "mine"), "from the mount");
    await cluster.eventually("the check passes", () => run("rclone check").catch(() => undefined));
    assert.deepEqual([await get("mine"), existsSync(join(mounted, "mine"))], ["from the mount", false]);
  } finally {
    spawnSync("fusermount3", ["-uz", mounted]);
  }
});
