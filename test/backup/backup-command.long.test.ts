import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import {
  chownSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { createServer, type RequestListener, type ServerResponse } from "node:http";
import { dirname, join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { backup } from "../../cli/node/commands.ts";
import { Output } from "../../cli/output/output.ts";
import { english } from "../../cli/texts/english.ts";
import { type ErrorCode, hasCode } from "../../node/base/errors.ts";
import type { NodeId } from "../../node/base/ids.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { currentLevel } from "../../node/catalog/model/level.ts";
import { DigestAccumulator } from "../../node/catalog/tables/digest.ts";
import { levelKey } from "../../node/catalog/tables/keys.ts";
import { metaWrite } from "../../node/catalog/tables/meta.ts";
import { encodeLevel } from "../../node/catalog/tables/row-codec.ts";
import { isFirstFormat } from "../../node/migrations/format-upgrade.ts";
import { type BackupOptions, saveBackup } from "../../node/server/recovery/backup.ts";
import { restoreNode } from "../../node/server/recovery/restore.ts";
import { decodeSlot, encodeSlot, slotBytes } from "../../node/storage/log/hard-state-slot.ts";
import type { CatalogStore, OpenedStores } from "../../node/storage/types.ts";
import { foundingOf, openNodeDirectory, temporaryFolder } from "../consensus/support/node-disk.ts";
import { levelDbFolder } from "../support/disk-faults.ts";
import { rowsOfFirstFormat } from "../support/first-format.ts";
import { freePorts } from "../support/free-ports.ts";
import { listenOnFreePort } from "../support/listen-on-free-port.ts";
import { bundled } from "../support/node-bundle.ts";
import { until } from "../support/until.ts";
import { backupOf, catalogWith, rowsOf } from "./support.ts";

const fails = (code: ErrorCode, text: RegExp) => (error: unknown) => hasCode(error, code) && text.test(error.message);

/** Starts a mock node whose API is served by `handler`, and returns backup options that point at it. */
async function mockNode(t: TestContext, handler: RequestListener): Promise<BackupOptions> {
  const folder = temporaryFolder(t);
  const server = createServer(handler);
  const api = { host: "127.0.0.1", port: await listenOnFreePort(server) };
  const peer = { host: "127.0.0.1", port: 1 };
  const self = { id: "n1" as NodeId, role: "voter", zone: "a", dataDir: join(folder, "n1"), api, peer } as const;
  return { self, adminToken: "the token", out: join(folder, "a.backup"), offline: false, logger: silentLogger };
}

const filesOf = ({ out }: BackupOptions) => readdirSync(join(out, "..")).filter((name) => name.startsWith("a.backup"));

/** Writes a configuration file for the single node, and returns its path. */
function configOf({ self, out }: BackupOptions): string {
  const path = join(out, "..", "cluster.json");
  const secrets = { secret: "s".repeat(16), adminToken: "t".repeat(16) };
  writeFileSync(path, JSON.stringify({ cluster: "c", ...secrets, nodes: [self] }));
  return path;
}

/** The two slots of a hard-state file. */
function slotsOf(path: string): readonly Buffer[] {
  const bytes = readFileSync(path);
  return [0, 4096].map((at) => bytes.subarray(at, at + slotBytes));
}

/** Re-encodes a slot as the first release wrote it, padded to a full page. */
function slotOfFirstRelease(slot: Buffer): Buffer {
  const { sequence, state } = decodeSlot(slot) ?? assert.fail("a slot is damaged");
  const { refused: _, ...known } = state;
  return Buffer.concat([encodeSlot(sequence, known), Buffer.alloc(4096 - slotBytes)]);
}

describe("saving a backup", () => {
  test("authenticates with the admin token, and saves the complete backup in a file that only its owner can read", async (t) => {
    const bytes = await backupOf(catalogWith(10).catalog);
    const requests: unknown[] = [];
    const options = await mockNode(t, (request, response) => {
      requests.push([request.url, request.headers.authorization]);
      response.end(bytes);
    });
    writeFileSync(options.out, "an older one");
    const { header, sizeBytes } = await saveBackup(options);
    assert.deepEqual(requests, [
      ["/v1/cluster/backup", "Bearer the token"],
      ["/v1/cluster/backup/confirm", "Bearer the token"],
    ]);
    assert.deepEqual([header.applied.index, sizeBytes], [11, bytes.length]);
    assert.ok(readFileSync(options.out).equals(bytes));
    assert.equal(statSync(options.out).mode & 0o077, 0);
    assert.deepEqual(filesOf(options), ["a.backup"]);
  });

  const whole = backupOf(catalogWith(10).catalog);
  const broken: readonly (readonly [string, RequestListener, ErrorCode, RegExp])[] = [
    ["a refusal with a reason", refuse(401, { detail: "not the operators' token" }), "peer-refused", /401: not the op/],
    ["no majority", refuse(503, { detail: "no majority answered" }), "peer-refused", /use --offline/],
    [
      "another program's page",
      (_request, response) => void response.writeHead(404).end("<html>"),
      "peer-refused",
      /404/,
    ],
    [
      "a broken connection",
      (_request, response) => response.write("depo", () => response.destroy()),
      "peer-unreachable",
      /did not complete the request/,
    ],
    [
      "a truncated backup",
      async (_request, response) => void response.end((await whole).subarray(0, -9)),
      "backup-damaged",
      /not complete/,
    ],
    [
      "a response that is not a backup",
      (_request, response) => void response.end("hello"),
      "backup-damaged",
      /not begin/,
    ],
  ];
  for (const [what, handler, code, text] of broken)
    test(`keeps the existing file on failure: ${what}`, async (t) => {
      const options = await mockNode(t, handler);
      writeFileSync(options.out, "an older one");
      await assert.rejects(saveBackup(options), fails(code, text));
      assert.equal(readFileSync(options.out, "utf8"), "an older one");
      assert.deepEqual(filesOf(options), ["a.backup"]);
    });

  test("is unaffected by a concurrent backup to the same file, which the node refuses", async (t) => {
    const bytes = await backupOf(catalogWith(10).catalog);
    const responseStarted = Promise.withResolvers<ServerResponse>();
    let requests = 0;
    const options = await mockNode(t, (request, response) => {
      requests += 1;
      if (requests > 1) return refuse(429, { detail: "a backup is being made already" })(request, response);
      response.write(bytes.subarray(0, 100), () => responseStarted.resolve(response));
    });
    const first = saveBackup(options);
    const response = await responseStarted.promise;
    await assert.rejects(saveBackup(options), fails("peer-refused", /429/));
    response.end(bytes.subarray(100));
    assert.equal((await first).sizeBytes, bytes.length);
    assert.deepEqual(filesOf(options), ["a.backup"]);
  });

  test("leaves no partial file after SIGTERM", async (t) => {
    const responseStarted = Promise.withResolvers<void>();
    const options = await mockNode(t, (_request, response) => response.write("depo", () => responseStarted.resolve()));
    const args = ["--config", configOf(options), "--node", "n1", "--out", options.out];
    const command = spawn(process.execPath, [bundled("main"), "backup", ...args]);
    const exited = once(command, "exit");
    await responseStarted.promise;
    assert.equal(filesOf(options).length, 1);
    command.kill("SIGTERM");
    assert.deepEqual(await exited, [130, null]);
    assert.deepEqual(filesOf(options), []);
  });

  test("succeeds on a network share whose folders cannot be synced", async (t) => {
    const bytes = await backupOf(catalogWith(10).catalog);
    const options = await mockNode(t, (_request, response) => void response.end(bytes));
    await using folder = await open(join(options.out, ".."));
    const handles = Object.getPrototypeOf(folder) as FileHandle;
    const { sync } = handles;
    t.mock.method(handles, "sync", async function (this: FileHandle) {
      if ((await this.stat()).isFile()) return await sync.call(this);
      throw Object.assign(new Error("EINVAL: invalid argument, fsync"), { code: "EINVAL", syscall: "fsync" });
    });
    assert.equal((await saveBackup(options)).sizeBytes, bytes.length);
  });

  test("suggests --offline if the node is not running", async (t) => {
    const options = await mockNode(t, () => undefined);
    const [port = 0] = await freePorts(1);
    const self = { ...options.self, api: { host: "::1", port } };
    await assert.rejects(saveBackup({ ...options, self }), fails("peer-unreachable", /is not running.*--offline/));
    assert.equal(existsSync(options.out), false);
  });

  test("refuses to replace a pipe or a device", async (t) => {
    const bytes = await backupOf(catalogWith(10).catalog);
    const options = await mockNode(t, (_request, response) => void response.end(bytes));
    execFileSync("mkfifo", [options.out]);
    await assert.rejects(saveBackup(options), fails("config-invalid", /a\.backup is not a regular file/));
    assert.ok(statSync(options.out).isFIFO());
  });

  test("creates or replaces the target of a symlink, which may be on another disk", async (t) => {
    const bytes = await backupOf(catalogWith(10).catalog);
    const options = await mockNode(t, (_request, response) => void response.end(bytes));
    const disk = join(temporaryFolder(t), "disk");
    const elsewhere = join(disk, "latest");
    symlinkSync(elsewhere, options.out);
    await assert.rejects(saveBackup(options), /ENOENT.*disk/, "the target disk is not mounted");
    mkdirSync(disk);
    await saveBackup(options);
    writeFileSync(elsewhere, "an older one");
    await saveBackup(options);
    assert.ok(lstatSync(options.out).isSymbolicLink() && readFileSync(elsewhere).equals(bytes));
  });

  test("fails if the output path cannot be written", async (t) => {
    const options = await mockNode(t, (_request, response) => void response.end());
    writeFileSync(options.out, "no folder");
    await assert.rejects(saveBackup({ ...options, out: join(options.out, "nowhere", "b") }), { code: "ENOTDIR" });
  });
});

describe("saving a backup from a directory", () => {
  test("fails with a clear error if the directory belongs to no cluster or has lost its catalog", async (t) => {
    const options = { ...(await mockNode(t, () => undefined)), offline: true };
    await assert.rejects(saveBackup(options), fails("data-directory-foreign", /no metadata/));
    await (await openNodeDirectory(options.self.dataDir, foundingOf("n1"), options.self.id)).close();
    assert.equal((await saveBackup(options)).header.applied.index, 1);
    await (await openNodeDirectory(options.self.dataDir, foundingOf("n1"), options.self.id)).close();
    writeFileSync(join(levelDbFolder(options.self.dataDir, "catalog"), "CURRENT"), "");
    await assert.rejects(saveBackup(options), fails("no-catalog", /another node/));
  });

  test("does not migrate a directory of the first release, so that release can still open it", async (t) => {
    const options = { ...(await mockNode(t, () => undefined)), offline: true };
    const { dataDir, id } = options.self;
    const folders = () => readdirSync(dataDir).filter((name) => name.startsWith("catalog-"));
    const openCatalog = async (use: (stores: OpenedStores, catalog: CatalogStore) => Promise<void>) => {
      const directory = await openNodeDirectory(dataDir, foundingOf("n1"), id);
      const stores = await directory.open();
      assert.ok(stores.catalog);
      await use(stores, stores.catalog);
      await directory.close();
    };
    await openCatalog(async (stores, catalog) => {
      const installer = await stores.installCatalog();
      await installer.write(rowsOfFirstFormat(await rowsOf(catalog)));
      await installer.complete();
    });
    const hardState = join(dataDir, "hard-state");
    writeFileSync(hardState, Buffer.concat(slotsOf(hardState).map(slotOfFirstRelease)));
    const foldersBefore = folders();
    assert.equal((await saveBackup(options)).header.applied.index, 1);
    assert.deepEqual(folders(), foldersBefore);
    // That release treats an unknown field as damage.
    for (const slot of slotsOf(hardState)) assert.ok(decodeSlot(slot) !== undefined && !slot.includes("refused"));
    await openCatalog(async (_, catalog) => assert.ok(isFirstFormat(catalog)));
  });

  test("reports both term and index, because a longer log may be the older one", async (t) => {
    const options = await mockNode(t, () => undefined);
    const { self, out } = options;
    await (await openNodeDirectory(self.dataDir, foundingOf("n1"), self.id)).close();
    const config = configOf(options);
    const write = t.mock.method(process.stdout, "write", () => true);
    await backup(
      { config, node: self.id, out, offline: true },
      new Output({ texts: english, isJson: false, isQuiet: false }),
    );
    write.mock.restore();
    assert.match(String(write.mock.calls[0]?.arguments[0]), /up to term 1, entry 1;/);
  });
});

test("Backup and restore: running as root leaves no files in the data directory that the node's user does not own", {
  skip: process.getuid?.() === 0 ? false : "NOT RUN: only root can change file ownership",
}, async (t) => {
  const options = { ...(await mockNode(t, () => undefined)), offline: true };
  const { self, out, logger } = options;
  const [account, group] = [65_534, 65_533];
  await (await openNodeDirectory(self.dataDir, foundingOf("n1"), self.id)).close();
  const all = () => [
    self.dataDir,
    ...readdirSync(self.dataDir, { recursive: true }).map((name) => join(self.dataDir, String(name))),
  ];
  for (const path of all()) chownSync(path, account, group);
  const ownedByOthers = () => all().filter((path) => statSync(path).uid !== account || statSync(path).gid !== group);
  await saveBackup(options);
  assert.deepEqual(ownedByOthers(), []);
  const mistaken = { ...options, self: { ...self, id: "n2" as NodeId } };
  await assert.rejects(saveBackup(mistaken), fails("data-directory-foreign", /belongs to node n1/));
  assert.deepEqual(ownedByOthers(), []);
  const args = ["--config", configOf(options), "--node", "n1", "--out", out];
  const command = spawn(process.execPath, [bundled("main"), "backup", ...args, "--offline"]);
  const exited = once(command, "exit");
  await until("the backup writes", () => filesOf(options).length !== 1 || command.exitCode !== null, { pollMs: 1 });
  command.kill("SIGTERM");
  await exited;
  assert.deepEqual(ownedByOthers(), [], "after SIGTERM during the backup");
  await assert.rejects(
    restoreNode({ self, from: out, replace: false, logger }),
    fails("data-directory-foreign", /Pass --replace/),
  );
  assert.deepEqual(ownedByOthers(), []);
  await restoreNode({ self, from: out, replace: true, logger });
  assert.deepEqual(ownedByOthers(), []);
});

test("Restore: files that root creates on a new machine belong to the owner of the parent directory", {
  skip: process.getuid?.() === 0 ? false : "NOT RUN: only root can change file ownership",
}, async (t) => {
  const options = { ...(await mockNode(t, () => undefined)), offline: true };
  const { self, out, logger } = options;
  await (await openNodeDirectory(self.dataDir, foundingOf("n1"), self.id)).close();
  await saveBackup(options);
  const folder = join(dirname(out), "new machine");
  mkdirSync(folder);
  chownSync(folder, 65_534, 65_533);
  const dataDir = join(folder, "deposito", "n1");
  await restoreNode({ self: { ...self, dataDir }, from: out, replace: false, logger });
  const made = readdirSync(folder, { recursive: true }).map((name) => join(folder, String(name)));
  assert.ok(made.length > 4);
  for (const { uid, gid } of made.map((path) => statSync(path))) assert.deepEqual([uid, gid], [65_534, 65_533]);
});

/** Returns a signal that aborts on the n-th call of `throwIfAborted`. */
function abortOnCheck(n: number): AbortSignal {
  const stop = new AbortController();
  let left = n;
  const throwIfAborted = () => {
    left -= 1;
    if (left <= 0) stop.abort();
    AbortSignal.prototype.throwIfAborted.call(stop.signal);
  };
  return Object.assign(stop.signal, { throwIfAborted });
}

test("Backup and restore: an abort at any point leaves the data directory unchanged", async (t) => {
  const options = { ...(await mockNode(t, () => undefined)), offline: true };
  const { self, out, logger } = options;
  await (await openNodeDirectory(self.dataDir, foundingOf("n1"), self.id)).close();
  const listDataDir = () => readdirSync(self.dataDir).sort();
  const before = listDataDir();
  const commands: readonly ((stop: AbortSignal) => Promise<unknown>)[] = [
    (stop) => saveBackup({ ...options, stop }),
    (stop) => restoreNode({ self, from: out, replace: true, logger, stop }),
  ];
  for (const command of commands) {
    let abortPoint = 1;
    for (; ; abortPoint += 1) {
      const files = filesOf(options);
      const stop = abortOnCheck(abortPoint);
      const isDone = await command(stop).then(
        () => true,
        (error: unknown) => assert.equal(error, stop.reason),
      );
      if (isDone) break;
      assert.deepEqual([listDataDir(), filesOf(options)], [before, files]);
    }
    assert.ok(abortPoint > 3);
  }
});

describe("restoring", () => {
  test("a missing or damaged file changes nothing", async (t) => {
    const { self, out, logger } = await mockNode(t, () => undefined);
    const restore = () => restoreNode({ self, from: out, replace: true, logger });
    await assert.rejects(restore(), fails("config-invalid", /cannot read .*a\.backup/));
    const bytes = await wholeBackup();
    bytes[100] = (bytes[100] ?? 0) ^ 1;
    writeFileSync(out, bytes);
    await assert.rejects(restore(), fails("backup-damaged", /checksum/));
    assert.equal(existsSync(self.dataDir), false);
  });

  test("a backup from a newer release changes nothing", async (t) => {
    const { self, out, logger } = await mockNode(t, () => undefined);
    const { catalog, meta } = catalogWith(10);
    const level = { key: levelKey, value: encodeLevel(currentLevel + 1) };
    const digest = new DigestAccumulator(meta.digest);
    digest.remove(levelKey, catalog.get(levelKey) ?? assert.fail());
    digest.add(levelKey, level.value);
    const known = catalog.get(levelKey);
    catalog.write([level, metaWrite({ ...meta, digest: digest.value })]);
    // This build writes no backup of a level that it does not know, so only the rows show the newer one.
    const get = (key: Uint8Array) => (Buffer.compare(key, levelKey) === 0 ? known : catalog.get(key));
    writeFileSync(out, await backupOf({ get, range: (bounds) => catalog.range(bounds) }));
    const restoring = restoreNode({ self, from: out, replace: true, logger });
    await assert.rejects(restoring, fails("data-directory-foreign", /newer deposito/));
    assert.equal(existsSync(self.dataDir), false);
  });

  test("a file that is replaced by another backup during the restore changes nothing", async (t) => {
    const { self, out, logger } = await mockNode(t, () => undefined);
    const { dataDir } = self;
    writeFileSync(out, await wholeBackup());
    const newer = await backupOf(catalogWith(11).catalog);
    // `dataDir` is accessed after the backup is verified, and before it is read a second time.
    const whileRestoring = {
      ...self,
      get dataDir() {
        writeFileSync(out, newer);
        return dataDir;
      },
    };
    const restoring = restoreNode({ self: whileRestoring, from: out, replace: false, logger });
    await assert.rejects(restoring, fails("backup-damaged", /changed while it was being read/));
    assert.equal(existsSync(join(dataDir, "hard-state")), false);
    assert.equal((await restoreNode({ self, from: out, replace: false, logger })).header.applied.index, 12);
  });

  const wholeBackup = async () => Buffer.from(await backupOf(catalogWith(10).catalog));
});

function refuse(status: number, body: object): RequestListener {
  return (_request, response) => void response.writeHead(status).end(JSON.stringify(body));
}
