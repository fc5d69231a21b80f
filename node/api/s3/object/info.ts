import type { Request } from "express";
import type { FileMetadata } from "../../../catalog/model/file-metadata.ts";
import { s3Tag } from "../../../catalog/model/preconditions.ts";
import type { FileRecord } from "../../../catalog/model/types.ts";

/** The tag of an object as XML and header fields have it, without the quotes around it. */
export function etagOf(record: Pick<FileRecord, "attributes" | "blob">): string {
  return s3Tag(record).slice(1, -1);
}

/** The class that says how many replicas an object has. */
export function storageClassOf({ replicas }: Pick<FileMetadata, "replicas">, defaultReplicas: number): string {
  return replicas === undefined || replicas === defaultReplicas ? "STANDARD" : `REPLICAS_${replicas}`;
}

/** Who is named as owner wherever S3 wants one. */
export function ownerOf({ clientId }: Pick<FileRecord, "clientId">): {
  readonly ID: string;
  readonly DisplayName: string;
} {
  return { ID: clientId, DisplayName: clientId };
}

/** Where an object is, as the client or the proxy before this node knows it; `path` is percent-encoded. Programs hand it on as a link. */
export function objectUrl({ protocol, headers }: Pick<Request, "protocol" | "headers">, path: string): string {
  return `${protocol}://${headers.host}${path}`;
}
