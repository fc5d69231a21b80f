import { type FileMetadata, metadataHeaders, pickMetadata } from "../base/file-metadata.ts";
import type { ArchiveEnd, DepositedLine } from "../batch-wire.ts";
import type { Connection } from "../connection/connection.ts";
import { DigestMismatch, unexpectedResponse } from "../errors.ts";
import type { PutOptions } from "../upload/deposit.ts";
import type { DepositAnswerJson } from "../wire.ts";
import { changeFiles } from "./batch-changes.ts";
import { inBatches, type Many, runBatches } from "./in-batches.ts";
import { type FailedFile, isUnknownRoute, orFailed, toFileResult } from "./results.ts";
import { type BatchResponse, retryBatch } from "./retry-batch.ts";
import { buildArchive, type FileToPut, readSmall, type SmallFile } from "./upload-archive.ts";

export interface PutManyOptions extends FileMetadata, Pick<PutOptions, "ifNoneMatch" | "signal"> {
  /** Whether a node is asked first which files it has: as long as it had some. Default: true. */
  readonly isAskedFirst?: boolean | undefined;
}

/** What a deposit of the file answers, or why it failed. */
export type PutResult = DepositAnswerJson | FailedFile;

const batchLimits = { maxItems: 1000, maxBytes: 4 * 1024 * 1024 };
const concurrentBatches = 2;

/** A large file, or one that could not be read, stands for itself. */
interface UnbatchedFile {
  readonly name: string;
  readonly alone: () => Promise<PutResult>;
}

/** Deposits many files: small ones together, and only those that the cluster does not have already. */
export class BatchPuts {
  readonly #connection: Connection;
  readonly #options: PutManyOptions;
  readonly #putOne: (file: FileToPut) => Promise<DepositAnswerJson>;
  #checksExisting: boolean;
  /** All nodes that were asked know requests for many files. */
  #supportsBatch = true;

  constructor(
    connection: Connection,
    options: PutManyOptions,
    putOne: (file: FileToPut) => Promise<DepositAnswerJson>,
  ) {
    this.#connection = connection;
    this.#options = options;
    this.#checksExisting = options.isAskedFirst ?? true;
    this.#putOne = putOne;
  }

  /** In the order of `files`. */
  run(files: Many<FileToPut>): AsyncGenerator<PutResult, void, undefined> {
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

  async #putMixed(files: readonly (SmallFile | UnbatchedFile)[]): Promise<readonly PutResult[]> {
    const small = files.filter((file) => "bytes" in file);
    const batched = this.putBatch(small);
    const alone: PutResult[] = [];
    for (const file of files) if ("alone" in file) alone.push(await file.alone());
    const [results, others] = [(await batched).values(), alone.values()];
    return files.flatMap((file) => ("alone" in file ? others : results).next().value ?? []);
  }

  /** In the order of `files`. */
  async putBatch(files: readonly SmallFile[]): Promise<readonly PutResult[]> {
    const { signal } = this.#options;
    const results = new Map<SmallFile, PutResult>();
    try {
      if (this.#supportsBatch) await this.#putSmall(files, results);
    } catch (error) {
      signal?.throwIfAborted();
      if (!isUnknownRoute(error))
        return files.map((file) => results.get(file) ?? { name: file.name, error: error as Error });
      this.#supportsBatch = false;
    }
    return await Promise.all(
      files.map(async (small) => results.get(small) ?? (await this.#putAlone({ ...small.file, source: small.bytes }))),
    );
  }

  #putAlone(file: FileToPut): Promise<PutResult> {
    const { signal } = this.#options;
    return orFailed(file.name, signal, () => this.#putOne(this.#withCommon(file)));
  }

  /** What the file leaves out, or undefined, is as it is said for all. */
  #withCommon(file: FileToPut): FileToPut {
    const { ifNoneMatch = this.#options.ifNoneMatch } = file;
    return { ...this.#options, ...file, ...pickMetadata(this.#options), ...pickMetadata(file), ifNoneMatch };
  }

  /** Adds to `results` as it goes: what the first request has deposited stays so where the second one fails. */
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

  /** What comes of the files whose bytes the cluster has. */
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

  async #send(files: readonly SmallFile[], key: string): Promise<BatchResponse<DepositAnswerJson>> {
    const { signal, ifNoneMatch, contentType, sourceModifiedAt, sourceMode, ...metadata } = this.#options;
    const headers = {
      ...metadataHeaders(metadata),
      "content-type": "application/x-tar",
      "if-none-match": ifNoneMatch,
      "idempotency-key": key,
    };
    const archive = buildArchive(files, { contentType, sourceModifiedAt, sourceMode });
    const request = { method: "POST", path: "/v1/archive", headers, body: async () => archive, signal };
    return await this.#connection.request(request, async ({ response, endpoint }) => {
      const lines = (await response.text()).split("\n").filter((line) => line !== "");
      const parsed = lines.map((line) => JSON.parse(line) as DepositedLine | ArchiveEnd);
      const end = parsed.pop();
      if (end === undefined || !("files" in end) || end.files !== parsed.length)
        throw unexpectedResponse(response, endpoint, "and not what came of each file");
      return { endpoint, results: parsed.map((line) => toFileResult(line as DepositedLine, endpoint)) };
    });
  }
}

/** Nodes of earlier releases ignore the digests in an archive, so their answer is compared too. */
function verifyResult({ name, sha256 }: SmallFile, result: PutResult): PutResult {
  if ("error" in result) return { name, error: result.error };
  if (result.name === name && result.sha256 === sha256) return result;
  const error =
    result.name === name
      ? new DigestMismatch(`${name} was damaged on its way to the node; deposit it again`, {
          expected: sha256,
          actual: result.sha256,
        })
      : new Error(`the name ${name} was damaged on its way to the node, which stored ${result.name}; deposit it again`);
  return { name, error };
}
