import assert from "node:assert/strict";
import fs, {
  chmodSync,
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import { basename, join } from "node:path";
import { describe, test } from "node:test";
import type * as LocalParts from "../../../cli/fs/partial-files.ts";
import { claimPartial, cleanUpPartials, newPartialPath } from "../../../cli/fs/partial-files.ts";
import { PausedUploads } from "../../../cli/upload/paused-uploads.ts";
import { startDeposito } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { until } from "../../support/until.ts";
import { startCliUser } from "../support/cli-user.ts";

const mebibyte = 1024 * 1024;
/** The least that an interrupted download keeps. */
const keptBytes = 8 * mebibyte;
const film = Buffer.alloc(9 * mebibyte, "frames of a film, ");

describe("Command line: the same command resumes an interrupted transfer", () => {
  test("get requests only the rest of a large file, unless it was replaced or the partial download is damaged", async (t) => {
    const { api, client, environment, run } = await startCliUser();
    await client.put("film", film, { replicas: 1 });
    api.service.readScript = async function* (bytes) {
      yield bytes.subarray(0, keptBytes);
      await new Promise(() => undefined);
    };
    const first = temporaryFolder(t);
    const { child, ended } = startDeposito(t, ["get", "film"], environment, first);
    const partIn = (folder: string) => join(folder, readdirSync(folder)[0] ?? "");
    await until("the first bytes are saved", () => statSync(partIn(first)).size >= keptBytes);
    child.kill("SIGINT");
    const { code, stderr } = await ended;
    assert.equal(code, 130);
    assert.match(stderr, /of film \(8\.0 MiB of 9\.0 MiB\) is kept .* same command to resume/);
    api.service.readScript = undefined;

    /** Repeats the command in a copy of the interrupted one's folder. */
    const assertGets = async (expected: Buffer, change: (part: string) => void = () => undefined) => {
      const folder = temporaryFolder(t);
      cpSync(first, folder, { recursive: true });
      change(partIn(folder));
      assert.equal((await run(["get", "film"], { folder })).code, 0);
      assert.ok(readFileSync(join(folder, "film")).equals(expected));
      assert.deepEqual(readdirSync(folder), ["film"]);
    };
    const ranges: (string | undefined)[] = [];
    api.server.on("request", ({ url = "", headers }) => url.startsWith("/v1/files/") && ranges.push(headers.range));
    await assertGets(film);
    assert.deepEqual(ranges, [`bytes=${keptBytes - 1}-`]);
    await assertGets(film, (part) => writeFileSync(part, "x", { flag: "r+" }));
    for (const other of [Buffer.alloc(keptBytes + 1000, "another film"), Buffer.from("a short one")]) {
      await client.put("film", other, { replicas: 1 });
      await assertGets(other);
    }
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
