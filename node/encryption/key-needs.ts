/**
 * Decides from fingerprints what a node still needs before it can encrypt. The log, the probes, the refusals and the
 * cluster's problems only put these answers into words.
 */

import type { NodeId } from "../base/ids.ts";
import type { OperatorKeyLabel, WrappedKey } from "../catalog/tables/cluster-keys.ts";

export interface ReportedKeys {
  readonly id: NodeId;
  readonly isUp: boolean;
  /** Its own key first. Undefined if the node has not been heard. */
  readonly keys: readonly OperatorKeyLabel[] | undefined;
}

export interface KeyFacts {
  /** The last one encrypts new files. */
  readonly keys: readonly WrappedKey[];
  readonly nodes: readonly ReportedKeys[];
}

export type KeyNeed =
  /** The first key waits until `nodes` have this node's `key`. */
  | { readonly type: "same-key"; readonly key: OperatorKeyLabel; readonly nodes: readonly NodeId[] }
  /** The node cannot open `wanted`. `keep` is its own key if that opens stored files, and so must not be overwritten. */
  | { readonly type: "current-key"; readonly wanted: WrappedKey; readonly keep: OperatorKeyLabel | undefined };

/** The need of a node with these operator's keys, its own first. */
export function keyNeed(facts: KeyFacts, operatorKeys: readonly OperatorKeyLabel[]): KeyNeed | undefined {
  const [own] = operatorKeys;
  const wanted = facts.keys.at(-1);
  if (wanted !== undefined) {
    if (opensKey(operatorKeys, wanted)) return undefined;
    return {
      type: "current-key",
      wanted,
      keep: own && facts.keys.some((key) => opensKey([own], key)) ? own : undefined,
    };
  }
  if (own === undefined) return undefined;
  const nodes = nodesWithout(facts.nodes, own);
  return nodes.length === 0 ? undefined : { type: "same-key", key: own, nodes };
}

/** The stopped nodes that had the key, or whose keys are unknown. Empty if a running node has the key. */
export function nodesToStart(nodes: readonly ReportedKeys[], key: WrappedKey): readonly NodeId[] {
  const candidates = nodes.filter(({ isUp, keys }) => (keys === undefined ? !isUp : opensKey(keys, key)));
  return candidates.some(({ isUp }) => isUp) ? [] : candidates.map(({ id }) => id);
}

/** The nodes that have not reported this key as their own. */
export function nodesWithout(nodes: readonly ReportedKeys[], { fingerprint }: OperatorKeyLabel): readonly NodeId[] {
  return nodes.filter(({ keys }) => keys?.[0]?.fingerprint !== fingerprint).map(({ id }) => id);
}

export function opensKey(operatorKeys: readonly OperatorKeyLabel[], { wraps }: WrappedKey): boolean {
  return operatorKeys.some(({ fingerprint }) => wraps.some((wrap) => wrap.fingerprint === fingerprint));
}
