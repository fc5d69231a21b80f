/**
 * A rule's replica count is a floor for a key that may not change the rule. Rules leave an explicit count alone, so such
 * a key could otherwise keep a file below its folder's count for good.
 *
 *   the count is                              below the floor
 *   named by the request                      the request is refused
 *   brought along by a copy, move or revert   the file gets the count of its folder
 */

import { DepositoError } from "../../base/errors.ts";
import { highestCountByRule } from "../../catalog/folders/rule-actions.ts";
import type { StoredReplicaCount } from "../../catalog/model/file-metadata.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { Rules } from "../../catalog/tables/rules.ts";
import type { Grant } from "./grant.ts";

/** A name that a key writes to, and the rules in force there. */
export interface CountTarget {
  readonly grant: Grant;
  readonly name: FileName;
  readonly rules: Rules;
}

/**
 * Whether the key must not give the file this count. An explicit count stays as the file ages, so it is compared with
 * the highest count that the rules give at any age.
 */
function isBelowFloor(replicas: number, { grant, name, rules }: CountTarget): boolean {
  if (replicas >= (highestCountByRule(rules) ?? replicas)) return false;
  const folder = name.slice(0, name.lastIndexOf("/") + 1);
  return !grant.mayAlso("configure", folder, { action: "s3:PutLifecycleConfiguration", isPrefix: true });
}

/** Checks the count that a request names. @throws {DepositoError} `replicas-out-of-range` */
export function requireCountFloor(replicas: number | undefined, target: CountTarget): void {
  if (replicas === undefined || !isBelowFloor(replicas, target)) return;
  throw new DepositoError(
    "replicas-out-of-range",
    `a replica count of ${replicas} was requested, but the folder's rule keeps ${highestCountByRule(target.rules)}, and this key may not change that rule: leave the count out, or ask an administrator`,
  );
}

/** Whether the source of a copy, move or revert has an explicit count that it may not take to the target. */
export function losesExplicitCount(source: StoredReplicaCount, target: CountTarget): boolean {
  return source.hasDefaultCount !== true && isBelowFloor(source.replicas, target);
}

/** The count that a copy of `source` requests, up to `maxReplicas`. Undefined if the copy's folder decides. */
export function countOfCopy(source: StoredReplicaCount, target: CountTarget, maxReplicas: number): number | undefined {
  // The source's count may include a remote that the copy's folder does not have.
  const replicas = Math.min(source.replicas, maxReplicas);
  return source.hasDefaultCount === true || isBelowFloor(replicas, target) ? undefined : replicas;
}
