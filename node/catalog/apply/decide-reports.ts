/**
 * A node's reports about its own replicas. Rows go through these states; a report that does not fit the row's state is
 * stale, and changes nothing.
 *
 *              made                        count lowered, file replaced or removed
 *   missing ──────────► present         missing, present ──────────────────────────► doomed ──dropped──► no row
 *           ◄──────────                                                                │
 *              lost                     missing ◄──────────── count raised ────────────┘
 *
 * `doomed` is a pending deletion. One that is still whole becomes `present` again if no node that is up has the file
 * any more.
 *
 * A stale report must count for nothing, because its copy may be deleted by now. So reports have positions, and are
 * accepted only in that order.
 *
 * None of this changes a file's version, because clients see the same file.
 */
import { invariant } from "../../base/invariant.ts";
import type { Command, ReplicaReport } from "../commands/command-types.ts";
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
import type { Draft } from "../tables/draft.ts";
import { readCluster, readFileByBlob, readLastReport, readMembers, readReplica } from "../tables/read-rows.ts";

export function decideReports(
  draft: Draft,
  { node, life, position, reports }: Extract<Command, { type: "report-replicas" }>,
): Outcome {
  const cluster = readCluster(draft);
  const member = memberInEpoch(cluster.members, node, life);
  if (member === undefined || isStaleReport(draft, { node, life, position })) return { type: "done" };
  draft.putLastReport(node, { node, life, position });
  for (const report of reports) applyReport(draft, cluster, member, report);
  return { type: "done" };
}

function isStaleReport(draft: Draft, { node, life, position }: LastReport): boolean {
  const last = readLastReport(draft, node);
  return last?.life === life && position <= last.position;
}

function applyReport(draft: Draft, cluster: ClusterState, member: MemberRecord, report: ReplicaReport): void {
  const row = readReplica(draft, member.id, report.blobId);
  // Without a row the bytes are an orphaned blob.
  if (row === undefined) return;
  switch (report.type) {
    case "made":
      if (row.state === "present") return;
      // Writes the same row again, so that its node gets the task: it must delete the copy, or fetch it anew.
      if (!isWanted(draft, row) || report.staged <= member.collectionFence) return draft.putTask(row);
      return changeHolder(draft, cluster, row, {
        node: row.node,
        state: "present",
        staged: report.staged,
        yielding: false,
      });
    case "lost":
      if (row.state === "present")
        changeHolder(draft, cluster, row, { node: row.node, state: "missing", lane: "repair", damaged: true });
      return;
    case "dropped":
      if (row.state === "doomed") draft.removeTask(row);
      return;
  }
}

function isWanted(draft: Draft, row: Replica): boolean {
  return row.state !== "doomed" || unreadableFileOf(draft, row) !== undefined;
}

/** Replaces a holder's entry, and drops replicas that are surplus then. */
function changeHolder(draft: Draft, cluster: ClusterState, row: Replica, holder: Holder): void {
  const record = recordOf(draft, row);
  const holders =
    row.state === "doomed"
      ? [...record.holders, holder]
      : record.holders.map((previous) => (previous.node === holder.node ? holder : previous));
  draft.changeFile(record, { ...record, holders: trimHolders(holders, record.replicas, cluster) });
}

/** A row that is not `doomed` has its file, and its place among the file's holders; a `doomed` one that is wanted has its file. */
function recordOf(draft: Draft, row: Replica): FileRecord {
  // A row that was `doomed` before the file got another name still has the former one.
  const record = readFileByBlob(draft, row.blob.blobId);
  invariant(
    record?.holders.some(({ node }) => node === row.node) === (row.state !== "doomed"),
    () => `the ${row.state} replica ${row.blob.blobId} of ${row.node} has no place in its file`,
  );
  return record;
}

/**
 * The file of a replica's bytes, if no node that is up has them any more. A node that has not yet deleted its replica
 * may then have the last whole copy, because others were damaged or lost since.
 */
export function unreadableFileOf(view: CatalogView, { blob }: Replica): FileRecord | undefined {
  const record = readFileByBlob(view, blob.blobId);
  return record !== undefined && !isReadable(record.holders, readMembers(view)) ? record : undefined;
}
