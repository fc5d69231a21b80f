import { type TarEntry, TarReader } from "../../../../client/tar/read.ts";
import { DepositoError, type ErrorCode } from "../../../base/errors.ts";
import type { BatchContext, ItemResult, SmallDeposit } from "../../../service/batch/types.ts";
import { contextForFile } from "../../../service/batch/unbatched.ts";
import type { Service } from "../../../service/service.ts";
import type { DepositResult } from "../../../service/types.ts";
import { parseOrRefuse, type Refused, runValidItems } from "./item-refusals.ts";
import { type ArchiveDefaults, type ArchivedFile, fileNameOfEntry, parseArchiveEntry } from "./parse-archive-entry.ts";
import { TarEntryBody, toArchiveError } from "./tar-entry-body.ts";

/** Larger files are passed on while they come. */
const maxSmallFileBytes = 64 * 1024;
const maxBatchFiles = 256;
const maxBatchBytes = 1024 * 1024;
/** So many batches and larger files are deposited at a time. */
const maxInFlight = 4;

/** What may be in memory of one archive. */
export const receiverMemoryBytes = (maxInFlight + 1) * maxBatchBytes;

/** Where one file is refused so, all that follow would be, each after the same time. */
const fatalCodes: ReadonlySet<string> = new Set(["no-quorum", "unauthenticated"]);
/** Refusals that depend on the state of the cluster or the network: the file may be deposited when the archive is sent again. */
const transientCodes: ReadonlySet<ErrorCode> = new Set([
  "digest-mismatch",
  "not-enough-space",
  "not-enough-nodes",
  "replicas-out-of-range",
  "too-many-requests",
  "no-quorum",
]);
/** So many names are remembered of such files, and of those that went by themselves. */
const maxTrackedNames = 100_000;

/** What came of a file of the archive. */
export interface EntryResult {
  readonly name: string;
  readonly result: ItemResult<DepositResult>;
}

/** Files that follow each other in the archive and are deposited together. */
interface InFlightBatch {
  readonly names: ReadonlySet<string>;
  readonly results: Promise<readonly EntryResult[]>;
}

/**
 * Deposits the files of a tar archive while it comes:
 *
 *   entries ──► small ones, gathered ──────► depositMany ─┐
 *       └─────► a larger one, as it comes ──► deposit ────┴──► results, in the order of the archive
 */
export class ArchiveReceiver {
  readonly #depot: Pick<Service, "deposit" | "depositBatch">;
  readonly #context: BatchContext;
  readonly #defaults: ArchiveDefaults;
  readonly #chunks: AsyncIterator<Uint8Array>;
  readonly #reader: TarReader;
  readonly #inFlight: InFlightBatch[] = [];
  readonly #batch = new Map<string, SmallDeposit | Refused>();
  /** The files that were refused in a way that may pass; undefined: the request has no key, so all of it is done anew. */
  readonly #transientFailures: Map<string, ErrorCode> | undefined;
  /** A repeated request finds these among no batch, and would take a later small file of the name for an earlier one. */
  readonly #streamedNames = new Set<string>();
  #batchBytes = 0;
  /** Whether a group that is under way has met a refusal of all. */
  #hasFatalError = false;

  constructor(
    service: Pick<Service, "deposit" | "depositBatch">,
    context: BatchContext,
    { hasKey, ...defaults }: ArchiveDefaults & { readonly hasKey: boolean },
    body: AsyncIterable<Uint8Array>,
  ) {
    this.#depot = service;
    this.#context = context;
    this.#defaults = defaults;
    this.#transientFailures = hasKey ? new Map() : undefined;
    this.#chunks = body[Symbol.asyncIterator]();
    this.#reader = new TarReader({ [Symbol.asyncIterator]: () => this.#chunks });
  }

  /**
   * Results as they are there.
   * @throws {DepositoError} why the archive could not be read, or deposited, to its end; what came before is deposited all the same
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
    await this.#chunks.return?.(); // else the rest of the request could not be passed over
    if (!this.#hasFatalError) this.#flushBatch();
    while (this.#inFlight.length > 0) yield* this.#yieldOldest();
    if (failure !== undefined) throw failure;
  }

  async #handleEntry(entry: TarEntry): Promise<void> {
    if (entry.otherKind === "a folder") return;
    const name = fileNameOfEntry(entry, this.#defaults.prefix);
    // Of two files of one name the later one stays.
    if (this.#batch.has(name) || this.#inFlight.some(({ names }) => names.has(name))) {
      this.#flushBatch();
      await Promise.all(this.#inFlight.map(({ results }) => results));
    }
    // A repeated request would deposit the earlier one over this one, which counts once.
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
    const deposit = (files: readonly SmallDeposit[]) => this.#depot.depositBatch(this.#context, files);
    const names = batch.keys();
    const results = await runValidItems([...batch.values()], deposit);
    return results.map((result) => ({ name: names.next().value ?? "", result }));
  }

  /** Resolves when its bytes are through, or not wanted: then the next file may come. */
  async #streamFile(name: string, file: ArchivedFile, sizeBytes: number): Promise<void> {
    if (this.#streamedNames.size < maxTrackedNames) this.#streamedNames.add(name);
    const body = new TarEntryBody(this.#reader);
    const deposited = this.#depot.deposit({
      ...contextForFile(this.#context, "deposit", file),
      ...file,
      body,
      declaredBytes: sizeBytes,
      expectsContinue: false,
      requestBody: () => undefined,
    });
    const results = deposited.then(
      (value) => [{ name, result: { value } }],
      (error: unknown) => {
        if (!(error instanceof DepositoError)) throw error;
        return [{ name, result: { refusal: error } }];
      },
    );
    this.#track(new Set([name]), results);
    await Promise.race([body.finished, results]);
  }

  #track(names: ReadonlySet<string>, received: Promise<readonly EntryResult[]>): void {
    const results = received.then((entries) => {
      this.#hasFatalError ||= entries.some((item) => fatalErrorOf(item) !== undefined);
      for (const item of entries) this.#recordTransientFailure(item);
      return entries;
    });
    results.catch(() => undefined); // whoever takes the results hears of it
    this.#inFlight.push({ names, results });
  }

  #recordTransientFailure({ name, result }: EntryResult): void {
    if (this.#transientFailures === undefined || this.#transientFailures.size >= maxTrackedNames) return;
    if ("refusal" in result && transientCodes.has(result.refusal.code))
      this.#transientFailures.set(name, result.refusal.code);
  }

  /** @throws {DepositoError} what is refused to all; what is under way besides is told to a repeated request */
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
    "an earlier file of this name in the archive was refused so: send the archive again when that has passed, or this file by itself",
  );
}

function fatalErrorOf({ result }: EntryResult): DepositoError | undefined {
  return "refusal" in result && fatalCodes.has(result.refusal.code) ? result.refusal : undefined;
}
