/** Makes the thumbnails that are in view, a few at a time, and keeps the recent ones within a memory budget. */

import { signal } from "@preact/signals";

/** Files with the same content share a thumbnail, so a moved file keeps its own. */
interface Source {
  readonly etag: string;
}

export interface ThumbnailStoreOptions<File extends Source> {
  /** Resolves to undefined if the file has no thumbnail. After a rejection, the next `want` tries again. */
  readonly make: (file: File, signal: AbortSignal) => Promise<Blob | undefined>;
  readonly concurrency: number;
  readonly budgetBytes: number;
}

interface Thumbnail {
  readonly image: Blob | undefined;
  readonly costBytes: number;
}

/** Charged for each cached result, so that files without a thumbnail are bounded too. */
const overheadBytes = 1024;

export class ThumbnailStore<File extends Source> {
  readonly #options: ThumbnailStoreOptions<File>;
  /** By entity tag, from the least to the most recently wanted. */
  readonly #cache = new Map<string, Thumbnail>();
  readonly #running = new Map<string, AbortController>();
  readonly #changes = signal(0);
  #waiting = new Map<string, File>();
  #cachedBytes = 0;

  constructor(options: ThumbnailStoreOptions<File>) {
    this.#options = options;
  }

  /** Returns the thumbnail if it is ready. A component that calls this renders again when one arrives. */
  get({ etag }: Source): Blob | undefined {
    void this.#changes.value;
    return this.#cache.get(etag)?.image;
  }

  /** Makes the thumbnails of these files in order, and cancels the work on all others. */
  want(files: readonly File[]): void {
    this.cancelExcept(files);
    for (const file of files) {
      const cached = this.#cache.get(file.etag);
      if (cached === undefined) continue;
      this.#cache.delete(file.etag);
      this.#cache.set(file.etag, cached);
    }
    this.#waiting = new Map(files.map((file) => [file.etag, file]));
    this.#startWaiting();
  }

  /** Cancels the work on all other files. */
  cancelExcept(files: readonly File[]): void {
    const kept = new Set(files.map(({ etag }) => etag));
    for (const [etag, controller] of this.#running) if (!kept.has(etag)) controller.abort();
    for (const etag of this.#waiting.keys()) if (!kept.has(etag)) this.#waiting.delete(etag);
  }

  /** Cancels all work, and forgets all thumbnails. */
  clear(): void {
    this.cancelExcept([]);
    this.#evictTo(0);
  }

  #startWaiting(): void {
    for (const [etag, file] of this.#waiting) {
      const running = this.#running.get(etag);
      // A cancelled job holds its memory until it ends. A file that is wanted again waits for that.
      if (running?.signal.aborted === true) continue;
      const isNew = running === undefined && !this.#cache.has(etag);
      if (isNew && this.#running.size >= this.#options.concurrency) return;
      this.#waiting.delete(etag);
      if (isNew) void this.#run(file);
    }
  }

  async #run(file: File): Promise<void> {
    const controller = new AbortController();
    this.#running.set(file.etag, controller);
    try {
      const blob = await this.#options.make(file, controller.signal);
      if (!controller.signal.aborted) this.#store(file.etag, blob);
    } catch {
      // The tile keeps its icon. Opening the file shows the error.
    }
    this.#running.delete(file.etag);
    this.#startWaiting();
  }

  #store(etag: string, blob: Blob | undefined): void {
    const costBytes = overheadBytes + (blob?.size ?? 0);
    this.#evictTo(this.#options.budgetBytes - costBytes);
    this.#cache.set(etag, { image: blob, costBytes });
    this.#cachedBytes += costBytes;
    this.#changes.value++;
  }

  #evictTo(limitBytes: number): void {
    for (const [etag, { costBytes }] of this.#cache) {
      if (this.#cachedBytes <= limitBytes) return;
      this.#cache.delete(etag);
      this.#cachedBytes -= costBytes;
    }
  }
}
