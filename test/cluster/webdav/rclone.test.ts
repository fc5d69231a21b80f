import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { lacks, lacksLinux } from "../../support/needs.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { runAt, startStore, user } from "./store.ts";
import { newName, readTree, storedTree, within, writeTree } from "./tree.ts";

const skip = lacksLinux("names in both Unicode spellings") || lacks("rclone");

test("WebDAV: rclone copies a tree there, renames it, and copies it back unchanged", { skip }, async (t) => {
  const { owner, url } = await startStore(t);
  const home = temporaryFolder(t);
  // Retries would hide an error.
  const rclone = (...args: string[]) =>
    runAt(home, ["rclone", "--config=rclone.conf", "--retries=1", "--low-level-retries=1", ...args]);
  await rclone("config", "create", "team", "webdav", `url=${url}`, `user=${user.name}`, `pass=${user.password}`);
  const tree = await writeTree(join(home, "tree"));

  await rclone("copy", "--create-empty-src-dirs", "tree", "team:tree");
  await rclone("moveto", "team:tree", `team:${newName}`);
  await rclone("copy", "--create-empty-src-dirs", `team:${newName}`, "back");

  assert.deepEqual(await readTree(join(home, "back")), tree);
  assert.deepEqual(await storedTree(owner, "team/"), within(newName, tree));
});
