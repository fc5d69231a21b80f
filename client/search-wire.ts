import { z } from "zod";
import { listQuery } from "./wire.ts";

/** The query of `GET /v1/records`. */
export const recordsQuery = listQuery.extend({
  search: z.string().min(1).optional().meta({
    description:
      "Only names that have it after the prefix, in capitals or not, with accents or without. With a delimiter, `prefixes` are those that have it themselves, at any depth. A page may be short, or empty, and still have a `next`",
    example: "cat",
  }),
});
