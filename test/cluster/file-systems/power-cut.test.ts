/**
 * Cuts the power of a busy server on a real file system: the process dies, and the page cache is lost. A drive's own
 * cache and torn writes are left to the simulated disk.
 */

import assert from "node:assert/strict";
import { hash, randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { request } from "undici";
import { signRequest } from "../../api/s3/support/sign-request.ts";
import { ServerProcess } from "../../support/server-process.ts";
import { mountLoopDisk, privateMounts, whyNotMounted } from "./private-mounts.ts";

const root = { clientId: "admin", secret: "admin-password" };
const variables = {
  MINIO_ROOT_USER: root.clientId,
  MINIO_ROOT_PASSWORD: root.secret,
  DEPOSITO_ENCRYPTION_KEY: `test:${randomBytes(32).toString("base64")}`,
};
const encrypted = { "x-amz-server-side-encryption": "AES256" };

interface Writer {
  readonly name: string;
  readonly sizeBytes: number;
  readonly headers?: Readonly<Record<string, string>>;
}

const partBytes = 5 << 20;
const writers: readonly Writer[] = [
  { name: "small", sizeBytes: 2000 },
  { name: "large", sizeBytes: 400_000 },
  { name: "encrypted", sizeBytes: 400_000, headers: encrypted },
  { name: "multipart", sizeBytes: partBytes + 1000 },
];
const absent = "absent";

/** Creates, replaces and deletes files, and knows what each may hold. */
class Workload {
  readonly #port: number;
  /** For each file, its acknowledged digest, and that of an unanswered request. */
  readonly #allowed = new Map<string, readonly string[]>();
  acknowledged = 0;

  constructor(port: number) {
    this.#port = port;
  }

  async send(method: string, url: string, body: Buffer | string = "", extra: Writer["headers"] = {}) {
    const headers = signRequest({ ...root, method, url, body, headers: extra, port: this.#port, nowMs: Date.now() });
    const response = await request(`http://127.0.0.1:${this.#port}${url}`, { method, headers, body, reset: true });
    const bytes = Buffer.from(await response.body.arrayBuffer());
    const isAbsent = method === "GET" && response.statusCode === 404;
    if (response.statusCode >= 300 && !isAbsent) assert.fail(`${method} ${url}: ${bytes.toString()}`);
    return { bytes, isAbsent, etag: String(response.headers["etag"]) };
  }

  async change({ name, sizeBytes, headers }: Writer, step: number): Promise<void> {
    const url = `/files/${name}-${step % 20}`;
    const bytes = step % 7 === 6 ? undefined : randomBytes(sizeBytes);
    const outcome = bytes === undefined ? absent : hash("sha256", bytes);
    this.#allowed.set(url, [...(this.#allowed.get(url) ?? [absent]), outcome]);
    if (bytes === undefined) await this.send("DELETE", url);
    else if (sizeBytes > partBytes) await this.#putInParts(url, bytes);
    else await this.send("PUT", url, bytes, headers);
    this.#allowed.set(url, [outcome]);
    this.acknowledged += 1;
  }

  async verify(): Promise<void> {
    for (const [url, allowed] of this.#allowed) {
      const { bytes, isAbsent } = await this.send("GET", url);
      const found = isAbsent ? absent : hash("sha256", bytes);
      assert.ok(allowed.includes(found), `${url} is ${found}, but must be ${allowed.join(" or ")}`);
      this.#allowed.set(url, [found]);
    }
  }

  async #putInParts(url: string, bytes: Buffer): Promise<void> {
    const [, id] = /<UploadId>(.+?)</.exec((await this.send("POST", `${url}?uploads=`)).bytes.toString()) ?? [];
    let parts = "";
    for (const [at, part] of [bytes.subarray(0, partBytes), bytes.subarray(partBytes)].entries()) {
      const { etag } = await this.send("PUT", `${url}?partNumber=${at + 1}&uploadId=${id}`, part);
      parts += `<Part><PartNumber>${at + 1}</PartNumber><ETag>${etag}</ETag></Part>`;
    }
    const list = `<CompleteMultipartUpload>${parts}</CompleteMultipartUpload>`;
    assert.match((await this.send("POST", `${url}?uploadId=${id}`, list)).bytes.toString(), /<ETag>/);
  }
}

/** Runs all writers, and kills the server right after an answer to `last`, before a later sync can hide a missing one. */
async function writeUntilKilled(server: ServerProcess, workload: Workload, last: Writer): Promise<void> {
  const answered = new Set<Writer>();
  const cut = new AbortController();
  const write = async (writer: Writer) => {
    for (let step = 0; !cut.signal.aborted; step++) {
      await workload.change(writer, step);
      answered.add(writer);
      if (writer === last && answered.size === writers.length && step >= 2) cut.abort();
    }
    await server.stop("SIGKILL");
  };
  const unlessCut = (error: unknown) => {
    if (!cut.signal.aborted || error instanceof assert.AssertionError) throw error;
  };
  await Promise.all(writers.map((writer) => write(writer).catch(unlessCut)));
}

for (const type of ["ext4", "xfs", "btrfs"]) {
  const skip = await whyNotMounted((mounts) => mountLoopDisk(mounts, type));
  test(`Power cut: on ${type}, the server starts by itself and has every acknowledged change`, { skip }, async (t) => {
    await using mounts = await privateMounts();
    const disk = mountLoopDisk(mounts, type);
    const settings = join(mounts.folder, "settings.json");
    // A small reserve needs no ballast, whose syncs would commit the journal for everyone.
    writeFileSync(settings, JSON.stringify({ limits: { minFreeBytes: 8 << 20 } }));
    const server = await ServerProcess.create(t);
    const start = () =>
      server.start([join(disk.path, "data"), "--config", settings], { variables, through: mounts.enter });
    const workload = new Workload(server.ports.s3);
    await start();
    await workload.send("PUT", "/files");
    let unsyncedLost = 0;
    for (const last of writers) {
      await writeUntilKilled(server, workload, last);
      const unsynced = join(disk.path, `unsynced-${last.name}`);
      mounts.run("sh", "-c", 'echo kept > "$0"', unsynced);
      await disk.losePageCache();
      if (mounts.run("sh", "-c", 'cat "$0" || true', unsynced) !== "kept") unsyncedLost += 1;
      await start();
      await workload.verify();
    }
    assert.ok(unsyncedLost > 0, "no cut lost an unsynced file, so the cuts prove nothing");
    t.diagnostic(`${workload.acknowledged} acknowledged changes, ${writers.length} cuts`);
    assert.equal(await server.stop(), 0);
  });
}
