/**
 * The metadata that a client sets on a file (replica count, content type and attributes), with helpers to compare and
 * merge it. It is passed as one object from the APIs to the catalog and back.
 */

import { isDeepStrictEqual } from "node:util";
import type { ReplicaCount } from "../../base/ids.ts";
import { recordAttributes, withAttributes } from "./attributes.ts";
import type { FileAttributes, FileRecord, Mutable } from "./types.ts";

/**
 * A file's metadata as a request gives it. An omitted field keeps its value, or gets the default for a new file. New
 * kinds of metadata belong in the attributes (`attributes.ts`).
 */
export interface FileMetadata<Count extends number = number> {
  readonly replicas?: Count | undefined;
  readonly contentType?: string | undefined;
  readonly attributes?: FileAttributes | undefined;
}

/** Whether a request with this metadata could have produced the record. */
export function matchesMetadata(record: FileRecord, { replicas, contentType, attributes = {} }: FileMetadata): boolean {
  const isSame = (name: keyof FileAttributes) =>
    attributes[name] === undefined || isDeepStrictEqual(attributes[name] || undefined, record.attributes?.[name]);
  // Only the `recordAttributes` are compared, because a stored response does not keep all attributes.
  return (
    (replicas ?? record.replicas) === record.replicas &&
    (contentType ?? record.contentType) === record.contentType &&
    recordAttributes.every(isSame)
  );
}

/** A file's metadata as its record stores it. */
export type StoredMetadata = StoredReplicaCount & Pick<FileRecord, "contentType" | "attributes">;

/** Copies only the metadata fields from a larger object. */
export function pickMetadata<T extends FileMetadata>({
  replicas,
  contentType,
  attributes,
}: T): Pick<T, keyof FileMetadata> {
  return { replicas, contentType, ...(attributes === undefined ? {} : { attributes }) };
}

/** A file's replica count, and whether that count is a default or was requested. */
export type StoredReplicaCount = Pick<FileRecord, "replicas" | "hasDefaultCount" | "cappedFrom">;

export function pickReplicaCount({ replicas, hasDefaultCount, cappedFrom }: StoredReplicaCount): StoredReplicaCount {
  if (cappedFrom !== undefined) return { replicas, hasDefaultCount, cappedFrom };
  return hasDefaultCount === true ? { replicas, hasDefaultCount } : { replicas };
}

/** Applies a command's metadata to `existing`. An empty attribute removes the existing one. */
export function mergeMetadata(existing: StoredMetadata, metadata: FileMetadata<ReplicaCount>): StoredMetadata {
  const attributes = withAttributes(existing.attributes, metadata.attributes);
  const changed: Mutable<StoredMetadata> = {
    replicas: metadata.replicas ?? existing.replicas,
    contentType: metadata.contentType ?? existing.contentType,
  };
  if (metadata.replicas === undefined && existing.hasDefaultCount === true) changed.hasDefaultCount = true;
  if (metadata.replicas === undefined && existing.cappedFrom !== undefined) changed.cappedFrom = existing.cappedFrom;
  if (attributes !== undefined) changed.attributes = attributes;
  return changed;
}
