import type { Source } from "../base/source.ts";
import type { Connection } from "../connection/connection.ts";
import type { PutOptions } from "../upload/deposit.ts";
import type { DepositAnswerJson, EditRequest, FileRecordJson } from "../wire.ts";
import {
  BatchChanges,
  type EditOptions,
  type FileToEdit,
  type FileToRemove,
  type Moved,
  type MoveOptions,
  type Removal,
} from "./batch-changes.ts";
import { BatchGets, type DownloadedFile, type FileToGet } from "./batch-gets.ts";
import { BatchPuts } from "./batch-puts.ts";
import { CallBatcher } from "./call-batcher.ts";
import { createDigestDepositor, type DepositByDigest } from "./deposit-by-digest.ts";
import { type FileToPut, readSmall, type SmallFile, smallBytes } from "./upload-archive.ts";

interface SingleFileClient {
  put(name: string, source: Source, options?: PutOptions): Promise<DepositAnswerJson>;
  edit(name: string, change: EditRequest, options?: EditOptions): Promise<FileRecordJson>;
  remove(name: string, options?: Pick<EditOptions, "ifMatch" | "signal">): Promise<void>;
}

/**
 * The calls for single files, for programs that make many at the same time: of small files, those that come while a request is under
 * way share the next one. Each is answered or refused by itself, as always.
 */
export class Together implements SingleFileClient {
  /** @internal */
  readonly putByDigest: DepositByDigest;
  readonly #fallback: SingleFileClient;
  readonly #puts: CallBatcher<SmallFile, DepositAnswerJson>;
  readonly #edits: CallBatcher<FileToEdit, FileRecordJson>;
  readonly #moves: CallBatcher<FileToEdit, Moved>;
  readonly #removals: CallBatcher<FileToRemove, Removal>;
  readonly #gets: CallBatcher<FileToGet, { readonly file: DownloadedFile | undefined }>;

  /** @internal */
  constructor(connection: Connection, fallback: SingleFileClient, signal: AbortSignal | undefined) {
    this.#fallback = fallback;
    this.putByDigest = createDigestDepositor(connection, signal);
    const putOne = ({ name, source, ...fileOptions }: FileToPut) =>
      fallback.put(name, source, { ...fileOptions, signal });
    const puts = new BatchPuts(connection, { signal, isAskedFirst: false }, putOne);
    this.#puts = new CallBatcher(
      (files) => puts.putBatch(files),
      ({ bytes }) => bytes.length,
    );
    const [edits, moves, removals] = [
      BatchChanges.edits(connection, fallback, signal),
      BatchChanges.moves(connection, fallback, signal),
      BatchChanges.removals(connection, fallback, signal),
    ];
    this.#edits = new CallBatcher((files) => edits.change(files));
    this.#moves = new CallBatcher((files) => moves.change(files));
    this.#removals = new CallBatcher((files) => removals.change(files));
    const gets = new BatchGets(connection, signal);
    this.#gets = new CallBatcher(
      async (files) => {
        const found = await gets.getBatch(files.map(({ name }) => name));
        return files.map(({ name }) => ({ file: found.get(name) }));
      },
      ({ size }) => size,
    );
  }

  async put(name: string, source: Source, options: PutOptions = {}): Promise<DepositAnswerJson> {
    const { size, onProgress, waitSeconds, inParts, paused } = options;
    const isPlain = waitSeconds === undefined && inParts !== true && paused === undefined;
    const small = isPlain ? await readSmall({ ...options, name, source, size }) : undefined;
    if (small === undefined) return await this.#fallback.put(name, source, options);
    const result = await this.#puts.submit(small, options.signal);
    onProgress?.({ bytes: result.size, total: result.size });
    return result;
  }

  /**
   * All bytes of a small file, verified. Undefined for a large one, and where it does not come with others: `get` retrieves it, or
   * tells why.
   * @internal
   */
  async getSmall(file: FileToGet): Promise<DownloadedFile | undefined> {
    return file.size > smallBytes ? undefined : (await this.#gets.submit(file)).file;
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
