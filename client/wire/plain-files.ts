/** JSON schemas for the files that are still plain although encryption is on. */

import { z } from "zod";

const count = z.int().min(0);

export const plainCount = z
  .object({
    files: count.meta({ description: "Current files" }),
    versions: count.meta({ description: "Earlier versions, including those in the trash" }),
    bytes: count,
  })
  .meta({ id: "PlainCount" });
export type PlainCountJson = z.infer<typeof plainCount>;

export const plainFilesQuery = z.strictObject({
  after: z.string().optional().meta({ description: "The `next` of the previous page" }),
});

/** The count of all pages, and the state of the job. */
export const plainFiles = plainCount.extend({
  encrypting: z.boolean().meta({ description: "Whether the leader is encrypting them" }),
  failed: count.meta({ description: "How many the job's last pass could not encrypt" }),
  failures: z
    .array(z.object({ client: z.string(), blob: z.string(), reason: z.string() }))
    .meta({ description: "The first of those" }),
});
export type PlainFilesJson = z.infer<typeof plainFiles>;

/** The response to `GET /v1/cluster/plain-files`. */
export const plainFilesPage = plainFiles
  .extend({
    next: z.string().nullable().meta({ description: "Pass it as `after`, and add up the counts of all pages" }),
  })
  .meta({ id: "PlainFilesPage" });
export type PlainFilesPage = z.infer<typeof plainFilesPage>;

/** The body of `PUT /v1/cluster/plain-files/job`, and its response. */
export const encryptionJob = z.strictObject({ encrypting: z.boolean() }).meta({ id: "EncryptionJob" });
export type EncryptionJobJson = z.infer<typeof encryptionJob>;
