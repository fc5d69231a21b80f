/**
 * Deposits the files of an uploaded tar archive as it streams in (`POST /v1/archive`). Small files are deposited in
 * batches, and larger files one by one.
 */

import { TarError } from "../../../../client/tar/format.ts";
import { type TarEntry, TarReader } from "../../../../client/tar/read.ts";
import { DepositoError, type ErrorCode } from "../../../base/errors.ts";
import { contextForFile } from "../../../service/batch/items.ts";
import type { BatchContext, ItemResult, SmallDeposit } from "../../../service/batch/types.ts";
import type { DepositResult } from "../../../service/types.ts";
import type { ApiOptions } from "../../options.ts";
import { parseOrRefuse, type Refused, runValidItems } from "./item-refusals.ts";
import { type ArchiveDefaults, type ArchivedFile, fileNameOfEntry, parseArchiveEntry } from "./parse-archive-entry.ts";

/** Larger files are streamed instead of buffered. */
const maxSmallFileBytes = 64 * 1024;
const maxBatchFiles = 256;
const maxBatchBytes = 1024 * 1024;
/** The maximum number of batches and streamed files that are deposited concurrently. */
const maxInFlight = 4;

/** The maximum memory that one archive upload uses. */
export const receiverMemoryBytes = (maxInFlight + 1) * maxBatchBytes;

/** Errors that abort the archive, because every later file would fail the same way, each after the same delay. */
const fatalCodes: ReadonlySet<string> = new Set(["no-quorum", "unauthenticated"]);
/** Errors that depend on the state of the cluster or the network. The file may succeed if the archive is sent again. */
const transientCodes: ReadonlySet<ErrorCode> = new Set([
  "digest-mismatch",
  "not-enough-space",
  "not-enough-nodes",
  "replicas-out-of-range",
  "too-many-requests",
  "no-quorum",
]);
/** The maximum number of names in each of `#transientFailures` and `#streamedNames`. */
const maxTrackedNames = 100_000;

/** The outcome for one file of the archive. */
export interface EntryResult {
  readonly name: string;
  readonly result: ItemResult<DepositResult>;
}

type ReceiverOptions = Pick<ApiOptions, "service" | "clock" | "latencies">;

/** Consecutive files of the archive that are deposited together. */
interface InFlightBatch {
  readonly names: ReadonlySet<string>;
  readonly results: Promise<readonly EntryResult[]>;
}

/**
 * The flow of one archive:
 *
 *   entries ──► small files, batched ─────► depositBatch ─┐
 *       └─────► a larger file, streamed ──► deposit ──────┴──► results, in archive order
 */
export class ArchiveReceiver {
  readonly #options: ReceiverOptions;
  readonly #context: BatchContext;
  readonly #defaults: ArchiveDefaults;
  readonly #chunks: AsyncIterator<Uint8Array>;
  readonly #reader: TarReader;
  readonly #inFlight: InFlightBatch[] = [];
  readonly #batch = new Map<string, SmallDeposit | Refused>();
  /**
   * Files that failed with a transient error. Undefined if the request has no idempotency key, since a retry then
   * redoes every file.
   */
  readonly #transientFailures: Map<string, ErrorCode> | undefined;
  /**
   * Names of streamed files. A later small file with such a name is streamed too: a retry finds the streamed file in no
   * batch, and would mistake the later file for an earlier one.
   */
  readonly #streamedNames = new Set<string>();
  #batchBytes = 0;
  /** Whether a batch in flight has failed with one of `fatalCodes`. */
  #hasFatalError = false;

  constructor(
    options: ReceiverOptions,
    context: BatchContext,
    { hasKey, ...defaults }: ArchiveDefaults & { readonly hasKey: boolean },
    body: AsyncIterable<Uint8Array>,
  ) {
    this.#options = options;
    this.#context = context;
    this.#defaults = defaults;
    this.#transientFailures = hasKey ? new Map() : undefined;
    this.#chunks = body[Symbol.asyncIterator]();
    this.#reader = new TarReader({ [Symbol.asyncIterator]: () => this.#chunks });
  }

