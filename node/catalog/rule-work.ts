import type { ReplicaCount } from "../base/ids.ts";
import { agesFrom } from "./file-changes.ts";
import type { Rules } from "./rules.ts";
import type { FileRecord, WallMs } from "./types.ts";

/** What its folder's rules ask for a file. */
export type RuleWork =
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

/** What is due at `nowMs`; undefined: nothing. `mostReplicas`: as many as there can be now. */
export function ruleWork(
  { removeAfterMs = 0, later, replicas }: Rules,
  file: Pick<FileRecord, "name" | "blob" | "replicas" | "hasUsualCount" | "modifiedAt" | "updatedAt" | "renewedAt">,
  { nowMs, mostReplicas = 0 }: { readonly nowMs: WallMs; readonly mostReplicas?: number },
): RuleWork | undefined {
  const isOfAge = (ms: number) => !marksBucket(file) && nowMs >= dueAt(agesFrom(file), ms);
  if (removeAfterMs > 0 && isOfAge(removeAfterMs)) return { type: "remove" };
  const wanted = later !== undefined && isOfAge(later.afterMs) ? later.replicas : replicas;
  if (wanted === undefined || wanted === file.replicas || wanted > mostReplicas) return undefined;
  return file.hasUsualCount === true ? { type: "recount", replicas: wanted } : { type: "keep" };
}

/** Up to level 3 an empty file `photos/` is the bucket itself, and the migration leaves such files. They never expire. */
function marksBucket({ name, blob }: Pick<FileRecord, "name" | "blob">): boolean {
  return blob.sizeBytes === 0 && name.indexOf("/") === name.length - 1;
}
