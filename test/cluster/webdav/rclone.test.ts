import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { lacks, lacksLinux } from "../../support/needs.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { sha256Of } from "../../support/sha256.ts";
import { runAt, startStore, user } from "./store.ts";
import { newName, readTree, storedTree, within, writeTree } from "./tree.ts";

const skip = lacksLinux("names in both Unicode spellings") || lacks("rclone");

async function connectRclone(t: TestContext) {
  const { owner, url } = await startStore(t);
  const home = temporaryFolder(t);
  // Retries would hide an error.
  const rclone = (...args: string[]) =>
    runAt(home, ["rclone", "--config=rclone.conf", "--retries=1", "--low-level-retries=1", ...args]);
  await rclone("config", "create", "team", "webdav", `url=${url}`, `user=${user.name}`, `pass=${user.password}`);
  return { owner, home, rclone };
}

test("WebDAV: rclone copies a tree there, renames it, and copies it back unchanged", { skip }, async (t) => {
  const { owner, home, rclone } = await connectRclone(t);
  const tree = await writeTree(join(home, "tree"));

  await rclone("copy", "--create-empty-src-dirs", "tree", "team:tree");
  await rclone("moveto", "team:tree", `team:${newName}`);
  await rclone("copy", "--create-empty-src-dirs", `team:${newName}`, "back");

  assert.deepEqual(await readTree(join(home, "back")), tree);
  assert.deepEqual(await storedTree(owner, "team/"), within(newName, tree));
});

// rclone deletes the source of a move if the destination already has the same file.
test("WebDAV: rclone renames a file from NFD to NFC, and the file stays", { skip }, async (t) => {
  const { owner, home, rclone } = await connectRclone(t);
  const [composed, decomposed] = ["café".normalize("NFC"), "café".normalize("NFD")];
  await writeFile(join(home, "menu"), "soup");
  await rclone("copyto", "menu", `team:${decomposed}`);

  await rclone("moveto", `team:${decomposed}`, `team:${composed}`);

  assert.deepEqual(await storedTree(owner, "team/"), { [composed]: sha256Of(Buffer.from("soup")) });
});
