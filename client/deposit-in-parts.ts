import { readStanding, readUpload, record, type Standing } from "./answers.ts";
import type { Ask, Connection } from "./connection.ts";
import { type PutOptions, recordPath } from "./deposit.ts";
import { DepositoProblem, isUnexpected, NodesUnreachable } from "./errors.ts";
import { isFinal } from "./failures.ts";
import { termKeys, termNames, termsOf } from "./file-terms.ts";
import { base64 } from "./header-fields.ts";
import type { Failure } from "./patience.ts";
import { newRequestKey } from "./request-key.ts";
import type { SentSource } from "./sent-source.ts";
import type { DepositAnswerJson, FileRecordJson } from "./wire.ts";

/** After the last byte the node copies the file to others; if it is slower than this, it is given up. */
const slowestBytesPerMs = 16 * 1024;
/** How often an upload begins anew because its node was lost. */
const maxBeginnings = 5;
/** The time limit for asking after an upload of an earlier call. */
const pausedMs = 5000;
/** The time limit for telling a node that an upload was given up. */
const forgetMs = 2000;

/**
 * Deposits a large source by the tus protocol 1.0, at `/v1/uploads`: when a connection breaks, what has arrived need not be sent again.
 *
 *   begin ──► send from the offset ──last byte──► deposited
 *     ▲           │ broken     ▲
 *     │           ▼            │
 *     └──lost── ask how far ───┘
 */
export class DepositInParts {
  readonly #connection: Connection;
  readonly #name: string;
  readonly #source: SentSource;
  readonly #sizeBytes: number;
  readonly #options: PutOptions;
  readonly #signal: AbortSignal;
  /** The deposit's key, so that it counts once even if the upload begins anew at another node. */
  readonly #key = newRequestKey();
  /** Whether an upload was lost, perhaps after its file was deposited. */
  #isBegunAgain = false;
  #declaredSha256: string | undefined;

  constructor(connection: Connection, name: string, source: SentSource, sizeBytes: number, options: PutOptions) {
    this.#connection = connection;
    this.#name = name;
    this.#source = source;
    this.#sizeBytes = sizeBytes;
    this.#options = options;
    this.#signal = source.signalWith(options.signal);
  }

  /** @throws {DigestMismatch} and what `Connection.ask` does. */
  async run(): Promise<DepositAnswerJson> {
    this.#declaredSha256 = await this.#source.declareSha256(this.#signal);
    try {
      return await this.#deposit();
    } catch (error) {
      if (!this.#isBegunAgain || !(error instanceof DepositoProblem)) throw error;
      const settled = await this.#settle(error);
      if (settled === undefined) throw error;
      return settled;
    }
  }

  async #deposit(): Promise<DepositAnswerJson> {
    const deposited = await this.#deposited();
    const sha256 = (deposited.etag ?? "").replaceAll('"', "");
    this.#source.confirm(sha256);
    const outcome = deposited.outcome as DepositAnswerJson["outcome"];
    const now = await this.#recordNow();
    return now?.sha256 === sha256 ? { ...now, outcome } : this.#ownRecord(deposited, outcome, now);
  }

