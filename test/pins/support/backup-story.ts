/** Makes one backup of each form that level 9 has, on a remote in memory. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import type { ObjectId } from "../../../node/catalog/model/remote-types.ts";
import { isRun } from "../../../node/catalog/remotes/backups.ts";
import { readObject } from "../../../node/catalog/remotes/read-remotes.ts";
import { offsite, signal, startWithRemote } from "../../maintenance/remote/support/remote-cluster.ts";
import { createTestRemotes } from "../../remote/support/test-remotes.ts";

/** From oldest to newest. */
export const backupForms = ["one run", "several runs", "late upload", "partial"] as const;
export type BackupForm = (typeof backupForms)[number];

export async function makeBackups(t: TestContext) {
  const far = await startWithRemote(t, { nodes: 1, level: 9, settings: { keepBackups: 10 } });
  const { cluster, store } = far;
  await far.replication.propose({ type: "set-remote", remoteId: far.id, historyMs: 86_400_000 });
  const record = () => far.record() ?? assert.fail();
  const put = (name: string, text: string) => cluster.deposit(0, name, Buffer.from(text));
  const backUp = async () => (await far.service.remotes.backUp(offsite.name, signal)).id;
  const holdUploads = () => {
    store.beforeCall = ({ method, key }) => {
      const isBlob = key.startsWith("data/") && !isRunKey(key);
      if (method === "put" && isBlob) throw new DepositoError("remote-unreachable", "the line is down");
    };
  };
  const isRunKey = (key: string) => {
    const object = readObject(far.replication.catalog, far.id, key.slice("data/".length) as ObjectId);
    return object !== undefined && isRun(object);
  };

  for (const name of ["kept", "replaced", "removed"]) await put(`far/${name}`, name);
  await far.untilUploaded();
  const oneRun = await backUp();

  await put("far/replaced", "new bytes");
  await far.untilUploaded();
  await backUp();
  await far.remove("far/removed");
  const severalRuns = await backUp();

  // The file is replaced before its upload, so only the point needs its first blob.
  holdUploads();
  await put("far/late", "awaited bytes");
  await backUp();
  const awaited = () => record().backups.find(({ isAwaited, summary }) => isAwaited && summary);
  await cluster.until(() => awaited() !== undefined, "the leader awaits a backup");
  const lateUpload = awaited()?.id ?? assert.fail();
  await put("far/late", "later bytes");
  store.beforeCall = undefined;
  const isComplete = () => record().backups.some(({ id, summary }) => id === lateUpload && summary?.isPoint);
  await cluster.until(isComplete, "the backup is a point");
  await far.untilUploaded();

  holdUploads();
  await put("far/waiting", "never uploaded");
  const partial = await backUp();
  far.lead(undefined);

  const { keys } = await createTestRemotes({ connect: async () => store }).open(record());
  const ids: Record<BackupForm, string> = {
    "one run": oneRun,
    "several runs": severalRuns,
    "late upload": lateUpload,
    partial,
  };
  return { store, keys, ids };
}
