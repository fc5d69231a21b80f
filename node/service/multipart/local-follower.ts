/**
 * Follows the multipart uploads whose parts this node holds. Whenever the catalog shows the next part, the upload's
 * `Assembly` reads it, so the order of the parts and the nodes that received them do not matter.
 *
 * Only part 1 starts an assembly. One that has ended is not rebuilt, because each pause or replaced part would then
 * read the whole upload again. The completion reads whatever no assembly has read.
 */

import { DepositoError, isFatalError } from "../../base/errors.ts";
import type { BlobId, Sha256 } from "../../base/ids.ts";
import { partName } from "../../catalog/model/multipart-names.ts";
import { clusterKeyIdOf } from "../../catalog/model/seal.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { presentNodes } from "../../catalog/placement/holders.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import { type Assembly, maxIdleMs } from "../../maintenance/disk/assembly.ts";
import type { FollowedUpload, UploadFollower } from "../../peers/types.ts";
import { linkedAlgorithm } from "../deposit/choose-digest.ts";
import { hashingHolder } from "../deposit/linked-copies.ts";
import type { ServiceOptions } from "../options.ts";

/** Further uploads are not followed. */
export const maxFollowedUploads = 256;
/** Assemblies stop growing when they take this much together, which some 200 GiB of parts do. */
const maxMemoryBytes = 16 * 1024 * 1024;
/** How far an assembly may trail a part that is acknowledged, rounded up to whole parts. */
export const maxLagBytes = 32 * 1024 * 1024;

type LocalFollowerOptions = Pick<
  ServiceOptions,
  "self" | "replication" | "holder" | "clusterKeys" | "clock" | "logger" | "onFatal"
>;

interface Following {
  readonly upload: FollowedUpload;
  readonly assembly: Assembly;
  /** Set while a part is being read. Resolves after the next read has started, if there is one. Never rejects. */
  reading: Promise<void> | undefined;
}

export class LocalFollower implements UploadFollower {
  readonly #options: LocalFollowerOptions;
  readonly #byUpload = new Map<string, Following>();
  #isClosed = false;

  constructor(options: LocalFollowerOptions) {
    this.#options = options;
  }

  async notePart(upload: FollowedUpload, number: number): Promise<void> {
    await this.#options.replication.barrier();
    const part = this.#heldPart(upload, number);
    if (part === undefined) return;
    const earlier = this.#byUpload.get(keyOf(upload))?.assembly;
    const addedId = earlier?.partIds[number - 1];
    if (addedId !== undefined && addedId !== part.blob.blobId) earlier?.drop();
    const following = this.#byUpload.get(keyOf(upload)) ?? (number === 1 ? this.#start(upload, part) : undefined);
    if (following !== undefined)
      await this.#readThrough(following, number - Math.ceil(maxLagBytes / part.blob.sizeBytes));
  }

  async maskedSha256(upload: FollowedUpload, partIds: readonly BlobId[]): Promise<Sha256 | undefined> {
    await this.#options.replication.barrier();
    const following = this.#byUpload.get(keyOf(upload));
    if (following === undefined || !following.assembly.leadsTo(partIds)) return undefined;
    await this.#readThrough(following, partIds.length);
    const { assembly } = following;
    const isExact = assembly.partIds.length === partIds.length && assembly.leadsTo(partIds);
    return isExact ? (await assembly.finish([])).maskedSha256 : undefined;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const all = [...this.#byUpload.values()];
    for (const { assembly } of all) assembly.drop();
    for (const { reading } of all) await reading;
  }

  #start(upload: FollowedUpload, first: FileRecord): Following | undefined {
    const { self, replication, holder, clusterKeys } = this.#options;
    const isGone = readFile(replication.catalog, upload.clientId, upload.name) === undefined;
    if (isGone || this.#isClosed || this.#byUpload.size >= maxFollowedUploads || !this.#hasMemory()) return undefined;
    const { blob } = first;
    const hashes = hashingHolder(first) === self;
    const assembly = holder.startAssembly({
      algorithm: hashes ? linkedAlgorithm(blob) : undefined,
      key: hashes ? clusterKeys.all().find(({ id }) => id === clusterKeyIdOf(blob)) : undefined,
      minBytes: blob.sizeBytes,
    });
    const unwatch = replication.files.watch(upload.clientId, upload.name, ({ after }) => {
      if (after === undefined) assembly.drop();
    });
    assembly.ended.addEventListener("abort", () => {
      unwatch();
      this.#byUpload.delete(keyOf(upload));
    });
    const following = { upload, assembly, reading: undefined };
    this.#byUpload.set(keyOf(upload), following);
    return following;
  }

  /** Resolves when part `number` has been read, or when there is nothing to read. So it waits only for the disk. */
  async #readThrough(following: Following, number: number): Promise<void> {
    this.#readNext(following);
    while (following.reading !== undefined && following.assembly.partIds.length <= number) await following.reading;
  }

  #readNext(following: Following): void {
    const { upload, assembly, reading } = following;
    if (reading !== undefined || !assembly.isOpen || !this.#hasMemory()) return;
    const next = this.#heldPart(upload, assembly.partIds.length + 1);
    if (next !== undefined) following.reading = this.#read(following, next);
  }

  async #read(following: Following, { blob, createdAt }: FileRecord): Promise<void> {
    const { clock, logger, onFatal } = this.#options;
    // Not `updatedAt`: a part that is sent again with the same bytes keeps its old blob.
    const isFresh = Math.abs(clock.wallMs() - createdAt) < maxIdleMs;
    try {
      await following.assembly.add([blob], isFresh).finally(() => (following.reading = undefined));
      this.#readNext(following);
    } catch (error) {
      if (!(error instanceof DepositoError) || isFatalError(error)) onFatal(error);
      else logger.debug({ blob: blob.blobId, err: error }, "stopped assembling a multipart upload");
    }
  }

  #heldPart({ clientId, name }: FollowedUpload, number: number): FileRecord | undefined {
    const { self, replication } = this.#options;
    const part = readFile(replication.catalog, clientId, partName(name, number));
    return part !== undefined && presentNodes(part.holders).includes(self) ? part : undefined;
  }

  #hasMemory(): boolean {
    return this.#byUpload.values().reduce((sum, { assembly }) => sum + assembly.memoryBytes, 0) < maxMemoryBytes;
  }
}

function keyOf({ clientId, name }: FollowedUpload): string {
  return clientId + name;
}
