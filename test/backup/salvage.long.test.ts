import assert from "node:assert/strict";
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { OperatorClient } from "../../client/index.ts";
import { readBackup } from "../../node/backup/read.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { readMeta } from "../../node/catalog/tables/meta.ts";
import { readServerDirectory } from "../../node/server/directory/server-directory.ts";
import { saveBackup } from "../../node/server/recovery/backup.ts";
import type { SalvageRequest } from "../../node/server/recovery/salvage/salvage.ts";
import { backupSourceOf, salvageServer } from "../../node/server/recovery/server-recovery.ts";
import { streamFile } from "../../node/storage/system/atomic-file.ts";
import { readRemains } from "../../node/storage/system/leveldb-remains.ts";
import { systemDisk } from "../../node/storage/system/system-disk.ts";
import { TestCatalog } from "../catalog/support/fixture.ts";
import { checkCatalog } from "../catalog/support/invariant-checker.ts";
import { jsonLines } from "../cli/support/cli-user.ts";
import { InProcessServer, root, rootVariables } from "../server/in-process-server.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { runDeposito } from "../support/run-deposito.ts";

useCheapKeyDerivation();

const names = Array.from({ length: 120 }, (_, number) => `files/${100 + number}-photo`);
const guest = { id: "guest", secret: "the guest's password" };

/** A stopped server whose rows are in one table of the catalog, and that has no spares, as after an earlier release. */
async function filledServer(t: TestContext): Promise<InProcessServer> {
  const server = await InProcessServer.create(t);
  await server.start({ ...rootVariables(), DEPOSITO_BUCKETS: "files,site:download" });
  await server.client().addKey({ can: "read", keyId: guest.id, secret: guest.secret });
  await Promise.all([...names, "site/page"].map((name) => server.s3("PUT", `/${name}`, { body: name })));
  await server.stop();
  // Erasing merges the tables. With an older table, the log would bring back every row.
  const memory = { writeBufferBytes: 4 << 20, cacheBytes: 1 << 20 };
  const catalog = await systemDisk.openLevelDb(pathsOf(server, "catalog-*")[0]!, memory);
  await catalog.eraseDeleted(t.signal);
  await catalog.close();
  await server.start();
  await server.stop();
  remove(server, "lock/spare-*");
  return server;
}

function pathsOf({ directory }: InProcessServer, pattern: string): string[] {
  return globSync(join(directory, ".deposito/data", pattern)).sort((a, b) => statSync(b).size - statSync(a).size);
}

function remove(server: InProcessServer, pattern: string): void {
  for (const path of pathsOf(server, pattern)) rmSync(path, { recursive: true });
}

function damage(server: InProcessServer, pattern: string, change: (bytes: Buffer) => unknown): void {
  const path = pathsOf(server, pattern)[0]!;
  const bytes = readFileSync(path);
  change(bytes);
  writeFileSync(path, bytes);
}

const table = "catalog-*/*.ldb";
/** An offset in the row of the 61st file. */
const inRow = (bytes: Buffer) => [...bytes.toString("latin1").matchAll(/-photo/g)][60]!.index + 24;
const spoilRow = (bytes: Buffer) => bytes.fill("x", inRow(bytes), inRow(bytes) + 8);

/** Returns the report, after checking the invariants of the result. */
async function salvage(server: InProcessServer, options: Partial<SalvageRequest> = {}): Promise<string> {
  const lines: string[] = [];
  const report = (line: string) => void lines.push(line);
  await salvageServer({ directory: server.directory, logger: silentLogger, report, ...options });
  const catalog = new TestCatalog(undefined, []);
  catalog.rows.clear();
  await readBackup(streamFile(options.out ?? pathsOf(server, "replaced/*/*.backup")[0]!), async (rows) =>
    catalog.write(rows),
  );
  catalog.meta = readMeta(catalog);
  checkCatalog(catalog);
  return lines.join("\n");
}

async function unreadable(server: InProcessServer, key = root): Promise<readonly string[]> {
  const texts = await Promise.all(names.map(async (name) => (await server.s3("GET", `/${name}`, { key })).text()));
  return names.filter((name, number) => texts[number] !== name);
}

