import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { closeSync, openSync, readdirSync, readFileSync, statSync, writeFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { describe, test as plainTest, type TestContext } from "node:test";
import { constants, gzipSync, zstdCompressSync } from "node:zlib";
import { DepositoClient } from "../../../client/index.ts";
import { blockBytes, checksumOf, fields, paddingOf } from "../../../client/tar/format.ts";
import { tarEnd, tarHead } from "../../../client/tar/write.ts";
import { HttpClient } from "../../api/s3/support/http-client.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { temporaryFolder } from "../../support/serve.ts";

const folder = "folder/";
let cluster: InProcessCluster;
let client: DepositoClient;
let endpoint = "";

/** A test with its own cluster. */
function test(title: string, run: (t: TestContext) => Promise<void>): void {
  void plainTest(title, async (t) => {
    cluster = await InProcessCluster.start({ nodes: 2 }, t);
    endpoint = `http://127.0.0.1:${(await HttpClient.open(cluster, 0)).port}`;
    client = clientBy(fetch);
    await run(t);
  });
}

function clientBy(customFetch: typeof fetch): DepositoClient {
  return new DepositoClient({
    endpoints: [endpoint],
    clientId: cluster.client,
    secret: cluster.secret,
    fetch: customFetch,
  });
}

type Fields = Readonly<Record<string, string>>;

async function send(body: Uint8Array | ReadableStream, headers: Fields = {}) {
  const authorization = `Basic ${btoa(`${cluster.client}:${cluster.secret}`)}`;
  const init = {
    method: "POST",
    body,
    duplex: "half",
    headers: { authorization, "content-type": "application/x-tar", ...headers },
  };
  const response = await fetch(`${endpoint}/v1/archive?prefix=${folder}`, init as RequestInit);
  const text = await response.text();
  return { status: response.status, text, outcomes: text.match(/(?<="outcome":")\w+/g) ?? [] };
}

function entry(name: string, content: string | Buffer, records: Fields = {}): Buffer {
  const bytes = Buffer.from(content as string);
  const head = tarHead({
    name,
    sizeBytes: bytes.length,
    modifiedMs: 0,
    mode: 0o644,
    records: new Map(Object.entries(records)),
  });
  return Buffer.concat([head, bytes, Buffer.alloc(paddingOf(bytes.length))]);
}

function globalHeader(records: Fields): Buffer {
  const head = entry("a", "", records).subarray(0, -blockBytes);
  head.write("g", fields.type);
  head.write(checksumOf(head).toString(8).padStart(6, "0"), fields.checksum[0]);
  return head;
}

const archiveOf = (...entries: readonly Buffer[]) => Buffer.concat([...entries, tarEnd]);
const digestOf = (bytes: Buffer) => ({ "content-digest": `sha-256=:${hash("sha256", bytes, "base64")}:` });
const stored = (name: string) => cluster.retrieve(0, `${folder}${name}`);
const lacks = (program: string) => spawnSync(program, ["--help"]).error !== undefined;

async function download(format: "tar" | "zip"): Promise<Buffer> {
  return Buffer.from(await new Response(await client.archive({ prefix: folder, format })).arrayBuffer());
}

describe("Digests of archives", () => {
  test("a body that does not match its Content-Digest replaces no file", async () => {
    await client.put(`${folder}order`, "good");
    const archiveWith = (text: string) => archiveOf(entry("order", text), entry("behind", Buffer.alloc(3_000_000)));
    const digest = digestOf(archiveWith("pay 1000"));
    assert.equal((await send(archiveWith("pay 9000"), digest)).status, 422);
    assert.equal(String(await stored("order")), "good");
    assert.deepEqual((await send(archiveWith("pay 1000"), digest)).outcomes, ["replaced", "created"]);
  });

  test("a body that is too long to verify first is refused, with or without a length", async () => {
    const archive = archiveOf(entry("first", "x"), entry("large", Buffer.alloc(9 << 20)));
    for (const body of [archive, new Blob([archive]).stream()]) {
      const { status, text } = await send(body, digestOf(archive));
      assert.deepEqual([status, /up to 8 MiB.*DEPOSITO\.sha256/.test(text)], [400, true]);
    }
    await assert.rejects(stored("first"), { code: "file-not-found" });
  });

  test("an entry of any size that does not match its DEPOSITO.sha256 is refused, and only that one", async () => {
    for (const bytes of [someBytes(10), someBytes(200_000)]) {
      const [right, wrong] = [bytes, "other"].map((each) => ({ "DEPOSITO.sha256": hash("sha256", each) }));
      const { outcomes, text } = await send(
        archiveOf(entry("bad", bytes, wrong), entry(`${bytes.length}`, bytes, right)),
      );
      assert.deepEqual([outcomes, text.includes("digest-mismatch")], [["refused", "created"], true]);
    }
  });

  test("a file with an unknown or malformed DEPOSITO record is refused", async () => {
    const entries = [entry("a", "x", { "DEPOSITO.Content-MD5": "x" }), entry("b", "x", { "DEPOSITO.sha256": "x" })];
    assert.deepEqual((await send(archiveOf(...entries))).outcomes, ["refused", "refused"]);
  });
});

describe("Library batches with one byte changed in transit", () => {
  const swap = (bytes: Buffer, from: string, to: string) => {
    if (bytes.includes(from)) bytes.write(to, bytes.indexOf(from));
    return new Uint8Array(bytes);
  };

  function damaging(way: "up" | "down", ...swaps: readonly (readonly [string, string])[]): DepositoClient {
    const damaged = (bytes: Buffer) => swaps.map(([from, to]) => swap(bytes, from, to)).at(-1);
    const customFetch: typeof fetch = async (url, init) => {
      if (init?.method !== "POST") return await fetch(url, init);
      if (way === "up") return await fetch(url, { ...init, body: damaged(Buffer.from(init.body as string)) ?? null });
      const response = await fetch(url, init);
      return new Response(damaged(Buffer.from(await response.arrayBuffer())), response);
    };
    return clientBy(customFetch);
  }

  const put = (by: DepositoClient) => by.batch().put(`${folder}é1`, "pay 1000", { description: "signed" });

  for (const [what, from, to] of [
    ["bytes", "pay 1000", "pay 9000"],
    ["name", "é1", "é3"],
    ["metadata", "signed", "singed"],
    ["keyword", "DEPOSITO.Deposito-D", "EEPOSITO.Deposito-D"],
  ] as const)
    test(`a file with damaged ${what} is not stored`, async () => {
      await assert.rejects(put(damaging("up", [from, to])), /damaged|sha-256/);
      assert.deepEqual(await Array.fromAsync(client.list({ prefix: folder })), []);
    });

  test("corruption is reported even if the node ignores the digests", async () => {
    const unknown = ["DEPOSITO.sha256", "DEPOSITO.records"].map((text) => [text, "X"] as const);
    await assert.rejects(put(damaging("up", ...unknown, ["pay 1000", "pay 9000"])), { name: "DigestMismatch" });
    await assert.rejects(put(damaging("up", ...unknown, ["é1", "é3"])), /name .* was corrupted/);
  });

  test("a removal with a damaged name removes no other file", async () => {
    await client.put(`${folder}file3`, "stays");
    await assert.rejects(damaging("up", ["file1", "file3"]).batch().remove(`${folder}file1`));
    assert.equal(String(await stored("file3")), "stays");
  });

  test("a retrieved file does not get the bytes of another one", async () => {
    const records = [await client.put(`${folder}é1`, "one"), await client.put(`${folder}é3`, "three")];
    const files = await Array.fromAsync(damaging("down", ["é3", "é1"]).getMany(records));
    assert.deepEqual(
      files.map((file) => "bytes" in file && Buffer.from(file.bytes).toString()),
      ["one", "three"],
    );
  });
});

describe("Large library uploads with one byte changed in transit", () => {
  const bytes = Buffer.alloc(400_000, "large");
  const damaging: typeof fetch = async (url, init) => {
    if (init?.method !== "PUT" && init?.method !== "PATCH") return await fetch(url, init);
    const body = new Uint8Array(await new Response(init.body).arrayBuffer());
    return await fetch(url, { ...init, body: body.fill(0, 1000, 1001) });
  };
  const sources = {
    "a Blob": [new Blob([bytes]), {}],
    "a function with sha256": [() => new Blob([bytes]).stream(), { size: bytes.length, sha256: hash("sha256", bytes) }],
  } as const;

  for (const [what, [source, options]] of Object.entries(sources))
    for (const resumable of [false, true])
      test(`${what} replaces no file, ${resumable ? "in a resumable upload" : "in one request"}`, async () => {
        await client.put(`${folder}file`, "good");
        await assert.rejects(clientBy(damaging).put(`${folder}file`, source, { ...options, resumable }), {
          slug: "digest-mismatch",
        });
        assert.equal(String(await stored("file")), "good");
      });
});

describe("Limits of archives", () => {
  test("a read-only key is refused before the archive is parsed", async () => {
    const { keyId, secret } = await client.addKey({ can: "read" });
    const { status } = await send(Buffer.from("not tar"), { authorization: `Basic ${btoa(`${keyId}:${secret}`)}` });
    assert.equal(status, 403);
  });

  test("global records that each entry would inherit are limited in number and size", async () => {
    const many = (prefix: string) =>
      Object.fromEntries(Array.from({ length: 5000 }, (_, at) => [`${prefix}${at}`, "v"]));
    for (const records of [many("DEPOSITO."), { path: "a".repeat(20_000) }])
      assert.match((await send(archiveOf(globalHeader(records), entry("a", "x")))).text, /exceed 16 KiB or 64/);
    const counted = globalHeader({ ...many("SCHILY.xattr."), "DEPOSITO.Deposito-Replicas": "1" });
    assert.deepEqual((await send(archiveOf(counted, entry("a", "x")))).outcomes, ["created"]);
    assert.equal((await cluster.record(0, `${folder}a`)).replicas, 1);
  });

  test("a zstd stream may neither need a large window nor expand without limit", async () => {
    const params = { [constants.ZSTD_c_windowLog]: 27 };
    const wide = zstdCompressSync(archiveOf(entry("a", Buffer.alloc(9 << 20))), { params });
    assert.match((await send(wide)).text, /window is larger than 8 MiB/);
    const bomb = zstdCompressSync(archiveOf(entry("../refused", Buffer.alloc(80 << 20))));
    assert.match((await send(bomb)).text, /expands to more than 1100 times/);
  });
});

describe("Archives created by other programs", () => {
  for (const [name, compress] of Object.entries({ gzip: gzipSync, zstd: zstdCompressSync })) {
    test(`${name} is decompressed regardless of the headers`, async () => {
      const large = someBytes(700_000);
      const body = compress(
        archiveOf(entry("small", "x"), entry("large", large), entry("zeros", Buffer.alloc(1 << 20))),
      );
      for (const headers of [
        {},
        { "content-type": `application/${name}` },
        { "content-encoding": name },
        digestOf(body),
      ])
        assert.match((await send(body, headers)).text, /"files":3,"refused":0}/);
      assert.ok(large.equals(await stored("large")));
    });

    test(`${name} that is truncated, or followed by another archive, is refused`, async () => {
      const plain = archiveOf(entry("large", someBytes(700_000)));
      const body = compress(plain);
      for (const broken of [
        body.subarray(0, body.length >> 1),
        Buffer.concat([body, plain]),
        Buffer.concat([body, body]),
      ])
        assert.equal((await send(broken)).status, 400);
    });
  }

  test("the error names an unsupported format, even if the body is shorter than a tar header", async () => {
    const signatures = {
      bzip2: "425a6839",
      xz: "fd377a585a00",
      lz4: "04224d18",
      zip: "504b0304",
      "7z": "377abcaf271c",
    };
    for (const [format, hex] of Object.entries(signatures))
      for (const sizeBytes of [100, 2000]) {
        const { text } = await send(Buffer.concat([Buffer.from(hex, "hex"), Buffer.alloc(sizeBytes, 1)]));
        assert.match(text, new RegExp(`this is ${format} data: send a tar archive`));
      }
    assert.deepEqual((await send(archiveOf(entry("BZh9", "a name, not a signature")))).outcomes, ["created"]);
  });

  for (const format of ["gnu", "pax"])
    test(`a sparse file of 40 parts in ${format} format is refused by name, and the next file is stored`, async (t) => {
      const local = temporaryFolder(t);
      const disk = openSync(join(local, "disk.img"), "w");
      for (let part = 0; part < 40; part++) writeSync(disk, "data", part << 17);
      closeSync(disk);
      writeFileSync(join(local, "next"), "x");
      const { outcomes, text } = await send(
        execFileSync("tar", ["-cS", `--format=${format}`, "-C", local, "disk.img", "next"]),
      );
      assert.deepEqual([outcomes, text.includes(`"${folder}disk.img"`)], [["refused", "created"], true]);
    });
});

describe("Archives read by other programs", () => {
  for (const [format, program, unpack] of [
    ["tar", "tar", "-xpf"],
    ["zip", "unzip", "-K"],
  ] as const)
    test(`${program} unpacks folder markers as folders, and no setuid bit`, async (t) => {
      if (lacks(program)) return t.skip(`NOT RUN: there is no ${program} here`);
      await client.put(`${folder}empty/`, "");
      await client.put(`${folder}private/`, "", { sourceMode: "0600" });
      await client.put(`${folder}tool`, "x", { sourceMode: "7755" });
      const inner = entry(`${folder}smuggled`, "x");
      await client.put(`${folder}full/`, inner);
      const cwd = temporaryFolder(t);
      writeFileSync(join(cwd, "archive"), await download(format));
      execFileSync(program, [unpack, "archive"], { cwd });
      const modes = readdirSync(join(cwd, folder))
        .sort()
        .map((name) => [name, statSync(join(cwd, folder, name)).mode.toString(8)]);
      assert.deepEqual(Object.fromEntries(modes), {
        empty: "40755",
        "full%2F": "100644",
        private: "40700",
        tool: "100755",
      });
      assert.ok(inner.equals(readFileSync(join(cwd, folder, "full%2F"))));
    });

  test("no name in a zip escapes its folder on Windows", async () => {
    const names = ["..\\..\\up", "C:/absolute", ".. /up", "12:30 .. fine"];
    for (const name of names) await client.put(`${folder}${name}`, "x");
    const stream = await client.archive({ names: names.map((name) => `${folder}${name}`), folder, format: "zip" });
    const input = Buffer.from(await new Response(stream).arrayBuffer());
    const list =
      "import io, sys, zipfile; print(*zipfile.ZipFile(io.BytesIO(sys.stdin.buffer.read())).namelist(), sep='|')";
    assert.equal(
      String(execFileSync("python3", ["-c", list], { input })),
      "..%5C..%5Cup|C%3A/absolute|..%20/up|12%3A30 .. fine\n",
    );
  });
});
