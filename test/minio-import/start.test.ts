import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { hash, randomUUID } from "node:crypto";
import { once } from "node:events";
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  promises,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { currentLevel, oldestServedLevel } from "../../node/catalog/model/level.ts";
import { dryRun } from "../../node/minio-import/dry-run.ts";
import { openJob } from "../../node/minio-import/job.ts";
import { Progress } from "../../node/minio-import/progress.ts";
import { importMinio } from "../../node/minio-import/run.ts";
import { scanMinio } from "../../node/minio-import/scan.ts";
import { openWaitingPorts } from "../../node/minio-import/waiting-ports.ts";
import { inspectDirectory } from "../../node/server/directory/inspect-directory.ts";
import { findServerDirectory, serverLayout } from "../../node/server/directory/server-directory.ts";
import { resetDirectory, updateManifest, writeServerDirectory } from "../../node/server/directory/write-directory.ts";
import type { ServerFlags } from "../../node/server/flags.ts";
import { restoreServer, type ServerRestoreOptions } from "../../node/server/recovery/server-recovery.ts";
import { InProcessServer, rootVariables } from "../server/in-process-server.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { lacksLinux } from "../support/needs.ts";
import { bucket } from "./settings/system-volume.ts";
import { annaFiles, annaPath, keyVariables, kmsVersion, plaintext, s3Version } from "./support/encrypted-files.ts";
import { FakeVolume } from "./support/fake-volume.ts";

useCheapKeyDerivation();

const encrypted = { internal: { "X-Minio-Internal-Server-Side-Encryption-Sealed-Key": "sealed" } };

/** A server whose directory holds MinIO's `photos/a`, and the empty bucket `empty`. */
async function onMinio(t: TestContext) {
  const server = await InProcessServer.create(t);
  const path = (...names: string[]) => join(server.directory, ...names);
  const volume = new FakeVolume([server.directory]);
  volume.put("photos", "a", [{ body: "first" }]);
  volume.makeBucket("empty");
  for (const folder of ["tmp", "buckets/empty"]) mkdirSync(path(".minio.sys", folder), { recursive: true });
  const printed: string[] = [];
  const print = (lines: readonly string[]) => void printed.push(...lines);
  let minioRuns = 0;
  return {
    server,
    volume,
    path,
    print,
    output: () => printed.splice(0).join("\n"),
    state: async () => (await inspectDirectory(server.directory)).minio,
    /** Leaves the trace of a start of MinIO. */
    runMinio: () => utimesSync(path(".minio.sys/tmp"), 0, ++minioRuns),
    /** As after a crash just before the last step. */
    unfinish: () =>
      updateManifest(server.directory, (manifest) => ({
        ...manifest,
        minioImport: { ...manifest.minioImport!, isFinished: false },
      })),
    read: async (url: string) => (await server.s3("GET", url)).text(),
    import: async (flags: ServerFlags = {}, stop = new AbortController().signal, variables = {}) => {
      await server.stop();
      await importMinio(server.settings({ ...rootVariables(), ...variables }, flags), silentLogger, {
        print,
        stop,
        die: assert.ifError,
      });
    },
  };
}

/** Flips a bit that only MinIO's block hash covers. Returns a function that undoes it. */
function damage(volume: FakeVolume, key: string, headers = {}): () => void {
  volume.put("photos", key, [{ headers, parts: [{ number: 1, body: Buffer.from("in a file") }] }]);
  const [part = ""] = globSync(join(volume.disks[0]!, "photos", key, "*/part.1"));
  const bytes = readFileSync(part);
  writeFileSync(part, Buffer.concat([bytes.subarray(0, -1), Buffer.from("E")]));
  return () => writeFileSync(part, bytes);
}

test("Import: it runs once, so what a client deletes stays deleted, and MinIO keeps its folders", async (t) => {
  const { server, ...minio } = await onMinio(t);
  await minio.import();
  await server.start();
  assert.deepEqual(await server.buckets(), ["empty", "photos"]);
  assert.equal(await minio.read("/photos/a"), "first");
  for (const url of ["/photos/a", "/photos", "/empty"]) assert.equal((await server.s3("DELETE", url)).status, 204);
  mkdirSync(minio.path("new"));

  assert.equal(await minio.state(), undefined);
  await server.start();

  assert.deepEqual(await server.buckets(), ["new"]);
  assert.doesNotMatch(server.logged.join(), /not served/);
  assert.ok(["photos/a/xl.meta", "empty", "new"].every((name) => existsSync(minio.path(name))));
});

