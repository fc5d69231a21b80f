/** The query parameters that each S3 operation reads, under the keys of `router.ts`. One that is not listed reads none. */

import { storedHeaders } from "../../s3-format/object/attributes.ts";

/** Apart from the subresource, and from those of a signature. */
export type Inputs = readonly string[];

type Table = Readonly<Record<string, Inputs>>;

/** Version 2 of Amazon's SDK for JavaScript moves these headers into the query of an upload link. */
export const linkedHeaders = ["Cache-Control", "Content-Disposition", "Content-Encoding", "Content-Language"];

const version = ["versionId"];
const overrides = ["Content-Type", ...Object.values(storedHeaders)].map((name) => `response-${name.toLowerCase()}`);
const read = ["versionId", "partNumber", ...overrides];
/** The last two allow any order, so also the sorted one. */
const listing = [
  "prefix",
  "delimiter",
  "max-keys",
  "encoding-type",
  "fetch-owner",
  "metadata",
  "allow-unordered",
  "unsorted",
];

/** Every bucket is in every region. */
export const listBucketsInputs: Inputs = ["prefix", "max-buckets", "continuation-token", "bucket-region"];

export const listenInputs: Inputs = ["prefix", "suffix", "ping"];

export const bucketInputs: Table = {
  "GET events": listenInputs,
  "GET ": [...listing, "marker"],
  "GET list-type": [...listing, "continuation-token", "start-after"],
  "GET versions": [...listing, "key-marker", "version-id-marker"],
  "GET uploads": ["prefix", "delimiter", "max-uploads", "encoding-type", "key-marker", "upload-id-marker"],
};

export const objectInputs: Table = {
  "GET ": read,
  "HEAD ": read,
  "PUT ": linkedHeaders,
  "DELETE ": version,
  "POST uploads": linkedHeaders,
  "PUT uploadId": ["partNumber"],
  "GET uploadId": ["part-number-marker", "max-parts", "encoding-type"],
  "GET attributes": version,
  "DELETE tagging": version,
  ...Object.fromEntries(
    ["tagging", "acl", "retention", "legal-hold"].flatMap((name) => [
      [`GET ${name}`, version],
      [`PUT ${name}`, version],
    ]),
  ),
};
