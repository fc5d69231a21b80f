/**
 * JSON schemas of the HTTP API for folder rules, which set a folder's default replica count, lifecycle actions and
 * version retention.
 */

import { z } from "zod";
import { remoteNamePattern, remoteNameRule } from "../base/remote-address.ts";
import { nextPage } from "./list-page.ts";
import { plainCount } from "./plain-files.ts";

export const maxDays = 36_500;
const days = z.number().min(0).max(maxDays);
const replicas = z.int().min(1);
const folder = z.string().meta({
  description:
    "The rules apply to files whose names start with this prefix. For all files send `/`, which responses give as an empty prefix; that is accepted too. It ends with `/` unless it comes from an S3 lifecycle configuration",
  example: "backups/",
});

/** The kinds of encryption that use the cluster's key. */
export const serverEncryption = z.enum(["sse-s3", "sse-kms"]);
export type ServerEncryption = z.infer<typeof serverEncryption>;

const rules = {
  replicas: replicas.meta({ description: "The replica count of files that have no explicit count" }),
  later: z.strictObject({ afterDays: days, replicas }).meta({
    description: "The replica count that files without an explicit count get after `afterDays` days without a change",
  }),
  deleteAfterDays: days.meta({ description: "Delete files after this many days without a change; 0 means never" }),
  keepVersionsDays: days.meta({
    description:
      "How many days a replaced or deleted file can still be restored; 0 keeps no versions. While S3 versioning is enabled, this is the period of S3 versions, and otherwise that of the trash. Null removes both",
  }),
  endUploadsAfterDays: days.meta({
    description:
      "Abort S3 multipart uploads that are still unfinished after this many days; 0 sets no such age. The bucket's `idleUploadsDays` applies in any case",
  }),
  remote: z.string().regex(remoteNamePattern, remoteNameRule).meta({
    description:
      "The remote that holds one replica of each file and version; `none` overrides a parent folder's remote. `GET /v1/remotes` lists the names",
  }),
  encryption: serverEncryption.meta({
    description:
      "New files are encrypted with the cluster's key. `sse-kms` differs only in what S3 reports. A subfolder cannot opt out, and existing files stay as they are",
  }),
};

const lockMode = z.enum(["governance", "compliance"]).meta({
  description:
    "A key with `write` can end a `governance` retention early through S3. Nobody can end a `compliance` one",
});
const retentionMeta = { description: "Locks each new version for this long. Omitted: only on request, through S3" };

const filteredRule = z
  .object({
    id: z.string().meta({ description: "The id of the S3 lifecycle rule" }),
    deletes: z.enum(["files", "versions"]).meta({ description: "Current files, or replaced and deleted S3 versions" }),
    afterDays: days
      .optional()
      .meta({ description: "The age of a file, or the time since a version was replaced or deleted" }),
    onDate: z.iso.date().optional().meta({ description: "From this day (UTC) on, files of any age are deleted" }),
    keepsNewest: z.int().optional().meta({
      description: "This many of the newest earlier versions and delete markers of each name stay",
    }),
    tags: z.record(z.string(), z.string()).optional().meta({ description: "Only what has all of these tags" }),
    largerThanBytes: z.int().optional(),
    smallerThanBytes: z.int().optional(),
  })
  .meta({ id: "FilteredRule" });
export type FilteredRuleJson = z.infer<typeof filteredRule>;

/** The rules of a folder. For each kind of rule, the longest matching prefix that sets it wins. */
export const folderRules = z
  .object({
    folder,
    ...z.object(rules).partial().shape,
    versioned: z.boolean().optional().meta({
      description:
        "True if S3 versioning is enabled. The folder then inherits no `keepVersionsDays`: it is 36,500 unless it is set",
    }),
    trashDays: days.optional().meta({
      description:
        "With S3 versioning, the period of the trash if it differs from `keepVersionsDays`. The trash then holds what was replaced or deleted while versioning was off. Only in `buckets` of `GET /v1/rules`",
    }),
    s3VersionsDays: days.optional().meta({
      description:
        "While S3 versioning is suspended, the period of S3 versions if it differs from `keepVersionsDays`. Only in `buckets` of `GET /v1/rules`",
    }),
    filtered: z.array(filteredRule).optional().meta({
      description:
        "The S3 lifecycle rules that delete by tag, size, date or number of versions. They apply beside the folder's periods, except in a subfolder that has its own period of that kind. S3 and `/v1/bucket-lifecycle` change them. Only in `buckets` of `GET /v1/rules`",
    }),
    lock: z
      .object({ retention: z.object({ mode: lockMode, days: z.number() }).optional().meta(retentionMeta) })
      .optional()
      .meta({
        description:
          "Present if S3 Object Lock is enabled. `PATCH` reports it, and `versioned`, only if the request has a `lock`",
      }),
  })
  .meta({ id: "FolderRules" });