  /**
   * Yields results as they become available.
   * @throws {DepositoError} if the archive cannot be read or deposited to its end. Files before that point are still
   * deposited.
   */
  async *results(): AsyncGenerator<readonly EntryResult[], void, undefined> {
    let failure: Error | undefined;
    try {
      for (let entry = await this.#reader.next(); entry !== undefined; entry = await this.#reader.next()) {
        await this.#handleEntry(entry);
        if (this.#hasFatalError) break;
        while (this.#inFlight.length > maxInFlight) yield* this.#yieldOldest();
      }
    } catch (error) {
      failure = toArchiveError(error);
    }
    await this.#chunks.return?.(); // otherwise the rest of the request body could not be drained
    if (!this.#hasFatalError) this.#flushBatch();
    while (this.#inFlight.length > 0) yield* this.#yieldOldest();
    if (failure !== undefined) throw failure;
  }

  async #handleEntry(entry: TarEntry): Promise<void> {
    if (entry.otherKind === "a folder") return;
    const name = fileNameOfEntry(entry, this.#defaults.prefix);
    // If two entries have the same name, the later one must win.
    if (this.#batch.has(name) || this.#inFlight.some(({ names }) => names.has(name))) {
      this.#flushBatch();
      await Promise.all(this.#inFlight.map(({ results }) => results));
    }
    // Refuse this entry too. Otherwise a retry would skip it as already done, and overwrite it with the earlier entry.
    const earlier = this.#transientFailures?.get(name);
    if (earlier !== undefined) return this.#addToBatch(name, { refusal: blockedByEarlierEntry(earlier) });
    const file = parseOrRefuse(() => parseArchiveEntry(entry, this.#defaults));
    if ("refusal" in file) return this.#addToBatch(name, file);
    if (entry.sizeBytes <= maxSmallFileBytes && !this.#streamedNames.has(name))
      return this.#addToBatch(name, { ...file, bytes: await this.#reader.readAll() });
    this.#flushBatch();
    await this.#streamFile(name, file, entry.sizeBytes);
  }

  #addToBatch(name: string, file: SmallDeposit | Refused): void {
    this.#batch.set(name, file);
    this.#batchBytes += "bytes" in file ? file.bytes.length : name.length;
    if (this.#batch.size >= maxBatchFiles || this.#batchBytes >= maxBatchBytes) this.#flushBatch();
  }

  #flushBatch(): void {
    if (this.#batch.size === 0) return;
    const batch = new Map(this.#batch);
    this.#batch.clear();
    this.#batchBytes = 0;
    this.#track(new Set(batch.keys()), this.#depositBatch(batch));
  }

  async #depositBatch(batch: ReadonlyMap<string, SmallDeposit | Refused>): Promise<readonly EntryResult[]> {
    const { service, clock, latencies } = this.#options;
    const deposit = (files: readonly SmallDeposit[]) => service.depositBatch(this.#context, files);
    const names = batch.keys();
    const startMs = clock.monotonicMs();
    const results = await runValidItems([...batch.values()], deposit);
    const elapsedMs = clock.monotonicMs() - startMs;
    for (const result of results) if ("value" in result) latencies.recordDeposit(elapsedMs);
    return results.map((result) => ({ name: names.next().value ?? "", result }));
  }

  /** Resolves when the deposit has consumed or rejected the file's bytes, so that the next entry can be read. */
  async #streamFile(name: string, file: ArchivedFile, sizeBytes: number): Promise<void> {
    if (this.#streamedNames.size < maxTrackedNames) this.#streamedNames.add(name);
    const body = new TarEntryBody(this.#reader);
    const { service, clock, latencies } = this.#options;
    let startMs = clock.monotonicMs();
    const deposited = service.deposit({
      ...contextForFile(this.#context, file),
      ...file,
      body,
      declaredBytes: sizeBytes,
      expectsContinue: false,
      sendContinue: () => undefined,
    });
    const results = deposited.then(
      (value) => {
        latencies.recordDeposit(clock.monotonicMs() - startMs);
        return [{ name, result: { value } }];
      },
      (error: unknown) => {
        if (!(error instanceof DepositoError)) throw error;
        return [{ name, result: { refusal: error } }];
      },
    );
    this.#track(new Set([name]), results);
    await Promise.race([body.finished, results]);
    startMs = clock.monotonicMs(); // the latency excludes the wait for the client's bytes
  }

  #track(names: ReadonlySet<string>, received: Promise<readonly EntryResult[]>): void {
    const results = received.then((entries) => {
      this.#hasFatalError ||= entries.some((item) => fatalErrorOf(item) !== undefined);
      for (const item of entries) this.#recordTransientFailure(item);
      return entries;
    });
    results.catch(() => undefined); // the error surfaces when `#yieldOldest` awaits the results
    this.#inFlight.push({ names, results });
  }

  #recordTransientFailure({ name, result }: EntryResult): void {
    if (this.#transientFailures === undefined || this.#transientFailures.size >= maxTrackedNames) return;
    if ("refusal" in result && transientCodes.has(result.refusal.code))
      this.#transientFailures.set(name, result.refusal.code);
  }

  /**
   * @throws {DepositoError} a fatal error. The results of other batches in flight are dropped; a retry reports them.
   */
  async *#yieldOldest(): AsyncGenerator<readonly EntryResult[], void, undefined> {
    const received = (await this.#inFlight.shift()?.results) ?? [];
    const refusals = received.map(fatalErrorOf);
    const refusal = refusals.find((item) => item !== undefined);
    if (refusal === undefined) return yield received;
    this.#inFlight.length = 0;
    yield received.slice(0, refusals.indexOf(refusal));
    throw refusal;
  }
}

function blockedByEarlierEntry(code: ErrorCode): DepositoError {
  return new DepositoError(
    code,
    "an earlier file with this name in the archive was refused with this error: resend the archive once the cause is resolved, or send this file separately",
  );
}

function fatalErrorOf({ result }: EntryResult): DepositoError | undefined {
  return "refusal" in result && fatalCodes.has(result.refusal.code) ? result.refusal : undefined;
}

// Exposes one entry of an uploaded tar archive as the streaming body of a deposit.

/** All entries share one reader, so the next entry may be read only after `finished` resolves. */
class TarEntryBody implements AsyncIterableIterator<Uint8Array> {
  readonly #reader: TarReader;
  readonly #finished = Promise.withResolvers<void>();
  #reading: Promise<unknown> = Promise.resolve();

  constructor(reader: TarReader) {
    this.#reader = reader;
  }

  /** Resolves when the deposit has stopped reading this entry. */
  get finished(): Promise<void> {
    return this.#finished.promise;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<Uint8Array, undefined>> {
    const reading = this.#reader.readChunk();
    this.#reading = reading;
    try {
      const value = await reading;
      if (value !== undefined) return { done: false, value };
      this.#finished.resolve();
      return { done: true, value };
    } catch (error) {
      this.#finished.resolve(); // the next read of the archive gets the same error
      throw toArchiveError(error);
    }
  }

  async return(): Promise<IteratorResult<Uint8Array, undefined>> {
    await this.#reading.catch(() => undefined);
    this.#finished.resolve();
    return { done: true, value: undefined };
  }
}

/** Converts a tar parsing error into an `invalid-body` error for the client. */
function toArchiveError(error: unknown): Error {
  if (error instanceof TarError) return new DepositoError("invalid-body", error.message, { cause: error });
  return error instanceof Error ? error : new Error(String(error));
}
