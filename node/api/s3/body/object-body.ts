import type { IncomingHttpHeaders } from "node:http";
import { type DigestAlgorithm, type Digests, RunningDigests } from "../../../base/hash/digests.ts";
import { parseSha256, type Sha256 } from "../../../base/ids.ts";
import type { FileAttributes } from "../../../catalog/model/types.ts";
import type { Body, DelegatedDigests } from "../../../service/request/file-requests.ts";
import { type DeclaredDigest, declaredDigests } from "../../headers/repr-digest.ts";
import { type SigningKey, unsignedPayload } from "../auth/signature-v4.ts";
import { S3Error } from "../errors.ts";
import { headerValue } from "../request/header-value.ts";
import { type ChecksumAlgorithm, checksumHeader, parseAlgorithm, parseContentMd5, parseDigest } from "./checksums.ts";
import { decodeChunks, detectChunkFraming } from "./chunked-body.ts";

/** What the header fields of an upload say of its bytes. */
interface DeclaredBody {
  /** The size without the chunks around it; undefined: it was not said. */
  readonly sizeBytes: number | undefined;
  readonly md5: string | undefined;
  /** Undefined with `algorithm` given: it follows behind the bytes, or is to be made here. */
  readonly checksum: string | undefined;
  readonly algorithm: ChecksumAlgorithm | undefined;
  readonly sha256: Sha256 | undefined;
  /** Undefined: the body is the bytes. */
  readonly framing: Framing | undefined;
}

export interface ObjectBodyOptions {
  readonly headers: NodeJS.Dict<string | string[]>;
  /** What the signature says of the body. */
  readonly payload: string;
  /** Undefined where nothing of the body itself is signed. */
  readonly signing: SigningKey | undefined;
  readonly bytes: Body;
}

/** S3's own chunks around the bytes (`aws-chunked`). */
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
 * The bytes of an upload, out of whatever wrapping the client chose. The last of them is handed on only when every signature, length and
 * checksum but `sha256` was found right: what reads to the end may go by that, unless it has taken over the digests.
 */
export class ObjectBody implements Body {
  readonly #options: ObjectBodyOptions;
  readonly #declared: DeclaredBody;
  readonly #algorithms: readonly DigestAlgorithm[];
  #isDelegated = false;
  #trailer: ReadonlyMap<string, string> = new Map();
  #computedAttributes: Pick<FileAttributes, "s3Tag" | "checksum"> | undefined;

  /** @throws {S3Error} what the header fields say cannot be. */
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
   * What was signed of the bytes; undefined: nothing, or they are signed in chunks. Who reads them holds them against it, since the depot
   * computes the same for every file.
   */
  get sha256(): Sha256 | undefined {
    return this.#declared.sha256;
  }

  /** Of the checksum that comes with it, or is to be made; undefined: none. */
  get algorithm(): ChecksumAlgorithm | undefined {
    return this.#declared.algorithm;
  }

  /** What its object has of the bytes; known once all were read. */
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

