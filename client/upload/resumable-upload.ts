/**
 * Uploads a large file with the tus protocol 1.0 at `/v1/uploads`. Each request carries one piece, so that the
 * upload passes a proxy's limits. After a broken connection, only the bytes that the node lacks are sent again.
 *
 *   create ──► send pieces from the offset ──last byte──► deposited
 *     ▲           │ broken     ▲
 *     │           ▼            │
 *     └──lost── query offset ──┘
 */

import { metadataFields, pickMetadata, tusMetadataKeys } from "../base/file-metadata.ts";
import { base64 } from "../base/headers.ts";
import { isPermanent, isProxyFailure, isSizeRefusal } from "../connection/classify-error.ts";
import type { Connection, RequestOptions } from "../connection/connection.ts";
import { newIdempotencyKey } from "../connection/idempotency-key.ts";
import { readUploadPath, readUploadStatus, record, type UploadStatus } from "../connection/response-checks.ts";
import type { AttemptFailure } from "../connection/retry-policy.ts";
import { DepositoProblem, isUnexpected, NodesUnreachable } from "../errors.ts";
import type { DepositAnswerJson, FileRecordJson } from "../wire.ts";
import { type PutOptions, recordPath } from "./deposit.ts";
import { PieceSize } from "./piece-size.ts";
import type { UploadSource } from "./upload-source.ts";

/** After the last byte, the node replicates the file. The request times out if replication is slower than this. */
const minReplicationBytesPerMs = 16 * 1024;
/** How many times an upload may start from scratch when its nodes are lost. */
const maxStarts = 5;
/** The retry timeout for querying an upload that an earlier call started. */
const resumeTimeoutMs = 5000;
/** The timeout for deleting an abandoned upload. */
const terminateTimeoutMs = 2000;

/** One `put` call that uses a resumable upload. */
export class ResumableUpload {
  readonly #connection: Connection;
  readonly #name: string;
  readonly #source: UploadSource;
  readonly #sizeBytes: number;
  readonly #options: PutOptions;
  readonly #signal: AbortSignal;
  /** The deposit's idempotency key. It stays the same if the upload restarts on another node. */
  #key = newIdempotencyKey();
  readonly #pieceSize = new PieceSize();
  /** Whether an upload or a request was lost, perhaps after its file was deposited. */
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

  /**
   * Uploads and deposits the file. `usedKey` is the idempotency key of an earlier request for the same deposit, if that
   * request may have taken effect.
   * @throws {DigestMismatch} and the errors of `Connection.request`.
   */
  async run(usedKey?: string): Promise<DepositAnswerJson> {
    this.#key = usedKey ?? this.#key;
    this.#wasRestarted = usedKey !== undefined;
    this.#declaredSha256 = await this.#source.declareSha256(this.#signal);
    try {
      return await this.#deposit();
    } catch (error) {
      if (!this.#wasRestarted || !(error instanceof DepositoProblem)) throw error;
      const settled = await this.#resolveLostUpload(error);
      if (settled === undefined) throw error;
      return settled;
    } finally {
      this.#source.close();
    }
  }

  async #deposit(): Promise<DepositAnswerJson> {
    const deposited = await this.#upload();
    const sha256 = (deposited.etag ?? "").replaceAll('"', "");
    this.#source.verifyDigest(sha256);
    const outcome = deposited.outcome as DepositAnswerJson["outcome"];
    // Do not ask for the record if the caller may not read it, because the node would list the refusal among the failed
    // requests. With `waitSeconds`, ask anyway, because the same request waits for the replicas.
    const needsRecord = deposited.mayRead || this.#options.waitSeconds !== undefined;
    const now = needsRecord ? await this.#fetchRecord() : undefined;
    return now?.sha256 === sha256 ? { ...now, outcome } : this.#synthesizeRecord(deposited, outcome, now);
  }

