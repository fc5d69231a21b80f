/** Describes an S3 request for its record: the operation under Amazon's name, and the key that it claims to have. */

import { S3Error } from "../../../s3-format/errors.ts";
import type { Exchange } from "../../exchange.ts";

/** The names that do not follow from the method, the target and the subresource. */
const irregularNames: Readonly<Record<string, string>> = {
  none: "Unknown",
  admin: "Admin",
  "GET /minio/health": "Health",
  "GET /minio/metrics": "Metrics",
  "GET /": "ListBuckets",
  "GET /?events": "ListenNotification",
  "GET /{bucket}": "ListObjects",
  "GET /{bucket}?list-type": "ListObjectsV2",
  "GET /{bucket}?versions": "ListObjectVersions",
  "GET /{bucket}?uploads": "ListMultipartUploads",
  "GET /{bucket}?events": "ListenBucketNotification",
  "GET /{bucket}?object-lock": "GetObjectLockConfiguration",
  "PUT /{bucket}?object-lock": "PutObjectLockConfiguration",
  "PUT /{bucket}": "CreateBucket",
  "POST /{bucket}": "PostObject",
  "POST /{bucket}?delete": "DeleteObjects",
  "POST /{bucket}/{key}?uploads": "CreateMultipartUpload",
  "PUT /{bucket}/{key}?uploadId": "UploadPart",
  "GET /{bucket}/{key}?uploadId": "ListParts",
  "POST /{bucket}/{key}?uploadId": "CompleteMultipartUpload",
  "DELETE /{bucket}/{key}?uploadId": "AbortMultipartUpload",
};
const copyNames: Readonly<Record<string, string>> = { PutObject: "CopyObject", UploadPart: "UploadPartCopy" };

export function operationOf({ request, response }: Exchange): string {
  const name = operationOfRoute(response.locals.route);
  return "x-amz-copy-source" in request.headers ? (copyNames[name] ?? name) : name;
}

/** A route does not tell a copy from an upload. */
export function operationOfRoute(label: string): string {
  const route = label.replace(/^s3 (?:public |STS )?/, "");
  return irregularNames[route] ?? regularName(route);
}

/** For example, `GET /{bucket}/{key}?legal-hold` is `GetObjectLegalHold`. */
function regularName(route: string): string {
  const [method = "", path = "", ...subresource] = route.split(/[ ?-]/);
  if (!path.startsWith("/{bucket}")) return route;
  return [method.toLowerCase(), path.endsWith("{key}") ? "object" : "bucket", ...subresource]
    .map((word) => word.charAt(0).toUpperCase() + word.slice(1))
    .join("");
}

/** Lenient, because the request may have been refused before its signature was parsed, or for that signature's form. */
export function claimedIdOf({ request, response, target }: Exchange): string | undefined {
  const error = response.locals.failure?.error;
  const query = new URLSearchParams(target.query);
  return (
    // A form has its key in the body, and a scrape in its token.
    (error instanceof S3Error ? error.details["AWSAccessKeyId"] : undefined) ??
    /(?:^AWS |[ ,]Credential=)([^/:, ]+)/.exec(request.headers.authorization ?? "")?.[1] ??
    (query.get("X-Amz-Credential") ?? query.get("AWSAccessKeyId"))?.split("/")[0]
  );
}
