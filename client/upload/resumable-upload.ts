import { metadataFields, pickMetadata, tusMetadataKeys } from "../base/file-metadata.ts";
import { base64 } from "../base/headers.ts";
import { isPermanent } from "../connection/classify-error.ts";
import type { Connection, RequestOptions } from "../connection/connection.ts";
import { newIdempotencyKey } from "../connection/idempotency-key.ts";
import { readUploadPath, readUploadStatus, record, type UploadStatus } from "../connection/response-checks.ts";
import type { FailedAttempt } from "../connection/retry-policy.ts";
import { DepositoProblem, isUnexpected, NodesUnreachable } from "../errors.ts";
import type { DepositAnswerJson, FileRecordJson } from "../wire.ts";
import { type PutOptions, recordPath } from "./deposit.ts";
import type { UploadSource } from "./upload-source.ts";

/** After the last byte the node copies the file to others; if it is slower than this, it is given up. */
const minReplicationBytesPerMs = 16 * 1024;
/** How often an upload begins anew because its node was lost. */
const maxStarts = 5;
/** The time limit for asking after an upload of an earlier call. */
const resumeTimeoutMs = 5000;
/** The time limit for telling a node that an upload was given up. */
const terminateTimeoutMs = 2000;

/**
 * Deposits a large source by the tus protocol 1.0, at `/v1/uploads`: when a connection breaks, what has arrived need not be sent again.
 *
 *   begin ──► send from the offset ──last byte──► deposited
 *     ▲           │ broken     ▲
 *     │           ▼            │
 *     └──lost── ask how far ───┘
 */
export class ResumableUpload {
  readonly #connection: Connection;
  readonly #name: string;
  readonly #source: UploadSource;
  readonly #sizeBytes: number;
  readonly #options: PutOptions;
  readonly #signal: AbortSignal;
  /** The deposit's key, so that it counts once even if the upload begins anew at another node. */
  readonly #key = newIdempotencyKey();
  /** Whether an upload was lost, perhaps after its file was deposited. */
  #wasRestarted = false;
  #declaredSha256: string | undefined;

  constructor(connection: Connection, name: string, source: UploadSource, sizeBytes: number, options: PutOptions) {
    this.#connection = connection;
    this.#name = name;
    this.#source = source;
    this.#sizeBytes = sizeBytes;
    this.#options = options;
    this.#signal = source.signalWith(options.signal);
  }

  /** @throws {DigestMismatch} and what `Connection.request` does. */
  async run(): Promise<DepositAnswerJson> {
    this.#declaredSha256 = await this.#source.declareSha256(this.#signal);
    try {
      return await this.#deposit();
    } catch (error) {
      if (!this.#wasRestarted || !(error instanceof DepositoProblem)) throw error;
      const settled = await this.#resolveLostUpload(error);
      if (settled === undefined) throw error;
      return settled;
    }
  }

  async #deposit(): Promise<DepositAnswerJson> {
    const deposited = await this.#upload();
    const sha256 = (deposited.etag ?? "").replaceAll('"', "");
    this.#source.verifyDigest(sha256);
    const outcome = deposited.outcome as DepositAnswerJson["outcome"];
    const now = await this.#fetchRecord();
    return now?.sha256 === sha256 ? { ...now, outcome } : this.#synthesizeRecord(deposited, outcome, now);
  }

