/** JSON schemas of the HTTP API's list of background jobs. */

import { z } from "zod";

const count = z.int().nonnegative();

const job = z
  .object({
    name: z.string().meta({ description: "Names may change between releases", example: "scrub" }),
    remote: z.string().nullable().meta({ description: "The remote that the job works on" }),
    state: z.enum(["idle", "running", "retrying", "standby"]).meta({
      description: "`retrying` waits after a failure. `standby` is a job of the leader on a node that does not lead",
    }),
    task: z.string().nullable().meta({ description: "The part that the job is working on, if it has several" }),
    progress: z.number().min(0).max(1).nullable().meta({ description: "The completed fraction of the current pass" }),
    remaining: count.nullable().meta({ description: "How many items wait for the job" }),
    failures: count.meta({ description: "How many steps in a row have failed" }),
    lastError: z
      .object({ at: z.iso.datetime(), code: z.string(), message: z.string() })
      .nullable()
      .meta({ description: "The last error since the job was started. It stays after the job has recovered" }),
  })
  .meta({ id: "Job" });
export type JobJson = z.infer<typeof job>;

/** The response to `GET /v1/cluster/jobs`. */
export const clusterJobs = z
  .object({
    nodes: z.array(
      z.object({
        id: z.string(),
        jobs: z.array(job).nullable().meta({ description: "Null if the node did not respond" }),
      }),
    ),
  })
  .meta({ id: "ClusterJobs" });
export type ClusterJobsJson = z.infer<typeof clusterJobs>;
