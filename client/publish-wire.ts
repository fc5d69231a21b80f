import { z } from "zod";

/** The JSON of folders that everyone may read. */

const folder = z.string().meta({ description: "With / at its end", example: "photos/" });
const name = z
  .string()
  .meta({ description: "Only one folder of all clients has it: 3 to 63 lower-case letters, digits, dots and hyphens" });
const page = (example: string) => z.string().min(1).max(1088).meta({ example });
const indexPage = page("index.html").meta({ description: "What is shown of a folder" });
const errorPage = page("404.html").meta({
  description: "What is shown in place of a missing file, by its name in the folder",
});

export const publicFolder = z
  .object({
    folder,
    name,
    url: z.url().nullable().meta({ description: "Where everyone finds it; null without a node that speaks S3" }),
    files: z
      .enum(["all", "some", "none"])
      .meta({ description: "Some: those that S3's policy or the ACL of each lets everyone read; none: neither does" }),
    list: z.boolean().meta({ description: "Whether everyone may list the names" }),
    indexPage: indexPage.nullable(),
    errorPage: errorPage.nullable(),
  })
  .meta({ id: "PublicFolder" });
export type PublicFolderJson = z.infer<typeof publicFolder>;

/** The answer of `GET /v1/public-folders`. */
export const publicFolders = z.object({ folders: z.array(publicFolder) }).meta({ id: "PublicFolders" });
export type PublicFolders = z.infer<typeof publicFolders>;

/** The body of `PUT /v1/public-folders/{name}`. */
export const publishing = z
  .strictObject({
    name: name.optional().meta({ description: "Left out: the one that it has, or that of the folder itself" }),
    list: z.boolean().default(false),
    indexPage: indexPage.regex(/^[^/]+$/, "must be a name without /").optional(),
    errorPage: errorPage.optional(),
  })
  .meta({ id: "Publishing" });
export type Publishing = z.input<typeof publishing>;
