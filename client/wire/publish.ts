/** JSON schemas of the HTTP API for public folders, which anyone can read without credentials. */

import { z } from "zod";
import { nextPage } from "./list-page.ts";

const folder = z.string().meta({ description: "The folder, ending in `/`", example: "photos/" });
const name = z.string().meta({
  description: "The public name, unique across all clients: 3 to 63 lower-case letters, digits, dots and hyphens",
});
const page = (example: string) => z.string().min(1).max(1088).meta({ example });
const indexPage = page("index.html").meta({ description: "The file that is served when a folder is requested" });
const errorPage = page("404.html").meta({
  description: "The file that is served in place of a missing file, relative to the public folder",
});

export const publicFolder = z
  .object({
    folder,
    name,
    url: z.url().nullable().meta({ description: "The folder's public URL; null if the S3 API is not enabled" }),
    frontPage: z.enum(["index-page", "listing", "none"]).meta({
      description: "What a browser gets at `url`: the index page, a page that lists the files, or neither",
    }),
    files: z.enum(["all", "some", "none"]).meta({
      description:
        "Which files anyone can read. `some`: those that the S3 bucket policy or their own ACL makes public; `none`: neither makes any file public",
    }),
    list: z.boolean().meta({ description: "Whether anyone can list all file names" }),
    patterns: z
      .array(z.string())
      .optional()
      .meta({
        description:
          "Unless `files` is `all`: the names that the bucket policy lets anyone read, relative to the folder. `*` stands for any characters, and `?` for one",
        example: ["*/pictures/*"],
      }),
    hasAcls: z
      .boolean()
      .optional()
      .meta({ description: "Unless `files` is `all`: whether a file's ACL can make it public" }),
    blocksNewAcls: z
      .boolean()
      .optional()
      .meta({ description: "Whether a file loses its public ACL when it is moved here" }),
    listedPrefixes: z.array(z.string()).optional().meta({
      description: "The prefixes that anyone can list, relative to the folder, if only some names can be listed",
    }),
    hasExceptions: z.boolean().optional().meta({
      description:
        "Whether a `Deny` or a condition of the bucket policy refuses some reads that `patterns` would allow",
    }),
    writePatterns: z.array(z.string()).optional().meta({
      description:
        "Only if the bucket policy lets anyone upload or delete: the names on which it may, in the form of `patterns`",
    }),
    indexPage: indexPage.nullable(),
    errorPage: errorPage.nullable(),
  })
  .meta({ id: "PublicFolder" });
export type PublicFolderJson = z.infer<typeof publicFolder>;

/** The response to `GET /v1/public-folders`. */
export const publicFolders = z
  .object({
    folders: z.array(publicFolder),
    next: nextPage,
    isPartial: z.boolean().optional().meta({ description: "True if the key's rights may hide some public folders" }),
  })
  .meta({ id: "PublicFolders" });
export type PublicFolders = z.infer<typeof publicFolders>;

/** The body of `PUT /v1/public-folders/{name}`. */
export const publishing = z
  .strictObject({
    name: name
      .optional()
      .meta({ description: "The public name. Defaults to the current public name, or else to the folder's name" }),
    list: z.boolean().default(false),
    indexPage: indexPage.regex(/^[^/]+$/, "must be a name without /").optional(),
    errorPage: errorPage.optional(),
  })
  .meta({ id: "Publishing" });
export type Publishing = z.input<typeof publishing>;
