/**
 * Tracks how far back a name's version history is complete. The period alone cannot tell, because extending it
 * does not bring back versions that have already expired.
 *
 * For example, `docs/` keeps old versions for 7 days. On 20 June, its period is raised to 30 days. The versions that
 * ended before 13 June have expired by then, so the folder's row records 13 June as `historySince`. The history is
 * complete since the later of that date and the start of the period:
 *
 *   asked on   30 days earlier   complete since
 *   25 June    26 May            13 June
 *   20 July    20 June           20 June
 */

import { prefixLookup } from "../model/prefix-lookup.ts";
import type { WallMs } from "../model/types.ts";
import { shortestVersionPeriodMs } from "../tables/filtered-rules.ts";
import { trashPeriodMs } from "../tables/rules.ts";
import { bucketOf, type Folder } from "./folder.ts";

/** The period that a folder sets, if any. */
type PeriodReader = (folder: Folder | undefined) => number | undefined;

const foldersContaining = prefixLookup<Folder>(({ prefix }) => prefix);

const trashMsOf: PeriodReader = (folder) => folder?.rules && trashPeriodMs(folder.rules);

/** The trash's period does not apply to the versions of a bucket that has S3 versioning. */
function periodReaderIn(bucket: Folder | undefined): PeriodReader {
  if (bucket?.rules?.s3Versions !== undefined) return (folder) => folder?.rules?.s3VersionsMs;
  return (folder) => (folder?.rules?.trashMs === undefined ? folder?.rules?.s3VersionsMs : trashMsOf(folder));
}

/** The time after which the folder's filtered rules may delete some versions. */
function filteredPeriodMs(folder: Folder | undefined, bucket: Folder | undefined): number {
  return shortestVersionPeriodMs(bucket?.rules?.s3Versions === undefined ? [] : folder?.rules?.filtered);
}

function bucketAround(folders: readonly Folder[], name: string): Folder | undefined {
  const bucket = bucketOf(name);
  return folders.find(({ prefix }) => prefix === bucket);
}

/** The innermost folder that contains the name and sets the period. */
function periodFolderOf(folders: Iterable<Folder>, name: string, periodMsOf: PeriodReader): Folder | undefined {
  let innermost: Folder | undefined;
  for (const row of folders)
    if (
      name.startsWith(row.prefix) &&
      periodMsOf(row) !== undefined &&
      row.prefix.length >= (innermost?.prefix.length ?? 0)
    )
      innermost = row;
  return innermost;
}

/** The time from which the name's history is complete. Versions that ended earlier may have left no trace. */
export function historyCompleteSince(all: readonly Folder[], name: string, nowMs: WallMs): WallMs {
  const folders = foldersContaining(all, name);
  const sinceBy = (periodMsOf: PeriodReader) => {
    const innermost = periodFolderOf(folders, name, periodMsOf);
    return Math.max(nowMs - (periodMsOf(innermost) ?? 0), innermost?.historySince ?? 0);
  };
  const bucket = bucketAround(folders, name);
  const filteredMs = folders.reduce(
    (shortestMs, row) => Math.min(shortestMs, filteredPeriodMs(row, bucket)),
    Number.POSITIVE_INFINITY,
  );
  const since = Math.max(sinceBy(periodReaderIn(bucket)), nowMs - filteredMs);
  // What was replaced before versioning began lies in the trash, and goes on expiring.
  return bucket?.versionedAt === undefined ? since : Math.max(since, Math.min(bucket.versionedAt, sinceBy(trashMsOf)));
}

/**
 * Returns the folder rows to write for a rule change at time `at`, with `historySince` updated. `before` holds the old
 * state of the changed folders, which lie in one bucket, and of all folders that contain them.
 */
export function withHistorySince(before: readonly Folder[], changed: readonly Folder[], at: WallMs): readonly Folder[] {
  const byPrefix = (folders: readonly Folder[]) => new Map(folders.map((row) => [row.prefix, row]));
  const [old, written, after] = [byPrefix(before), byPrefix(changed), byPrefix([...before, ...changed])];
  const setHistorySince = (folder: Folder, historySince: WallMs | undefined) => {
    for (const rows of [written, after]) rows.set(folder.prefix, { ...folder, historySince });
  };
  const bucket = bucketOf(changed[0]?.prefix ?? "");
  const [oldPeriodMsOf, periodMsOf] = [periodReaderIn(old.get(bucket)), periodReaderIn(after.get(bucket))];
  const periodChanged = changed.filter((row) => {
    const oldRow = old.get(row.prefix);
    const hasOtherTrash = periodMsOf(row) !== undefined && row.rules?.trashMs !== oldRow?.rules?.trashMs;
    return hasOtherTrash || periodMsOf(row) !== oldPeriodMsOf(oldRow);
  });
  // A folder that gets another period records how far back its history was complete under the old rules.
  for (const folder of periodChanged)
    setHistorySince(
      folder,
      periodMsOf(folder) === undefined ? undefined : historyCompleteSince(before, folder.prefix, at),
    );
  const candidates = [...after.values()];
  const periodFolderAfter = (name: string) =>
    periodFolderOf(
      foldersContaining(candidates, name).flatMap(({ prefix }) => after.get(prefix) ?? []),
      name,
      periodMsOf,
    );
  // A folder whose rule is removed may have no row left, so the enclosing folder whose rule applies next records the
  // gap. If `docs/tmp/` loses its period of 1 day on 20 June, all of `docs/` counts as complete only since 19 June.
  for (const { prefix } of periodChanged.filter((row) => periodMsOf(row) === undefined)) {
    const successor = periodFolderAfter(prefix);
    const since = historyCompleteSince(before, prefix, at);
    if (successor !== undefined && since > historyCompleteSince([successor], prefix, at))
      setHistorySince(successor, since);
  }
  // A filtered rule deletes some versions early, and those gaps stay when the rule is removed or gets a longer period. If
  // a rule of 2 days is removed on 20 June, each folder whose period applies under the rule's prefix records 18 June.
  for (const row of changed) {
    const oldMs = filteredPeriodMs(old.get(row.prefix), old.get(bucket));
    if (oldMs >= filteredPeriodMs(row, after.get(bucket))) continue;
    const around = periodFolderAfter(row.prefix);
    for (const folder of after.values()) {
      const isInside = folder.prefix.startsWith(row.prefix) && periodMsOf(folder) !== undefined;
      if ((folder === around || isInside) && at - oldMs > (folder.historySince ?? 0))
        setHistorySince(folder, at - oldMs);
    }
  }
  return [...written.values()];
}
