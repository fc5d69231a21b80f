/** The space that one file takes on a remote if it is replaced every 15 minutes. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import type { TestContext } from "node:test";
import { isPoint, isRun } from "../../node/catalog/remotes/backups.ts";
import { readObject, readRemote } from "../../node/catalog/remotes/read-remotes.ts";
import { idInKey } from "../../node/maintenance/remote/unknown.ts";
import { dataPrefix } from "../../node/remote/layout.ts";
import { offsite } from "../../test/maintenance/remote/support/remote-cluster.ts";
import { InProcessCluster } from "../../test/support/in-process-cluster.ts";
import { Restic } from "./restic.ts";

const name = "files/dump.sql";
/** Small, to save time. The metadata does not grow with it, so it is counted apart. */
const sizeBytes = 32 << 10;
const intervalMs = 15 * 60_000;
const versionsPerDay = 96;
/** The shortest wait that affects the space: that between two scans for garbage. */
const stepMs = 5 * 60_000;

/** Runs a node's own jobs on a test clock. Returns the peaks of the contents, in file sizes, and of all else. */
export async function measureHistory(days: number) {
  await using resources = new AsyncDisposableStack();
  const context = { after: (stop: () => Promise<void>) => resources.defer(stop) } as TestContext;
  const cluster = await InProcessCluster.start(
    { nodes: 1, defaultReplicas: 1, reconciling: true, remoteTuning: { packQuietMs: 0 } },
    context,
  );
  const { id } = (await cluster.node(0).service.remotes.add({ ...offsite, isBackup: true })).record;
  const store = cluster.remote;
  const { catalog } = cluster.node(0).replication;
  const isContent = (key: string) => {
    const objectId = idInKey(dataPrefix, key);
    const object = objectId && readObject(catalog, id, objectId);
    return object !== undefined && !isRun(object);
  };
  const contentKeys = new Set<string>();
  const peak = { times: 0, metadataBytes: 0 };
  const notePeak = () => {
    let [contentBytes, metadataBytes] = [0, 0];
    for (const [key, { length }] of store.objects)
      if (contentKeys.has(key)) contentBytes += length;
      else metadataBytes += length;
    peak.times = Math.max(peak.times, contentBytes / sizeBytes);
    peak.metadataBytes = Math.max(peak.metadataBytes, metadataBytes);
  };
  store.beforeCall = ({ method, key }) => {
    if (method === "put" && isContent(key)) contentKeys.add(key);
    if (method === "delete" && key.startsWith(dataPrefix)) notePeak();
  };
  for (let day = 1; day <= days; day++) {
    for (let count = 0; count < versionsPerDay; count++) {
      await cluster.deposit(0, name, randomBytes(sizeBytes));
      await cluster.pass(intervalMs, stepMs);
    }
    notePeak();
    process.stderr.write(`day ${day}: ${peak.times.toFixed(1)} × and ${peak.metadataBytes} bytes of metadata\n`);
  }
  assert.ok(contentKeys.size >= days * versionsPerDay, "every version was uploaded");
  return { ...peak, points: readRemote(catalog, id)?.backups.filter(isPoint).length ?? 0 };
}

/** Makes only as many snapshots as the history has points, which is what `restic forget --prune` would leave. */
export async function measureResticHistory(folder: string, points: number) {
  using restic = await Restic.create(folder);
  for (let count = 0; count < points; count++) {
    restic.write(name, randomBytes(sizeBytes));
    await restic.run("backup", "files");
  }
  return { points, times: points, metadataBytes: restic.storedBytes() - points * sizeBytes };
}
