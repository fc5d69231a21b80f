import type { IncomingHttpHeaders } from "node:http";
import { type DigestAlgorithm, type Digests, RunningDigests } from "../../base/digests.ts";
import { parseSha256, type Sha256 } from "../../base/ids.ts";
import type { FileAttributes } from "../../catalog/attributes.ts";
import type { Body, DelegatedDigests } from "../../depot/file-requests.ts";
import { type StatedDigest, statedDigests } from "../headers/repr-digest.ts";
import { type ChecksumAlgorithm, checksumField, parseAlgorithm, parseContentMd5, parseDigest } from "./checksums.ts";
import { decodeChunks, lookForFrame } from "./chunked-body.ts";
import { S3Error } from "./errors.ts";
import { fieldText } from "./field-text.ts";
import { type SigningKey, unsignedPayload } from "./signature.ts";

/** What the header fields of an upload say of its bytes. */
interface Announced {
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
  readonly #announced: Announced;
  readonly #algorithms: readonly DigestAlgorithm[];
  #isDelegated = false;
  #trailer: ReadonlyMap<string, string> = new Map();
  #found: Pick<FileAttributes, "s3Tag" | "checksum"> | undefined;

  /** @throws {S3Error} what the header fields say cannot be. */
  constructor(options: ObjectBodyOptions) {
    this.#options = options;
    this.#announced = announcedBy(options);
    const { algorithm } = this.#announced;
    this.#algorithms = algorithm === undefined ? ["md5"] : ["md5", algorithm];
  }

  get sizeBytes(): number | undefined {
    return this.#announced.sizeBytes;
  }

  /**
   * What was signed of the bytes; undefined: nothing, or they are signed in chunks. Who reads them holds them against it, since the depot
   * computes the same for every file.
   */
  get sha256(): Sha256 | undefined {
    return this.#announced.sha256;
  }

  /** Of the checksum that comes with it, or is to be made; undefined: none. */
  get algorithm(): ChecksumAlgorithm | undefined {
    return this.#announced.algorithm;
  }

  /** What its object has of the bytes; known once all were read. */
  get found(): Pick<FileAttributes, "s3Tag" | "checksum"> {
    if (this.#found === undefined) throw new Error("the body was not read to its end");
    return this.#found;
  }

  takeArrived(): Uint8Array | undefined {
    const isPlain = this.#announced.framing === undefined && !isCalledFramed(this.#options);
    const bytes = isPlain ? this.#options.bytes.takeArrived?.() : undefined;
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
      for await (const piece of this.#unwrapped()) {
        running?.update(piece);
        if (held !== undefined) yield held;
        held = piece;
      }
      if (running !== undefined) this.#verify(running.digests());
      if (held !== undefined) yield held;
    } catch (cause) {
      throw cause instanceof S3Error ? cause.toDepot() : cause;
    }
  }

  #unwrapped(): AsyncIterable<Uint8Array> {
    const { signing, bytes } = this.#options;
    const { framing, sizeBytes: decodedBytes } = this.#announced;
    if (framing === undefined) return isCalledFramed(this.#options) ? this.#unwrappedIfFramed() : bytes;
    const { isSigned, hasTrailer } = framing;
    if (isSigned && signing === undefined) throw new Error("signed chunks without a key");
    const onTrailer = this.#onTrailer;
    return decodeChunks({ bytes, signing: isSigned ? signing : undefined, hasTrailer, decodedBytes, onTrailer });
  }

  readonly #onTrailer = (fields: ReadonlyMap<string, string>): void => {
    this.#trailer = fields;
  };

  /** Some programs frame a body and do not sign it so, others call one framed that is not: its first line shows it. */
  async *#unwrappedIfFramed(): AsyncGenerator<Uint8Array, void, void> {
    const { bytes, isFramed } = await lookForFrame(this.#options.bytes);
    if (!isFramed) return yield* bytes;
    if (this.#announced.sha256 !== undefined)
      throw new S3Error("InvalidRequest", "x-amz-content-sha256 of a body in aws-chunked must be STREAMING-…");
    const decodedBytes = this.#announced.sizeBytes;
    yield* decodeChunks({ bytes, signing: undefined, hasTrailer: true, decodedBytes, onTrailer: this.#onTrailer });
  }

  #verify(digests: Digests): void {
    try {
      this.#found = this.#verified(digests);
    } catch (cause) {
      throw cause instanceof S3Error ? cause.toDepot() : cause;
    }
  }

  #verified(digests: Digests) {
    const { md5, algorithm, checksum } = this.#announced;
    const s3Tag = digests.md5 ?? "";
    if (md5 !== undefined && md5 !== base64Of(s3Tag)) throw badDigest("Content-MD5");
    if (algorithm === undefined) return { s3Tag };
    const field = checksumField(algorithm);
    const value = base64Of(digests[algorithm] ?? "");
    const given = checksum ?? this.#trailer.get(field);
    if (given === undefined && this.#awaitsTrailer) throw new S3Error("InvalidRequest", `the trailer has no ${field}`);
    if (given !== undefined && parseDigest(algorithm, given) !== value) throw badDigest(field);
    return { s3Tag, checksum: { algorithm, value, of: "bytes" } as const };
  }

  get #awaitsTrailer(): boolean {
    return this.#options.headers["x-amz-trailer"] !== undefined;
  }
}

