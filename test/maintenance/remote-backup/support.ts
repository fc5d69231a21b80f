/** A cluster with a remote in memory, and the calls that back it up and plan its restore. */

import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { choosePoint } from "../../../client/base/choose-point.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import type { RemoteRecord, RemoteSettings } from "../../../node/catalog/model/remote-types.ts";
import { readRemotes } from "../../../node/catalog/remotes/read-remotes.ts";
import { readMeta } from "../../../node/catalog/tables/meta.ts";
import { backUp } from "../../../node/maintenance/remote-backup/back-up.ts";
import { BackupMemory } from "../../../node/maintenance/remote-backup/backup-memory.ts";
import type { BackupOptions } from "../../../node/maintenance/remote-backup/write-backup.ts";
import { planRestore, type RestoreRequest } from "../../../node/remote/backups/plan-restore.ts";
import { keyCheckOf, newestKey, newKeyring } from "../../../node/remote/format/keyring.ts";
import { createTestRemotes } from "../../remote/support/test-remotes.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

export const signal = new AbortController().signal;
export const intervalMs = 15 * 60_000;
export const newSealingKeys = { clients: [Buffer.alloc(32, 1)], remotes: [Buffer.alloc(32, 2)] };

export async function clusterWithRemote(t: TestContext, changed: Partial<RemoteSettings> = {}) {
  const cluster = await InProcessCluster.start({ nodes: 1 }, t);
  const { remote: store, clock } = cluster;
  const { replication } = cluster.node(0);
  const { clusterId } = readMeta(replication.catalog);
  const remotes = createTestRemotes({ connect: async () => store, clusterId: () => clusterId, clock });
  const secrets = await remotes.secrets();
  const keys = newKeyring(systemRandom);
  const budget = { maxBytesPerSecond: 0, scrubRequestsPerDay: 0, scrubBytesPerDay: 0 };
  const address = { url: "http://127.0.0.1:1", bucket: "bucket", prefix: "", region: "us-east-1" };
  const add = async (name: string) => {
    const remote = {
      ...address,
      name,
      prefix: `${name}/`,
      sealedCredentials: secrets.sealCredentials({ accessKeyId: name, secretAccessKey: "old" }),
      sealedKeys: secrets.sealKeys(keys),
      keyCheck: keyCheckOf(keys),
      settings: { ...budget, backupEveryMs: intervalMs, keepBackups: 2, ...changed },
    };
    assert.notEqual((await replication.propose({ type: "add-remote", remote })).type, "refused");
  };
  await add("offsite");
  const record = (): RemoteRecord => readRemotes(replication.catalog)[0] ?? assert.fail();
  const provenInTerm = replication.raft().term;
  await replication.propose({ type: "note-owner", remoteId: record().id, isForeign: false, provenInTerm });
  const options: BackupOptions = {
    replication,
    remotes,
    clock,
    random: systemRandom,
    logger: silentLogger,
    backupMemory: new BackupMemory(),
    snapshotCatalog: async () => replication.catalog.snapshot(),
  };
  const damaged: string[] = [];
  const request: RestoreRequest = {
    store,
    address: { ...address, bucket: "moved" },
    credentials: { accessKeyId: "new", secretAccessKey: "new" },
    sealingKeys: newSealingKeys,
    recoveryKey: newestKey(keys),
    backupId: undefined,
    ownership: "take",
    nowMs: clock.wallMs(),
    choosePoint,
    onDamaged: (id) => damaged.push(id),
    signal,
  };
  return {
    cluster,
    store,
    keys,
    secrets,
    clusterId,
    options,
    damaged,
    add,
    record,
    backUp: async () => (await backUp(options, record().id, signal)).backup,
    plan: (changes: Partial<RestoreRequest> = {}) => planRestore({ ...request, ...changes }),
    storedIds: () => [...store.objects.keys()].flatMap((key) => /^backups\/(.*)/.exec(key)?.[1] ?? []).sort(),
  };
}
