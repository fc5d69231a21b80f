import assert from "node:assert/strict";
import { mkdirSync, rmSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { ClusterStatusJson } from "../../client/wire.ts";
import type { Clock } from "../../node/base/clock.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { importMinio } from "../../node/minio-import/run.ts";
import { minioStamp } from "../../node/server/directory/minio-state.ts";
import { MinioWatch } from "../../node/server/directory/minio-watch.ts";
import { InProcessServer, root as rootKey, rootVariables } from "../server/in-process-server.ts";
import { until } from "../support/until.ts";
import { FakeVolume } from "./support/fake-volume.ts";

const startMs = Date.UTC(2100, 0, 1);

/** Watches a volume with `photos/a/b`. Every folder takes the search a full turn. */
async function watched(t: TestContext, { isBare = false } = {}) {
  const volume = FakeVolume.create(t);
  const [root = ""] = volume.disks;
  volume.put("photos", "a/b", [{ body: "first" }]);
  mkdirSync(join(root, ".minio.sys/tmp"));
  mkdirSync(join(root, ".minio.sys/buckets/photos"), { recursive: true });
  if (isBare) rmSync(join(root, ".minio.sys/format.json"));
  let [nowMs, writes, pauses] = [0, 0, 0];
  let polls: (() => void)[] = [];
  let onIdle = Promise.withResolvers<void>();
  const clock: Clock = {
    monotonicMs: () => (nowMs += 10),
    wallMs: () => startMs,
    defer: setImmediate,
    after(delayMs, task) {
      if (delayMs < 1000) {
        pauses++;
        setImmediate(task);
      } else if (polls.push(task) === 2) onIdle.resolve();
      return () => undefined;
    },
  };
  const logged: unknown[] = [];
  const logger = Object.create(silentLogger, { error: { value: (line: string) => logged.push(line) } });
  const warned = new Promise((resolve) => Object.defineProperty(logger, "warn", { value: resolve }));
  const watch = new MinioWatch({ root, stamp: await minioStamp(root), clock, logger });
  t.after(() => watch[Symbol.asyncDispose]());
  const wake = async () => {
    await onIdle.promise;
    const due = polls;
    [polls, onIdle] = [[], Promise.withResolvers<void>()];
    for (const task of due) task();
  };
  return {
    root,
    watch,
    logged,
    warned,
    wake,
    pauses: () => pauses,
    /** Lets MinIO write to a folder, and the watch search and conclude. */
    async write(folder?: string) {
      await onIdle.promise;
      for (const path of folder === undefined ? [] : [join(root, folder), join(root, ".minio.sys/tmp")]) {
        mkdirSync(path, { recursive: true });
        utimesSync(path, 0, startMs / 1000 + ++writes);
      }
      for (let round = 0; round < 2; round++) await wake();
      await onIdle.promise;
    },
  };
}

test("Import watch: it reads no object until MinIO runs, and ignores MinIO's housekeeping", async (t) => {
  const { watch, write, pauses } = await watched(t);
  await write();
  assert.equal(pauses(), 0);
  for (const folder of ["buckets/.usage.json", "buckets/photos/.usage-cache.bin", "config/iam/sts/session"])
    await write(`.minio.sys/${folder}`);
  assert.deepEqual([watch.alert, pauses() > 0], [undefined, true]);
});

test("Import watch: a write to an object, a bucket's settings or a user is logged once, and stays an alert", async (t) => {
  for (const folder of ["photos/a/b", ".minio.sys/buckets/photos/.metadata.bin", ".minio.sys/config/iam/users/anna"]) {
    const { watch, write, logged } = await watched(t);
    for (let times = 0; times < 2; times++) await write(folder);
    assert.deepEqual(logged, [watch.alert?.message]);
    assert.match(watch.alert?.message ?? "", new RegExp(`"${folder}".* --import-skip changes`));
  }
});

test("Import watch: it notices a MinIO that starts on buckets which were imported without .minio.sys", async (t) => {
  const { root, watch, write } = await watched(t, { isBare: true });
  await write();
  writeFileSync(join(root, ".minio.sys/format.json"), "");
  await write("photos");
  assert.match(watch.alert?.message ?? "", /"photos"/);
});

test("Import watch: the removal of MinIO's files ends the alert", async (t) => {
  const { root, watch, write, wake } = await watched(t);
  await write("photos");
  assert.notEqual(watch.alert, undefined);
  rmSync(join(root, ".minio.sys/format.json"));
  await wake();
  await until("the alert has ended", async () => watch.alert === undefined);
});

test("Import watch: if it cannot read the directory, it warns and the server goes on", async (t) => {
  const { root, wake, warned, write } = await watched(t);
  await write();
  rmSync(join(root, ".minio.sys"), { recursive: true });
  symlinkSync(".minio.sys", join(root, ".minio.sys"));
  await wake();
  assert.match(JSON.stringify(await warned), /ELOOP/);
});

test("Import watch: the running server's status shows the alert, and it stays ready", async (t) => {
  const server = await InProcessServer.create(t);
  const volume = new FakeVolume([server.directory]);
  volume.put("photos", "a", [{ body: "first" }]);
  mkdirSync(join(server.directory, ".minio.sys/buckets/photos"), { recursive: true });
  const control = { print: () => undefined, stop: t.signal, die: assert.ifError };
  await importMinio(server.settings(rootVariables()), silentLogger, control);
  await server.start();

  volume.put("photos", "late", [{ body: "late" }]);
  mkdirSync(join(server.directory, ".minio.sys/tmp"));

  const headers = { authorization: `Basic ${btoa(`${rootKey.id}:${rootKey.secret}`)}` };
  await server.until("the status shows it", async () => {
    const { trouble } = (await (await fetch(`${server.apiUrl}/v1/cluster`, { headers })).json()) as ClusterStatusJson;
    return /MinIO has written/.test(trouble ?? "");
  });
  assert.equal((await fetch(`${server.apiUrl}/readyz`)).status, 200);
});
