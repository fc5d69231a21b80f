import { type NodeId, parseReplicaCount, type ReplicaCount } from "../../base/ids.ts";
import { initialReplicaCount, keepsCountOnMove } from "../../catalog/apply/make-current.ts";
import { rulesOfClient } from "../../catalog/folders/read-folders.ts";
import { hasFolderAndVersionRows } from "../../catalog/model/level.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { recountHolders } from "../../catalog/placement/replica-count.ts";
import { readClient, readCluster, readLevel } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import { chooseNodes } from "./choose-nodes.ts";
import type { SpaceLedger } from "./space-ledger.ts";

/** What a change of a file's count does to its replicas; `decide` does the same with this ranking. */
export interface CountChange {
  readonly replicas: ReplicaCount;
  readonly sizeBytes: number;
  /** Nodes that are to make a replica for it. */
  readonly copyTo: readonly NodeId[];
  /** Nodes that have a replica and are to delete it. */
  readonly freeOn: readonly NodeId[];
  readonly ranking: readonly NodeId[];
}

/** The plan of an edit that leaves the count alone. If a rule changes meanwhile, `decide` takes any nodes. */
export function unchangedCount({ replicas, blob }: FileRecord): CountChange {
  return { replicas, sizeBytes: blob.sizeBytes, copyTo: [], freeOn: [], ranking: [] };
}

/** The count that a file gets from the folder that it moves to; undefined: it keeps its own. */
export function countAfterMove(
  { replication, defaultReplicas }: ServiceOptions,
  record: FileRecord,
  newName: FileName | undefined,
): ReplicaCount | undefined {
  const { catalog } = replication;
  if (newName === undefined || !hasFolderAndVersionRows(readLevel(catalog))) return undefined;
  const client = readClient(catalog, record.clientId);
  const rules = rulesOfClient(catalog, client, newName);
  if (keepsCountOnMove(record, rulesOfClient(catalog, client, record.name), rules)) return undefined;
  const defaultCount = parseReplicaCount(defaultReplicas) ?? record.replicas;
  return initialReplicaCount({ rules }, undefined, defaultCount, replication.members()).replicas;
}

/** Plans the change of a file's count to `replicas`; undefined leaves it as it is. */
export function planCountChange(
  options: ServiceOptions,
  ledger: SpaceLedger,
  record: FileRecord,
  replicas: ReplicaCount = record.replicas,
): CountChange {
  const { blob, holders } = record;
  const reservedBytes = (node: NodeId) => ledger.reservedBytes(node);
  const holding = holders.map(({ node }) => node);
  const { ranking } = chooseNodes(options, blob.blobId, blob.sizeBytes, reservedBytes, holding);
  const after = recountHolders(record, replicas, ranking, readCluster(options.replication.catalog));
  const isIn = (list: FileRecord["holders"], node: NodeId) => list.some((holder) => holder.node === node);
  return {
    replicas,
    sizeBytes: blob.sizeBytes,
    copyTo: after.filter(({ node }) => !isIn(holders, node)).map(({ node }) => node),
    freeOn: holders.filter(({ node, state }) => state === "present" && !isIn(after, node)).map(({ node }) => node),
    ranking,
  };
}
