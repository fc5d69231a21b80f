import { sha256Keyword } from "../../../../client/tar/digests.ts";
import { isFolder } from "../../../../client/tar/format.ts";
import { unlessAborted } from "../../../base/aborting.ts";
import { DepositoError, hasCode } from "../../../base/errors.ts";
import { modifiedAtOf } from "../../../catalog/file-changes.ts";
import type { FileName } from "../../../catalog/names.ts";
import type { Grant } from "../../../depot/grant.ts";
import type { Retrieval } from "../../../depot/types.ts";
import type { ApiOptions } from "../../context.ts";
import type { Exchange } from "../../exchange.ts";
import type { HttpMetrics } from "../../http-metrics.ts";
import { beginReply, disconnectIdle, securityHeaders } from "../../reply.ts";
import type { ArchivedFacts, ArchiveWriter } from "./archive-writer.ts";
import { entryName } from "./entry-names.ts";

/** Files up to this size are read before their turn, so many at a time. */
const smallBytes = 64 * 1024;
const mostAhead = 32;
/** What may be in memory of one archive. */
export const sentArchiveBytes = 2 * mostAhead * smallBytes;
/** What is sent at once. */
const pieceBytes = 64 * 1024;
const usualMode = "0644";

export interface ArchiveAnswer {
  readonly names: AsyncIterable<FileName>;
  /** What their names have before them in the archive is left out. */
  readonly cut: number;
  readonly writer: ArchiveWriter;
  readonly headers: Readonly<Record<string, string>>;
  /** Whether its reader looks for each file: digests are in it, and what cannot be read is left out. */
  readonly isChecked: boolean;
}

/** A file, with its bytes where they are few. */
interface ReadFile {
  readonly retrieval: Retrieval;
  readonly whole: Uint8Array | undefined;
}

/**
 * Sends files as one archive. What fails before the first byte is answered as a problem; later the archive ends with what no
 * program takes for its end, and the connection breaks.
 */
export class ArchiveSender {
  readonly #options: ApiOptions;
  readonly #exchange: Exchange;
  readonly #grant: Grant;
  readonly #answer: ArchiveAnswer;
  readonly #gone = new AbortController();
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #sentBytes = 0;

  constructor(options: ApiOptions, exchange: Exchange, grant: Grant, answer: ArchiveAnswer) {
    this.#options = options;
    this.#exchange = exchange;
    this.#grant = grant;
    this.#answer = answer;
  }

