/**
 * Finds the subresource of an S3 request: the query parameter, such as `?acl` or `?uploads`, that selects the
 * operation. The router and Signature Version 2 use it.
 */

import { bucketInputs, listBucketsInputs, objectInputs } from "../route-inputs.ts";

const commonParameters = /^(?:x-.*|AWSAccessKeyId|Signature|Expires|content-type|content-md5)$/i;

/** The parameters that modify an operation rather than select one. */
const ordinaryParameters: ReadonlySet<string> = new Set(
  [listBucketsInputs, ...Object.values(bucketInputs), ...Object.values(objectInputs)].flatMap(
    ({ parameters = [] }) => parameters,
  ),
);

/**
 * Whether every operation accepts the parameter: those of a signature, and any that begins with `x-`, because the
 * creator of a URL may add them for logging.
 */
export function isCommonParameter(name: string): boolean {
  return commonParameters.test(name);
}

/** Returns the name of the subresource, or an empty string if the request addresses the bucket or object itself. */
export function findSubresource(query: ReadonlyMap<string, string>): string {
  return [...query.keys()].find((name) => !ordinaryParameters.has(name) && !isCommonParameter(name)) ?? "";
}
