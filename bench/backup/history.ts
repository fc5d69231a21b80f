/** The space that one file takes on a remote if it is replaced every 15 minutes, and the time to search a history. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { DepositoClient, OperatorClient, type PointSearchOptions } from "../../client/index.ts";
import { isPoint, isRun } from "../../node/catalog/remotes/backups.ts";
import { readObject, readRemote } from "../../node/catalog/remotes/read-remotes.ts";
import { idInKey } from "../../node/maintenance/remote/unknown.ts";
import { dataPrefix } from "../../node/remote/layout.ts";
import { markFolder } from "../../node/storage/system/folder-marker.ts";
import { offsite } from "../../test/maintenance/remote/support/remote-cluster.ts";
import { InProcessServer, root } from "../../test/server/in-process-server.ts";
import { InProcessCluster } from "../../test/support/in-process-cluster.ts";
import { fileBytes, fill, nameOf } from "./files.ts";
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

/** As many as the default history keeps: one for each of 24 hours and of 30 days. */
const searchedPoints = 54;

/**
 * Makes points in a local folder, with 1 % of the files replaced before each, and yields the time of each search for a
 * file that only the oldest point has. The points stay by their count, which needs no clock to be moved.
 */
export async function* measureSearch(folder: string, files: number) {
  await using resources = new AsyncDisposableStack();
  const server = await InProcessServer.create({ after: (cleanUp) => resources.defer(cleanUp) });
  server.environment = { ...server.environment, remoteTuning: { packQuietMs: 0, packWaitMs: 0, pollMs: 100 } };
  await server.start();
  const access = { endpoints: [server.apiUrl], clientId: root.id, secret: root.secret };
  const [client, { remotes }] = [new DepositoClient(access), new OperatorClient({ ...access, confirm: () => true })];
  const address = mkdtempSync(join(folder, "remote-"));
  const { key: credentials } = await markFolder(address);
  await remotes.add({
    name: "local",
    address,
    credentials,
    backup: true,
    keepBackups: searchedPoints,
    backupEverySeconds: 0,
  });
  const makePoint = async () => {
    while (((await remotes.list())[0]?.pending.files ?? 0) > 0) await delay(100);
    assert.equal((await remotes.backUp("local")).kind, "point");
  };
  const prefix = `${nameOf(files >> 1).replace(/IMG.*/, "")}roof/`;
  const wanted = `${prefix}invoice.pdf`;
  await fill(client, files);
  await client.put(wanted, "invoice");
  await makePoint();
  await client.remove(wanted);
  for (let count = 1; count < searchedPoints; count++) {
    const changes = [];
    for (let number = count; number < files; number += 100)
      changes.push({ name: nameOf(number), source: randomBytes(fileBytes) });
    for await (const result of client.putMany(changes, { checkExisting: false }))
      if ("error" in result) throw result.error;
    await makePoint();
    process.stderr.write(`${count + 1} points of ${files} files\n`);
  }
  const searches: Record<string, PointSearchOptions> = {
    "a file by its name": { prefix: wanted, exact: true },
    "a folder by its name": { prefix, only: "changed" },
    "a word in all deleted files": { words: "invoice", only: "deleted" },
  };
  for (const [title, search] of Object.entries(searches)) {
    const [startMs, cpuBefore] = [performance.now(), process.cpuUsage()];
    const pages = await Array.fromAsync(client.versions.searchPointPages(search));
    const wallMs = performance.now() - startMs;
    const { user, system } = process.cpuUsage(cpuBefore);
    assert.deepEqual(
      pages.flatMap((page) => page.files.map((file) => file.name)),
      [wanted],
    );
    yield { title, points: pages[0]?.points.length ?? 0, wallMs, cpuMs: (user + system) / 1000 };
  }
}
