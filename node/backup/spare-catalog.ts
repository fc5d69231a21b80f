/**
 * The catalog's spare: a backup in the node's own directory. The log is kept from its last entry on, so the two rebuild
 * a damaged catalog without loss (`startup/repair-metadata.ts`).
 */

import { DepositoError } from "../base/errors.ts";
import { type Throttle, throttlePages } from "../base/flow/background-throttle.ts";
import { type ClusterId, type LogIndex, logIndex } from "../base/ids.ts";
import type { CatalogReader } from "../catalog/model/types.ts";
import { DigestAccumulator, requireDigest } from "../catalog/tables/digest.ts";
import { readMeta } from "../catalog/tables/meta.ts";
import type { LogPosition } from "../raft/types.ts";
import { layoutOf } from "../storage/disk/layout.ts";
import type { StorageDisk } from "../storage/disk/storage-disk.ts";
import { readWholeFile, removeWholeFile, replaceWholeFile } from "../storage/disk/whole-file.ts";
import type { CatalogStore, LogStore } from "../storage/types.ts";
import { type BackupRow, readBackup, readBackupHeader } from "./read.ts";
import { writeBackup } from "./write.ts";

export interface SpareCatalogOptions {
  readonly dataDir: string;
  readonly disk: StorageDisk;
  readonly clusterId: ClusterId | undefined;
  readonly log: Pick<LogStore, "indexBeforeLast" | "positionAt" | "size">;
}

interface Pace {
  readonly throttle: Throttle;
  readonly signal: AbortSignal;
}

/** Takes one call at a time. A failure of the disk is `storage-unreadable`, because the node can run without a spare. */
export class SpareCatalog {
  readonly path: string;
  /** Undefined if there is no file. */
  sizeBytes: number | undefined;
  /** Whether reading the file has failed. */
  isDamaged = false;
  readonly #options: SpareCatalogOptions;
  #applied: LogPosition | undefined;
  #writingAt: LogIndex | undefined;

  private constructor(options: SpareCatalogOptions) {
    this.#options = options;
    this.path = layoutOf(options.dataDir).spareCatalog;
  }

  /** Reads only the file's header. */
  static async open(options: SpareCatalogOptions): Promise<SpareCatalog> {
    const { disk, clusterId, log } = options;
    const spare = new SpareCatalog(options);
    await disk.unlink(`${spare.path}.new`);
    spare.sizeBytes = await disk.sizeAt(spare.path);
    if (spare.sizeBytes === undefined) return spare;
    const header = await readBackupHeader(readWholeFile(disk, spare.path)).catch(() => undefined);
    spare.isDamaged = header === undefined;
    // An earlier release leaves the file as it is, even through a restore.
    if (header === undefined || header.clusterId !== clusterId) return spare;
    const { index, term } = header.applied;
    const isInLog = index >= spare.#logBase && index <= spare.#logBase + log.size.entries;
    if (isInLog && log.positionAt(index).term === term) spare.#applied = header.applied;
    return spare;
  }

  /** The last entry in the spare, if the log continues from there. */
  get index(): LogIndex | undefined {
    const index = this.#applied?.index;
    return this.isDamaged || index === undefined || index < this.#logBase ? undefined : index;
  }

  /** The entry after which the log must be kept. */
  get needsLogAfter(): LogIndex | undefined {
    return this.index ?? this.#writingAt;
  }

  /** Whether the disk may hold a state from before this entry. */
  hasStateBefore(index: LogIndex): boolean {
    return (this.#writingAt ?? index) < index || (this.sizeBytes !== undefined && (this.index ?? 0) < index);
  }

  /** As `readBackup`. @throws {DepositoError} `backup-damaged`, also if the file is unreadable */
  async read({ throttle, signal }: Pace, onRows: (rows: readonly BackupRow[]) => Promise<void>): Promise<void> {
    const chunks = throttlePages(throttle, signal, readWholeFile(this.#options.disk, this.path));
    try {
      await readBackup(chunks, onRows);
    } catch (cause) {
      if (signal.aborted || (cause instanceof DepositoError && cause.code !== "backup-damaged")) throw cause;
      this.isDamaged = true;
      throw new DepositoError("backup-damaged", `${this.path} is damaged`, { cause });
    } finally {
      await chunks.return();
    }
  }

  /** @throws {DepositoError} `catalog-damaged`, and then the previous spare stays */
  async renew(catalog: Pick<CatalogStore, "snapshot">, madeAt: Date, pace: Pace): Promise<void> {
    this.#writingAt = logIndex(0);
    try {
      const view = await catalog.snapshot();
      try {
        const { applied } = readMeta(view);
        this.#writingAt = applied.index;
        this.sizeBytes = await this.#change(
          replaceWholeFile(this.#options.disk, this.path, verifiedBackup(view, madeAt, pace)),
        );
        this.#applied = applied;
        this.isDamaged = false;
      } finally {
        await view.close();
      }
    } finally {
      this.#writingAt = undefined;
    }
  }

  async remove(): Promise<void> {
    this.#applied = undefined;
    await this.#change(removeWholeFile(this.#options.disk, this.path));
    this.sizeBytes = undefined;
  }

  async #change<Result>(work: Promise<Result>): Promise<Result> {
    try {
      return await work;
    } catch (cause) {
      if (cause instanceof DepositoError) throw cause;
      // The file may be in place although its last sync failed.
      this.sizeBytes ??= 0;
      throw new DepositoError("storage-unreadable", `cannot write ${this.path}: ${String(cause)}`, { cause });
    }
  }

  get #logBase(): LogIndex {
    return this.#options.log.indexBeforeLast(Number.POSITIVE_INFINITY);
  }
}

/** A row's checksum cannot show that another row is missing, so only the digest keeps damage out of the spare. */
export async function* verifiedBackup(
  view: CatalogReader,
  madeAt: Date,
  { throttle, signal }: Pace,
): AsyncGenerator<Buffer> {
  const digest = new DigestAccumulator();
  const range: CatalogReader["range"] = (bounds) =>
    throttle.run(signal, async () => {
      const rows = await view.range(bounds);
      for (const { key, value } of rows) digest.add(key, value);
      return rows;
    });
  yield* writeBackup({ get: (key) => view.get(key), range }, madeAt);
  requireDigest(digest.value, readMeta(view).digest);
}
