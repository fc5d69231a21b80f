/**
 * The object that `DepositoClient.batch()` returns. It offers the single-file calls, and merges concurrent calls into
 * batch requests.
 */

import { type FileMetadata, pickMetadata } from "../base/file-metadata.ts";
import type { Source } from "../base/source.ts";
import type { Connection } from "../connection/connection.ts";
import { DepositoProblem } from "../errors.ts";
import type { CopyOptions } from "../operations/copy.ts";
import type { PutOptions } from "../upload/deposit.ts";
import type { ChangeResult } from "../wire/batch.ts";
import type { DepositAnswerJson, EditRequest, FileRecordJson } from "../wire.ts";
import {
  BatchChanges,
  type ChangeJson,
  changeFiles,
  type EditOptions,
  type FileToEdit,
  type FileToRemove,
  type Moved,
  type MoveOptions,
  type Removal,
} from "./batch-changes.ts";
import { type DownloadedFile, type FileToGet, getBatch } from "./batch-gets.ts";
import { BatchPuts } from "./batch-puts.ts";
import { CallBatcher } from "./call-batcher.ts";
import { type FileToPut, readSmall, type SmallFile, smallBytes } from "./upload-archive.ts";

interface SingleFileClient {
  put(name: string, source: Source, options?: PutOptions): Promise<DepositAnswerJson>;
  edit(name: string, change: EditRequest, options?: EditOptions): Promise<FileRecordJson>;
  copy(from: string, name: string, options?: CopyOptions): Promise<DepositAnswerJson>;
}

/** A deposit of content that the file with this name may already have. */
interface DigestDeposit extends FileMetadata {
  readonly name: string;
  readonly sha256: string;
  readonly size: number;
}

/**
 * Single-file calls for programs that make many of them concurrently. Calls that are made while a request is in flight
 * share the next request; large files are uploaded separately. Each call still succeeds or fails on its own.
 */
export class BatchingClient implements SingleFileClient {
  readonly #fallback: SingleFileClient;
  readonly #signal: AbortSignal | undefined;
  readonly #puts: CallBatcher<SmallFile, DepositAnswerJson>;
  readonly #digests: CallBatcher<DigestDeposit, ChangeResult>;
  readonly #copies: CallBatcher<ChangeJson, ChangeResult>;
  readonly #edits: CallBatcher<FileToEdit, FileRecordJson>;
  readonly #moves: CallBatcher<FileToEdit, Moved>;
  readonly #removals: CallBatcher<FileToRemove, Removal>;
  readonly #gets: CallBatcher<FileToGet, { readonly file: DownloadedFile | undefined }>;

  /** @internal */
  constructor(connection: Connection, fallback: SingleFileClient, signal: AbortSignal | undefined) {
    this.#fallback = fallback;
    this.#signal = signal;
    this.#digests = new CallBatcher((files: readonly DigestDeposit[]) => {
      const changes = files.map(({ name, sha256, size, ...metadata }) => ({
        name,
        deposit: { ...pickMetadata(metadata), sha256, size },
      }));
      return changeFiles(connection, changes, signal);
    }, jsonBytesOf);
    this.#copies = new CallBatcher((changes) => changeFiles(connection, changes, signal), jsonBytesOf);
    const putOne = ({ name, source, ...fileOptions }: FileToPut) =>
      fallback.put(name, source, { ...fileOptions, signal });
    const puts = new BatchPuts(connection, { signal, checkExisting: false }, putOne);
    this.#puts = new CallBatcher(
      (files) => puts.putBatch(files),
      ({ bytes }) => bytes.length,
    );
    const [edits, moves, removals] = [
      BatchChanges.edits(connection, signal),
      BatchChanges.moves(connection, signal),
      BatchChanges.removals(connection, signal),
    ];
    this.#edits = new CallBatcher((files) => edits.change(files));
    this.#moves = new CallBatcher((files) => moves.change(files));
    this.#removals = new CallBatcher((files) => removals.change(files));
    this.#gets = new CallBatcher(
      async (files) => {
        const found = await getBatch(
          connection,
          files.map(({ name }) => name),
          signal,
        );
        return files.map(({ name }) => ({ file: found.get(name) }));
      },
      ({ size }) => size,
    );
  }

  async put(name: string, source: Source, options: PutOptions = {}): Promise<DepositAnswerJson> {
    const { size, onProgress, waitSeconds, paused, resumable } = options;
    const isPlain = waitSeconds === undefined && resumable !== true && paused === undefined;
    const small = isPlain ? await readSmall({ ...options, name, source, size }) : undefined;
    if (small === undefined) return await this.#fallback.put(name, source, options);
    const result = await this.#puts.submit(small, options.signal);
    onProgress?.({ bytes: result.size, total: result.size });
    return result;
  }

  /**
   * Deposits a file by its sha256 alone, if the stored file already has that content. Returns undefined if the content
   * must be uploaded.
   * @throws {DepositoProblem} as `put` does.
   * @internal
   */
  async putByDigest(file: DigestDeposit): Promise<DepositAnswerJson | undefined> {
    const result = await this.#digests.submit(file, this.#signal);
    return "sha256" in result ? (result as DepositAnswerJson) : undefined;
  }

  /**
   * Returns the verified content of a small file. Returns undefined if the file is large or was not in the batch
   * response; `get` then yields the file or a specific error.
   * @internal
   */
  async getSmall(file: FileToGet): Promise<DownloadedFile | undefined> {
    return file.size > smallBytes ? undefined : (await this.#gets.submit(file)).file;
  }

  /** A request is answered when all its copies are made, so `DepositoClient.copy` suits large files better. */
  async copy(from: string, name: string, options: CopyOptions = {}): Promise<DepositAnswerJson> {
    const { ifMatch: fromIfMatch, overwrite, replaces: ifMatch, signal } = options;
    const copy = { ...pickMetadata(options), from, fromIfMatch };
    const change = { name, ifMatch, ifNoneMatch: overwrite === false ? "*" : undefined, copy };
    try {
      return (await this.#copies.submit(change, signal)) as DepositAnswerJson;
    } catch (error) {
      // One call's invalid options get the whole request refused, and must not fail the other calls.
      if (!(error instanceof DepositoProblem) || error.slug !== "invalid-body") throw error;
      return await this.#fallback.copy(from, name, { ...options, signal: signal ?? this.#signal });
    }
  }

  edit(name: string, change: EditRequest, options: EditOptions = {}): Promise<FileRecordJson> {
    const { ifMatch, waitSeconds } = options;
    if (waitSeconds !== undefined) return this.#fallback.edit(name, change, options);
    return this.#edits.submit({ name, change, ifMatch }, options.signal);
  }

  /** Resolves with the new name and the version; `edit` returns the whole record. */
  async move(name: string, newName: string, options: Omit<MoveOptions, "waitSeconds"> = {}): Promise<Moved> {
    const { overwrite, ifMatch, signal } = options;
    const { version } = await this.#moves.submit({ name, change: { name: newName, overwrite }, ifMatch }, signal);
    return { name: newName, version };
  }

  async remove(name: string, { ifMatch, signal }: Pick<EditOptions, "ifMatch" | "signal"> = {}): Promise<void> {
    await this.#removals.submit({ name, ifMatch }, signal);
  }
}

/** An upper bound on the JSON size, which keeps a batch of long names within the node's request size limit. */
function jsonBytesOf(file: object): number {
  return 3 * JSON.stringify(file).length;
}
