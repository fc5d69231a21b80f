import assert from "node:assert/strict";
import { test } from "node:test";
import { clusterJobs } from "../../../../client/jobs-wire.ts";
import { DepositoError } from "../../../../node/base/errors.ts";
import { adminToken } from "../../../api/support/running-api.ts";
import { metricValue } from "../../../support/metric-value.ts";
import { runDeposito } from "../../../support/run-deposito.ts";
import { startCliUser } from "../../support/cli-user.ts";

test("status: prints a hint for unsafe files, and fails for them only with --check", async () => {
  const { api, run } = await startCliUser();
  const outcomes = async (files: object) => {
    api.service.statusScript = (status) => ({ ...status, risk: { ...status.risk, ...files } });
    const [plain, checked] = [await run(["status"]), await run(["status", "--check"])];
    return [plain.code, checked.code, plain.stderr] as const;
  };
  assert.deepEqual(await outcomes({}), [0, 0, ""]);
  for (const [files, code, hint] of [
    [{ short: 1, unreadable: 1, lost: 1 }, 8, /^hint: no node can read the data.*\nhint: deposito status --files/],
    [{ short: 1, unreadable: 1 }, 6, /^hint: start the nodes.*\nhint: deposito status --files/],
    [{ short: 1 }, 6, /^hint: deposito status --files/],
  ] as const) {
    const [plain, checked, stderr] = await outcomes(files);
    assert.deepEqual([plain, checked], [0, code]);
    assert.match(stderr, hint);
  }
});

test("status --jobs: operators see every node's jobs and errors, clients none, and metrics no message", async () => {
  const { api, run } = await startCliUser();
  const { jobs, metrics } = api.cluster.node(1);
  const step = () => Promise.reject(new DepositoError("remote-full", "the secret bucket is full"));
  const job = jobs.add({ name: "backup", remote: "far", step, details: () => ({ progress: 0.25, remaining: 7 }) });
  job.wake();
  await job.stepEnded;
  api.cluster.takeDown(2);
  const operator = { DEPOSITO_ENDPOINTS: `http://127.0.0.1:${api.port}`, DEPOSITO_ADMIN_TOKEN: adminToken };

  const { code, stdout, stderr } = await runDeposito(["status", "--jobs"], operator);
  assert.match(stdout, /^n1 +scrub +idle +0 % +-$/m);
  assert.match(stdout, /^n2 +backup \(far\) +waiting to retry +25 %, 7 left +[\d: -]+ the secret bucket is full$/m);
  assert.match(stderr, /n3 did not respond/);
  assert.equal(code, 6);
  const { nodes } = clusterJobs.parse(JSON.parse((await runDeposito(["status", "--jobs", "--json"], operator)).stdout));
  assert.deepEqual([nodes[1]?.jobs?.at(-1)?.lastError?.code, nodes[2]?.jobs], ["remote-full", null]);

  const asClient = await run(["status", "--jobs"]);
  assert.deepEqual([asClient.code === 0, asClient.stdout], [false, ""]);
  const scraped = await metrics.metrics();
  assert.equal(metricValue(scraped, 'deposito_job_state{name="backup",remote="far",state="retrying"}'), 1);
  assert.doesNotMatch(scraped, /secret bucket/);
});
