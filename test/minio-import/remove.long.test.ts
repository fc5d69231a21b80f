import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { cpSync, existsSync, globSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { gzipSync } from "node:zlib";
import { beginRemoval } from "../../node/minio-import/remove/minio-files.ts";
import { TestMachine } from "../server/disks/support/test-machine.ts";
import { lacksOpenssl, TestAuthority } from "../support/certificates.ts";
import { flipReplicaByte, locateByDigest } from "../support/replicas-on-disk.ts";
import { runDeposito } from "../support/run-deposito.ts";
import { sha256Of } from "../support/sha256.ts";
import { Terminal } from "../support/terminal.ts";
import { keyVariables } from "./support/encrypted-files.ts";
import { lacks, startRealMinio } from "./support/real-minio.ts";
import { pathOf, root } from "./support/s3-port.ts";

const skip = lacks("minio");
const older = "the older version".repeat(100);
const versioning = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
const rootVariables = { MINIO_ROOT_USER: root.clientId, MINIO_ROOT_PASSWORD: root.secret };

/** A machine on whose directories MinIO has stored 8 versions and delete markers. */
async function machineAfterMinio(t: TestContext, names: readonly string[], minioVariables = {}) {
  const machine = await TestMachine.create(t);
  machine.rootKey = root;
  const directories = names.map((name) => machine.path(name));
  for (const directory of directories) mkdirSync(directory);
  const { s3, stop } = await startRealMinio(t, directories, minioVariables);
  for (const bucket of ["plain", "history", "empty"]) await s3.call("PUT", `/${bucket}`);
  await s3.call("PUT", "/history?versioning", { body: versioning });
  await s3.call("PUT", "/plain/large", { body: randomBytes(3 << 20) });
  await s3.call("PUT", "/plain/folder/");
  await s3.call("PUT", "/plain/zipped", { body: gzipSync("text"), headers: { "content-encoding": "gzip" } });
  await s3.call("PUT", pathOf("plain", "a b+c/ü?#%20!(*)'\\"), { body: "odd" });
  await s3.call("PUT", "/plain/small", { body: "small" });
  for (const body of [older, "newer"]) await s3.call("PUT", "/history/key", { body });
  await s3.call("DELETE", "/history/key");
  await stop();
  const run = async (line: string, variables: Readonly<Record<string, string>> = rootVariables) => {
    const environment = { DEPOSITO_PROFILES: "none", LC_ALL: "C", ...variables };
    const result = await runDeposito(["import", ...line.split(" ")], environment, { folder: machine.folder });
    return { code: result.code, text: result.stdout + result.stderr };
  };
  const minioFiles = () => globSync(["*/**", "*/.minio.sys/**"], { cwd: machine.folder }).sort();
  /** Runs a command that must print `pattern` and change nothing. */
  const keeps = async (code: number, pattern: RegExp, ...command: Parameters<typeof run>) => {
    const before = minioFiles();
    const result = await run(...command);
    assert.match(result.text, pattern);
    assert.equal(result.code, code, result.text);
    assert.deepEqual(minioFiles(), before);
    return result.text;
  };
  return { machine, directories, run, keeps };
}

test("deposito import: on four disks, it reports, and later removes all of MinIO's files", { skip }, async (t) => {
  const { machine, directories, run, keeps } = await machineAfterMinio(t, ["d1", "d2", "d3", "d4"]);
  await keeps(2, /deposito server d1 imports MinIO's data/, "d1");
  await keeps(0, /Found 8 versions.*would import this/s, "d{1...4} --dry-run --verify");
  await keeps(0, /only 3 of them are here.*Found 8 versions.*would import this/s, "d{1...3} --dry-run");
  await keeps(1, /no server has started/, "d{1...4} --remove-minio --force");
  await machine.start("d{1...4}");
  await machine.settled(["d1", "d2", "d3", "d4"]);
  await keeps(1, /the server has other directories/, "d{1...3} --remove-minio --force --accept-data-loss");
  await keeps(2, /add --force/, "d{1...4} --remove-minio");
  await keeps(2, /needs the server's root key/, "d{1...4} --remove-minio --force", {});
  await keeps(0, /Compared 8 versions.*Differences: 0.*empty, history, plain/s, "d{1...4} --remove-minio --dry-run");

  const { code, text } = await run("d{1...4} --remove-minio --force", { ...rootVariables, MINIO_VOLUMES: "other" });
  assert.equal(code, 0, text);
  for (const directory of directories) assert.deepEqual(readdirSync(directory), [".deposito"]);
  await keeps(0, /There is no disk of MinIO/, "d{1...4} --remove-minio --force");
  await machine.stop();
  await machine.start("d{1...4}");
  assert.equal(await machine.s3("GET", "/plain/small"), "small");
});

test("deposito import --remove-minio: it names the objects that stay on a disk without a format", {
  skip,
}, async (t) => {
  const { machine, run } = await machineAfterMinio(t, ["d1", "d2"]);
  rmSync(machine.path("d2/.minio.sys"), { recursive: true });
  await machine.start("d{1...2}");
  await machine.settled(["d1", "d2"], 1);
  const { code, text } = await run("d{1...2} --remove-minio --force");
  assert.match(text, /d2 still has objects of MinIO/);
  assert.deepEqual([code, readdirSync(machine.path("d1"))], [1, [".deposito"]]);
});

const encrypting = { ...keyVariables, MINIO_KMS_AUTO_ENCRYPTION: "on" };

test("deposito import --remove-minio: encrypted files are removed only with their key", { skip }, async (t) => {
  const { machine, run, keeps } = await machineAfterMinio(t, ["data"], encrypting);
  const withKey = { ...rootVariables, ...keyVariables };
  const wrong = { ...rootVariables, MINIO_KMS_SECRET_KEY: `other:${Buffer.alloc(32).toString("base64")}` };
  await keeps(0, /Found 8 versions.*would import this/s, "data --dry-run --verify", withKey);
  machine.variables = encrypting;
  await machine.start("data");
  await keeps(1, /plain\/small: .* set MINIO_KMS_SECRET_KEY/, "data --remove-minio --force");
  await keeps(1, /plain\/small: .* does not open it/, "data --remove-minio --force", wrong);

  const { code, text } = await run("data --remove-minio --force", withKey);
  assert.equal(code, 0, text);
  assert.equal(await machine.s3("GET", "/plain/small"), "small");
});

test("deposito import --remove-minio: what was skipped for lack of the key stops it, also with the key", {
  skip,
}, async (t) => {
  const { machine, keeps } = await machineAfterMinio(t, ["data"], encrypting);
  await machine.start("data", "--import-skip", "encrypted,config-file");
  const text = await keeps(1, /plain\/small: not in deposito/, "data --remove-minio --force", {
    ...rootVariables,
    ...keyVariables,
  });
  assert.match(text, /because it skipped config-file/);
  assert.doesNotMatch(text, /changed since the import/);
});

test("deposito import --remove-minio: what only MinIO's files have stops it until accepted", { skip }, async (t) => {
  const { machine, directories, run, keeps } = await machineAfterMinio(t, ["data"]);
  await machine.start("data");
  cpSync(machine.path("data"), machine.path("copy"), { recursive: true });
  await keeps(1, /no running server on .*copy/, "copy --remove-minio --force");

  const minio = await startRealMinio(t, directories);
  await minio.s3.call("PUT", "/plain/late", { body: "late" });
  await minio.s3.call("POST", "/plain/unfinished?uploads");
  assert.match((await run("data --remove-minio --force --accept-data-loss")).text, /MinIO runs on these directories/);
  await minio.stop();
  const [, marker] = /<DeleteMarker>.*?<VersionId>(.*?)</s.exec(await machine.s3("GET", "/history?versions"))!;
  await machine.s3("DELETE", `/history/key?versionId=${marker}`);
  await machine.s3("DELETE", "/plain/zipped");
  await machine.s3("PUT", "/plain/small", "SMALL");
  writeFileSync(machine.path("data/plain/notes.txt"), "notes");
  for (const flag of ["--dry-run", "--force"]) {
    const text = await keeps(1, /Differences: 7.*--accept-data-loss/s, `data --remove-minio ${flag}`);
    for (const subject of [
      "changed since the import",
      "plain/late",
      marker!,
      "plain/zipped",
      "plain/small",
      "notes.txt",
      "is unfinished",
    ])
      assert.ok(text.includes(subject), `${subject} in ${text}`);
  }

  const { code, text } = await run("data --remove-minio --force --accept-data-loss");
  assert.equal(code, 0, text);
  assert.deepEqual(readdirSync(machine.path("data")).sort(), [".deposito", "plain"]);
  assert.deepEqual(readdirSync(machine.path("data/plain")), ["notes.txt"]);
});

test("deposito import --remove-minio: a damaged replica stops it, also of a cached version", { skip }, async (t) => {
  const { machine, keeps } = await machineAfterMinio(t, ["data"]);
  await machine.start("data");
  await keeps(0, /Differences: 0/, "data --remove-minio --dry-run");
  const replica = await locateByDigest(machine.path("data/.deposito/data"), sha256Of(older));
  flipReplicaByte(replica, replica.lengthBytes - 100);
  await keeps(1, /deposito cannot read history\/key/, "data --remove-minio --force --accept-data-loss");
});

test("deposito import --remove-minio: after an interruption the server starts, and it finishes", {
  skip,
}, async (t) => {
  const { machine, directories, run, keeps } = await machineAfterMinio(t, ["data"]);
  await machine.start("data");
  await machine.stop();
  await beginRemoval(directories, ["empty", "history", "plain"]);
  renameSync(machine.path("data/.minio.sys/format.json"), machine.path("data/.minio.sys/format.json.removed"));
  await keeps(1, /no running server/, "data --remove-minio --force");
  await machine.start("data");
  assert.ok(existsSync(machine.path("data/plain/small")));
  const { code, text } = await run("data --remove-minio --force");
  assert.equal(code, 0, text);
  assert.deepEqual(readdirSync(machine.path("data")), [".deposito"]);
});

test("deposito import --remove-minio: it asks, checks again, and keeps the certificate of a TLS server", {
  skip: skip || lacksOpenssl,
}, async (t) => {
  const { machine, directories } = await machineAfterMinio(t, ["data"]);
  const { certificate, key } = new TestAuthority(machine.folder).issue({ names: "DNS:files.example.org" });
  cpSync(certificate, machine.path("data/certs/public.crt"));
  cpSync(key, machine.path("data/certs/private.key"));
  await machine.start("data", "--certs-dir", "data/certs");
  const answer = async (reply: string, meanwhile?: () => Promise<void>) => {
    const environment = { ...rootVariables, DEPOSITO_PROFILES: "none", LC_ALL: "C" };
    const terminal = Terminal.open(t, ["import", "data", "--remove-minio"], { environment, folder: machine.folder });
    await terminal.waitFor(/compares and deletes MinIO's files/);
    await meanwhile?.();
    terminal.enter(reply);
    return [await terminal.exited, readdirSync(machine.path("data")).includes("plain")];
  };
  assert.deepEqual(await answer("n"), [5, true]);
  assert.deepEqual(await answer("y", async () => (await startRealMinio(t, directories)).stop()), [1, true]);
  assert.deepEqual(await answer("y"), [0, false]);
  assert.deepEqual(readdirSync(machine.path("data/certs")).sort(), ["private.key", "public.crt"]);
});
