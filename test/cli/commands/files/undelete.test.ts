import assert from "node:assert/strict";
import { test } from "node:test";
import { startCliUser } from "../../support/cli-user.ts";

test("undelete: it brings back a folder's deleted files, and leaves those that were moved, replaced or added", async () => {
  const { client, run } = await startCliUser();
  await client.rules.set({ folder: "d/", keepVersionsDays: 7 });
  for (const name of ["d/deleted", "d/moved", "d/reused", "d/replaced", "d-2"]) await client.put(name, "old");
  for (const name of ["d/deleted", "d/reused"]) await client.remove(name);
  await client.move("d/moved", "d/renamed");
  for (const name of ["d/reused", "d/replaced", "d/added"]) await client.put(name, "newer");
  assert.equal((await run(["undelete", "d/", "--dry-run"])).stdout, "would undelete  d/deleted  3 B\n");
  assert.partialDeepStrictEqual(await run(["undelete", "d"]), { code: 0, stdout: "undeleted  d/deleted  3 B\n" });
  assert.deepEqual(await Array.fromAsync(client.list({ prefix: "d/" }), ({ name, size }) => `${name} ${size}`), [
    "d/added 5",
    "d/deleted 3",
    "d/renamed 3",
    "d/replaced 5",
    "d/reused 5",
  ]);
  assert.equal((await run(["undelete", "d/"])).code, 3);
});

test("undelete: a file that was moved in a bucket with S3 versions does not come back", async () => {
  const { client, run } = await startCliUser();
  await client.rules.set({ folder: "v/", lock: {} });
  await client.put("v/a", "bytes");
  await client.move("v/a", "v/b");
  assert.equal((await run(["undelete", "v/"])).code, 3);
});

test("undelete: it names, once, the settings that do not return with a deleted bucket", async () => {
  const { client, run } = await startCliUser();
  await client.rules.set({ folder: "studio/", keepVersionsDays: 7, deleteAfterDays: 90 });
  for (const name of ["studio/a", "studio/b"]) await client.put(name, "bytes");
  for (const name of ["studio/a", "studio/b"]) await client.remove(name);
  await client.deleteBucket("studio");
  const { code, stderr } = await run(["undelete", "studio/"]);
  assert.deepEqual([code, stderr.match(/.*do not return.*/g)], [0, ["settings of studio/ that do not return: expiry"]]);
});

test("undelete: files return to a public or shared folder only with --force", async () => {
  const { client, run } = await startCliUser();
  await client.rules.set({ folder: "", keepVersionsDays: 7 });
  for (const folder of ["site/", "shown/"]) {
    for (const name of ["kept", "salaries"]) await client.put(folder + name, "bytes");
    await client.remove(`${folder}salaries`);
  }
  await client.publish("site/");
  await client.folderLinks.create({ folder: "shown/", kind: "view" });
  for (const name of ["site/", "shown/salaries", "."]) assert.equal((await run(["undelete", name])).code, 2, name);
  for (let count = 0; count < 3; count++) {
    await client.put(`site/${count}`, "bytes");
    await client.remove(`site/${count}`);
  }
  for (const [flags, code] of [
    [[], 2],
    [["--force"], 0],
  ] as const) {
    const { stderr, ...result } = await run(["undelete", "site/", ...flags]);
    assert.deepEqual([result.code, stderr.match(/public or shared/g)?.length], [code, 1], stderr);
  }
});
