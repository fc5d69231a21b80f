/**
 * Predicts which nodes gain or lose a replica when a file's replica count changes, through an edit, a move, or a
 * deposit of identical bytes. The prediction is used to reserve space and to answer dry runs.
 */

import { type NodeId, parseReplicaCount, type ReplicaCount } from "../../base/ids.ts";
import { initialReplicaCount, keepsCountOnMove } from "../../catalog/apply/prechecks.ts";
import { rulesOfClient } from "../../catalog/folders/read-folders.ts";
import { countAfterReset } from "../../catalog/folders/rule-actions.ts";
import type { StoredReplicaCount } from "../../catalog/model/file-metadata.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { recountHolders } from "../../catalog/placement/replica-count.ts";
import { replicaByRule, rulesOfVersion, withRemoteReplica } from "../../catalog/remotes/follow-rule.ts";
import { readClient, readCluster } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import type { EditRequest } from "../request/file-requests.ts";
import { chooseNodes } from "./choose-nodes.ts";
import type { SpaceLedger } from "./space-ledger.ts";

/** The effect of a new replica count. The catalog's `decide` reaches the same result from this ranking. */
export interface CountChange {
  readonly replicas: ReplicaCount;
  readonly sizeBytes: number;
  /** Nodes that must create a replica. */
  readonly copyTo: readonly NodeId[];
  /** Nodes that must delete their replica. */
  readonly freeOn: readonly NodeId[];
  readonly ranking: readonly NodeId[];
}

/** The plan for an edit that keeps the count. If a rule changes concurrently, `decide` picks arbitrary nodes. */
export function unchangedCount({ replicas, blob }: FileRecord): CountChange {
  return { replicas, sizeBytes: blob.sizeBytes, copyTo: [], freeOn: [], ranking: [] };
}

/** The replica count that a move or a reset gives a file from its folder; undefined if the file keeps its own. */
export function countFromFolder(
  { replication, defaultReplicas, clock }: ServiceOptions,
  record: FileRecord,
  { newName = record.name, resetsCount }: Pick<EditRequest, "newName" | "resetsCount">,
): StoredReplicaCount | undefined {
  const { catalog } = replication;
  if (newName === record.name && resetsCount !== true) return undefined;
  const client = readClient(catalog, record.clientId);
  const rules = rulesOfClient(catalog, client, newName);
  if (newName === record.name)
    return countAfterReset(rules, record, { nowMs: clock.wallMs(), defaultReplicas }, replication.members());
  if (resetsCount !== true && keepsCountOnMove(record, rulesOfClient(catalog, client, record.name), rules))
    return undefined;
  const defaultCount = parseReplicaCount(defaultReplicas) ?? record.replicas;
  return initialReplicaCount({ rules }, undefined, defaultCount, replication.members());
}

/** Plans changing a file's replica count to `replicas`, which defaults to the current count. */
export function planCountChange(
  options: ServiceOptions,
  ledger: SpaceLedger,
  record: FileRecord,
  replicas: ReplicaCount = record.replicas,
): CountChange {
  const cluster = readCluster(options.replication.catalog);
  return planHolders(options, ledger, record, (ranking) => ({
    replicas,
    holders: recountHolders(record, replicas, ranking, cluster),
  }));
}

/** Plans a move without a copy. The new folder may give the file another count, another remote, or both. */
export function planMovedCount(
  options: ServiceOptions,
  ledger: SpaceLedger,
  record: FileRecord,
  { newName, count }: { readonly newName: FileName; readonly count: StoredReplicaCount | undefined },
): CountChange {
  const { catalog } = options.replication;
  const remote = replicaByRule(
    catalog,
    record.remote,
    rulesOfVersion(catalog, { clientId: record.clientId, name: newName }),
  );
  if (count === undefined && remote === record.remote) return unchangedCount(record);
  return planHolders(options, ledger, record, (ranking) =>
    withRemoteReplica(record, remote, readCluster(catalog), { count: count ?? record, ranking }),
  );
}

function planHolders(
  options: ServiceOptions,
  ledger: SpaceLedger,
  { blob, holders }: FileRecord,
  predict: (ranking: readonly NodeId[]) => Pick<FileRecord, "replicas" | "holders">,
): CountChange {
  const reservedBytes = (node: NodeId) => ledger.reservedBytes(node);
  const holding = holders.map(({ node }) => node);
  const { ranking } = chooseNodes(options, blob.blobId, blob.sizeBytes, reservedBytes, holding);
  const { replicas, holders: after } = predict(ranking);
  const isIn = (list: FileRecord["holders"], node: NodeId) => list.some((holder) => holder.node === node);
  return {
    replicas,
    sizeBytes: blob.sizeBytes,
    copyTo: after.filter(({ node }) => !isIn(holders, node)).map(({ node }) => node),
    freeOn: holders.filter(({ node, state }) => state === "present" && !isIn(after, node)).map(({ node }) => node),
    ranking,
  };
}
