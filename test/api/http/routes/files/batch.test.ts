import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, statSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { beforeEach, describe, test } from "node:test";
import { ZipNames } from "../../../../../client/archive/zip-names.ts";
import { paddingOf } from "../../../../../client/tar/format.ts";
import { tarEnd, tarHead } from "../../../../../client/tar/write.ts";
import type { ArchiveEnd, DepositedLine } from "../../../../../client/wire/batch.ts";
import { DepositoError } from "../../../../../node/base/errors.ts";
import { temporaryFolder } from "../../../../consensus/support/node-disk.ts";
import { InProcessCluster, someBytes } from "../../../../support/in-process-cluster.ts";
import { lacks, lacksGnuTar } from "../../../../support/needs.ts";
import { HttpClient } from "../../../s3/support/http-client.ts";
import { startApi } from "../../../support/running-api.ts";

const cluster = await InProcessCluster.start({ nodes: 3 });
const api = await HttpClient.open(cluster, 0);
let folder = "";
let number = 0;
beforeEach(() => void (folder = `folder-${(number += 1)}/`));

const modifiedMs = 1_700_000_000_250;

interface Sent {
  readonly status: number;
  readonly lines: readonly DepositedLine[];
  readonly end: ArchiveEnd;
}

interface RequestOptions extends RequestInit {
  readonly headers?: Readonly<Record<string, string>>;
}

async function request(path: string, init: RequestOptions = {}): Promise<Response> {
  const authorization = `Basic ${btoa(`${cluster.client}:${cluster.secret}`)}`;
  return await fetch(`http://127.0.0.1:${api.port}${path}`, { ...init, headers: { authorization, ...init.headers } });
}

async function send(archive: Buffer, headers: Record<string, string> = {}): Promise<Sent> {
  const path = `/v1/archive?prefix=${encodeURIComponent(folder)}`;
  const response = await request(path, {
    method: "POST",
    body: new Uint8Array(archive),
    headers: { "content-type": "application/x-tar", ...headers },
  });
  const all = (await response.text())
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as never);
  return { status: response.status, lines: all.slice(0, -1), end: all.at(-1) as never };
}

function archiveOf(files: Readonly<Record<string, string | Buffer>>, records: Readonly<Record<string, string>> = {}) {
  const parts = Object.entries(files).flatMap(([name, text]) => {
    const bytes = Buffer.from(text as string);
    const header = {
      name,
      sizeBytes: bytes.length,
      modifiedMs,
      mode: 0o640,
      records: new Map(Object.entries(records)),
    };
    return [tarHead(header), bytes, Buffer.alloc(paddingOf(bytes.length))];
  });
  return Buffer.concat([...parts, tarEnd]);
}

const outcomes = ({ lines }: Sent) => lines.map(({ name, outcome }) => [name.slice(folder.length), outcome]);
const bytesOf = async (name: string) => (await cluster.retrieve(0, `${folder}${name}`)).toString();

