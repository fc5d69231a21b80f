/** The problems of the nodes' disks: too little space, damage, and more data than the scrub can verify in time. */

import type { NodeId } from "../../../base/ids.ts";
import { headroomBytes, usableBytesOf } from "../../../maintenance/disk/capacity.ts";
import { mirrorsOf } from "../../remotes/remote-status.ts";
import { freeSpace, startAndFreeSpace } from "../advice.ts";
import type { Facts } from "../facts.ts";
import { forecast } from "../forecast.ts";
import { type Finding, problemSource, type Step } from "./types.ts";

/** The eviction cures its own cause, so the problem must stay until an operator can have seen it. */
const evictionLastsMs = 24 * 3_600_000;
/** Damage that is found this long after the first is no single mishap. */
const damageRecursMs = 24 * 3_600_000;
/** How much of its space or inodes a disk has used when it starts to be listed, and when it stops. */
const fillingPercent = { start: 85, end: 82 };
const notice = { severity: "info", isNotified: true, forClients: false } as const;

export const diskProblems = problemSource(
  [
    "disk-full",
    "disk-nearly-full",
    "uploads-refused",
    "disk-filling",
    "inodes-low",
    "remote-filling",
    "mirror-filling",
    "trash-evicted",
    "disk-damages-files",
    "waiting-for-space",
    "repair-evicts-trash",
    "scrub-too-slow",
  ],
  (facts) => [
    ...lowOnSpace(facts, "disk-full", facts.lowSpace.full),
    ...lowOnSpace(facts, "disk-nearly-full", facts.lowSpace.nearlyFull),
    ...uploadsRefused(facts),
    ...damage(facts),
    ...filling(facts),
    ...fillingRemotes(facts),
    ...evictions(facts),
    ...backgroundWork(facts),
    ...scrubTooSlow(facts),
  ],
);

function lowOnSpace<Code extends string>(facts: Facts, code: Code, nodes: readonly NodeId[]): readonly Finding<Code>[] {
  return nodes.map((node) => ({
    code,
    severity: "warning",
    subject: node,
    values: { node, reserveBytes: facts.limits.minFreeBytes },
    steps: [stepToFree(facts, node)],
    forClients: true,
  }));
}

/** A node that is down reports its space again only when it has started. */
function stepToFree(facts: Facts, node: NodeId): Step {
  return (facts.quorums.up.includes(node) ? freeSpace(facts, [node]) : startAndFreeSpace(facts, [node], [node])).step;
}

function* uploadsRefused(facts: Facts): Generator<Finding<"uploads-refused">> {
  const { shortages } = facts;
  // `writes-fail` says more. A problem that came before it stays, because it has not ended.
  const isCovered = !forecast(facts).hasSpace && !facts.listed.some(({ code }) => code === "uploads-refused");
  if (shortages.length === 0 || isCovered) return;
  const nodes = [...new Set(shortages.flatMap((each) => each.nodes))];
  const { step } = freeSpace(facts, nodes);
  const purge = { code: "purge-versions", values: {}, command: "deposito purge /", reversible: false };
  yield {
    code: "uploads-refused",
    // Any key can declare a huge file, and must not be able to fail the operator's checks with that.
    ...(shortages.every(({ isHuge }) => isHuge)
      ? notice
      : { severity: "warning", forClients: { values: { nodes }, steps: [step] } }),
    subject: "cluster",
    values: { nodes, sizeBytes: Math.min(...shortages.map(({ sizeBytes }) => sizeBytes)) },
    steps: shortages.every(({ isForUndo }) => isForUndo) ? [step, purge] : [step],
  };
}

/** Stays listed beside the warnings that follow it, because its end would be notified as good news. */
function* filling(facts: Facts): Generator<Finding<"disk-filling" | "inodes-low">> {
  for (const { status } of facts.nodes) {
    if (status === undefined) continue;
    const { node, freeBytes, bytes: usedBytes, totalBytes = freeBytes + usedBytes, inodesPercent = 0 } = status;
    const percentWithout = (bytes: number) => Math.floor((100 * (totalBytes - bytes)) / Math.max(1, totalBytes));
    const usableBytes = usableBytesOf(freeBytes, facts.limits);
    if (percentWithout(usableBytes) >= thresholdOf(facts, "disk-filling", node)) {
      const roomBytes = Math.max(0, usableBytes - headroomBytes({ freeBytes, usedBytes }));
      const values = { node, percent: Math.max(0, percentWithout(freeBytes)), roomBytes };
      yield { ...notice, code: "disk-filling", subject: node, values, steps: [stepToFree(facts, node)] };
    }
    if (inodesPercent >= thresholdOf(facts, "inodes-low", node)) {
      const steps = [{ code: "free-inodes", values: {}, reversible: true }];
      yield { ...notice, code: "inodes-low", subject: node, values: { node, percent: inodesPercent }, steps };
    }
  }
}

