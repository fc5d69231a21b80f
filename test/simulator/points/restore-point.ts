/** Restores one point with only the bucket and the operator's keys, and reads every file in it. */

import assert from "node:assert/strict";
import { choosePoint } from "../../../client/base/choose-point.ts";
import type { BackupRow } from "../../../node/backup/read.ts";
import { hasCode } from "../../../node/base/errors.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { readObject } from "../../../node/catalog/remotes/read-remotes.ts";
import { readMeta } from "../../../node/catalog/tables/meta.ts";
import { Keyring } from "../../../node/encryption/cluster-keys.ts";
import type { OperatorKey } from "../../../node/encryption/operator-key.ts";
import { RangeOpener } from "../../../node/encryption/sealed-file.ts";
import { planRestore } from "../../../node/remote/backups/plan-restore.ts";
import type { MasterKey } from "../../../node/remote/format/keyring.ts";
import { readSealed } from "../../../node/remote/format/sealed-blob.ts";
import { readKeyChain } from "../../../node/remote/key-chain.ts";
import { readOwner, unlessForeign } from "../../../node/remote/owner.ts";
import type { RemoteStore } from "../../../node/remote/types.ts";
import { TestCatalog } from "../../catalog/support/fixture.ts";
import { allFiles, checkCatalog } from "../../catalog/support/invariant-checker.ts";
import { sha256Of } from "../../support/sha256.ts";
import { Violation } from "../checkers/violation.ts";
import { remoteCredentials } from "../clients/remote-operator.ts";
import { type Files, leftOut } from "./file-history.ts";

export interface OperatorSecrets {
  readonly recoveryKey: MasterKey;
  /** Empty unless the store encrypts every file. */
  readonly encryptionKeys: readonly OperatorKey[];
}

export interface RestoredPoint {
  readonly id: string;
  readonly catalog: TestCatalog;
  readonly files: Files;
}

const never = new AbortController().signal;

/**
 * Without `id`, the restore makes its default choice.
 * @throws {Violation} if the restore fails, its rows are inconsistent, or it lacks a file without saying so.
 */
export async function restorePoint(store: RemoteStore, secrets: OperatorSecrets, id?: string): Promise<RestoredPoint> {
  try {
    const { catalog, plan } = await restoreCatalog(store, secrets, id);
    assert.deepEqual([plan.isPartial, plan.lost.count], [false, plan.lost.examples.length]);
    checkCatalog(catalog, true);
    const clusterKeys = new Keyring(() => catalog, secrets.encryptionKeys);
    const owner = await unlessForeign(readOwner(store, secrets.recoveryKey, never));
    const keys = owner?.keys ?? (await readKeyChain(store, secrets.recoveryKey, never));
    const keyOf = ({ remote }: FileRecord) => {
      const object = remote?.location && readObject(catalog, remote.id, remote.location.objectId);
      return keys.find(({ number }) => number === object?.keyNumber) ?? secrets.recoveryKey;
    };
    const files = new Map(plan.lost.examples.map(({ name }) => [name, leftOut]));
    for (const file of allFiles(catalog).filter(({ name }) => !files.has(name))) {
      assert.equal(file.blob.seal !== undefined, secrets.encryptionKeys.length > 0, `the encryption of ${file.name}`);
      files.set(file.name, sha256Of(await readFile(store, keyOf(file), clusterKeys, file)));
    }
    return { id: plan.id, catalog, files };
  } catch (cause) {
    throw new Violation("PointsRestore", `point ${id ?? "by default"}: ${String(cause)}`, { cause });
  }
}

/** Restores only the metadata, so it also takes a partial backup. */
export async function restoreCatalog(store: RemoteStore, { recoveryKey }: OperatorSecrets, id: string | undefined) {
  const plan = await planRestore({
    store,
    address: { url: "https://remote.example", bucket: "restored", prefix: "", region: "simulated" },
    credentials: remoteCredentials,
    recoveryKey,
    sealingKeys: { clients: [], remotes: [Buffer.alloc(32, "a new cluster")] },
    backupId: id,
    ownership: "leave",
    nowMs: 0,
    choosePoint,
    onDamaged: (_, error) => assert.fail(error),
    signal: never,
  });
  const writes: BackupRow[] = [];
  await plan.read(async (rows) => {
    for (const { key, value } of rows) writes.push({ key: Buffer.from(key), value: Buffer.from(value) });
  });
  const meta = readMeta({ get: (key) => writes.find((row) => Buffer.compare(row.key, key) === 0)?.value });
  return { plan, catalog: new TestCatalog(undefined, [], () => ({ writes, meta })) };
}

export async function isReadable(store: RemoteStore, secrets: OperatorSecrets, file: FileRecord): Promise<boolean> {
  try {
    await readBlob(store, secrets.recoveryKey, file);
    return true;
  } catch (error) {
    if (hasCode(error, "remote-damaged") || hasCode(error, "remote-not-found")) return false;
    throw error;
  }
}

function readBlob(store: RemoteStore, recoveryKey: MasterKey, { name, blob, remote }: FileRecord) {
  assert.ok(remote?.location, `${name} has no location`);
  return Array.fromAsync(readSealed(store, recoveryKey.key, remote.location, blob, undefined, never));
}

async function readFile(store: RemoteStore, recoveryKey: MasterKey, clusterKeys: Keyring, file: FileRecord) {
  const chunks = await readBlob(store, recoveryKey, file);
  const { seal } = file.blob;
  if (seal === undefined) return Buffer.concat(chunks);
  const opener = new RangeOpener(clusterKeys.require(seal.keyId), seal, { start: 0, end: seal.sizeBytes });
  return Buffer.concat([...opener.update(Buffer.concat(chunks))]);
}
