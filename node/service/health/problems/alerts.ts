/** The problems that only one node can see, and that it reports in its status as alerts. */

import { machineOf } from "../../../catalog/placement/machines.ts";
import type { NodeAlert } from "../../../peers/streams/node-alert.ts";
import type { NodeFacts } from "../facts.ts";
import { type Finding, problemSource, type Step, type Values } from "./types.ts";

const codes = [
  "other-store",
  "rival-store",
  "node-duplicated",
  "node-rolled-back",
  "voters-blank",
  "voters-damaged",
  "node-refused",
  "listed-machine-refuses",
  "minio-still-writes",
  "disk-unused",
] as const;
type Found = Finding<(typeof codes)[number]>;

export const alertProblems = problemSource(codes, ({ nodes }) => {
  const found = nodes.filter(({ state }) => state === "up").flatMap(reportedBy);
  // Several nodes may see the same fault.
  return [...new Map(found.map((each) => [`${each.code} ${each.subject}`, each])).values()];
});

function reportedBy({ member, status }: NodeFacts): readonly Found[] {
  return (status?.alerts ?? []).map((alert) => problemOf(alert, member));
}

const step = (code: string, values: Values = {}): Step => ({ code, values, reversible: true });
const merge: Step = { ...step("merge-stores"), command: "deposito sync -e http://HOST:9001 / ./from-HOST" };
const restore: Step = { code: "restore-cluster", values: {}, reversible: false };

function problemOf(alert: NodeAlert, reporter: NodeFacts["member"]): Found {
  const { code, message, ...values } = alert;
  const critical = { code, severity: "critical", values, forClients: true } as const;
  const warning = { ...critical, severity: "warning" } as const;
  switch (alert.code) {
    case "other-store": {
      const forClients = { subject: "cluster", values: {}, steps: [] };
      return { ...critical, subject: alert.machine, steps: [merge, step("separate-lists")], forClients };
    }
    case "rival-store":
      return { ...critical, subject: alert.node, steps: [step("stop-one-store")] };
    case "node-duplicated":
      return { ...critical, subject: alert.node, steps: [step("stop-copy")] };
    case "node-rolled-back":
      return { ...critical, subject: alert.node, steps: [step("mount-disks", { nodes: [alert.node] }), restore] };
    case "voters-blank": {
      const steps = [step("mount-disks", { nodes: alert.nodes }), ...(alert.isMajorityGone ? [restore] : [])];
      return { ...critical, subject: "cluster", steps };
    }
    case "voters-damaged":
      return { ...critical, subject: "cluster", steps: [restore] };
    case "node-refused": {
      const node = reporter.id;
      return { ...critical, subject: node, values: { ...values, node }, steps: [step("match-secret", { node })] };
    }
    case "listed-machine-refuses":
      return {
        ...warning,
        subject: alert.machine,
        steps: [step("match-list"), step("separate-lists")],
        forClients: false,
      };
    case "minio-still-writes":
      return { ...warning, subject: reporter.id, steps: [step("stop-minio")] };
    case "disk-unused": {
      const machine = machineOf(reporter);
      // The reason includes its advice.
      const details = { ...values, machine, reason: message };
      return {
        ...warning,
        subject: `${machine}:${alert.path}`,
        values: details,
        steps: [step("repair-disk")],
        forClients: false,
      };
    }
  }
}
