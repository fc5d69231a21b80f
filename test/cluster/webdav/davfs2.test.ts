import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryFolder } from "../../support/serve.ts";
import { lacksDavfs2 as skip, withMount } from "./mount.ts";
import { runAt, startStore } from "./store.ts";
import { newName, readTree, storedTree, within, writeTree } from "./tree.ts";

test("WebDAV: davfs2 copies a tree there, renames it, copies it back, and shows the quota", { skip }, async (t) => {
  const { owner, url } = await startStore(t);
  const quotaMiB = 500;
  await owner.editBucket("team", { quotaBytes: quotaMiB << 20 });
  const home = temporaryFolder(t);
  const tree = await writeTree(join(home, "tree"));

  await withMount(t, { url }, async (mounted) => {
    await runAt(home, ["cp", "-r", "tree", mounted]);
    await runAt(home, ["mv", join(mounted, "tree"), join(mounted, newName)]);
  });
  const space = await withMount(t, { url }, async (mounted) => {
    await runAt(home, ["cp", "-r", join(mounted, newName), "back"]);
    return await runAt(home, ["df", "--block-size=1M", "--output=size,used,avail", mounted]);
  });

  assert.deepEqual(await readTree(join(home, "back")), tree);
  assert.deepEqual(await storedTree(owner, "team/"), within(newName, tree));
  // davfs2 creates each file empty, by locking its name.
  assert.deepEqual(await Array.fromAsync(owner.versions.list()), []);
  assert.deepEqual(space.match(/\b\d+\b/g)?.map(Number), [quotaMiB, 40, quotaMiB - 40], space);
});
