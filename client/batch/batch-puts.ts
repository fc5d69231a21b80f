/**
 * Implements `putMany`. It skips content that the cluster already has, packs the other small files into tar archives,
 * and uploads large files one by one.
 */

import { type FileMetadata, metadataHeaders, pickMetadata } from "../base/file-metadata.ts";
import { BodyTooLarge } from "../connection/body-limit.ts";
import type { Connection } from "../connection/connection.ts";
import { DigestMismatch, unexpectedResponse } from "../errors.ts";
import type { PutOptions } from "../upload/deposit.ts";
import type { ArchiveEnd, DepositedLine } from "../wire/batch.ts";
import type { DepositAnswerJson } from "../wire.ts";
import { changeFiles } from "./batch-changes.ts";
import { inBatches, type Many, runBatches } from "./in-batches.ts";
import { type FailedFile, orFailed, toFileResult } from "./results.ts";
import { type BatchResponse, retryBatch } from "./retry-batch.ts";
import { buildArchive, type FileToPut, readSmall, type SmallFile } from "./upload-archive.ts";

export interface PutManyOptions extends FileMetadata, Pick<PutOptions, "ifNoneMatch" | "signal"> {
  /**
   * Whether to check by digest which files the cluster already has, and skip uploading those. Checking stops after a
   * batch with no match. Default: true.
   */
  readonly checkExisting?: boolean | undefined;
}

/** The result of one file's deposit, or the error. */
export type PutResult = DepositAnswerJson | FailedFile;

const batchLimits = { maxItems: 1000, maxBytes: 4 * 1024 * 1024 };
const concurrentBatches = 2;

/** A file that is handled outside the archive, because it is large or could not be read. */
interface UnbatchedFile {
  readonly name: string;
  readonly alone: () => Promise<PutResult>;
}

/** Deposits many files in batches. */
export class BatchPuts {
  readonly #connection: Connection;
  readonly #options: PutManyOptions;
  readonly #putOne: (file: FileToPut) => Promise<DepositAnswerJson>;
  #checksExisting: boolean;

  constructor(
    connection: Connection,
    options: PutManyOptions,
    putOne: (file: FileToPut) => Promise<DepositAnswerJson>,
  ) {
    this.#connection = connection;
    this.#options = options;
    this.#checksExisting = options.checkExisting ?? true;
    this.#putOne = putOne;
  }