/** `disk-filling` tells of a folder on a node's own disk. */
function* fillingRemotes(facts: Facts): Generator<Finding<"remote-filling" | "mirror-filling">> {
  for (const [kind, stores] of [
    ["remote", facts.remotes],
    ["mirror", mirrorsOf(facts.remotes)],
  ] as const)
    for (const { record, space, sharesDiskWith } of stores) {
      if (space === undefined || sharesDiskWith !== undefined || record.state !== "active") continue;
      const [code, subject] = [`${kind}-filling`, record.name] as const;
      const percent = Math.floor((100 * (space.totalBytes - space.freeBytes)) / Math.max(1, space.totalBytes));
      if (percent < thresholdOf(facts, code, subject)) continue;
      const steps = [{ code: `free-${kind}-space`, values: { remote: subject }, reversible: true }];
      yield { ...notice, code, subject, values: { [kind]: subject, percent }, steps };
    }
}

function thresholdOf({ listed }: Facts, code: string, subject: string): number {
  return fillingPercent[listed.some((each) => each.code === code && each.subject === subject) ? "end" : "start"];
}

function* damage({ nodes }: Facts): Generator<Finding<"disk-damages-files">> {
  for (const { member, status } of nodes) {
    if (status?.incidents?.damagedReplicas === undefined) continue;
    const { count, firstAt, lastAt } = status.incidents.damagedReplicas;
    yield {
      code: "disk-damages-files",
      // The files are safe again after a repair, and a script may wait for `status --check` to say so.
      ...(lastAt - firstAt < damageRecursMs ? notice : { severity: "warning", forClients: false }),
      subject: member.id,
      sinceMs: firstAt,
      values: { node: member.id, count, last: new Date(lastAt).toISOString() },
      steps: [{ code: "check-damaging-disk", values: {}, reversible: true }],
    };
  }
}

/** Each node has counted what it evicted while it was the leader. */
function* evictions({ nodes }: Facts): Generator<Finding<"trash-evicted">> {
  const tallies = nodes.flatMap(({ status }) => status?.incidents?.evictedVersions ?? []);
  if (tallies.length === 0) return;
  const last = new Date(Math.max(...tallies.map(({ lastAt }) => lastAt))).toISOString();
  yield {
    ...notice,
    code: "trash-evicted",
    subject: "cluster",
    sinceMs: Math.min(...tallies.map(({ firstAt }) => firstAt)),
    values: { count: tallies.reduce((sum, { count }) => sum + count, 0), last },
    steps: [{ code: "prevent-eviction", values: {}, reversible: true }],
  };
}

function* backgroundWork({ nodes, nowMs }: Facts): Generator<Finding<"waiting-for-space" | "repair-evicts-trash">> {
  for (const { state, status } of nodes) {
    if (state !== "up" || status === undefined) continue;
    const { node, waitingForSpace: jobs, evictionCausedAt, wallMs = nowMs } = status;
    const steps = [{ code: "add-space", values: {}, command: "deposito status --jobs", reversible: true }];
    const warning = { severity: "warning", subject: node, steps, forClients: false } as const;
    if (jobs !== undefined) {
      // A store whose trash fills the disk passed `status --check` before there were spares.
      const severity = jobs.every((job) => job === "spare-catalog") ? "info" : "warning";
      yield { ...warning, severity, code: "waiting-for-space", values: { node, jobs } };
    }
    if (evictionCausedAt !== undefined && wallMs - evictionCausedAt < evictionLastsMs)
      yield { ...warning, code: "repair-evicts-trash", values: { node } };
  }
}

function scrubTooSlow({ slowScrub }: Facts): readonly Finding<"scrub-too-slow">[] {
  if (slowScrub === undefined) return [];
  const { nodes, hours, neededMiBPerSecond } = slowScrub;
  const steps = [{ code: "raise-scrub-rate", values: { neededMiBPerSecond }, reversible: true }];
  return [
    {
      code: "scrub-too-slow",
      severity: "warning",
      subject: "cluster",
      values: { nodes, hours },
      steps,
      forClients: true,
    },
  ];
}
