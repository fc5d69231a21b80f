/** Compares the data directories of stopped nodes with the records. */

import type { RecordBody } from "../../support/api-client.ts";
import type { ClusterMember } from "../../support/cluster-member.ts";
import { isShared, type ReplicaOnDisk, replicasIn, stagesIn } from "../../support/replicas-on-disk.ts";
import type { Violation } from "../violation.ts";

export interface DiskAudit {
  readonly violations: readonly Violation[];
  /** The number of intact replicas that belong to records. */
  readonly replicas: number;
}

/**
 * Scans the disks of cleanly stopped nodes. Each must hold every replica recorded as present, intact, and nothing else.
 */
export async function auditDisks(
  members: readonly ClusterMember[],
  records: readonly RecordBody[],
): Promise<DiskAudit> {
  const violations: Violation[] = [];
  let replicas = 0;
  for (const { id, dataDir } of members) {
    const onDisk = Map.groupBy(await replicasIn(dataDir), ({ sha256 }) => sha256);
    for (const { name, sha256, placement } of records) {
      if (!placement.some(({ node, state }) => node === id && state === "present")) continue;
      if (takeIntact(onDisk.get(sha256))) replicas++;
      else violations.push({ kind: "replicas", text: `${id} has no intact replica of ${name}, ${sha256}` });
    }
    // Removed small blobs stay in their segments until compaction, so `auditConvergence` checks those by the nodes'
    // counts.
    const orphans = [...onDisk.values()].flat().filter(({ location }) => !isShared(location));
    if (orphans.length > 0)
      violations.push({
        kind: "orphaned blobs",
        text: `${id} has ${orphans.length} blob files without a record, such as ${orphans[0]?.location.path}`,
      });
    const staged = stagedFileNames(dataDir);
    if (staged.length > 0) violations.push({ kind: "leftover", text: `${id} left stages: ${staged.join(", ")}` });
  }
  return { violations, replicas };
}

/** Removes one intact replica from a list of replicas with the same digest. Returns whether there was one. */
function takeIntact(replicas: ReplicaOnDisk[] | undefined): boolean {
  const index = replicas?.findIndex(({ intact }) => intact) ?? -1;
  if (index >= 0) replicas?.splice(index, 1);
  return index >= 0;
}

/** The names of a node's stage files. */
export function stagedFileNames(dataDir: string): readonly string[] {
  return stagesIn(dataDir).map(({ name }) => name);
}
