/**
 * Decides whether the cluster serves reads and default writes, now or without some nodes. The status, `what-if`, the
 * probes and the advice all ask here. A default write is the deposit of a new file for which neither the request nor a
 * folder rule sets a replica count. Which files stay readable is counted by `RiskCounter`.
 */

import type { NodeId } from "../../base/ids.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { maxDefaultCount, writeQuorum } from "../../catalog/placement/replica-count.ts";
import { isQuorum } from "../../raft/quorum.ts";
import type { Configuration } from "../../raft/types.ts";

/** The facts that the forecast needs: what reads and default writes require, and the nodes that provide it. */
export interface Quorums {
  readonly members: readonly MemberRecord[];
  readonly configuration: Configuration;
  readonly defaultReplicas: number;
  readonly up: readonly NodeId[];
  /** These are up, but acknowledge no entry until they have the catalog and have restarted on it. */
  readonly fetching: readonly NodeId[];
  /** The nodes that a deposit could choose. */
  readonly writable: readonly NodeId[];
  /** The running nodes that can open the cluster's current encryption key. Undefined if the cluster has no key. */
  readonly keyHolders: readonly NodeId[] | undefined;
}

export interface Forecast {
  readonly hasMajority: boolean;
  /** Secrets are sealed under the encryption key, so a node without it verifies no signature, even for a plain file. */
  readonly hasKey: boolean;
  /** Events and remotes need a leader that has the encryption key. */
  readonly hasVoterWithKey: boolean;
  /** Whether enough nodes can store a copy of a default write. */
  readonly hasSpace: boolean;
  /** Needs the majority and the key. */
  readonly servesReads: boolean;
  /** Needs the majority, the key and space. */
  readonly acceptsWrites: boolean;
}

/** What the cluster could do if the nodes in `gone` went down too, once it has elected a leader. */
export function forecast({ quorums }: { readonly quorums: Quorums }, gone: Iterable<NodeId> = []): Forecast {
  const { configuration, up, fetching, writable, keyHolders } = quorums;
  const off = new Set([...gone, ...fetching]);
  const remains = (node: NodeId) => up.includes(node) && !off.has(node);
  const hasMajority = isQuorum(configuration, remains);
  const hasKey = keyHolders?.some(remains) ?? true;
  const hasVoterWithKey = keyHolders?.some((node) => remains(node) && configuration.voters.includes(node)) ?? true;
  const hasSpace = writable.filter(remains).length >= neededCopies(quorums);
  const servesReads = hasMajority && hasKey;
  return { hasMajority, hasKey, hasVoterWithKey, hasSpace, servesReads, acceptsWrites: servesReads && hasSpace };
}

/** What a stop can take away, worst first. */
export type Harm = "majority" | "key" | "space" | "voter-with-key" | "files";

/** The worst harm of stopping the nodes in `gone`. Undefined means that they may stop. */
export function harmOfStop(
  facts: { readonly quorums: Quorums },
  gone: Iterable<NodeId>,
  files: { readonly areReadable: boolean },
): Harm | undefined {
  const after = forecast(facts, gone);
  if (!after.hasMajority) return "majority";
  if (!after.hasKey) return "key";
  if (!after.hasSpace) return "space";
  if (!after.hasVoterWithKey && forecast(facts).hasVoterWithKey) return "voter-with-key";
  return files.areReadable ? undefined : "files";
}

/** The forecast for this moment: nothing is served during an election. */
export function forecastNow(facts: { readonly quorums: Quorums; readonly leader: NodeId | undefined }): Forecast {
  return { ...forecast(facts), ...(facts.leader === undefined && { servesReads: false, acceptsWrites: false }) };
}

/** Undefined while the files are being counted, unless one is already known to be unreadable. */
export function readsEveryFile(facts: {
  readonly quorums: Quorums;
  readonly leader: NodeId | undefined;
  readonly risk: { readonly unreadable: number; readonly isExact: boolean };
}): boolean | undefined {
  if (!forecastNow(facts).servesReads || facts.risk.unreadable > 0) return false;
  return facts.risk.isExact ? true : undefined;
}

/** Whether the cluster has a majority, or will have one when its nodes have fetched the catalog. */
export function isMajorityUp({ quorums }: { readonly quorums: Quorums }): boolean {
  return forecast({ quorums: { ...quorums, fetching: [] } }).hasMajority;
}

/** How many replicas a default write gets. */
export function defaultCount({ defaultReplicas, members }: Quorums): number {
  return Math.min(defaultReplicas, maxDefaultCount(members));
}

/** How many nodes must store a copy before a default write is acknowledged. */
export function neededCopies(quorums: Quorums): number {
  return writeQuorum(defaultCount(quorums), quorums.members);
}
