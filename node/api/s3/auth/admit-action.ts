/** Declares an S3 request's actions and facts to its grant, and refuses it if it is wholly outside the caller's rights. */

import type { IncomingHttpHeaders } from "node:http";
import { allFilesBucket } from "../../../../client/base/bucket-names.ts";
import { prefixOf } from "../../../catalog/model/object-names.ts";
import { isListing, type S3Action, versionActionOf } from "../../../service/policy/actions.ts";
import type { Grant } from "../../../service/request/grant.ts";
import { forbiddenAction, lackOf } from "../../../service/request/missing-right.ts";
import { fileNotFound } from "../../../service/request/read-record.ts";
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
  /** The method, if programs use the request to ask whether a path is a file. See `looksMissing`. */
  readonly probe?: "GET" | "HEAD";
}

export interface VersionFacts {
  readonly versionId?: string | undefined;
  /** See `Details.isCurrent`. */
  readonly isCurrent?: boolean | undefined;
}

type Request = Pick<S3Exchange, "grant" | "bucket" | "key" | "query">;

/**
 * Rights on folders pass here if they have anything to do with the name, and the service asks for the right one.
 * @throws {DepositoError} `forbidden`; `file-not-found` for a name on the way to the caller's folder
 */
export function admitAction(
  { grant, bucket, key, query }: Request,
  { actions, or, continuesUpload, mayCopy, probe }: Declaration,
  headers: IncomingHttpHeaders,
  { versionId, isCurrent }: VersionFacts = {},
): void {
  const action = versionId === undefined ? actions[0] : versionActionOf(actions[0]);
  // A prefix in the bucket of all files is not one in the bucket that a condition is about.
  const isListed = bucket !== allFilesBucket && (isListing(action) || action === "s3:ListBucketMultipartUploads");
  grant.access.declare(actions.with(0, action));
  grant.access.describe({
    versionId,
    copySource: mayCopy && "x-amz-copy-source" in headers ? "checked" : undefined,
    ...(isListed && or === undefined && { listing: query }),
    // The ACL header is rewritten while the request is served.
    headers: continuesUpload ? "checked" : "x-amz-acl" in headers ? { ...headers } : headers,
  });
  const name = bucket === "" ? "" : prefixOf(bucket) + key;
  if (probe !== undefined && versionId === undefined && looksMissing(grant, name, probe))
    throw fileNotFound(lackOf(grant, "get", name));
  const isAllowed = (each: S3Action | undefined) =>
    grant.access.reach("any", name, { action: each, isPrefix: key === "", isCurrent }) !== "none";
  // As in MinIO, ListBuckets without its action shows the buckets that the caller can use.
  const isAdmitted = () => isAllowed(bucket === "" ? undefined : action) || (or !== undefined && isAllowed(or));
  if (grant.access.relyOn(isAdmitted)) return;
  const subject = isListed && query.get("prefix") ? `this prefix in ${name}` : name;
  throw forbiddenAction(
    grant,
    action,
    name,
    grant.access.decide("any", name, { action, isPrefix: key === "" }),
    subject,
  );
}

const folderRights = ["get", "list", "add"] as const;

/**
 * Before pyarrow or Hadoop opens the folder `lake/sales/`, it asks whether `lake/sales` is a file, and gives up at a 403.
 * So an unreadable name on the way to the caller's folder is missing, whether or not a file has it.
 */
function looksMissing(grant: Grant, name: string, method: "GET" | "HEAD"): boolean {
  const { access } = grant;
  const folder = name.endsWith("/") ? name : `${name}/`;
  const isOnTheWay = folderRights.some(
    (right) =>
      access.prefixes(right).some((prefix) => prefix !== name && prefix.startsWith(folder)) &&
      access.reach(right, folder, { isPrefix: true }) !== "none",
  );
  // A mirror that has listed a file and cannot download it must fail, and not take it for deleted.
  return isOnTheWay && !grant.may("get", name) && (method === "HEAD" || !grant.may("list", name));
}
