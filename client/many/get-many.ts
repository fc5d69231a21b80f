import type { Connection, OpenAnswer } from "../connection.ts";
import { NodesUnreachable } from "../errors.ts";
import { sha256Of } from "../sha256.ts";
import { sha256Keyword } from "../tar/digests.ts";
import { TarReader } from "../tar/read.ts";
import { inGroups, type Many, resultsOf } from "./in-groups.ts";
import { type FailedFile, isUnknownRoute, orFailed } from "./results.ts";

/** As a record has it. */
export interface FileToGet {
  readonly name: string;
  readonly size: number;
}

/** All bytes of a file, verified. */
export interface WholeFile {
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly sha256: string;
}

export type GetResult = WholeFile | FailedFile;

const group = { most: 1000, mostBytes: 4 * 1024 * 1024 };
const groupsAtOnce = 2;
const singlesAtOnce = 8;

/** Retrieves many small files together. One that does not come, or comes damaged, is asked for by itself, which tells why. */
export async function* getMany(
  connection: Connection,
  files: Many<FileToGet>,
  signal: AbortSignal | undefined,
  getOne: (name: string) => Promise<WholeFile>,
): AsyncGenerator<GetResult, void, undefined> {
  const gets = new ManyGets(connection, signal);
  const groups = inGroups(files, { ...group, bytesOf: ({ size }) => size });
  yield* resultsOf(groups, { atOnce: groupsAtOnce }, async (some) => {
    const names = some.map(({ name }) => name);
    const together = names.length < 2 ? new Map() : await orFailed("", signal, () => gets.getTogether(names));
    if ("error" in together) return names.map((name) => ({ name, error: together.error }));
    const found = new Map<string, GetResult>(together);
    const missing = names.filter((name) => !found.has(name));
    for (let at = 0; at < missing.length; at += singlesAtOnce)
      await Promise.all(
        missing
          .slice(at, at + singlesAtOnce)
          .map(async (name) => found.set(name, await orFailed(name, signal, () => getOne(name)))),
      );
    return names.flatMap((name) => found.get(name) ?? []);
  });
}

/** Requests for many files each, as long as the nodes know them. */
export class ManyGets {
  readonly #connection: Connection;
  readonly #signal: AbortSignal | undefined;
  #isTogether = true;

  constructor(connection: Connection, signal: AbortSignal | undefined) {
    this.#connection = connection;
    this.#signal = signal;
  }

  /** Those that come together, by their names. @throws {NodesUnreachable} where no node has answered */
  async getTogether(names: readonly string[]): Promise<ReadonlyMap<string, WholeFile>> {
    if (!this.#isTogether) return new Map();
    let isAnswered = false;
    const onAnswer = () => {
      isAnswered = true;
    };
    try {
      const files = await retrieveTogether(this.#connection, names, this.#signal, onAnswer);
      return new Map(files.map((file) => [file.name, file]));
    } catch (error) {
      this.#signal?.throwIfAborted();
      if (error instanceof NodesUnreachable && !isAnswered) throw error;
      if (isUnknownRoute(error)) this.#isTogether = false;
      return new Map();
    }
  }
}

function retrieveTogether(
  connection: Connection,
  names: readonly string[],
  signal: AbortSignal | undefined,
  onAnswer: () => void,
): Promise<readonly WholeFile[]> {
  const path = "/v1/archive/selection?checked=true";
  return connection.ask({ method: "POST", path, json: { names }, signal }, async (open) => {
    onAnswer();
    const reader = new TarReader(piecesOf(open));
    const files: WholeFile[] = [];
    for (let entry = await reader.next(); entry !== undefined; entry = await reader.next()) {
      if (entry.sizeBytes > group.mostBytes) continue; // it was small when it was listed
      const bytes = await reader.whole();
      const sha256 = sha256Of(bytes);
      if (entry.records.get(sha256Keyword) === sha256) files.push({ name: entry.name, bytes, sha256 });
    }
    return files;
  });
}

async function* piecesOf({ answer, onMoved }: OpenAnswer): AsyncGenerator<Uint8Array> {
  const reader = answer.body?.getReader();
  for (;;) {
    const { value } = (await reader?.read()) ?? {};
    if (value === undefined) return;
    onMoved();
    yield value;
  }
}
