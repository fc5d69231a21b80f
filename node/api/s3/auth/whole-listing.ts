/**
 * S3 cannot mark a listing as partial, and a mirroring tool deletes its copies of the names that a listing lacks. So a
 * listing that covers names which the caller may not see is refused. Rights alone decide, not which files exist.
 */

import { DepositoError } from "../../../base/errors.ts";
import { bucketOf } from "../../../catalog/folders/folder.ts";
import { allFilesBucket, prefixOf } from "../../../catalog/model/object-names.ts";
import type { Grant } from "../../../service/request/grant.ts";
import { listsWhole, requireWholeFolders } from "../../../service/request/scan-scope.ts";
import type { S3Exchange } from "../exchange.ts";

type Request = Pick<S3Exchange, "grant" | "bucket">;

interface Listing {
  readonly prefix: string;
  readonly delimiter: string | undefined;
}

/**
 * Refuses a listing of objects or versions that would omit names, or that would show a hidden folder's names.
 * @throws {DepositoError} `forbidden`
 */
export function requireWholeListing(request: Request, listing: Listing & { readonly maxKeys: number }): void {
  const { grant, bucket } = request;
  const prefix = prefixOf(bucket) + listing.prefix;
  if (bucket === allFilesBucket) requireWholeFolders(grant, "list", prefix);
  // Allow `max-keys=0`, which lists nothing. Programs use it to learn whether a bucket exists.
  if (listing.maxKeys === 0) return;
  requireNoHiddenFolder(request, listing);
  if (listsWhole(grant, prefix)) return;
  // Allow a prefix that lacks only the final slash of a listable folder. Before `mc` opens `docs/work/`, it lists
  // `docs/work` to learn whether that is a file or a folder.
  if (listing.delimiter === "/" && bucketOf(prefix) !== "" && listsWhole(grant, `${prefix}/`)) return;
  const part = grant.narrowPrefix(prefix).find((folder) => isPartOfBucket(grant, prefix, folder));
  if (part === undefined) return;
  throw new DepositoError(
    "forbidden",
    `this listing would omit names, because only some folders may be listed: list each by itself, such as ${part}`,
  );
}

/**
 * Whether a listing of `prefix` that is narrowed to `folder` would show only a part of a bucket. Leaving out whole
 * buckets is allowed in a listing of all files, as it is in the list of buckets.
 */
function isPartOfBucket(grant: Grant, prefix: string, folder: string): boolean {
  return bucketOf(prefix) !== "" || !listsWhole(grant, bucketOf(folder) || folder);
}

/**
 * Refuses a listing that would show names in a hidden folder: one whose names a policy hides.
 * @throws {DepositoError} `forbidden`
 */
export function requireNoHiddenFolder({ grant, bucket }: Request, { prefix, delimiter }: Listing): void {
  if (!grant.hasDocuments) return;
  const start = prefixOf(bucket) + prefix;
  // If the rest of the folder's name has the delimiter, the listing shows one common prefix, and none of the folder's
  // files.
  const isShown = (folder: string) =>
    folder.startsWith(start) && (delimiter === undefined || !folder.includes(delimiter, start.length));
  const find = () => grant.access.hiddenFolders().find(({ folder }) => isShown(folder));
  const hidden = grant.access.relyOn(() => find() === undefined) ? undefined : find();
  if (hidden === undefined) return;
  throw new DepositoError(
    "forbidden",
    `this listing would show names in ${hidden.folder}: ${hidden.deny.source} denies them. List folder by folder, with the delimiter /`,
  );
}
