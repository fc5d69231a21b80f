/**
 * Finds the subresource of an S3 request: the query parameter, such as `?acl` or `?uploads`, that selects the
 * operation. The router and Signature Version 2 use it.
 */

import { bucketActions, objectActions } from "../route-actions.ts";
import { bucketInputs, listBucketsInputs, objectInputs } from "../route-inputs.ts";

const routed: ReadonlySet<string | undefined> = new Set(
  Object.keys({ ...bucketActions, ...objectActions }).map((routeKey) => routeKey.split(" ")[1]),
);

/** Amazon's, and from `lambdaArn` on MinIO's. Their callers must not get an object or a listing instead. */
const unsupported =
  /^(?:abac|analytics|intelligent-tiering|inventory|metadata(?:Configuration|\w*Table)|metrics|renameObject|restore|select|session|torrent|lambdaArn|replication-.+)$/;

/** Those of a signature, overrides, and any that begins with `x-`, which the creator of a URL may add for logging. */
const commonParameters = /^(?:x-.*|response-.*|AWSAccessKeyId|Signature|Expires|content-type|content-md5)$/i;

/** The parameters that modify an operation rather than select one, in lower case. */
const ordinaryParameters: ReadonlySet<string> = new Set(
  [listBucketsInputs, ...Object.values(bucketInputs), ...Object.values(objectInputs)]
    .flat()
    .map((name) => name.toLowerCase()),
);

/** Whether every operation accepts the parameter. */
export function isCommonParameter(name: string): boolean {
  return commonParameters.test(name);
}

/** Whether a query parameter is a subresource that has a route. */
export function isSubresource(name: string): boolean {
  return routed.has(name);
}

/** Whether a query parameter selects an operation here, at Amazon or at MinIO. */
export function selectsOperation(name: string): boolean {
  return name !== "" && (routed.has(name) || unsupported.test(name));
}

/**
 * Returns the name of the subresource, or an empty string if the request addresses the bucket or object itself. A read
 * skips unknown parameters, such as cache-busters. A change takes one for its subresource, because an operation that S3
 * adds later must not overwrite or delete the object.
 */
export function findSubresource(method: string | undefined, query: ReadonlyMap<string, string>): string {
  const names = [...query.keys()].filter((name) => name !== "");
  if (method === "GET" || method === "HEAD") return names.find(selectsOperation) ?? "";
  return names.find((name) => !ordinaryParameters.has(name.toLowerCase()) && !isCommonParameter(name)) ?? "";
}
