import assert from "node:assert/strict";
import { mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { inspectDirectory } from "../../../node/server/directory/inspect-directory.ts";
import { explainAccessError, serverLayout } from "../../../node/server/directory/server-directory.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { InProcessServer, rootVariables } from "../in-process-server.ts";

/** A path that ends with `/` is a folder. */
function fill(root: string, paths: readonly string[]): string {
  for (const path of paths) {
    mkdirSync(path.endsWith("/") ? join(root, path) : dirname(join(root, path)), { recursive: true });
    if (!path.endsWith("/")) writeFileSync(join(root, path), "x");
  }
  return root;
}

const folderWith = (t: TestContext, ...paths: readonly string[]) => fill(temporaryFolder(t), paths);

test("Server directory: folders without files ask for buckets, and what systems leave behind is tolerated", async (t) => {
  const root = folderWith(t, "lost+found/x", ".gitkeep", ".DS_Store", ".deposito/", "bbb/deep/er/", "aaa/.gitkeep");

  const { bucketFolders, stored, warnings } = await inspectDirectory(root);

  assert.deepEqual([bucketFolders, stored, warnings], [["aaa", "bbb"], undefined, []]);
  assert.deepEqual((await inspectDirectory(join(root, "aaa/not/there"))).bucketFolders, []);
});

test("Server directory: foreign files are refused, and the directory is untouched", async (t) => {
  for (const [paths, message] of [
    [["empty/", "photos/deep/a.jpg"], /holds other files \(photos\).*deposito sync/],
    [["photos/.hidden"], /holds other files \(photos\)/],
    [["a", "b", "c", "d", "e"], /\(a, b, c and 2 more\)/],
    [["My_Bucket/"], /My_Bucket cannot become a bucket/],
  ] as const) {
    const server = await InProcessServer.create(t);
    const state = () => [readdirSync(server.directory, { recursive: true }), statSync(server.directory).ctimeMs];
    fill(server.directory, paths);
    const before = state();

    await assert.rejects(server.start(), message);

    assert.deepEqual(state(), before);
  }
});

test("Server directory: a link is foreign, and a file is no directory", async (t) => {
  const root = folderWith(t, ".target/", ".file");
  symlinkSync(".target", join(root, "link"));

  await assert.rejects(inspectDirectory(root), /holds other files \(link\)/);
  await assert.rejects(inspectDirectory(join(root, ".file")), /is not a directory/);
});

test("Server directory: once it has data, stray files cause a warning, and damaged manifest an error", async (t) => {
  const server = await InProcessServer.create(t);
  await (await server.open(rootVariables())).lock.release();

  assert.match(
    (await inspectDirectory(fill(server.directory, ["notes.txt"]))).warnings.join(),
    /not served.*notes\.txt/,
  );
  writeFileSync(serverLayout(server.directory).manifest, "{}");
  await assert.rejects(inspectDirectory(server.directory), /server\.json is damaged at cluster/);
});

test("Server directory: a refused write names the chown that fixes it, recursive only for a server's files", (t) => {
  const adviceFor = (root: string) => String(explainAccessError(serverLayout(root), { code: "EACCES" }) as Error);

  assert.match(adviceFor(folderWith(t)), /run sudo chown \d+:\d+ /);
  assert.match(adviceFor(folderWith(t, ".deposito/")), /run sudo chown -R \d+:\d+ /);
  assert.match(adviceFor(join(folderWith(t), "my data")), /mkdir -p '.*my data' && sudo chown \d+:\d+ '.*my data'/);
});
