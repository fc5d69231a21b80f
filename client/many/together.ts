import type { Connection } from "../connection.ts";
import type { PutOptions } from "../deposit.ts";
import { type DepositByDigest, depositsByDigest } from "../deposit-by-digest.ts";
import type { Source } from "../source.ts";
import type { DepositAnswerJson, EditRequest, FileRecordJson } from "../wire.ts";
import { type FileToPut, readSmall, type SmallFile, smallBytes } from "./archive-of.ts";
import {
  type EditOptions,
  type FileToEdit,
  type FileToRemove,
  ManyChanges,
  type Moved,
  type MoveOptions,
  type Removal,
} from "./change-many.ts";
import { Gathered } from "./gathered.ts";
import { type FileToGet, ManyGets, type WholeFile } from "./get-many.ts";
import { ManyPuts } from "./put-many.ts";

interface Singly {
  put(name: string, source: Source, options?: PutOptions): Promise<DepositAnswerJson>;
  edit(name: string, change: EditRequest, options?: EditOptions): Promise<FileRecordJson>;
  remove(name: string, options?: Pick<EditOptions, "ifMatch" | "signal">): Promise<void>;
}

/**
 * The calls for single files, for programs that make many at the same time: of small files, those that come while a request is under
 * way share the next one. Each is answered or refused by itself, as always.
 */
export class Together implements Singly {
  /** @internal */
  readonly putByDigest: DepositByDigest;
  readonly #singly: Singly;
  readonly #puts: Gathered<SmallFile, DepositAnswerJson>;
  readonly #edits: Gathered<FileToEdit, FileRecordJson>;
  readonly #moves: Gathered<FileToEdit, Moved>;
  readonly #removals: Gathered<FileToRemove, Removal>;
  readonly #gets: Gathered<FileToGet, { readonly file: WholeFile | undefined }>;

  /** @internal */
  constructor(connection: Connection, singly: Singly, signal: AbortSignal | undefined) {
    this.#singly = singly;
    this.putByDigest = depositsByDigest(connection, signal);
    const putOne = ({ name, source, ...own }: FileToPut) => singly.put(name, source, { ...own, signal });
    const puts = new ManyPuts(connection, { signal, isAskedFirst: false }, putOne);
    this.#puts = new Gathered(
      (files) => puts.putTogether(files),
      ({ bytes }) => bytes.length,
    );
    const [edits, moves, removals] = [
      ManyChanges.edits(connection, singly, signal),
      ManyChanges.moves(connection, singly, signal),
      ManyChanges.removals(connection, singly, signal),
    ];
    this.#edits = new Gathered((files) => edits.change(files));
    this.#moves = new Gathered((files) => moves.change(files));
    this.#removals = new Gathered((files) => removals.change(files));
    const gets = new ManyGets(connection, signal);
    this.#gets = new Gathered(
      async (files) => {
        const found = await gets.getTogether(files.map(({ name }) => name));
        return files.map(({ name }) => ({ file: found.get(name) }));
      },
      ({ size }) => size,
    );
  }

  async put(name: string, source: Source, options: PutOptions = {}): Promise<DepositAnswerJson> {
    const { size, onProgress, waitSeconds, inParts, paused } = options;
    const isPlain = waitSeconds === undefined && inParts !== true && paused === undefined;
    const small = isPlain ? await readSmall({ ...options, name, source, size }) : undefined;
    if (small === undefined) return await this.#singly.put(name, source, options);
    const answer = await this.#puts.ask(small, options.signal);
    onProgress?.({ bytes: answer.size, total: answer.size });
    return answer;
  }

  /**
   * All bytes of a small file, verified. Undefined for a large one, and where it does not come with others: `get` retrieves it, or
   * tells why.
   * @internal
   */
  async getSmall(file: FileToGet): Promise<WholeFile | undefined> {
    return file.size > smallBytes ? undefined : (await this.#gets.ask(file)).file;
  }

  edit(name: string, change: EditRequest, options: EditOptions = {}): Promise<FileRecordJson> {
    const { ifMatch, waitSeconds } = options;
    if (waitSeconds !== undefined) return this.#singly.edit(name, change, options);
    return this.#edits.ask({ name, change, ifMatch }, options.signal);
  }

  /** Resolves with the new name and the version; `edit` returns the whole record. */
  async move(name: string, newName: string, options: Omit<MoveOptions, "waitSeconds"> = {}): Promise<Moved> {
    const { overwrite, ifMatch, signal } = options;
    const { version } = await this.#moves.ask({ name, change: { name: newName, overwrite }, ifMatch }, signal);
    return { name: newName, version };
  }

  async remove(name: string, { ifMatch, signal }: Pick<EditOptions, "ifMatch" | "signal"> = {}): Promise<void> {
    await this.#removals.ask({ name, ifMatch }, signal);
  }
}
