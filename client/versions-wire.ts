import { z } from "zod";
import { flag, lockedUntil } from "./wire.ts";

/** The JSON of what files were before. */

const time = z.iso
  .datetime()
  .meta({ description: "RFC 3339, UTC, with milliseconds", example: "2026-03-01T12:00:00.000Z" });
const nonNegativeInt = z.int().min(0);
const version = nonNegativeInt.meta({
  description: "Names this content among all that the file has had: the `version` that its deposit was answered with",
});

/** A content that a file has or had. */
export const fileVersion = z
  .object({
    name: z.string(),
    version,
    size: nonNegativeInt,
    sha256: z.string(),
    contentType: z.string(),
    since: time.meta({ description: "When it became the content of the file" }),
    ended: z
      .enum(["replaced", "deleted"])
      .nullable()
      .meta({ description: "How it ceased to be that; null: it is the file as it is now" }),
    endedAt: time.nullable(),
    keptUntil: time
      .nullable()
      .meta({ description: "By the present rule of its folder; the undo history goes earlier where space is short" }),
    lockedUntil: lockedUntil.optional(),
  })
  .meta({ id: "FileVersion" });
export type FileVersion = z.infer<typeof fileVersion>;

/** An entry of a name's history that has no bytes. */
export const historyEvent = z
  .object({
    type: z.enum(["deleted", "moved"]).meta({
      description:
        "deleted: from `at` on the name had no file. moved: the name had `version` until `at`, which was then moved or later restored",
    }),
    name: z.string(),
    version: nonNegativeInt.meta({
      description: "Its place among the versions; of `moved`, it can be read and reverted to",
    }),
    at: time,
    since: time.optional().meta({ description: "Of `moved`: when the name got that content" }),
    to: z.string().optional().meta({
      description: "Of `moved`: the name that it went to, if the key may see that; `name` itself if it was restored",
    }),
  })
  .meta({ id: "HistoryEvent" });
export type HistoryEvent = z.infer<typeof historyEvent>;

/** The answer of `GET /v1/versions` and `GET /v1/versions/{name}`. */
export const versionPage = z
  .object({
    versions: z.array(fileVersion),
    events: z.array(historyEvent).optional().meta({ description: "Of one name: its deletions and moves in this page" }),
    next: z.string().nullable().meta({ description: "`after` of the next page; null: this was the last" }),
  })
  .meta({ id: "VersionPage" });
export type VersionPage = z.infer<typeof versionPage>;

const pageQuery = {
  after: z
    .string()
    .regex(/^\d{1,16}\//, "must be `next` of the page before")
    .optional(),
  limit: z
    .string()
    .regex(/^(?:[1-9]\d{0,2}|1000)$/, "must be a whole number from 1 to 1000")
    .transform(Number)
    .default(100)
    .meta({ type: "integer", minimum: 1, maximum: 1000, default: 100 }),
};

/** The query of `GET /v1/versions/{name}`. */
export const historyQuery = z.strictObject(pageQuery);

/** The query of `GET /v1/versions`. */
export const versionsQuery = z.strictObject({
  prefix: z.string().default("").meta({ description: "Only names that begin so" }),
  deleted: flag("true: only the last version of each file that was deleted, and is not there again"),
  ...pageQuery,
});

/** The body of `POST /v1/versions/{name}`. */
export const revertRequest = z.strictObject({ version }).meta({ id: "RevertRequest" });

/** The body of `POST /v1/reverts`. */
export const folderRevertRequest = z
  .strictObject({
    prefix: z.string().meta({ description: "The files whose names begin with it", example: "photos/" }),
    exact: z.boolean().optional().meta({ description: "true: only the file whose whole name is `prefix`" }),
    to: time.meta({ description: "They get the content again that they had then" }),
    after: z.string().optional().meta({ description: "`next` of the answer before" }),
  })
  .meta({ id: "FolderRevertRequest" });

/** The answer of `POST /v1/reverts`, for a part of the folder. */
export const folderReverted = z
  .object({
    reverted: nonNegativeInt.meta({ description: "Files that have their former content again" }),
    deleted: nonNegativeInt.meta({ description: "Files that came later, and are former versions now" }),
    unchanged: nonNegativeInt,
    lost: nonNegativeInt.meta({
      description: "Files whose content of then is not kept any more: they stay as they are",
    }),
    busy: nonNegativeInt.meta({ description: "Files that were changed meanwhile, and stay" }),
    revertedNames: z.array(z.string()).optional().meta({ description: "The files that `reverted` counts" }),
    deletedNames: z.array(z.string()).optional().meta({ description: "The files that `deleted` counts" }),
    lostNames: z.array(z.string()).optional().meta({ description: "The files that `lost` counts" }),
    busyNames: z.array(z.string()).optional().meta({ description: "The files that `busy` counts" }),
    completeSince: time.optional().meta({
      description: "If `to` is earlier, files of then may be missing that the history does not name any more",
    }),
    next: z.string().nullable().meta({ description: "`after` of the next request; null: all is done" }),
    plannedAt: time
      .optional()
      .meta({ description: "Of a dry run: the node's time. A revert to just before it undoes a revert that follows" }),
  })
  .meta({ id: "FolderReverted" });
export type FolderReverted = z.infer<typeof folderReverted>;

/** The body of `POST /v1/purges`. */
export const purgeRequest = z
  .strictObject({
    prefix: z.string().meta({ description: "The histories of the names that begin with it", example: "photos/" }),
    after: z.string().optional().meta({ description: "`next` of the answer before" }),
  })
  .meta({ id: "PurgeRequest" });

/** The answer of `POST /v1/purges`, for a part of the folder. */
export const purged = z
  .object({
    versions: nonNegativeInt.meta({ description: "Noncurrent versions that were deleted" }),
    bytes: nonNegativeInt,
    locked: nonNegativeInt.meta({ description: "Versions that stay, because they are locked" }),
    next: z.string().nullable().meta({ description: "`after` of the next request; null: all is done" }),
  })
  .meta({ id: "Purged" });
export type Purged = z.infer<typeof purged>;
