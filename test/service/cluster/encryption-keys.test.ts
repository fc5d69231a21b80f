import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import { systemRandom as random } from "../../../node/base/random-source.ts";
import { readClusterKeys } from "../../../node/catalog/tables/cluster-keys.ts";
import { Keyring } from "../../../node/encryption/cluster-keys.ts";
import { OperatorKey } from "../../../node/encryption/operator-key.ts";
import { adoptOperatorKey, encryptionKeyOperations } from "../../../node/service/cluster/encryption-keys.ts";
import { keyTrouble } from "../../../node/service/cluster/key-trouble.ts";
import { foundingOf } from "../../consensus/support/node-disk.ts";
import { InProcessLog, InProcessReplication } from "../../support/in-process-log.ts";
import { nodeStatus } from "../../support/node-status.ts";

const key = new OperatorKey({ name: "a-key", bytes: Buffer.alloc(32, 1) });

function nodeOf(log: InProcessLog, id: string, keys: readonly OperatorKey[]) {
  const replication = new InProcessReplication(id as NodeId, log);
  const of = (node: NodeId) => ({
    status: nodeStatus(node, { encryptionKeys: keys }),
    lastSeenWallMs: 0,
    alive: node === id,
  });
  const options = {
    replication,
    gossip: { of, refreshLocal: () => undefined, isSilent: () => false },
    random,
    operatorKey: keys[0],
    operatorKeys: keys,
  };
  const obstacle = () => keyTrouble(options);
  return { ...options, keyring: new Keyring(() => replication.catalog, keys, obstacle) };
}

test("Cluster keys: nodes that race make one key, and none reports meanwhile that there is no key", async () => {
  const log = new InProcessLog(foundingOf("n1", "n2"));
  const nodes = ["n1", "n2"].map((id) => nodeOf(log, id, [key]));
  for (const { keyring } of nodes) assert.throws(() => keyring.current(), { code: "no-quorum" });

  await Promise.allSettled(nodes.map(adoptOperatorKey));

  for (const { replication } of nodes) await replication.barrier();
  assert.deepEqual(
    nodes.map(({ replication }) => readClusterKeys(replication.catalog).revision),
    [1, 1],
  );
  assert.equal(new Set(nodes.map(({ keyring }) => keyring.current().id)).size, 1);
});

test("Cluster keys: without a key, the refusal names the next step", async () => {
  const keyless = nodeOf(new InProcessLog(foundingOf("n1")), "n1", []);

  const code = "encryption-not-set-up";
  assert.throws(() => keyless.keyring.current(), { code, message: /DEPOSITO_ENCRYPTION_KEY=NAME:BASE64/ });
  await assert.rejects(encryptionKeyOperations(keyless).finishRotation(), /has no encryption key/);
});

test("Cluster keys: no change drops a key or its last wrap, and a rotation waits for nodes that are down", async () => {
  const node = nodeOf(new InProcessLog(foundingOf("n1", "n2")), "n1", [key]);
  await adoptOperatorKey(node);
  const before = readClusterKeys(node.replication.catalog);

  for (const keys of [[], before.keys.map(({ id }) => ({ id, wraps: [] }))]) {
    const outcome = await node.replication.propose({ type: "set-cluster-keys", revision: 2, keys });
    assert.equal(outcome.type, "refused");
  }
  await assert.rejects(encryptionKeyOperations(node).finishRotation(), /the key of n2 is unknown/);

  assert.deepEqual(readClusterKeys(node.replication.catalog), before);
});