  delegateDigests(): DelegatedDigests {
    this.#isDelegated = true;
    return { algorithms: this.#algorithms, verify: (digests) => this.#verify(digests) };
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void, void> {
    const running = this.#isDelegated ? undefined : new RunningDigests(this.#algorithms);
    try {
      let held: Uint8Array | undefined;
      for await (const chunk of this.#decode()) {
        running?.update(chunk);
        if (held !== undefined) yield held;
        held = chunk;
      }
      if (running !== undefined) this.#verify(running.digests());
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
    const onTrailer = this.#onTrailer;
    return decodeChunks({ bytes, signing: isSigned ? signing : undefined, hasTrailer, decodedBytes, onTrailer });
  }

  readonly #onTrailer = (fields: ReadonlyMap<string, string>): void => {
    this.#trailer = fields;
  };

  /** Some programs frame a body and do not sign it so, others call one framed that is not: its first line shows it. */
  async *#decodeIfFramed(): AsyncGenerator<Uint8Array, void, void> {
    const { bytes, isFramed } = await detectChunkFraming(this.#options.bytes);
    if (!isFramed) return yield* bytes;
    if (this.#declared.sha256 !== undefined)
      throw new S3Error("InvalidRequest", "x-amz-content-sha256 of a body in aws-chunked must be STREAMING-…");
    const decodedBytes = this.#declared.sizeBytes;
    yield* decodeChunks({ bytes, signing: undefined, hasTrailer: true, decodedBytes, onTrailer: this.#onTrailer });
  }

  #verify(digests: Digests): void {
    try {
      this.#computedAttributes = this.#checkDigests(digests);
    } catch (cause) {
      throw cause instanceof S3Error ? cause.toServiceError() : cause;
    }
  }

  #checkDigests(digests: Digests) {
    const { md5, algorithm, checksum } = this.#declared;
    const s3Tag = digests.md5 ?? "";
    if (md5 !== undefined && md5 !== base64Of(s3Tag)) throw badDigest("Content-MD5");
    if (algorithm === undefined) return { s3Tag };
    const field = checksumHeader(algorithm);
    const value = base64Of(digests[algorithm] ?? "");
    const provided = checksum ?? this.#trailer.get(field);
    if (provided === undefined && this.#expectsTrailer)
      throw new S3Error("InvalidRequest", `the trailer has no ${field}`);
    if (provided !== undefined && parseDigest(algorithm, provided) !== value) throw badDigest(field);
    return { s3Tag, checksum: { algorithm, value, of: "bytes" } as const };
  }

  get #expectsTrailer(): boolean {
    return this.#options.headers["x-amz-trailer"] !== undefined;
  }
}

function base64Of(hex: string): string {
  return Buffer.from(hex, "hex").toString("base64");
}

/** What else a request states of its body, frames included; `Content-MD5` is of the object alone. */
export function extraDigests(headers: IncomingHttpHeaders): readonly DeclaredDigest[] {
  return declaredDigests({ ...headers, "content-md5": undefined });
}

export function badDigest(field: string): S3Error {
  return new S3Error("BadDigest", `The ${field} you specified did not match the calculated checksum.`);
}

/** Whether header fields call the body framed (`aws-chunked`), whatever its signature says. */
function claimsAwsChunked({ headers }: ObjectBodyOptions): boolean {
  const codings = headerValue(headers["content-encoding"]) ?? "";
  return /\baws-chunked\b/i.test(codings) || headers["x-amz-decoded-content-length"] !== undefined;
}

function parseBodyHeaders(options: ObjectBodyOptions): DeclaredBody {
  const { headers, payload } = options;
  const framing = framings.get(payload);
  if (framing === undefined && payload.startsWith("STREAMING-"))
    throw new S3Error("InvalidArgument", `x-amz-content-sha256 may not be ${payload}`);
  const isSigned = framing === undefined && payload !== unsignedPayload;
  const sha256 = isSigned ? parseSha256(payload) : undefined;
  if (isSigned && sha256 === undefined)
    throw new S3Error("InvalidArgument", `x-amz-content-sha256 must be ${unsignedPayload}, or the sha256 of the body`);
  const md5 = headerValue(headers["content-md5"]);
  const mayBeFramed = framing !== undefined || claimsAwsChunked(options);
  const sizeHeader = mayBeFramed ? "x-amz-decoded-content-length" : "content-length";
  const size = headerValue(headers[sizeHeader]);
  if (size !== undefined && !/^\d{1,15}$/.test(size)) throw new S3Error("InvalidArgument", `${sizeHeader} is no size`);
  const isSizeRequired = mayBeFramed ? framing !== undefined : headers["transfer-encoding"] === undefined;
  if (size === undefined && isSizeRequired)
    throw new S3Error("MissingContentLength", `You must provide the ${sizeHeader} HTTP header.`);
  return {
    sizeBytes: size === undefined ? undefined : Number(size),
    md5: md5 === undefined ? undefined : parseContentMd5(md5),
    ...parseChecksumHeaders(headers),
    sha256,
    framing,
  };
}

const checksumHeaderPattern = /^x-amz-checksum-(?!(?:algorithm|mode|type)$)(.*)$/;

/**
 * One checksum may come in a field of its own, behind the bytes, or as no more than the wish that the node makes it.
 * @throws {S3Error} `InvalidRequest`: there are several, or one that is not made here and so would not be checked.
 */
function parseChecksumHeaders(headers: ObjectBodyOptions["headers"]): Pick<DeclaredBody, "checksum" | "algorithm"> {
  const algorithm = declaredAlgorithm(headers);
  if (algorithm !== undefined)
    return { algorithm, checksum: parseDigest(algorithm, headerValue(headers[checksumHeader(algorithm)]) ?? "") };
  const trailer = headerValue(headers["x-amz-trailer"])
    ?.toLowerCase()
    .split(",")
    .map((name) => name.trim().replace("x-amz-checksum-", ""));
  const wanted =
    trailer?.[0] ??
    headerValue(headers["x-amz-checksum-algorithm"]) ??
    headerValue(headers["x-amz-sdk-checksum-algorithm"]);
  return { algorithm: wanted === undefined ? undefined : parseAlgorithm(wanted), checksum: undefined };
}

/** That of the checksum in a header field of its own. @throws {S3Error} `InvalidRequest`, as above */
export function declaredAlgorithm(headers: ObjectBodyOptions["headers"]): ChecksumAlgorithm | undefined {
  const [named, ...more] = Object.keys(headers).flatMap((name) => checksumHeaderPattern.exec(name)?.[1] ?? []);
  if (more.length > 0) throw new S3Error("InvalidRequest", "Expecting a single x-amz-checksum- header.");
  return named === undefined ? undefined : parseAlgorithm(named);
}
