/**
 * Edits, moves and removes many files per request through `POST /v1/changes`. Implements `editMany`, `removeMany` and
 * the matching calls of `BatchingClient`.
 */

import { digestHeader, sha256Of } from "../base/sha256.ts";
import { type Connection, readJson } from "../connection/connection.ts";
import type { ChangeResult, ChangesResponse } from "../wire/batch.ts";
import type { CopyRequest, EditRequest, FileRecordJson } from "../wire.ts";
import { inBatches, type Many, runBatches } from "./in-batches.ts";
import { type FailedFile, toFileResult } from "./results.ts";
import { retryBatch } from "./retry-batch.ts";

export interface EditOptions {
  /** A precondition. The record's `etag` requires unchanged content; `"v<version>"` requires unchanged metadata too. */
  readonly ifMatch?: string | undefined;
  /** Wait up to this many seconds (at most 60) for all replicas to exist. */
  readonly waitSeconds?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface MoveOptions extends EditOptions {
  /** If false, the move fails when a file with the new name exists. */
  readonly overwrite?: boolean | undefined;
}

/** A file to remove. With `ifMatch`, it is removed only if it has that entity tag. */
export interface FileToRemove {
  readonly name: string;
  readonly ifMatch?: string | undefined;
}

/** A file to edit. `change` is the same as the argument of `edit`. */
export interface FileToEdit extends FileToRemove {
  readonly change: EditRequest;
}

export interface Removal {
  readonly name: string;
  readonly outcome: "removed";
}

/** The new name and version of a moved file. */
export type Moved = Pick<FileRecordJson, "name" | "version">;

export type RemovalResult = Removal | FailedFile;
export type EditResult = FileRecordJson | FailedFile;

/** One item in the request body. */
export interface ChangeJson extends FileToRemove {
  readonly ifNoneMatch?: string | undefined;
  readonly remove?: true;
  readonly edit?: EditRequest;
  readonly copy?: CopyRequest;
  readonly deposit?: object;
}

const batchLimits = { maxItems: 1000, maxBytes: 1024 * 1024 };
const concurrentBatches = 2;

/**
 * Sends `changes` and returns their results in the same order.
 * @throws {DepositoProblem} if the whole request is refused.
 */
export async function changeFiles(
  connection: Connection,
  changes: readonly ChangeJson[],
  signal: AbortSignal | undefined,
  prefer?: "return=minimal",
): Promise<readonly (ChangeResult | FailedFile)[]> {
  return await retryBatch(connection, changes, signal, async (batch, key) => {
    // The body carries a digest, because a name corrupted in transit would change or remove the wrong file.
    const body = JSON.stringify({ changes: batch });
    const headers = {
      prefer,
      "idempotency-key": key,
      "content-type": "application/json",
      "content-digest": digestHeader(sha256Of(new TextEncoder().encode(body))),
    };
    const request = { method: "POST", path: "/v1/changes", headers, body: async () => body, signal };
    return await connection.request(request, async (open) => {
      const { results } = await readJson<ChangesResponse>(open, { results: "list" });
      return { endpoint: open.endpoint, results: results.map((result) => toFileResult(result, open.endpoint)) };
    });
  });
}

interface ChangesOptions<File> {
  readonly connection: Connection;
  readonly signal: AbortSignal | undefined;
  readonly prefer?: "return=minimal";
  readonly jsonOf: (file: File) => ChangeJson;
}

/** Applies one kind of change to many files, in batches. */
export class BatchChanges<File extends FileToRemove, Result extends object> {
  readonly #options: ChangesOptions<File>;

  private constructor(options: ChangesOptions<File>) {
    this.#options = options;
  }

  static edits(connection: Connection, signal: AbortSignal | undefined) {
    return new BatchChanges<FileToEdit, FileRecordJson>({
      connection,
      signal,
      jsonOf: ({ name, ifMatch, change }) => ({ name, ifMatch, edit: change }),
    });
  }

  /** Like `edits`, but asks the node not to return full records. */
  static moves(connection: Connection, signal: AbortSignal | undefined) {
    const edits = BatchChanges.edits(connection, signal).#options;
    return new BatchChanges<FileToEdit, Moved>({ ...edits, prefer: "return=minimal" });
  }

  static removals(connection: Connection, signal: AbortSignal | undefined) {
    return new BatchChanges<FileToRemove, Removal>({
      connection,
      signal,
      jsonOf: ({ name, ifMatch }) => ({ name, ifMatch, remove: true }),
    });
  }

  /** Splits `files` into batches and yields the results in input order. */
  run(files: Many<File>): AsyncGenerator<Result | FailedFile, void, undefined> {
    // Only an estimate of the size in UTF-8, where a character can take several bytes.
    const bytesOf = (file: File) => 2 * JSON.stringify(this.#options.jsonOf(file)).length;
    const namesOf = (file: File) => {
      const { name, edit } = this.#options.jsonOf(file);
      return edit?.name === undefined ? [name] : [name, edit.name];
    };
    const batches = inBatches(files, { ...batchLimits, bytesOf, namesOf });
    return runBatches(batches, { concurrency: concurrentBatches, namesOf }, (batch) => this.change(batch));
  }

  /** Changes one batch, which must fit in a single request. Returns the results in input order. */
  async change(files: readonly File[]): Promise<readonly (Result | FailedFile)[]> {
    const { connection, signal, prefer, jsonOf } = this.#options;
    try {
      // The cast is safe: a node returns `Result` for this kind of change.
      return (await changeFiles(connection, files.map(jsonOf), signal, prefer)) as readonly (Result | FailedFile)[];
    } catch (error) {
      signal?.throwIfAborted();
      return files.map(({ name }) => ({ name, error: error as Error }));
    }
  }
}
