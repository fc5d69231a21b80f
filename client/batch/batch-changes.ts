import { digestHeader, sha256Of } from "../base/sha256.ts";
import type { ChangeResult, ChangesResponse } from "../batch-wire.ts";
import { type Connection, readJson } from "../connection/connection.ts";
import type { EditRequest, FileRecordJson } from "../wire.ts";
import { inBatches, type Many, runBatches } from "./in-batches.ts";
import { type FailedFile, isUnknownRoute, orFailed, toFileResult } from "./results.ts";
import { retryBatch } from "./retry-batch.ts";

export interface EditOptions {
  /** `etag` of the record: only if the file still has these bytes; or `"v<version>"`: only if nothing has changed. */
  readonly ifMatch?: string | undefined;
  /** Resolve when every replica is there, or after so many seconds, 60 at most. */
  readonly waitSeconds?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface MoveOptions extends EditOptions {
  /** False: refused where a file of the new name is there. */
  readonly overwrite?: boolean | undefined;
}

/** A file to remove; with `ifMatch` only while it has that entity tag. */
export interface FileToRemove {
  readonly name: string;
  readonly ifMatch?: string | undefined;
}

/** A file to edit: `change` as `edit` takes it. */
export interface FileToEdit extends FileToRemove {
  readonly change: EditRequest;
}

export interface Removal {
  readonly name: string;
  readonly outcome: "removed";
}

/** A file under its new name. */
export type Moved = Pick<FileRecordJson, "name" | "version">;

export type RemovalResult = Removal | FailedFile;
export type EditResult = FileRecordJson | FailedFile;

/** One of many, as nodes take it. */
interface ChangeJson extends FileToRemove {
  readonly ifNoneMatch?: string | undefined;
  readonly remove?: true;
  readonly edit?: EditRequest;
  readonly deposit?: object;
}

const batchLimits = { maxItems: 1000, maxBytes: 1024 * 1024 };
const concurrentBatches = 2;
const fallbackConcurrency = 16;

/** Results in the order of `changes`. @throws {DepositoProblem} what is refused for all */
export async function changeFiles(
  connection: Connection,
  changes: readonly ChangeJson[],
  signal: AbortSignal | undefined,
  prefer?: "return=minimal",
): Promise<readonly (ChangeResult | FailedFile)[]> {
  return await retryBatch(connection, changes, signal, async (batch, key) => {
    // A damaged name would change or remove another file.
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

/** The calls for single files, by which it is done with nodes of earlier releases. */
export interface SingleFileChanges {
  edit(name: string, change: EditRequest, options: EditOptions): Promise<FileRecordJson>;
  remove(name: string, options: Pick<EditOptions, "ifMatch" | "signal">): Promise<void>;
}

interface ChangesOptions<File, Result> {
  readonly connection: Connection;
  readonly signal: AbortSignal | undefined;
  readonly prefer?: "return=minimal";
  readonly jsonOf: (file: File) => ChangeJson;
  readonly changeOne: (file: File) => Promise<Result>;
}

/** Changes of one kind to many files, together as far as the nodes know that. */
export class BatchChanges<File extends FileToRemove, Result extends object> {
  readonly #options: ChangesOptions<File, Result>;
  #supportsBatch = true;

  private constructor(options: ChangesOptions<File, Result>) {
    this.#options = options;
  }

  static edits(connection: Connection, fallback: SingleFileChanges, signal: AbortSignal | undefined) {
    return new BatchChanges<FileToEdit, FileRecordJson>({
      connection,
      signal,
      jsonOf: ({ name, ifMatch, change }) => ({ name, ifMatch, edit: change }),
      changeOne: ({ name, ifMatch, change }) => fallback.edit(name, change, { ifMatch, signal }),
    });
  }

  /** Edits whose caller needs no records. */
  static moves(connection: Connection, fallback: SingleFileChanges, signal: AbortSignal | undefined) {
    const edits = BatchChanges.edits(connection, fallback, signal).#options;
    return new BatchChanges<FileToEdit, Moved>({ ...edits, prefer: "return=minimal" });
  }

  static removals(connection: Connection, fallback: SingleFileChanges, signal: AbortSignal | undefined) {
    return new BatchChanges<FileToRemove, Removal>({
      connection,
      signal,
      jsonOf: ({ name, ifMatch }) => ({ name, ifMatch, remove: true }),
      changeOne: async ({ name, ifMatch }) => {
        await fallback.remove(name, { ifMatch, signal });
        return { name, outcome: "removed" };
      },
    });
  }

  /** Results in the order of `files`. */
  run(files: Many<File>): AsyncGenerator<Result | FailedFile, void, undefined> {
    const bytesOf = (file: File) => 2 * JSON.stringify(this.#options.jsonOf(file)).length;
    const namesOf = (file: File) => {
      const { name, edit } = this.#options.jsonOf(file);
      return edit?.name === undefined ? [name] : [name, edit.name];
    };
    const batches = inBatches(files, { ...batchLimits, bytesOf, namesOf });
    return runBatches(batches, { concurrency: concurrentBatches, namesOf }, (batch) => this.change(batch));
  }

  /** Results in the order of `files`, which are few enough for one request. */
  async change(files: readonly File[]): Promise<readonly (Result | FailedFile)[]> {
    const { connection, signal, prefer, jsonOf, changeOne } = this.#options;
    try {
      // What a node answers to a change of this kind.
      if (this.#supportsBatch)
        return (await changeFiles(connection, files.map(jsonOf), signal, prefer)) as readonly (Result | FailedFile)[];
    } catch (error) {
      signal?.throwIfAborted();
      if (!isUnknownRoute(error)) return files.map(({ name }) => ({ name, error: error as Error }));
      this.#supportsBatch = false;
    }
    const results: (Result | FailedFile)[] = [];
    for (let index = 0; index < files.length; index += fallbackConcurrency) {
      const next = files.slice(index, index + fallbackConcurrency);
      results.push(...(await Promise.all(next.map((file) => orFailed(file.name, signal, () => changeOne(file))))));
    }
    return results;
  }
}
