/**
 * Works out the consequences (`request/consent.ts`) of requests that let a publication or a link show files which the
 * caller may not expect: the uploads of guests, or files that return from the trash.
 */

import type { ClientId } from "../../../base/ids.ts";
import { bucketOf, type Folder } from "../../../catalog/folders/folder.ts";
import { foldersIn } from "../../../catalog/folders/read-folders.ts";
import type { CatalogView } from "../../../catalog/model/types.ts";
import type { LinkKey } from "../../../catalog/tables/access-keys.ts";
import { type Consequence, consequence } from "../../request/consent.ts";
import type { Grant } from "../../request/grant.ts";
import { accessWithin, reportOf } from "../public-report.ts";
import { type LinkOptions, linksAround, linksUnder } from "./link-reach.ts";

/** The consequences of a new link: it shows what guests upload, or others can see what it receives. */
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

/**
 * The consequence of a publication that opens what guests upload through links. `after` is the folder's row with its
 * new publication. Links whose files are public already do not count.
 */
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

/**
 * The consequence of restoring a file from the trash to a name that a publication or a link shows. The file may have
 * been deleted long before its folder was published or shared.
 */
export async function consequencesOfUndelete(
  options: LinkOptions,
  { clientId }: Grant,
  name: string,
): Promise<readonly Consequence[]> {
  const { catalog } = options.replication;
  const isOpen =
    foldersIn(catalog, clientId, bucketOf(name)).some((row) => publishesAny(catalog, clientId, row, [name])) ||
    (await linksAround(options, clientId, name)).some(
      ({ link }) => link.kind === "view" && name.startsWith(link.folder),
    );
  // The subject is the bucket, because the caller may not be allowed to know which folder is open. One consent then
  // also covers all files that are restored in that bucket.
  return isOpen ? [consequence("undeleted-in-open", bucketOf(name), 1, { example: name })] : [];
}

/**
 * Whether the publication in `row` opens what guests upload to `folder`. Guests cannot set an ACL, and write only to
 * subfolders whose names begin with a date, so only the names that begin with a digit are tested.
 */
function publishesUploads(catalog: CatalogView, clientId: ClientId, row: Folder, folder: string): boolean {
  const visits = Array.from({ length: 10 }, (_, digit) => `${folder}${digit}`);
  return folder.startsWith(row.prefix) && publishesAny(catalog, clientId, row, visits);
}

function publishesAny(catalog: CatalogView, clientId: ClientId, row: Folder, prefixes: readonly string[]): boolean {
  const report = reportOf(catalog, clientId, row);
  return report !== undefined && (accessWithin(report, prefixes)?.reads.length ?? 0) > 0;
}
