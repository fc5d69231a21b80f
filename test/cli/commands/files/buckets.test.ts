import assert from "node:assert/strict";
import { test } from "node:test";
import { startCliUser } from "../../support/cli-user.ts";

test("mb: a bucket has a trash only if asked, and exists while it is empty", async () => {
  const { client, run } = await startCliUser();
  const plain = await run(["mb", "s3://plain"]);
  assert.deepEqual([plain.code, plain.stdout], [0, "plain/  no trash\n"], plain.stderr);
  assert.match((await run(["mb", "--trash", "kept/"])).stdout, /for 30 d$/m);
  assert.equal(JSON.parse((await run(["mb", "week", "--trash-days", "7", "--json"])).stdout).trashDays, 7);
  for (const name of ["m.txt", "plain/a"]) await client.put(name, "");
  assert.deepEqual((await run(["ls"])).stdout.match(/\S+$/gm), ["kept/", "m.txt", "plain/", "week/"]);
  assert.deepEqual([(await run(["ls", "week/"])).code, (await run(["ls", "other/"])).code], [0, 3]);
});

test("mb: a name that S3 would not list is refused with one that it would", async () => {
  const { run } = await startCliUser();
  const { code, stderr } = await run(["mb", "Férias 2026"]);
  assert.equal(code, 2);
  assert.match(stderr, /hint: deposito mb ferias-2026$/m);
});

test("rb: removes only an empty bucket, and names the command that empties it", async () => {
  const { client, run } = await startCliUser();
  await client.createBucket("photos");
  await client.put("photos/a", "");
  const { code, stderr } = await run(["rb", "photos"]);
  assert.equal(code, 5, stderr);
  const emptying = /hint: deposito (rm .* photos\/)/.exec(stderr)?.[1] ?? assert.fail(stderr);
  assert.equal((await run([...emptying.split(" "), "--force"])).code, 0);
  assert.equal((await run(["rb", "photos"])).stdout, "removed  photos/\n");
  assert.deepEqual(await client.buckets(), []);
  assert.equal((await run(["rb", "photos"])).code, 3);
});

test("ls: it shows the folders that S3 omits, with a rename that merges none, and --names shows only names", async () => {
  const { client, run } = await startCliUser();
  for (const name of ["Docs/a", "Photos/Sub/a"]) await client.put(name, "");
  await client.createBucket("docs");
  const { stdout, stderr } = await run(["ls"]);
  assert.deepEqual(stdout.match(/\S+(?= +.*\(not in S3\))/g), ["Docs/", "Photos/"]);
  assert.deepEqual(stderr.match(/(?<=deposito )mv .*/g), ["mv Docs/ docs-2/", "mv Photos/ photos/"]);
  assert.match(stdout, /^ +0 files +0 B +\S*docs\//m);
  assert.partialDeepStrictEqual(await run(["ls", "--names"]), { stdout: "Docs/\nPhotos/\ndocs/\n", stderr: "" });
  await run(["mv", "Photos/", "photos/"]);
  assert.deepEqual(
    (await client.buckets()).map(({ name }) => name),
    ["docs", "photos"],
  );
});

test("bucket: set changes what it is given, says what a period destroys, and show prints all settings", async () => {
  const { client, run } = await startCliUser();
  await client.createBucket("app");
  assert.equal((await run(["bucket", "set", "app"])).code, 2);
  const { stderr } = await run(["bucket", "set", "app", "--keys", "minio", "--idle-uploads", "36h", "--quota", "2GiB"]);
  assert.match(stderr, /already been idle for 36 h are aborted/);
  assert.match(
    (await run(["bucket", "show", "s3://app"])).stdout,
    /keys +minio.*\n.*after 36 h.*\n +quota +2.0 GiB, of which .* use 0 B$/m,
  );
  await run(["bucket", "set", "app/", "--idle-uploads", "0", "--quota", "none"]);
  const { minioKeys, idleUploadsDays, quotaBytes } = JSON.parse(
    (await run(["bucket", "show", "app", "--json"])).stdout,
  );
  assert.deepEqual([minioKeys, idleUploadsDays, quotaBytes], [true, 0, null]);
});

test("bucket: MinIO's keys are refused while they would hide something, with the commands that remove the cause", async () => {
  const { api, client, run } = await startCliUser();
  await client.createBucket("app");
  await api.service.buckets.setVersioning(await api.service.authenticate(api.client), "app/", {
    s3Versions: "enabled",
  });
  for (const name of ["app/a", "app//a", "app//b/c", "app///d"]) await client.put(name, name);

  const commands: string[] = [];
  for (;;) {
    const { code, stderr } = await run(["bucket", "set", "app", "--keys", "minio"]);
    if (code === 0) break;
    const command = /`deposito (.*?)`/s.exec(stderr)?.[1] ?? assert.fail(stderr);
    assert.ok(!commands.includes(command) && !(await client.bucket("app")).minioKeys, stderr);
    commands.push(command);
    for (const each of command.split(" && deposito ")) {
      const fixed = await run([...each.split(" "), ...(each.startsWith("purge") ? ["--force"] : [])]);
      assert.equal(fixed.code, 0, fixed.stderr);
    }
  }
  assert.deepEqual(commands, ["mv app/// app/", "mv app// app/", "purge app// && deposito rm -rf --forever app//"]);
  const names = await Array.fromAsync(client.list({ prefix: "app/" }), ({ name }) => name);
  assert.deepEqual(names, ["app/a", "app/b/c", "app/d"]);
});
