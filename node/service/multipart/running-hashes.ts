/**
 * Computes the SHA-256 of a multipart upload while its parts arrive, so that the completion need not hash them. That
 * works for parts 1, 2, 3… that reach this node one after the other.
 *
 *   part 1 ──► receiving ── stored ──► waiting ── completion ──► digest
 *                  ▲                      │
 *                  └──── the next part ───┘       any other part, a failure, an abort or a long wait drops the hash
 *
 * Invariant: a waiting hash has seen exactly the content of the blobs in its `blobChain`, in that order. A blob id never
 * names different bytes, so the digest holds for a completion with the same blobs, whatever other nodes did meanwhile.
 * The hashes exist only in memory. A completion that gets no digest hashes the stored parts.
 */

import { hash } from "node:crypto";
import { totalLength } from "../../base/chunks.ts";
import type { Clock } from "../../base/clock.ts";
import { type BodyHash, hashInWorker } from "../../base/hash/body-hash.ts";
import type { Sha256 } from "../../base/ids.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { sizeOf } from "../../catalog/model/seal.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { minWorkerHashBytes } from "../deposit/body-reader.ts";
import type { DepositRequest } from "../request/file-requests.ts";

/** Further uploads get no hash. A hash has a fixed size, and holds none of the upload's bytes. */
export const maxRunningHashes = 256;
/** How long a hash waits for the next part or the completion. This node is not told if the upload ends elsewhere. */
export const maxWaitMs = 5 * 60_000;

type StoredPart = Pick<FileRecord, "blob">;

interface ArrivingPart extends Pick<DepositRequest, "declaredBytes" | "encryption"> {
  /** The name of the upload's file. */
  readonly upload: FileName;
  readonly number: number;
}

interface RunningHash {
  readonly sha256: BodyHash;
  /** A digest of the ids of the hashed blobs. Unlike a list, it does not grow with the upload. */
  blobChain: string;
  /** Undefined while a part is being received. */
  waiting: { readonly nextPart: number; readonly cancelTimer: () => void } | undefined;
}

export class RunningHashes {
  readonly #clock: Clock;
  readonly #closing: AbortSignal;
  readonly #byUpload = new Map<FileName, RunningHash>();

  constructor({ clock, closing }: { readonly clock: Clock; readonly closing: AbortSignal }) {
    this.#clock = clock;
    this.#closing = closing;
    // An open hash keeps its worker thread, and so the process, alive.
    closing.addEventListener("abort", () => {
      for (const upload of this.#byUpload.keys()) this.drop(upload);
    });
  }

  /** Runs `store`, which deposits the part. It gets an `onPiece` for the deposit if the part continues the hash. */
  async receive<Stored extends StoredPart>(
    part: ArrivingPart,
    store: (onPiece: DepositRequest["onPiece"]) => Promise<Stored>,
  ): Promise<Stored> {
    const { upload } = part;
    const running = this.#resume(part) ?? this.#restart(part);
    if (running === undefined) return await store(undefined);
    const isCurrent = () => this.#byUpload.get(upload) === running;
    let hashedBytes = 0;
    try {
      const stored = await store(async (piece) => {
        hashedBytes += totalLength(piece);
        if (isCurrent()) await running.sha256.add(piece);
      });
      // A deposit that copies another file's replicas succeeds without reading its body.
      if (isCurrent() && hashedBytes === sizeOf(stored)) {
        const cancelTimer = this.#clock.after(maxWaitMs, () => this.drop(upload));
        running.blobChain = extendChain(running.blobChain, stored);
        running.waiting = { nextPart: part.number + 1, cancelTimer };
      }
      return stored;
    } finally {
      if (isCurrent() && running.waiting === undefined) this.drop(upload);
    }
  }

  /** Ends the upload's hash. Returns the SHA-256 of the content of `parts`, if exactly these were hashed. */
  async take(upload: FileName, parts: readonly StoredPart[]): Promise<Sha256 | undefined> {
    const running = this.#remove(upload);
    try {
      const isExact = running?.waiting !== undefined && running.blobChain === parts.reduce(extendChain, "");
      return isExact ? await running.sha256.digest() : undefined;
    } finally {
      running?.sha256.drop();
    }
  }

  drop(upload: FileName): void {
    this.#remove(upload)?.sha256.drop();
  }

  #resume({ upload, number }: ArrivingPart): RunningHash | undefined {
    const running = this.#byUpload.get(upload);
    if (running?.waiting?.nextPart !== number) return undefined;
    running.waiting.cancelTimer();
    running.waiting = undefined;
    return running;
  }

  /** Drops the upload's hash, and starts a new one if this part can begin it. */
  #restart({ upload, number, declaredBytes = 0, encryption }: ArrivingPart): RunningHash | undefined {
    this.drop(upload);
    // A small first part is the whole file, which is quick to hash. A file under a customer's key shows no SHA-256.
    if (number !== 1 || declaredBytes < minWorkerHashBytes || encryption?.kind === "customer") return undefined;
    if (this.#byUpload.size >= maxRunningHashes || this.#closing.aborted) return undefined;
    const running = { sha256: hashInWorker(), blobChain: "", waiting: undefined };
    this.#byUpload.set(upload, running);
    return running;
  }

  #remove(upload: FileName): RunningHash | undefined {
    const running = this.#byUpload.get(upload);
    this.#byUpload.delete(upload);
    running?.waiting?.cancelTimer();
    return running;
  }
}

function extendChain(chain: string, { blob }: StoredPart): string {
  return hash("sha256", chain + blob.blobId);
}
