/**
 * The body of an S3 upload as a stream for the service. Removes any `aws-chunked` framing, verifies the checksums that
 * the client declared, and computes the ETag.
 */

import type { IncomingHttpHeaders } from "node:http";
import { type DigestAlgorithm, type Digests, RunningDigests, type SectionHasher } from "../../../base/hash/digests.ts";
import { parseSha256, type Sha256 } from "../../../base/ids.ts";
import type { FileAttributes } from "../../../catalog/model/types.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import {
  type ChecksumAlgorithm,
  checksumHeader,
  parseContentMd5,
  parseDigest,
} from "../../../s3-format/object/checksums.ts";
import type { Body, DelegatedDigests } from "../../../service/request/file-requests.ts";
import { type DeclaredDigest, declaredDigests } from "../../headers/repr-digest.ts";
import { type SigningKey, unsignedPayload } from "../auth/signature-v4.ts";
import { headerValue } from "../request/header-value.ts";
import { decodeChunks, detectChunkFraming } from "./chunked-body.ts";
import { declaredAlgorithm } from "./declared-checksum.ts";

/** What the headers of an upload declare about its body. */
interface DeclaredBody {
  /** The size without chunk framing, if the client declared it. */
  readonly sizeBytes: number | undefined;
  readonly md5: string | undefined;
  /** If this is undefined but `algorithm` is set, the checksum comes in the trailer or the server is to compute it. */
  readonly checksum: string | undefined;
  readonly algorithm: ChecksumAlgorithm | undefined;
  readonly sha256: Sha256 | undefined;
  /** Undefined if the signature declares no chunk framing. */
  readonly framing: Framing | undefined;
}

export interface ObjectBodyOptions {
  readonly headers: NodeJS.Dict<string | string[]>;
  /** The payload hash from the signature. */
  readonly payload: string;
  /** The key that verifies signed chunks. Undefined if the request cannot have any. */
  readonly signing: SigningKey | undefined;
  readonly bytes: Body;
}

/** The variant of `aws-chunked` framing. */
interface Framing {
  readonly isSigned: boolean;
  readonly hasTrailer: boolean;
}

const framings: ReadonlyMap<string, Framing> = new Map([
  ["STREAMING-AWS4-HMAC-SHA256-PAYLOAD", { isSigned: true, hasTrailer: false }],
  ["STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER", { isSigned: true, hasTrailer: true }],
  ["STREAMING-UNSIGNED-PAYLOAD-TRAILER", { isSigned: false, hasTrailer: true }],
]);

/**
 * The decoded bytes of an upload. The last piece is held back until every signature, length and checksum except
 * `sha256` has been verified, so a consumer that reaches the end has valid data. A consumer that calls
 * `delegateDigests` gets every piece at once, and must read to the end and trigger the verification itself.
 */
export class ObjectBody implements Body {
  readonly #options: ObjectBodyOptions;
  readonly #declared: DeclaredBody;
  readonly #algorithms: readonly DigestAlgorithm[];
  /** Set once the digests are delegated. */
  #hashSection: SectionHasher | undefined;
  #trailer: ReadonlyMap<string, string> | undefined;
  #computedAttributes: Pick<FileAttributes, "s3Tag" | "checksum"> | undefined;

  /** @throws {S3Error} if the headers that describe the body are invalid */
  constructor(options: ObjectBodyOptions) {
    this.#options = options;
    this.#declared = parseBodyHeaders(options);
    const { algorithm } = this.#declared;
    this.#algorithms = algorithm === undefined ? ["md5"] : ["md5", algorithm];
  }

  get sizeBytes(): number | undefined {
    return this.#declared.sizeBytes;
  }

  /**
   * The signed SHA-256 of the body. Undefined if the body is unsigned or signed in chunks. The consumer must verify it,
   * since the service then uses it as the digest of the blob.
   */
  get sha256(): Sha256 | undefined {
    return this.#declared.sha256;
  }

  /** The algorithm of the checksum that the client sent or requested, if any. */
  get algorithm(): ChecksumAlgorithm | undefined {
    return this.#declared.algorithm;
  }

