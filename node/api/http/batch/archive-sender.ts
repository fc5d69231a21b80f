/** Streams many stored files to a client as one tar or zip archive, reading small files ahead. */

import { archiveEntryOf } from "../../../../client/archive/entry.ts";
import { sha256Keyword } from "../../../../client/tar/digests.ts";
import { DepositoError, hasCode } from "../../../base/errors.ts";
import { unlessAborted } from "../../../base/flow/abort.ts";
import type { FileName } from "../../../catalog/model/names.ts";
import { modifiedAtOf } from "../../../catalog/model/record-updates.ts";
import { sizeOf } from "../../../catalog/model/seal.ts";
import { shownSha256 } from "../../../encryption/digests.ts";
import type { Grant } from "../../../service/request/grant.ts";
import type { Retrieval } from "../../../service/types.ts";
import type { Exchange } from "../../exchange.ts";
import { disconnectIdle, securityHeaders, startResponse } from "../../response.ts";
import type { RouteOptions } from "../route.ts";
import type { ArchiveEntryInfo, ArchiveWriter } from "./archive-writer.ts";

/** Files up to this size are read ahead, `ArchiveResponse.readAhead` at a time. */
const maxSmallFileBytes = 64 * 1024;
/** The maximum memory that an archive download uses for each file that it reads ahead. */
export const readAheadBytes = 2 * maxSmallFileBytes;
/** Output is buffered until it reaches this size. */
const flushBytes = 64 * 1024;

export interface ArchiveResponse {
  readonly names: Iterable<FileName> | AsyncIterable<FileName>;
  /** The number of leading characters to strip from each name in the archive. */
  readonly prefixLength: number;
  readonly readAhead: number;
  readonly writer: ArchiveWriter;
  readonly headers: Readonly<Record<string, string>>;
  /** Whether the client verifies each file itself. If so, the archive includes digests and omits unreadable files. */
  readonly isChecked: boolean;
}

/** A file to send, with its content if it is small. */
interface PrefetchedFile {
  readonly retrieval: Retrieval;
  readonly content: Uint8Array | undefined;
  /** How long it took to fetch the record and the content. */
  readonly readMs: number;
}

/**
 * A failure before the first byte gets a problem document. After a later failure, the sender writes `truncationMarker`
 * and the connection is reset, so that no program mistakes the archive for complete.
 */
export class ArchiveSender {
  readonly #options: RouteOptions;
  readonly #exchange: Exchange;
  readonly #grant: Grant;
  readonly #archive: ArchiveResponse;
  readonly #disconnect = new AbortController();
  #buffered: Uint8Array[] = [];
  #bufferedBytes = 0;
  #sentBytes = 0;

  constructor(options: RouteOptions, exchange: Exchange, grant: Grant, archive: ArchiveResponse) {
    this.#options = options;
    this.#exchange = exchange;
    this.#grant = grant;
    this.#archive = archive;
  }