  /** Splits `files` into batches and yields the results in input order. */
  run(files: Many<FileToPut>): AsyncGenerator<PutResult, void, undefined> {
    // An unbatched file counts as an eighth of a batch, so at most eight of them share one.
    const bytesOf = (file: SmallFile | UnbatchedFile) =>
      "alone" in file ? batchLimits.maxBytes / 8 : file.bytes.length;
    const namesOf = ({ name }: SmallFile | UnbatchedFile) => [name];
    const batches = inBatches(this.#prepared(files), { ...batchLimits, bytesOf, namesOf });
    return runBatches(batches, { concurrency: concurrentBatches, namesOf }, (batch) => this.#putMixed(batch));
  }

  async *#prepared(files: Many<FileToPut>): AsyncGenerator<SmallFile | UnbatchedFile, void, undefined> {
    const { signal } = this.#options;
    for await (const file of files) {
      signal?.throwIfAborted();
      const small = await orFailed(file.name, signal, () => readSmall(file));
      if (small === undefined) yield { name: file.name, alone: () => this.#putAlone(file) };
      else yield "error" in small ? { name: file.name, alone: async () => small } : small;
    }
  }

  /** Uploads the unbatched files one by one while the small ones go as a batch. Returns the results in input order. */
  async #putMixed(files: readonly (SmallFile | UnbatchedFile)[]): Promise<readonly PutResult[]> {
    const small = files.filter((file) => "bytes" in file);
    const batched = this.putBatch(small);
    const alone: PutResult[] = [];
    for (const file of files) if ("alone" in file) alone.push(await file.alone());
    const [results, others] = [(await batched).values(), alone.values()];
    return files.flatMap((file) => ("alone" in file ? others : results).next().value ?? []);
  }

  /** Deposits one batch of small files and returns the results in input order. */
  async putBatch(files: readonly SmallFile[]): Promise<readonly PutResult[]> {
    const { signal } = this.#options;
    const results = new Map<SmallFile, PutResult>();
    try {
      await this.#putSmall(files, results);
    } catch (error) {
      signal?.throwIfAborted();
      return files.map((file) => results.get(file) ?? { name: file.name, error: error as Error });
    }
    return files.flatMap((file) => results.get(file) ?? []);
  }

  #putAlone(file: FileToPut): Promise<PutResult> {
    const { signal } = this.#options;
    return orFailed(file.name, signal, () => this.#putOne(this.#withCommon(file)));
  }

  /** Fills in the options that the file does not set from the options for all files. */
  #withCommon(file: FileToPut): FileToPut {
    const { ifNoneMatch = this.#options.ifNoneMatch } = file;
    return { ...this.#options, ...file, ...pickMetadata(this.#options), ...pickMetadata(file), ifNoneMatch };
  }

  /**
   * Fills `results` step by step, so that files deposited by digest keep their result even if the upload of the others
   * fails.
   */
  async #putSmall(files: readonly SmallFile[], results: Map<SmallFile, PutResult>): Promise<void> {
    if (this.#checksExisting)
      for (const [file, result] of await this.#depositByDigest(files)) results.set(file, result);
    const remaining = files.filter((file) => !results.has(file));
    this.#checksExisting &&= results.size > 0;
    const { signal } = this.#options;
    const sent = await retryBatch(this.#connection, remaining, signal, (batch, key) => this.#send(batch, key));
    for (const [index, file] of remaining.entries())
      if (sent[index] !== undefined) results.set(file, verifyResult(file, sent[index]));
  }

  /** Deposits the files whose content the cluster already has, and returns their results. */
  async #depositByDigest(files: readonly SmallFile[]): Promise<readonly (readonly [SmallFile, PutResult])[]> {
    const changes = files.map(({ name, file, bytes, sha256 }) => {
      const { ifMatch, ifNoneMatch, ...metadata } = this.#withCommon(file);
      const deposit = { ...pickMetadata(metadata), sha256, size: bytes.length };
      return { name, ifMatch, ifNoneMatch, deposit };
    });
    const results = await changeFiles(this.#connection, changes, this.#options.signal);
    return files.flatMap((file, index) => {
      const result = results[index];
      return result !== undefined && "sha256" in result ? [[file, result as DepositAnswerJson] as const] : [];
    });
  }

  /** Sends the files in one archive, or in halves if a proxy does not let that size through. */
  async #send(files: readonly SmallFile[], key: string): Promise<BatchResponse<DepositAnswerJson>> {
    try {
      return await this.#sendArchive(files, key);
    } catch (error) {
      if (!(error instanceof BodyTooLarge)) throw error;
    }
    const half = Math.ceil(files.length / 2);
    const first = await this.#send(files.slice(0, half), key);
    // The node has stopped at a file of the first half. `retryBatch` sends the files without a result again.
    if (first.results.length < half) return first;
    const rest = files.slice(half);
    try {
      const { endpoint, results } = await this.#send(rest, key);
      return { endpoint, results: [...first.results, ...results] };
    } catch (error) {
      this.#options.signal?.throwIfAborted();
      return { ...first, results: [...first.results, ...rest.map(({ name }) => ({ name, error: error as Error }))] };
    }
  }

  async #sendArchive(files: readonly SmallFile[], key: string): Promise<BatchResponse<DepositAnswerJson>> {
    const { signal, ifNoneMatch, contentType, sourceModifiedAt, sourceMode, ...metadata } = this.#options;
    const headers = {
      ...metadataHeaders(metadata),
      "content-type": "application/x-tar",
      "if-none-match": ifNoneMatch,
      "idempotency-key": key,
    };
    const archive = buildArchive(files, { contentType, sourceModifiedAt, sourceMode });
    const request = { method: "POST", path: "/v1/archive", headers, body: async () => archive, signal };
    const splittableBytes = files.length > 1 ? archive.length : undefined;
    return await this.#connection.request({ ...request, splittableBytes }, async ({ response, endpoint }) => {
      const lines = (await response.text()).split("\n").filter((line) => line !== "");
      const parsed = lines.map((line) => JSON.parse(line) as DepositedLine | ArchiveEnd);
      const end = parsed.pop();
      if (end === undefined || !("files" in end) || end.files !== parsed.length)
        throw unexpectedResponse(response, endpoint, "without a result for each file");
      return { endpoint, results: parsed.map((line) => toFileResult(line as DepositedLine, endpoint)) };
    });
  }
}

/** Compares the returned name and digest with what was sent, as `put` does for a single file. */
function verifyResult({ name, sha256 }: SmallFile, result: PutResult): PutResult {
  if ("error" in result) return { name, error: result.error };
  if (result.name === name && result.sha256 === sha256) return result;
  const error =
    result.name === name
      ? new DigestMismatch(`${name} was corrupted on its way to the node; deposit it again`, {
          expected: sha256,
          actual: result.sha256,
        })
      : new Error(
          `the name ${name} was corrupted on its way to the node, which stored ${result.name}; deposit it again`,
        );
  return { name, error };
}
