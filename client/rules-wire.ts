import { z } from "zod";

/** The JSON of the rules that a client gives its folders. */

const maxDays = 36_500;
const days = z.number().min(0).max(maxDays);
const replicas = z.int().min(1);
const folder = z.string().meta({
  description:
    "The files whose names begin with it; empty: all. Ends with / but where S3's lifecycle configuration has another prefix",
  example: "backups/",
});

const rules = {
  replicas: replicas.meta({ description: "How many replicas files have for which no count was asked" }),
  later: z
    .strictObject({ afterDays: days, replicas })
    .meta({ description: "How many these have once they have not changed for so long" }),
  deleteAfterDays: days.meta({ description: "Files that have not changed for so long are deleted; 0: none are" }),
  keepVersionsDays: days.meta({
    description: "For how long a file that was replaced or deleted can be had back; 0: not at all",
  }),
  endUploadsAfterDays: days.meta({
    description: "Uploads in parts by S3 that are unfinished after so long are given up; 0: none are",
  }),
};

/** The rules of a folder. Of each kind, that of the longest folder that has one decides. */
export const folderRules = z.object({ folder, ...z.object(rules).partial().shape }).meta({ id: "FolderRules" });
export type FolderRulesJson = z.infer<typeof folderRules>;

/** The answer of `GET /v1/rules`. */
export const allRules = z.object({ folders: z.array(folderRules) }).meta({ id: "AllRules" });
export type AllRules = z.infer<typeof allRules>;

/** The body of `PATCH /v1/rules`: what is left out stays, and null removes a rule. */
export const rulesEdit = z
  .strictObject({
    folder,
    replicas: rules.replicas.nullable().optional(),
    later: rules.later.nullable().optional(),
    deleteAfterDays: rules.deleteAfterDays.nullable().optional(),
    keepVersionsDays: rules.keepVersionsDays.nullable().optional(),
    endUploadsAfterDays: rules.endUploadsAfterDays.nullable().optional(),
  })
  .meta({ id: "RulesEdit" });
export type RulesEdit = z.infer<typeof rulesEdit>;

const nonNegativeInt = z.int().min(0);

/** The answer of `PATCH /v1/rules?dryRun=true`: what would come of it for the files that are there now. */
export const rulesPlan = z
  .object({
    files: nonNegativeInt.meta({ description: "In the folder" }),
    deleted: z.object({ files: nonNegativeInt, bytes: nonNegativeInt }),
    recounted: z
      .object({ files: nonNegativeInt, bytesToCopy: nonNegativeInt, bytesToFree: nonNegativeInt })
      .meta({ description: "Files that would get another replica count" }),
    kept: nonNegativeInt.meta({
      description:
        "Files that would keep another count than that of the rules: it was asked for, or they are from before there were rules",
    }),
    versions: z
      .object({
        deleted: nonNegativeInt.meta({ description: "Former versions that would be deleted permanently, at once" }),
        bytes: nonNegativeInt.meta({ description: "Their size" }),
        shortened: nonNegativeInt.meta({ description: "Other versions that would expire earlier than before" }),
      })
      .optional()
      .meta({ description: "Older nodes do not count them" }),
    uploads: nonNegativeInt
      .optional()
      .meta({ description: "Unfinished S3 multipart uploads that would be aborted. Older nodes do not count them" }),
  })
  .meta({ id: "RulesPlan" });
export type RulesPlanJson = z.infer<typeof rulesPlan>;
