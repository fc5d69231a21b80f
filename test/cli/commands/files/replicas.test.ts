import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { minFreeBytes } from "../../../support/in-process-cluster.ts";
import { temporaryFolder } from "../../../support/serve.ts";
import { startCliUser } from "../../support/cli-user.ts";

test("Command line: replicas of a folder prints a summary before it changes any file", async () => {
  const { client, run } = await startCliUser();
  for (const [name, replicas] of Object.entries({ a: 1, b: 2, c: 3 }))
    await client.put(`photos/${name}`, "x".repeat(2048), { replicas });
  const { code, stderr, stdout } = await run(["replicas", "photos/", "2"]);
  assert.deepEqual(
    [code, stderr.split("\n")[0]],
    [0, "changing the replica count of 2 files: 2.0 KiB to copy, 2.0 KiB to free"],
  );
  assert.equal(stdout.trimEnd().split("\n").length, 3);
  assert.equal((await run(["replicas", "photos/", "2", "--quiet"])).stderr, "");
});

test("Command line: ls and stat mark an explicit count, until `replicas NAME auto` drops it", async () => {
  const { client, run } = await startCliUser();
  for (const name of ["a", "b", "c"]) await client.put(`photos/${name}`, "x", { replicas: 1 });
  const counts = async () => (await run(["ls", "photos/"])).stdout.match(/\d\*?(?= +photos)/g);
  assert.match((await run(["stat", "photos/a"])).stdout, /1 \(explicit/);
  assert.equal((await run(["replicas", "photos/a", "auto"])).code, 0);
  assert.doesNotMatch((await run(["stat", "photos/a"])).stdout, /explicit/);
  assert.deepEqual((await counts())?.slice(1), ["1*", "1*"]);
  assert.match((await run(["replicas", "photos/", "auto", "--dry-run"])).stdout, /would copy 2 B/);
  assert.equal((await run(["replicas", "photos/", "auto"])).code, 0);
  const { records } = await client.page();
  assert.deepEqual(
    records.map(({ replicas, explicitReplicas }) => explicitReplicas ?? replicas),
    [2, 2, 2],
  );
  assert.match((await run(["stat", "photos/a"])).stdout, /2 \(from a rule or the default/);
});

test("Command line: an impossible replica count is reported once, not for each file", async (t) => {
  const { run } = await startCliUser();
  const folder = temporaryFolder(t);
  for (const name of ["a", "b", "c"]) writeFileSync(join(folder, name), name);
  assert.equal((await run(["put", ".", "--prefix", "old/"], { folder })).code, 0);
  for (const line of [
    "put . --prefix new/ --replicas 9",
    "put . --prefix old/ --replicas 9",
    "sync ./ new/ --replicas 9",
    "cp old/ new/ --replicas 9",
    "replicas old/ 9",
    "replicas old/ 9 --dry-run",
  ]) {
    const { code, stderr } = await run(line.split(" "), { folder });
    assert.deepEqual([code, stderr.match(/^error: .{11}/gm)], [1, ["error: 9 replicas "]], `${line}: ${stderr}`);
  }
});

test("Command line: a media type or a description that no file can have is reported once", async (t) => {
  const { run } = await startCliUser();
  const folder = temporaryFolder(t);
  for (const name of ["a", "b", "c"]) writeFileSync(join(folder, name), name);
  for (const option of [
    ["--type", "x".repeat(2000)],
    ["--description", "x".repeat(5000)],
    ["--if-match", '"a'],
  ]) {
    const { stderr } = await run(["put", ".", ...option, "--json"], { folder });
    assert.equal(stderr.trimEnd().split("\n").length, 1, stderr);
  }
});

test("Command line: the wait for a folder polls no file, and names what is left at its limit", async (t) => {
  const { api, client, run } = await startCliUser();
  for (const name of ["a", "b", "c"]) await client.put(`photos/${name}`, name, { replicas: 2 });
  api.cluster.takeDown(2);
  const reads = t.mock.method(api.service, "record");
  const { code, stdout, stderr } = await run(["replicas", "photos/", "3", "--wait-limit", "1"]);
  assert.deepEqual([code, reads.mock.callCount(), stdout.match(/ of 3 replicas so far/g)?.length], [6, 0, 3]);
  assert.deepEqual(stderr.match(/^error: .*/gm), ["error: photos/ (3 files lack replicas): not done after 1 s"]);
  api.cluster.bringUp(2);
  assert.equal((await run(["replicas", "photos/", "1", "--wait"])).code, 0);
});

test("Command line: a preview says when a replica cannot be made", async () => {
  const { api, client, run } = await startCliUser();
  const { cluster } = api;
  const preview = async (name: string) => (await run(["replicas", name, "3", "--dry-run"])).stdout;
  cluster.takeDown(2);
  for (const name of ["a", "b", "c"]) await client.put(`photos/${name}`, name.repeat(1_000_000), { replicas: 2 });
  for (const name of ["photos/a", "photos/"]) assert.match(await preview(name), /no replica can be made on n3 now/);
  cluster.bringUp(2);
  assert.match(await preview("photos/"), /^would copy 2\.9 MiB to n3\n$/);
  cluster.freeBytes.set(cluster.node(2).id, minFreeBytes + 2_000_000);
  assert.match(await preview("photos/"), /n3 would get 2\.9 MiB, but has space for about 1\.9 MiB/);
  cluster.freeBytes.set(cluster.node(0).id, 0);
  cluster.freeBytes.set(cluster.node(2).id, 0);
  await client.put("alone", "only on n2", { replicas: 1 });
  cluster.freeBytes.clear();
  cluster.takeDown(1);
  assert.match(await preview("alone"), /no replica of 1 file can be made now, because none is readable/);
});