  /**
   * Returns the current record for the name, which may already belong to a newer deposit. Undefined if no such file
   * exists, or if the caller may add files but not read them.
   */
  async #fetchRecord(): Promise<FileRecordJson | undefined> {
    const { waitSeconds } = this.#options;
    try {
      // An empty edit returns the record like a read does, but can also wait for the replicas.
      const how = waitSeconds === undefined ? { method: "GET" } : { method: "PATCH", json: {}, waitSeconds };
      const request = { ...how, path: recordPath(this.#name), signal: this.#signal };
      return await this.#connection.requestJson(request, record);
    } catch (error) {
      const slug = error instanceof DepositoProblem ? error.slug : undefined;
      // A wait that is forbidden must not pass for one that has happened.
      if (slug === "file-not-found" || (slug === "forbidden" && waitSeconds === undefined)) return undefined;
      throw error;
    }
  }

  /** Builds a result from what is known locally, for a file whose record is gone, replaced or forbidden. */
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
   * Handles a refusal that follows a lost upload. If the file has exactly our content, the lost upload did succeed, and
   * that is why the precondition fails. Returns undefined if the refusal is genuine.
   */
  async #resolveLostUpload({ slug }: DepositoProblem): Promise<DepositAnswerJson | undefined> {
    if (slug !== "precondition-failed") return undefined;
    const now = await this.#fetchRecord();
    if (now === undefined || now.sha256 !== this.#source.sha256) return undefined;
    return { ...now, outcome: this.#options.ifNoneMatch === undefined ? "replaced" : "created" };
  }

  async #upload(): Promise<UploadStatus> {
    const { onStarted } = this.#options;
    let paused = await this.#findResumable();
    for (let starts = 1; ; starts++) {
      const path = paused?.path ?? (await this.#create());
      if (paused === undefined) onStarted?.call(this.#options, { path, terms: this.#fingerprint() });
      try {
        const status = await this.#sendAll(path, paused?.status);
        if (status !== undefined) return status;
        paused = undefined;
        void this.#terminate(path); // its node may be back
      } catch (error) {
        if (this.#pause(path, error) || isProxyFailure(error)) throw error;
        // Delete the abandoned upload, which would otherwise use space until it expires. An aborted call does not wait
        // for the deletion.
        const forgotten = this.#terminate(path);
        if (!this.#signal.aborted) await forgotten;
        throw error;
      }
      if (starts === maxStarts)
        throw new Error(
          `the upload of ${this.#name} was lost with its node ${starts} times; check the cluster and retry`,
        );
      this.#wasRestarted = true;
    }
  }

  /** Returns the upload that an earlier call started, if it can be resumed. */
  async #findResumable(): Promise<{ readonly path: string; readonly status: UploadStatus } | undefined> {
    const { paused } = this.#options;
    if (paused === undefined) return undefined;
    const { path, terms, begun } = paused;
    try {
      const status = terms === this.#fingerprint() ? await this.#fetchStatus(path, resumeTimeoutMs) : undefined;
      // A finished upload is not reused, because the file may have changed since.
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

  /**
   * Hands an interrupted upload to `onPaused`, so that a later call can resume it. Returns false if the upload will not
   * be resumed.
   */
  #pause(path: string, error: unknown): boolean {
    const { onPaused } = this.#options;
    const begun = onPaused !== undefined && this.#isInterruption(error) ? this.#source.stop() : undefined;
    if (begun === undefined) return false;
    onPaused?.({ path, terms: this.#fingerprint(), begun });
    return true;
  }

  #isInterruption(error: unknown): boolean {
    return this.#options.signal?.aborted === true || error instanceof NodesUnreachable || isProxyFailure(error);
  }

  /** The fields of the tus `Upload-Metadata` header that come from the caller. */
  get #metadata(): Readonly<Record<string, unknown>> {
    const { ifMatch, ifNoneMatch } = this.#options;
    const terms = Object.fromEntries(metadataFields.map((name) => [tusMetadataKeys[name], this.#options[name]]));
    return { name: this.#name, ...terms, ifMatch, ifNoneMatch };
  }

  #fingerprint(): string {
    // The digest is included because an upload cannot change its declared digest.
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

  /** Sends the remaining bytes, with retries. Returns undefined if the upload is lost. */
  async #sendAll(path: string, begun = initialStatus): Promise<UploadStatus | undefined> {
    const startMs = performance.now();
    let retryPolicy = this.#connection.retryPolicy();
    let status: UploadStatus | undefined = begun;
    while (status?.outcome === null) {
      const offset: number = status.offset;
      const pieceBytes = Math.min(this.#pieceSize.bytes, this.#sizeBytes - offset);
      const sent: AttemptFailure | { readonly value: UploadStatus } = await this.#sendPiece(path, offset, pieceBytes);
      if ("value" in sent) {
        status = sent.value;
        continue;
      }
      // An offset conflict means that a response was lost, so query the upload's status instead of failing.
      if (isPermanent(sent.error) && !lostSlugs.includes(sent.error.slug)) throw sent.error;
      if (!isSizeRefusal(sent.error)) {
        this.#pieceSize.failed(pieceBytes);
        await this.#connection.failOver(sent, retryPolicy, { signal: this.#signal });
      } else if (!this.#pieceSize.refused(pieceBytes)) throw sent.error;
      status = await this.#fetchStatus(path, Math.max(performance.now() - startMs, 1000));
      if (status !== undefined && status.offset > offset) retryPolicy = this.#connection.retryPolicy();
    }
    return status;
  }

  /** Makes one attempt to send a piece. If the piece passes, its time decides the size of the next. */
  #sendPiece(
    path: string,
    offset: number,
    pieceBytes: number,
  ): Promise<AttemptFailure | { readonly value: UploadStatus }> {
    const workMs = this.#sizeBytes / minReplicationBytesPerMs;
    let startMs = 0;
    const request: RequestOptions = {
      ...this.#request("PATCH", path),
      headers: {
        ...tus,
        "upload-offset": offset,
        "content-type": "application/offset+octet-stream",
        "content-length": pieceBytes,
      },
      body: async (onMoved) => {
        const body = await this.#source.body({ start: offset, end: offset + pieceBytes }, onMoved, workMs);
        startMs = performance.now(); // rereading the source says nothing about the line
        return body;
      },
    };
    return this.#connection.attempt(request, async (open) => {
      const after = readUploadStatus(open);
      if (after.outcome === null && after.offset <= offset)
        throw new Error("the node stored none of the bytes that were sent");
      this.#pieceSize.passed(pieceBytes, performance.now() - startMs);
      return after;
    });
  }

  /**
   * Returns the upload's status. Returns undefined if its node is gone or stays unreachable for `limitMs`, which is
   * about the time that resending everything would take.
   */
  async #fetchStatus(path: string, limitMs: number): Promise<UploadStatus | undefined> {
    const headers = { ...tus, "x-http-method-override": "HEAD" }; // an error response to a real HEAD has no body to explain it
    try {
      return await this.#connection.request({ ...this.#request("POST", path), headers, limitMs }, async (open) =>
        readUploadStatus(open),
      );
    } catch (error) {
      this.#signal.throwIfAborted();
      if (error instanceof DepositoProblem && [...lostSlugs, "upload-unreachable"].includes(error.slug))
        return undefined;
      if (error instanceof Error && isPermanent(error)) throw error;
      // If no node responds, restarting is pointless too. The uploaded bytes will still be there when the network is
      // back, or when a node that is stopping has started again.
      if (limitMs !== Number.POSITIVE_INFINITY) return await this.#fetchStatus(path, Number.POSITIVE_INFINITY);
      if (error instanceof NodesUnreachable || (error instanceof Error && isUnexpected(error))) throw error;
      return undefined;
    }
  }

  /** Removes an abandoned upload. */
  async #terminate(path: string): Promise<void> {
    const request = { method: "DELETE", path, headers: tus, signal: AbortSignal.timeout(terminateTimeoutMs) };
    await this.#connection.attempt(request, async () => undefined).catch(() => undefined); // otherwise the upload expires
  }

  #request(method: string, path: string) {
    return { method, path, signal: this.#signal };
  }
}

const initialStatus: UploadStatus = { offset: 0, outcome: null, etag: null, version: 0, mayRead: true };
const tus = { "tus-resumable": "1.0.0" };
const lostSlugs = ["upload-not-found", "upload-conflict"];
