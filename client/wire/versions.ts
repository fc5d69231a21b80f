/**
 * JSON schemas of the HTTP API for the past of files:
 *
 * - The version history: listing versions, listing a folder at a past time, restoring (reverting) files and folders,
 *   and permanently deleting (purging) noncurrent versions.
 * - The backup's recovery points: listing them, searching them for files, and reverting to one.
 */

import { z } from "zod";
import { fileRecord, flag, lockedUntil, partialMark } from "../wire.ts";
import { author } from "./author.ts";

const time = z.iso
  .datetime()
  .meta({ description: "RFC 3339, UTC, with milliseconds", example: "2026-03-01T12:00:00.000Z" });
const nonNegativeInt = z.int().min(0);
const version = nonNegativeInt.meta({
  description: "Identifies a version of the file: the `version` that its deposit returned",
});

const pointId = z.uuid().meta({ description: "A recovery point, as `GET /v1/points` lists it" });

const movedFrom = z.object({ name: z.string(), version }).optional().meta({
  description:
    "With `origins`: the name and version that this version had before it was moved here, if the key has access to that name",
});

/** A current or noncurrent version of a file. */
export const fileVersion = z
  .object({
    name: z.string(),
    version,
    size: nonNegativeInt,
    sha256: z.string(),
    contentType: z.string(),
    since: time.meta({ description: "When this version became current" }),
    ended: z
      .enum(["replaced", "deleted"])
      .nullable()
      .meta({ description: "How this version stopped being current; null for the current version" }),
    endedAt: time
      .nullable()
      .meta({ description: "When this version stopped being current; null for the current version" }),
    keptUntil: time.nullable().meta({
      description:
        "When this version expires under its folder's current rule. Versions that S3 does not list may be evicted earlier if space runs low",
    }),
    whileAmongNewest: nonNegativeInt.optional().meta({
      description:
        "Set if a lifecycle rule counts versions. This one then stays beyond `keptUntil` while it is among so many newest earlier versions and delete markers of its name",
    }),
    keptAtMostUntil: time.optional().meta({
      description: "With `whileAmongNewest`: when another rule deletes this version, even if it is among the newest",
    }),
    lockedUntil: lockedUntil.optional(),
    movedFrom,
    author: author.optional().meta({ description: "Who stored, moved or restored this version under this name" }),
    deletedBy: author.optional().meta({ description: "Who deleted this version, if `ended` is `deleted`" }),
  })
  .meta({ id: "FileVersion" });
export type FileVersion = z.infer<typeof fileVersion>;

/** An entry in a version history that has no bytes: a deletion or a move. */
export const historyEvent = z
  .object({
    type: z.enum(["deleted", "moved"]).meta({
      description:
        "`deleted`: the file was deleted at time `at`. `moved`: the name held `version` until `at`; that version was then moved to another name, or was later restored",
    }),
    name: z.string(),
    version: nonNegativeInt.meta({
      description: "The event's position among the versions. For `moved`, this version can be read and restored",
    }),
    at: time,
    since: time.optional().meta({ description: "For `moved`: when that version became current under this name" }),
    to: z.string().optional().meta({
      description: "For `moved`: the new name, if the key has access to it. Equals `name` if the version was restored",
    }),
    isMove: z.boolean().optional().meta({
      description:
        "For `deleted`: the file was moved. S3 must go on listing its version here, so the new name got a copy",
    }),
    movedFrom,
    by: author.optional().meta({ description: "Who deleted, moved or restored the file" }),
    author: author.optional().meta({ description: "For `moved`: who made that version" }),
  })
  .meta({ id: "HistoryEvent" });
export type HistoryEvent = z.infer<typeof historyEvent>;

/** The response to `GET /v1/versions` and `GET /v1/versions/{name}`. */
export const versionPage = z
  .object({
    versions: z.array(fileVersion),
    events: z
      .array(historyEvent)
      .optional()
      .meta({ description: "In the history of a single file: the deletions and moves that fall within this page" }),
    next: z.string().nullable().meta({ description: "Pass as `after` to get the next page; null on the last page" }),
    ...partialMark.shape,
  })
  .meta({ id: "VersionPage" });
