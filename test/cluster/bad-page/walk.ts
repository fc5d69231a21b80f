/** Damages each file of a real server's metadata in turn, and compares all that the server then returns. */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import {
  globSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { ServerProcess } from "../../support/server-process.ts";

export const states = ["stopped", "killed", "running"] as const;
type Damage = "bit" | "page" | "truncation";

const variables = { DEPOSITO_ROOT_USER: "admin", DEPOSITO_ROOT_PASSWORD: "admin-password" };
const root = "admin:admin-password";
/** Every other file counts as metadata, so a new kind of file is covered without a change here. */
const notMetadata = /\/data\/(blobs|segments)\/|\/ballast-|\/LOG(\.old)?$/;

export class Store {
  readonly server: ServerProcess;
  readonly directory: string;
  files = new Map<string, Buffer>();
  #revoked: string[] = [];

  constructor(server: ServerProcess, directory: string) {
    this.server = server;
    this.directory = directory;
  }

  static async create(t: TestContext) {
    const server = await ServerProcess.create(t);
    const folder = mkdtempSync(join(tmpdir(), "deposito-bad-page-"));
    t.after(() => rmSync(folder, { recursive: true, force: true }));
    return { server, folder, store: new Store(server, join(folder, "store")) };
  }

  async problems() {
    return JSON.stringify(JSON.parse(String(await this.#ask("GET", "cluster"))).problems);
  }

  start(...flags: string[]) {
    return this.server.start([this.directory, ...flags], { variables });
  }

  /** @throws a plain error, which `until` retries, if the server is unavailable */
  async #send(method: string, path: string, body?: Buffer<ArrayBuffer> | string, credentials = root) {
    const headers = { authorization: `Basic ${btoa(credentials)}`, "content-type": "application/json" };
    const response = await fetch(`${this.server.apiUrl}/v1/${path}`, { method, headers, body: body ?? null });
    const bytes = Buffer.from(await response.arrayBuffer());
    if (response.status === 503) throw new Error(`${method} ${path}: 503 ${bytes.toString()}`);
    return { status: response.status, bytes };
  }

  async #ask(method: string, path: string, body?: Buffer<ArrayBuffer> | string) {
    const { status, bytes } = await this.#send(method, path, body);
    assert.ok(status < 300, `${method} ${path}: ${status} ${bytes.toString()}`);
    return bytes;
  }

  async put(name: string, sizeBytes = 100) {
    const bytes = randomBytes(sizeBytes);
    await this.#ask("PUT", `files/${name}`, bytes);
    this.files.set(name, bytes);
  }

  /** Ends with a deletion and a revocation, which a lost tail of the log would undo. */
  async change(round: number, count: number) {
    const key = JSON.parse(String(await this.#ask("POST", "keys", JSON.stringify({ can: "read" }))));
    for (let number = 0; number < count; number++) await this.put(`${round}-${number}`);
    await this.put("replaced", 300_000);
    await this.#ask("DELETE", `files/0-${round}`);
    this.files.delete(`0-${round}`);
    const credentials = `${key.keyId}:${key.secret}`;
    assert.equal((await this.#send("GET", "files/replaced", undefined, credentials)).status, 200);
    await this.#ask("DELETE", `keys/${key.keyId}`);
    this.#revoked[round] = credentials;
  }

  async compare() {
    const { records } = JSON.parse(String(await this.#ask("GET", "records?limit=1000")));
    assert.deepEqual(
      records.map(({ name }: { name: string }) => name),
      [...this.files.keys()].sort(),
    );
    const results = await Promise.allSettled([
      ...[...this.files].map(async ([name, bytes]) =>
        assert.ok(bytes.equals(await this.#ask("GET", `files/${name}`)), `${name} has the wrong bytes`),
      ),
      ...this.#revoked.map(async (key) => {
        const { status } = await this.#send("GET", "files/replaced", undefined, key);
        assert.equal(status, 401, `a revoked key got ${status}`);
      }),
    ]);
    const errors = results.filter((result) => result.status === "rejected").map(({ reason }) => reason);
    // An unanswered request must not hide the wrong answer to another.
    if (errors.length > 0) throw errors.find((error) => error instanceof assert.AssertionError) ?? errors[0];
    return true;
  }

  get metadata() {
    const paths = readdirSync(this.directory, { recursive: true, encoding: "utf8" }).map((name) =>
      join(this.directory, name),
    );
    return paths
      .filter((path) => {
        const stats = statSync(path, { throwIfNoEntry: false });
        return stats?.isFile() === true && stats.size > 0 && !notMetadata.test(path) && !/\.(new|partial)$/.test(path);
      })
      .sort();
  }
}

/** In place, and without a new modification time, as a disk does it. */
export function damageFile(path: string, damage: Damage) {
  const { mtimeNs } = statSync(path, { bigint: true });
  const bytes = readFileSync(path);
  const middle = bytes.length >> 1;
  const page = middle - (middle % 4096);
  if (damage === "bit") bytes.writeUInt8(bytes.readUInt8(middle) ^ 4, middle);
  if (damage === "page") bytes.fill(0, page, Math.min(bytes.length, page + 4096));
  if (damage === "truncation") truncateSync(path, Math.min(middle, 300));
  else writeFileSync(path, bytes, { flag: "r+" });
  // Node's own functions round the time, and a start verifies whatever looks new.
  execFileSync("touch", ["-d", `@${String(mtimeNs).replace(/\d{9}$/, ".$&")}`, path]);
}

/** Keeps the exact times. */
function copy(from: string, to: string) {
  for (const name of globSync(".deposito/**/ballast-*", { cwd: from })) rmSync(join(from, name));
  execFileSync("cp", ["-a", from, to]);
}

export async function walk(t: TestContext, state: (typeof states)[number], damage: Damage) {
  const { server, folder, store } = await Store.create(t);
  // The second start moves the first changes into tables.
  for (const round of [0, 1]) {
    await store.start();
    await store.change(round, 20);
    await server.stop(round === 1 && state === "killed" ? "SIGKILL" : "SIGTERM");
  }
  copy(store.directory, join(folder, "intact"));
  const { files } = store;
  const secrets = join(store.directory, ".deposito", "secrets.env");
  const intactSecrets = readFileSync(secrets, "utf8");
  assert.ok(store.metadata.length > 20);

  for (let number = 0; ; number++) {
    await server.stop("SIGKILL");
    rmSync(store.directory, { recursive: true });
    copy(join(folder, "intact"), store.directory);
    store.files = new Map(files);
    if (state === "running") await store.start().then(() => store.change(2, 2));
    const path = store.metadata[number];
    if (path === undefined) return;
    await t.test(path.slice(store.directory.length + 1), async () => {
      damageFile(path, damage);
      if (state === "running") {
        // LevelDB maps its tables into memory, so damage to one can end the process.
        const hasCrashed = () => !server.isRunning && path.endsWith(".ldb");
        await server.until("the running server has everything", () => hasCrashed() || store.compare());
        await server.stop("SIGKILL");
      }
      await store.start();
      await server.until("the server has everything", () => store.compare());
      await server.until("the server takes a write", () => store.put("later").then(() => true));
      assert.equal(readFileSync(secrets, "utf8"), intactSecrets);
    });
  }
}