  /** The ETag and checksum to store with the object. Available once the whole body has been read. */
  get computedAttributes(): Pick<FileAttributes, "s3Tag" | "checksum"> {
    if (this.#computedAttributes === undefined) throw new Error("the body was not read to its end");
    return this.#computedAttributes;
  }

  takeBuffered(): Uint8Array | undefined {
    const isPlain = this.#declared.framing === undefined && !claimsAwsChunked(this.#options);
    const bytes = isPlain ? this.#options.bytes.takeBuffered?.() : undefined;
    if (bytes === undefined) return undefined;
    const running = new RunningDigests(this.#algorithms);
    running.update(bytes);
    this.#verify(running.digests());
    return bytes;
  }

  gather(wantedBytes: () => number): void {
    this.#options.bytes.gather?.(wantedBytes);
  }

  delegateDigests(hashSection: SectionHasher): DelegatedDigests {
    this.#hashSection = (section, check) => hashSection(section, (sha256) => withServiceErrors(() => check(sha256)));
    return { algorithms: this.#algorithms, verify: (digests) => this.#verify(digests) };
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void, void> {
    try {
      if (this.#hashSection !== undefined) return yield* this.#decode();
      const running = new RunningDigests(this.#algorithms);
      let held: Uint8Array | undefined;
      for await (const chunk of this.#decode()) {
        running.update(chunk);
        if (held !== undefined) yield held;
        held = chunk;
      }
      this.#verify(running.digests());
      if (held !== undefined) yield held;
    } catch (cause) {
      throw cause instanceof S3Error ? cause.toServiceError() : cause;
    }
  }

  #decode(): AsyncIterable<Uint8Array> {
    const { signing, bytes } = this.#options;
    const { framing, sizeBytes: decodedBytes } = this.#declared;
    if (framing === undefined) return claimsAwsChunked(this.#options) ? this.#decodeIfFramed() : bytes;
    const { isSigned, hasTrailer } = framing;
    if (isSigned && signing === undefined) throw new Error("signed chunks without a key");
    const [onTrailer, hashSection] = [this.#onTrailer, this.#hashSection];
    return decodeChunks({
      bytes,
      signing: isSigned ? signing : undefined,
      hasTrailer,
      decodedBytes,
      onTrailer,
      hashSection,
    });
  }

  readonly #onTrailer = (fields: ReadonlyMap<string, string>): void => {
    this.#trailer = fields;
  };

  /**
   * Decides from the first line whether the body is framed. Some clients frame a body without declaring that in the
   * signature, and others label an unframed body `aws-chunked`.
   */
  async *#decodeIfFramed(): AsyncGenerator<Uint8Array, void, void> {
    const { bytes, isFramed } = await detectChunkFraming(this.#options.bytes);
    if (!isFramed) return yield* bytes;
    if (this.#declared.sha256 !== undefined)
      throw new S3Error("InvalidRequest", "x-amz-content-sha256 must be STREAMING-… for an aws-chunked body");
    const decodedBytes = this.#declared.sizeBytes;
    yield* decodeChunks({ bytes, signing: undefined, hasTrailer: true, decodedBytes, onTrailer: this.#onTrailer });
  }

  #verify(digests: Digests): void {
    this.#computedAttributes = withServiceErrors(() => this.#checkDigests(digests));
  }

  #checkDigests(digests: Digests) {
    const { md5, algorithm, checksum } = this.#declared;
    const s3Tag = digests.md5 ?? "";
    if (md5 !== undefined && md5 !== base64Of(s3Tag)) throw badDigest("Content-MD5");
    if (algorithm === undefined) return { s3Tag };
    const field = checksumHeader(algorithm);
    const value = base64Of(digests[algorithm] ?? "");
    const provided = checksum ?? this.#trailer?.get(field);
    if (provided === undefined && this.#expectsTrailer)
      throw new S3Error("InvalidRequest", `the trailer has no ${field}`);
    if (provided !== undefined && parseDigest(algorithm, provided) !== value) throw badDigest(field);
    return { s3Tag, checksum: { algorithm, value, of: "bytes" } as const };
  }

  get #expectsTrailer(): boolean {
    return this.#options.headers["x-amz-trailer"] !== undefined;
  }
}

function withServiceErrors<Result>(work: () => Result): Result {
  try {
    return work();
  } catch (cause) {
    throw cause instanceof S3Error ? cause.toServiceError() : cause;
  }
}

function base64Of(hex: string): string {
  return Buffer.from(hex, "hex").toString("base64");
}

/**
 * Returns the HTTP digests of the raw body, framing included. Omits `Content-MD5`, which covers only the decoded
 * object.
 */
export function extraDigests(headers: IncomingHttpHeaders): readonly DeclaredDigest[] {
  return declaredDigests({ ...headers, "content-md5": undefined });
}

export function badDigest(field: string): S3Error {
  return new S3Error("BadDigest", `The ${field} you specified did not match the calculated checksum.`);
}

/** Whether the headers declare `aws-chunked` framing, regardless of the payload hash. */
function claimsAwsChunked({ headers }: ObjectBodyOptions): boolean {
  const codings = headerValue(headers["content-encoding"]) ?? "";
  return /\baws-chunked\b/i.test(codings) || headers["x-amz-decoded-content-length"] !== undefined;
}

function parseBodyHeaders(options: ObjectBodyOptions): DeclaredBody {
  const { headers, payload } = options;
  const framing = framings.get(payload);
  if (framing === undefined && payload.startsWith("STREAMING-"))
    throw new S3Error("InvalidArgument", `x-amz-content-sha256 value ${payload} is not supported`);
  const isSigned = framing === undefined && payload !== unsignedPayload;
  const sha256 = isSigned ? parseSha256(payload) : undefined;
  if (isSigned && sha256 === undefined)
    throw new S3Error("InvalidArgument", `x-amz-content-sha256 must be ${unsignedPayload}, or the sha256 of the body`);
  const md5Text = headerValue(headers["content-md5"]);
  const mayBeFramed = framing !== undefined || claimsAwsChunked(options);
  const sizeHeader = mayBeFramed ? "x-amz-decoded-content-length" : "content-length";
  const size = headerValue(headers[sizeHeader]);
  if (size !== undefined && !/^\d{1,15}$/.test(size))
    throw new S3Error("InvalidArgument", `${sizeHeader} must be a non-negative integer`);
  const isSizeRequired = mayBeFramed ? framing !== undefined : headers["transfer-encoding"] === undefined;
  if (size === undefined && isSizeRequired)
    throw new S3Error("MissingContentLength", `You must provide the ${sizeHeader} HTTP header.`);
  const md5 = md5Text === undefined ? undefined : parseContentMd5(md5Text);
  const algorithm = declaredAlgorithm(headers);
  const text = algorithm && headerValue(headers[checksumHeader(algorithm)]);
  const checksum = algorithm === undefined || text === undefined ? undefined : parseDigest(algorithm, text);
  return { sizeBytes: size === undefined ? undefined : Number(size), md5, algorithm, checksum, sha256, framing };
}
