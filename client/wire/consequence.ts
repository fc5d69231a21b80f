/**
 * The JSON of a consequence: harm that a request does beyond what it names, and that its sender must accept. For
 * example, a request that shortens a backup's history also deletes recovery points.
 */

import { z } from "zod";

export const consequence = z
  .object({
    code: z.string().meta({ description: "The kind of harm. New codes may appear", example: "points-deleted" }),
    subject: z.string().meta({ description: "What is harmed, such as a remote, a folder or a user" }),
    count: z.int().meta({ description: "How much is harmed, such as a number of files" }),
    values: z
      .record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.array(z.string())]))
      .meta({ description: "Further facts, which depend on `code`" }),
    message: z.string().meta({ description: "The same in English" }),
  })
  .meta({ id: "Consequence" });
export type Consequence = z.infer<typeof consequence>;

/** The field `consequences`, which the responses to dry runs share. */
export const consequences = z
  .array(consequence)
  .optional()
  .meta({ description: "What the request needs `Deposito-Consent` for" });
