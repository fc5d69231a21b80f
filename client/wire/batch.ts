/**
 * JSON schemas of the HTTP API's bulk operations: archive uploads, archive downloads and batches of changes. They
 * extend the schemas in `wire.ts`.
 */

import { z } from "zod";
import {
  copyRequest,
  depositOutcome,
  depositResponse,
  editRequest,
  fileMetadata,
  fileRecord,
  flag,
  problemDocument,
} from "../wire.ts";

const name = fileRecord.shape.name;

/** The result for a file that was refused in a bulk request. The other files are unaffected. */
export const refusedFile = z
  .object({ name, outcome: z.literal("refused"), problem: problemDocument })
  .meta({ id: "RefusedFile" });
export type RefusedFile = z.infer<typeof refusedFile>;

/** The query of `POST /v1/archive`. */
export const depositArchiveQuery = z.strictObject({
  prefix: z
    .string()
    .default("")
    .meta({ description: "Prepended to each file name in the archive", example: "photos/" }),
});

/** One line of the response to `POST /v1/archive`. There is one line per file in the archive. */
export const depositedLine = z.union([depositResponse, refusedFile]).meta({ id: "ArchiveLine" });
export type DepositedLine = z.infer<typeof depositedLine>;

/** The last line of the response to `POST /v1/archive`. If it is missing, the response was truncated. */
export const archiveEnd = z
  .object({
    files: z.int().min(0).meta({ description: "The number of preceding lines, one per file" }),
    refused: z.int().min(0),
    problem: problemDocument.optional().meta({ description: "Why the rest of the archive was not read" }),
  })
  .meta({ id: "ArchiveEnd" });
export type ArchiveEnd = z.infer<typeof archiveEnd>;

const ifMatch = z.string().optional().meta({
  description: 'Apply the change only if the file has this entity tag: the `etag` of its record, or `"v<version>"`',
});

const changedFile = {
  name,
  ifMatch,
  ifNoneMatch: z.literal("*").optional().meta({ description: "Apply the change only if the file does not exist" }),
};

/** One change in a batch. */
const change = z.union([
  z.strictObject({ ...changedFile, remove: z.literal(true).meta({ type: "boolean" }) }),
  z.strictObject({ ...changedFile, edit: editRequest }),
  z.strictObject({ ...changedFile, copy: copyRequest }),
  z.strictObject({
    ...changedFile,
    deposit: z
      .strictObject({
        ...z.object(fileMetadata).partial().shape,
        sha256: fileRecord.shape.sha256,
        size: fileRecord.shape.size,
      })
      .meta({
        description:
          "A deposit by digest, without the bytes. The outcome is `bytes-needed` unless the file already has this content",
      }),
  }),
]);

export const maxChanges = 1000;

/** The body of `POST /v1/changes`. */
export const changesRequest = z
  .strictObject({ changes: z.array(change).min(1).max(maxChanges) })
  .meta({ id: "ChangesRequest" });

/** The result of one change. */
const changeResult = z.union([
  z.object({ ...fileRecord.shape, outcome: z.enum([...depositOutcome.options, "edited"]) }),
  z
    .object({ name, outcome: z.literal("edited"), version: fileRecord.shape.version })
    .meta({ description: "Replaces the record when the request has `Prefer: return=minimal`" }),
  z.object({ name, outcome: z.enum(["removed", "bytes-needed"]) }),
  refusedFile,
]);
export type ChangeResult = z.infer<typeof changeResult>;

/** The response to `POST /v1/changes`. */
export const changesResponse = z
  .object({ results: z.array(changeResult).meta({ description: "One result per change, in request order" }) })
  .meta({ id: "ChangesAnswer" });
export type ChangesResponse = z.infer<typeof changesResponse>;

const format = z.enum(["tar", "zip"]).default("tar");

/** The query of `GET /v1/archive`. */
export const retrieveArchiveQuery = z.strictObject({
  prefix: z
    .string()
    .default("")
    .meta({ description: "Only files whose names start with this prefix; empty for all files", example: "photos/" }),
  format,
});

/** The query of `POST /v1/archive/selection`. */
export const selectionQuery = z.strictObject({
  format,
  checked: flag(
    "For callers that check each file themselves. If true, unreadable files are skipped, and a tar archive carries each file's SHA-256 in the pax record `DEPOSITO.sha256`",
  ),
});

export const maxSelectedFiles = 10_000;

/** The body of `POST /v1/archive/selection`. */
export const selectionRequest = z
  .strictObject({
    names: z.array(name).min(1).max(maxSelectedFiles),
    folder: z.string().default("").meta({
      description: "A common prefix of the names, which is stripped from the names in the archive",
      example: "photos/2026/",
    }),
  })
  .meta({ id: "SelectionRequest" });
