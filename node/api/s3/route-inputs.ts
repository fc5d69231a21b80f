/**
 * The query parameters and checksum headers that each S3 operation reads, under the keys of `router.ts`. An operation
 * that is not listed reads no parameter; a PUT or POST then verifies the checksum of its document.
 */

import { storedHeaders } from "../../s3-format/object/attributes.ts";

/** `value` is `x-amz-checksum-crc32` and the like; the others are the ends of their headers' names. */
type ChecksumHeader = "value" | "algorithm" | "type" | "mode";

export interface Inputs {
  /** Apart from the subresource, and from those of `isCommonParameter`. */
  readonly parameters?: readonly string[];
  readonly checksums?: readonly ChecksumHeader[];
  /** Applies instead if the request has `x-amz-copy-source`. */
  readonly checksumsOfCopy?: readonly ChecksumHeader[];
}

type Table = Readonly<Record<string, Inputs>>;

const ofDocument: readonly ChecksumHeader[] = ["value", "algorithm"];
/** `mode` asks for the checksum in the response, where an upload always has it. */
const ofUpload: readonly ChecksumHeader[] = ["value", "algorithm", "type", "mode"];
const withoutBytes: readonly ChecksumHeader[] = ["algorithm", "type", "mode"];

/** Version 2 of Amazon's SDK for JavaScript moves these headers into the query of an upload link. */
export const linkedHeaders = ["Cache-Control", "Content-Disposition", "Content-Encoding", "Content-Language"];

const version = { parameters: ["versionId"] };
const overrides = ["Content-Type", ...Object.values(storedHeaders)].map((name) => `response-${name.toLowerCase()}`);
const read: Inputs = { parameters: ["versionId", "partNumber", ...overrides], checksums: ["mode"] };
/** The last two allow any order, so also the sorted one. */
const listing = ["prefix", "delimiter", "max-keys", "encoding-type", "metadata", "allow-unordered", "unsorted"];
/** These listings always have the owner. */
const ownedListing = [...listing, "fetch-owner"];

/** Every bucket is in every region. File browsers send the last three with all their listings; Amazon accepts that. */
export const listBucketsInputs: Inputs = {
  parameters: [
    "prefix",
    "max-buckets",
    "continuation-token",
    "bucket-region",
    "delimiter",
    "max-keys",
    "encoding-type",
  ],
};

export const listenInputs: Inputs = { parameters: ["prefix", "suffix", "ping"] };

export const bucketInputs: Table = {
  "GET events": listenInputs,
  "GET ": { parameters: [...ownedListing, "marker"] },
  "HEAD ": { parameters: listing },
  "GET list-type": { parameters: [...ownedListing, "continuation-token", "start-after"] },
  "GET versions": { parameters: [...ownedListing, "key-marker", "version-id-marker"] },
  "GET uploads": {
    parameters: ["prefix", "delimiter", "max-uploads", "encoding-type", "key-marker", "upload-id-marker"],
  },
  // MinIO's clients ask for the time of the last change, and do without it.
  "GET lifecycle": { parameters: ["withUpdatedAt"] },
};

export const objectInputs: Table = {
  "GET ": read,
  "HEAD ": read,
  // The manuals of MinIO's clients sign upload links with an override, although the response has no body.
  "PUT ": { parameters: [...overrides, ...linkedHeaders], checksums: ofUpload, checksumsOfCopy: ["algorithm", "mode"] },
  "DELETE ": version,
  "POST uploads": { parameters: linkedHeaders, checksums: withoutBytes },
  "PUT uploadId": { parameters: ["partNumber", ...overrides], checksums: ofUpload, checksumsOfCopy: withoutBytes },
  "POST uploadId": { checksums: ofUpload },
  // Amazon's common runtime repeats the upload's headers with these two.
  "GET uploadId": { parameters: ["part-number-marker", "max-parts", "encoding-type"], checksums: ofUpload },
  "DELETE uploadId": { checksums: ofUpload },
  "GET attributes": { ...version, checksums: ["mode"] },
  "DELETE tagging": version,
  ...Object.fromEntries(
    ["tagging", "acl", "retention", "legal-hold"].flatMap((name) => [
      [`GET ${name}`, version],
      [`PUT ${name}`, { ...version, checksums: ofDocument }],
    ]),
  ),
};

/** The inputs of an operation that is not listed. */
export function defaultInputs(method: string): Inputs {
  return method === "PUT" || method === "POST" ? { checksums: ofDocument } : {};
}
