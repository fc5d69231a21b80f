/**
 * Reads local parts one after the other, and computes what their concatenation needs to become a linked blob: its block
 * checksums and its digests. An assembly exists only in memory, and keeps none of the bytes.
 *
 *   open ── add ──► open ── finish ──► finished         a failed read, a long wait or `drop` ends it in any state
 *
 * Invariant: the result describes exactly the blobs in `partIds`, in that order. A blob id never names different bytes,
 * so the result holds for any completion with these blobs, whatever has happened to the upload meanwhile.
 */

import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import { crcIn, type DigestScheme } from "../../base/hash/blob-digest.ts";
import { type BodyHash, hashInline, hashInWorker } from "../../base/hash/body-hash.ts";
import { combineCrcs } from "../../base/hash/combine-crcs.ts";
import { Crc64Nvme } from "../../base/hash/crc64nvme.ts";
import type { BlobId, Sha256 } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { freeBuffer } from "../../base/transient-buffers.ts";
import type { FileBlob } from "../../catalog/model/types.ts";
import type { FileKey } from "../../encryption/file-key.ts";
import { RangeOpener } from "../../encryption/sealed-file.ts";
import { BlockTable, blockCount, type Checksums, crcBytes, reseed } from "../../storage/blobs/blob-format.ts";
import type { BlobStore } from "../../storage/types.ts";

/** After this long without work an assembly ends, so that parts which have lain on the disk are verified again. */
export const maxIdleMs = 15 * 60_000;
const maxInlineHashBytes = 2 * 1024 * 1024;
/** Seeds the checksums until the completion has chosen the blob's id. */
const provisionalId = "00000000-0000-4000-8000-000000000000" as BlobId;
/** An estimate of the memory that a part's id takes. */
const partIdBytes = 128;
/** A fast read, for an estimate of the time of parts that were not read. */
const maxReadBytesPerMs = 1024 * 1024;

export interface AssemblyPlan {
  /** The algorithm of the blob's digest. Undefined if another holder computes that. */
  readonly algorithm: DigestScheme["algorithm"] | undefined;
  /** With the key of encrypted parts, the assembly also hashes their plaintext. */
  readonly key?: FileKey | undefined;
  /** The blob will have at least this size. */
  readonly minBytes: number;
}

export interface Assembled {
  readonly checksumsFor: (blobId: BlobId) => Checksums;
  /** How long it took to read the parts, or would have taken at least. */
  readonly readMs: number;
  /** The result of the plan's algorithm in hex, without the prefix of a scheme. */
  readonly digest: string | undefined;
  /** The masked SHA-256 of the plaintext, if the plan has a key and every part came with its seal. */
  readonly maskedSha256: Sha256 | undefined;
}

interface AssemblyOptions {
  readonly blobs: Pick<BlobStore, "readPart">;
  readonly clock: Clock;
}

export class Assembly {
  readonly algorithm: AssemblyPlan["algorithm"];
  readonly #options: AssemblyOptions;
  readonly #partIds: BlobId[] = [];
  readonly #table = new BlockTable(provisionalId);
  readonly #hash: BodyHash | undefined;
  readonly #ended = new AbortController();
  #plaintext: { readonly key: FileKey; readonly hash: BodyHash } | undefined;
  /** The CRC-64 so far, if that is the algorithm. Most parts have theirs in their digest, so their bytes need no pass. */
  #crc: Buffer | undefined;
  #sizeBytes = 0;
  #readMs = 0;
  /** The step that was queued last. */
  #queue: Promise<unknown> = Promise.resolve();
  #result: Promise<Assembled> | undefined;
  #cancelExpiry = (): void => undefined;

  constructor(options: AssemblyOptions, { algorithm, key, minBytes }: AssemblyPlan) {
    const startHash = minBytes > maxInlineHashBytes ? hashInWorker : hashInline;
    this.#options = options;
    this.algorithm = algorithm;
    this.#hash = algorithm === "sha256" ? startHash() : undefined;
    this.#crc = algorithm === "crc64nvme" ? new Crc64Nvme().digest() : undefined;
    this.#plaintext = key && { key, hash: startHash() };
  }

  /** The parts that have been added, including those that are still being read. */
  get partIds(): readonly BlobId[] {
    return this.#partIds;
  }

  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  get isOpen(): boolean {
    return this.#result === undefined && !this.ended.aborted;
  }

