/** The problems of nodes that lack the cluster's encryption key, and of a cluster that cannot make its first one. */

import type { NodeId } from "../../../base/ids.ts";
import { hasFeature } from "../../../catalog/model/level.ts";
import { isStaying } from "../../../catalog/placement/members.ts";
import { labelText } from "../../../encryption/operator-key.ts";
import { type KeyView, opensKey } from "../../../maintenance/health/key-state.ts";
import type { Facts, NodeFacts } from "../facts.ts";
import { forecast } from "../forecast.ts";
import { startableNodes } from "./nodes.ts";
import { type Finding, problemSource, type Step } from "./types.ts";

const startOver: Step = {
  code: "start-over",
  values: {},
  command: "deposito encryption start-over",
  reversible: false,
};

export const keyProblems = problemSource(["key-unavailable", "node-lacks-key", "encryption-waiting"], (facts) => {
  const key = facts.keys.at(-1);
  if (key === undefined) return waiting(facts);
  const lacking = members(facts).filter(({ member, state }) => state === "up" && !key.openedBy.includes(member.id));
  return [...(forecast(facts).hasKey ? [] : [unavailable(facts, key)]), ...lacking.map((node) => lacksKey(node, key))];
});

/** The operator's keys that open this key of the cluster. Any one suffices. */
export function keyNames({ wraps }: KeyView): readonly string[] {
  return wraps.map(labelText);
}

/** The ways to get a running node that opens the key. */
export function stepsToReturn(facts: Facts, key: KeyView): readonly Step[] {
  const holders = idsOf(members(facts).filter(({ status }) => opensKey(status?.encryptionKeys ?? [], key)));
  const nodes = startableNodes(facts).filter((id) => holders.includes(id));
  const keys = keyNames(key);
  return [
    ...(nodes.length > 0 ? [{ code: "start-nodes", values: { nodes }, reversible: true }] : []),
    key === facts.keys.at(-1)
      ? restartWithKey(facts.quorums.up, keys)
      : { code: "add-earlier-key", values: { keys }, reversible: true },
  ];
}

function unavailable(facts: Facts, key: KeyView): Finding<"key-unavailable"> {
  // A node that is down may have the key.
  const mayStartOver = members(facts).every(({ state }) => state === "up") && forecast(facts).hasMajority;
  const steps = [...stepsToReturn(facts, key), ...(mayStartOver ? [startOver] : [])];
  return { code: "key-unavailable", severity: "critical", subject: "cluster", values: {}, steps, forClients: true };
}

function lacksKey({ member: { id }, status }: NodeFacts, key: KeyView): Finding<"node-lacks-key"> {
  const own = status?.encryptionKeys?.[0];
  const values = { node: id, ...(own && { wrongKey: labelText(own) }) };
  const steps = [restartWithKey([id], keyNames(key))];
  return { code: "node-lacks-key", severity: "warning", subject: id, values, steps, forClients: true };
}

function waiting(facts: Facts): readonly Finding<"encryption-waiting">[] {
  const ownKey = ({ status }: NodeFacts) => status?.encryptionKeys?.[0];
  const [key] = members(facts).flatMap((node) => ownKey(node) ?? []);
  if (key === undefined) return [];
  const about = {
    code: "encryption-waiting",
    severity: "warning",
    subject: "cluster",
    values: {},
    forClients: true,
  } as const;
  if (!hasFeature(facts.level, "encryption")) {
    const command = "deposito node raise-level";
    return [{ ...about, steps: [{ code: "upgrade-for-encryption", values: {}, command, reversible: false }] }];
  }
  const others = idsOf(members(facts).filter((node) => ownKey(node)?.fingerprint !== key.fingerprint));
  return others.length === 0 ? [] : [{ ...about, steps: [restartWithKey(others, [labelText(key)])] }];
}

function restartWithKey(nodes: readonly NodeId[], keys: readonly string[]): Step {
  return { code: "restart-with-key", values: { nodes, keys }, reversible: true };
}

function members({ nodes }: Facts): readonly NodeFacts[] {
  return nodes.filter(({ member }) => isStaying(member));
}

function idsOf(nodes: readonly NodeFacts[]): readonly NodeId[] {
  return nodes.map(({ member }) => member.id);
}
