/** The requests and responses of `/v1/folder-links` and `/v1/link`: links that show a folder, or receive files into it. */

import { z } from "zod";
import { defaultLinkLimitBytes, defaultLinkSeconds, linkKinds, maxLinkSeconds } from "../base/folder-links.ts";
import { nextPage, pageQuery } from "./list-page.ts";

const kind = z.enum(linkKinds).meta({ description: "`view` lists and reads current files. `upload` only adds files" });

export const folderLinkRequest = z
  .strictObject({
    folder: z.string().meta({ description: "The folder, ending in `/`" }),
    kind,
    expiresInSeconds: z
      .int()
      .min(1)
      .max(maxLinkSeconds)
      .default(defaultLinkSeconds)
      .meta({ description: "How long the link is valid" }),
    limitBytes: z
      .int()
      .min(1)
      .optional()
      .meta({ description: `Only for \`upload\`: how much the link may receive. Default: ${defaultLinkLimitBytes}` }),
  })
  .meta({ id: "FolderLinkRequest" });
export type FolderLinkRequest = z.input<typeof folderLinkRequest>;

export const ownLink = z
  .object({
    kind,
    folder: z.string(),
    expiresAt: z.iso.datetime(),
    limitBytes: z.int().optional().meta({ description: "Set for `upload`" }),
    receivedBytes: z.int().optional().meta({ description: "Set for `upload`. Each file counts at least 4 KiB" }),
    leftBytes: z
      .int()
      .optional()
      .meta({ description: "Set for `upload`. The largest file that the link still takes, or 0 if it takes none" }),
  })
  .meta({ id: "OwnLink" });
export type OwnLinkJson = z.infer<typeof ownLink>;

export const folderLink = z
  .object({
    id: z.string(),
    ...ownLink.shape,
    createdAt: z.iso.datetime(),
    madeBy: z.string().meta({ description: "The user or key that made the link" }),
    lastUsedAt: z.iso
      .datetime()
      .optional()
      .meta({ description: "The time of the last use, as precise as that of an access key; absent if never used" }),
  })
  .meta({ id: "FolderLink" });
export type FolderLinkJson = z.infer<typeof folderLink>;

export const createdFolderLink = z
  .object({
    ...folderLink.shape,
    url: z.string().meta({ description: "Has the link's secret, and is not shown again" }),
    isAddressConfigured: z.boolean().meta({
      description: "True if `url` starts with the node's `consoleUrl`, and false if with the address of the request",
    }),
  })
  .meta({ id: "CreatedFolderLink" });
export type CreatedFolderLink = z.infer<typeof createdFolderLink>;

export const folderLinksQuery = pageQuery.extend({
  folder: z.string().optional().meta({ description: "Only the links to this folder or to a folder under it" }),
});
export type FolderLinksQuery = z.infer<typeof folderLinksQuery>;

export const folderLinkList = z.object({ links: z.array(folderLink), next: nextPage }).meta({ id: "FolderLinkList" });
export type FolderLinkList = z.infer<typeof folderLinkList>;

export const deletedFolderQuery = z.strictObject({
  folder: z.string().endsWith("/").meta({ description: "The deleted folder, ending in `/`" }),
});
