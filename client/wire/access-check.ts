/** The request and the response of `POST /v1/users/{name}/can`. */

import { z } from "zod";

export const accessQuestion = z
  .strictObject({
    action: z.string().meta({
      description: "One of the eight rights, such as `get`, or an S3 action, such as `s3:GetObject`. Case is ignored",
      example: "get",
    }),
    path: z.string().min(1).meta({
      description:
        "A file or a folder. `/` is all files. Without a trailing `/`, it is the folder that exists or that the deciding statement names, unless a file has this name",
      example: "photos/2026/",
    }),
  })
  .meta({ id: "AccessQuestion" });
export type AccessQuestion = z.infer<typeof accessQuestion>;

export const accessAnswer = z
  .object({
    answer: z.enum(["allowed", "refused", "depends"]).meta({
      description:
        "`depends`: on the name inside the folder, or on the request, such as its source address or whether it replaces a file",
    }),
    action: z.string(),
    path: z.string().meta({
      description: "What the answer is about. For an action on folders or buckets, this is the folder or the bucket",
    }),
    statement: z
      .object({
        effect: z.enum(["Allow", "Deny"]),
        source: z.string().meta({ example: "statement 2 of the policy backup" }),
      })
      .optional()
      .meta({ description: "The statement that decides. Without it, nothing allows the action" }),
    obstacle: z
      .enum(["disabled", "expired", "published-password", "group-disabled"])
      .optional()
      .meta({ description: "Set if every request is refused, whatever the statements say" }),
  })
  .meta({ id: "AccessAnswer" });
export type AccessAnswer = z.infer<typeof accessAnswer>;
