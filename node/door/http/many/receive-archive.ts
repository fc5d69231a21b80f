import { type TarEntry, TarReader } from "../../../../client/tar/read.ts";
import { DepositoError, type ErrorCode } from "../../../base/errors.ts";
import { askedOf } from "../../../depot/many/one-by-one.ts";
import type { AskedOfMany, Result, SmallDeposit } from "../../../depot/many/types.ts";
import type { DepositAnswer, Depot } from "../../../depot/types.ts";
import { amongRefused, orRefused, type Refused } from "./among-refused.ts";
import { type ArchivedFile, type CommonTerms, fileIn, nameIn } from "./archived-files.ts";
import { PassedBody, readingError } from "./passed-body.ts";

/** Larger files are passed on while they come. */
const smallBytes = 64 * 1024;
const mostInBatch = 256;
const batchBytes = 1024 * 1024;
/** So many batches and larger files are deposited at a time. */
const mostUnderWay = 4;

/** What may be in memory of one archive. */
export const archiveBytes = (mostUnderWay + 1) * batchBytes;

/** Where one file is refused so, all that follow would be, each after the same time. */
const refusesAll: ReadonlySet<string> = new Set(["no-quorum", "unauthenticated"]);
/** Refusals that depend on the state of the cluster or the network: the file may be deposited when the archive is sent again. */
const mayPass: ReadonlySet<ErrorCode> = new Set([
  "digest-mismatch",
  "not-enough-space",
  "not-enough-nodes",
  "replicas-out-of-range",
  "too-many-requests",
  "no-quorum",
]);
/** So many names are remembered of such files, and of those that went by themselves. */
const mostNames = 100_000;

/** What came of a file of the archive. */
export interface Received {
  readonly name: string;
  readonly result: Result<DepositAnswer>;
}

/** Files that follow each other in the archive and are deposited together. */
interface Group {
  readonly names: ReadonlySet<string>;
  readonly results: Promise<readonly Received[]>;
}

/**
 * Deposits the files of a tar archive while it comes:
 *
 *   entries ──► small ones, gathered ──────► depositMany ─┐
 *       └─────► a larger one, as it comes ──► deposit ────┴──► results, in the order of the archive
 */
export class ArchiveReceiver {
  readonly #depot: Pick<Depot, "deposit" | "depositMany">;
  readonly #asked: AskedOfMany;
  readonly #common: CommonTerms;
  readonly #chunks: AsyncIterator<Uint8Array>;
  readonly #reader: TarReader;
  readonly #underWay: Group[] = [];
  readonly #gathered = new Map<string, SmallDeposit | Refused>();
  /** The files that were refused in a way that may pass; undefined: the request has no key, so all of it is done anew. */
  readonly #putOff: Map<string, ErrorCode> | undefined;
  /** A repeated request finds these among no batch, and would take a later small file of the name for an earlier one. */
  readonly #passed = new Set<string>();
  #gatheredBytes = 0;
  /** Whether a group that is under way has met a refusal of all. */
  #isRefused = false;

  constructor(
    depot: Pick<Depot, "deposit" | "depositMany">,
    asked: AskedOfMany,
    { hasKey, ...common }: CommonTerms & { readonly hasKey: boolean },
    body: AsyncIterable<Uint8Array>,
  ) {
    this.#depot = depot;
    this.#asked = asked;
    this.#common = common;
    this.#putOff = hasKey ? new Map() : undefined;
    this.#chunks = body[Symbol.asyncIterator]();
    this.#reader = new TarReader({ [Symbol.asyncIterator]: () => this.#chunks });
  }

