/** Declares an S3 request's actions and facts to its grant, and refuses it if it is wholly outside the caller's rights. */

import type { IncomingHttpHeaders } from "node:http";
import { allFilesBucket } from "../../../../client/base/bucket-names.ts";
import { prefixOf } from "../../../service/folders/object-names.ts";
import { isListing, type S3Action, versionActionOf } from "../../../service/policy/actions.ts";
import { forbiddenAction } from "../../../service/request/missing-right.ts";
import type { S3Exchange } from "../exchange.ts";

export interface Declaration {
  /** The first is needed in any case. The service asks for the others where the request's content calls for them. */
  readonly actions: readonly [S3Action, ...S3Action[]];
  /** Does in place of the first. */
  readonly or?: S3Action;
  /** The request belongs to an upload in parts, whose first request had the headers. */
  readonly continuesUpload?: true;
  /** The operation asks again once it has resolved `x-amz-copy-source`. */
  readonly mayCopy?: true;
}

type Request = Pick<S3Exchange, "grant" | "bucket" | "key" | "query">;

/**
 * Rights on folders pass here if they have anything to do with the name, and the service asks for the right one.
 * @throws {DepositoError} `forbidden`
 */
export function admitAction(
  { grant, bucket, key, query }: Request,
  { actions: [first, ...others], or, continuesUpload, mayCopy }: Declaration,
  headers: IncomingHttpHeaders,
  versionId?: string,
): void {
  const action = versionId === undefined ? first : versionActionOf(first);
  // A prefix in the bucket of all files is not one in the bucket that a condition is about.
  const isListed = bucket !== allFilesBucket && (isListing(action) || action === "s3:ListBucketMultipartUploads");
  grant.access.declare([action, ...others]);
  grant.access.describe({
    versionId,
    copySource: mayCopy && "x-amz-copy-source" in headers ? "checked" : undefined,
    ...(isListed && or === undefined && { listing: query }),
    // The ACL header is rewritten while the request is served.
    headers: continuesUpload ? "checked" : "x-amz-acl" in headers ? { ...headers } : headers,
  });
  const name = bucket === "" ? "" : prefixOf(bucket) + key;
  const isAllowed = (each: S3Action | undefined) =>
    grant.access.reach("any", name, { action: each, isPrefix: key === "" }) !== "none";
  // As in MinIO, ListBuckets without its action shows the buckets that the caller can use.
  if (isAllowed(bucket === "" ? undefined : action) || (or !== undefined && isAllowed(or))) return;
  throw forbiddenAction(action, name, grant.access.decide("any", name, { action, isPrefix: key === "" }));
}
