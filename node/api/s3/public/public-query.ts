/**
 * Extracts the S3 parameters from the query of an unsigned request. The query of a public web page may contain
 * anything (`?location=Lisbon`, repeated names, a bare `%`), so only what an S3 client would send is parsed.
 */
import { parseQuery } from "../../request-target.ts";
import { isResponseOverride } from "../operations/object/get-object.ts";
import { isSubresource } from "../router.ts";

/** Listing parameters that a web page is unlikely to use. */
const listOnlyParameters = ["list-type", "delimiter", "max-keys", "encoding-type", "continuation-token", "start-after"];
/** Listing parameters that are also everyday words, which a web page might use. */
const ambiguousParameters = ["prefix", "marker"];
const valueParameters: ReadonlySet<string> = new Set([
  ...listOnlyParameters,
  ...ambiguousParameters,
  "versionId",
  "partNumber",
  "uploadId",
]);

/**
 * Returns only the S3 parameters of a query.
 * @throws {DepositoError} `invalid-query` if one of them is repeated or malformed
 */
export function parseS3Parameters(query: string): ReadonlyMap<string, string> {
  const pairs = query.split("&").filter((pair) => [...new URLSearchParams(pair)].some(isS3Parameter));
  return parseQuery(pairs.join("&"));
}

function isS3Parameter([name, value]: readonly [string, string]): boolean {
  if (name === "list-type") return value === "2";
  return valueParameters.has(name) || isResponseOverride(name) || (value === "" && name !== "" && isSubresource(name));
}

/**
 * Whether a request for the root of a website is a listing. If listing is forbidden, an S3 client must get an error,
 * because it could mistake the index page for an empty list.
 */
export function wantsList(query: ReadonlyMap<string, string>, isListable: boolean): boolean {
  const has = (name: string): boolean => query.has(name);
  return listOnlyParameters.some(has) || (isListable && ambiguousParameters.some(has));
}
