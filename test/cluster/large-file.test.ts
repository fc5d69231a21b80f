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
/** 2048 for the long form; the memory must not tell the difference. */
const sizeMiB = Number(process.env["DEPOSITO_TEST_FILE_MIB"] ?? 64);
const sizeBytes = sizeMiB * 1024 * 1024;
const mostMiB = 200;

/** Runs one transfer in a process of its own, and kills the node it talks to when half of the bytes went by. */
async function transferOver(coordinator: ClusterMember, transfer: Transfer): Promise<TransferReport> {
  const process = fork(child, [JSON.stringify(transfer)]);
  const { promise, resolve, reject } = Promise.withResolvers<TransferReport>();
  process.on("message", (message) => {
    if (message !== "half") return resolve(message as TransferReport);
    void coordinator.kill().then(() => process.send("go on"));
  });
  process.once("exit", (code) => reject(new Error(`the process of the transfer ended with ${code}`)));
  return await promise;
}

test(`Library: a file of ${sizeMiB} MiB goes in and out while its node is killed, within ${mostMiB} MiB of memory`, async (t) => {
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
    assert.ok(done.retries > 0, "the node was not missed");
    assert.ok(done.peakMiB <= mostMiB, `${done.peakMiB} MiB were needed`);
  }
});