  /** @throws {DepositoError} if a file cannot be read */
  async send(): Promise<void> {
    const { response } = this.#exchange;
    const onClose = () => this.#disconnect.abort();
    response.once("close", onClose);
    const stopWatch = response.locals.access?.watch();
    try {
      for await (const file of this.#files()) await this.#sendFile(file);
      for (const piece of this.#archive.writer.finish()) await this.#push(piece);
      await this.#flush();
      response.end();
    } catch (error) {
      if (this.#disconnect.signal.aborted) return;
      if (response.headersSent) response.write(truncationMarker);
      throw error;
    } finally {
      stopWatch?.();
      response.off("close", onClose);
      this.#options.httpMetrics.countFileBytes("out", this.#sentBytes);
    }
  }

  /** Yields the files in order. Small files are read while earlier ones are being sent. */
  async *#files(): AsyncGenerator<PrefetchedFile, void, undefined> {
    const readAhead: Promise<PrefetchedFile | undefined>[] = [];
    for await (const name of this.#archive.names) {
      const reading = this.#read(name);
      reading.catch(() => undefined); // the error surfaces when the promise is awaited below
      readAhead.push(reading);
      if (readAhead.length < this.#archive.readAhead) continue;
      const file = await readAhead.shift();
      if (file !== undefined) yield file;
    }
    for (const reading of readAhead) {
      const file = await reading;
      if (file !== undefined) yield file;
    }
  }

  async #read(name: FileName): Promise<PrefetchedFile | undefined> {
    const { service, clock } = this.#options;
    if (this.#grant.pacer) await this.#grant.pacer.next();
    const startMs = clock.monotonicMs();
    for (let attempt = 0; ; attempt++) {
      try {
        const retrieval = (await service.retrieve(this.#grant, name)).withKey(undefined);
        const sizeBytes = sizeOf(retrieval.record);
        const content = sizeBytes <= maxSmallFileBytes ? await this.#readAll(retrieval, sizeBytes) : undefined;
        return { retrieval, content, readMs: clock.monotonicMs() - startMs };
      } catch (error) {
        if (hasCode(error, "file-not-found")) return undefined; // deleted since it was listed
        // The file may have been replaced since its record was read.
        if (hasCode(error, "not-enough-nodes") && attempt === 0) continue;
        if (this.#archive.isChecked && error instanceof DepositoError) return undefined;
        throw withName(error, name);
      }
    }
  }

  async #readAll(retrieval: Retrieval, sizeBytes: number): Promise<Uint8Array> {
    const range = { start: 0, end: sizeBytes };
    const cached = sizeBytes === 0 ? new Uint8Array() : retrieval.readCached(range);
    if (cached !== undefined) return cached;
    const content = Buffer.allocUnsafe(sizeBytes);
    let offset = 0;
    for await (const chunk of retrieval.read(range, this.#disconnect.signal)) {
      content.set(chunk, offset); // the next chunk may reuse this buffer
      offset += chunk.length;
    }
    return content;
  }

  async #sendFile({ retrieval, content, readMs }: PrefetchedFile): Promise<void> {
    this.#options.latencies.recordRetrieval(readMs);
    const { writer } = this.#archive;
    const info = this.#entryInfoOf(retrieval);
    await this.#push(writer.startEntry(info, content));
    if (content === undefined) {
      const range = { start: 0, end: info.sizeBytes };
      for await (const chunk of retrieval.read(range, this.#disconnect.signal)) {
        await this.#exchange.throttle.next();
        for (const piece of writer.encodeChunk(chunk)) await this.#push(piece);
        await this.#flush(); // the next chunk may reuse this buffer
      }
    } else for (const piece of writer.encodeChunk(content)) await this.#push(piece);
    await this.#push(writer.endEntry());
  }

  #entryInfoOf({ record }: Retrieval): ArchiveEntryInfo {
    const { prefixLength, isChecked } = this.#archive;
    const { blob, attributes: { sourceModifiedAt, sourceMode } = {} } = record;
    const [name, sizeBytes] = [record.name.slice(prefixLength), sizeOf(record)];
    return {
      ...archiveEntryOf({ name, sizeBytes, storedMs: modifiedAtOf(record), sourceModifiedAt, sourceMode }),
      ...(isChecked && { name }),
      records: new Map(isChecked ? [[sha256Keyword, shownSha256(this.#options.service.clusterKeys, blob)]] : []),
    };
  }

  async #push(bytes: Uint8Array): Promise<void> {
    if (bytes.length === 0) return;
    this.#buffered.push(bytes);
    this.#bufferedBytes += bytes.length;
    if (this.#bufferedBytes >= flushBytes) await this.#flush();
  }

  /** Resolves when the kernel has accepted all buffered bytes. */
  async #flush(): Promise<void> {
    const { response } = this.#exchange;
    const bytes = Buffer.concat(this.#buffered);
    this.#buffered = [];
    this.#bufferedBytes = 0;
    this.#disconnect.signal.throwIfAborted();
    if (!response.headersSent) {
      const headers = { "Cache-Control": "no-store", "X-Accel-Buffering": "no", ...this.#archive.headers };
      startResponse(response, 200, { ...securityHeaders, ...headers });
    }
    if (bytes.length === 0) return;
    this.#sentBytes += bytes.length;
    const cancelTimeout = disconnectIdle(response, this.#options.limits.downloadIdleMs);
    try {
      await unlessAborted(
        this.#disconnect.signal,
        new Promise<void>((resolve) => response.write(bytes, () => resolve())),
      );
    } finally {
      cancelTimeout();
    }
  }
}

/**
 * Written after a failure, because HTTP/1.0 clients treat a closed connection as the normal end of a response without a
 * length. It is neither a valid tar header nor a valid end of a zip file.
 */
const truncationMarker = Buffer.alloc(512, "This archive is not complete. ");

function withName(error: unknown, name: FileName): unknown {
  if (!(error instanceof DepositoError)) return error;
  return new DepositoError(error.code, `${name}: ${error.message}`, { cause: error });
}
