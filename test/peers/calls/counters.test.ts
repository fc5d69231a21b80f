import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { HttpMetrics } from "../../../node/api/observability/http-metrics.ts";
import { parseClientId } from "../../../node/base/ids.ts";
import { createMetrics } from "../../../node/base/telemetry/metrics.ts";
import { pair } from "../support/pair.ts";

test("counters: a peer sends its S3 counters, with the traffic of the given client", async () => {
  const client = parseClientId(randomUUID());
  const metrics = new HttpMetrics(createMetrics());
  metrics.recordResponse("s3 GET /", "GET", 200, 100, 3, 5, client);
  const { coordinator, holder } = await pair({ counters: (id) => metrics.counters(id) });
  for (const id of [client, undefined]) {
    const answer = await coordinator.client().counters(holder.id, id);
    assert.deepEqual(answer, { ...metrics.counters(id), process: answer.process });
    assert.equal(answer.clientTraffic.sentBytes, id === undefined ? 0 : 5);
  }
});
