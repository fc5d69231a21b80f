import type { NodeId } from "../../node/base/ids.ts";
import { systemRandom } from "../../node/base/random-source.ts";
import { FileKey } from "../../node/encryption/file-key.ts";
import { OperatorKey } from "../../node/encryption/operator-key.ts";
import type { InProcessCluster } from "./in-process-cluster.ts";

/** Gives the cluster an encryption key that only `holders` report to have. No node can use it. */
export async function announceKey(cluster: InProcessCluster, holders: readonly NodeId[]): Promise<OperatorKey> {
  const bytes = Buffer.alloc(32, 1);
  const key = new OperatorKey({ name: "a-key", bytes });
  const keys = [{ id: new FileKey(bytes).id, wraps: [key.wrap(bytes, systemRandom)] }];
  await cluster.node(0).replication.propose({ type: "set-cluster-keys", revision: 1, keys });
  for (const id of holders) cluster.statusOverrides.set(id, { encryptionKeys: [key] });
  return key;
}
