import { alignedDelay, type Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { type Metrics, meterOf } from "../../base/telemetry/metrics.ts";
import type { StorageDisk } from "../../storage/disk/storage-disk.ts";
import { isLowOnSpace } from "./capacity.ts";

export interface FreeSpaceMonitorOptions {
  /** Folders that may lie on file systems of their own, by the names that `/metrics` gives them. */
  readonly folders: Readonly<Record<string, string>>;
  readonly disk: Pick<StorageDisk, "space">;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics | undefined;
  readonly minFreeBytes: number;
  /** What the replicas here take. */
  readonly usedBytes: () => number;
  /** Told each measurement but the first. */
  readonly onMeasured: (freeBytes: number) => void;
}

/** The file system of one folder. */
interface Volume {
  readonly folder: string;
  readonly path: string;
  readonly freeBytes: number;
  readonly totalBytes: number;
}

const refreshMs = 1000;
/** While there is plenty of room, and it changes by less than `steadyRatio` from one measurement to the next. */
const steadyRefreshMs = 5000;
const steadyRatio = 0.001;

/** How much room a node has where it has least, measured in the background: each second while that changes or is short. */
export class FreeSpaceMonitor {
  readonly #options: FreeSpaceMonitorOptions;
  #volumes: readonly Volume[];
  /** Folders whose room is short, which was logged. */
  readonly #lowFolders = new Set<string>();
  #cancelRefresh: () => void = () => undefined;
  #usedBytes: number | undefined;
  #closed = false;

  private constructor(options: FreeSpaceMonitorOptions, volumes: readonly Volume[]) {
    this.#options = options;
    this.#volumes = volumes;
    const { labeledGauge } = meterOf(options.metrics);
    const perVolume = (bytesOf: (volume: Volume) => number) => () =>
      this.#volumes.map((volume) => [{ folder: volume.folder }, bytesOf(volume)] as const);
    labeledGauge(
      "deposito_disk_free_bytes",
      "What this node may still write on the file system of each folder",
      ["folder"],
      perVolume(({ freeBytes }) => freeBytes),
    );
    labeledGauge(
      "deposito_disk_total_bytes",
      "What the file system of each folder has in all",
      ["folder"],
      perVolume(({ totalBytes }) => totalBytes),
    );
    this.#warnIfLow();
  }

  /** Measures once before it resolves. */
  static async open(options: FreeSpaceMonitorOptions): Promise<FreeSpaceMonitor> {
    const space = new FreeSpaceMonitor(options, await measureVolumes(options));
    space.#refreshLater(refreshMs);
    return space;
  }

  /** What an unprivileged process may still take, as last measured. */
  bytes(): number {
    return Math.min(...this.#volumes.map(({ freeBytes }) => freeBytes));
  }

  close(): void {
    this.#closed = true;
    this.#cancelRefresh();
  }

  #refreshLater(delayMs: number): void {
    if (this.#closed) return;
    const { clock } = this.#options;
    this.#cancelRefresh = clock.after(alignedDelay(clock, delayMs), () => void this.#refresh());
  }

  async #refresh(): Promise<void> {
    const { folders, logger, onMeasured, usedBytes } = this.#options;
    const [freeBefore, usedBefore] = [this.bytes(), this.#usedBytes];
    this.#usedBytes = usedBytes();
    let isSteady = false;
    try {
      this.#volumes = await measureVolumes(this.#options);
      this.#warnIfLow();
      if (!this.#closed) onMeasured(this.bytes());
      isSteady =
        this.#lowFolders.size === 0 &&
        this.#usedBytes === usedBefore &&
        Math.abs(this.bytes() - freeBefore) < steadyRatio * freeBefore;
    } catch (error) {
      // The last value stands: to invent another would refuse deposits, or fill the disk.
      logger.warn({ folders, error: String(error) }, "the free space could not be measured");
    }
    this.#refreshLater(isSteady ? steadyRefreshMs : refreshMs);
  }

  /** Once for each folder, until it has got well clear of the mark. */
  #warnIfLow(): void {
    const { logger, minFreeBytes, usedBytes } = this.#options;
    for (const { folder, path, freeBytes, totalBytes } of this.#volumes) {
      const isLow = (bytes: number) => isLowOnSpace({ freeBytes: bytes, usedBytes: usedBytes() }, { minFreeBytes });
      if (this.#lowFolders.has(folder)) {
        if (!isLow(0.9 * freeBytes)) this.#lowFolders.delete(folder);
      } else if (isLow(freeBytes)) {
        this.#lowFolders.add(folder);
        logger.warn(
          { path, freeBytes, totalBytes, minFreeBytes },
          "the disk is nearly full: make room, or add a node; at `minFreeBytes` this node takes no more files",
        );
      }
    }
  }
}

function measureVolumes({
  folders,
  disk,
}: Pick<FreeSpaceMonitorOptions, "folders" | "disk">): Promise<readonly Volume[]> {
  return Promise.all(
    Object.entries(folders).map(async ([folder, path]) => {
      return { folder, path, ...(await disk.space(path)) };
    }),
  );
}