test("Import: a problem stops the start before any write, unless its kind is named", async (t) => {
  const { server, volume, ...minio } = await onMinio(t);
  for (let count = 0; count < 21; count++) volume.put("photos", `secret${count}`, [encrypted]);

  await assert.rejects(minio.import({ importSkip: "encrypt" }), /the kinds are encrypted, /);
  await assert.rejects(minio.import({ importSkip: "tiered" }), /add --import-skip tiered,encrypted /);

  const output = minio.output();
  assert.equal(output.match(/^ {2}encrypted: photos\/secret/gm)?.length, 20);
  assert.match(output, /encrypted: 21 problems, of which 20 are listed\. If skipped, /);
  assert.ok(!existsSync(minio.path(".deposito")));
  await minio.import({ importSkip: "encrypted" });
  assert.match(minio.output(), /encrypted: 21 problems.* Skipped, encrypted versions are left out/);
  await server.start();
  assert.deepEqual((await minio.read("/photos")).match(/(?<=<Key>)[^<]+/g), ["a"]);
});

test("Import: only MinIO's key opens its objects and users, and they stay encrypted", async (t) => {
  const { server, volume, ...minio } = await onMinio(t);
  const sse = "x-amz-server-side-encryption";
  const rule =
    "<ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault>";
  const EncryptionConfigXML = `<ServerSideEncryptionConfiguration><Rule>${rule}</Rule></ServerSideEncryptionConfiguration>`;
  volume.put("photos", "a&b", [s3Version]);
  volume.put("photos", "kms", [kmsVersion]);
  for (const [path, body] of Object.entries({ [annaPath]: annaFiles[0], ...bucket("photos", { EncryptionConfigXML }) }))
    volume.put(".minio.sys", path, [{ body: body as Buffer }]);
  const wrong = { MINIO_KMS_SECRET_KEY: `my-key:${Buffer.alloc(32).toString("base64")}` };

  await assert.rejects(minio.import(), /--import-skip bucket-encryption,user-file,encrypted /);
  await assert.rejects(minio.import({ importSkip: "encrypted" }, undefined, wrong), /encrypted,user-file,wrong-key /);
  assert.ok(!existsSync(minio.path(".deposito")));
  await minio.import({}, undefined, keyVariables);

  const digests = ["md5", "sha1", "sha256"].map((algorithm) => hash(algorithm, plaintext, "buffer"));
  const secrets = [
    plaintext,
    "a-secret-of-minio",
    ...digests.flatMap((it) => [it, it.toString("hex"), it.toString("base64")]),
  ];
  const files = readdirSync(minio.path(".deposito"), { recursive: true, withFileTypes: true }).filter((it) =>
    it.isFile(),
  );
  const stored = Buffer.concat(files.map(({ parentPath, name }) => readFileSync(join(parentPath, name))));
  assert.deepEqual(
    ["first", ...secrets].filter((each) => stored.includes(each)),
    ["first"],
  );
  await server.start({ ...rootVariables(), ...keyVariables });
  await server.s3("PUT", "/photos/new", { body: "new" });
  for (const [key, ...expected] of [
    ["a", "first", null, hash("md5", "first"), null],
    ["a%26b", plaintext, "AES256", hash("md5", plaintext), hash("sha1", plaintext, "base64")],
    ["kms", plaintext, "aws:kms", kmsVersion.headers.etag.slice(-32), null],
    ["new", "new", "AES256", hash("md5", "new"), null],
  ]) {
    const response = await server.s3("GET", `/photos/${key}`, { headers: { "x-amz-checksum-mode": "ENABLED" } });
    const [kind, etag, checksum] = [sse, "etag", "x-amz-checksum-sha1"].map((name) => response.headers.get(name));
    assert.deepEqual([await response.text(), kind, etag?.slice(1, -1), checksum], expected);
  }
  const denied = await server.s3("GET", "/photos/a", { key: { id: "anna", secret: "a-secret-of-minio" } });
  assert.doesNotMatch(await denied.text(), /InvalidAccessKeyId|SignatureDoesNotMatch/);
});

