import { join } from "node:path";
import { hasCode } from "../../../base/errors.ts";
import { type BlobId, parseBlobId, type Staged } from "../../../base/ids.ts";
import { invariant } from "../../../base/invariant.ts";
import { readFailure } from "../../disk/disk-errors.ts";
import type { FailStop } from "../../disk/fail-stop.ts";
import { guardStaging } from "../../disk/guard-staging.ts";
import type { StorageDisk } from "../../disk/storage-disk.ts";
import type { CollectResult } from "../../types.ts";
import { payloadBytes } from "../blob-format.ts";
import type { BlobMetrics } from "../blob-metrics.ts";
import { readHeader } from "../blob-reader.ts";
import { inParallel } from "../in-parallel.ts";
import { LinkFolders, ownerOfFolder } from "./link-folders.ts";

/** A stage whose bytes are synced, ready to become visible. */
export interface SealedStage {
  readonly blobId: BlobId;
  readonly stagePath: string;
  readonly sizeBytes: number;
}

export interface ShardOptions {
  readonly path: string;
  /** The open directory that this one lies in. */
  readonly parent: number;
  readonly disk: StorageDisk;
  readonly failStop: FailStop;
  readonly metrics: BlobMetrics;
  /** Blobs of so many bytes, or fewer, lie in segments nowadays. */
  readonly smallBytes: number;
}

interface QueuedChange {
  /** Whether it changed names, which must be synced then. */
  readonly work: () => Promise<boolean>;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/** Of so many blobs with a damaged header one shelf remembers when it met them; of more, with the next garbage collection. */
const maxDamagedHeaders = 1024;

/**
 * One directory of visible blobs: the only place where names appear and disappear in it.
 *
 *   publish ─┐
 *   remove  ─┼─► waiting ──► one round: every change in order ──► one sync of the directory ──► all resolve
 *   collect ─┘
 *
 * Changes that arrive during a round wait for the next and share its sync. The names that were there are counted beside the
 * rounds: a change of one that was not counted yet counts it in its stead, so that the sum is exact.
 */
export class Shard {
  /** The folders of the linked blobs here. */
  readonly links: LinkFolders;
  readonly #options: ShardOptions;
  /**
   * Undefined: no such directory yet. Held open for the life of the store: an error of the background writeback is
   * reported only to descriptors that were open when it happened, and a sync must never fail for want of a descriptor.
   */
  #directory: number | undefined;
  #preparing: Promise<void> | undefined;
  #waiting: QueuedChange[] = [];
  /** Blobs that the change in progress has removed or replaced, and that may have a folder. */
  readonly #unlinked: BlobId[] = [];
  #running = false;
  #batches: Promise<void> = Promise.resolve();
  /** Blobs whose header does not tell any more when they were staged, and a number that they were not staged after. */
  readonly #damagedHeaders = new Map<BlobId, Staged>();
  /** Where there was no directory, there is nothing to count. */
  #counted = true;
  /** Blobs that were there when the count began, and still are to be counted. */
  #uncounted: Set<BlobId> | undefined;
  /** Those of them that had a folder then. */
  #foldersAtStart: ReadonlySet<BlobId> = new Set();
  #files = 0;
  #bytes = 0;
  #smallFiles = 0;

  constructor(options: ShardOptions) {
    this.#options = options;
    this.links = new LinkFolders({ ...options, waitDurable: () => this.waitDurable() });
  }

  /** Opens and syncs the directory that an earlier run has made. */
  async openExisting(): Promise<void> {
    const { disk, path } = this.#options;
    this.#counted = false;
    this.#directory = await disk.open(path, "read");
    // Names that were changed but not synced when that run was killed are seen, and built upon, from now on.
    await disk.syncDirectory(this.#directory);
  }

  /**
   * Makes the directory, durably, unless it is there; before anything is staged for it.
   * @throws {DepositoError} `not-enough-space`
   */
  async prepare(): Promise<void> {
    if (this.#directory !== undefined) return;
    this.#preparing ??= this.#createDirectory().finally(() => {
      this.#preparing = undefined;
    });
    await this.#preparing;
  }