  /** @throws {DepositoError} why nothing was sent */
  async send(metrics: HttpMetrics): Promise<void> {
    const { response } = this.#exchange;
    const leave = () => this.#gone.abort();
    response.once("close", leave);
    const endWatch = response.locals.access?.watch();
    try {
      for await (const file of this.#files()) await this.#sendFile(file);
      for (const piece of this.#answer.writer.finish()) await this.#push(piece);
      await this.#flush();
      response.end();
    } catch (error) {
      if (this.#gone.signal.aborted) return;
      if (response.headersSent) response.write(notTheEnd);
      throw error;
    } finally {
      endWatch?.();
      response.off("close", leave);
      metrics.fileBytes("out", this.#sentBytes);
    }
  }

  /** In their order; small ones are read while those before them are sent. */
  async *#files(): AsyncGenerator<ReadFile, void, undefined> {
    const ahead: Promise<ReadFile | undefined>[] = [];
    for await (const name of this.#answer.names) {
      const reading = this.#read(name);
      reading.catch(() => undefined); // its turn comes
      ahead.push(reading);
      if (ahead.length < mostAhead) continue;
      const file = await ahead.shift();
      if (file !== undefined) yield file;
    }
    for (const reading of ahead) {
      const file = await reading;
      if (file !== undefined) yield file;
    }
  }

  async #read(name: FileName): Promise<ReadFile | undefined> {
    for (let attempt = 0; ; attempt++) {
      try {
        const retrieval = await this.#options.depot.retrieve(this.#grant, name);
        const { sizeBytes } = retrieval.record.blob;
        return { retrieval, whole: sizeBytes <= smallBytes ? await this.#wholeOf(retrieval, sizeBytes) : undefined };
      } catch (error) {
        if (hasCode(error, "file-not-found")) return undefined; // removed since its name was read
        // It may have been replaced since its record was read.
        if (hasCode(error, "not-enough-nodes") && attempt === 0) continue;
        if (this.#answer.isChecked && error instanceof DepositoError) return undefined;
        throw withName(error, name);
      }
    }
  }

  async #wholeOf(retrieval: Retrieval, sizeBytes: number): Promise<Uint8Array> {
    const range = { start: 0, end: sizeBytes };
    const atHand = sizeBytes === 0 ? new Uint8Array() : retrieval.atHand(range);
    if (atHand !== undefined) return atHand;
    const whole = Buffer.allocUnsafe(sizeBytes);
    let at = 0;
    for await (const chunk of retrieval.read(range, this.#gone.signal)) {
      whole.set(chunk, at); // the next one may use the same memory
      at += chunk.length;
    }
    return whole;
  }

  async #sendFile({ retrieval, whole }: ReadFile): Promise<void> {
    const { writer } = this.#answer;
    const facts = this.#factsOf(retrieval);
    await this.#push(writer.begin(facts, whole));
    if (whole === undefined) {
      const range = { start: 0, end: facts.sizeBytes };
      for await (const chunk of retrieval.read(range, this.#gone.signal)) {
        await this.#exchange.pace.next();
        for (const piece of writer.pass(chunk)) await this.#push(piece);
        await this.#flush(); // the next chunk may use the same memory
      }
    } else for (const piece of writer.pass(whole)) await this.#push(piece);
    await this.#push(writer.end());
  }

  #factsOf({ record }: Retrieval): ArchivedFacts {
    const { name, blob, attributes = {} } = record;
    const { sourceModifiedAt: own, sourceMode = usualMode } = attributes;
    // Of a time of this cluster the fraction is of no use, and would need a record of its own.
    const modifiedMs = own === undefined ? Math.floor(modifiedAtOf(record) / 1000) * 1000 : Date.parse(own);
    const { cut, isChecked } = this.#answer;
    const { sizeBytes } = blob;
    return {
      name: isChecked ? name.slice(cut) : entryName(name.slice(cut), sizeBytes),
      sizeBytes,
      modifiedMs,
      mode: modeOf(sourceMode, isFolder({ name, sizeBytes })),
      records: new Map(isChecked ? [[sha256Keyword, blob.sha256]] : []),
    };
  }

  async #push(bytes: Uint8Array): Promise<void> {
    if (bytes.length === 0) return;
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
    if (this.#waitingBytes >= pieceBytes) await this.#flush();
  }

  /** Resolves when the system has taken all. */
  async #flush(): Promise<void> {
    const { response } = this.#exchange;
    const bytes = Buffer.concat(this.#waiting);
    this.#waiting = [];
    this.#waitingBytes = 0;
    this.#gone.signal.throwIfAborted();
    if (!response.headersSent) {
      const own = { "Cache-Control": "no-store", "X-Accel-Buffering": "no", ...this.#answer.headers };
      beginReply(response, 200, { ...securityHeaders, ...own });
    }
    if (bytes.length === 0) return;
    this.#sentBytes += bytes.length;
    const end = disconnectIdle(response, this.#options.limits.downloadIdleMs);
    try {
      await unlessAborted(this.#gone.signal, new Promise<void>((resolve) => response.write(bytes, () => resolve())));
    } finally {
      end();
    }
  }
}

/** Where an answer without a length ends, programs of HTTP/1.0 see its end. No tar header has this checksum, and no zip file this end. */
const notTheEnd = Buffer.alloc(512, "This archive is not complete. ");

/**
 * Permissions only: any key that adds files can set `sourceMode`, and root would unpack a setuid bit as root's.
 * A folder can be entered by everyone who may read it, and filled by its owner.
 */
function modeOf(sourceMode: string, isOfFolder: boolean): number {
  const mode = Number.parseInt(sourceMode, 8) & 0o777;
  return isOfFolder ? mode | 0o700 | ((mode & 0o044) >> 2) : mode;
}

function withName(error: unknown, name: FileName): unknown {
  if (!(error instanceof DepositoError)) return error;
  return new DepositoError(error.code, `${name}: ${error.message}`, { cause: error });
}
