/** What only this node knows of its settings, certificate, audit log, identity provider, proxies and jobs, for its status. */

import type { Clock } from "../base/clock.ts";
import { hasCode } from "../base/errors.ts";
import type { Jobs } from "../base/flow/job.ts";
import type { CertificateWatcher } from "../config/certificate-watcher.ts";
import type { Replication } from "../consensus/types.ts";
import type { NodeStatus } from "../peers/streams/node-status.ts";
import { type ProviderRules, providerDigestOf, roleFailure } from "../service/policy/provider-rules.ts";

export type FeatureReport = Pick<
  NodeStatus,
  | "certificateRenewByMs"
  | "certificateFailure"
  | "auditLoss"
  | "providerDigest"
  | "providerFailure"
  | "untrustedProxy"
  | "turnedAway"
  | "failingJobs"
  | "repeatedSettings"
  | "notifications"
  | "repairs"
  | "erased"
  | "waitingForSpace"
  | "evictionCausedAt"
  | "isWaitingToStop"
>;

interface Sources {
  readonly certificate: CertificateWatcher | undefined;
  readonly audit: { readonly loss: NodeStatus["auditLoss"] } | undefined;
  readonly identity: { readonly failure: NodeStatus["providerFailure"] } | undefined;
  readonly openid: ProviderRules | undefined;
  readonly replication: Pick<Replication, "catalog">;
  readonly clock: Clock;
  readonly proxies: { readonly latest: NodeStatus["untrustedProxy"] };
  readonly overload?: { readonly turnedAway: number };
  readonly jobs: Jobs;
  readonly notifications?: { report(): NodeStatus["notifications"] };
  readonly repeatedSettings?: NodeStatus["repeatedSettings"];
  readonly repairs?: { readonly recent: NodeStatus["repairs"] };
  readonly stopAnnouncement?: { readonly isActive: boolean };
  readonly erasureFile: Pick<NodeStatus, "erased">;
}

/** Keeps the status small. The log has all of them. */
const maxRepeatedSettings = 10;

/** Omits what is undefined, because the status is sent every second. */
export function featureReport(sources: Sources): FeatureReport {
  const { certificate, audit, identity, proxies, jobs, erasureFile, repeatedSettings = [] } = sources;
  const notifications = sources.notifications?.report();
  const providerFailure = failureOfRole(sources) ?? identity?.failure;
  const repairs = sources.repairs?.recent ?? [];
  const failingJobs = jobs.failing();
  const { waitingForSpace, evictionCausedAt } = jobs.spaceReport();
  return {
    ...(certificate && { certificateRenewByMs: certificate.renewByMs }),
    ...(certificate?.failure !== undefined && { certificateFailure: certificate.failure }),
    ...(audit?.loss && { auditLoss: audit.loss }),
    providerDigest: providerDigestOf(sources.openid),
    ...(providerFailure && { providerFailure }),
    ...(proxies.latest && { untrustedProxy: proxies.latest }),
    ...overloadOf(sources),
    ...(erasureFile.erased && { erased: erasureFile.erased }),
    ...(failingJobs.length > 0 && { failingJobs }),
    ...(notifications && { notifications }),
    ...(repeatedSettings.length > 0 && { repeatedSettings: repeatedSettings.slice(0, maxRepeatedSettings) }),
    ...(repairs.length > 0 && { repairs }),
    ...(waitingForSpace.length > 0 && { waitingForSpace }),
    ...(evictionCausedAt > 0 && { evictionCausedAt }),
    ...(sources.stopAnnouncement?.isActive === true && { isWaitingToStop: true }),
  };
}

function overloadOf({ overload }: Sources): Pick<NodeStatus, "turnedAway"> {
  const turnedAway = overload?.turnedAway ?? 0;
  return turnedAway > 0 ? { turnedAway } : {};
}

function failureOfRole({ replication, openid, clock }: Sources): NodeStatus["providerFailure"] {
  try {
    const message = roleFailure(replication.catalog, openid);
    return message === undefined ? undefined : { at: Math.round(clock.wallMs()), message };
  } catch (error) {
    // The catalog is closed while the node stops.
    if (hasCode(error, "no-quorum")) return undefined;
    throw error;
  }
}
