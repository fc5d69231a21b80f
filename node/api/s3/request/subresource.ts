/** Parameters that say more of an operation, and choose none. Unknown ones that begin with `x-` are for the log of who made the link. */
const ordinaryParameters =
  /^(?:x-.*|AWSAccessKeyId|Signature|Expires|content-type|content-md5|prefix|delimiter|marker|max-keys|encoding-type|continuation-token|start-after|fetch-owner|key-marker|version-id-marker|upload-id-marker|max-uploads|part-number-marker|max-parts|partNumber|versionId|max-buckets|bucket-region|response-.*|allow-unordered|metadata)$/i;

/** The parameter of a query that asks for another thing than the bucket or the object itself; empty: there is none. */
export function findSubresource(query: ReadonlyMap<string, string>): string {
  return [...query.keys()].find((name) => !ordinaryParameters.test(name)) ?? "";
}
