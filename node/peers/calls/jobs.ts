/** Both sides of the peer call `jobs`, which lists a node's background jobs when an operator asks for them. */

import { z } from "zod";
import { type JobStatus, jobStates } from "../../base/flow/job.ts";
import type { ConnectionPool } from "../rpc/connection-pool.ts";
import type { CallHandler } from "../rpc/serve-calls.ts";
import { malformedResponse } from "./arguments.ts";

const count = z.int().min(0);
const jobList = z.array(
  z.object({
    name: z.string(),
    remote: z.string().optional(),
    /** A state that only a newer release knows counts as idle. */
    state: z.enum(jobStates).catch("idle"),
    task: z.string().optional(),
    progress: z.number().min(0).max(1).optional(),
    remaining: count.optional(),
    lastDoneAt: count.optional(),
    failures: count,
    lastError: z.object({ at: count, code: z.string(), message: z.string() }).optional(),
  }),
);

export async function listJobs(pool: ConnectionPool): Promise<readonly JobStatus[]> {
  const { args } = await pool.call("shared", "jobs", null);
  const { data } = jobList.safeParse(args);
  if (data === undefined) throw malformedResponse(pool.peer, "list of jobs");
  return data;
}

export const serveJobs: CallHandler = async ({ services }) => ({ args: services.jobs() });