  /** The present file of that name, which may be another one already; undefined if there is none. */
  async #recordNow(): Promise<FileRecordJson | undefined> {
    const { waitSeconds } = this.#options;
    try {
      // An edit without changes returns the record like a read, and can also wait for the replicas.
      const how = waitSeconds === undefined ? { method: "GET" } : { method: "PATCH", json: {}, waitSeconds };
      const ask = { ...how, path: recordPath(this.#name), signal: this.#signal };
      return await this.#connection.askJson(ask, record);
    } catch (error) {
      if (error instanceof DepositoProblem && error.slug === "file-not-found") return undefined;
      throw error;
    }
  }

  /** The known facts of a deposit that was replaced or removed since, instead of the other file's record. */
  #ownRecord(
    { etag, version }: Standing,
    outcome: DepositAnswerJson["outcome"],
    other: FileRecordJson | undefined,
  ): DepositAnswerJson {
    const { replicas = 1, contentType = "application/octet-stream" } = other ?? {};
    const terms = { replicas, contentType, ...termsOf(this.#options) };
    const now = new Date().toISOString();
    const times = { createdAt: (outcome === "created" ? undefined : other?.createdAt) ?? now, updatedAt: now };
    const bytes = { size: this.#sizeBytes, sha256: (etag ?? "").replaceAll('"', ""), etag: etag ?? "" };
    const standing = { state: "safe" as const, placement: [] };
    return { name: this.#name, ...bytes, ...terms, version, ...times, ...standing, outcome };
  }

  /**
   * Handles a refusal after an earlier upload was lost with its node. If the file has exactly these bytes now, the
   * earlier upload was deposited, and only therefore the precondition fails. Undefined if the refusal is right.
   */
  async #settle({ slug }: DepositoProblem): Promise<DepositAnswerJson | undefined> {
    if (slug !== "precondition-failed") return undefined;
    const now = await this.#recordNow();
    if (now === undefined || now.sha256 !== this.#source.sha256) return undefined;
    return { ...now, outcome: this.#options.ifNoneMatch === undefined ? "replaced" : "created" };
  }

  async #deposited(): Promise<Standing> {
    let paused = await this.#paused();
    for (let beginnings = 1; ; beginnings++) {
      const path = paused?.path ?? (await this.#begin());
      if (paused === undefined) this.#options.onBegun?.({ path, terms: this.#termsText() });
      try {
        const standing = await this.#sendAll(path, paused?.standing);
        if (standing !== undefined) return standing;
        paused = undefined;
        void this.#forget(path); // its node may be back
      } catch (error) {
        if (this.#pause(path, error)) throw error;
        // Removes the abandoned upload, whose bytes would stay until it expires. A caller that aborted does not wait
        // for that.
        const forgotten = this.#forget(path);
        if (!this.#signal.aborted) await forgotten;
        throw error;
      }
      if (beginnings === maxBeginnings)
        throw new Error(`${beginnings} nodes were lost with what they had of ${this.#name}`);
      this.#isBegunAgain = true;
    }
  }

  /** The upload that an earlier call has begun, if it can be gone on with. */
  async #paused(): Promise<{ readonly path: string; readonly standing: Standing } | undefined> {
    const { paused } = this.#options;
    if (paused === undefined) return undefined;
    const { path, terms, begun } = paused;
    try {
      const standing = terms === this.#termsText() ? await this.#look(path, pausedMs) : undefined;
      // One that has ended may have been followed by other changes of the file.
      if (
        standing?.outcome === null &&
        (begun === undefined || (standing.offset <= begun.count && (await this.#source.goesOn(begun, this.#signal))))
      )
        return { path, standing };
    } catch (error) {
      if (this.#isInterruption(error)) this.#options.onPaused?.(paused);
      throw error;
    }
    void this.#forget(path);
    return undefined;
  }

  /** Leaves the upload to a later call, where the caller wants that; false: nobody would go on with it. */
  #pause(path: string, error: unknown): boolean {
    const { onPaused } = this.#options;
    const begun = onPaused !== undefined && this.#isInterruption(error) ? this.#source.stop() : undefined;
    if (begun === undefined) return false;
    onPaused?.({ path, terms: this.#termsText(), begun });
    return true;
  }

  #isInterruption(error: unknown): boolean {
    return this.#options.signal?.aborted === true || error instanceof NodesUnreachable;
  }

  /** As the upload's metadata has it. */
  get #terms(): Readonly<Record<string, unknown>> {
    const { ifMatch, ifNoneMatch } = this.#options;
    const terms = Object.fromEntries(termNames.map((name) => [termKeys[name], this.#options[name]]));
    return { name: this.#name, ...terms, ifMatch, ifNoneMatch };
  }

  #termsText(): string {
    // An upload that began with one digest cannot end with another.
    return JSON.stringify({ ...this.#terms, size: this.#sizeBytes, sha256: this.#declaredSha256 });
  }

  async #begin(): Promise<string> {
    const said = { ...this.#terms, sha256: this.#source.sha256, idempotencyKey: this.#key };
    const encoder = new TextEncoder();
    const metadata = Object.entries(said)
      .filter(([, value]) => value !== undefined)
      .map(([key, value]) => `${key} ${base64(encoder.encode(String(value)))}`);
    const ask = {
      ...this.#ask("POST", "/v1/uploads"),
      headers: {
        ...tus,
        "upload-length": this.#sizeBytes,
        "upload-metadata": metadata.join(","),
      },
    };
    return await this.#connection.ask(ask, async (open) => readUpload(open));
  }

  /** Undefined when the upload is lost. */
  async #sendAll(path: string, begun = nothingSent): Promise<Standing | undefined> {
    const beganMs = performance.now();
    let patience = this.#connection.patience();
    let standing: Standing | undefined = begun;
    while (standing?.outcome === null) {
      const offset: number = standing.offset;
      const sent: Failure | { readonly value: Standing } = await this.#connection.attempt(
        this.#part(path, offset),
        async (open) => {
          const after = readStanding(open);
          if (after.outcome === null && after.offset <= offset) throw new Error("nothing of what was sent was kept");
          return after;
        },
      );
      if ("value" in sent) {
        standing = sent.value;
        continue;
      }
      // Another offset means that a response was lost: ask for the state.
      if (isFinal(sent.error) && !lostSlugs.includes(sent.error.slug)) throw sent.error;
      await this.#connection.giveUp(sent, patience, { signal: this.#signal });
      standing = await this.#look(path, Math.max(performance.now() - beganMs, 1000));
      if (standing !== undefined && standing.offset > offset) patience = this.#connection.patience();
    }
    return standing;
  }

  #part(path: string, offset: number): Ask {
    const workMs = this.#sizeBytes / slowestBytesPerMs;
    return {
      ...this.#ask("PATCH", path),
      headers: {
        ...tus,
        "upload-offset": offset,
        "content-type": "application/offset+octet-stream",
        "content-length": this.#sizeBytes - offset,
      },
      body: (onMoved) => this.#source.body(offset, onMoved, workMs),
    };
  }

  /**
   * The state of the upload; undefined when its node is gone, or stays away for `limitMs`, in which everything could be
   * sent again.
   */
  async #look(path: string, limitMs: number): Promise<Standing | undefined> {
    const headers = { ...tus, "x-http-method-override": "HEAD" }; // a refusal of HEAD itself could not say why
    try {
      return await this.#connection.ask({ ...this.#ask("POST", path), headers, limitMs }, async (open) =>
        readStanding(open),
      );
    } catch (error) {
      this.#signal.throwIfAborted();
      if (error instanceof DepositoProblem && isFinal(error) && !lostSlugs.includes(error.slug)) throw error;
      if (!(error instanceof NodesUnreachable || (error instanceof Error && isUnexpected(error)))) return undefined;
      // While no node answers, none takes the bytes again either: what one has is still there when the network is back.
      if (limitMs === Number.POSITIVE_INFINITY) throw error;
      return await this.#look(path, Number.POSITIVE_INFINITY);
    }
  }

  /** Removes an abandoned upload. */
  async #forget(path: string): Promise<void> {
    const ask = { method: "DELETE", path, headers: tus, signal: AbortSignal.timeout(forgetMs) };
    await this.#connection.attempt(ask, async () => undefined).catch(() => undefined); // it expires by itself
  }

  #ask(method: string, path: string) {
    return { method, path, signal: this.#signal };
  }
}

const nothingSent: Standing = { offset: 0, outcome: null, etag: null, version: 0 };
const tus = { "tus-resumable": "1.0.0" };
const lostSlugs = ["upload-not-found", "upload-conflict"];