function base64Of(hex: string): string {
  return Buffer.from(hex, "hex").toString("base64");
}

/** What else a request states of its body, frames included; `Content-MD5` is of the object alone. */
export function digestsBeside(headers: IncomingHttpHeaders): readonly StatedDigest[] {
  return statedDigests({ ...headers, "content-md5": undefined });
}

export function badDigest(field: string): S3Error {
  return new S3Error("BadDigest", `The ${field} you specified did not match the calculated checksum.`);
}

/** Whether header fields call the body framed (`aws-chunked`), whatever its signature says. */
function isCalledFramed({ headers }: ObjectBodyOptions): boolean {
  const codings = fieldText(headers["content-encoding"]) ?? "";
  return /\baws-chunked\b/i.test(codings) || headers["x-amz-decoded-content-length"] !== undefined;
}

function announcedBy(options: ObjectBodyOptions): Announced {
  const { headers, payload } = options;
  const framing = framings.get(payload);
  if (framing === undefined && payload.startsWith("STREAMING-"))
    throw new S3Error("InvalidArgument", `x-amz-content-sha256 may not be ${payload}`);
  const isSigned = framing === undefined && payload !== unsignedPayload;
  const sha256 = isSigned ? parseSha256(payload) : undefined;
  if (isSigned && sha256 === undefined)
    throw new S3Error("InvalidArgument", `x-amz-content-sha256 must be ${unsignedPayload}, or the sha256 of the body`);
  const md5 = fieldText(headers["content-md5"]);
  const mayBeFramed = framing !== undefined || isCalledFramed(options);
  const sizeField = mayBeFramed ? "x-amz-decoded-content-length" : "content-length";
  const size = fieldText(headers[sizeField]);
  if (size !== undefined && !/^\d{1,15}$/.test(size)) throw new S3Error("InvalidArgument", `${sizeField} is no size`);
  const mustBeSaid = mayBeFramed ? framing !== undefined : headers["transfer-encoding"] === undefined;
  if (size === undefined && mustBeSaid)
    throw new S3Error("MissingContentLength", `You must provide the ${sizeField} HTTP header.`);
  return {
    sizeBytes: size === undefined ? undefined : Number(size),
    md5: md5 === undefined ? undefined : parseContentMd5(md5),
    ...checksumIn(headers),
    sha256,
    framing,
  };
}

const checksumName = /^x-amz-checksum-(?!(?:algorithm|mode|type)$)(.*)$/;

/**
 * One checksum may come in a field of its own, behind the bytes, or as no more than the wish that the node makes it.
 * @throws {S3Error} `InvalidRequest`: there are several, or one that is not made here and so would not be checked.
 */
function checksumIn(headers: ObjectBodyOptions["headers"]): Pick<Announced, "checksum" | "algorithm"> {
  const algorithm = statedAlgorithm(headers);
  if (algorithm !== undefined)
    return { algorithm, checksum: parseDigest(algorithm, fieldText(headers[checksumField(algorithm)]) ?? "") };
  const trailer = fieldText(headers["x-amz-trailer"])
    ?.toLowerCase()
    .split(",")
    .map((name) => name.trim().replace("x-amz-checksum-", ""));
  const wanted =
    trailer?.[0] ??
    fieldText(headers["x-amz-checksum-algorithm"]) ??
    fieldText(headers["x-amz-sdk-checksum-algorithm"]);
  return { algorithm: wanted === undefined ? undefined : parseAlgorithm(wanted), checksum: undefined };
}

/** That of the checksum in a header field of its own. @throws {S3Error} `InvalidRequest`, as above */
export function statedAlgorithm(headers: ObjectBodyOptions["headers"]): ChecksumAlgorithm | undefined {
  const [named, ...more] = Object.keys(headers).flatMap((name) => checksumName.exec(name)?.[1] ?? []);
  if (more.length > 0) throw new S3Error("InvalidRequest", "Expecting a single x-amz-checksum- header.");
  return named === undefined ? undefined : parseAlgorithm(named);
}
