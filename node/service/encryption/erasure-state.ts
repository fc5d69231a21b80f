/** Decides what each node must erase from its disk, and whether it has. */

import type { NodeId } from "../../base/ids.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { readClusterKeys } from "../../catalog/tables/cluster-keys.ts";
import { readEncryptionRun } from "../../catalog/tables/encryption-run.ts";
import type { ErasureMarks } from "../../storage/erasure-file.ts";
import type { ServiceOptions } from "../options.ts";

/** `waiting`: the encryption of existing files, or a rotation, has not ended. */
export type ErasureState = "none" | "waiting" | "pending" | "done";

export interface DueErasure {
  readonly kind: keyof ErasureMarks;
  readonly mark: number;
}

/**
 * What a node that has erased up to `erased` can erase now. `rewrittenAt` is the last entry that replaced a blob: one
 * that was in flight can commit after the run was stopped.
 */
export function dueErasures(
  view: CatalogView,
  erased: ErasureMarks | undefined,
  rewrittenAt = 0,
): readonly DueErasure[] {
  const run = readEncryptionRun(view);
  const { revision } = readClusterKeys(view);
  const all: readonly DueErasure[] = [
    // The first revision replaces no wrap.
    { kind: "keys", mark: revision > 1 && !isRotating(view) ? revision : 0 },
    { kind: "files", mark: run?.isRunning === false ? Math.max(run.since, rewrittenAt) : 0 },
  ];
  return all.filter(({ kind, mark }) => mark > (erased?.[kind] ?? 0));
}

export function erasureStateOf(
  { replication, gossip }: Pick<ServiceOptions, "replication" | "gossip">,
  node: NodeId,
): ErasureState {
  const { catalog } = replication;
  if (readEncryptionRun(catalog)?.isRunning === true || isRotating(catalog)) return "waiting";
  if (dueErasures(catalog, undefined).length === 0) return "none";
  const due = dueErasures(catalog, gossip.of(node)?.status.erased, lastRewrite({ replication, gossip }));
  // A catalog that has not caught up may lack a later run or rotation.
  const isDone = replication.readiness().ready && due.length === 0;
  return isDone ? "done" : "pending";
}

/** The last log entry that replaced a plain blob, as far as any node has reported; otherwise 0. */
export function lastRewrite({ replication, gossip }: Pick<ServiceOptions, "replication" | "gossip">): number {
  return Math.max(0, ...replication.members().map(({ id }) => gossip.of(id)?.status.coverage?.rewrittenAt ?? 0));
}

function isRotating(view: CatalogView): boolean {
  return (readClusterKeys(view).keys.at(-1)?.wraps.length ?? 0) > 1;
}
