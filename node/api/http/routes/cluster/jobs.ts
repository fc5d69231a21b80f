/** The HTTP route that lists each node's background jobs. */

import { type ClusterJobsJson, clusterJobs, type JobJson } from "../../../../../client/jobs-wire.ts";
import type { JobStatus } from "../../../../base/flow/job.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { sendCompressedJson } from "../../../response.ts";
import { jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";

/** `GET /v1/cluster/jobs`: only for operators, because an error may name paths, hosts and other clients' files. */
export function jobsRoute({ service }: ApiOptions): Route {
  return {
    method: "get",
    path: "/v1/cluster/jobs",
    auth: "operator",
    doc: {
      summary: "List each node's background jobs, with their state, progress and last error",
      responses: { 200: jsonResponse("The jobs of all nodes", clusterJobs) },
    },
    async handle(exchange) {
      const nodes = await service.clusterJobs();
      const json: ClusterJobsJson = {
        nodes: nodes.map(({ node, jobs }) => ({ id: node, jobs: jobs?.map(jobJson) ?? null })),
      };
      sendCompressedJson(exchange, json);
    },
  };
}

function jobJson({ name, remote, state, task, progress, remaining, failures, lastError }: JobStatus): JobJson {
  return {
    name,
    remote: remote ?? null,
    state,
    task: task ?? null,
    progress: progress ?? null,
    remaining: remaining ?? null,
    failures,
    lastError: lastError === undefined ? null : { ...lastError, at: isoTime(lastError.at) },
  };
}
