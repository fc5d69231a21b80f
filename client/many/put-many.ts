import type { Connection } from "../connection.ts";
import type { PutOptions } from "../deposit.ts";
import { DigestMismatch, unexpectedAnswer } from "../errors.ts";
import { type FileTerms, termHeaders, termsOf } from "../file-terms.ts";
import type { ArchiveEnd, DepositedLine } from "../many-wire.ts";
import type { DepositAnswerJson } from "../wire.ts";
import { archiveOf, type FileToPut, readSmall, type SmallFile } from "./archive-of.ts";
import { changeFiles } from "./change-many.ts";
import { inGroups, type Many, resultsOf } from "./in-groups.ts";
import { type FailedFile, isUnknownRoute, orFailed, resultOf } from "./results.ts";
import { type ManyAnswers, untilDecided } from "./until-decided.ts";

export interface PutManyOptions extends FileTerms, Pick<PutOptions, "ifNoneMatch" | "signal"> {
  /** Whether a node is asked first which files it has: as long as it had some. Default: true. */
  readonly isAskedFirst?: boolean | undefined;
}

/** What a deposit of the file answers, or why it failed. */
export type PutResult = DepositAnswerJson | FailedFile;

const group = { most: 1000, mostBytes: 4 * 1024 * 1024 };
const groupsAtOnce = 2;

/** A large file, or one that could not be read, stands for itself. */
interface LoneFile {
  readonly name: string;
  readonly alone: () => Promise<PutResult>;
}

/** Deposits many files: small ones together, and only those that the cluster does not have already. */
export class ManyPuts {
  readonly #connection: Connection;
  readonly #options: PutManyOptions;
  readonly #putOne: (file: FileToPut) => Promise<DepositAnswerJson>;
  #isAskedFirst: boolean;
  /** All nodes that were asked know requests for many files. */
  #isTogether = true;

  constructor(
    connection: Connection,
    options: PutManyOptions,
    putOne: (file: FileToPut) => Promise<DepositAnswerJson>,
  ) {
    this.#connection = connection;
    this.#options = options;
    this.#isAskedFirst = options.isAskedFirst ?? true;
    this.#putOne = putOne;
  }

  /** In the order of `files`. */
  run(files: Many<FileToPut>): AsyncGenerator<PutResult, void, undefined> {
    const bytesOf = (file: SmallFile | LoneFile) => ("alone" in file ? group.mostBytes / 8 : file.bytes.length);
    const namesOf = ({ name }: SmallFile | LoneFile) => [name];
    const groups = inGroups(this.#prepared(files), { ...group, bytesOf, namesOf });
    return resultsOf(groups, { atOnce: groupsAtOnce, namesOf }, (some) => this.#putGroup(some));
  }

  async *#prepared(files: Many<FileToPut>): AsyncGenerator<SmallFile | LoneFile, void, undefined> {
    const { signal } = this.#options;
    for await (const file of files) {
      signal?.throwIfAborted();
      const small = await orFailed(file.name, signal, () => readSmall(file));
      if (small === undefined) yield { name: file.name, alone: () => this.#putAlone(file) };
      else yield "error" in small ? { name: file.name, alone: async () => small } : small;
    }
  }

  async #putGroup(files: readonly (SmallFile | LoneFile)[]): Promise<readonly PutResult[]> {
    const small = files.filter((file) => "bytes" in file);
    const together = this.putTogether(small);
    const alone: PutResult[] = [];
    for (const file of files) if ("alone" in file) alone.push(await file.alone());
    const [results, others] = [(await together).values(), alone.values()];
    return files.flatMap((file) => ("alone" in file ? others : results).next().value ?? []);
  }

  /** In the order of `files`. */
  async putTogether(files: readonly SmallFile[]): Promise<readonly PutResult[]> {
    const { signal } = this.#options;
    const results = new Map<SmallFile, PutResult>();
    try {
      if (this.#isTogether) await this.#putSmall(files, results);
    } catch (error) {
      signal?.throwIfAborted();
      if (!isUnknownRoute(error))
        return files.map((file) => results.get(file) ?? { name: file.name, error: error as Error });
      this.#isTogether = false;
    }
    return await Promise.all(
      files.map(async (each) => results.get(each) ?? (await this.#putAlone({ ...each.file, source: each.bytes }))),
    );
  }

  #putAlone(file: FileToPut): Promise<PutResult> {
    const { signal } = this.#options;
    return orFailed(file.name, signal, () => this.#putOne(this.#withCommon(file)));
  }

  /** What the file leaves out, or undefined, is as it is said for all. */
  #withCommon(file: FileToPut): FileToPut {
    const { ifNoneMatch = this.#options.ifNoneMatch } = file;
    return { ...this.#options, ...file, ...termsOf(this.#options), ...termsOf(file), ifNoneMatch };
  }

  /** Adds to `results` as it goes: what the first request has deposited stays so where the second one fails. */
  async #putSmall(files: readonly SmallFile[], results: Map<SmallFile, PutResult>): Promise<void> {
    if (this.#isAskedFirst) for (const [file, result] of await this.#known(files)) results.set(file, result);
    const left = files.filter((file) => !results.has(file));
    this.#isAskedFirst &&= results.size > 0;
    const { signal } = this.#options;
    const sent = await untilDecided(this.#connection, left, signal, (some, key) => this.#send(some, key));
    for (const [at, file] of left.entries()) if (sent[at] !== undefined) results.set(file, confirmed(file, sent[at]));
  }

  /** What comes of the files whose bytes the cluster has. */
  async #known(files: readonly SmallFile[]): Promise<readonly (readonly [SmallFile, PutResult])[]> {
    const changes = files.map(({ name, file, bytes, sha256 }) => {
      const { ifMatch, ifNoneMatch, ...said } = this.#withCommon(file);
      const deposit = { ...termsOf(said), sha256, size: bytes.length };
      return { name, ifMatch, ifNoneMatch, deposit };
    });
    const answers = await changeFiles(this.#connection, changes, this.#options.signal);
    return files.flatMap((file, at) => {
      const answer = answers[at];
      return answer !== undefined && "sha256" in answer ? [[file, answer as DepositAnswerJson] as const] : [];
    });
  }

  async #send(files: readonly SmallFile[], key: string): Promise<ManyAnswers<DepositAnswerJson>> {
    const { signal, ifNoneMatch, contentType, sourceModifiedAt, sourceMode, ...terms } = this.#options;
    const headers = {
      ...termHeaders(terms),
      "content-type": "application/x-tar",
      "if-none-match": ifNoneMatch,
      "idempotency-key": key,
    };
    const archive = archiveOf(files, { contentType, sourceModifiedAt, sourceMode });
    const ask = { method: "POST", path: "/v1/archive", headers, body: async () => archive, signal };
    return await this.#connection.ask(ask, async ({ answer, endpoint }) => {
      const lines = (await answer.text()).split("\n").filter((line) => line !== "");
      const parsed = lines.map((line) => JSON.parse(line) as DepositedLine | ArchiveEnd);
      const end = parsed.pop();
      if (end === undefined || !("files" in end) || end.files !== parsed.length)
        throw unexpectedAnswer(answer, endpoint, "and not what came of each file");
      return { endpoint, answers: parsed.map((line) => resultOf(line as DepositedLine, endpoint)) };
    });
  }
}

/** Nodes of earlier releases ignore the digests in an archive, so their answer is compared too. */
function confirmed({ name, sha256 }: SmallFile, result: PutResult): PutResult {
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
