/** What the lists of users, keys, groups, policies and folders share: pages and a search. */

import { z } from "zod";

/** In a page, a group names at most so many members, and a policy so many users and groups. */
export const maxNamesInPage = 100;

export const pageSize = z
  .string()
  .regex(/^(?:[1-9]\d{0,2}|1000)$/, "must be an integer from 1 to 1000")
  .transform(Number);

/**
 * Selects one page of a list. `after` is the `next` of the previous page. `limit` is from 1 to 1,000, and the library's
 * default is 100. `search` keeps the entries whose name, id or label contains it, in upper or lower case.
 */
export const pageQuery = z.strictObject({
  after: z.string().optional().meta({ description: "The `next` value of the previous page" }),
  limit: pageSize.optional().meta({
    type: "integer",
    minimum: 1,
    maximum: 1000,
    description: "The most entries in a page. A page of large entries ends earlier",
  }),
  search: z.string().optional().meta({
    description: "Only the entries whose name, id or label contains this text, in upper or lower case",
  }),
});
export type PageRequest = z.infer<typeof pageQuery>;

/** The query of `GET /v1/rules` and `GET /v1/public-folders`. Without `limit`, the response has the whole list. */
export const foldersQuery = pageQuery.extend({
  folder: z.string().optional().meta({ description: "Only the folders that contain this prefix or lie under it" }),
});
export type FoldersQuery = z.infer<typeof foldersQuery>;

export const nextPage = z.string().optional().meta({ description: "Set if more entries follow" });
