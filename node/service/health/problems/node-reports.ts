/** The problems that a node reports of its settings, certificate, identity provider, proxies, load, audit log, jobs and repairs. */

import type { NodeStatus } from "../../../peers/streams/node-status.ts";
import { type Finding, problemSource } from "./types.ts";

const codes = [
  "certificate-expired",
  "certificate-expiring",
  "certificate-unusable",
  "sign-on-failing",
  "proxy-untrusted",
  "node-overloaded",
  "audit-log-failing",
  "job-failing",
  "setting-repeated",
  "metadata-repaired",
] as const;
type Found = Generator<Finding<(typeof codes)[number]>>;

/** Only a sign-in calls the provider, so a node may never learn that a failure has ended. */
const providerFailureLastsMs = 3_600_000;
const auditLossLastsMs = 15 * 60_000;
/** Jobs fail for a moment at every election and restart. */
const jobGraceMs = 10 * 60_000;

export const reportedProblems = problemSource(codes, ({ nodes, nowMs }) => {
  const statuses = nodes.flatMap(({ state, status }) => (state === "up" && status !== undefined ? [status] : []));
  return statuses.flatMap((status) => {
    // The times of failures are on the sender's clock.
    const senderMs = status.wallMs ?? nowMs;
    return [
      ...expiryOf(status, nowMs),
      ...signOnOf(status, statuses, senderMs),
      ...failuresOf(status, senderMs),
      ...repeatsOf(status),
      ...repairsOf(status),
    ];
  });
});

function* signOnOf(status: NodeStatus, all: readonly NodeStatus[], nowMs: number): Found {
  const { node, providerFailure: failure } = status;
  const isRecent = failure !== undefined && nowMs - failure.at < providerFailureLastsMs;
  const error = isRecent ? failure.message : providerMismatchOf(status, all);
  if (error === undefined) return;
  const found = { subject: node, values: { node, error }, steps: [step("check-provider")], forClients: false };
  yield { ...found, code: "sign-on-failing", severity: "warning" };
}

function providerMismatchOf({ providerDigest: own }: NodeStatus, all: readonly NodeStatus[]): string | undefined {
  const other = all.find(({ providerDigest }) => providerDigest && providerDigest !== own);
  if (own === undefined || other === undefined) return undefined;
  return own === ""
    ? `it lacks the OpenID settings of ${other.node}, so it refuses people from the provider and their keys`
    : `its CONFIG_URL, CLIENT_ID, CLAIM_NAME or ROLE_POLICY differs from that of ${other.node}, so people's rights depend on the node`;
}

function* expiryOf(
  { node, certificateEndsMs: endsMs, certificateRenewByMs: sinceMs }: NodeStatus,
  nowMs: number,
): Found {
  if (endsMs === undefined) return;
  const values = { node, ends: new Date(endsMs).toISOString() };
  const found = { subject: node, values, steps: [step("renew-certificate")], forClients: true };
  if (nowMs >= endsMs) yield { ...found, code: "certificate-expired", severity: "critical", sinceMs: endsMs };
  else if (sinceMs !== undefined && nowMs >= sinceMs)
    yield { ...found, code: "certificate-expiring", severity: "warning", sinceMs };
}

function* failuresOf(status: NodeStatus, nowMs: number): Found {
  const { node, certificateFailure, untrustedProxy, turnedAway, auditLoss, failingJobs = [] } = status;
  const warning = { severity: "warning", subject: node, forClients: false } as const;
  if (certificateFailure !== undefined)
    yield {
      ...warning,
      code: "certificate-unusable",
      values: { node, error: certificateFailure },
      steps: [step("renew-certificate")],
    };
  if (untrustedProxy !== undefined)
    yield {
      ...warning,
      code: "proxy-untrusted",
      // Anyone can send a proxy's headers, and a stranger must not be able to fail the operator's checks.
      severity: untrustedProxy.isLocal ? "warning" : "info",
      values: { node, address: untrustedProxy.address },
      steps: [step("trust-proxy")],
    };
  if (turnedAway !== undefined)
    yield { ...warning, code: "node-overloaded", values: { node, count: turnedAway }, steps: [step("reduce-load")] };
  if (auditLoss !== undefined && (auditLoss.isFailing || nowMs - auditLoss.at < auditLossLastsMs))
    yield { ...warning, code: "audit-log-failing", values: { node }, steps: [step("check-audit-log")] };
  const stuck = failingJobs.filter(({ sinceMs }) => nowMs - sinceMs >= jobGraceMs);
  if (stuck.length > 0)
    yield {
      ...warning,
      code: "job-failing",
      sinceMs: Math.min(...stuck.map(({ sinceMs }) => sinceMs)),
      values: { node, jobs: stuck.map(({ name, remote }) => (remote === undefined ? name : `${name} (${remote})`)) },
      steps: [{ ...step("list-jobs"), command: "deposito status --jobs" }],
    };
}

function* repeatsOf({ node, repeatedSettings = [] }: NodeStatus): Found {
  if (repeatedSettings.length === 0) return;
  const settings = repeatedSettings.map(
    ({ file, name, earlierLine, line }) => `${name} (${file}:${earlierLine},${line})`,
  );
  const found = { subject: node, values: { node, settings }, steps: [step("set-once")], forClients: false };
  // A warning would make `status --check` fail after an upgrade, for a file with which it passed.
  yield { ...found, code: "setting-repeated", severity: "info" };
}

function* repairsOf({ node, repairs = [] }: NodeStatus): Found {
  if (repairs.length === 0) return;
  const times = repairs.map(({ at }) => at);
  const values = { node, paths: repairs.map(({ path }) => path), last: new Date(Math.max(...times)).toISOString() };
  const found = { subject: node, values, steps: [step("check-disk-health")], forClients: false };
  yield { ...found, code: "metadata-repaired", severity: "warning", sinceMs: Math.min(...times) };
}

function step(code: string) {
  return { code, values: {}, reversible: true };
}