test("Import: an unfinished upload stops the start, unless MinIO would have deleted it", async (t) => {
  const { volume, ...minio } = await onMinio(t);
  volume.put(".minio.sys", "multipart/hash/stale", [{ modifiedAtMs: Date.now() - 25 * 3_600_000 }]);
  volume.put(".minio.sys", "multipart/hash/recent", [{ modifiedAtMs: Date.now() }]);

  await assert.rejects(minio.import(), /--import-skip uploads /);

  assert.deepEqual(minio.output().match(/(?<=uploads: \S+hash\/)\w+/g), ["recent"]);
});

test("Import: a dry run prints the start's report with every problem, and writes nothing", async (t) => {
  const { server, volume, print, ...minio } = await onMinio(t);
  const settings = server.settings({});
  damage(volume, "rotten");
  assert.equal(await dryRun(settings, { print, verify: false }), true);
  assert.match(minio.output(), /Found 2 versions, 14 B; buckets: 2.*\nSpace needed .*: 2.0 KiB for 1 replica; free: /);
  for (let count = 0; count < 21; count++) volume.put("photos", `secret${count}`, [encrypted]);

  assert.equal(await dryRun(settings, { print, verify: true }), false);

  const output = minio.output();
  assert.equal(output.match(/^ {2}encrypted: /gm)?.length, 21);
  assert.match(output, /^ {2}damaged: photos\/rotten: /m);
  assert.ok(!existsSync(minio.path(".deposito")));
});

test("Import: the check names the memory that several disks need", async (t) => {
  const { server, print, ...minio } = await onMinio(t);
  const directories = [server.directory, (await InProcessServer.create(t)).directory];

  await dryRun({ ...server.settings({}), directories }, { print, verify: false });

  assert.match(minio.output(), /Memory needed for 2 disks: at least 576 MiB, and 2112 MiB for full speed/);
});

test("Import: damage that only the bytes show stops it unfinished, and it resumes after the repair", async (t) => {
  const { server, volume, ...minio } = await onMinio(t);
  const repair = damage(volume, "rotten");

  await assert.rejects(minio.import(), /--import-skip damaged .*resumes/);

  assert.match(minio.output(), /damaged: photos\/rotten: /);
  assert.equal(await minio.state(), "unimported");
  repair();
  await minio.import();
  await server.start();
  assert.deepEqual([await minio.read("/photos/a"), await minio.read("/photos/rotten")], ["first", "in a file"]);
});

test("Import: damage is reported also in a version that has another, accepted problem", async (t) => {
  const { volume, ...minio } = await onMinio(t);
  damage(volume, "rotten", { "x-amz-storage-class": "GLACIER" });

  await assert.rejects(minio.import({ importSkip: "storage-class" }), /--import-skip storage-class,damaged /);

  assert.match(minio.output(), /^ {2}damaged: photos\/rotten: /m);
});

test("Import: an unfinished one is never served, and does not mix two states of MinIO's data", async (t) => {
  const { volume, ...minio } = await onMinio(t);
  damage(volume, "rotten");
  await assert.rejects(minio.import());
  rmSync(minio.path("photos/a"), { recursive: true });

  await assert.rejects(minio.import({ importSkip: "damaged,changes" }), /changed since the import began.*reset/);

  const restore = { directory: minio.path(), logger: silentLogger } as ServerRestoreOptions;
  await assert.rejects(restoreServer(restore), /would import: restore another directory/);
  rmSync(minio.path(".minio.sys"), { recursive: true });
  assert.equal(await minio.state(), "unimported");
});

test("Import: once the versions are in, a resumed import neither misses nor stores again what has expired", async (t) => {
  const { server, ...minio } = await onMinio(t);
  await minio.import();
  await server.start();
  await server.s3("DELETE", "/photos/a");
  await server.stop();
  await minio.unfinish();

  await minio.import();

  await server.start();
  assert.equal((await server.s3("HEAD", "/photos/a")).status, 404);
});

test("Import: a resumed one copies again if a kind is no longer skipped, or if its data is gone", async (t) => {
  const { server, volume, ...minio } = await onMinio(t);
  const repair = damage(volume, "rotten");
  await minio.import({ importSkip: "damaged" });
  repair();
  for (const lose of [() => undefined, () => rmSync(minio.path(".deposito/data"), { recursive: true })]) {
    await minio.unfinish();
    lose();

    await minio.import();

    await server.start();
    assert.equal(await minio.read("/photos/rotten"), "in a file");
    await server.stop();
  }
});

