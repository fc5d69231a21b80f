import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import fs, { chmodSync, existsSync, readdirSync, readFileSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import { basename, join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import type * as LocalParts from "../../../cli/fs/partial-files.ts";
import { claimPartial, cleanUpPartials, newPartialPath } from "../../../cli/fs/partial-files.ts";
import { PausedUploads } from "../../../cli/upload/paused-uploads.ts";
import { startFaultyProxy } from "../../client/support/faulty-proxy.ts";
import { bundled } from "../../support/node-bundle.ts";
import { runCommand } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { startCliUser } from "../support/cli-user.ts";

const mebibyte = 1024 * 1024;
const film = Buffer.alloc(12 * mebibyte, "frames of a film, ");

describe("Command line: the same command resumes an interrupted transfer", async () => {
  const { api, client, environment, run } = await startCliUser();
  const ranges: (string | undefined)[] = [];
  api.server.on("request", ({ url = "", headers }) => url.startsWith("/v1/files/") && ranges.push(headers.range));

  /** A folder where `get film` was interrupted after 10 MiB. */
  async function interruptedGet(t: TestContext): Promise<{ readonly folder: string; readonly part: string }> {
    const folder = temporaryFolder(t);
    const sent = Promise.withResolvers<void>();
    api.service.readScript = async function* (bytes) {
      yield bytes.subarray(0, 10 * mebibyte);
      sent.resolve();
      await new Promise(() => undefined);
    };
    const child = spawn(process.execPath, [bundled("main"), "get", "film"], {
      cwd: folder,
      env: { ...process.env, ...environment },
      stdio: ["ignore", "ignore", "pipe"],
    });
    t.after(() => child.kill("SIGKILL"));
    await sent.promise;
    while (statSync(join(folder, readdirSync(folder)[0] ?? "")).size < 10 * mebibyte) await new Promise(setImmediate);
    child.kill("SIGINT");
    const [stderr, [code]] = await Promise.all([child.stderr.toArray(), once(child, "exit")]);
    assert.equal(code, 130);
    assert.match(
      Buffer.concat(stderr).toString(),
      /of film \(10\.0 MiB of 12\.0 MiB\) is kept .* same command to resume/,
    );
    api.service.readScript = undefined;
    ranges.splice(0);
    return { folder, part: join(folder, readdirSync(folder)[0] ?? "") };
  }

  test("get requests only the rest of a large file", async (t) => {
    await client.put("film", film);
    const { folder } = await interruptedGet(t);
    assert.equal((await run(["get", "film"], { folder })).code, 0);
    assert.deepEqual(ranges, [`bytes=${10 * mebibyte - 1}-`]);
    assert.ok(readFileSync(join(folder, "film")).equals(film));
    assert.deepEqual(readdirSync(folder), ["film"]);
  });

  test("get downloads the current file if it was replaced, or if the partial download is damaged", async (t) => {
    await client.put("film", film);
    const damaged = await interruptedGet(t);
    writeFileSync(damaged.part, "x", { flag: "r+" });
    assert.equal((await run(["get", "film"], damaged)).code, 0);
    assert.ok(readFileSync(join(damaged.folder, "film")).equals(film));
    for (const other of [Buffer.alloc(11 * mebibyte, "another film"), Buffer.from("a short one")]) {
      await client.put("film", film);
      const { folder } = await interruptedGet(t);
      await client.put("film", other);
      assert.equal((await run(["get", "film"], { folder })).code, 0);
      assert.ok(readFileSync(join(folder, "film")).equals(other));
      assert.deepEqual(readdirSync(folder), ["film"]);
    }
  });

  /** Interrupts a `put` of 65 MiB halfway, and returns the fraction of the file that the next `put` sends. */
  async function sentAfter(t: TestContext, signal: "SIGINT" | "SIGKILL", change: (path: string) => void = () => {}) {
    const folder = temporaryFolder(t);
    const sizeBytes = 65 * mebibyte;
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
    const child = spawn(process.execPath, [bundled("main"), "put", "disk"], {
      cwd: folder,
      env: { ...process.env, ...environment, DEPOSITO_ENDPOINTS: proxy, DEPOSITO_PROFILES: profiles },
      stdio: ["ignore", "ignore", "pipe"],
    });
    t.after(() => child.kill("SIGKILL"));
    await half.promise;
    child.kill(signal);
    const [stderr, [code]] = await Promise.all([child.stderr.toArray(), once(child, "exit")]);
    if (signal === "SIGINT") {
      assert.equal(code, 130);
      assert.match(Buffer.concat(stderr).toString(), /keeps the partial upload of disk .* same command to resume/);
    }
    change(join(folder, "disk"));
    let sent = 0;
    const counting = await startFaultyProxy(environment["DEPOSITO_ENDPOINTS"] ?? "", {
      toNode: () => (bytes) => ((sent += bytes.length), bytes),
    });
    const now = { ...environment, DEPOSITO_ENDPOINTS: counting, DEPOSITO_PROFILES: profiles };
    assert.equal((await runCommand(["put", "disk"], now, { folder })).code, 0);
    const { sha256 } = await client.stat("disk");
    assert.equal(
      sha256,
      createHash("sha256")
        .update(readFileSync(join(folder, "disk")))
        .digest("hex"),
    );
    await client.remove("disk");
    return sent / sizeBytes;
  }

  test("put sends only the rest of a large file, even after SIGKILL", async (t) => {
    for (const signal of ["SIGINT", "SIGKILL"] as const) {
      const share = await sentAfter(t, signal);
      assert.ok(share < 0.7, `${signal}: sent ${share} of the file`);
    }
  });

  test("put sends the whole file if the file changed after put was killed", async (t) => {
    assert.ok((await sentAfter(t, "SIGKILL", (path) => writeFileSync(path, "another", { flag: "r+" }))) >= 1);
  });

  test("get immediately resumes a partial download from before a reboot", async (t) => {
    const folder = temporaryFolder(t);
    const digest = "a".repeat(64);
    const left = newPartialPath(folder, "film", digest).replace(/-[0-9a-f]{8}-/, "-00000000-");
    writeFileSync(left, "half");
    const minuteAgo = Date.now() / 1000 - 60;
    utimesSync(left, minuteAgo, minuteAgo);
    assert.equal(
      await claimPartial(folder, [basename(left)], "film"),
      undefined,
      "another machine may still be writing it",
    );
    t.mock.method(os, "uptime", () => 30);
    syncBuiltinESMExports();
    const taken = await claimPartial(folder, [basename(left)], "film");
    t.mock.restoreAll();
    syncBuiltinESMExports();
    assert.equal(taken?.sizeBytes, 4);
  });

  test("put remembers each of several uploads that one Ctrl-C interrupts", async (t) => {
    const folder = temporaryFolder(t);
    const { writeFileSync: write } = fs;
    const upload = (path: string) => ({ path, terms: "", begun: { count: 1, sha256: "" } });
    const others = ["b", "c"];
    t.mock.method(fs, "writeFileSync", (...how: Parameters<typeof write>) => {
      const other = others.pop(); // another process writes at the same time
      if (other !== undefined) new PausedUploads(folder, "client").save(other, upload(other));
      write(...how);
    });
    syncBuiltinESMExports();
    new PausedUploads(folder, "client").save("a", upload("a"));
    t.mock.restoreAll();
    syncBuiltinESMExports();
    const later = new PausedUploads(folder, "client");
    for (const name of ["a", "b", "c"])
      assert.deepEqual([later.take(name), later.take(name)], [upload(name), undefined]);
    assert.equal(new PausedUploads(folder, "another client").take("a"), undefined);
  });

  test("a partial download by another machine with the same host name is left alone until it is stale", async (t) => {
    const folder = temporaryFolder(t);
    const { readFileSync: read } = fs;
    t.mock.method(fs, "readFileSync", (path: string, ...how: [BufferEncoding]) =>
      path === "/proc/sys/kernel/random/boot_id" ? "that of the other one" : read(path, ...how),
    );
    syncBuiltinESMExports();
    const other: typeof LocalParts = await import(`../../../cli/fs/partial-files.ts?${"another machine"}`);
    const digest = "a".repeat(64);
    const theirs = other.newPartialPath(folder, "film", digest).replace(`-${process.pid}-`, "-999999999-");
    t.mock.restoreAll();
    syncBuiltinESMExports();
    writeFileSync(theirs, "half");
    const names = await cleanUpPartials(folder);
    assert.equal(await claimPartial(folder, names, "film"), undefined);
    assert.ok(existsSync(theirs));
    const hourAgo = Date.now() / 1000 - 3600;
    utimesSync(theirs, hourAgo, hourAgo);
    assert.equal(await claimPartial(folder, names, "another film"), undefined);
    const taken = await claimPartial(folder, names, "film");
    assert.deepEqual(
      [taken?.sizeBytes, taken?.matchesDigest(digest), taken?.matchesDigest("b".repeat(64))],
      [4, true, false],
    );
    assert.equal(await claimPartial(folder, names, "film"), undefined, "only one command can claim it");
    assert.equal(basename(taken?.path ?? "").split("-")[1], basename(newPartialPath(folder)).split("-")[1]);
  });

  test("another user's partial download, as after `sudo`, is neither resumed nor deleted", async (t) => {
    const folder = temporaryFolder(t);
    const theirs = join(
      folder,
      basename(newPartialPath(folder, "film", "a".repeat(64))).replace(`-${process.pid}-`, "-4194305-"),
    );
    writeFileSync(theirs, "half", { mode: 0o444 });
    const user = process.geteuid?.();
    if (user === 0) {
      chmodSync(folder, 0o777);
      process.seteuid?.("nobody");
    }
    try {
      assert.equal(await claimPartial(folder, [basename(theirs)], "film"), undefined);
    } finally {
      if (user === 0) process.seteuid?.(0);
    }
    assert.ok(existsSync(theirs));
  });
});
