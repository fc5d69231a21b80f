/** The problems of nodes that lack the cluster's encryption key, and of a cluster that cannot make its first one. */

import type { NodeId } from "../../../base/ids.ts";
import { isStaying } from "../../../catalog/placement/members.ts";
import { type KeyFacts, keyNeed, nodesToStart, type ReportedKeys } from "../../../encryption/key-needs.ts";
import { labelText } from "../../../encryption/operator-key.ts";
import type { KeyView } from "../../../maintenance/health/key-state.ts";
import type { Facts } from "../facts.ts";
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
  const lacking = keyFacts(facts).nodes.flatMap((node) => (node.isUp ? lacksKey(facts, node, key) : []));
  return [...(forecast(facts).hasKey ? [] : [unavailable(facts, key)]), ...lacking];
});

/** The operator's keys that open this key of the cluster. Any one suffices. */
export function keyNames({ wraps }: KeyView): readonly string[] {
  return wraps.map(labelText);
}

/** The ways to get a running node that opens the key. */
export function stepsToReturn(facts: Facts, key: KeyView): readonly Step[] {
  const holders = nodesToStart(keyFacts(facts).nodes, key);
  const nodes = startableNodes(facts).filter((id) => holders.includes(id));
  const keys = keyNames(key);
  return [
    ...(nodes.length > 0 ? [{ code: "start-nodes", values: { nodes }, reversible: true }] : []),
    key === facts.keys.at(-1)
      ? restartWithKey(facts, facts.quorums.up, keys)
      : { code: "add-earlier-key", values: { keys }, reversible: true },
  ];
}

/** The key seals the remotes' credentials, so a leader that lacks it finds them `refused` without a request. */
export function stepToOpenRemotes(facts: Facts): Step | undefined {
  const key = facts.keys.at(-1);
  if (key === undefined || !facts.remotes.some(({ condition }) => condition === "refused")) return undefined;
  const lacking = keyFacts(facts)
    .nodes.filter(({ id, isUp }) => isUp && !key.openedBy.includes(id))
    .map(({ id }) => id);
  return lacking.some((id) => id === facts.leader) ? restartWithKey(facts, lacking, keyNames(key)) : undefined;
}

function unavailable(facts: Facts, key: KeyView): Finding<"key-unavailable"> {
  // A node that is down may have the key.
  const mayStartOver =
    facts.nodes.every(({ member, state }) => state === "up" || member.state === "lost") && forecast(facts).hasMajority;
  const steps = [...stepsToReturn(facts, key), ...(mayStartOver ? [startOver] : [])];
  return { code: "key-unavailable", severity: "critical", subject: "cluster", values: {}, steps, forClients: true };
}

function lacksKey(facts: Facts, { id, keys = [] }: ReportedKeys, key: KeyView): readonly Finding<"node-lacks-key">[] {
  if (keyNeed(keyFacts(facts), keys) === undefined) return [];
  const [own] = keys;
  const values = { node: id, ...(own && { wrongKey: labelText(own) }) };
  const steps = [restartWithKey(facts, [id], keyNames(key))];
  return [{ code: "node-lacks-key", severity: "warning", subject: id, values, steps, forClients: true }];
}

function waiting(facts: Facts): readonly Finding<"encryption-waiting">[] {
  const known = keyFacts(facts);
  const [need] = known.nodes.flatMap(({ keys = [] }) => keyNeed(known, keys) ?? []);
  if (need?.type !== "same-key") return [];
  const steps = [restartWithKey(facts, need.nodes, [labelText(need.key)])];
  return [{ code: "encryption-waiting", severity: "warning", subject: "cluster", values: {}, steps, forClients: true }];
}

function restartWithKey(facts: Facts, nodes: readonly NodeId[], keys: readonly string[]): Step {
  const known = keyFacts(facts);
  const needs = known.nodes.filter(({ id }) => nodes.includes(id)).map((node) => keyNeed(known, node.keys ?? []));
  const keep = new Set(
    needs.flatMap((need) => (need?.type === "current-key" && need.keep ? labelText(need.keep) : [])),
  );
  return {
    code: "restart-with-key",
    values: { nodes, keys, ...(keep.size > 0 && { keep: [...keep] }) },
    reversible: true,
  };
}

function keyFacts({ keys, nodes }: Facts): KeyFacts {
  const reports = nodes
    .filter(({ member }) => isStaying(member))
    .map(({ member: { id }, state, status }) => ({
      id,
      isUp: state === "up",
      keys: status && (status.encryptionKeys ?? []),
    }));
  return { keys, nodes: reports };
}
