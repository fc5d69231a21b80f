/** The fields of `wire.ts` that describe chosen ids and secrets, keys with several folders, and the root key. */

import { z } from "zod";

const maxFolders = 100;

/** Fields of `POST /v1/keys`. Nodes of older releases refuse them. */
export const chosenKeyFields = {
  folders: z
    .array(z.string().regex(/\/$/, "must end with /"))
    .min(1)
    .max(maxFolders)
    .optional()
    .meta({ description: "Limits the key to several folders. Use it instead of `folder`", example: ["a/", "b/"] }),
  keyId: z.string().optional().meta({
    description:
      "The key's id: 3 to 128 ASCII characters without spaces or any of `: / , =`, not a UUID, and unique in the cluster. Default: a generated id",
  }),
  secret: z.string().optional().meta({
    description: "The key's secret, 8 to 200 bytes. Requires `keyId`. Default: a generated secret",
  }),
};

export const rootFlag = z.boolean().optional().meta({
  description: "True for the root key, which also signs in as operator and cannot be removed",
});

/** Fields of a listed key. */
export const keyDetailFields = {
  folder: z.string().meta({
    description: "The key's folder; empty for all files. Several folders are joined by `, ` for display: use `folders`",
  }),
  folders: z.array(z.string()).optional().meta({ description: "The key's folders, if it has more than one" }),
  root: rootFlag,
};
