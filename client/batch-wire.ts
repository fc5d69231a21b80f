import { z } from "zod";
import {
  depositOutcome,
  depositResponse,
  editRequest,
  fileMetadata,
  fileRecord,
  flag,
  problemDocument,
} from "./wire.ts";

// The JSON of requests about many files, beside `wire.ts`.

const name = fileRecord.shape.name;

/** One file of many that was refused; the others are not concerned. */
export const refusedFile = z
  .object({ name, outcome: z.literal("refused"), problem: problemDocument })
  .meta({ id: "RefusedFile" });
export type RefusedFile = z.infer<typeof refusedFile>;

/** The query of `POST /v1/archive`. */
export const archiveInQuery = z.strictObject({
  prefix: z.string().default("").meta({ description: "Comes before each name", example: "photos/" }),
});

/** A line of the answer to `POST /v1/archive`: one for each file of the archive. */
export const depositedLine = z.union([depositResponse, refusedFile]).meta({ id: "ArchiveLine" });
export type DepositedLine = z.infer<typeof depositedLine>;

/** The last line; where it is missing, the answer was broken off. */
export const archiveEnd = z
  .object({
    files: z.int().min(0).meta({ description: "How many lines came before" }),
    refused: z.int().min(0),
    problem: problemDocument.optional().meta({ description: "Why the rest of the archive was not read" }),
  })
  .meta({ id: "ArchiveEnd" });
export type ArchiveEnd = z.infer<typeof archiveEnd>;

const ifMatch = z
  .string()
  .optional()
  .meta({ description: "Only the file with this entity tag: `etag` of its record, or the quoted `v` and version" });

const changedFile = {
  name,
  ifMatch,
  ifNoneMatch: z.literal("*").optional().meta({ description: "Only where there is no such file" }),
};

/** One change of many. */
const change = z.union([
  z.strictObject({ ...changedFile, remove: z.literal(true).meta({ type: "boolean" }) }),
  z.strictObject({ ...changedFile, edit: editRequest }),
  z.strictObject({
    ...changedFile,
    deposit: z
      .strictObject({
        ...z.object(fileMetadata).partial().shape,
        sha256: fileRecord.shape.sha256,
        size: fileRecord.shape.size,
      })
      .meta({ description: "Of bytes that the file may have already" }),
  }),
]);

export const maxChanges = 1000;

/** The body of `POST /v1/changes`. */
export const changesRequest = z
  .strictObject({ changes: z.array(change).min(1).max(maxChanges) })
  .meta({ id: "ChangesRequest" });

/** What came of one change. */
const changeResult = z.union([
  z.object({ ...fileRecord.shape, outcome: z.enum([...depositOutcome.options, "edited"]) }),
  z
    .object({ name, outcome: z.literal("edited"), version: fileRecord.shape.version })
    .meta({ description: "In place of the record, with `Prefer: return=minimal`" }),
  z.object({ name, outcome: z.enum(["removed", "bytes-needed"]) }),
  refusedFile,
]);
export type ChangeResult = z.infer<typeof changeResult>;

/** The answer of `POST /v1/changes`. */
export const changesResponse = z
  .object({ results: z.array(changeResult).meta({ description: "One for each change, in their order" }) })
  .meta({ id: "ChangesAnswer" });
export type ChangesResponse = z.infer<typeof changesResponse>;

const format = z.enum(["tar", "zip"]).default("tar");

/** The query of `GET /v1/archive`. */
export const archiveOutQuery = z.strictObject({
  prefix: z.string().default("").meta({ description: "Only names that begin so; empty: all", example: "photos/" }),
  format,
});

/** The query of `POST /v1/archive/selection`. */
export const selectionQuery = z.strictObject({
  format,
  checked: flag(
    "true: for a program that looks for each file itself. What cannot be read is left out, and a tar archive has the sha256 of each file in a record `DEPOSITO.sha256`",
  ),
});

export const maxSelectedFiles = 10_000;

/** The body of `POST /v1/archive/selection`. */
export const selectionRequest = z
  .strictObject({
    names: z.array(name).min(1).max(maxSelectedFiles),
    folder: z
      .string()
      .default("")
      .meta({ description: "What the names begin with, and those in the archive do not", example: "photos/2026/" }),
  })
  .meta({ id: "SelectionRequest" });
