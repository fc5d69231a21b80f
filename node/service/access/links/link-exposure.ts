/** The consequences of combining a link that receives files with a publication or a link that shows those files. */

import type { ClientId } from "../../../base/ids.ts";
import { bucketOf, type Folder } from "../../../catalog/folders/folder.ts";
import { foldersIn } from "../../../catalog/folders/read-folders.ts";
import type { CatalogView } from "../../../catalog/model/types.ts";
import type { LinkKey } from "../../../catalog/tables/access-keys.ts";
import { accessWithin, reportOf } from "../../folders/exposure.ts";
import { type Consequence, consequence } from "../../request/consent.ts";
import type { Grant } from "../../request/grant.ts";
import { type LinkOptions, linksAround, linksUnder } from "./link-reach.ts";

export async function consequencesOfLink(
  options: LinkOptions,
  { clientId }: Grant,
  { kind, folder }: LinkKey["link"],
): Promise<readonly Consequence[]> {
  const { catalog } = options.replication;
  const others = (await linksAround(options, clientId, folder))
    .map(({ link }) => link)
    .filter((link) => link.kind !== kind);
  if (kind === "view") {
    const { length } = others.filter((link) => link.folder.startsWith(folder));
    return length === 0 ? [] : [consequence("link-shows-uploads", folder, length)];
  }
  const { length } = others.filter((link) => folder.startsWith(link.folder));
  const isPublic = foldersIn(catalog, clientId, bucketOf(folder)).some((row) =>
    publishesUploads(catalog, clientId, row, folder),
  );
  return [
    ...(isPublic ? [consequence("uploads-public", folder)] : []),
    ...(length === 0 ? [] : [consequence("uploads-shown", folder, length)]),
  ];
}

/** `after` is the folder's row with its new publication. Links whose files are public already do not count. */
export async function consequencesOfPublication(
  options: LinkOptions,
  { clientId }: Grant,
  after: Folder,
): Promise<readonly Consequence[]> {
  const { catalog } = options.replication;
  const before = foldersIn(catalog, clientId, bucketOf(after.prefix));
  const { length } = (await linksUnder(options, clientId, after.prefix)).filter(
    ({ link: { kind, folder } }) =>
      kind === "upload" &&
      publishesUploads(catalog, clientId, after, folder) &&
      !before.some((row) => publishesUploads(catalog, clientId, row, folder)),
  );
  return length === 0 ? [] : [consequence("publishes-uploads", after.prefix, length)];
}

/** Guests write only to subfolders whose names begin with a date, and cannot set an ACL. */
function publishesUploads(catalog: CatalogView, clientId: ClientId, row: Folder, folder: string): boolean {
  const report = folder.startsWith(row.prefix) ? reportOf(catalog, clientId, row) : undefined;
  const visits = Array.from({ length: 10 }, (_, digit) => `${folder}${digit}`);
  return report !== undefined && (accessWithin(report, visits)?.reads.length ?? 0) > 0;
}
