import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { choosePoint } from "../../../client/base/choose-point.ts";
import { readRemotes } from "../../../node/catalog/remotes/read-remotes.ts";
import { isRemotesKey } from "../../../node/catalog/tables/remote-keys.ts";
import { planRestore, type RestoreRequest } from "../../../node/remote/backups/plan-restore.ts";
import { offsite, signal } from "../remote/support/remote-cluster.ts";
import { newSealingKeys } from "../remote-backup/support.ts";
import { startWithBackup } from "./support.ts";

/** Restores from the backup `usb`, whose newest point names the mirror `cloud`. */
async function start(t: TestContext) {
  const far = await startWithBackup(t);
  await far.addMirror("cloud");
  await far.save({ one: 10 });
  const { url, bucket, prefix, region } = far.mirror("cloud") ?? assert.fail();
  const restore = async (changes: Partial<RestoreRequest>) => {
    const plan = await planRestore({
      store: far.store("usb"),
      address: { url, bucket, prefix, region },
      credentials: { accessKeyId: "another", secretAccessKey: "key" },
      recoveryKey: far.secrets.recoveryKey,
      sealingKeys: newSealingKeys,
      backupId: undefined,
      ownership: "take",
      nowMs: far.cluster.clock.wallMs() + 30 * 86_400_000,
      choosePoint,
      onDamaged: (_, error) => assert.fail(error),
      signal,
      ...changes,
    });
    let value: Uint8Array | undefined;
    await plan.read(async (rows) => {
      value ??= rows.find(({ key }) => isRemotesKey(key))?.value;
    });
    return readRemotes({ get: () => value })[0] ?? assert.fail();
  };
  return { restore };
}

test("Restore: a backup that has been idle for weeks takes its mirrors only with consent", async (t) => {
  const { restore } = await start(t);

  await assert.rejects(restore({ ownership: "take-if-idle" }), /other stores \(cloud\).*--take-over/);
});

test("Restore: a mirror with the source's address stays, unless it has the source's key too", async (t) => {
  const { restore } = await start(t);

  assert.equal((await restore({})).mirrors?.[0]?.name, "cloud");
  assert.equal((await restore({ credentials: offsite.credentials })).mirrors, undefined);
});