describe("POST /v1/archive", () => {
  test("deposits each file with its own time and mode, and with one replica count for all", async () => {
    const sent = await send(archiveOf({ "a.txt": "one", "b/c.txt": "two", "b/empty": "" }), {
      "deposito-replicas": "2",
    });
    assert.equal(sent.status, 200);
    assert.deepEqual(sent.end, { files: 3, refused: 0 });
    assert.deepEqual(outcomes(sent), [
      ["a.txt", "created"],
      ["b/c.txt", "created"],
      ["b/empty", "created"],
    ]);
    assert.equal(await bytesOf("b/c.txt"), "two");
    const { replicas, contentType, attributes } = await cluster.record(0, `${folder}a.txt`);
    assert.deepEqual([replicas, contentType], [2, "text/plain; charset=utf-8"]);
    assert.deepEqual(attributes, { sourceModifiedAt: new Date(modifiedMs).toISOString(), sourceMode: "0640" });
  });

  test("reports each file as a single deposit does, and reports resent files as unchanged", async () => {
    const archive = archiveOf({ "a.txt": "one", "b.txt": "two" });
    const [first] = (await send(archive)).lines;
    const put = await request(`/v1/files/${folder}a.txt`, { method: "PUT", body: Buffer.from("one") });
    assert.deepEqual({ ...((await put.json()) as object), outcome: "created" }, first);
    assert.deepEqual(outcomes(await send(archive)), [
      ["a.txt", "unchanged"],
      ["b.txt", "unchanged"],
    ]);
  });

  test("refuses and names the entries that cannot be stored as files, and deposits the others", {
    skip: lacksGnuTar(),
  }, async (t) => {
    const local = temporaryFolder(t);
    write(local, "whole.txt");
    symlinkSync("whole.txt", join(local, "link"));
    const sent = await send(tar(local));
    const refused = sent.lines.flatMap((line) =>
      line.outcome === "refused" ? [[line.name, line.problem.detail]] : [],
    );
    assert.deepEqual(refused, [
      [`${folder}link`, "this archive entry is a symbolic link; only regular files can be stored"],
    ]);
    assert.equal(await bytesOf("whole.txt"), "whole.txt");
    const names = await send(archiveOf({ "a/../up": "x", "./here": "x", "there/": "x" }));
    assert.deepEqual(outcomes(names), [
      ["a/../up", "refused"],
      ["here", "created"],
      ["there/", "created"],
    ]);
  });

  test("without a quorum, fails the whole request with the cause instead of refusing each file", async () => {
    const { replication } = cluster.node(0);
    const noQuorum = new DepositoError("no-quorum", "no majority answered in time");
    let proposed = 0;
    replication.intercept = (command, propose) => {
      if (command.type !== "deposit" || !command.name.includes("large")) return propose();
      proposed += 1;
      return Promise.reject(noQuorum);
    };
    const large = Array.from({ length: 20 }, (_, at) => [`large ${at}`, someBytes(70_000)] as const);
    try {
      const refused = await request("/v1/archive", {
        method: "POST",
        body: new Uint8Array(archiveOf(Object.fromEntries(large))),
        headers: { "content-type": "application/x-tar" },
      });
      const { type, detail } = (await refused.json()) as Record<string, unknown>;
      assert.deepEqual([refused.status, type, detail], [503, "/problems/no-quorum", noQuorum.message]);
      assert.ok(proposed < 10, `${proposed} files were tried`);

      const { lines, end } = await send(archiveOf({ "first.txt": "one", ...Object.fromEntries(large) }));
      assert.deepEqual(
        lines.map(({ outcome }) => outcome),
        ["created"],
      );
      assert.deepEqual([end.files, end.refused, end.problem?.detail], [1, 0, noQuorum.message]);
    } finally {
      replication.intercept = (_, propose) => propose();
    }
  });

  test("stores nothing of a truncated file, and reports the files deposited before it", async () => {
    const large = someBytes(300_000);
    const archive = archiveOf({ "a.txt": "one", "large.bin": large, "never.txt": "two" });
    const { status, lines, end } = await send(archive.subarray(0, 200_000));
    assert.equal(status, 400);
    assert.deepEqual(
      lines.map(({ name, outcome }) => [name.slice(folder.length), outcome]),
      [
        ["a.txt", "created"],
        ["large.bin", "refused"],
      ],
    );
    assert.match(end.problem?.detail ?? "", /is truncated/);
    assert.equal(await bytesOf("a.txt"), "one");
    await assert.rejects(cluster.record(0, `${folder}large.bin`), { code: "file-not-found" });
  });

  test("streams large files, and keeps the later of two files with the same name", async () => {
    const large = someBytes(2_000_000);
    const archive = Buffer.concat([
      archiveOf({ "a.txt": "old", "large.bin": large }).subarray(0, -tarEnd.length),
      archiveOf({ "a.txt": "new", "b.txt": "two" }),
    ]);
    const sent = await send(archive);
    assert.deepEqual(outcomes(sent), [
      ["a.txt", "created"],
      ["large.bin", "created"],
      ["a.txt", "replaced"],
      ["b.txt", "created"],
    ]);
    assert.equal(await bytesOf("a.txt"), "new");
    assert.ok(large.equals(await cluster.retrieve(0, `${folder}large.bin`)));
  });

  test("keeps the later of two large files with the same name and size, and a retry deposits neither again", async () => {
    const [old, later] = ["old", "new"].map((text) => archiveOf({ "large.bin": text.repeat(30_000) }));
    const archive = Buffer.concat([old?.subarray(0, -tarEnd.length), later] as Buffer[]);
    const expected = ["created", "replaced"].map((outcome) => ["large.bin", outcome]);
    assert.deepEqual(outcomes(await send(archive, { "idempotency-key": "twice" })), expected);
    assert.equal(await bytesOf("large.bin"), "new".repeat(30_000));
    await cluster.deposit(0, `${folder}large.bin`, Buffer.from("newer"));
    assert.deepEqual(outcomes(await send(archive, { "idempotency-key": "twice" })), expected);
    assert.equal(await bytesOf("large.bin"), "newer");
  });

  test("a retry of an archive that was cut off between files with the same name deposits only the later ones", async () => {
    const parts = ["one", "two", "three", "four"].map((text) =>
      archiveOf({ "a.txt": text }).subarray(0, -tarEnd.length),
    );
    const sendFirst = (count: number) =>
      send(Buffer.concat([...parts.slice(0, count), tarEnd]), { "idempotency-key": "goes-on" });
    await sendFirst(2);
    await sendFirst(4);
    assert.equal(await bytesOf("a.txt"), "four");
    await cluster.deposit(0, `${folder}a.txt`, Buffer.from("two"));
    await sendFirst(4);
    assert.equal(await bytesOf("a.txt"), "two");
  });

  test("a retry of an archive that was cut off after a small and a large file with the same name deposits the third", async () => {
    const parts = ["one", "2".repeat(70_000), "three"].map((text) =>
      archiveOf({ "a.txt": text }).subarray(0, -tarEnd.length),
    );
    const sendFirst = (count: number) =>
      send(Buffer.concat([...parts.slice(0, count), tarEnd]), { "idempotency-key": "third" });
    await sendFirst(2);
    assert.deepEqual(outcomes(await sendFirst(3)).at(-1), ["a.txt", "replaced"]);
    assert.equal(await bytesOf("a.txt"), "three");
    await cluster.deposit(0, `${folder}a.txt`, Buffer.from("newer"));
    await sendFirst(3);
    assert.equal(await bytesOf("a.txt"), "newer");
  });

  test("a retry does not overwrite a later file with an earlier one of the same name that had exceeded the quota", async (t) => {
    const { service } = cluster.node(0);
    const setQuota = (quotaBytes: number) => service.editClient(cluster.client, { quotaBytes });
    t.after(() => setQuota(0));
    const sizes = [
      [200_000, 70_000],
      [200_000, 10],
    ] as const;
    for (const [firstBytes, laterBytes] of sizes) {
      const name = `${laterBytes}.bin`;
      const [first, later] = ["1".repeat(firstBytes), "2".repeat(laterBytes)];
      const archive = Buffer.concat([
        archiveOf({ [name]: first }).subarray(0, -tarEnd.length),
        archiveOf({ [name]: later }),
      ]);
      await setQuota((await service.client(cluster.client)).bytes + 100_000);
      const short = await send(archive, { "idempotency-key": name });
      await setQuota(0);
      await send(archive, { "idempotency-key": name });
      assert.ok((await bytesOf(name)) === later, `the later ${name} is kept`);
      const problems = short.lines.map((line) => line.outcome === "refused" && line.problem.type);
      assert.deepEqual(problems, ["/problems/not-enough-space", "/problems/not-enough-space"]);

      await setQuota((await service.client(cluster.client)).bytes + 100_000);
      assert.deepEqual(outcomes(await send(archive)), [
        [name, "refused"],
        [name, "unchanged"],
      ]);
    }
  });

  test("replaces nothing with If-None-Match: *, and reads per-file metadata from pax records", async () => {
    await send(archiveOf({ "a.txt": "one" }));
    const again = await send(archiveOf({ "a.txt": "other", "b.txt": "two" }), { "if-none-match": "*" });
    assert.deepEqual(outcomes(again), [
      ["a.txt", "refused"],
      ["b.txt", "created"],
    ]);
    await send(
      archiveOf({ "c.bin": "x" }, { "DEPOSITO.Deposito-Replicas": "1", "DEPOSITO.Content-Type": "text/x-own" }),
    );
    const { replicas, contentType } = await cluster.record(0, `${folder}c.bin`);
    assert.deepEqual([replicas, contentType], [1, "text/x-own"]);
  });

  test("refuses If-Unmodified-Since on the request and on an entry, and replaces nothing", async () => {
    await send(archiveOf({ "a.txt": "one" }));
    const past = "Sun, 06 Nov 1994 08:49:37 GMT";
    assert.equal((await send(archiveOf({ "a.txt": "two" }), { "if-unmodified-since": past })).status, 400);
    const own = await send(archiveOf({ "a.txt": "two" }, { "DEPOSITO.If-Unmodified-Since": past }));
    assert.deepEqual(outcomes(own), [["a.txt", "refused"]]);
    assert.equal(await bytesOf("a.txt"), "one");
  });

  test("a retry with the same key is idempotent, even after other writes", async () => {
    const archive = archiveOf({ "a.txt": "one", "b.txt": "two" });
    const headers = { "idempotency-key": "a-key" };
    const first = await send(archive, headers);
    await cluster.deposit(0, `${folder}a.txt`, Buffer.from("newer"));
    const second = await send(archive, headers);
    assert.deepEqual(outcomes(first), [
      ["a.txt", "created"],
      ["b.txt", "created"],
    ]);
    assert.deepEqual(outcomes(second), [
      ["a.txt", "refused"], // replaced in the meantime
      ["b.txt", "created"],
    ]);
    assert.equal(await bytesOf("a.txt"), "newer");
  });

  test("applies the file size limit to each file, not to the whole archive", async () => {
    const { http, client } = await startApi({ maxFileBytes: 1000 });
    const { status, text } = await http
      .post("/v1/archive")
      .set({ Authorization: client.basic, "Content-Type": "application/x-tar" })
      .buffer()
      .send(archiveOf({ a: "a".repeat(1000), b: "b".repeat(1001), c: "c" }));
    const reported = text.match(/(?<="outcome":")\w+|file-too-large/g);
    assert.deepEqual([status, reported], [200, ["created", "refused", "file-too-large", "created"]]);
  });

  test("refuses a body that is not a tar archive", async () => {
    const response = await request("/v1/archive", {
      method: "POST",
      body: "x".repeat(600),
      headers: { "content-type": "application/x-tar" },
    });
    assert.deepEqual(
      [response.status, ((await response.json()) as { type: string }).type],
      [400, "/problems/invalid-body"],
    );
    const form = await request("/v1/archive", { method: "POST", body: new FormData() });
    assert.equal(form.status, 415);
  });
});

describe("GET /v1/archive", () => {
  const names = ["plain.txt", "Zoe\u0308/\u{1f600}.txt", `${"long/".repeat(40)}name`, "a", "a b/c"];

  for (const format of ["tar", "zip"])
    test(`returns a folder as ${format}, with names, times, modes and bytes`, {
      skip: format === "tar" ? lacksGnuTar() : lacks("python3"),
    }, async (t) => {
      await send(archiveOf(Object.fromEntries(names.map((name) => [name, name]))));
      const large = someBytes(1_000_000);
      await cluster.deposit(0, `${folder}large.bin`, large);
      const response = await request(`/v1/archive?prefix=${folder}&format=${format}`);
      const local = temporaryFolder(t);
      const archive = Buffer.from(await response.arrayBuffer());
      if (format === "tar") assert.equal(spawnSync("tar", ["-x", "-C", local], { input: archive }).status, 0);
      else {
        writeFileSync(join(local, "a.zip"), archive);
        execFileSync("python3", ["-c", unzip, join(local, "a.zip"), local]);
      }
      for (const name of names) assert.equal(readFileSync(join(local, folder, name), "utf8"), name);
      assert.ok(large.equals(readFileSync(join(local, folder, "large.bin"))));
      const { mode, mtimeMs } = statSync(join(local, folder, "plain.txt"));
      if (format === "tar") assert.deepEqual([mode & 0o777, mtimeMs], [0o640, modifiedMs]);
    });

  test("returns all of the selected files, or 404 if one is missing", { skip: lacks("tar") }, async () => {
    await send(archiveOf({ "a.txt": "one", "b.txt": "two" }));
    const choose = (...chosen: readonly string[]) =>
      request("/v1/archive/selection", {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ names: chosen.map((name) => `${folder}${name}`), folder }),
      });
    const listed = execFileSync("tar", ["-t"], { input: Buffer.from(await (await choose("b.txt")).arrayBuffer()) });
    assert.equal(listed.toString(), "b.txt\n");
    assert.equal((await choose("a.txt", "missing")).status, 404);
  });

  test("a lone surrogate in the folder is replaced in the archive's file name", async () => {
    await send(archiveOf({ "a.txt": "one" }));
    const response = await request("/v1/archive/selection", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ names: [`${folder}a.txt`], folder: "a\ud800b/" }),
    });
    await response.arrayBuffer();
    assert.match(response.headers.get("content-disposition") ?? "", /a%EF%BF%BDb\.tar/);
  });

  for (const format of ["tar", "zip"])
    test(`a ${format} archive has no entry that would be extracted outside the target folder`, async () => {
      for (const [prefix, name] of [
        ["", "/etc/passwd"],
        ["deep", "/file"],
        ["up", "../file"],
        ["up/.", "../file"],
      ] as const) {
        const fullName = `${folder}${prefix}${name}`;
        await cluster.deposit(0, fullName, Buffer.from("x"));
        const response = await request(`/v1/archive/selection?format=${format}`, {
          method: "POST",
          headers: { "content-type": "application/json" },
          body: JSON.stringify({ names: [fullName], folder: `${folder}${prefix}` }),
        });
        const archive = Buffer.from(await response.arrayBuffer());
        assert.ok(archive.includes(format === "zip" ? new ZipNames().take(fullName) : fullName), fullName);
      }
    });

  test("aborts the connection if reading a file fails midway", async () => {
    await cluster.deposit(0, `${folder}1`, Buffer.from("fine"));
    const { record } = await cluster.deposit(0, `${folder}2`, someBytes(3_000_000));
    for (const { node } of record.holders) cluster.readFailureOffsets.set(node, 2_000_000);
    try {
      const response = await request(`/v1/archive?prefix=${folder}`);
      assert.equal(response.status, 200);
      await assert.rejects(response.arrayBuffer());
    } finally {
      cluster.readFailureOffsets.clear();
    }
  });
});

