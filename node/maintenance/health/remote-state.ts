/**
 * The state of each remote, as every node sees it. Only the leader calls a remote regularly, so the state is the result
 * of the leader's latest request, which the leader gossips.
 */

import type { NodeId } from "../../base/ids.ts";
import type { MirrorRecord, RemoteBackup, RemoteRecord } from "../../catalog/model/remote-types.ts";
import { isFinished } from "../../catalog/remotes/backups.ts";
import { readRemotes } from "../../catalog/remotes/read-remotes.ts";
import type { Gossip, Replication } from "../../consensus/types.ts";
import type { RemoteReport } from "../../peers/streams/node-status.ts";

/**
 * `unknown`: there is no leader, or none of its calls has ended yet.
 * `foreign`: it answers, but does not show that this cluster owns it.
 */
export type RemoteCondition = "up" | "unknown" | "unreachable" | "refused" | "full" | "foreign";

/** Whether the remote serves its replicas, but takes no more. */
export function isReadOnly(condition: RemoteCondition | undefined): boolean {
  return condition === "full" || condition === "foreign";
}

export interface RemoteView {
  readonly record: RemoteRecord;
  readonly condition: RemoteCondition;
  readonly lastError: RemoteReport["lastError"];
  readonly backupCurrentAt?: RemoteReport["backupCurrentAt"];
  readonly isPointStalled?: boolean | undefined;
  readonly refused?: RemoteReport["refused"];
  readonly space?: RemoteReport["space"];
  /** The node whose disk also holds this folder. */
  readonly sharesDiskWith?: NodeId | undefined;
  readonly mirrors?: readonly MirrorView[];
}

export interface MirrorView extends Pick<RemoteView, "condition" | "lastError" | "space" | "sharesDiskWith"> {
  readonly record: MirrorRecord;
}

const noRemotes: readonly RemoteView[] = [];

export function currentRemotes(
  replication: Pick<Replication, "catalog" | "raft" | "members">,
  gossip: Pick<Gossip, "of">,
): readonly RemoteView[] {
  const records = readRemotes(replication.catalog);
  if (records.length === 0) return noRemotes;
  const { leader } = replication.raft();
  const reports = leader === undefined ? undefined : gossip.of(leader)?.status.remotes;
  const reachOf = (report: RemoteReport | undefined) => ({
    condition: conditionOf(report),
    lastError: report?.lastError,
    ...(report?.space && { space: report.space }),
    ...(report?.diskName !== undefined && { sharesDiskWith: nodeOnDisk(replication, gossip, report.diskName) }),
  });
  const viewOf = (record: MirrorRecord) => ({ record, ...reachOf(reports?.find(({ id }) => id === record.id)) });
  return records.map((record) => {
    const report = reports?.find(({ id }) => id === record.id);
    return {
      record,
      ...reachOf(report),
      backupCurrentAt: report?.backupCurrentAt,
      ...(report?.isPointStalled && { isPointStalled: true }),
      ...(report?.refused && { refused: report.refused }),
      ...(record.mirrors && { mirrors: record.mirrors.map(viewOf) }),
    };
  });
}

/** An unchanged catalog is not backed up again, so the newest backup reaches up to when the leader last found that. */
export function currentUntil({ record, backupCurrentAt = 0 }: RemoteView, backup: RemoteBackup): number {
  const isNewest = backup.id === record.backups.findLast(isFinished)?.id;
  return Math.max(backup.at, isNewest ? backupCurrentAt : 0);
}

/** Only for a cluster on one machine, because each machine names its own disks. */
export function nodeOnDisk(
  replication: Pick<Replication, "members">,
  gossip: Pick<Gossip, "of">,
  diskName: string,
): NodeId | undefined {
  return replication.members().find(({ id }) => gossip.of(id)?.status.diskName === diskName)?.id;
}

function conditionOf(report: RemoteReport | undefined): RemoteCondition {
  if (report === undefined) return "unknown";
  const { failure } = report;
  if (failure === undefined) return "up";
  if (failure === "remote-full") return "full";
  if (failure === "remote-foreign" || failure === "remote-damaged") return "foreign";
  return failure === "remote-refused" ? "refused" : "unreachable";
}