async function accessOf(server: InProcessServer): Promise<readonly boolean[]> {
  const signed = await server.s3("HEAD", "/site/page", { key: guest });
  return [signed.ok, (await server.statusOf(`${server.s3Url}/site/page`)) === 200];
}

test("Salvage: a damaged row costs one file, which is named and can be written out; a dry run changes nothing", async (t) => {
  const server = await filledServer(t);
  damage(server, table, spoilRow);
  await assert.rejects(server.start(), /deposito salvage .* --dry-run/);
  const contents = (pattern: string) =>
    new Map(
      pathsOf(server, pattern).flatMap((path) =>
        statSync(path).isFile() && !path.includes("/lock/") ? [[path, readFileSync(path)] as const] : [],
      ),
    );
  const [before, damaged] = [contents("**"), readFileSync(pathsOf(server, table)[0]!)];

  const dryRun = await runDeposito(["salvage", server.directory, "--dry-run"], {});
  assert.deepEqual(contents("**"), before);
  const report = await salvage(server);
  await server.start({});

  const [line = "", name, blobId = ""] = /^lost: "(.*)", client .*, blob (.*)$/m.exec(report) ?? [];
  assert.ok(dryRun.code === 8 && dryRun.stdout.includes(line), dryRun.stderr);
  assert.match(report, /^files and versions listed as lost: 1\. .*--blobs-to FOLDER/m);
  assert.doesNotMatch(report, /encrypted/);
  assert.deepEqual(await unreadable(server), [name]);
  assert.deepEqual(await accessOf(server), [true, true]);
  assert.deepEqual(readFileSync(pathsOf(server, `replaced/*/${table}`)[0]!), damaged);
  await assert.rejects(salvage(server), { code: "data-directory-in-use" });
  await server.stop();
  await assert.rejects(salvage(server), /needs no salvage/);
  assert.match(await salvage(server, { blobsTo: server.folder }), /has the 1 blob /);
  assert.equal(readFileSync(join(server.folder, blobId), "utf8"), name);
});

test("Salvage: a node of a configuration file names a command that works as it is printed", async (t) => {
  const server = await filledServer(t);
  damage(server, table, spoilRow);
  const { layout, manifest, lastStart } = readServerDirectory(server.directory);
  const config = join(server.folder, "cluster.json");
  const node = { id: "n1", dataDir: layout.data, api: lastStart.api, peer: lastStart.s3 };
  writeFileSync(config, JSON.stringify({ cluster: manifest.cluster, nodes: [node] }));
  const target = ["--config", config, "--node", "n1", "--secrets", layout.secrets];

  const start = await runDeposito(["serve", ...target], {});
  assert.ok(start.stderr.includes(`deposito salvage ${target.map(shellQuote).join(" ")} --dry-run`), start.stderr);
  const { code, stdout, stderr } = await runDeposito(["salvage", ...target, "--json"], {});

  assert.equal(code, 8, stderr);
  assert.partialDeepStrictEqual(JSON.parse(stdout), { isInstalled: true, hasLoss: true, lost: 1 });
  await server.start({});
  const named = jsonLines(stderr).flatMap(({ finding, name }) => (finding === "lost" ? [name] : []));
  assert.deepEqual(await unreadable(server), named);
});

test("Salvage: a copy of a running server names commands that keep its keys", async (t) => {
  const server = await filledServer(t);
  const copy = join(server.folder, "copy");
  cpSync(server.directory, copy, { recursive: true });
  await server.start();
  await server.s3("PUT", "/files/late", { body: "late" });
  await server.stop();
  // The copying program reaches the hard state last.
  cpSync(pathsOf(server, "hard-state")[0]!, join(copy, ".deposito/data/hard-state"));
  rmSync(server.directory, { recursive: true });
  cpSync(copy, server.directory, { recursive: true });

  const refusal = await server.start().then(() => "it started", String);
  const [, ...commands] =
    /deposito (backup .*) && deposito (restore .* --replace)/.exec(refusal) ?? assert.fail(refusal);
  for (const command of commands) {
    const words = command.split(" ").map((word) => (word.endsWith(".backup") ? join(server.folder, word) : word));
    const { code, stderr } = await runDeposito(words, {});
    assert.equal(code, 0, stderr);
  }
  await server.start({});

  assert.deepEqual(await accessOf(server), [true, true]);
  assert.deepEqual(await unreadable(server), []);
});

