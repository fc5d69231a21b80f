import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import fs, {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { open } from "node:fs/promises";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { describe, type TestContext, test } from "node:test";
import { promisify } from "node:util";
import { destinationFor } from "../../../cli/download/destination.ts";
import { DownloadWriter } from "../../../cli/download/download-writer.ts";
import { readStableFile } from "../../../cli/fs/stable-file.ts";
import { DepositoClient } from "../../../client/index.ts";
import { startFaultyProxy } from "../../client/support/faulty-proxy.ts";
import { runCommand, runShell, startDeposito } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { until } from "../../support/until.ts";
import { startCliUser } from "../support/cli-user.ts";

describe("Command line: no local file is lost or truncated, and no deposit mixes two versions", async () => {
  const { api, client, environment } = await startCliUser();
  const endpoint = `http://127.0.0.1:${api.port}`;

  /** Creates a folder with these files, and returns helpers that run commands and read files in it. */
  function inFolder(t: TestContext, files: Readonly<Record<string, string>> = {}) {
    const folder = temporaryFolder(t);
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), text);
    }
    const run = (...args: string[]) =>
      runCommand(args, { ...environment, XDG_CONFIG_HOME: join(folder, ".config") }, { folder });
    return { folder, run, read: (name: string) => readFileSync(join(folder, name), "utf8") };
  }

  test("if two files would be saved to the same path, the second is refused", async (t) => {
    for (const name of ["a/x", "b/x", "two/a/x", "two/b/x"]) await client.put(name, `bytes of ${name}`);
    const { folder, run, read } = inFolder(t, { "two/a/x": "bytes of two/a/x" });
    const { code, stderr } = await run("get", "a/x", "b/x");
    assert.deepEqual(
      [code, readdirSync(folder).includes("x")],
      [5, false],
      "nothing is written if the conflict is known in advance",
    );
    assert.match(stderr, /a\/x and b\/x would both be saved as x\nhint: .*--output/);
    // The link mimics a case-insensitive file system. The first file already exists locally.
    symlinkSync("a", join(folder, "two/b"));
    assert.equal((await run("get", "two/", "--parallel", "1")).code, 5);
    assert.equal(read("two/a/x"), "bytes of two/a/x");
    assert.deepEqual(readdirSync(join(folder, "two/a")), ["x"]);
  });

  test("a download syncs the bytes, the name and any new folders before it reports success", async (t) => {
    const folder = temporaryFolder(t);
    const path = join(folder, "new", "year", "cat.jpg");
    const synced: string[] = [];
    const { fsync } = fs;
    t.mock.method(fs, "fsync", (fd: number, done: () => void) => {
      synced.push(`${fs.fstatSync(fd).size} bytes`);
      fsync(fd, done);
    });
    const handle = await open(folder);
    t.mock.method(Object.getPrototypeOf(handle), "sync", async () =>
      synced.push(existsSync(path) ? "name" : "nothing"),
    );
    await handle.close();
    await new DownloadWriter().write(path, Readable.from([Buffer.from("meow")]));
    assert.deepEqual(synced, ["4 bytes", "name", "name", "name"]);
  });

  test("get saves S3 folder markers as folders, and collapses double slashes", async (t) => {
    for (const name of ["s3/", "s3/sub/", "s3/sub/file", "s3//double"])
      await client.put(name, name.endsWith("/") ? "" : name);
    const { folder, run, read } = inFolder(t);
    for (let time = 0; time < 2; time++) {
      const { code, stderr } = await run("get", "s3/");
      assert.deepEqual([code, read("s3/sub/file"), read("s3/double")], [0, "s3/sub/file", "s3//double"], stderr);
    }
    assert.equal((await run("get", "s3//", "-o", "there")).code, 0);
    assert.equal(read("there/s3/double"), "s3//double");
    assert.equal((await destinationFor("s3//double", "s3//", undefined, true)).path, "s3/double", "not /double");
    await client.put("s3/sub/", "bytes of a folder");
    const { code, stderr } = await run("get", "s3/");
    assert.equal(code, 1);
    assert.match(
      stderr,
      /cannot save s3\/sub\/: its name ends with \/, but it is not empty\nhint: deposito cat s3\/sub\/ /,
    );
    assert.equal((await run("cat", "s3/sub/")).stdout, "bytes of a folder");
    assert.equal((await run("rm", "-rf", "s3/")).code, 0);
    assert.deepEqual((await client.page({ prefix: "s3" })).records, []);
    assert.deepEqual(readdirSync(join(folder, "s3")).sort(), ["double", "sub"]);
  });

  test("a conflict between a file and a folder is reported in one sentence", async (t) => {
    for (const name of ["both", "both/1"]) await client.put(name, name);
    const { run, read } = inFolder(t, { "folder/both/kept": "", "file/both": "mine" });
    for (const [args, message] of [
      [["both", "both/", "-o", "new"], /cannot save both as a file: both\/1 needs a folder at that path/],
      [["both/", "-o", "file"], /file\/both\/1: one of its parent folders is a file/],
      [["both", "--range", "0-1", "-o", "folder"], /folder\/both: it is a folder/],
    ] as const) {
      const { code, stderr } = await run("get", ...args);
      assert.notEqual(code, 0);
      assert.match(stderr, new RegExp(`${message.source}\\nhint: .*--output`));
    }
    assert.equal(read("file/both"), "mine");
  });

  test("a folder that cannot be created is an error, not an endless retry", async () => {
    await assert.rejects(new DownloadWriter().write("/proc/new/year/cat.jpg", Readable.from(["meow"])), {
      syscall: "mkdir",
    });
  });

  test("a range overwrites a local file only if --output names that file", async (t) => {
    await client.put("parted", "0123456789");
    const { run, read } = inFolder(t, { parted: "mine, and whole" });
    const { code, stderr } = await run("get", "parted", "--range", "0-2");
    assert.deepEqual([code, read("parted")], [5, "mine, and whole"]);
    assert.match(stderr, /would be overwritten by a partial download\nhint: .*--output/);
    assert.equal((await run("get", "parted", "--range", "0-2", "-o", ".")).code, 5);
    assert.equal(read("parted"), "mine, and whole", "naming the folder is not enough");
    assert.equal((await run("get", "parted", "--range", "0-2", "-o", "parted")).code, 0);
    assert.equal(read("parted"), "012");
  });

  test("if two files would get the same name, neither is deposited", async (t) => {
    const { run } = inFolder(t, { "2025/report": "old", "2026/report": "new" });
    const { code, stderr } = await run("put", "2025/report", "2026/report");
    assert.equal(code, 2);
    assert.match(stderr, /2025\/report and 2026\/report would both be named report\nhint: /);
    await assert.rejects(client.stat("report"), { slug: "file-not-found" });
  });

  test("an overwritten file keeps its permissions, and a link or a pipe is written through instead of replaced", async (t) => {
    await client.put("secret", "new");
    const { folder, run, read } = inFolder(t, { kept: "old" });
    writeFileSync(join(folder, "private"), "old", { mode: 0o600 });
    symlinkSync("private", join(folder, "link"));
    assert.equal((await run("get", "secret", "-o", "link", "--force")).code, 0);
    assert.deepEqual([readlinkSync(join(folder, "link")), read("private")], ["private", "new"]);
    assert.equal(statSync(join(folder, "private")).mode & 0o777, 0o600);
    chmodSync(join(folder, "kept"), 0o666); // more than the umask gives to new files
    assert.equal((await run("get", "secret", "-o", "kept", "--force")).code, 0);
    assert.equal(statSync(join(folder, "kept")).mode & 0o777, 0o666);
    await promisify(execFile)("mkfifo", [join(folder, "pipe")]);
    const reader = promisify(execFile)("cat", [join(folder, "pipe")]);
    assert.equal((await run("get", "secret", "-o", "pipe")).code, 0);
    assert.equal((await reader).stdout, "new");
    assert.ok(statSync(join(folder, "pipe")).isFIFO());
  });

  test("a name of the maximum length works, and a folder at the target path is reported before the transfer", async (t) => {
    const name = "n".repeat(255);
    await client.put(name, "long");
    await client.put("blocked", "bytes");
    const { run, read } = inFolder(t, { "blocked/file": "" });
    assert.equal((await run("get", name)).code, 0);
    assert.equal(read(name), "long");
    const { code, stderr } = await run("get", "blocked");
    assert.equal(code, 1);
    assert.match(stderr, /blocked: it is a folder\nhint: .*--output/);
  });

  test("a disk that fills up while standard output is written is an error", async (t) => {
    await client.put("large", new Uint8Array(100_000));
    const { folder } = inFolder(t);
    const cut = await runShell("ulimit -f 64; deposito cat large > out", environment, { folder });
    assert.deepEqual([cut.code, cut.stderr.startsWith("error: large: EFBIG")], [1, true], cut.stderr);
    for (const end of ["a", "b"]) await client.put(`listed/${end.repeat(1000)}`, "");
    const list = await runShell("ulimit -f 1; deposito ls listed/ --names > list", environment, { folder });
    assert.deepEqual([list.code, list.stderr.startsWith("error: EFBIG")], [1, true], list.stderr);
  });

  test("a command completes its work even if its output is not read", async (t) => {
    await client.put("unread", new Uint8Array(100_000));
    const names = Array.from({ length: 20 }, (_, index) => `said/${index}`);
    const { folder, run } = inFolder(t, Object.fromEntries(names.map((name) => [name, name])));
    for (const command of ["put said --parallel 1", "cat said/1 unread said/2", "status --watch --json"])
      assert.equal((await runShell(`deposito ${command} | head -c 1`, environment, { folder })).code, 0, command);
    assert.match((await run("check", "said")).stderr, /^20 identical/);
    const { code, stderr } = await runShell("deposito ls said/ > /dev/full", environment);
    assert.deepEqual([code, /^error: ENOSPC.*\n$/.test(stderr)], [1, true], stderr);
  });

  test("an impossible range and an invalid entity tag are usage errors", async (t) => {
    await client.put("misused", "0123456789");
    const { run } = inFolder(t);
    assert.equal((await run("rm", "misused", "--if-match", "“x”")).code, 2);
    for (const range of ["5-3", "99999999999999999999-"])
      assert.equal((await run("cat", "misused", "--range", range)).code, 2, range);
  });

  test("a file that changes during its upload is not deposited, in one request or resumable", async (t) => {
    const sizeBytes = 4 * 1024 * 1024;
    const { folder } = inFolder(t);
    const path = join(folder, "changing");
    for (const resumable of [false, true]) {
      writeFileSync(path, Buffer.alloc(sizeBytes, "old"));
      const { source } = await readStableFile(path, t.signal);
      let isFirst = true;
      const broken = await startFaultyProxy(endpoint, {
        toNode: () => {
          let left = isFirst ? sizeBytes / 2 : Number.POSITIVE_INFINITY;
          return (bytes) => ((left -= bytes.length) < 0 ? undefined : bytes);
        },
      });
      const onRetry = () => {
        isFirst = false;
        writeFileSync(path, Buffer.alloc(sizeBytes, "new"));
      };
      const own = new DepositoClient({ endpoints: [broken], ...api.client, retry: { onRetry } });
      await assert.rejects(
        own.put("changing", source, { resumable, size: sizeBytes }),
        { exitReason: "conflict", message: /changed while it was being read/ },
        `resumable: ${resumable}`,
      );
      await assert.rejects(client.stat("changing"), { slug: "file-not-found" });
    }
  });

  test("a Ctrl-C that npx forwards a second time leaves no partial file", async (t) => {
    await client.put("slow", "12345");
    t.after(() => {
      api.service.readScript = undefined;
    });
    api.service.readScript = async function* (bytes) {
      yield bytes.subarray(0, 2);
      await new Promise(() => undefined);
    };
    const { folder } = inFolder(t);
    const { child, ended } = startDeposito(t, ["get", "slow"], environment, folder);
    await until("the download starts", () => readdirSync(folder).length > 0, { pollMs: 1 });
    // Send several signals, so that at least two are delivered separately.
    for (let count = 0; count < 20 && child.exitCode === null; count++) {
      child.kill("SIGINT");
      await new Promise(setImmediate);
    }
    await ended;
    assert.deepEqual(readdirSync(folder), []);
  });

  test("a second Ctrl-C, which exits immediately, leaves no partial file", async (t) => {
    const { folder } = inFolder(t);
    const source = join(import.meta.dirname, "../../../cli/download/download-writer.ts");
    const script = `
      import { readdirSync } from "node:fs";
      import { Readable } from "node:stream";
      import { DownloadWriter } from ${JSON.stringify(source)};
      const endless = async function* () {
        yield Buffer.from("the first bytes");
        while (readdirSync(".").length === 0) await new Promise(setImmediate);
        process.exit(130);
      };
      await new DownloadWriter().write("slow", Readable.from(endless()));`;
    const ended = promisify(execFile)(process.execPath, ["--input-type=module", "--eval", script], { cwd: folder });
    await assert.rejects(ended, { code: 130 });
    assert.deepEqual(readdirSync(folder), []);
  });

  test("Ctrl-C stops a deposit whose standard input is idle", async (t) => {
    const { folder } = inFolder(t);
    const { child, ended } = startDeposito(t, ["put", "-", "--name", "silent"], environment, folder);
    child.stdin.write(Buffer.alloc(100_000)); // enough to start the upload
    await until("the deposit starts", () => api.service.depositsInFlight > 0);
    child.kill("SIGINT");
    assert.equal((await ended).code, 130);
  });

  test("input that is truncated because Ctrl-C also stopped its producer is not deposited", async (t) => {
    const { folder } = inFolder(t);
    const { child, ended } = startDeposito(t, ["put", "-", "--name", "cut off"], environment, folder);
    child.stdin.write(Buffer.alloc(100_000));
    await until("the deposit starts", () => api.service.depositsInFlight > 0);
    // Mimics a busy machine, where the producer exits before this command sees its own signal.
    child.kill("SIGSTOP");
    child.stdin.end();
    await once(child.stdin, "close");
    child.kill("SIGINT");
    child.kill("SIGCONT");
    assert.equal((await ended).code, 130);
    await assert.rejects(client.stat("cut off"), { slug: "file-not-found" });
  });
});
