/**
 * Adapts the service's resumable uploads to the `DataStore` interface of `@tus/server`. `tus.ts` creates one store per
 * request.
 */

import type { Readable } from "node:stream";
import { DataStore, Metadata, Upload } from "@tus/server";
import { type Clock, repeatEvery } from "../../../base/clock.ts";
import { DepositoError, hasCode } from "../../../base/errors.ts";
import { sleep } from "../../../base/flow/abort.ts";
import { parseUploadId, type UploadId } from "../../../base/ids.ts";
import type { Grant } from "../../../service/request/grant.ts";
import type { Service } from "../../../service/service.ts";
import type { PartChecksum, UploadState } from "../../../storage/uploads/upload-holder.ts";
import type { AuditedFile } from "../../exchange.ts";
import { tusExtensions } from "./tus-options.ts";
import { parseUploadMetadata, uploadName } from "./upload-metadata.ts";

export interface TusStoreOptions {
  readonly uploads: Service["uploads"];
  readonly grant: Grant;
  /** The request's `Upload-Offset`, if any. */
  readonly offset: number | undefined;
  readonly checksum: PartChecksum | undefined;
  readonly bytes: AsyncIterable<Uint8Array>;
  /** Returns the length of the part once all of it has arrived. */
  readonly arrivedBytes: () => number | undefined;
  /** Aborted if the client disconnects after sending its whole request. */
  readonly signal: AbortSignal;
  readonly clock: Clock;
  /** Whether a status lookup may wait for the node that holds the upload. */
  readonly mayWait: boolean;
  /** Called when the part has completed the file, possibly after the response was sent. */
  readonly onDeposited: () => void;
}

/** Clients and proxies time out after a minute without a response. */
const maxSilenceMs = 20_000;
/**
 * If the response must be sent before the deposit finishes, it reports an offset up to this many bytes before the end,
 * so that the client resends those bytes. Each further response advances the offset by one, because some clients treat
 * an offset that does not grow as a failure.
 */
const resendBytes = 256;

const retryDelayMs = 500;

/** Gives access to the uploads of the requesting client only. */
export class TusStore extends DataStore {
  override readonly extensions = tusExtensions;
  readonly #options: TusStoreOptions;
  /** The upload's last known state. */
  state: UploadState | undefined;
  /**
   * Whether the response was sent before the deposit finished, so that the client will send another request for the
   * outcome.
   */
  respondedEarly = false;

  constructor(options: TusStoreOptions) {
    super();
    this.#options = options;
  }

  /** The upload's file, for the audit log. Empty if the upload is unknown. */
  get files(): readonly AuditedFile[] {
    return this.state === undefined ? [] : [{ name: uploadName(Metadata.parse(this.state.metadata)) }];
  }

  override async create(upload: Upload): Promise<Upload> {
    const { uploads, grant, signal } = this.#options;
    const { metadata = {}, size: sizeBytes = 0 } = upload;
    const info = {
      sizeBytes,
      ...parseUploadMetadata(metadata),
      metadata: Metadata.stringify(metadata),
    };
    const { uploadId } = this.#acceptState(await uploads.create(grant, info, signal));
    upload.id = uploadId; // `@tus/server` builds the upload's URL from this id
    return upload;
  }

  override async getUpload(id: string): Promise<Upload> {
    const state = this.#acceptState(await this.#fetchState(idOf(id)));
    const { sizeBytes: size, metadata } = state;
    return new Upload({ id, offset: this.#resumeOffset(state), size, metadata: Metadata.parse(metadata) });
  }

  override async write(emptyBody: Readable, id: string, offset: number): Promise<number> {
    emptyBody.resume(); // `@tus/server` waits for this stream to end
    const { uploads, grant, checksum, bytes, signal, onDeposited } = this.#options;
    const storedOffset = Math.max(offset, this.state?.offset ?? 0);
    const part = { offset: storedOffset, checksum, bytes: skipBytes(storedOffset - offset, bytes), signal };
    const appended = uploads.append(grant, idOf(id), part);
    appended.then(
      ({ end }) => end?.type === "deposited" && onDeposited(),
      () => undefined, // the client gets the error from this request or its next one
    );
    const early = this.#scheduleEarlyResponse(offset);
    try {
      return this.#acceptState(await Promise.race([appended, early.state])).offset;
    } finally {
      early.cancel();
    }
  }

  override remove(id: string): Promise<void> {
    return this.#options.uploads.remove(this.#options.grant, idOf(id));
  }

  /**
   * Retries while the upload's node is unreachable, because tus clients themselves give up after a few seconds. Either
   * the node returns soon, or it is marked as away and the client restarts the upload.
   */
  async #fetchState(uploadId: UploadId): Promise<UploadState> {
    const { uploads, grant, clock, signal, mayWait } = this.#options;
    for (const deadlineMs = clock.monotonicMs() + maxSilenceMs; ;) {
      try {
        return await uploads.status(grant, uploadId);
      } catch (error) {
        const shouldGiveUp = !mayWait || signal.aborted || clock.monotonicMs() >= deadlineMs;
        if (shouldGiveUp || !hasCode(error, "upload-unreachable")) throw error;
      }
      await sleep(clock, retryDelayMs, signal);
    }
  }

  /** The offset at which the client resumes. After an early response, it can be lower than the stored offset. */
  #resumeOffset({ offset: storedOffset, sizeBytes }: UploadState): number {
    const { offset = 0, checksum } = this.#options;
    const isFullyReceived = storedOffset >= sizeBytes - 1 && checksum === undefined;
    return isFullyReceived && offset > 0 && offset >= sizeBytes - resendBytes
      ? Math.min(offset, storedOffset)
      : storedOffset;
  }

  /**
   * Resolves `state` with an earlier offset if all bytes have arrived but the deposit is slow. Never does so for a part
   * that consists of only the last byte.
   */
  #scheduleEarlyResponse(offset: number): { readonly state: Promise<UploadState>; readonly cancel: () => void } {
    const { clock, arrivedBytes, checksum } = this.#options;
    const early = Promise.withResolvers<UploadState>();
    const stepMs = 1000;
    let silentMs = 0;
    const cancel = repeatEvery(clock, stepMs, () => {
      const { state } = this;
      if (state === undefined || checksum !== undefined) return;
      const next = Math.max(offset + 1, state.sizeBytes - resendBytes);
      if (offset + (arrivedBytes() ?? 0) !== state.sizeBytes || next >= state.sizeBytes) return;
      silentMs += stepMs;
      if (silentMs < maxSilenceMs) return;
      this.respondedEarly = true;
      early.resolve({ ...state, offset: next });
    });
    return { state: early.promise, cancel };
  }

  #acceptState(state: UploadState): UploadState {
    this.state = state;
    if (state.end?.type === "refused") throw new DepositoError(state.end.code, state.end.detail);
    return state;
  }
}

function idOf(id: string): UploadId {
  const uploadId = parseUploadId(id);
  if (uploadId === undefined)
    throw new DepositoError("upload-not-found", `there is no upload ${id}: start a new upload`);
  return uploadId;
}

/** Yields `bytes` without the first `count` bytes. */
async function* skipBytes(count: number, bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let remaining = count;
  for await (const chunk of bytes) {
    const kept = remaining === 0 ? chunk : chunk.subarray(remaining);
    remaining -= chunk.length - kept.length;
    yield kept;
  }
}