test("Import: one that an older release began goes on at once, and its buckets get MinIO's keys", async (t) => {
  const server = await InProcessServer.create(t);
  server.environment = { ...server.environment, level: oldestServedLevel };
  await server.start();
  await server.s3("PUT", "/photos");
  await server.stop();
  const volume = new FakeVolume([server.directory]);
  volume.put("photos", "a", [{ body: "first" }]);
  volume.put("photos", "kms", [kmsVersion]);
  const variables = { ...rootVariables(), ...keyVariables };
  const settings = server.settings(variables);
  const control = { print: () => undefined, stop: t.signal, die: assert.ifError };
  await updateManifest(server.directory, (manifest) => ({
    ...manifest,
    minioImport: { isFinished: false, digest: "" },
  }));
  using job = await openJob(settings, control);
  const minioImport = { isFinished: false, digest: (await scanMinio(job, () => undefined)).digest };
  await updateManifest(server.directory, (manifest) => ({ ...manifest, minioImport }));

  await importMinio(settings, silentLogger, control);

  server.environment = { ...server.environment, level: currentLevel };
  await server.start(variables);
  assert.equal(await (await server.s3("GET", "/photos//a")).text(), "first");
  assert.equal(await (await server.s3("GET", "/photos/kms")).text(), plaintext);
});

test("Import: a finished disk does not vouch for a copy of another from the middle of the import", async (t) => {
  const [{ server, print, ...minio }, other] = [await onMinio(t), await InProcessServer.create(t)];
  await minio.import();
  const { manifest, secrets } = findServerDirectory(server.directory)!;
  const early = { ...manifest, nodeId: "d2", minioImport: { isFinished: false, digest: "" } };
  mkdirSync(serverLayout(other.directory).state);
  await writeServerDirectory({ layout: serverLayout(other.directory), manifest: early, secrets });
  const settings = server.settings({}, {}, [server.directory, other.directory]);

  await assert.rejects(openJob(settings, { print, stop: t.signal }), /a copy from before the import had finished/);
});

test("Import: after it, MinIO's files that can no longer be read do not lock the store", async (t) => {
  const minio = await onMinio(t);
  await minio.import();
  writeFileSync(minio.path(".minio.sys/format.json"), "{}");
  minio.runMinio();

  await assert.rejects(minio.import(), /--import-skip changes/);
  await minio.import({ importSkip: "changes" });

  assert.equal(await minio.state(), undefined);
});

test("Import: a stop leaves it unfinished, without an error", async (t) => {
  const minio = await onMinio(t);

  await minio.import({}, AbortSignal.abort());

  assert.equal(await minio.state(), "unimported");
});

test("Import: a later run of MinIO stops the start only if it has written", async (t) => {
  const { server, volume, ...minio } = await onMinio(t);
  await minio.import();
  minio.runMinio();
  mkdirSync(minio.path("asks-for-a-bucket"));
  assert.equal(await minio.state(), "touched");
  await minio.import();
  assert.equal(await minio.state(), undefined);
  minio.runMinio();
  volume.put("photos", "a", [{ body: "other", id: randomUUID() }]);

  await assert.rejects(minio.import(), /--import-skip changes/);

  const output = minio.output();
  assert.match(output, /MinIO has written since the import/);
  assert.doesNotMatch(output, /reset/, "deposito may have the only copy");
  assert.equal(await minio.state(), "touched");
  await minio.import({ importSkip: "changes" });
  assert.equal(await minio.state(), undefined);
  await server.start();
  assert.equal(await minio.read("/photos/a"), "first");
  minio.runMinio();
  await assert.rejects(minio.import(), /--import-skip changes/);
});

test("Import: what MinIO writes during the copy stops the start", async (t) => {
  const { server, volume, ...minio } = await onMinio(t);
  const print = ([line]: readonly string[]) => {
    if (!line?.startsWith("Finished")) return;
    volume.put("photos", "late", [{ body: "late" }]);
    minio.runMinio();
  };
  const control = { print, stop: new AbortController().signal, die: assert.ifError };

  await assert.rejects(importMinio(server.settings({}), silentLogger, control), /--import-skip changes/);

  assert.equal(await minio.state(), "touched");
});

