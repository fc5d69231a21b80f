/** The query parameters that each S3 operation reads, by the keys of `route-actions.ts`. An unlisted one reads none. */

import { storedHeaders } from "../../catalog/model/attributes.ts";
import type { BucketRoute, ByRoute, ObjectRoute } from "./route-actions.ts";

/** Apart from the subresource, and from those of a signature. */
export type Inputs = readonly string[];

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

export const bucketInputs: ByRoute<BucketRoute, Inputs> = {
  "GET events": listenInputs,
  "GET ": [...listing, "marker"],
  "GET list-type": [...listing, "continuation-token", "start-after"],
  "GET versions": [...listing, "key-marker", "version-id-marker"],
  "GET uploads": ["prefix", "delimiter", "max-uploads", "encoding-type", "key-marker", "upload-id-marker"],
};

export const objectInputs: ByRoute<ObjectRoute, Inputs> = {
  "GET ": read,
  "HEAD ": read,
  "PUT ": linkedHeaders,
  "DELETE ": version,
  "POST uploads": linkedHeaders,
  "PUT uploadId": ["partNumber"],
  "GET uploadId": ["part-number-marker", "max-parts", "encoding-type"],
  "GET attributes": version,
  "DELETE tagging": version,
  "GET tagging": version,
  "PUT tagging": version,
  "GET acl": version,
  "PUT acl": version,
  "GET retention": version,
  "PUT retention": version,
  "GET legal-hold": version,
  "PUT legal-hold": version,
};
