/** What a real server says on a file system that lacks something. */

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryDirectory } from "../../storage/support.ts";
import { ServerProcess } from "../../support/server-process.ts";
import { type PrivateMounts, privateMounts, whyNotMounted } from "./private-mounts.ts";

function mountPool(mounts: PrivateMounts, cache: string): string {
  const [branch, pool] = [join(mounts.folder, "branch"), join(mounts.folder, "pool")];
  for (const path of [branch, pool]) mkdirSync(path);
  mounts.run("mergerfs", "-o", `cache.files=${cache},minfreespace=1M`, branch, pool);
  return pool;
}

const skip = await whyNotMounted((mounts) => mountPool(mounts, "off"));

test("File systems: on mergerfs, a new store needs a flag, and then starts with a warning", { skip }, async (t) => {
  await using mounts = await privateMounts();
  const server = await ServerProcess.create(t);
  const [directory, options] = [join(mountPool(mounts, "partial"), "data"), { through: mounts.enter }];
  await assert.rejects(server.start([directory], options), /is a mergerfs pool.*add --accept-unsafe-disk/);
  await server.start([directory, "--accept-unsafe-disk"], options);
  await server.stop();
  await server.start([directory], options);
  assert.equal(await server.stop(), 0);
  assert.match(server.stderr, /is a mergerfs pool.*one directory on each underlying disk/);
});

test("File systems: on mergerfs without a cache, a refusal names memory mapping", { skip }, async (t) => {
  await using mounts = await privateMounts();
  const server = await ServerProcess.create(t);
  server.launch([join(mountPool(mounts, "off"), "data"), "--accept-unsafe-disk"], { through: mounts.enter });
  // Whether such a pool can map files depends on the versions of mergerfs and the kernel.
  await server.until("it is ready or exits", () => !server.isRunning || server.stdout.includes(" is ready"));
  if ((await server.stop()) !== 0) assert.match(server.stderr, /does not support memory mapping/);
  assert.doesNotMatch(server.stderr, /permissions/);
});

const lacksTracing = spawnSync("strace", ["true"]).status !== 0 && "NOT RUN: strace is missing or not permitted";

test("File systems: a missing lock service is not called another process", { skip: lacksTracing }, async (t) => {
  const directory = await temporaryDirectory();
  const server = await ServerProcess.create(t);
  const lock = join(directory, ".deposito", "lock", "LOCK");
  const through = ["strace", "-D", "-f", "-o", "/dev/null", "-P", lock, "-e", "inject=fcntl:error=ENOLCK"];
  server.launch([directory], { through });
  assert.notEqual(await server.exited(), 0);
  assert.match(server.stderr, /does not provide file locks \(No locks available\)/);
  assert.doesNotMatch(server.stderr, /in use|permissions/);
});
