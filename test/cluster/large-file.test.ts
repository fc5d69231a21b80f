import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { DepositoClient } from "../../client/index.ts";
import { pseudoBytes } from "../client/support/pseudo-bytes.ts";
import { startCluster } from "../support/cluster.ts";
import type { ClusterMember } from "../support/cluster-member.ts";
import type { Transfer, TransferReport } from "./large-file-child.ts";

const child = fileURLToPath(new URL("large-file-child.ts", import.meta.url));
/** Use 2048 for the long run. Memory use must not depend on the size. */
const sizeMiB = Number(process.env["DEPOSITO_TEST_FILE_MIB"] ?? 64);
const sizeBytes = sizeMiB * 1024 * 1024;
const maxMemoryMiB = 200;

/** Runs one transfer in a child process, and kills its coordinator halfway through. */
async function transferOver(coordinator: ClusterMember, transfer: Transfer): Promise<TransferReport> {
  const process = fork(child, [JSON.stringify(transfer)]);
  const { promise, resolve, reject } = Promise.withResolvers<TransferReport>();
  process.on("message", (message) => {
    if (message !== "half") return resolve(message as TransferReport);
    void coordinator.kill().then(() => process.send("go on"));
  });
  process.once("exit", (code) => reject(new Error(`the transfer process exited with ${code}`)));
  return await promise;
}

test(`Library: a file of ${sizeMiB} MiB is deposited and retrieved within ${maxMemoryMiB} MiB of memory while its coordinator is killed`, async (t) => {
  const cluster = await startCluster(t);
  const [n1, n2, n3] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
  const { clientId, secret } = await DepositoClient.register({ endpoints: [n1.api] });
  const hash = createHash("sha256");
  for await (const piece of pseudoBytes(sizeBytes)) hash.update(piece);
  const sha256 = hash.digest("hex");

  const through = (direction: "put" | "get", ...coordinators: readonly ClusterMember[]): Transfer => {
    return { direction, endpoints: coordinators.map(({ api }) => api), clientId, secret, sizeBytes };
  };
  const put = await transferOver(n1, through("put", n1, n2, n3));
  n1.start();
  await cluster.waitReady();
  const get = await transferOver(n2, through("get", n2, n3, n1));
  t.diagnostic(
    `peak memory: ${Math.round(put.peakMiB)} MiB to deposit it, ${Math.round(get.peakMiB)} MiB to retrieve it`,
  );
  for (const done of [put, get]) {
    assert.deepEqual([done.sizeBytes, done.sha256], [sizeBytes, sha256]);
    assert.ok(done.retries > 0, "the transfer was not retried");
    assert.ok(done.peakMiB <= maxMemoryMiB, `peak memory was ${done.peakMiB} MiB`);
  }
});
