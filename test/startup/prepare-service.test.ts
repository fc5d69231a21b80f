import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError } from "../../node/base/errors.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { createMetrics } from "../../node/base/telemetry/metrics.ts";
import { runUntilStopped } from "../../node/node.ts";
import { systemEnvironment } from "../../node/startup/environment.ts";
import { InProcessServer, rootVariables } from "../server/in-process-server.ts";
import { until } from "../support/until.ts";

test("Prepare: a sole voter that cannot finish keeps S3 closed, reports why, and can be stopped", async (t) => {
  const server = await InProcessServer.create(t);
  const { config, self, lock } = await server.open(rootVariables());
  await lock.release();
  const stop = new AbortController();
  const running = runUntilStopped({
    config,
    nodeId: self.id,
    logger: silentLogger,
    environment: { ...systemEnvironment, newMetrics: createMetrics },
    stop: stop.signal,
    die: (error) => assert.fail(String(error)),
    prepare: () => Promise.reject(new DepositoError("no-quorum", "the log is stuck")),
  });

  try {
    await until("the reason is reported", async () => {
      const response = await fetch(`${server.apiUrl}/readyz`);
      return (await response.text()).includes("the log is stuck") && response.status === 503;
    });
    await assert.rejects(fetch(`${server.s3Url}/minio/health/live`));
  } finally {
    stop.abort(new DepositoError("no-quorum", "this node is stopping"));
    await running;
  }
});
