/** The query schema of the HTTP API's file listing: the common list parameters plus a search by name. */

import { z } from "zod";
import { listQuery } from "./wire.ts";

/** Each word is one more pass over every name that a search reads. */
const maxWords = 16;

/** The query of `GET /v1/records`. */
export const recordsQuery = listQuery.extend({
  search: z.string().min(1).optional().meta({
    description:
      "Only names that contain this text after the prefix, ignoring case and accents. With a delimiter, `prefixes` lists the folders, at any depth, whose own name matches. A short or empty page may still have a `next`",
    example: "cat",
  }),
  words: z
    .string()
    .regex(/\S/, "must contain a word")
    .transform((text) => text.trim().split(/\s+/, maxWords + 1))
    .refine((words) => words.length <= maxWords, `must contain at most ${maxWords} words`)
    .optional()
    .meta({
      description: `Like \`search\`, but with up to ${maxWords} words, separated by spaces. A name must contain them all, in any order`,
      example: "invoice 2026",
    }),
});
