/**
 * `Retrieval`, the result of `DepositoClient.get`: a file's metadata, taken from the response headers, and a stream of
 * its content that verifies the sha256.
 */

import { metadataHeaderNames } from "../base/file-metadata.ts";
import { encodeName } from "../base/names.ts";
import { hexOf, newSha256, parseDigestHeader } from "../base/sha256.ts";
import type { Connection } from "../connection/connection.ts";
import type { OpenResponse } from "../connection/response-checks.ts";
import { DigestMismatch } from "../errors.ts";
import type { Progress } from "../upload/upload-source.ts";
import { ResumableReader } from "./resumable-reader.ts";

/** A byte range of a file. Offsets start at 0. */
export interface ByteRange {
  readonly start: number;
  /** Exclusive. Default: the end of the file. */
  readonly end?: number | undefined;
}

export interface GetOptions {
  readonly range?: ByteRange | undefined;
  /** Retrieve this version instead of the current one: the `version` of a deposit result or of a history entry. */
  readonly version?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: Progress) => void) | undefined;
}

/** @internal */
export function filePath(name: string, { version }: Pick<GetOptions, "version"> = {}): string {
  return `/v1/files/${encodeName(name)}${version === undefined ? "" : `?version=${version}`}`;
}

/** A file that is being retrieved. The caller must read its content once, or cancel `stream`. */
export class Retrieval {
  readonly name: string;
  /** The size of the whole file in bytes. */
  readonly size: number;
  readonly sha256: string;
  readonly etag: string;
  readonly contentType: string;
  readonly version: number;
  /** The wanted replica count. */
  readonly replicas: number;
  readonly lastModified: Date;
  /** The modification time and permissions of the original file, if they were given with the deposit. */
  readonly sourceModifiedAt: string | undefined;
  readonly sourceMode: string | undefined;
  /** The byte range that `stream` covers. */
  readonly range: { readonly start: number; readonly end: number };
  /**
   * The content, fetched only as fast as it is read. If a node dies, the download resumes at the same offset on another
   * node; it fails with `precondition-failed` if the file was replaced in the meantime. The stream of a whole file
   * fails at its end with {@link DigestMismatch} if the bytes differ from those that were deposited.
   */
  readonly stream: ReadableStream<Uint8Array<ArrayBuffer>>;

  /** @internal */
  constructor(connection: Connection, name: string, first: OpenResponse, options: GetOptions) {
    const field = (key: string) => first.response.headers.get(key) ?? "";
    const [, start, last, size] = /^bytes (\d+)-(\d+)\/(\d+)$/.exec(field("content-range")) ?? [];
    this.name = name;
    this.size = Number(size ?? field("content-length"));
    this.range = { start: Number(start ?? 0), end: last === undefined ? this.size : Number(last) + 1 };
    this.sha256 = parseDigestHeader(field("repr-digest")) ?? "";
    this.etag = `"${this.sha256}"`; // a compressing proxy makes the ETag header weak, and so unusable in If-Match
    this.contentType = field("content-type");
    this.version = Number(field("deposito-version"));
    this.replicas = Number(field("deposito-replicas"));
    this.lastModified = new Date(field("last-modified"));
    this.sourceModifiedAt = first.response.headers.get(metadataHeaderNames.sourceModifiedAt.toLowerCase()) ?? undefined;
    this.sourceMode = first.response.headers.get(metadataHeaderNames.sourceMode.toLowerCase()) ?? undefined;
    const path = filePath(name, options);
    const { etag, range } = this;
    this.stream = this.#open(
      new ResumableReader({ connection, path, etag, first, ...range, signal: options.signal }),
      options,
    );
  }

  /** Reads the whole stream into memory. A whole file is verified against its sha256. */
  async bytes(): Promise<Uint8Array<ArrayBuffer>> {
    const { start, end } = this.range;
    const all = new Uint8Array(end - start);
    const reader = this.stream.getReader();
    let offset = 0;
    for (;;) {
      const { value } = await reader.read();
      if (value === undefined) return all;
      all.set(value, offset);
      offset += value.byteLength;
    }
  }

  /** Like `bytes`, but decodes the content as UTF-8. */
  async text(): Promise<string> {
    return new TextDecoder().decode(await this.bytes());
  }

  #open(bytes: ResumableReader, { onProgress }: GetOptions): ReadableStream<Uint8Array<ArrayBuffer>> {
    const { name, sha256: expected, size, range } = this;
    const total = range.end - range.start;
    const sha256 = total === size ? newSha256() : undefined; // the digest of a partial range is unknown
    let count = 0;
    const pull = async (controller: ReadableStreamDefaultController<Uint8Array<ArrayBuffer>>): Promise<void> => {
      const chunk = await bytes.next();
      if (chunk !== undefined) {
        sha256?.update(chunk);
        controller.enqueue(chunk);
        count += chunk.byteLength;
        onProgress?.({ bytes: count, total });
        return;
      }
      const actual = sha256 === undefined ? expected : hexOf(sha256.digest());
      if (actual !== expected)
        throw new DigestMismatch(`${name} was corrupted during the download`, { expected, actual });
      controller.close();
    };
    return new ReadableStream({ pull, cancel: () => bytes.cancel() }, { highWaterMark: 0 });
  }
}
