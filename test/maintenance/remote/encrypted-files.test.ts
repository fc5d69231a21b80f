import assert from "node:assert/strict";
import { test } from "node:test";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { FileKey } from "../../../node/encryption/file-key.ts";
import { collect, someBytes } from "../../support/in-process-cluster.ts";
import { testKey } from "../../support/test-keys.ts";
import { emptying, partBytes, signal, startWithRemote } from "./support/remote-cluster.ts";

const customerKey = new FileKey(Buffer.alloc(32, 7));

test("Encrypted files: they survive a repair, a remote as their only holder, and its drain", async (t) => {
  const far = await startWithRemote(t, { nodes: 3 });
  const { cluster, service, replication } = far;
  // The last size is streamed from the remote, and the others are read into memory.
  const files = [100, 3 * partBytes, 4 * 2 ** 20].flatMap((sizeBytes) =>
    [{ kind: "s3", key: testKey } as const, { kind: "customer", key: customerKey } as const].map((encryption) => ({
      name: `far/${encryption.kind}-${sizeBytes}`,
      bytes: someBytes(sizeBytes),
      encryption,
    })),
  );
  const replicate = async (replicas: number): Promise<void> => {
    for (const { name } of files) await cluster.setReplicas(name, replicas);
    for (const { name } of files) await cluster.untilReplicated(name, replicas - 1);
  };
  const assertReadable = async (): Promise<void> => {
    for (const { name, bytes, encryption } of files) {
      const retrieval = await service.retrieve(cluster.grant, parseFileName(name));
      const keyed = retrieval.withKey(encryption.kind === "customer" ? customerKey : undefined);
      assert.ok(bytes.equals(await collect(keyed.read({ start: 0, end: bytes.length }, signal))), name);
    }
  };
  const records = () => Promise.all(files.map(({ name }) => cluster.record(0, name)));
  for (const { name, bytes, encryption } of files) await cluster.deposit(0, name, bytes, { encryption });
  await far.untilUploaded();

  await replicate(1);
  await assertReadable();

  await replicate(3);
  for (const { blob, holders } of await records()) await cluster.loseReplicas({ blob, holders: holders.slice(1) });
  await replicate(3);
  await assertReadable();

  await service.remotes.remove("offsite", emptying);
  await replication.propose({ type: "assign-remote", blobIds: (await records()).map(({ blob }) => blob.blobId) });
  await cluster.until(() => far.record() === undefined, "the remote is forgotten");
  await assertReadable();
});
