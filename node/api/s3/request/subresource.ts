/**
 * Finds the subresource of an S3 request: the query parameter, such as `?acl` or `?uploads`, that selects the
 * operation. The router and Signature Version 2 use it.
 */

/**
 * Parameters that modify an operation rather than select one. Unknown `x-` parameters are allowed, because the creator
 * of a URL may add them for logging.
 */
const ordinaryParameters =
  /^(?:x-.*|AWSAccessKeyId|Signature|Expires|content-type|content-md5|prefix|delimiter|marker|max-keys|encoding-type|continuation-token|start-after|fetch-owner|key-marker|version-id-marker|upload-id-marker|max-uploads|part-number-marker|max-parts|partNumber|versionId|max-buckets|bucket-region|response-.*|allow-unordered|metadata)$/i;

/** Returns the name of the subresource, or an empty string if the request addresses the bucket or object itself. */
export function findSubresource(query: ReadonlyMap<string, string>): string {
  return [...query.keys()].find((name) => !ordinaryParameters.test(name)) ?? "";
}
