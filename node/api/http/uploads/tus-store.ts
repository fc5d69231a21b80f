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
import { parseUploadMetadata, uploadName } from "./upload-metadata.ts";

export const tusExtensions = ["creation", "creation-with-upload", "checksum", "expiration", "termination"];

export interface TusStoreOptions {
  readonly uploads: Service["uploads"];
  readonly grant: Grant;
  /** `Upload-Offset` of the request; undefined where it has none. */
  readonly offset: number | undefined;
  /** The checksum of the request's part. */
  readonly checksum: PartChecksum | undefined;
  readonly bytes: AsyncIterable<Uint8Array>;
  /** The length of the part, once all of it has come. */
  readonly arrivedBytes: () => number | undefined;
  /** Aborted when the client leaves after it has sent its whole request. */
  readonly signal: AbortSignal;
  readonly clock: Clock;
  /** Whether the question may wait for the upload's node. */
  readonly mayWait: boolean;
  /** Called when the part has completed the file, maybe after the answer. */
  readonly onDeposited: () => void;
}

/** Clients and proxies give up an answer that is silent for a minute. */
const maxSilenceMs = 20_000;
/**
 * A client that is answered before its file is deposited is asked for some of the last bytes again, each time for one less: an offset
 * that does not grow is a failure to some.
 */
const resendBytes = 256;

const retryDelayMs = 500;

/** The uploads of one client as a store of `@tus/server`, for one request. */
export class TusStore extends DataStore {
  override readonly extensions = tusExtensions;
  readonly #options: TusStoreOptions;
  /** The upload's last known state. */
  state: UploadState | undefined;
  /** Whether the client is answered before its file is deposited, and so comes back for the outcome. */
  respondedEarly = false;

  constructor(options: TusStoreOptions) {
    super();
    this.#options = options;
  }

  /** For the audit log; none where the upload is not known. */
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
    upload.id = uploadId; // the package makes the URL from it
    return upload;
  }

  override async getUpload(id: string): Promise<Upload> {
    const state = this.#acceptState(await this.#fetchState(idOf(id)));
    const { sizeBytes: size, metadata } = state;
    return new Upload({ id, offset: this.#resumeOffset(state), size, metadata: Metadata.parse(metadata) });
  }

  override async write(emptyBody: Readable, id: string, offset: number): Promise<number> {
    emptyBody.resume(); // its end is awaited
    const { uploads, grant, checksum, bytes, signal, onDeposited } = this.#options;
    const storedOffset = Math.max(offset, this.state?.offset ?? 0);
    const part = { offset: storedOffset, checksum, bytes: skipBytes(storedOffset - offset, bytes), signal };
    const appended = uploads.append(grant, idOf(id), part);
    appended.then(
      ({ end }) => end?.type === "deposited" && onDeposited(),
      () => undefined, // told to the client, now or when it comes back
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
   * tus clients ask a few times within seconds, and then give up. So a question about an upload whose node is down waits: either the node
   * is back soon, or it is noted as away, and they begin anew.
   */
  async #fetchState(uploadId: UploadId): Promise<UploadState> {
    const { uploads, grant, clock, signal, mayWait } = this.#options;
    for (const deadlineMs = clock.monotonicMs() + maxSilenceMs; ; ) {
      try {
        return await uploads.status(grant, uploadId);
      } catch (error) {
        const shouldGiveUp = !mayWait || signal.aborted || clock.monotonicMs() >= deadlineMs;
        if (shouldGiveUp || !hasCode(error, "upload-unreachable")) throw error;
      }
      await sleep(clock, retryDelayMs, signal);
    }
  }

  /** Where a client goes on: at bytes that are here already if it was told so by an early answer. */
  #resumeOffset({ offset: storedOffset, sizeBytes }: UploadState): number {
    const { offset = 0, checksum } = this.#options;
    const isFullyReceived = storedOffset >= sizeBytes - 1 && checksum === undefined;
    return isFullyReceived && offset > 0 && offset >= sizeBytes - resendBytes
      ? Math.min(offset, storedOffset)
      : storedOffset;
  }

  /** The state to tell when all bytes have come and the deposit takes long; never of a part that is the last byte alone. */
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
  if (uploadId === undefined) throw new DepositoError("upload-not-found", `there is no upload ${id}: begin it anew`);
  return uploadId;
}

/** The bytes after the first `count`. */
async function* skipBytes(count: number, bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let remaining = count;
  for await (const chunk of bytes) {
    const kept = remaining === 0 ? chunk : chunk.subarray(remaining);
    remaining -= chunk.length - kept.length;
    yield kept;
  }
}
