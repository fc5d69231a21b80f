/**
 * The query of an unsigned request belongs to the page that it opens, and may hold anything: `?location=Lisbon`, repeated
 * names, a bare `%`. Only what an S3 client would send is read.
 */
import type { Exchange } from "../../exchange.ts";
import { parseQuery } from "../../request-target.ts";
import { isResponseOverride } from "../operations/object/get-object.ts";
import { isSubresource } from "../router.ts";

/** Parameters of a list that no page is likely to have. */
const listOnlyParameters = ["list-type", "delimiter", "max-keys", "encoding-type", "continuation-token", "start-after"];
/** Those that are everyday words too. */
const ambiguousParameters = ["prefix", "marker"];
const valueParameters: ReadonlySet<string> = new Set([
  ...listOnlyParameters,
  ...ambiguousParameters,
  "versionId",
  "partNumber",
  "uploadId",
]);

/** Whether a request carries no signature of any kind. */
export function isUnsigned({ request, target }: Pick<Exchange, "request" | "target">): boolean {
  if (request.headers.authorization !== undefined) return false;
  const query = new URLSearchParams(target.query);
  const hasVersion2 = query.has("Signature") && query.has("AWSAccessKeyId");
  return !hasVersion2 && !query.has("X-Amz-Algorithm") && !query.has("X-Amz-Signature");
}

/** S3's own parameters in a query. @throws {DepositoError} `invalid-query`: one of these is repeated or malformed */
export function parseS3Parameters(query: string): ReadonlyMap<string, string> {
  const pairs = query.split("&").filter((pair) => [...new URLSearchParams(pair)].some(isS3Parameter));
  return parseQuery(pairs.join("&"));
}

function isS3Parameter([name, value]: readonly [string, string]): boolean {
  if (name === "list-type") return value === "2";
  return valueParameters.has(name) || isResponseOverride(name) || (value === "" && name !== "" && isSubresource(name));
}

/**
 * Whether a request for the root of a website wants a list. Where listing is forbidden, an S3 client must be refused: it
 * could take the index page for an empty list.
 */
export function wantsList(query: ReadonlyMap<string, string>, isListable: boolean): boolean {
  const has = (name: string): boolean => query.has(name);
  return listOnlyParameters.some(has) || (isListable && ambiguousParameters.some(has));
}
