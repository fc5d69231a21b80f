import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmissionControl } from "../../../node/api/options.ts";
import { systemClock } from "../../../node/base/clock.ts";
import { FairSharePool, type Owner } from "../../../node/base/flow/fair-share-pool.ts";
import { until } from "../../support/until.ts";
import { bareResponse } from "../support/bare-response.ts";
import { S3Client } from "./support/s3-client.ts";
import { startS3Nodes } from "./support/start-server.ts";

const cluster = await startS3Nodes();

test("S3: a request waits for the slots that it shares with the HTTP API, and health checks do not", async (t) => {
  const admission = createAdmissionControl({
    clock: systemClock,
    limits: { requestsInFlight: 2, waitingBytes: 1 << 20 },
  });
  const s3 = await S3Client.open(cluster, 0, {}, admission);
  for (const [owners, owner] of [
    [admission.arrivals, "127.0.0.1"],
    [admission.clients, cluster.client],
  ] as const) {
    const holder = bareResponse();
    await owners.acquire(owner, holder);
    const { mock } = t.mock.method(owners, "acquire");
    const waiting = s3.request("GET", "/");
    await until("the request waits", () => mock.callCount() === 1);
    assert.equal((await fetch(`http://127.0.0.1:${s3.port}/minio/health/live`)).status, 200);
    holder.emit("close");
    assert.equal((await waiting).status, 200);
  }
});

/** Records the size of each acquisition. */
class RecordingPool extends FairSharePool {
  readonly taken: number[] = [];

  override tryAcquire(owner: Owner, count = 1): boolean {
    this.taken.push(count);
    return super.tryAcquire(owner, count);
  }
}

test("S3: every large XML document reserves memory from the shared pool", async () => {
  const memory = new RecordingPool(64 << 20);
  const admission = createAdmissionControl(
    { clock: systemClock, limits: { requestsInFlight: 8, waitingBytes: 0 } },
    memory,
  );
  const s3 = await S3Client.open(cluster, 0, {}, admission);
  const padding = " ".repeat(100_000);
  await s3.request("PUT", "/photos");
  for (const [method, subresource, root] of [
    ["PUT", "cors", "CORSConfiguration"],
    ["PUT", "acl", "AccessControlPolicy"],
    ["PUT", "tagging", "Tagging"],
    ["POST", "delete", "Delete"],
  ] as const) {
    const body = `<${root}>${padding}</${root}>`;
    await s3.request(method, `/photos?${subresource}`, { body });
    assert.deepEqual(memory.taken.splice(0), [4 * body.length], subresource);
  }
});
