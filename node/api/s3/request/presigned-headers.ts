/** The headers that SDKs move into the query of a presigned URL. */

import { toHeaderValue } from "../../../s3-format/object/attributes.ts";
import { isChecksumOfNothing } from "../../../s3-format/object/checksums.ts";
import type { S3Exchange } from "../exchange.ts";
import { toHeaders } from "../object/attributes.ts";
import { type Inputs, linkedHeaders } from "../route-inputs.ts";

const headerPattern =
  /^x-amz-(?!(?:algorithm|credential|date|expires|signedheaders|signature|security-token|content-sha256|sdk-.*)$)/i;

/**
 * Leaves out the parameters of the signature itself, and a checksum that the SDK has added by itself: it has computed
 * that over the body that it had when it signed the URL, usually none.
 * @throws as `toHeaders` does
 */
export function presignedHeaders(query: ReadonlyMap<string, string>): Readonly<Record<string, string>> {
  const isAutomatic = (name: string): boolean => {
    const [, algorithm] = /^x-amz-checksum-((?:crc|md5|sha|xxhash).*)$/.exec(name.toLowerCase()) ?? [];
    if (algorithm === undefined) return false;
    const isBySdk = [...query.keys()].some((each) => each.toLowerCase() === "x-amz-sdk-checksum-algorithm");
    return isBySdk || isChecksumOfNothing(algorithm, query.get(name) ?? "");
  };
  return toHeaders(query, { test: (name) => headerPattern.test(name) && !isAutomatic(name) });
}

/** Gives a request the standard headers of its query that it does not send itself. @throws as `toHeaderValue` does */
export function adoptLinkedHeaders(
  { request, query }: Pick<S3Exchange, "request" | "query">,
  parameters: Inputs,
): void {
  for (const [name, value] of query)
    if (value !== "" && linkedHeaders.includes(name) && parameters.includes(name))
      request.headers[name.toLowerCase()] ??= toHeaderValue(name, value);
}
