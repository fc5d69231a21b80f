/**
 * Works out which action a folder's rules require for a file at a given time: deleting it, or changing its replica
 * count.
 */

import type { ReplicaCount } from "../../base/ids.ts";
import type { StoredReplicaCount } from "../model/file-metadata.ts";
import { ageStartOf } from "../model/record-updates.ts";
import { sizeOf } from "../model/seal.ts";
import type { FileRecord, MemberRecord, WallMs } from "../model/types.ts";
import { cappedReplicaCount, defaultCountOf, dueReplicaCount } from "../placement/replica-count.ts";
import { type Filterable, type FilteredRule, matchingRules } from "../tables/filtered-rules.ts";
import type { Rules } from "../tables/rules.ts";

export type RuleAction =
  | { readonly type: "remove" }
  | { readonly type: "recount"; readonly replicas: ReplicaCount }
  /** The rules call for another replica count, but the client requested (or may have requested) the current one. */
  | { readonly type: "keep" };

const dayMs = 86_400_000;

/** When a file reaches the age `ageMs`. An age in whole days is rounded up to the next midnight UTC, as in S3. */
export function dueAt(fromMs: WallMs, ageMs: number): WallMs {
  const dueMs = fromMs + ageMs;
  return ageMs > 0 && ageMs % dayMs === 0 ? Math.ceil(dueMs / dayMs) * dayMs : dueMs;
}

/** When the age of an imported entry starts. MinIO rounds midnight itself up to the next one, which `dueAt` does not. */
export function importedAgeStart(at: WallMs): WallMs {
  return at % dayMs === 0 ? at + 1 : at;
}

type AgedFile = Pick<FileRecord, "name" | "blob" | "modifiedAt" | "updatedAt" | "renewedAt">;

function isOlderThan(file: AgedFile, ageMs: number, nowMs: WallMs): boolean {
  return !isBucketMarker(file) && nowMs >= dueAt(ageStartOf(file), ageMs);
}

export interface FileExpiry {
  readonly at: WallMs;
  /** Undefined if the folder's period deletes the file. */
  readonly filtered: FilteredRule | undefined;
}

/** When the earliest rule deletes a current file. The leader, `decide`, dry runs and S3's headers all ask here. */
export function fileExpiry(
  { removeAfterMs = 0, filtered }: Rules,
  file: AgedFile & Filterable,
): FileExpiry | undefined {
  if ((removeAfterMs === 0 && filtered === undefined) || isBucketMarker(file)) return undefined;
  const fromMs = ageStartOf(file);
  let earliest: FileExpiry | undefined =
    removeAfterMs > 0 ? { at: dueAt(fromMs, removeAfterMs), filtered: undefined } : undefined;
  for (const rule of matchingRules(filtered, "files", file)) {
    const at = rule.onDate ?? dueAt(fromMs, rule.afterMs);
    if (earliest === undefined || at < earliest.at) earliest = { at, filtered: rule };
  }
  return earliest;
}

/** The count that the rules give a file of this age; undefined if they give none. */
export function replicaCountByRule(
  { later, replicas }: Rules,
  file: AgedFile,
  nowMs: WallMs,
): ReplicaCount | undefined {
  return later !== undefined && isOlderThan(file, later.afterMs, nowMs) ? later.replicas : replicas;
}

/** The highest count that the rules give a file at any age; undefined if they give none. */
export function highestCountByRule({ later, replicas }: Rules): ReplicaCount | undefined {
  return later !== undefined && later.replicas > (replicas ?? 0) ? later.replicas : replicas;
}

/**
 * The replica count that a file gets when its explicit count is dropped. As for a new file, the count is capped at the
 * number of nodes, plus one if the file's remote counts as a replica.
 */
export function countAfterReset(
  rules: Rules,
  file: AgedFile & Pick<FileRecord, "remote">,
  { nowMs, defaultReplicas }: { readonly nowMs: WallMs; readonly defaultReplicas: number },
  members: readonly MemberRecord[],
): StoredReplicaCount {
  const wanted = replicaCountByRule(rules, file, nowMs) ?? defaultReplicas;
  const onNodes = defaultCountOf(cappedReplicaCount(wanted, members), wanted);
  return defaultCountOf(dueReplicaCount({ ...onNodes, remote: file.remote }, members), wanted);
}

/**
 * The replica count to which the rules lower a noncurrent version, or undefined if its count stays. A rule by age
 * (`later`) never lowers a version's count, as at Amazon. No rule raises a version's count, because the new replicas
 * would take the space of current files.
 */
export function dueVersionCount(
  rules: Rules,
  version: Pick<FileRecord, "replicas" | "hasDefaultCount">,
  maxReplicas: number,
): ReplicaCount | undefined {
  const wanted = rules.replicas && highestCountByRule(rules);
  if (wanted === undefined || version.hasDefaultCount !== true) return undefined;
  return wanted < version.replicas && wanted <= maxReplicas ? wanted : undefined;
}

/** The action due at `nowMs`, if any. `maxReplicas` is the highest replica count that the cluster currently allows. */
export function dueRuleAction(
  rules: Rules,
  file: AgedFile & Filterable & Pick<FileRecord, "replicas" | "hasDefaultCount">,
  { nowMs, maxReplicas = 0 }: { readonly nowMs: WallMs; readonly maxReplicas?: number },
): RuleAction | undefined {
  if (nowMs >= (fileExpiry(rules, file)?.at ?? Number.POSITIVE_INFINITY)) return { type: "remove" };
  const wanted = replicaCountByRule(rules, file, nowMs);
  if (wanted === undefined || wanted === file.replicas || wanted > maxReplicas) return undefined;
  return file.hasDefaultCount === true ? { type: "recount", replicas: wanted } : { type: "keep" };
}

/**
 * Up to level 3, an empty file such as `photos/` represents the bucket. The migration keeps these files, and they never
 * expire.
 */
function isBucketMarker({ name, blob }: Pick<FileRecord, "name" | "blob">): boolean {
  return sizeOf({ blob }) === 0 && name.indexOf("/") === name.length - 1;
}
