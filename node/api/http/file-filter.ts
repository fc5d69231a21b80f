/** Turns the conditions in a query into the test by which a listing or a sum leaves files out. */

import { fileNameMatcher } from "../../../client/base/name-search.ts";
import type { ListQuery } from "../../../client/wire.ts";
import { modifiedAtOf } from "../../catalog/model/record-updates.ts";
import { sizeOf } from "../../catalog/model/seal.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { asListed } from "../../catalog/tables/listed-file.ts";
import type { HealthView } from "../../service/file-health/types.ts";
import type { FileFilter } from "../../service/read/list-types.ts";

/**
 * Returns a test of whether a file meets all conditions, or undefined if there is no condition. The test uses only what
 * a listing shows to everyone who may list the file, so it reveals nothing else. It caches the nodes' health, so use it
 * for one page only.
 */
export function fileFilterOf(conditions: ListQuery, healthView: () => HealthView): FileFilter | undefined {
  const { prefix, name, minSize, maxSize, changedSince, changedBefore, replicas } = conditions;
  const tests: FileFilter[] = [];
  if (minSize !== undefined) tests.push((file) => sizeOf(file) >= minSize);
  if (maxSize !== undefined) tests.push((file) => sizeOf(file) <= maxSize);
  if (replicas !== undefined) tests.push((file) => file.replicas === replicas);
  if (changedSince !== undefined) tests.push((file) => modifiedAtOf(file) >= changedSince);
  if (changedBefore !== undefined) tests.push((file) => modifiedAtOf(file) < changedBefore);
  if (name !== undefined) {
    const matches = fileNameMatcher(name, prefix);
    tests.push((file) => matches(file.name));
  }
  if ((conditions.state ?? conditions.presentReplicas ?? conditions.lacksReplicas) !== undefined)
    tests.push(healthFilter(conditions, healthView()));
  return tests.length === 0 ? undefined : (file) => tests.every((isMet) => isMet(file));
}

function healthFilter({ state, presentReplicas, lacksReplicas }: ListQuery, view: HealthView): FileFilter {
  const isMet = (file: FileRecord) => {
    const health = view.of(file);
    const present = health.placement.filter((replica) => replica.state === "present" && !replica.isBackup).length;
    const isLacking = present < file.replicas;
    return (
      (state?.includes(health.state) ?? true) &&
      (presentReplicas ?? present) === present &&
      (lacksReplicas ?? isLacking) === isLacking
    );
  };
  // Cache the result by placement. Few different placements occur, and decoding the holders of each file would take
  // most of the scan's time.
  const byPlacement = new Map<string, boolean>();
  return (file) => byPlacement.getOrInsertComputed(asListed(file).placementKey, () => isMet(file));
}