  get memoryBytes(): number {
    return this.#partIds.length * partIdBytes + blockCount(this.#sizeBytes) * crcBytes;
  }

  /** Whether the assembly has exactly these parts, or can still add the ones that it lacks. */
  leadsTo(partIds: readonly BlobId[]): boolean {
    return (
      (this.isOpen || this.#partIds.length === partIds.length) && this.#partIds.every((id, at) => id === partIds[at])
    );
  }

  /**
   * Reads the parts, after those of earlier calls. `areFresh` says that they arrived less than `maxIdleMs` ago, and so
   * were verified recently. An assembly without a digest then takes their stored CRCs where it can. The commit compares
   * the result with that of the holder that has read the bytes.
   * @throws {DepositoError} `upload-aborted` if the assembly is dropped; as `BlobStore.readPart` does
   */
  add(parts: readonly FileBlob[], areFresh = false): Promise<void> {
    invariant(this.#result === undefined, () => `${parts.length} parts were added to a finished assembly`);
    for (const { blobId, sizeBytes } of parts) {
      this.#partIds.push(blobId);
      this.#sizeBytes += sizeBytes;
    }
    return this.#enqueue(async () => {
      const { clock } = this.#options;
      const startedMs = clock.monotonicMs();
      for (const part of parts) await this.#read(part, areFresh && this.algorithm === undefined);
      this.#readMs += clock.monotonicMs() - startedMs;
    });
  }

  /** Adds the last parts. A later call, which must add none, gets the same result. @throws as `add` does */
  finish(rest: readonly FileBlob[]): Promise<Assembled> {
    // The next step fails with the same error.
    if (rest.length > 0) this.add(rest).catch(() => undefined);
    return (this.#result ??= this.#enqueue(async () => {
      const { table } = this.#table.finish();
      const digests = Promise.all([this.#hash?.digest(), this.#plaintext?.hash.digest()]);
      // A worker never answers for a hash that has been dropped.
      const [digest, sha256] = await unlessAborted(this.ended, digests);
      return {
        checksumsFor: (blobId: BlobId) => reseed(table, this.#sizeBytes, provisionalId, blobId),
        readMs: Math.max(this.#readMs, this.#sizeBytes / maxReadBytesPerMs),
        digest: digest ?? this.#crc?.toString("hex"),
        maskedSha256: sha256 && this.#plaintext?.key.mask(sha256),
      };
    }));
  }

  /** Idempotent. A read in flight stops at its next chunk. */
  drop(): void {
    if (this.ended.aborted) return;
    this.#cancelExpiry();
    this.#hash?.drop();
    this.#plaintext?.hash.drop();
    this.#ended.abort(new DepositoError("upload-aborted", "the assembly of the parts has ended"));
  }

  #enqueue<Result>(step: () => Promise<Result>): Promise<Result> {
    const done = this.#queue.then(async () => {
      this.#cancelExpiry();
      try {
        this.ended.throwIfAborted();
        const result = await step();
        this.ended.throwIfAborted();
        this.#cancelExpiry = this.#options.clock.after(maxIdleMs, () => this.drop());
        return result;
      } catch (error) {
        this.drop();
        throw error;
      }
    });
    this.#queue = done;
    return done;
  }

  async #read(part: FileBlob, skipsBlocks: boolean): Promise<void> {
    const { seal } = part;
    if (seal === undefined) {
      this.#plaintext?.hash.drop();
      this.#plaintext = undefined;
    }
    const plaintext = this.#plaintext;
    const opener = seal && plaintext && new RangeOpener(plaintext.key, seal, { start: 0, end: seal.sizeBytes });
    const storedCrc = crcIn(part.sha256);
    const running = this.#crc !== undefined && storedCrc === undefined ? new Crc64Nvme() : undefined;
    for await (const chunk of this.#options.blobs.readPart(part, this.#table, skipsBlocks)) {
      this.ended.throwIfAborted();
      running?.update(chunk);
      await this.#hash?.add([chunk]);
      const blocks = [...(opener?.update(chunk) ?? [])];
      await plaintext?.hash.add(blocks);
      for (const block of blocks) freeBuffer(block);
    }
    opener?.end();
    const crc = storedCrc ?? running?.digest();
    if (this.#crc !== undefined && crc !== undefined)
      this.#crc = combineCrcs("crc64nvme", [{ sizeBytes: part.sizeBytes, crc }], this.#crc);
  }
}
