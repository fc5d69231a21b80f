/** What only this node knows about its certificate, audit log, identity provider and jobs, for its gossiped status. */

import type { Jobs } from "../base/flow/job.ts";
import type { CertificateWatcher } from "../config/certificate-watcher.ts";
import type { NodeStatus } from "../peers/streams/node-status.ts";

export type FeatureReport = Pick<
  NodeStatus,
  | "certificateRenewByMs"
  | "certificateFailure"
  | "auditLoss"
  | "providerFailure"
  | "failingJobs"
  | "erased"
  | "waitingForSpace"
  | "evictionCausedAt"
>;

interface Sources {
  readonly certificate: CertificateWatcher | undefined;
  readonly audit: { readonly loss: NodeStatus["auditLoss"] } | undefined;
  readonly identity: { readonly failure: NodeStatus["providerFailure"] } | undefined;
  readonly jobs: Jobs;
  readonly erasureFile: Pick<NodeStatus, "erased">;
}

/** Omits what is undefined, because the status is sent every second. */
export function featureReport({ certificate, audit, identity, jobs, erasureFile }: Sources): FeatureReport {
  const failingJobs = jobs.failing();
  const { waitingForSpace, evictionCausedAt } = jobs.spaceReport();
  return {
    ...(certificate && { certificateRenewByMs: certificate.renewByMs }),
    ...(certificate?.failure !== undefined && { certificateFailure: certificate.failure }),
    ...(audit?.loss && { auditLoss: audit.loss }),
    ...(identity?.failure && { providerFailure: identity.failure }),
    ...(erasureFile.erased && { erased: erasureFile.erased }),
    ...(failingJobs.length > 0 && { failingJobs }),
    ...(waitingForSpace.length > 0 && { waitingForSpace }),
    ...(evictionCausedAt > 0 && { evictionCausedAt }),
  };
}