test("Import: a key that is damaged or goes away after the check keeps it from finishing", async (t) => {
  for (const [change, message] of [
    [(folder: string) => truncateSync(globSync(join(folder, "*/part.1"))[0]!, 5), /--import-skip damaged/],
    [(folder: string) => rmSync(folder, { recursive: true }), /changed during the import/],
  ] as const) {
    const { server, volume, ...minio } = await onMinio(t);
    volume.put("photos", "b", [{ parts: [{ number: 1, body: Buffer.from("in a file") }] }]);
    const print = ([line]: readonly string[]) => void (line?.startsWith("Space") && change(minio.path("photos/b")));
    const control = { print, stop: new AbortController().signal, die: assert.ifError };

    await assert.rejects(importMinio(server.settings({}), silentLogger, control), message);

    assert.equal(await minio.state(), "unimported");
  }
});

test("Import: the versions of a bucket without settings are kept, and a public ACL publishes nothing", async (t) => {
  const { server, volume, ...minio } = await onMinio(t);
  const id = randomUUID();
  volume.put("photos", "b", [
    { id, body: "older" },
    { id: randomUUID(), body: "newer" },
  ]);
  await minio.import();
  await server.start();

  const put = await server.s3("PUT", "/photos/b", { body: "newest", headers: { "x-amz-acl": "public-read" } });

  assert.deepEqual([put.status, await server.statusOf(`${server.s3Url}/photos/b`)], [200, 403]);
  assert.equal(await minio.read(`/photos/b?versionId=${id}`), "older");
});

test("Import: a MinIO process on the directory stops the start, and one on another does not", {
  skip: lacksLinux("/proc"),
}, async (t) => {
  const [{ server, ...minio }, other] = [await onMinio(t), await onMinio(t)];
  const args = ["--eval", "console.log(); process.stdin.resume()", "server", "data"];
  const child = spawn(process.execPath, args, { argv0: "/usr/bin/minio", cwd: server.folder });
  t.after(() => child.kill());
  // At the `spawn` event, /proc may not show the arguments yet.
  await once(child.stdout, "data");

  await assert.rejects(minio.import(), /unchanged\. Stop MinIO first\. deposito import/);

  assert.match(minio.output(), new RegExp(`running: process ${child.pid}: `));
  await other.import();
});

test("Import: too little space is refused before any write", async (t) => {
  const { server, ...minio } = await onMinio(t);
  const config = join(server.folder, "config.json");
  writeFileSync(config, JSON.stringify({ limits: { minFreeBytes: 2 ** 50 } }));

  await assert.rejects(minio.import({ config }), /lacks 1.0 KiB of space.*mount another disk at \S+\.deposito, /);

  assert.ok(!existsSync(minio.path(".deposito")));
});

test("Import: buckets without .minio.sys are imported once, with a warning, and keep their locks", async (t) => {
  const { server, volume, ...minio } = await onMinio(t);
  const id = randomUUID();
  volume.put("photos", "held", [{ id, body: "held", headers: { "x-amz-object-lock-legal-hold": "ON" } }]);
  rmSync(minio.path(".minio.sys"), { recursive: true });
  assert.equal(await minio.state(), "unimported");

  await minio.import();

  assert.match(minio.output(), /warning: \.minio\.sys: it is missing, so there are no users/);
  assert.equal(await minio.state(), undefined);
  await server.start();
  assert.deepEqual([await server.buckets(), await minio.read("/photos/a")], [["empty", "photos"], "first"]);
  assert.equal((await server.s3("DELETE", `/photos/held?versionId=${id}`)).status, 403);
  assert.doesNotMatch(server.logged.join(), /not served/);
  assert.ok(existsSync(minio.path("empty")));
});

test("Import: a file that this user may not read stops it, whatever is skipped", async (t) => {
  const { volume, ...minio } = await onMinio(t);
  volume.put(".minio.sys", "config/config.json", [{ body: "{}" }]);
  const { lstat } = promises;
  let closed = "";
  // Root may read every file, whatever its mode.
  t.mock.method(promises, "lstat", (...args: Parameters<typeof lstat>) =>
    args[0] === closed ? Promise.reject(Object.assign(new Error("denied"), { code: "EACCES" })) : lstat(...args),
  );

  for (closed of [minio.path(".minio.sys/config/config.json"), minio.path(".minio.sys/config")])
    await assert.rejects(
      minio.import({ importSkip: "bucket-setting,format,damaged" }),
      /config\S* cannot be read \(EACCES\)/,
    );
});

test("Import: neither a bucket nor the folder above MinIO's directory is taken for one", async (t) => {
  const { server, volume, ...minio } = await onMinio(t);
  volume.put("photos", "folder/b", [{}]);
  volume.put("photos", "top", [{}]);

  for (const directory of [server.folder, minio.path("photos")])
    await assert.rejects(inspectDirectory(directory), /holds other files/);
});