  /**
   * Results as they are there.
   * @throws {DepositoError} why the archive could not be read, or deposited, to its end; what came before is deposited all the same
   */
  async *results(): AsyncGenerator<readonly Received[], void, undefined> {
    let failure: Error | undefined;
    try {
      for (let entry = await this.#reader.next(); entry !== undefined; entry = await this.#reader.next()) {
        await this.#take(entry);
        if (this.#isRefused) break;
        while (this.#underWay.length > mostUnderWay) yield* this.#first();
      }
    } catch (error) {
      failure = readingError(error);
    }
    await this.#chunks.return?.(); // else the rest of the request could not be passed over
    if (!this.#isRefused) this.#sendGathered();
    while (this.#underWay.length > 0) yield* this.#first();
    if (failure !== undefined) throw failure;
  }

  async #take(entry: TarEntry): Promise<void> {
    if (entry.otherKind === "a folder") return;
    const name = nameIn(entry, this.#common.prefix);
    // Of two files of one name the later one stays.
    if (this.#gathered.has(name) || this.#underWay.some(({ names }) => names.has(name))) {
      this.#sendGathered();
      await Promise.all(this.#underWay.map(({ results }) => results));
    }
    // A repeated request would deposit the earlier one over this one, which counts once.
    const earlier = this.#putOff?.get(name);
    if (earlier !== undefined) return this.#gather(name, { refusal: afterRefused(earlier) });
    const file = orRefused(() => fileIn(entry, this.#common));
    if ("refusal" in file) return this.#gather(name, file);
    if (entry.sizeBytes <= smallBytes && !this.#passed.has(name))
      return this.#gather(name, { ...file, bytes: await this.#reader.whole() });
    this.#sendGathered();
    await this.#pass(name, file, entry.sizeBytes);
  }

  #gather(name: string, file: SmallDeposit | Refused): void {
    this.#gathered.set(name, file);
    this.#gatheredBytes += "bytes" in file ? file.bytes.length : name.length;
    if (this.#gathered.size >= mostInBatch || this.#gatheredBytes >= batchBytes) this.#sendGathered();
  }

  #sendGathered(): void {
    if (this.#gathered.size === 0) return;
    const gathered = new Map(this.#gathered);
    this.#gathered.clear();
    this.#gatheredBytes = 0;
    this.#begin(new Set(gathered.keys()), this.#depositAll(gathered));
  }

  async #depositAll(gathered: ReadonlyMap<string, SmallDeposit | Refused>): Promise<readonly Received[]> {
    const deposit = (files: readonly SmallDeposit[]) => this.#depot.depositMany(this.#asked, files);
    const names = gathered.keys();
    const results = await amongRefused([...gathered.values()], deposit);
    return results.map((result) => ({ name: names.next().value ?? "", result }));
  }

  /** Resolves when its bytes are through, or not wanted: then the next file may come. */
  async #pass(name: string, file: ArchivedFile, sizeBytes: number): Promise<void> {
    if (this.#passed.size < mostNames) this.#passed.add(name);
    const body = new PassedBody(this.#reader);
    const deposited = this.#depot.deposit({
      ...askedOf(this.#asked, "deposit", file),
      ...file,
      body,
      declaredBytes: sizeBytes,
      bodyAwaited: false,
      wantBody: () => undefined,
    });
    const results = deposited.then(
      (answer) => [{ name, result: { answer } }],
      (error: unknown) => {
        if (!(error instanceof DepositoError)) throw error;
        return [{ name, result: { refusal: error } }];
      },
    );
    this.#begin(new Set([name]), results);
    await Promise.race([body.over, results]);
  }

  #begin(names: ReadonlySet<string>, received: Promise<readonly Received[]>): void {
    const results = received.then((all) => {
      this.#isRefused ||= all.some((each) => refusalOfAll(each) !== undefined);
      for (const each of all) this.#notePutOff(each);
      return all;
    });
    results.catch(() => undefined); // whoever takes the results hears of it
    this.#underWay.push({ names, results });
  }

  #notePutOff({ name, result }: Received): void {
    if (this.#putOff === undefined || this.#putOff.size >= mostNames) return;
    if ("refusal" in result && mayPass.has(result.refusal.code)) this.#putOff.set(name, result.refusal.code);
  }

  /** @throws {DepositoError} what is refused to all; what is under way besides is told to a repeated request */
  async *#first(): AsyncGenerator<readonly Received[], void, undefined> {
    const received = (await this.#underWay.shift()?.results) ?? [];
    const refusals = received.map(refusalOfAll);
    const refusal = refusals.find((each) => each !== undefined);
    if (refusal === undefined) return yield received;
    this.#underWay.length = 0;
    yield received.slice(0, refusals.indexOf(refusal));
    throw refusal;
  }
}

function afterRefused(code: ErrorCode): DepositoError {
  return new DepositoError(
    code,
    "an earlier file of this name in the archive was refused so: send the archive again when that has passed, or this file by itself",
  );
}

function refusalOfAll({ result }: Received): DepositoError | undefined {
  return "refusal" in result && refusesAll.has(result.refusal.code) ? result.refusal : undefined;
}