describe("POST /v1/changes", () => {
  const change = async (changes: readonly object[], headers: Record<string, string> = {}) => {
    const own = { "content-type": "application/json", ...headers };
    const response = await request("/v1/changes", { method: "POST", headers: own, body: JSON.stringify({ changes }) });
    return (await response.json()) as {
      results: { name: string; outcome: string; replicas?: number; problem?: { status: number } }[];
    };
  };

  test("refuses more fields than any batch has before it validates them, and counts none inside a string", async () => {
    const unknown = Object.fromEntries(Array.from({ length: 20_000 }, (_, at) => [`field ${at}`, 0]));
    const refusal = await change([{ name: "a\\", remove: true, ...unknown }]);
    assert.partialDeepStrictEqual(refusal, { status: 400, detail: "the JSON body must not exceed 20000 fields" });

    const metadata = { replicas: 1, contentType: "a/b", sourceModifiedAt: "", sourceMode: "" };
    const edit = { ...metadata, description: '":'.repeat(100), name: "b", overwrite: true };
    const fullest = { name: `${folder}a`, ifMatch: "*", ifNoneMatch: "*", edit };
    assert.equal((await change(Array.from({ length: 1000 }, () => fullest))).results.length, 1000);
  });

  test("copies small and large files in a batch, in order, each with its own conditions", async () => {
    const large = "x".repeat(100_000);
    await send(archiveOf({ a: "a", b: "b", large }), { "deposito-replicas": "1" });
    const copy = (from: string, name: string, fields = {}, conditions = {}) => ({
      name: folder + name,
      copy: { from: folder + from, ...fields },
      ...conditions,
    });
    const { results } = await change([
      copy("a", "c", { replicas: 2 }),
      copy("c", "d"),
      copy("large", "e"),
      copy("missing", "f"),
      copy("b", "g", { fromIfMatch: '"other"' }),
      copy("a", "b", {}, { ifNoneMatch: "*" }),
      copy("b", "a"),
    ]);
    assert.deepEqual(
      results.map(({ outcome, replicas, problem }) => `${outcome} ${replicas ?? problem?.status}`),
      ["created 2", "created 2", "created 1", "refused 404", "refused 412", "refused 412", "replaced 1"],
    );
    const contents = ["a", "b", "c", "d", "e"].map(async (name) =>
      (await request(`/v1/files/${folder}${name}`)).text(),
    );
    assert.deepEqual(await Promise.all(contents), ["b", "b", "a", "a", large]);
  });

  test("a retried copy does not read its source again, and does not overwrite a later file", async () => {
    await send(archiveOf({ a: "a", b: "b" }));
    const copies = ["a", "b"].map((name) => ({ name: `${folder}${name}2`, copy: { from: folder + name } }));
    const key = { "idempotency-key": `"${crypto.randomUUID()}"` };
    await change(copies, key);
    await send(archiveOf({ a: "later", b2: "later" }));
    const { results } = await change(copies, key);
    assert.deepEqual(
      results.map(({ outcome, problem }) => problem?.status ?? outcome),
      ["created", 412],
    );
    const contents = ["a2", "b2"].map(async (name) => (await request(`/v1/files/${folder}${name}`)).text());
    assert.deepEqual(await Promise.all(contents), ["a", "later"]);
  });

  test("removes, renames and edits files in a batch, each with its own conditions", async () => {
    await send(archiveOf({ a: "a", b: "b", c: "c", d: "d", e: "e" }), { "deposito-replicas": "1" });
    const { results } = await change([
      { name: `${folder}a`, remove: true },
      { name: `${folder}b`, remove: true, ifMatch: '"other"' },
      { name: `${folder}c`, edit: { replicas: 3 } },
      { name: `${folder}d`, edit: { name: `${folder}new` } },
      { name: `${folder}missing`, remove: true },
    ]);
    assert.deepEqual(
      results.map(({ name, outcome, replicas, problem }) => [
        name.slice(folder.length),
        outcome,
        replicas ?? problem?.status,
      ]),
      [
        ["a", "removed", undefined],
        ["b", "refused", 412],
        ["c", "edited", 3],
        ["new", "edited", 1],
        ["missing", "refused", 404],
      ],
    );
    const { records } = await cluster
      .node(0)
      .service.list({ grant: cluster.grant, prefix: folder, delimiter: undefined, after: undefined, limit: 10 });
    assert.deepEqual(
      records.map(({ name }) => name.slice(folder.length)),
      ["b", "c", "e", "new"],
    );
  });

  test("deposits by digest if the file already has these bytes, and otherwise reports bytes-needed", async () => {
    await send(archiveOf({ a: "a" }));
    const { blob } = await cluster.record(0, `${folder}a`);
    const deposit = { sha256: blob.sha256, size: 1 };
    const { results } = await change([
      { name: `${folder}a`, deposit },
      { name: `${folder}b`, deposit },
      { name: `${folder}a`, deposit: { sha256: blob.sha256, size: 1, description: "the first" } },
    ]);
    assert.deepEqual(
      results.map(({ outcome }) => outcome),
      ["unchanged", "bytes-needed", "replaced"],
    );
  });

  test("a retry with the same key is idempotent", async () => {
    await send(archiveOf({ a: "a" }));
    const headers = { "idempotency-key": "changes" };
    const removal = [{ name: `${folder}a`, remove: true }];
    assert.equal((await change(removal, headers)).results[0]?.outcome, "removed");
    await cluster.deposit(0, `${folder}a`, Buffer.from("newer"));
    assert.equal((await change(removal, headers)).results[0]?.outcome, "removed");
    assert.equal(await bytesOf("a"), "newer");
  });
});

const unzip =
  "import sys, zipfile; archive = zipfile.ZipFile(sys.argv[1]); assert archive.testzip() is None; archive.extractall(sys.argv[2])";

function write(local: string, name: string): void {
  mkdirSync(dirname(join(local, name)), { recursive: true });
  writeFileSync(join(local, name), name);
  utimesSync(join(local, name), modifiedMs / 1000, modifiedMs / 1000);
}

function tar(local: string): Buffer {
  return execFileSync("tar", ["-c", "-C", local, "."]);
}
