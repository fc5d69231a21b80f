/** Reads what the headers of an S3 request declare about a checksum, and refuses declarations that contradict it. */

import type { Checksum } from "../../../catalog/model/types.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import { type ChecksumAlgorithm, checksumType, parseAlgorithm } from "../../../s3-format/object/checksums.ts";
import { headerValue } from "../request/header-value.ts";

type Headers = NodeJS.Dict<string | string[]>;

const valueHeaderPattern = /^x-amz-checksum-(?!(?:algorithm|mode|type)$)(.*)$/;

/**
 * Returns the algorithm of the request's checksum. The client may send the checksum in a header, announce it for the
 * trailer, or name only an algorithm for the server to compute.
 * @throws {S3Error} `InvalidRequest` if there are several checksums, or if the algorithm is unsupported and so could
 * not be verified; `BadDigest` if the headers name different algorithms
 */
export function declaredAlgorithm(headers: Headers): ChecksumAlgorithm | undefined {
  const sent = Object.keys(headers).flatMap((name) => valueHeaderPattern.exec(name)?.[1] ?? []);
  if (sent.length > 1) throw new S3Error("InvalidRequest", "Expecting a single x-amz-checksum- header.");
  const trailer = headerValue(headers["x-amz-trailer"])?.toLowerCase().split(",")[0];
  const names = [
    sent[0],
    trailer?.trim().replace("x-amz-checksum-", ""),
    headerValue(headers["x-amz-checksum-algorithm"]),
    headerValue(headers["x-amz-sdk-checksum-algorithm"]),
  ];
  const [algorithm, ...others] = names.flatMap((name) => (name === undefined ? [] : parseAlgorithm(name)));
  const other = others.find((each) => each !== algorithm);
  if (other === undefined) return algorithm;
  throw new S3Error("BadDigest", `the request declares two checksum algorithms, ${algorithm} and ${other}: use one`);
}

/** What `x-amz-checksum-type` says the checksum covers. @throws {S3Error} `InvalidRequest` */
export function declaredType(headers: Headers): Checksum["of"] | undefined {
  const type = headers["x-amz-checksum-type"];
  if (type === undefined) return undefined;
  if (type === "FULL_OBJECT" || type === "COMPOSITE") return type === "FULL_OBJECT" ? "bytes" : "parts";
  throw new S3Error("InvalidRequest", "x-amz-checksum-type must be FULL_OBJECT or COMPOSITE");
}

/**
 * Refuses a request that declares another type than the object's checksum will have; `of` is undefined if it gets none.
 * @throws {S3Error} `InvalidRequest`; `BadDigest`, as at Amazon, for the other type
 */
export function requireType(headers: Headers, of: Checksum["of"] | undefined): void {
  const declared = declaredType(headers);
  if (declared === undefined || of === undefined || declared === of) return;
  const message = `x-amz-checksum-type is ${checksumType(declared)}, but this object gets a ${checksumType(of)} checksum: only CreateMultipartUpload chooses the type`;
  throw new S3Error("BadDigest", message);
}