test("Salvage: nothing is lost to a flipped bit, to a lost index or manifest, or to what the other copy has", async (t) => {
  const server = await filledServer(t);
  const [copy, spare, out] = [join(server.folder, "copy"), join(server.folder, "spare"), join(server.folder, "out")];
  await saveBackup({ ...backupSourceOf(server.directory, {}, true), out: spare, offline: true, logger: silentLogger });
  await server.start();
  for (const name of names.slice(0, 5)) await server.s3("PUT", `/${name}-later`, { body: name });
  await server.stop();
  remove(server, "lock/spare-*");
  cpSync(server.directory, copy, { recursive: true });
  const entries = (await Array.fromAsync(readRemains(pathsOf(server, "log-*")[0]!, () => true)))
    .flatMap(({ changes }) => changes.flatMap(({ value }) => (value === undefined ? [] : [value])))
    .flatMap((value) => [Buffer.of(0, 0, value.length >> 8, value.length), value]);
  const faults: Readonly<Record<string, () => void>> = {
    bit: () => damage(server, table, (bytes) => (bytes[inRow(bytes)]! ^= 4)),
    index: () => truncateSync(pathsOf(server, table)[0]!, statSync(pathsOf(server, table)[0]!).size - 100),
    manifest: () => damage(server, "catalog-*/MANIFEST-*", (bytes) => bytes.fill(0)),
    "write-ahead log": () => damage(server, "catalog-*/*.log", (bytes) => bytes.fill(0, 0, 40)),
    "both write-ahead logs, and the start of the log's spare": () => {
      for (const kind of ["catalog", "log"])
        damage(server, `${kind}-*/*.log`, (bytes) => bytes.fill(0, 100, bytes.length - 20));
      writeFileSync(join(pathsOf(server, "lock")[0]!, "spare-log"), Buffer.concat([Buffer.alloc(99), ...entries]));
    },
    "row, spare and log": () => {
      damage(server, table, spoilRow);
      writeFileSync(join(pathsOf(server, "lock")[0]!, "spare-catalog"), readFileSync(spare).subarray(0, -4));
      remove(server, "log-*/*");
    },
  };
  for (const [name, inject] of Object.entries(faults)) {
    inject();
    assert.match(await salvage(server, { out }), /^damaged: .*nothing is lost.*\n126 files/s, name);
    rmSync(server.directory, { recursive: true });
    cpSync(copy, server.directory, { recursive: true });
  }
});

test("Salvage: without the rows of members, clients and keys, only the root variables give access", async (t) => {
  const server = await filledServer(t);
  damage(server, table, (bytes) => bytes.fill(0, 0, bytes.indexOf("-photo")));

  const report = await salvage(server);
  await server.start();

  assert.match(report, /encrypted files become unreadable.*deposito restore.*access is closed/s);
  assert.deepEqual(await accessOf(server), [false, false]);
  const lost = await unreadable(server);
  assert.ok(lost.length < 40 && lost.every((name) => report.includes(`lost: "${name}"`)), report);
});

test("Salvage: a key whose revocation both the log and the catalog have lost stays revoked", async (t) => {
  const server = await filledServer(t);
  await server.start();
  await server.client().removeKey(guest.id);
  await server.stop();
  remove(server, "lock/spare-*");
  for (const path of pathsOf(server, "{catalog,log}-*/*.log")) truncateSync(path);

  const report = await salvage(server);
  await server.start({});
  assert.equal((await server.s3("HEAD", "/site/page")).status, 403);
  await server.stop();
  await server.start();

  assert.match(report, /lost: \d+ log entr(?:y|ies).*may have returned.*access is closed/s);
  assert.deepEqual(await accessOf(server), [false, false]);
  assert.deepEqual(await unreadable(server), []);
  const user = { id: "reader", secret: "the reader's password" };
  await server.client().addUser({ name: user.id, password: user.secret, policies: ["readwrite"] });
  assert.equal((await server.s3("HEAD", "/site/page", { key: user })).status, 403);
});

