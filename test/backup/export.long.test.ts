import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { hash, randomBytes } from "node:crypto";
import {
  cpSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join, relative } from "node:path";
import { type TestContext, test } from "node:test";
import { OperatorClient } from "../../client/index.ts";
import { systemDisk } from "../../node/storage/system/system-disk.ts";
import { InProcessServer, root, rootVariables } from "../server/in-process-server.ts";
import { testEncryptionKey } from "../support/cluster-options.ts";
import { damage } from "../support/disk-faults.ts";
import { lacksLinux } from "../support/needs.ts";
import { runDeposito, runShell } from "../support/run-deposito.ts";
import { temporaryFolder } from "../support/serve.ts";
import { openSmallDisk } from "../support/small-disk.ts";

type Digests = Record<string, string>;

const withKey = { DEPOSITO_ENCRYPTION_KEY: testEncryptionKey };
const unshare = ["--user", "--map-root-user", "--mount"];
const noMounts = spawnSync("unshare", [...unshare, "true"]).status !== 0 && "NOT RUN: needs a mount namespace";
const longAgo = "2001-02-03T04:05:06.789Z";
const photos = Array.from({ length: 60 }, (_, number) => `files/${100 + number}-photo`);

function digestsIn(folder: string): Digests {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map(({ parentPath, name }) => join(parentPath, name));
  return Object.fromEntries(paths.map((path) => [relative(folder, path), hash("sha256", readFileSync(path))]));
}

function only(digests: Digests, keeps: (name: string) => boolean): Digests {
  return Object.fromEntries(Object.entries(digests).filter(([name]) => keeps(name)));
}

function unsavedIn(stderr: string): readonly string[] {
  return (stderr.match(/(?<=^not saved: )[^:]+/gm) ?? []).toSorted();
}

async function exported(
  t: TestContext,
  words: readonly string[],
  variables: Digests = withKey,
  to = temporaryFolder(t),
) {
  const result = await runDeposito(["export", ...words, "--to", to], variables);
  return { ...result, to, files: digestsIn(to), unsaved: unsavedIn(result.stderr) };
}

function operatorOf({ apiUrl }: InProcessServer): OperatorClient {
  return new OperatorClient({ endpoints: [apiUrl], clientId: root.id, secret: root.secret });
}

/** Stores small, large, empty and multipart files, plain and encrypted. */
async function filledServer(t: TestContext) {
  const server = await InProcessServer.create(t);
  await server.start({ ...rootVariables(), ...withKey, DEPOSITO_BUCKETS: "files,secret" });
  const originals: Digests = {};
  const bodyOf = (name: string, sizeBytes: number) => {
    const body = randomBytes(sizeBytes / 2).toString("hex");
    originals[name] = hash("sha256", body);
    return body;
  };
  const put = (name: string, options = {}) => server.client().put(name, bodyOf(name, 1000), options);
  await Promise.all(photos.map((name) => put(name)));
  await put("files/old/script", { sourceModifiedAt: longAgo, sourceMode: "0750" });
  for (const bucket of ["files", "secret"]) {
    const headers = bucket === "secret" ? { "x-amz-server-side-encryption": "AES256" } : {};
    for (const size of [0, 10, 300_000])
      await server.s3("PUT", `/${bucket}/${size}`, { headers, body: bodyOf(`${bucket}/${size}`, size) });
    const created = await server.s3("POST", `/${bucket}/parts?uploads`, { headers });
    const url = `/${bucket}/parts?uploadId=${/<UploadId>([^<]+)/.exec(await created.text())?.[1]}`;
    const whole = bodyOf(`${bucket}/parts`, 6 << 20);
    let list = "";
    for (const [at, body] of [whole.slice(0, 5_300_000), whole.slice(5_300_000)].entries()) {
      const tag = (await server.s3("PUT", `${url}&partNumber=${at + 1}`, { body })).headers.get("etag");
      list += `<Part><PartNumber>${at + 1}</PartNumber><ETag>${tag}</ETag></Part>`;
    }
    await (await server.s3("POST", url, { body: `<CompleteMultipartUpload>${list}</CompleteMultipartUpload>` })).text();
  }
  return { server, originals, put };
}

