import assert from "node:assert/strict";
import { test } from "node:test";
import type { JobStatus } from "../../../node/base/flow/job.ts";
import { pair } from "../support/pair.ts";

test("jobs: a peer lists its jobs", async () => {
  const lastError = { at: 1, code: "remote-full", message: "full" };
  const jobs: JobStatus[] = [
    { name: "backup", remote: "far", state: "retrying", task: undefined, failures: 2, lastError },
  ];
  const { coordinator, holder } = await pair({
    jobs: () => jobs,
  });
  assert.deepEqual(await coordinator.client().jobs(holder.id), jobs);
});
