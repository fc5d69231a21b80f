import type { ReplicaCount } from "../../base/ids.ts";
import { ageStartOf } from "../model/record-updates.ts";
import type { FileRecord, WallMs } from "../model/types.ts";
import type { Rules } from "../tables/rules.ts";

/** What its folder's rules ask for a file. */
export type RuleAction =
  | { readonly type: "remove" }
  | { readonly type: "recount"; readonly replicas: ReplicaCount }
  /** The same, but for a count that was asked for, or may have been: it stays. */
  | { readonly type: "keep" };

const dayMs = 86_400_000;

/** When a file is so old: whole days end with the next midnight (UTC), as in S3. */
export function dueAt(fromMs: WallMs, ageMs: number): WallMs {
  const dueMs = fromMs + ageMs;
  return ageMs > 0 && ageMs % dayMs === 0 ? Math.ceil(dueMs / dayMs) * dayMs : dueMs;
}

/** What is due at `nowMs`; undefined: nothing. `maxReplicas`: as many as there can be now. */
export function dueRuleAction(
  { removeAfterMs = 0, later, replicas }: Rules,
  file: Pick<FileRecord, "name" | "blob" | "replicas" | "hasDefaultCount" | "modifiedAt" | "updatedAt" | "renewedAt">,
  { nowMs, maxReplicas = 0 }: { readonly nowMs: WallMs; readonly maxReplicas?: number },
): RuleAction | undefined {
  const isOlderThan = (ms: number) => !isBucketMarker(file) && nowMs >= dueAt(ageStartOf(file), ms);
  if (removeAfterMs > 0 && isOlderThan(removeAfterMs)) return { type: "remove" };
  const wanted = later !== undefined && isOlderThan(later.afterMs) ? later.replicas : replicas;
  if (wanted === undefined || wanted === file.replicas || wanted > maxReplicas) return undefined;
  return file.hasDefaultCount === true ? { type: "recount", replicas: wanted } : { type: "keep" };
}

/** Up to level 3 an empty file `photos/` is the bucket itself, and the migration leaves such files. They never expire. */
function isBucketMarker({ name, blob }: Pick<FileRecord, "name" | "blob">): boolean {
  return blob.sizeBytes === 0 && name.indexOf("/") === name.length - 1;
}