test("Export: from a backup", async (t) => {
  const store = await InProcessServer.create(t);
  await store.start({ ...rootVariables(), DEPOSITO_BUCKETS: "offsite" });
  const { server, originals, put } = await filledServer(t);
  const { remotes } = operatorOf(server);
  const [address, credentials] = [`${store.s3Url}/offsite`, { accessKeyId: root.id, secretAccessKey: root.secret }];
  await remotes.add({ name: "offsite", address, credentials, backup: true, protect: false, keepBackups: 20 });
  await remotes.completeBackup("offsite");
  const [monday, mondayTime] = [{ ...originals }, new Date().toISOString()];
  const { recoveryKey = "" } = await remotes.set("offsite", { rotateKey: true });
  await server.client().remove("files/old/script");
  delete originals["files/old/script"];
  await put("files/10");
  const { updatedAt } = await server.client().stat("files/10");
  await remotes.completeBackup("offsite");
  await server.stop();
  const reader = await store.client().addKey({ can: "read" });
  const access = {
    AWS_ACCESS_KEY_ID: reader.keyId,
    AWS_SECRET_ACCESS_KEY: reader.secret,
    DEPOSITO_RECOVERY_KEY: recoveryKey,
  };
  const [from, keys] = [["--from-remote", address], { ...access, ...withKey }];

  await t.test("a key that only reads gets every file, and a repeated run saves only what is missing", async () => {
    const { code, stderr, files, to } = await exported(t, from, keys);
    assert.deepEqual([code, stderr, files], [0, "", originals]);
    assert.equal(statSync(join(to, "files/10")).mtime.toISOString(), updatedAt);
    rmSync(join(to, "secret/10"));
    writeFileSync(join(to, "files/10"), "x".repeat(1000));
    const again = await exported(t, from, keys, to);
    assert.deepEqual([again.code, again.unsaved], [1, ["files/10"]]);
    assert.match(again.stdout, /saved 1 file /);
    assert.deepEqual(again.files, { ...originals, "files/10": hash("sha256", "x".repeat(1000)) });
  });

  await t.test("a time and a prefix give that folder as it was, with dates and permissions", async () => {
    const { code, files, to } = await exported(t, [...from, "--as-of", mondayTime, "--prefix", "files/"], access);
    assert.deepEqual([code, files], [0, only(monday, (name) => name.startsWith("files/"))]);
    const { mtime, mode } = statSync(join(to, "files/old/script"));
    assert.deepEqual([mtime.toISOString(), mode & 0o777], [longAgo, 0o750]);
    assert.equal((await exported(t, [...from, "--prefix", "files/old/"], access)).code, 3);
  });

  await t.test("without the encryption key, it saves the plain files and names the others", async () => {
    const { code, files, unsaved, stderr } = await exported(t, from, access);
    assert.deepEqual([code, files, unsaved.length], [1, only(originals, (name) => name.startsWith("files/")), 4]);
    assert.match(stderr, /secret\/10: .*set DEPOSITO_ENCRYPTION_KEY to the key \S+ \(fingerprint/);
  });

  await t.test("a damaged owner object is reported, and costs no file from before the rotation", async () => {
    await store.client().put("offsite/owner", new Uint8Array(200));
    const { code, files, stderr } = await exported(t, from, keys);
    // The backups from before the rotation do not open, so their age is unknown.
    assert.deepEqual([code, files], [1, originals]);
    assert.match(stderr, /"owner" is damaged.*of unknown age/s);
  });

  await t.test("a flipped bit costs one file, of which no part is left", async () => {
    const objects = await Array.fromAsync(store.client().list({ prefix: "offsite/data/" }));
    const { name } = objects.reduce((one, other) => (other.size > one.size ? other : one));
    const bytes = await (await store.client().get(name)).bytes();
    bytes[3 << 20]! ^= 1;
    await store.client().put(name, bytes);
    const { code, files, unsaved } = await exported(t, from, keys);
    assert.deepEqual([code, unsaved.length, files], [1, 1, only(originals, (each) => each !== unsaved[0])]);
  });
});

test("Export: from a server's directory", async (t) => {
  const { server, originals, put } = await filledServer(t);
  const { directory } = server;
  const pathsOf = (pattern: string, folder = directory) => globSync(join(folder, ".deposito/data", pattern)).sort();
  const largest = (pattern: string, folder = directory) =>
    pathsOf(pattern, folder).sort((a, b) => statSync(b).size - statSync(a).size)[0]!;
  const copy = () => {
    const folder = temporaryFolder(t);
    cpSync(directory, folder, { recursive: true, filter: (path) => !path.includes("ballast-") });
    return folder;
  };
  const readOnly = (words: string, variables = {}) =>
    runShell(
      `unshare ${unshare.join(" ")} sh -c 'mount --bind -o ro "$0" "$0" && exec "$@"' "$DIR" "$node" "$main" ${words}`,
      { ...withKey, ...variables, DIR: directory, PATH: process.env["PATH"] ?? "" },
    );
  const withBadPage = async (path: string, offset: number) => {
    const result = await readOnly('export "$DIR" --to "$TO"', {
      TO: join(server.folder, `page-${offset}`),
      NODE_OPTIONS: `--import=${import.meta.resolve("./unreadable-page.ts")}`,
      UNREADABLE_PAGE: `${statSync(path).ino}:${offset}`,
    });
    return { ...result, files: digestsIn(join(server.folder, `page-${offset}`)), unsaved: unsavedIn(result.stderr) };
  };
  const inRow = (path: string) => [...readFileSync(path, "latin1").matchAll(/-photo/g)][30]!.index + 24;

  await t.test("it is refused while the server runs", { skip: lacksLinux("/proc/locks") }, async () => {
    assert.match((await exported(t, [directory])).stderr, /a server is running on /);
  });
  await server.stop();
  const older = copy();
  await server.start({ ...rootVariables(), ...withKey });
  await put("files/later");
  await server.stop();

  await t.test("it changes nothing there, and refuses a target inside, also through a link", async () => {
    const before = digestsIn(directory);
    const { code, stderr, files } = await exported(t, [directory]);
    assert.deepEqual([code, stderr, files], [0, "", originals]);
    symlinkSync(join(directory, ".deposito"), join(server.folder, "link"));
    const inside = await runDeposito(["export", directory, "--to", join(server.folder, "link/new")], {});
    assert.match(inside.stderr, /is inside the source/);
    assert.deepEqual(digestsIn(directory), before);
  });

  await t.test("the commands that refuse a read-only mount name it", { skip: noMounts }, async () => {
    const { s3, api, peer } = server.ports;
    const start = `server --address 127.0.0.1:${s3} --console-address 127.0.0.1:${api} --peer-address 127.0.0.1:${peer}`;
    for (const words of [start, "salvage", 'backup --offline --out "$DIR.backup"'])
      assert.match((await readOnly(`${words} "$DIR"`)).stderr, /deposito export \S+ --to FOLDER/);
  });

  await t.test(
    "on a read-only mount, an unreadable page of the catalog costs nothing",
    { skip: noMounts },
    async () => {
      const table = largest("catalog-*/*.ldb");
      const { code, stdout, stderr, files } = await withBadPage(table, inRow(table));
      assert.deepEqual([code, stderr, files], [0, "", originals]);
      assert.match(stdout, /damaged: .*\.ldb/);
    },
  );

  await t.test("an unreadable page of a segment costs only the files in it", { skip: noMounts }, async () => {
    for (const offset of [0, 20_000]) {
      const { code, files, unsaved } = await withBadPage(pathsOf("segments/0*")[0]!, offset);
      assert.deepEqual([code, files], [1, only(originals, (name) => !unsaved.includes(name))]);
      assert.ok(unsaved.length >= 3 && unsaved.length <= 5, unsaved.join());
    }
  });

  await t.test("a full target ends it, and keeps only whole files", { skip: noMounts }, async (t) => {
    const disk = await openSmallDisk(2);
    t.after(() => disk.close());
    const { code, stderr, files } = await exported(t, [directory], withKey, disk.path);
    assert.match(stderr, /^deposito: ENOSPC/);
    assert.deepEqual([code, files], [1, only(originals, (name) => name in files)]);
  });

  await t.test("of several directories, the newest gives the metadata, and each fills the others' gaps", async () => {
    const newer = copy();
    damage(pathsOf("segments/0*", older)[0]!, 20_000);
    damage(pathsOf("segments/0*", newer)[0]!, 40_000);
    damage(largest("blobs/**", older), 3 << 20);
    const { code, stderr, files } = await exported(t, [older, join(newer, ".deposito/data")]);
    assert.deepEqual([code, stderr, files], [0, "", originals]);
  });

  await t.test("a file whose row is lost with its spare is named", async () => {
    const folder = copy();
    // Erasing merges the tables. With an older table, the log would bring back every row.
    const catalog = await systemDisk.openLevelDb(largest("catalog-*", folder), {
      writeBufferBytes: 4 << 20,
      cacheBytes: 1 << 20,
    });
    await catalog.eraseDeleted(t.signal);
    await catalog.close();
    rmSync(largest("lock/spare-catalog", folder));
    const table = largest("catalog-*/*.ldb", folder);
    damage(table, inRow(table));
    const { code, stderr, files } = await exported(t, [folder]);
    assert.match(stderr, /files\/130-photo of client \S+ is lost/);
    assert.deepEqual([code, files], [1, only(originals, (name) => name !== "files/130-photo")]);
  });
});

test("Export: no name overwrites another or leaves the target, and each client has a folder", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const [one, other] = [await operatorOf(server).addClient(), await operatorOf(server).addClient()];
  const long = "x".repeat(300);
  const client = server.client({ ...one, id: one.clientId });
  for (const name of ["a", "a//b", "a/b", "c//d", "link/out", long]) await client.put(name, name);
  await client.put("empty/", "");
  await server.client({ ...other, id: other.clientId }).put("a/b", "other");
  await server.stop();
  const [to, outside] = [temporaryFolder(t), temporaryFolder(t)];
  const own = (name: string) => `${one.clientId}/${name}`;
  mkdirSync(join(to, one.clientId));
  symlinkSync(outside, join(to, own("link")));

  const { code, files, unsaved } = await exported(t, [server.directory], {}, to);

  assert.deepEqual([code, unsaved], [1, ["a", "a//b", "link/out", long].map(own)]);
  assert.deepEqual(files, {
    [own("a/b")]: hash("sha256", "a/b"),
    [own("c/d")]: hash("sha256", "c//d"),
    [`${other.clientId}/a/b`]: hash("sha256", "other"),
  });
  assert.deepEqual(readdirSync(join(to, own("empty"))), []);
  await runDeposito(
    ["export", server.directory, "--client", one.clientId, "--file", "a", "--to", join(outside, "z")],
    {},
  );
  assert.deepEqual(digestsIn(outside), { z: hash("sha256", "a") });
});