export type FolderRulesJson = z.infer<typeof folderRules>;

/** The response to `GET /v1/rules`. */
export const allRules = z
  .object({
    folders: z.array(folderRules).meta({
      description:
        "Without `versioned`, `lock`, `trashDays`, `s3VersionsDays` and `filtered`, so that sending an entry back to `PATCH` never turns on a lock",
    }),
    buckets: z
      .array(
        folderRules.pick({
          folder: true,
          versioned: true,
          lock: true,
          trashDays: true,
          s3VersionsDays: true,
          filtered: true,
        }),
      )
      .meta({
        description: "Those of `folders` that have S3 versioning, a lock or filtered lifecycle rules",
      }),
    next: nextPage,
    defaultReplicas: replicas.meta({
      description: "The replica count of a new file to which no rule gives one",
    }),
    defaultEncryption: serverEncryption.optional().meta({
      description: "Present if the store encrypts all new files, whatever the rules say",
    }),
    isPartial: z
      .boolean()
      .optional()
      .meta({ description: "True if the key's rights may hide the rules of some folders" }),
    canChange: z.boolean().meta({
      description: "False for a restricted key, which may only read rules",
    }),
  })
  .meta({ id: "AllRules" });
export type AllRules = z.infer<typeof allRules>;

/** The body of `PATCH /v1/rules`. Omitted rules are unchanged, and null removes a rule. */
export const rulesEdit = z
  .strictObject({
    folder,
    replicas: rules.replicas.nullable().optional(),
    later: rules.later.nullable().optional(),
    deleteAfterDays: rules.deleteAfterDays.nullable().optional(),
    keepVersionsDays: rules.keepVersionsDays.nullable().optional(),
    endUploadsAfterDays: rules.endUploadsAfterDays.nullable().optional(),
    remote: rules.remote.nullable().optional(),
    encryption: rules.encryption.nullable().optional(),
    acceptEarlierExpiry: z.boolean().optional().meta({
      description:
        "Removing a rule is refused if an enclosing folder's rule would then delete files or uploads earlier. True allows that; a dry run shows what it deletes",
    }),
    lock: z
      .strictObject({
        retention: z
          .strictObject({ mode: lockMode, days: z.int().min(1).max(maxDays) })
          .optional()
          .meta(retentionMeta),
      })
      .optional()
      .meta({
        description:
          "Enables S3 Object Lock and versioning on a top-level folder, for good, and replaces its default retention. Existing versions keep their locks, and get no new ones",
      }),
  })
  .meta({ id: "RulesEdit" });
export type RulesEdit = z.infer<typeof rulesEdit>;

const nonNegativeInt = z.int().min(0);
const filesAndBytes = z.object({ files: nonNegativeInt, bytes: nonNegativeInt });

/** The response to `PATCH /v1/rules?dryRun=true`: the effect that the rules would have on the existing files. */
export const rulesPlan = z
  .object({
    files: nonNegativeInt.meta({ description: "The number of files in the folder" }),
    deleted: filesAndBytes,
    recounted: z
      .object({ files: nonNegativeInt, bytesToCopy: nonNegativeInt, bytesToFree: nonNegativeInt })
      .meta({ description: "Files and earlier versions whose replica count would change" }),
    kept: nonNegativeInt.meta({
      description:
        "Files that would keep a replica count different from the rules, because their count is explicit or they predate folder rules",
    }),
    versions: z
      .object({
        deleted: nonNegativeInt.meta({
          description: "Earlier versions that would be deleted immediately and permanently",
        }),
        bytes: nonNegativeInt.meta({ description: "The total size of the deleted versions" }),
        shortened: nonNegativeInt.meta({ description: "Other versions that would expire earlier than before" }),
      })
      .meta({ description: "The effect on earlier versions" }),
    uploads: nonNegativeInt.meta({ description: "Unfinished S3 multipart uploads that would be aborted" }),
    plain: plainCount
      .optional()
      .meta({ description: "What would stay plain where the rules encrypt new files. Omitted if there is none" }),
    expiresEarlier: z.literal(true).optional().meta({
      type: "boolean",
      description:
        "Present if an enclosing folder's rule would take over and delete files or uploads earlier. The change then needs `acceptEarlierExpiry`",
    }),
    remote: z
      .object({
        uploaded: filesAndBytes.meta({ description: "Files and versions that would be copied to a remote" }),
        returned: filesAndBytes.meta({ description: "Those that would leave a remote" }),
        onlyThere: filesAndBytes.meta({ description: "Those that would have no replica on any node" }),
        coldOn: z.string().optional().meta({
          description:
            "The remote that would hold the only replica of files, now or later, because the folder's count is 1",
        }),
      })
      .optional()
      .meta({ description: "The effect on remotes. Omitted if there is none" }),
  })
  .meta({ id: "RulesPlan" });