export type VersionPage = z.infer<typeof versionPage>;

const pageQuery = {
  after: z
    .string()
    .regex(/^\d{1,16}\//, "must be the `next` value of the previous page")
    .optional(),
  limit: z
    .string()
    .regex(/^(?:[1-9]\d{0,2}|1000)$/, "must be an integer from 1 to 1000")
    .transform(Number)
    .default(100)
    .meta({ type: "integer", minimum: 1, maximum: 1000, default: 100 }),
};

/** The query of `GET /v1/versions/{name}`. */
export const historyQuery = z.strictObject({
  origins: flag("If true, versions that were moved to this name have `movedFrom`"),
  ...pageQuery,
});

/** The query of `GET /v1/versions`. */
export const versionsQuery = z.strictObject({
  prefix: z.string().default("").meta({ description: "Only names that start with this prefix" }),
  deleted: flag("If true, list only the last version of each file that was deleted and has not been re-created"),
  leftBehind: flag(
    "If true, list only the versions of files that were moved or deleted, also if another file has their name now",
  ),
  ...pageQuery,
});

/** The query of `GET /v1/past`. */
export const pastQuery = z.strictObject({
  at: z.iso
    .datetime({ offset: true })
    .meta({ description: "The point in time, in RFC 3339", example: "2026-03-01T12:00:00Z" }),
  prefix: z.string().default("").meta({ description: "Only names that start with this prefix" }),
  point: pointId.optional().meta({
    description:
      "Lists this recovery point of the backup, whatever `at` is. Its versions cannot be read, only restored. For administrators",
  }),
  delimiter: z.literal("/").optional().meta({ description: "Groups the files in subfolders into `prefixes`" }),
  changed: flag("If true, list the names that differ between `at` and the present, instead of the files at `at`"),
  after: z.string().optional().meta({ description: "The `next` value of the previous page" }),
  limit: pageQuery.limit,
});

/** What a name held at a past time, and how that differs from the present. */
export const pastFile = z
  .object({
    name: z.string(),
    change: z.enum(["unchanged", "added", "changed", "deleted", "moved", "lost", "unknown"]).meta({
      description:
        "What has happened since. `lost`: the name had a file whose content is no longer kept. `unknown`: it has a file, and the history is too short to show whether it had one",
    }),
    past: fileVersion
      .pick({ version: true, size: true, sha256: true, contentType: true, since: true })
      .nullable()
      .meta({ description: "The version that the name held, which can be read; null if it had none, or it is lost" }),
    current: z
      .object({ size: nonNegativeInt, since: time })
      .nullable()
      .meta({ description: "The file that has this name at present. After a move, that is another file" }),
    movedTo: z.string().optional().meta({ description: "For `moved`: the file's present name" }),
  })
  .meta({ id: "PastFile" });
export type PastFile = z.infer<typeof pastFile>;

/** The response to `GET /v1/past`. */
export const pastPage = z
  .object({
    files: z.array(pastFile),
    prefixes: z.array(z.string()).meta({ description: "With `delimiter`: the subfolders that contain a listed name" }),
    completeSince: time.meta({
      description: "The history is complete from this time on. If `at` is earlier, files may be missing from the list",
    }),
    next: z.string().nullable().meta({ description: "Pass as `after` to get the next page; null on the last page" }),
    ...partialMark.shape,
  })
  .meta({ id: "PastPage" });
export type PastPage = z.infer<typeof pastPage>;

/** The body of `POST /v1/versions/{name}`. */
export const revertRequest = z
  .strictObject({
    version,
    from: z.string().optional().meta({
      description: "The name whose history has `version`, such as the file's name before a move. Default: `name`",
    }),
    overwrite: z.boolean().optional().meta({ description: "If false, the request fails if `name` has a file" }),
  })
  .meta({ id: "RevertRequest" });

const all = z.boolean().optional().meta({ description: "Must be true if `prefix` is empty, which selects all files" });

const returnedBuckets = z
  .array(z.object({ name: z.string(), restored: z.array(z.string()), omitted: z.array(z.string()) }))
  .optional()
  .meta({
    description:
      "Deleted buckets that return, with the settings that return and those that do not, such as `denials` or `publication`",
  });
export type ReturnedBucket = NonNullable<z.infer<typeof returnedBuckets>>[number];

/** The response to `POST /v1/versions/{name}`. */
export const fileReverted = z.object({ ...fileRecord.shape, buckets: returnedBuckets }).meta({ id: "FileReverted" });
export type FileReverted = z.infer<typeof fileReverted>;

/** The body of `POST /v1/reverts`. */
export const folderRevertRequest = z
  .strictObject({
    prefix: z
      .string()
      .meta({ description: "Restore the files whose names start with this prefix", example: "photos/" }),
    all,
    exact: z.boolean().optional().meta({ description: "If true, restore only the file whose full name is `prefix`" }),
    to: time.meta({ description: "The point in time to restore the files to" }),
    after: z.string().optional().meta({ description: "The `next` value of the previous response" }),
  })
  .meta({ id: "FolderRevertRequest" });

/** The response to `POST /v1/reverts`, which covers one batch of the folder's files. */
export const folderReverted = z
  .object({
    reverted: nonNegativeInt.meta({ description: "Files that were restored to their earlier content" }),
    deleted: nonNegativeInt.meta({
      description: "Files that did not exist at time `to` and were deleted. They become earlier versions",
    }),
    unchanged: nonNegativeInt,
    lost: nonNegativeInt.meta({
      description: "Files that were left unchanged because their content at time `to` is no longer kept",
    }),
    busy: nonNegativeInt.meta({
      description: "Files that were skipped because another request changed them concurrently",
    }),
    revertedNames: z.array(z.string()).meta({ description: "The files that `reverted` counts" }),
    deletedNames: z.array(z.string()).meta({ description: "The files that `deleted` counts" }),
    lostNames: z.array(z.string()).meta({ description: "The files that `lost` counts" }),
    busyNames: z.array(z.string()).meta({ description: "The files that `busy` counts" }),
    buckets: returnedBuckets,
    completeSince: time.optional().meta({
      description:
        "The history is complete from this time on. If `to` is earlier, files that existed then may be neither restored nor reported",
    }),
    next: z
      .string()
      .nullable()
      .meta({ description: "Pass as `after` in the next request; null when the folder is done" }),
    plannedAt: time.optional().meta({
      description:
        "In a dry run: the node's current time. To undo a revert that follows the dry run, revert to just before this time",
    }),
    ...partialMark.shape,
  })
  .meta({ id: "FolderReverted" });
export type FolderReverted = z.infer<typeof folderReverted>;

/** The body of `POST /v1/purges`. */
export const purgeRequest = z
  .strictObject({
    prefix: z.string().meta({
      description: "Delete the version histories of the names that start with this prefix",
      example: "photos/",
    }),
    all,
    after: z.string().optional().meta({ description: "The `next` value of the previous response" }),
    upTo: version.optional().meta({ description: "Keep the versions that are newer than this" }),
  })
  .meta({ id: "PurgeRequest" });

/** The response to `POST /v1/purges`, which covers one batch of the folder's files. */
export const purged = z
  .object({
    versions: nonNegativeInt.meta({ description: "Earlier versions that were deleted" }),
    bytes: nonNegativeInt,
    locked: nonNegativeInt.meta({ description: "Versions that were kept because they are locked" }),
    next: z
      .string()
      .nullable()
      .meta({ description: "Pass as `after` in the next request; null when the folder is done" }),
    ...partialMark.shape,
  })
  .meta({ id: "Purged" });
export type Purged = z.infer<typeof purged>;

export const recoveryPoint = z.object({ id: z.string(), at: time });
export type RecoveryPoint = z.infer<typeof recoveryPoint>;

/** The response to `GET /v1/points`. */
export const pointList = z
  .object({ points: z.array(recoveryPoint).meta({ description: "Newest first" }) })
  .meta({ id: "PointList" });
export type PointList = z.infer<typeof pointList>;

const savedState = z.object({
  size: nonNegativeInt,
  sha256: z.string(),
  change: z.enum(["unchanged", "changed", "deleted", "lost"]).meta({
    description: "What has become of the file since. `lost`: the backup lacks this content, or no key opens it",
  }),
  mayBeDamaged: z.boolean().optional().meta({
    description: "Set if a check has found damage in the object that has this content, perhaps only in other files",
  }),
  first: recoveryPoint.meta({ description: "The oldest of the consecutive points that have this content" }),
  last: recoveryPoint.meta({ description: "The newest of them" }),
});

const savedFile = z
  .object({ name: z.string(), states: z.array(savedState).meta({ description: "Newest first" }) })
  .meta({ id: "SavedFile" });
export type SavedFile = z.infer<typeof savedFile>;

/** The response to `GET /v1/points/files`. */
export const pointSearchPage = z
  .object({
    files: z.array(savedFile),
    points: z
      .array(
        recoveryPoint.extend({
          hasFiles: z.boolean().meta({
            description:
              "Whether it has a file under `prefix` and after `after`, whatever `words` and `only` leave out",
          }),
          isDamaged: z.boolean().meta({ description: "Whether it could not be searched" }),
        }),
      )
      .meta({ description: "Newest first" }),
    unknownPoints: z.array(recoveryPoint).meta({
      description:
        "On the first page: the points on the remotes that the cluster does not know, as after a restore of an earlier time. Only `deposito export` and `deposito restore` read them",
    }),
    next: pastPage.shape.next,
  })
  .meta({ id: "PointSearchPage" });
export type PointSearchPage = z.infer<typeof pointSearchPage>;

/** The body of `POST /v1/points/reverts`. */
export const pointRevertRequest = folderRevertRequest
  .omit({ to: true })
  .extend({
    point: pointId,
    into: z.string().optional().meta({ description: "Replaces `prefix` in the names of the restored files" }),
    step: z.enum(["restore", "delete"]).default("restore").meta({
      description:
        "`restore` brings back the point's files. `delete` deletes those that the point lacks, and cannot have `into`. Take it last, and only if all files came back",
    }),
    through: z
      .string()
      .optional()
      .meta({ description: "Stop after this name, so that `confirmed` can be sent in parts" }),
    confirmed: z
      .strictObject({ destroyedNames: z.array(z.string()), publishedNames: z.array(z.string()), upTo: nonNegativeInt })
      .optional()
      .meta({ description: "From a dry run. No other file is destroyed or published, nor one that has changed since" }),
  })
  .meta({ id: "PointRevertRequest" });

const names = (description: string) => z.array(z.string()).meta({ description });

/** The response to `POST /v1/points/reverts`, which covers one batch of files. */
export const pointReverted = z
  .object({
    revertedNames: names("Files that got their content from the point"),
    deletedNames: names("Files that the point lacks"),
    destroyedNames: names("Those reverted or deleted files whose newer content no history keeps"),
    publishedNames: names("Those reverted files that lie in a published folder"),
    unconfirmedNames: names("Files that were left because `confirmed` does not cover them. Empty in a dry run"),
    refusedNames: names(
      "Files that were left because of a denial or an invalid new name, or because the only copy of a moved file is in their place",
    ),
    lostNames: names("Files that were left because the backup lacks their content, or no key opens it"),
    busyNames: names("Files that were left because another request changed them concurrently"),
    buckets: returnedBuckets,
    doubtfulNames: names("In a dry run, those reverted files that may be damaged in the backup").optional(),
    unguardedBuckets: names("Buckets whose denials in the point do not cover the new names under `into`").optional(),
    unchanged: nonNegativeInt,
    bytes: nonNegativeInt.meta({ description: "The size of the reverted files" }),
    upTo: nonNegativeInt.meta({ description: "The position in the log at which this batch began" }),
    next: folderReverted.shape.next,
  })
  .meta({ id: "PointReverted" });
export type PointReverted = z.infer<typeof pointReverted>;
