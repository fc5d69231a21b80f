import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import type { JobStatus } from "../../../node/base/flow/job.ts";
import { pair } from "../support/pair.ts";

test("jobs: a peer lists its jobs, and one that refuses the call as older releases do has none", async () => {
  const lastError = { at: 1, code: "remote-full", message: "full" };
  const jobs: JobStatus[] = [
    { name: "backup", remote: "far", state: "retrying", task: undefined, failures: 2, lastError },
  ];
  let isOld = false;
  const { coordinator, holder } = await pair({
    jobs: () => {
      if (isOld) throw new DepositoError("invalid-request", "the call is not supported on this connection");
      return jobs;
    },
  });
  assert.deepEqual(await coordinator.client().jobs(holder.id), jobs);
  isOld = true;
  assert.deepEqual(await coordinator.client().jobs(holder.id), []);
});
