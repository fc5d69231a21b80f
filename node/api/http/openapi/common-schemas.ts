/** Zod schemas for the parameters, headers and responses that several routes share in the OpenAPI document. */

import type { ResponseConfig } from "@asteasolutions/zod-to-openapi";
import { z } from "zod";
import { version } from "../../../base/ids.ts";
import { metadataHeaderSchemas } from "../../headers/file-metadata.ts";
import { idempotencyKeyDescription, randomKeyDescription } from "../../headers/idempotency-key.ts";

export const headerSchema = (description: string, example?: string) =>
  z.string().meta({ description, ...(example && { example }) });

export const optionalHeader = (description: string, example?: string) =>
  z
    .string()
    .optional()
    .meta({ description, ...(example && { example }) });

/** The path parameter of files and records. */
export const fileNameParameter = z.object({
  name: z.string().meta({
    description: "1 to 1088 bytes of UTF-8; in the URL, each segment between slashes is percent-encoded",
    example: "photos/cat.jpg",
  }),
});

/** The header that makes a write idempotent. */
export const idempotencyHeader = z.object({
  "Idempotency-Key": z.string().min(1).optional().meta({ description: idempotencyKeyDescription }),
});
/** The same header, for routes whose response contains a secret. */
export const secretIdempotencyHeader = z.object({
  "Idempotency-Key": z.string().min(1).optional().meta({ description: randomKeyDescription }),
});

/** A version number in a query parameter. */
export const versionNumber = z
  .string()
  .regex(/^\d{1,15}$/, "must be a version number")
  .transform((text) => version(Number(text)));

/** The response headers of a file download and of `HEAD`. */
export const fileHeaders = z.object({
  ETag: headerSchema("The quoted sha256 of the bytes"),
  "Last-Modified": headerSchema("When the bytes or their media type last changed"),
  "Repr-Digest": headerSchema("sha-256=:<base64>: of the whole file (RFC 9530)"),
  "Accept-Ranges": headerSchema("bytes"),
  "Cache-Control": headerSchema("`private, no-cache`, unless another value was stored through S3"),
  "Content-Disposition": headerSchema(
    "As stored through S3, otherwise the last segment of the name; `attachment` for a download",
  ),
  "Content-Encoding": headerSchema(
    "As stored through S3, if the client accepts that encoding; other clients get the same bytes without this header",
  ).optional(),
  "Content-Language": headerSchema("As stored through S3").optional(),
  Expires: headerSchema("As stored through S3").optional(),
  "Deposito-Version": headerSchema("The record's version"),
  ...metadataHeaderSchemas,
  "Deposito-Replicas": headerSchema("The file's replica count"),
});

/** Additional headers of responses that contain a record. */
export const recordHeaders = z.object({
  ETag: headerSchema("The record's ETag when a record is read or edited; the ETag of the bytes after a deposit"),
  "Preference-Applied": headerSchema("The maximum wait that was applied, if the request had `Prefer: wait`").optional(),
});

/** Describes a response whose body is one JSON document. */
export function jsonResponse(description: string, schema: z.ZodType, headers?: z.ZodObject): ResponseConfig {
  return { description, content: { "application/json": { schema } }, ...(headers && { headers }) };
}