export type RulesPlanJson = z.infer<typeof rulesPlan>;

const movedFolder = z.string().endsWith("/");

/** The body of `POST /v1/rule-moves`. */
export const rulesMove = z
  .strictObject({
    from: movedFolder.meta({ description: "The folder's old name", example: "logs/" }),
    to: movedFolder.meta({ description: "Its new name, which must not lie in `from`", example: "archive/logs/" }),
  })
  .meta({ id: "RulesMove" });

/** The response to `POST /v1/rule-moves`. */
export const rulesMoved = z
  .object({
    outcome: z.enum(["none", "moved", "copied", "stayed"]).meta({
      description:
        "`none`: `from` and its subfolders have no rules. `moved`: only `to` has them now. `copied`: both have them. `stayed`: nothing was changed",
    }),
    reason: z
      .enum([
        "source-has-files",
        "source-has-versions",
        "s3-settings",
        "destination-has-files",
        "destination-has-rules",
        "restricted-key",
        "too-many-rules",
      ])
      .optional()
      .meta({
        description:
          "Why `from` still has rules. After `source-has-files`, move the files and repeat the request. `source-has-versions`: its S3 versions need their period. `s3-settings`: versioning, a lock, default encryption or a lifecycle configuration stays with its bucket",
      }),
    leavesDenial: z.boolean().optional().meta({
      description: "A policy denies access to files in `from`, and lacks the same `Deny` for `to`",
    }),
  })
  .meta({ id: "RulesMoved" });
export type RulesMovedJson = z.infer<typeof rulesMoved>;

/** The query of `GET /v1/rule-summary`. */
export const rulesSummaryQuery = z.strictObject({ folder });

const periodSummary = z.object({
  days: days.meta({ description: "The period in force in the folder itself" }),
  shorterIn: z.array(z.object({ folder, days })).meta({
    description:
      "The prefixes inside the folder that have a shorter period. The folder itself is listed if its versioning is suspended and its S3 versions expire earlier",
  }),
});
const filteredSummary = periodSummary.extend({
  filtered: z
    .array(filteredRule.extend({ folder }))
    .meta({ description: "The lifecycle rules that can delete something in the folder before its period ends" }),
});

/** What limits the earlier versions of every file in a folder. */
export const historyLimits = z.object({
  days: periodSummary.shape.days,
  keepsNewest: z.int().optional().meta({ description: "Only this many earlier versions of each file are kept" }),
});

/** The response to `GET /v1/rule-summary`. */
export const rulesSummary = z
  .object({
    history: filteredSummary
      .extend(historyLimits.shape)
      .meta({ description: "How long a replaced or deleted file is kept; 0 means not at all" }),
    expiry: filteredSummary.meta({ description: "The age at which files are deleted; 0 means never" }),
    uploads: z
      .object({ age: periodSummary, idle: periodSummary })
      .meta({ description: "An unfinished upload is aborted at whichever limit it reaches first; 0 means no limit" }),
    replicas: z
      .object({
        count: replicas,
        defaultCount: replicas.meta({ description: "What `count` would be if no rule set it" }),
        remote: z.string().optional().meta({ description: "The remote that holds one of these replicas" }),
        backup: z.string().optional().meta({ description: "The remote that holds a copy on top of them" }),
      })
      .meta({ description: "What a new file gets unless its request names a count" }),
    isPartial: z
      .boolean()
      .optional()
      .meta({ description: "True if the key covers only a part of the folder, and sees only the rules of that part" }),
  })
  .meta({ id: "RulesSummary" });
export type RulesSummary = z.infer<typeof rulesSummary>;

/** A folder whose remote rule takes it out of the backup. */
export const optOut = z
  .strictObject({
    client: z.uuidv4().meta({ description: "The id of the client that has the folder" }),
    folder: z.string().max(2048).meta({ description: "The rule's exact prefix; empty or `/` for all files" }),
  })
  .meta({ id: "OptOut" });
export type OptOutJson = z.infer<typeof optOut>;
