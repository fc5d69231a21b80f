/** The JSON of rights, which users, service accounts and the caller's own account report. */

import { z } from "zod";
import { actions } from "../base/rights.ts";

export const right = z
  .strictObject({
    prefix: z.string().meta({
      description:
        "The right covers the names that start with this prefix. For all files send `/`, which responses give as an empty prefix",
      example: "photos/",
    }),
    actions: z.array(z.enum(actions)).min(1).max(actions.length).readonly().meta({
      description:
        "`list`: see names, sizes and times; `get`: read files; `add`: deposit under new names; `put`: also replace and edit; `delete`: delete files and versions; `lock`: set retention and legal holds; `bucket`: create and delete buckets, and change their tags and CORS; `configure`: change rules and versioning, and publish. `list` and `get` cover earlier versions and the trash only beside `put` or `delete`",
    }),
  })
  .meta({ id: "Right" });

/** A right that a request gives. An empty prefix is more likely an unset variable than a wish for all files. */
export const givenRight = right.refine(({ prefix }) => prefix !== "", {
  path: ["prefix"],
  error: "must not be empty: send / for all files",
});

/** Rights only add up. */
export const rights = z.array(right).readonly();

const exceptions = z
  .object({
    denied: rights.meta({ description: "What a `Deny` takes away altogether" }),
    limited: rights.meta({ description: "What is allowed only for some names or some requests" }),
  })
  .meta({ id: "RightExceptions" });
export type RightExceptions = z.infer<typeof exceptions>;

export const rightExceptions = exceptions
  .optional()
  .meta({ description: "Where the reported rights do not hold in full. Omitted if they do" });
