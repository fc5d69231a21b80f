import { isDeepStrictEqual } from "node:util";
import type { ReplicaCount } from "../base/ids.ts";
import { type FileAttributes, recordAttributes, withAttributes } from "./attributes.ts";
import type { FileRecord, Mutable } from "./types.ts";

/**
 * What a client says of a file besides its name and its bytes, passed on whole from the doors to the row and back. What is new
 * in it is one of the attributes (`attributes.ts`). Left out: it stays, or is what a new file usually has.
 */
export interface FileTerms<Count extends number = number> {
  readonly replicas?: Count | undefined;
  readonly contentType?: string | undefined;
  readonly attributes?: FileAttributes | undefined;
}

/** Whether a request with these terms may have made the record. */
export function hasTerms(record: FileRecord, { replicas, contentType, attributes = {} }: FileTerms): boolean {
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
export type StandingTerms = Pick<FileRecord, "replicas" | "hasUsualCount" | "contentType" | "attributes">;

/** The terms alone, out of what has more. */
export function termsOf<T extends FileTerms>({ replicas, contentType, attributes }: T): Pick<T, keyof FileTerms> {
  return { replicas, contentType, ...(attributes === undefined ? {} : { attributes }) };
}

/** A file's count, and whether it was asked for. */
export type StandingCount = Pick<FileRecord, "replicas" | "hasUsualCount">;

export function countOf({ replicas, hasUsualCount }: StandingCount): StandingCount {
  return hasUsualCount === true ? { replicas, hasUsualCount } : { replicas };
}

/** `standing` with what the terms of a command say; an empty attribute removes the former one. */
export function withTerms(standing: StandingTerms, terms: FileTerms<ReplicaCount>): StandingTerms {
  const attributes = withAttributes(standing.attributes, terms.attributes);
  const changed: Mutable<StandingTerms> = {
    replicas: terms.replicas ?? standing.replicas,
    contentType: terms.contentType ?? standing.contentType,
  };
  if (terms.replicas === undefined && standing.hasUsualCount === true) changed.hasUsualCount = true;
  if (attributes !== undefined) changed.attributes = attributes;
  return changed;
}
