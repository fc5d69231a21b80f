/**
 * Converts one entry of an uploaded tar archive, with its pax records, into the parameters of a deposit: name, digest,
 * metadata and preconditions.
 */

import { metadataHeaderNames } from "../../../../client/base/file-metadata.ts";
import { recordPrefix, sha256Keyword } from "../../../../client/tar/digests.ts";
import type { TarEntry } from "../../../../client/tar/read.ts";
import { DepositoError } from "../../../base/errors.ts";
import { parseSha256, type Sha256 } from "../../../base/ids.ts";
import type { Preconditions } from "../../../catalog/commands/command-types.ts";
import type { FileMetadata } from "../../../catalog/model/file-metadata.ts";
import { type FileName, parseFileName } from "../../../catalog/model/names.ts";
import type { FileAttributes } from "../../../catalog/model/types.ts";
import { parsePreconditions } from "../../headers/entity-tags.ts";
import { metadataFromStrings } from "../../headers/file-metadata.ts";

/** Request-level settings, which apply to each entry that does not override them. */
export interface ArchiveDefaults {
  readonly prefix: string;
  readonly metadata: FileMetadata;
  readonly preconditions: Preconditions;
}

export interface ArchivedFile {
  readonly name: FileName;
  readonly declaredSha256: Sha256 | undefined;
  readonly metadata: FileMetadata;
  readonly preconditions: Preconditions;
}

/** The supported pax records: the headers of a deposit, and the file's digest. */
const knownKeywords: ReadonlySet<string> = new Set([
  ...[...Object.values(metadataHeaderNames), "If-Match", "If-None-Match", "If-Unmodified-Since"].map(
    (field) => `${recordPrefix}${field}`,
  ),
  sha256Keyword,
]);

/** Strips leading `/` and `./`, as tar does when it unpacks, and prepends `prefix`. */
export function fileNameOfEntry(entry: TarEntry, prefix: string): string {
  return `${prefix}${entry.name.replace(/^(?:\.?\/+)+/, "")}`;
}

/** @throws {DepositoError} `invalid-name`, `invalid-header`; `invalid-body`: the entry is not a regular file */
export function parseArchiveEntry(entry: TarEntry, { prefix, metadata, preconditions }: ArchiveDefaults): ArchivedFile {
  if (entry.otherKind !== undefined)
    throw new DepositoError(
      "invalid-body",
      `this archive entry is ${entry.otherKind}; only regular files can be stored`,
    );
  if (!entry.isUtf8) throw new DepositoError("invalid-name", "the name is not UTF-8 in the archive: rename the file");
  const name = parseFileName(fileNameOfEntry(entry, prefix));
  const { records } = entry;
  const unknown = records.keys().find((keyword) => keyword.startsWith(recordPrefix) && !knownKeywords.has(keyword));
  if (unknown !== undefined)
    throw new DepositoError("invalid-header", `the pax record ${JSON.stringify(unknown)} is not supported: remove it`);
  const fieldOf = (field: string) => records.get(`${recordPrefix}${field}`);
  const entryMetadata = metadataFromStrings(
    (key) => fieldOf(metadataHeaderNames[key]),
    (key) => metadataHeaderNames[key],
  );
  const { ifMatch = preconditions.ifMatch, ifNoneMatch = preconditions.ifNoneMatch } = parseArchiveConditions(fieldOf);
  return {
    name,
    declaredSha256: parseEntryDigest(entry),
    metadata: {
      replicas: entryMetadata.replicas ?? metadata.replicas,
      contentType: entryMetadata.contentType ?? metadata.contentType,
      attributes: { ...sourceAttributesOf(entry), ...metadata.attributes, ...entryMetadata.attributes },
    },
    preconditions: { ifMatch, ifNoneMatch },
  };
}

/** @throws {DepositoError} `invalid-header` */
function parseEntryDigest({ records }: TarEntry): Sha256 | undefined {
  const text = records.get(sha256Keyword);
  if (text === undefined) return undefined;
  const sha256 = parseSha256(text.toLowerCase());
  if (sha256 === undefined) throw new DepositoError("invalid-header", `${sha256Keyword} must be 64 hexadecimal digits`);
  return sha256;
}

/** Parses the preconditions of the whole request or of one entry. @throws {DepositoError} `invalid-header` */
export function parseArchiveConditions(fieldOf: (field: string) => string | undefined): Preconditions {
  if (fieldOf("If-Unmodified-Since") !== undefined)
    throw new DepositoError("invalid-header", "If-Unmodified-Since is not supported for archives: use If-Match");
  return parsePreconditions({ "if-match": fieldOf("If-Match"), "if-none-match": fieldOf("If-None-Match") });
}

/**
 * The modification time and permissions of the client's original file. Mode 0 would make a file unreadable, so it is
 * taken to mean that the archive's writer knew neither value.
 */
function sourceAttributesOf({ mode, modifiedMs }: TarEntry): FileAttributes {
  if (mode === 0) return {};
  const time = new Date(modifiedMs);
  const isInRange = time.getTime() >= 0 && time.getUTCFullYear() <= 9999;
  return {
    sourceMode: mode.toString(8).padStart(4, "0"),
    ...(isInRange ? { sourceModifiedAt: time.toISOString() } : {}),
  };
}
