/** The query schema of the HTTP API's file listing: the common list parameters plus a search by name. */

import { z } from "zod";
import { listQuery } from "./wire.ts";

/** The query of `GET /v1/records`. */
export const recordsQuery = listQuery.extend({
  search: z.string().min(1).optional().meta({
    description:
      "Only names that contain this text after the prefix, ignoring case and accents. With a delimiter, `prefixes` lists the folders, at any depth, whose own name matches. A short or empty page may still have a `next`",
    example: "cat",
  }),
});