  pathOf(blobId: BlobId): string {
    return join(this.#options.path, blobId);
  }

  /** Makes sealed stages visible, replacing blobs of the same id; resolves once that is durable. */
  async publish(stages: readonly SealedStage[]): Promise<void> {
    const { disk, failStop, metrics, path: shardPath } = this.#options;
    invariant(this.#directory !== undefined, () => `${shardPath} was not prepared`);
    await this.#changeNames(async () => {
      for (const stage of stages) {
        const path = this.pathOf(stage.blobId);
        const replaced = await this.#sizeBeforeChange(stage.blobId);
        const isCounted = this.#excludeFromCount(stage.blobId);
        await failStop.guard("renaming a stage", () => disk.rename(stage.stagePath, path));
        this.#damagedHeaders.delete(stage.blobId);
        this.#updateUsage(isCounted ? replaced : undefined, stage.sizeBytes);
        metrics.commits.inc();
      }
      return true;
    });
  }

  /** Makes the name of a new folder durable. */
  syncNames(): Promise<void> {
    return this.#enqueue(async () => true);
  }

  /** Resolves once every name that can be seen now is durable. */
  waitDurable(): Promise<void> {
    return this.#enqueue(async () => false);
  }

  /** Removes blobs; resolves once that is durable, also for those that another call removed a moment ago. */
  async remove(blobIds: readonly BlobId[]): Promise<void> {
    if (this.#directory === undefined) return;
    await this.#changeNames(async () => {
      for (const blobId of blobIds) await this.#remove(blobId);
      return true;
    });
  }

