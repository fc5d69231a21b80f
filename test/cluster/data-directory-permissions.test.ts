import assert from "node:assert/strict";
import { chmodSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";

const folderBits = 0o700;
const fileBits = 0o600;

/** The folder and everything in it. A running node may delete some of these paths before they are checked. */
function pathsIn(folder: string): readonly string[] {
  return [folder, ...readdirSync(folder, { recursive: true, encoding: "utf8" }).map((name) => join(folder, name))];
}

function openPaths(folder: string): readonly string[] {
  return pathsIn(folder).filter((path) => {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return false;
    return (stats.mode & 0o777) !== (stats.isDirectory() ? folderBits : fileBits);
  });
}

test("Data directory: only the owner can read it, even if its permissions were wider before the start", async (t) => {
  const cluster = await startCluster(t, { nodes: 1 });
  const node = cluster.node("n1");
  const folder = join(cluster.folder, "n1");
  const client = await cluster.registerClient();
  for (const bytes of ["small", Buffer.alloc(1_000_000)])
    assert.equal((await client.deposit("n1", `of ${bytes.length}`, bytes)).status, 201);
  assert.deepEqual(openPaths(folder), []);

  await node.stop();
  for (const path of pathsIn(folder)) chmodSync(path, statSync(path).isDirectory() ? 0o755 : 0o644);
  node.start();
  await cluster.waitReady();
  assert.deepEqual(openPaths(folder), []);
  assert.equal((await client.retrieve("n1", "of 5")).bytes.toString(), "small");
});
