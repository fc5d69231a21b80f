import type { ResponseConfig } from "@asteasolutions/zod-to-openapi";
import { z } from "zod";
import { version } from "../../../base/ids.ts";
import { metadataHeaderSchemas } from "../../headers/file-metadata.ts";
import { idempotencyKeyDescription, randomKeyDescription } from "../../headers/idempotency-key.ts";

/** The path parameter of files and records. */
export const fileNameParameter = z.object({
  name: z.string().meta({
    description: "1 to 1088 bytes of UTF-8; in the address each part between slashes is percent-encoded",
    example: "photos/cat.jpg",
  }),
});

/** The header field of changes that count once. */
export const idempotencyHeader = z.object({
  "Idempotency-Key": z.string().min(1).optional().meta({ description: idempotencyKeyDescription }),
});
/** The same where the answer has a secret. */
export const secretIdempotencyHeader = z.object({
  "Idempotency-Key": z.string().min(1).optional().meta({ description: randomKeyDescription }),
});

/** A version in a query. */
export const versionNumber = z
  .string()
  .regex(/^\d{1,15}$/, "must be a version's number")
  .transform((text) => version(Number(text)));

const headerSchema = (description: string) => z.string().meta({ description });

/** The header fields of answers with a file's bytes, and of `HEAD`. */
export const fileHeaders = z.object({
  ETag: headerSchema("The quoted sha256 of the bytes"),
  "Last-Modified": headerSchema("When the bytes or their media type last changed"),
  "Repr-Digest": headerSchema("sha-256=:<base64>: of the whole file (RFC 9530)"),
  "Accept-Ranges": headerSchema("bytes"),
  "Cache-Control": headerSchema("`private, no-cache`, unless S3 keeps another with the file"),
  "Content-Disposition": headerSchema(
    "As S3 keeps it with the file, otherwise the last part of the name; `attachment` for a download",
  ),
  "Content-Encoding": headerSchema(
    "As S3 keeps it with the file, for clients that accept it; others get the same bytes",
  ).optional(),
  "Content-Language": headerSchema("As S3 keeps it with the file").optional(),
  Expires: headerSchema("As S3 keeps it with the file").optional(),
  "Deposito-Version": headerSchema("The record's version"),
  ...metadataHeaderSchemas,
  "Deposito-Replicas": headerSchema("How many replicas are wanted"),
});

/** Further header fields of answers with a record. */
export const recordHeaders = z.object({
  ETag: headerSchema("Of the record where it is asked for or changed, of the bytes after a deposit"),
  "Preference-Applied": headerSchema("How long the answer would have waited, where `Prefer` asked for it").optional(),
});

/** The path parameter of requests about one node. */
export const nodeIdParameter = z.object({ id: z.string().meta({ example: "n3" }) });

/** A reply that is one JSON document. */
export function jsonResponse(description: string, schema: z.ZodType, headers?: z.ZodObject): ResponseConfig {
  return { description, content: { "application/json": { schema } }, ...(headers && { headers }) };
}
