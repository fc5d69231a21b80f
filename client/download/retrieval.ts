import { metadataHeaderNames } from "../base/file-metadata.ts";
import { encodeName } from "../base/names.ts";
import { hexOf, newSha256, parseDigestHeader } from "../base/sha256.ts";
import type { Connection } from "../connection/connection.ts";
import type { OpenResponse } from "../connection/response-checks.ts";
import { DigestMismatch } from "../errors.ts";
import type { Progress } from "../upload/upload-source.ts";
import { ResumableReader } from "./resumable-reader.ts";

/** A part of a file, in bytes from 0. */
export interface ByteRange {
  readonly start: number;
  /** Exclusive; the end of the file if left out. */
  readonly end?: number | undefined;
}

export interface GetOptions {
  readonly range?: ByteRange | undefined;
  /** As the file was: the `version` of a deposit, or of its history. */
  readonly version?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: Progress) => void) | undefined;
}

/** @internal */
export function filePath(name: string, { version }: Pick<GetOptions, "version"> = {}): string {
  return `/v1/files/${encodeName(name)}${version === undefined ? "" : `?version=${version}`}`;
}

/** A retrieved file: its facts, and its bytes, which must be read once or cancelled. */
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
  /** The modification time and the permissions that the file had where it was deposited from; undefined: that was not said. */
  readonly sourceModifiedAt: string | undefined;
  readonly sourceMode: string | undefined;
  /** The part that `stream` has. */
  readonly range: { readonly start: number; readonly end: number };
  /**
   * The bytes, requested only as fast as they are read. When a node dies, another one continues at the same offset, or
   * the stream fails with `precondition-failed` if the file was replaced meanwhile. The stream of a whole file fails at
   * its end with {@link DigestMismatch} if the bytes are not those that were deposited.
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
    this.etag = `"${this.sha256}"`; // a proxy that compresses makes the field's own a weak one, which no change may name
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

  /** All of them, verified. */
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

  /** All of them as text in UTF-8, verified. */
  async text(): Promise<string> {
    return new TextDecoder().decode(await this.bytes());
  }

  #open(bytes: ResumableReader, { onProgress }: GetOptions): ReadableStream<Uint8Array<ArrayBuffer>> {
    const { name, sha256: expected, size, range } = this;
    const total = range.end - range.start;
    const sha256 = total === size ? newSha256() : undefined; // of a part it is not known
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
      if (actual !== expected) throw new DigestMismatch(`${name} was damaged on its way here`, { expected, actual });
      controller.close();
    };
    return new ReadableStream({ pull, cancel: () => bytes.cancel() }, { highWaterMark: 0 });
  }
}
