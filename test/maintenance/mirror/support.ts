/** A cluster with a backup and its mirrors in memory, and restores from one store alone. */

import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { isPoint } from "../../../node/catalog/remotes/backups.ts";
import { readMirrorByName } from "../../../node/catalog/remotes/mirrors.ts";
import { readBackupRemote } from "../../../node/catalog/remotes/read-remotes.ts";
import type { RemoteTuning } from "../../../node/maintenance/remote-tuning.ts";
import { parseRecoveryKey } from "../../../node/remote/format/recovery-key.ts";
import { MemoryRemote } from "../../remote/support/memory-remote.ts";
import { restorePoint } from "../../simulator/points/restore-point.ts";
import { InProcessCluster, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";
import { sha256Of } from "../../support/sha256.ts";
import { offsite, partBytes, signal } from "../remote/support/remote-cluster.ts";

export const largeBytes = 3 * partBytes + 1;

export async function startWithBackup(t: TestContext, tuning: Partial<RemoteTuning> = {}) {
  const stores = new Map<string, MemoryRemote>();
  const store = (name: string) => stores.getOrInsertComputed(name, () => new MemoryRemote({ minPartBytes: partBytes }));
  const remoteTuning = {
    partBytes,
    maxRetryMs: 2000,
    scanEveryMs: 1000,
    readerGraceMs: 2000,
    listEveryMs: 20_000,
    packQuietMs: 20,
    ...tuning,
  };
  const cluster = await InProcessCluster.start(
    { nodes: 1, reconciling: true, remoteStore: ({ bucket }) => store(bucket), remoteTuning },
    t,
  );
  const { service, replication } = cluster.node(0);
  const { remotes } = service;
  const place = (name: string) => ({ ...offsite, name, bucket: name });
  const settings = { backupEveryMs: 0, keepBackups: 1 };
  const historyMs = 30 * 86_400_000;
  const added = await remotes.add({ ...place("usb"), isBackup: true, isProtected: false, settings, historyMs });
  const secrets = { recoveryKey: parseRecoveryKey(added.recoveryKey), encryptionKeys: [] };
  const backup = () => readBackupRemote(replication.catalog) ?? assert.fail("no backup");
  const mirror = (name: string) => readMirrorByName(replication.catalog, name)?.mirror;
  const files = new Map<string, string>();
  /** The files of each point. */
  const points = new Map<string, ReadonlyMap<string, string>>();
  const settle = <Result>(work: Promise<Result>) => cluster.advanceUntilSettled(work);
  const write = async (sizes: Record<string, number | undefined>) => {
    for (const [name, sizeBytes] of Object.entries(sizes))
      if (sizeBytes === undefined) {
        await service.remove(parseFileName(name), { grant: cluster.grant, ...noPreconditions });
        files.delete(name);
      } else {
        const bytes = someBytes(sizeBytes);
        await cluster.deposit(0, name, bytes);
        files.set(name, sha256Of(bytes));
      }
  };
  const coverIds = (name: string) =>
    [...store(name).objects.keys()].flatMap((key) => /^backups\/(.*)/.exec(key)?.[1] ?? []);
  const ids = (backups: readonly { readonly id: string }[] = []) => backups.map(({ id }) => id).join();
  return {
    cluster,
    replication,
    remotes,
    store,
    backup,
    mirror,
    secrets,
    settle,
    write,
    coverIds,
    dataKeys: (name: string) => [...store(name).objects.keys()].filter((key) => key.startsWith("data/")).sort(),
    addMirror: (name: string, consent?: "all") =>
      settle(remotes.mirrors.add({ ...place(name), settings: { copyEveryMs: 1000 } }, consent && { consent })),
    untilMirrored: (name: string) =>
      cluster.until(() => ids(mirror(name)?.backups) === ids(backup().backups), `${name} has the backup's points`),
    /** Returns the id of a point with these changes. */
    save: async (sizes: Record<string, number | undefined>) => {
      await write(sizes);
      await cluster.until(async () => (await remotes.list())[0]?.pending.files === 0, "everything is uploaded");
      const made = await settle(remotes.backUp(backup().name, signal));
      assert.ok(isPoint(made));
      points.set(made.id, new Map(files));
      return made.id;
    },
    verify: (name: string) => settle(remotes.verify(name, undefined, signal)),
    /** Restores the points from that store alone, by default all that it has. */
    assertRestores: async (name: string, wanted = coverIds(name)) => {
      const frozen = new MemoryRemote();
      for (const [key, bytes] of store(name).objects) frozen.objects.set(key, bytes);
      for (const id of wanted) {
        const restored = await restorePoint(frozen, secrets, id);
        if (points.has(id)) assert.deepEqual(restored.files, points.get(id));
      }
    },
    damage: (name: string, key: string, at = 5) => {
      const bytes = Buffer.from(store(name).objects.get(key) ?? assert.fail(`${name} lacks ${key}`));
      store(name).objects.set(key, bytes.fill(~(bytes[at] ?? 0), at, at + 1));
    },
  };
}
