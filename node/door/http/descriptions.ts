import type { ResponseConfig } from "@asteasolutions/zod-to-openapi";
import { z } from "zod";
import { version } from "../../base/ids.ts";
import { termFieldsDescribed } from "../file-terms.ts";
import { keyDescription, randomKey } from "../headers/idempotency-key.ts";

/** The path parameter of files and records. */
export const fileNameParameter = z.object({
  name: z.string().meta({
    description: "1 to 1088 bytes of UTF-8; in the address each part between slashes is percent-encoded",
    example: "photos/cat.jpg",
  }),
});

/** The header field of changes that count once. */
export const repeatable = z.object({
  "Idempotency-Key": z.string().min(1).optional().meta({ description: keyDescription }),
});
/** The same where the answer has a secret. */
export const repeatableSecret = z.object({
  "Idempotency-Key": z.string().min(1).optional().meta({ description: randomKey }),
});

/** A version in a query. */
export const versionNumber = z
  .string()
  .regex(/^\d{1,15}$/, "must be a version's number")
  .transform((text) => version(Number(text)));

const field = (description: string) => z.string().meta({ description });

/** The header fields of answers with a file's bytes, and of `HEAD`. */
export const fileHeaders = z.object({
  ETag: field("The quoted sha256 of the bytes"),
  "Last-Modified": field("When the bytes or their media type last changed"),
  "Repr-Digest": field("sha-256=:<base64>: of the whole file (RFC 9530)"),
  "Accept-Ranges": field("bytes"),
  "Cache-Control": field("`private, no-cache`, unless S3 keeps another with the file"),
  "Content-Disposition": field(
    "As S3 keeps it with the file, otherwise the last part of the name; `attachment` for a download",
  ),
  "Content-Encoding": field(
    "As S3 keeps it with the file, for clients that accept it; others get the same bytes",
  ).optional(),
  "Content-Language": field("As S3 keeps it with the file").optional(),
  Expires: field("As S3 keeps it with the file").optional(),
  "Deposito-Version": field("The record's version"),
  ...termFieldsDescribed,
  "Deposito-Replicas": field("How many replicas are wanted"),
});

/** Further header fields of answers with a record. */
export const recordHeaders = z.object({
  ETag: field("Of the record where it is asked for or changed, of the bytes after a deposit"),
  "Preference-Applied": field("How long the answer would have waited, where `Prefer` asked for it").optional(),
});

/** The path parameter of requests about one node. */
export const nodeIdParameter = z.object({ id: z.string().meta({ example: "n3" }) });

/** A reply that is one JSON document. */
export function documents(description: string, schema: z.ZodType, headers?: z.ZodObject): ResponseConfig {
  return { description, content: { "application/json": { schema } }, ...(headers && { headers }) };
}
