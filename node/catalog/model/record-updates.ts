import { isDeepStrictEqual } from "node:util";
import { type LogIndex, version } from "../../base/ids.ts";
import { isSameForReaders } from "./attributes.ts";
import { pickMetadata, type StoredMetadata } from "./file-metadata.ts";
import { hasFeature } from "./level.ts";
import { type FileName, originalName } from "./names.ts";
import type { FileRecord, Origin, WallMs } from "./types.ts";

/** So often can a file go back and forth before it forgets the first times. */
const maxEarlierPeriods = 16;

/** The file with other terms, or another name; the same record if nothing changes, unless a new version is asked for. The caller updates the holders. */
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
    name === existing.name && // under another name a reader may have had a file that is newer than this one
    metadata.contentType === existing.contentType &&
    isSameForReaders(metadata.attributes, existing.attributes);
  const {
    attributes: _,
    modifiedAt: __,
    origin: ___,
    earlier: ____,
    ended: _____,
    hasDefaultCount,
    ...kept
  } = existing;
  if (isUnchangedForReaders && isDeepStrictEqual(pickMetadata(metadata), pickMetadata(existing)))
    return metadata.hasDefaultCount === hasDefaultCount ? existing : withExplicitCount(existing);
  const keepsTime = isUnchangedForReaders && hasFeature(change.level, "separateModifiedTime");
  return {
    ...kept,
    ...metadata,
    name,
    version: version(change.index),
    updatedAt: Math.max(change.at, existing.updatedAt),
    ...(keepsTime ? { modifiedAt: modifiedAtOf(existing) } : {}),
    ...(hasFeature(change.level, "versionOrigin") ? historyFieldsOf(existing, name) : {}),
  };
}

/** What a file tells of its past. Under another name it has none, unless it is a former version that comes back. */
function historyFieldsOf(existing: FileRecord, name: FileName): Pick<FileRecord, "origin" | "earlier" | "ended"> {
  const { earlier = [], ended } = existing;
  const origin = originOf(existing);
  if (name === existing.name)
    return { origin, ...(earlier.length > 0 ? { earlier } : {}), ...(ended === undefined ? {} : { ended }) };
  if (ended === undefined || name !== originalName(existing.name)) return {};
  return { earlier: [...earlier, { from: origin.at, to: ended.at, how: ended.how }].slice(-maxEarlierPeriods) };
}

/** The count that a file has anyway was asked for, which is no change to anybody. */
function withExplicitCount({ hasDefaultCount: _, ...existing }: FileRecord): FileRecord {
  return existing;
}

/** The change that brought the bytes under this name. Its version names them among all that the name has had. */
export function originOf({ origin, version, updatedAt }: Pick<FileRecord, "origin" | "version" | "updatedAt">): Origin {
  return origin ?? { version, at: updatedAt };
}

/** From when on the age of a file counts for the rules of its folder. */
export function ageStartOf(file: Pick<FileRecord, "modifiedAt" | "updatedAt" | "renewedAt">): WallMs {
  return Math.max(modifiedAtOf(file), file.renewedAt ?? 0);
}

/** When the content for readers last changed: the bytes, their media type or their attributes, but not the replica count. */
export function modifiedAtOf({ modifiedAt, updatedAt }: Pick<FileRecord, "modifiedAt" | "updatedAt">): WallMs {
  return modifiedAt ?? updatedAt;
}
