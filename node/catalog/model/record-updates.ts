/**
 * Computes a file's new record after a metadata edit or a rename, and reads the timestamps that a record stores only
 * when they differ from `updatedAt`.
 */

import { isDeepStrictEqual } from "node:util";
import { type LogIndex, version } from "../../base/ids.ts";
import { isSameForReaders } from "./attributes.ts";
import { staleUpToAfter, timeAfter } from "./change-times.ts";
import { pickMetadata, type StoredMetadata } from "./file-metadata.ts";
import { hasFeature } from "./level.ts";
import { type FileName, originalName } from "./names.ts";
import type { FileRecord, Origin, WallMs } from "./types.ts";

/** How many earlier periods a record remembers for a version that is restored repeatedly. The oldest are dropped. */
const maxEarlierPeriods = 16;

/**
 * Returns the record with new metadata or a new name. If nothing changes and no new version is requested, returns
 * `existing` itself. The caller updates the holders.
 */
export function updateRecord(
  existing: FileRecord,
  metadata: StoredMetadata,
  change: {
    readonly index: LogIndex;
    readonly at: WallMs;
    readonly level: number;
    readonly isNewVersion: boolean;
    readonly name?: FileName | undefined;
  },
): FileRecord {
  const { name = existing.name } = change;
  const isUnchangedForReaders =
    !change.isNewVersion &&
    name === existing.name && // under the new name, a reader may have cached a newer file
    metadata.contentType === existing.contentType &&
    isSameForReaders(metadata.attributes, existing.attributes);
  const {
    attributes: _,
    modifiedAt: __,
    origin: ___,
    earlier: ____,
    ended: _____,
    cappedFrom: ______,
    hasDefaultCount,
    ...kept
  } = existing;
  if (isUnchangedForReaders && isDeepStrictEqual(pickMetadata(metadata), pickMetadata(existing)))
    return metadata.hasDefaultCount === hasDefaultCount ? existing : withExplicitCount(existing);
  const keepsTime = isUnchangedForReaders && hasFeature(change.level, "separateModifiedTime");
  const updatedAt = timeAfter(existing, change.at, change.level);
  const staleUpTo = staleUpToAfter(existing, updatedAt);
  return {
    ...kept,
    ...metadata,
    name,
    version: version(change.index),
    updatedAt,
    ...(staleUpTo !== undefined && { staleUpTo }),
    ...keptAge(existing, updatedAt, change.level),
    ...(keepsTime ? { modifiedAt: modifiedAtOf(existing) } : {}),
    ...(hasFeature(change.level, "versionOrigin") ? historyFieldsOf(existing, name) : {}),
  };
}

/**
 * The history fields for the updated record. A rename drops them, unless it restores a noncurrent version to its
 * original name.
 */
function historyFieldsOf(existing: FileRecord, name: FileName): Pick<FileRecord, "origin" | "earlier" | "ended"> {
  const { earlier = [], ended } = existing;
  const origin = originOf(existing);
  if (name === existing.name)
    return { origin, ...(earlier.length > 0 ? { earlier } : {}), ...(ended === undefined ? {} : { ended }) };
  if (ended === undefined || name !== originalName(existing.name)) return {};
  return { earlier: [...earlier, { from: origin.at, to: ended.at, how: ended.how }].slice(-maxEarlierPeriods) };
}

/** Marks the file's current replica count as requested. No replica changes, so the version stays the same. */
function withExplicitCount({ hasDefaultCount: _, cappedFrom: __, ...existing }: FileRecord): FileRecord {
  return existing;
}

/** The change that stored these bytes under this name. Its version identifies them in the name's history. */
export function originOf({ origin, version, updatedAt }: Pick<FileRecord, "origin" | "version" | "updatedAt">): Origin {
  return origin ?? { version, at: updatedAt };
}

/** The time from which folder rules count a file's age. */
export function ageStartOf(file: Pick<FileRecord, "modifiedAt" | "updatedAt" | "renewedAt">): WallMs {
  return Math.max(modifiedAtOf(file), file.renewedAt ?? 0);
}

/** Stored bytes do not get older when their time goes back, or a clock that is behind would make a rule delete them. */
export function keptAge(before: FileRecord, at: WallMs, level: number): Pick<FileRecord, "renewedAt"> {
  return hasFeature(level, "presentTimes") && ageStartOf(before) > at ? { renewedAt: ageStartOf(before) } : {};
}

/** When the file last changed for readers: its bytes, content type or attributes, but not its replica count. */
export function modifiedAtOf({ modifiedAt, updatedAt }: Pick<FileRecord, "modifiedAt" | "updatedAt">): WallMs {
  return modifiedAt ?? updatedAt;
}
