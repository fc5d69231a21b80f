/**
 * Decides the `report-replicas` command, by which a node reports that it has made, lost or dropped replicas. A replica
 * row moves through the states below. A report that does not fit the row's state is stale and changes nothing.
 *
 *              made                        count lowered, file replaced or removed
 *   missing ──────────► present         missing, present ──────────────────────────► doomed ──dropped──► no row
 *           ◄──────────                                                                │
 *              lost                     missing ◄──────────── count raised ────────────┘
 *
 * `pendingDeletion` means pending deletion. Such a replica becomes `present` again if it is still intact and no live node has
 * the file.
 *
 * A stale report must be ignored, because the copy that it names may have been deleted since. Reports therefore carry a
 * sequence number (`position`) and are accepted only in that order.
 *
 * Reports never change a file's version, because clients see no difference.
 */

import { invariant } from "../../base/invariant.ts";
import type { CommandOf, ReplicaReport } from "../commands/command-types.ts";
import type {
  CatalogView,
  ClusterState,
  FileRecord,
  Holder,
  LastReport,
  MemberRecord,
  Outcome,
  Replica,
} from "../model/types.ts";
import { isReadable, trimHolders } from "../placement/holders.ts";
import { memberInEpoch } from "../placement/members.ts";
import { nodeReplicaCount } from "../placement/remote-replica.ts";
import type { Draft } from "../tables/draft.ts";
import {
  readCluster,
  readFileByBlob,
  readLastReport,
  readMembers,
  readReplica,
  readTask,
} from "../tables/read-rows.ts";

export function decideReports(
  draft: Draft,
  { node, membershipEpoch, position, reports }: CommandOf<"report-replicas">,
): Outcome {
  const cluster = readCluster(draft);
  const member = memberInEpoch(cluster.members, node, membershipEpoch);
  if (member === undefined || isStaleReport(draft, { node, membershipEpoch, position })) return { type: "done" };
  draft.putLastReport(node, { node, membershipEpoch, position });
  for (const report of reports) applyReport(draft, cluster, member, report);
  return { type: "done" };
}

function isStaleReport(draft: Draft, { node, membershipEpoch, position }: LastReport): boolean {
  const last = readLastReport(draft, node);
  return last?.membershipEpoch === membershipEpoch && position <= last.position;
}

function applyReport(draft: Draft, cluster: ClusterState, member: MemberRecord, report: ReplicaReport): void {
  // Nearly every report ends a task, and a replica with a task is not present, so the blob's row can stay unread.
  const row = readTask(draft, member.id, report.blobId) ?? readReplica(draft, member.id, report.blobId);
  // Bytes without a row are an orphaned blob.
  if (row === undefined) return;
  switch (report.type) {
    case "made":
      if (row.state === "present") return;
      // Rewriting the unchanged row sends the task to the node again: it must delete the copy or fetch it again.
      if (!isWanted(draft, row) || report.writeSequence <= member.collectionFence) return draft.putTask(row);
      return changeHolder(draft, cluster, row, {
        node: row.node,
        state: "present",
        writeSequence: report.writeSequence,
        yielding: false,
      });
    case "lost":
      if (row.state === "present")
        changeHolder(draft, cluster, row, { node: row.node, state: "missing", lane: "repair", damaged: true });
      return;
    case "dropped":
      if (row.state === "pendingDeletion") draft.removeTask(row);
      return;
  }
}

function isWanted(draft: Draft, row: Replica): boolean {
  return row.state !== "pendingDeletion" || unreadableFileOf(draft, row) !== undefined;
}

/** Replaces a holder's entry in the file's record, and drops the replicas that become surplus. */
function changeHolder(draft: Draft, cluster: ClusterState, row: Replica, holder: Holder): void {
  const record = recordOf(draft, row);
  const holders =
    row.state === "pendingDeletion"
      ? [...record.holders, holder]
      : record.holders.map((previous) => (previous.node === holder.node ? holder : previous));
  draft.changeFile(record, { ...record, holders: trimHolders(holders, nodeReplicaCount(record), cluster) });
}

/**
 * The file that a replica belongs to. A replica that is not `pendingDeletion` always has a file and is among its holders. A
 * `pendingDeletion` replica gets here only if it is wanted again, so its file exists too.
 */
function recordOf(draft: Draft, row: Replica): FileRecord {
  // Look up by blob id: a row that became `pendingDeletion` before the file was moved still has the old name.
  const record = readFileByBlob(draft, row.blob.blobId);
  invariant(
    record?.holders.some(({ node }) => node === row.node) === (row.state !== "pendingDeletion"),
    () => `the ${row.state} replica ${row.blob.blobId} on ${row.node} does not match its file's holders`,
  );
  return record;
}

/**
 * The file that a replica belongs to, if no live node holds that file; otherwise undefined. A replica that is pending
 * deletion may then be the last intact copy, because the others have since been damaged or lost. A cold file
 * wants no replica on a node.
 */
export function unreadableFileOf(view: CatalogView, { blob }: Replica): FileRecord | undefined {
  const record = readFileByBlob(view, blob.blobId);
  if (record === undefined || nodeReplicaCount(record) === 0) return undefined;
  return isReadable(record.holders, readMembers(view)) ? undefined : record;
}
