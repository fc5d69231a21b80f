import { isDeepStrictEqual } from "node:util";
import type { ReplicaCount } from "../../base/ids.ts";
import { recordAttributes, withAttributes } from "./attributes.ts";
import type { FileAttributes, FileRecord, Mutable } from "./types.ts";

/**
 * What a client says of a file besides its name and its bytes, passed on whole from the doors to the row and back. What is new
 * in it is one of the attributes (`attributes.ts`). Left out: it stays, or is what a new file usually has.
 */
export interface FileMetadata<Count extends number = number> {
  readonly replicas?: Count | undefined;
  readonly contentType?: string | undefined;
  readonly attributes?: FileAttributes | undefined;
}

/** Whether a request with these terms may have made the record. */
export function matchesMetadata(record: FileRecord, { replicas, contentType, attributes = {} }: FileMetadata): boolean {
  const isSame = (name: keyof FileAttributes) =>
    attributes[name] === undefined || isDeepStrictEqual(attributes[name] || undefined, record.attributes?.[name]);
  // Of the attributes, answers keep these.
  return (
    (replicas ?? record.replicas) === record.replicas &&
    (contentType ?? record.contentType) === record.contentType &&
    recordAttributes.every(isSame)
  );
}

/** The same as a file has it. */
export type StoredMetadata = Pick<FileRecord, "replicas" | "hasDefaultCount" | "contentType" | "attributes">;

/** The terms alone, out of what has more. */
export function pickMetadata<T extends FileMetadata>({
  replicas,
  contentType,
  attributes,
}: T): Pick<T, keyof FileMetadata> {
  return { replicas, contentType, ...(attributes === undefined ? {} : { attributes }) };
}

/** A file's count, and whether it was asked for. */
export type StoredReplicaCount = Pick<FileRecord, "replicas" | "hasDefaultCount">;

export function pickReplicaCount({ replicas, hasDefaultCount }: StoredReplicaCount): StoredReplicaCount {
  return hasDefaultCount === true ? { replicas, hasDefaultCount } : { replicas };
}

/** `existing` with what the terms of a command say; an empty attribute removes the former one. */
export function mergeMetadata(existing: StoredMetadata, metadata: FileMetadata<ReplicaCount>): StoredMetadata {
  const attributes = withAttributes(existing.attributes, metadata.attributes);
  const changed: Mutable<StoredMetadata> = {
    replicas: metadata.replicas ?? existing.replicas,
    contentType: metadata.contentType ?? existing.contentType,
  };
  if (metadata.replicas === undefined && existing.hasDefaultCount === true) changed.hasDefaultCount = true;
  if (attributes !== undefined) changed.attributes = attributes;
  return changed;
}
