/** What a file's replica on a remote means for its replicas on nodes, and for whether its bytes still exist. */

import type { RemoteLocation, RemoteReplica } from "../model/remote-types.ts";
import type { FileRecord } from "../model/types.ts";

/** How many replicas nodes should hold. It is 0 for a cold file, whose only replica is on a remote. */
export function nodeReplicaCount({ replicas, remote }: Pick<FileRecord, "replicas" | "remote">): number {
  return remote?.state === "present" ? replicas - 1 : replicas;
}

/** Whether a remote holds one of the file's replicas or is about to, which allows a count above the number of nodes. */
export function hasRemoteReplica({ remote }: Pick<FileRecord, "remote">): boolean {
  return remote !== undefined && remote.state !== "leaving";
}

export function isDamagedOnRemote(remote: RemoteReplica): boolean {
  return remote.state !== "present" && remote.damaged === true;
}

/** Where a remote has the file's bytes; undefined if it has none, or if they were reported lost. */
export function intactLocation({ remote }: Pick<FileRecord, "remote">): RemoteLocation | undefined {
  return remote === undefined || isDamagedOnRemote(remote) ? undefined : remote.location;
}

/** Whether any node or remote has the file's bytes, according to the catalog. */
export function hasReplica(file: Pick<FileRecord, "holders" | "remote">): boolean {
  return file.holders.some(({ state }) => state === "present") || intactLocation(file) !== undefined;
}

/** Like `hasReplica`, but a replica that was reported lost counts too, because a remote's fault may pass. */
export function mayHaveBytes(file: Pick<FileRecord, "holders" | "remote">): boolean {
  return hasReplica(file) || file.remote?.location !== undefined;
}