  /** The present file of that name, which may be another one already; undefined if there is none. */
  async #fetchRecord(): Promise<FileRecordJson | undefined> {
    const { waitSeconds } = this.#options;
    try {
      // An edit without changes returns the record like a read, and can also wait for the replicas.
      const how = waitSeconds === undefined ? { method: "GET" } : { method: "PATCH", json: {}, waitSeconds };
      const request = { ...how, path: recordPath(this.#name), signal: this.#signal };
      return await this.#connection.requestJson(request, record);
    } catch (error) {
      if (error instanceof DepositoProblem && error.slug === "file-not-found") return undefined;
      throw error;
    }
  }

  /** The known facts of a deposit that was replaced or removed since, instead of the other file's record. */
  #synthesizeRecord(
    { etag, version }: UploadStatus,
    outcome: DepositAnswerJson["outcome"],
    other: FileRecordJson | undefined,
  ): DepositAnswerJson {
    const { replicas = 1, contentType = "application/octet-stream" } = other ?? {};
    const terms = { replicas, contentType, ...pickMetadata(this.#options) };
    const now = new Date().toISOString();
    const times = { createdAt: (outcome === "created" ? undefined : other?.createdAt) ?? now, updatedAt: now };
    const bytes = { size: this.#sizeBytes, sha256: (etag ?? "").replaceAll('"', ""), etag: etag ?? "" };
    const status = { state: "safe" as const, placement: [] };
    return { name: this.#name, ...bytes, ...terms, version, ...times, ...status, outcome };
  }

  /**
   * Handles a refusal after an earlier upload was lost with its node. If the file has exactly these bytes now, the
   * earlier upload was deposited, and only therefore the precondition fails. Undefined if the refusal is right.
   */
  async #resolveLostUpload({ slug }: DepositoProblem): Promise<DepositAnswerJson | undefined> {
    if (slug !== "precondition-failed") return undefined;
    const now = await this.#fetchRecord();
    if (now === undefined || now.sha256 !== this.#source.sha256) return undefined;
    return { ...now, outcome: this.#options.ifNoneMatch === undefined ? "replaced" : "created" };
  }

  async #upload(): Promise<UploadStatus> {
    let paused = await this.#findResumable();
    for (let starts = 1; ; starts++) {
      const path = paused?.path ?? (await this.#create());
      if (paused === undefined) this.#options.onBegun?.({ path, terms: this.#fingerprint() });
      try {
        const status = await this.#sendAll(path, paused?.status);
        if (status !== undefined) return status;
        paused = undefined;
        void this.#terminate(path); // its node may be back
      } catch (error) {
        if (this.#pause(path, error)) throw error;
        // Removes the abandoned upload, whose bytes would stay until it expires. A caller that aborted does not wait
        // for that.
        const forgotten = this.#terminate(path);
        if (!this.#signal.aborted) await forgotten;
        throw error;
      }
      if (starts === maxStarts) throw new Error(`${starts} nodes were lost with what they had of ${this.#name}`);
      this.#wasRestarted = true;
    }
  }

  /** The upload that an earlier call has begun, if it can be gone on with. */
  async #findResumable(): Promise<{ readonly path: string; readonly status: UploadStatus } | undefined> {
    const { paused } = this.#options;
    if (paused === undefined) return undefined;
    const { path, terms, begun } = paused;
    try {
      const status = terms === this.#fingerprint() ? await this.#fetchStatus(path, resumeTimeoutMs) : undefined;
      // One that has ended may have been followed by other changes of the file.
      if (
        status?.outcome === null &&
        (begun === undefined || (status.offset <= begun.count && (await this.#source.resumeAfter(begun, this.#signal))))
      )
        return { path, status };
    } catch (error) {
      if (this.#isInterruption(error)) this.#options.onPaused?.(paused);
      throw error;
    }
    void this.#terminate(path);
    return undefined;
  }

  /** Leaves the upload to a later call, where the caller wants that; false: nobody would go on with it. */
  #pause(path: string, error: unknown): boolean {
    const { onPaused } = this.#options;
    const begun = onPaused !== undefined && this.#isInterruption(error) ? this.#source.stop() : undefined;
    if (begun === undefined) return false;
    onPaused?.({ path, terms: this.#fingerprint(), begun });
    return true;
  }

  #isInterruption(error: unknown): boolean {
    return this.#options.signal?.aborted === true || error instanceof NodesUnreachable;
  }

  /** As the upload's metadata has it. */
  get #metadata(): Readonly<Record<string, unknown>> {
    const { ifMatch, ifNoneMatch } = this.#options;
    const terms = Object.fromEntries(metadataFields.map((name) => [tusMetadataKeys[name], this.#options[name]]));
    return { name: this.#name, ...terms, ifMatch, ifNoneMatch };
  }

  #fingerprint(): string {
    // An upload that began with one digest cannot end with another.
    return JSON.stringify({ ...this.#metadata, size: this.#sizeBytes, sha256: this.#declaredSha256 });
  }

  async #create(): Promise<string> {
    const fields = { ...this.#metadata, sha256: this.#source.sha256, idempotencyKey: this.#key };
    const encoder = new TextEncoder();
    const metadata = Object.entries(fields)
      .filter(([, value]) => value !== undefined)
      .map(([key, value]) => `${key} ${base64(encoder.encode(String(value)))}`);
    const request = {
      ...this.#request("POST", "/v1/uploads"),
      headers: {
        ...tus,
        "upload-length": this.#sizeBytes,
        "upload-metadata": metadata.join(","),
      },
    };
    return await this.#connection.request(request, async (open) => readUploadPath(open));
  }

  /** Undefined when the upload is lost. */
  async #sendAll(path: string, begun = initialStatus): Promise<UploadStatus | undefined> {
    const startMs = performance.now();
    let retryPolicy = this.#connection.retryPolicy();
    let status: UploadStatus | undefined = begun;
    while (status?.outcome === null) {
      const offset: number = status.offset;
      const sent: FailedAttempt | { readonly value: UploadStatus } = await this.#connection.attempt(
        this.#patchRequest(path, offset),
        async (open) => {
          const after = readUploadStatus(open);
          if (after.outcome === null && after.offset <= offset) throw new Error("nothing of what was sent was kept");
          return after;
        },
      );
      if ("value" in sent) {
        status = sent.value;
        continue;
      }
      // Another offset means that a response was lost: ask for the state.
      if (isPermanent(sent.error) && !lostSlugs.includes(sent.error.slug)) throw sent.error;
      await this.#connection.failOver(sent, retryPolicy, { signal: this.#signal });
      status = await this.#fetchStatus(path, Math.max(performance.now() - startMs, 1000));
      if (status !== undefined && status.offset > offset) retryPolicy = this.#connection.retryPolicy();
    }
    return status;
  }

  #patchRequest(path: string, offset: number): RequestOptions {
    const workMs = this.#sizeBytes / minReplicationBytesPerMs;
    return {
      ...this.#request("PATCH", path),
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
  async #fetchStatus(path: string, limitMs: number): Promise<UploadStatus | undefined> {
    const headers = { ...tus, "x-http-method-override": "HEAD" }; // a refusal of HEAD itself could not say why
    try {
      return await this.#connection.request({ ...this.#request("POST", path), headers, limitMs }, async (open) =>
        readUploadStatus(open),
      );
    } catch (error) {
      this.#signal.throwIfAborted();
      if (error instanceof DepositoProblem && isPermanent(error) && !lostSlugs.includes(error.slug)) throw error;
      if (!(error instanceof NodesUnreachable || (error instanceof Error && isUnexpected(error)))) return undefined;
      // While no node answers, none takes the bytes again either: what one has is still there when the network is back.
      if (limitMs === Number.POSITIVE_INFINITY) throw error;
      return await this.#fetchStatus(path, Number.POSITIVE_INFINITY);
    }
  }

  /** Removes an abandoned upload. */
  async #terminate(path: string): Promise<void> {
    const request = { method: "DELETE", path, headers: tus, signal: AbortSignal.timeout(terminateTimeoutMs) };
    await this.#connection.attempt(request, async () => undefined).catch(() => undefined); // it expires by itself
  }

  #request(method: string, path: string) {
    return { method, path, signal: this.#signal };
  }
}

const initialStatus: UploadStatus = { offset: 0, outcome: null, etag: null, version: 0 };
const tus = { "tus-resumable": "1.0.0" };
const lostSlugs = ["upload-not-found", "upload-conflict"];
