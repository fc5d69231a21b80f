import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { findServerDirectory } from "../../node/server/directory/server-directory.ts";
import { resetDirectory } from "../../node/server/directory/write-directory.ts";
import { TestMachine } from "../server/disks/support/test-machine.ts";
import { runDeposito } from "../support/run-deposito.ts";
import { FakeVolume } from "./support/fake-volume.ts";

const names = ["d1", "d2", "d3", "d4"];
/** Too large for a batch, whose files all go to the same disks. */
const photo = (count: number) => `${count}`.padEnd(70_000, ".");

function fill(machine: TestMachine): FakeVolume {
  const volume = new FakeVolume(names.map((name) => machine.path(name)));
  for (let count = 0; count < 40; count++) volume.put("photos", `${count}`, [{ body: photo(count) }]);
  for (const name of names) mkdirSync(machine.path(`${name}/.minio.sys/tmp`));
  return volume;
}

test("Import: every disk of a set takes replicas, so the data outlives any one of them", async (t) => {
  const machine = await TestMachine.create(t);
  fill(machine);

  await machine.start(...names);

  const { nodes } = JSON.parse(await machine.api("GET", "/v1/cluster")) as {
    nodes: { replicas: { present: number } }[];
  };
  const counts = nodes.map(({ replicas }) => replicas.present);
  assert.equal(
    counts.reduce((sum, count) => sum + count),
    80,
  );
  assert.ok(Math.min(...counts) > 0, `a disk holds nothing: ${counts.join()}`);
  await machine.settled(names);
  await machine.stop();
  machine.unmount("d1");
  // As after a copy of the directories: the start compares, and must not take the missing disk for a write.
  utimesSync(machine.path("d2/.minio.sys/tmp"), 0, 0);
  await machine.start(...names);
  for (let count = 0; count < 40; count++) assert.equal(await machine.s3("GET", `/photos/${count}`), photo(count));
});

test("Import: no disk serves if most of the set is missing, or if MinIO has written since", async (t) => {
  const machine = await TestMachine.create(t);
  fill(machine);
  machine.launch(["d1", "--import-skip", "missing-disk"]);
  assert.equal(await machine.server.exited(), 1);
  assert.match(machine.server.stderr, /has 4 disks, and only 1 of them are here/);
  await machine.start(...names);
  await machine.stop();
  for (const name of names) {
    rmSync(machine.path(`${name}/photos/7`), { recursive: true });
    utimesSync(machine.path(`${name}/.minio.sys/tmp`), 0, 0);
  }

  machine.launch(names);

  assert.equal(await machine.server.exited(), 1);
  assert.match(machine.server.stderr, /--import-skip changes/);
  await machine.start(...names, "--import-skip", "changes");
  assert.equal(await machine.s3("GET", "/photos/7"), photo(7));
});

test("Import: a disk that was reset joins again, although it has MinIO's files", async (t) => {
  const machine = await TestMachine.create(t);
  fill(machine);
  await machine.start(...names);
  await machine.settled(names);
  await machine.stop();
  await resetDirectory(findServerDirectory(machine.path("d3"))!);

  await machine.start(...names);

  await machine.eventually("d3 is a member", () => machine.nodeId("d3") !== undefined);
  assert.doesNotMatch(machine.server.stdout, /Importing/);
});

test("Import: a dead disk in the command costs no object, and does not keep MinIO's files from being removed", async (t) => {
  const machine = await TestMachine.create(t);
  fill(machine);
  rmSync(machine.path("d1"), { recursive: true });
  writeFileSync(machine.path("d1"), "");

  await machine.start(...names);

  assert.match(machine.server.stdout, /This MinIO has 4 disks, and only 3 .*warning: \S+d1: deposito cannot use it/s);
  await machine.settled(names.slice(1));
  const { clientId, secret } = machine.rootKey;
  const variables = { DEPOSITO_PROFILES: "none", MINIO_ROOT_USER: clientId, MINIO_ROOT_PASSWORD: secret };
  const remove = () =>
    runDeposito(["import", ...names, "--remove-minio", "--force"], variables, { folder: machine.folder });
  const format = machine.path("d2/.minio.sys/format.json");
  const intact = readFileSync(format);
  writeFileSync(format, "{}");
  assert.match((await remove()).stdout, /d2: this disk cannot be read, so it was not compared/);
  writeFileSync(format, intact);
  const removal = await remove();
  assert.equal(removal.code, 0, removal.stdout + removal.stderr);
  assert.ok(!existsSync(machine.path("d2/photos")));
  for (let count = 0; count < 40; count++) assert.equal(await machine.s3("GET", `/photos/${count}`), photo(count));
});