test("Import: a store on another disk is not imported again without that disk, until it is reset", async (t) => {
  const { server, ...minio } = await onMinio(t);
  const [state, disk] = [minio.path(".deposito"), join(server.folder, "disk")];
  mkdirSync(join(disk, "lost+found"), { recursive: true });
  symlinkSync(disk, state);
  await minio.import();
  const absent = /is not mounted at \S+\.deposito\. .*rm \S+\.deposito-mounted/;

  renameSync(disk, `${disk}-away`);
  mkdirSync(disk);
  await assert.rejects(minio.import(), absent);
  renameSync(`${disk}-away`, disk);
  // An older copy, which the mount had hidden.
  rmSync(state);
  cpSync(disk, state, { recursive: true });
  await assert.rejects(minio.state(), absent);
  rmSync(state, { recursive: true });
  symlinkSync(disk, state);
  assert.equal(await minio.state(), undefined);

  for (const name of ["notes.txt", "secrets.env.0a1b2c3d.partial"]) writeFileSync(join(disk, name), "");
  await resetDirectory(findServerDirectory(server.directory)!);
  assert.deepEqual([readdirSync(disk).sort(), await minio.state()], [["lost+found", "notes.txt"], "unimported"]);
});

test("Import: MinIO's data goes only into a new store, and no other command takes its directory", async (t) => {
  const { server, ...minio } = await onMinio(t);
  await assert.rejects(minio.import({ join: "token" }), /cannot join a cluster: give it an empty directory/);
  await assert.rejects(minio.import({ existing: true }), /they may be out of date/);
  for (const command of ["lend", "restore"] as const)
    await assert.rejects(inspectDirectory(server.directory, {}, command), /holds MinIO's data/);
  await assert.rejects(server.start(), /holds MinIO's data/);
  const used = await InProcessServer.create(t);
  await used.start();
  await used.stop();
  new FakeVolume([used.directory]).put("photos", "a", [{ body: "first" }]);

  await assert.rejects(openJob(used.settings({}), { print: minio.print, stop: t.signal }), /holds a store of deposito/);
});

test("Import: a list of one machine imports, and a longer one is refused until that has finished", async (t) => {
  const { server, print, ...minio } = await onMinio(t);
  const importAs = (hosts: string) => {
    const settings = server.settings(rootVariables(), {}, [`http://${hosts}:${server.ports.s3}${server.directory}`]);
    return importMinio(settings, silentLogger, { print, stop: new AbortController().signal, die: assert.ifError });
  };

  await assert.rejects(importAs("127.0.0.{1...3}"), /several machines cannot import it.*mc mirror --preserve/);
  assert.ok(!existsSync(minio.path(".deposito")));
  await importAs("127.0.0.1");
  minio.runMinio();
  await importAs("127.0.0.{1...3}");

  assert.equal(await minio.state(), undefined);
});

test("Import: meanwhile the server is live and not ready, and S3 answers 503 with the progress", async (t) => {
  const { server, print } = await onMinio(t);
  using job = await openJob(server.settings({}), { print, stop: t.signal });
  job.progress.begin("Importing", { versions: 4, bytes: 0 }).versions = 1;
  await using _ports = await openWaitingPorts(job, silentLogger, assert.ifError);
  const { apiUrl, s3Url } = server;
  const urls = [`${apiUrl}/livez`, `${s3Url}/minio/health/live`, `${apiUrl}/readyz`, `${s3Url}/minio/health/ready`];

  const statuses = await Promise.all(urls.map((url) => server.statusOf(url)));
  const put = await server.s3("PUT", "/photos/b", { body: "new" });

  assert.deepEqual([...statuses, put.status], [200, 200, 503, 503, 503]);
  assert.match(await put.text(), /<Code>ServiceUnavailable<\/Code><Message>Importing .*1 version, 0 B \(25 %\)/);
});

test("Import: the time left follows the recent speed, not that of what a resumed import passes", () => {
  const progress = new Progress();
  const done = progress.begin("Importing", { versions: 10_000, bytes: 0 });
  progress.sample(0);
  for (let second = 1; second <= 40; second++) {
    done.versions = 9000 + 10 * second;
    progress.sample(1000 * second);
  }

  assert.equal(progress.text, "Importing MinIO's data: 9,400 versions, 0 B (94 %, 1:00 min left)");
});