test("Salvage: without a hard state, a log that looks whole may lack its end, so access is closed", async (t) => {
  const server = await filledServer(t);
  await server.start();
  await server.client().removeKey(guest.id);
  await server.stop();
  remove(server, "lock/spare-*");
  for (const path of pathsOf(server, "{hard-state,{catalog,log}-*/*.log}")) truncateSync(path);

  assert.match(await salvage(server), /may have returned.*access is closed/s);
  await server.start();

  assert.deepEqual(await accessOf(server), [false, false]);
  assert.deepEqual(await unreadable(server), []);
});

test("Salvage: the older tables replace a damaged one, but only with all later log entries", async (t) => {
  const server = await InProcessServer.create(t);
  for (const batch of [[], names, []]) {
    await server.start({ ...rootVariables(), DEPOSITO_BUCKETS: "files" });
    await Promise.all(batch.map((name) => server.s3("PUT", `/${name}`, { body: name })));
    await server.stop();
  }
  remove(server, "lock/spare-*");
  damage(server, table, (bytes) => bytes.fill(0, 0, 4096));

  assert.match(await salvage(server, { out: join(server.folder, "out") }), /nothing is lost.*\n120 files/);
  remove(server, "log-*/*");
  assert.match(await salvage(server), /^lost: "files.*^\d{2,} files/ms);
});

test("Salvage: a repetition before the first start installs nothing, and does not deny the loss", async (t) => {
  const server = await filledServer(t);
  damage(server, table, spoilRow);
  await salvage(server);

  await assert.rejects(salvage(server), /needs no salvage/);
  await assert.rejects(salvage(server, { dryRun: true }), /with --out FILE instead of --dry-run/);
  assert.doesNotMatch(await salvage(server, { blobsTo: server.folder }), /nothing is lost/);
  assert.equal(pathsOf(server, "replaced/*").length, 1);
});

test("Salvage: the damaged hard state is kept as it was", async (t) => {
  const server = await filledServer(t);
  damage(server, table, spoilRow);
  damage(server, "hard-state", (bytes) => bytes.fill("x", 0, 8));
  const damaged = readFileSync(pathsOf(server, "hard-state")[0]!);

  await salvage(server);

  assert.ok(readFileSync(pathsOf(server, "replaced/*/hard-state")[0]!).equals(damaged));
});

test("Salvage: without a usable TMPDIR, rows are sorted in the data directory, and leftovers are removed", async (t) => {
  const server = await filledServer(t);
  damage(server, table, (bytes) => (bytes[inRow(bytes)]! ^= 4));
  mkdirSync(join(pathsOf(server, "lock")[0]!, "salvage/report.txt"), { recursive: true });

  const { code, stderr } = await runDeposito(["salvage", server.directory], { TMPDIR: "/dev/null/missing" });

  assert.equal(code, 0, stderr);
  assert.deepEqual(pathsOf(server, "lock/salvage*"), []);
});

test("Salvage: a node that has a peer is refused, unless only a backup is asked for", async (t) => {
  const [first, second] = [await InProcessServer.create(t), await InProcessServer.create(t)];
  await first.start();
  const adminToken = readServerDirectory(first.directory).secrets["DEPOSITO_ADMIN_TOKEN"] ?? "";
  const { token } = await new OperatorClient({ endpoints: [first.apiUrl], adminToken }).invite();
  await second.start({}, { join: token, machine: "second" });
  for (const server of [second, first]) await server.stop();
  remove(first, "{lock/spare-*,catalog-*/CURRENT}");

  await assert.rejects(salvage(first), /n1 can get its metadata from n2/);
  await assert.rejects(salvage(first, { dryRun: true }), /with --out FILE instead of --dry-run/);
  assert.match(await salvage(first, { out: join(first.folder, "out") }), /nothing is lost/);
});