  /** Removes those staged at `maxStaged` or before; `lastStaged` is the highest number given up to now. */
  async collect(blobIds: readonly BlobId[], maxStaged: Staged, lastStaged: () => Staged): Promise<CollectResult> {
    const collected = { files: 0, bytes: 0, lowestRemaining: undefined as Staged | undefined };
    await this.#changeNames(async () => {
      for (const blobId of blobIds) {
        const found = await this.#stagedAt(blobId, lastStaged);
        if (found === undefined) continue;
        if (found > maxStaged) {
          collected.lowestRemaining =
            collected.lowestRemaining === undefined || found < collected.lowestRemaining
              ? found
              : collected.lowestRemaining;
          continue;
        }
        collected.files += 1;
        collected.bytes += await this.#remove(blobId);
      }
      return collected.files > 0;
    });
    return collected;
  }

  /**
   * Counts what lies here, until it is `isStopped`; `usage` is exact from then on, but for what the disk did not show: that is left for
   * another call. @throws {DepositoError} `storage-unreadable`
   */
  async count(isStopped: () => boolean): Promise<void> {
    if (!this.hasUnknownBlobs) return;
    const uncounted = this.#uncounted ?? (await this.#listUncounted());
    await inParallel([...uncounted], 2, async (blobId) => {
      if (isStopped() || !uncounted.has(blobId)) return;
      try {
        const sizeBytes = await this.#sizeOf(blobId, this.#foldersAtStart.has(blobId));
        // Else it was changed meanwhile.
        if (uncounted.delete(blobId) && sizeBytes !== undefined) this.#add(1, sizeBytes);
      } catch {
        // The disk does not say: it stays among those that are still to be counted.
      }
    });
    this.#counted = !isStopped();
    if (uncounted.size === 0) this.#foldersAtStart = new Set();
    await this.links.cleanUp(isStopped);
  }

  /**
   * Counts anew if a listing had another number of blobs than the sum: files were removed or put here by hand. A node that is
   * being removed waits for a sum of nothing.
   */
  async correctCount(listed: number): Promise<void> {
    if (this.#counted) await this.links.cleanUp();
    if (this.hasUnknownBlobs || listed === this.#files) return;
    await this.#enqueue(async () => {
      // What the disk does not show now is left for the next listing: others share the round.
      await this.#recount().catch(() => undefined);
      return false;
    });
  }

  /** In a round, so that no name changes meanwhile, as one may have since the listing. */
  async #recount(): Promise<void> {
    const blobIds = await this.blobIds();
    if (blobIds.length === this.#files) return;
    const sizes = await inParallel(blobIds, 2, (blobId) => this.#sizeOf(blobId, true));
    [this.#files, this.#bytes, this.#smallFiles] = [0, 0, 0];
    for (const sizeBytes of sizes) if (sizeBytes !== undefined) this.#add(1, sizeBytes);
  }

  async #listUncounted(): Promise<Set<BlobId>> {
    let failure: { readonly error: unknown } | undefined;
    await this.#enqueue(async () => {
      try {
        const names = await this.#names();
        this.#uncounted = new Set(blobIdsIn(names));
        this.#foldersAtStart = new Set(names.flatMap((name) => ownerOfFolder(name) ?? []));
        // A crash may have come between a blob's file and its folder.
        for (const blobId of this.#foldersAtStart) this.links.markForCleanup(blobId);
      } catch (error) {
        failure = { error }; // not thrown here: others share the round, and their names must be synced
      }
      return false;
    });
    if (failure !== undefined) throw failure.error;
    return this.#uncounted ?? new Set();
  }

  /**
   * Plain bytes and number of the blobs here, replaced and removed ones left out; nothing until they are counted. A file that
   * was put here by hand may be removed before it is counted: peers would refuse a sum below nothing.
   */
  usage(): { readonly files: number; readonly bytes: number } {
    return { files: Math.max(0, this.#files), bytes: Math.max(0, this.#bytes) };
  }

  /** False only when no small blob lies here for certain, from the time before there were segments. */
  get mayHoldSmall(): boolean {
    return this.#directory !== undefined && (this.#smallFiles > 0 || this.hasUnknownBlobs);
  }

  /** Whether there are blobs here that `usage` leaves out. */
  get hasUnknownBlobs(): boolean {
    return !this.#counted || (this.#uncounted?.size ?? 0) > 0;
  }

  /** The visible blobs, in id order. Names that are no blob id are none of ours, and passed over. */
  async blobIds(): Promise<readonly BlobId[]> {
    return blobIdsIn(await this.#names()).sort();
  }

  async #names(): Promise<readonly string[]> {
    const { disk, path } = this.#options;
    if (this.#directory === undefined) return [];
    return await disk.names(path).catch((error: unknown) => {
      throw readFailure(path, error, "storage-unreadable");
    });
  }

  /** Resolves when every change begun is done. Nothing may be begun afterwards. */
  async close(): Promise<void> {
    await this.links.close();
    await this.#batches;
    if (this.#directory !== undefined) this.#options.disk.close(this.#directory);
  }

  /** Removes one blob; the plain bytes that it had. */
  async #remove(blobId: BlobId): Promise<number> {
    const { disk, failStop } = this.#options;
    const removed = await this.#sizeBeforeChange(blobId);
    const isCounted = this.#excludeFromCount(blobId);
    await failStop.guard("removing a blob", () => disk.unlink(this.pathOf(blobId)));
    this.#damagedHeaders.delete(blobId);
    this.#updateUsage(isCounted ? removed : undefined, undefined);
    return removed ?? 0;
  }

  /** Whether the sum has what is about to change; if not, it will not be counted any more. */
  #excludeFromCount(blobId: BlobId): boolean {
    return this.#uncounted === undefined ? this.#counted : !this.#uncounted.delete(blobId);
  }

  /** Undefined where it is not there, or the disk does not say: only the sum of all depends on it. */
  async #sizeBeforeChange(blobId: BlobId): Promise<number | undefined> {
    try {
      const names = await this.links.namesOf(blobId);
      if (names.length > 0) this.#unlinked.push(blobId);
      return await this.#sizeOf(blobId, names.length > 0);
    } catch {
      this.links.markForCleanup(blobId);
      return undefined;
    }
  }

  /** The plain bytes of a blob; undefined where it is not there. */
  async #sizeOf(blobId: BlobId, mayBeLinked: boolean): Promise<number | undefined> {
    const lengthBytes = await this.#options.disk.sizeAt(this.pathOf(blobId));
    if (lengthBytes === undefined) return undefined;
    return (mayBeLinked ? await this.links.sizeOf(blobId) : undefined) ?? payloadBytes(lengthBytes);
  }

  /**
   * The number a visible blob was staged with; where its header is damaged, one that it was not staged after: what was seen
   * once was staged before that. Undefined: it is not there, or cannot be told now. Never fails: others share the round.
   */
  async #stagedAt(blobId: BlobId, lastStaged: () => Staged): Promise<Staged | undefined> {
    try {
      return (await readHeader({ blobId, path: this.pathOf(blobId), disk: this.#options.disk, onFailure })).staged;
    } catch (error) {
      if (!hasCode(error, "blob-damaged")) return undefined;
      const seen = this.#damagedHeaders.get(blobId) ?? lastStaged();
      if (this.#damagedHeaders.size < maxDamagedHeaders) this.#damagedHeaders.set(blobId, seen);
      return this.#damagedHeaders.has(blobId) ? seen : undefined;
    }
  }

  async #createDirectory(): Promise<void> {
    const { disk, failStop, path, parent } = this.#options;
    await guardStaging(failStop, "making a directory", () => disk.makeDirectory(path));
    await failStop.guard("syncing a directory", () => disk.syncDirectory(parent));
    this.#directory = await guardStaging(failStop, "opening a directory", () => disk.open(path, "read"));
  }

  #updateUsage(oldSizeBytes: number | undefined, newSizeBytes: number | undefined): void {
    // Before the names were listed, nothing is known of the sum.
    if (!this.#counted && this.#uncounted === undefined) return;
    if (oldSizeBytes !== undefined) this.#add(-1, oldSizeBytes);
    if (newSizeBytes !== undefined) this.#add(1, newSizeBytes);
  }

  #add(files: 1 | -1, sizeBytes: number): void {
    this.#files += files;
    this.#bytes += files * sizeBytes;
    if (sizeBytes <= this.#options.smallBytes) this.#smallFiles += files;
  }

  /** Folders are removed behind the round: one may have thousands of files, and others must not wait for that. */
  async #changeNames(work: QueuedChange["work"]): Promise<void> {
    let unlinked: readonly BlobId[] = [];
    await this.#enqueue(async () => {
      const areChanged = await work();
      unlinked = this.#unlinked.splice(0);
      return areChanged;
    });
    for (const blobId of unlinked) await this.links.removeIfUnused(blobId);
  }

  #enqueue(work: QueuedChange["work"]): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ work, resolve, reject });
      if (this.#running) return;
      this.#running = true;
      this.#batches = this.#runBatches();
    });
  }

  async #runBatches(): Promise<void> {
    const { failStop } = this.#options;
    await Promise.resolve(); // calls of the same moment share the first round
    while (this.#waiting.length > 0) {
      const batch = this.#waiting.splice(0);
      try {
        failStop.check();
        let areNamesChanged = false;
        for (const change of batch) areNamesChanged = (await change.work()) || areNamesChanged;
        if (areNamesChanged) await this.#sync();
        for (const change of batch) change.resolve();
      } catch (error) {
        for (const change of batch) change.reject(error);
      }
    }
    this.#running = false;
  }

  async #sync(): Promise<void> {
    const { disk, failStop, metrics } = this.#options;
    const directory = this.#directory;
    invariant(directory !== undefined, () => `${this.#options.path} is not there, and its names have changed`);
    await failStop.guard("syncing a directory", () => disk.syncDirectory(directory));
    metrics.directorySyncs.inc();
  }
}

function blobIdsIn(names: readonly string[]): BlobId[] {
  return names.map(parseBlobId).filter((blobId) => blobId !== undefined);
}

/** These bytes are not read: what is only looked at for being removed is no news. */
function onFailure(): void {}
