import { type Clock, untilBeat } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import { type Metrics, meterOf } from "../../base/metrics.ts";
import type { StorageDisk } from "../../storage/disk.ts";
import { isRoomShort } from "./room.ts";

export interface FreeSpaceOptions {
  /** Folders that may lie on file systems of their own, by the names that `/metrics` gives them. */
  readonly folders: Readonly<Record<string, string>>;
  readonly disk: Pick<StorageDisk, "room">;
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
/** While there is plenty of room, and it changes by less than `steadyShare` from one measurement to the next. */
const steadyRefreshMs = 5000;
const steadyShare = 0.001;

/** How much room a node has where it has least, measured in the background: each second while that changes or is short. */
export class FreeSpace {
  readonly #options: FreeSpaceOptions;
  #volumes: readonly Volume[];
  /** Folders whose room is short, which was logged. */
  readonly #short = new Set<string>();
  #cancelRefresh: () => void = () => undefined;
  #usedBytes: number | undefined;
  #closed = false;

  private constructor(options: FreeSpaceOptions, volumes: readonly Volume[]) {
    this.#options = options;
    this.#volumes = volumes;
    const { showEach } = meterOf(options.metrics);
    const each = (bytesOf: (volume: Volume) => number) => () =>
      this.#volumes.map((volume) => [{ folder: volume.folder }, bytesOf(volume)] as const);
    showEach(
      "deposito_disk_free_bytes",
      "What this node may still write on the file system of each folder",
      ["folder"],
      each(({ freeBytes }) => freeBytes),
    );
    showEach(
      "deposito_disk_total_bytes",
      "What the file system of each folder has in all",
      ["folder"],
      each(({ totalBytes }) => totalBytes),
    );
    this.#warn();
  }

  /** Measures once before it resolves. */
  static async open(options: FreeSpaceOptions): Promise<FreeSpace> {
    const space = new FreeSpace(options, await measured(options));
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
    this.#cancelRefresh = clock.after(untilBeat(clock, delayMs), () => void this.#refresh());
  }

  async #refresh(): Promise<void> {
    const { folders, logger, onMeasured, usedBytes } = this.#options;
    const [freeBefore, usedBefore] = [this.bytes(), this.#usedBytes];
    this.#usedBytes = usedBytes();
    let isSteady = false;
    try {
      this.#volumes = await measured(this.#options);
      this.#warn();
      if (!this.#closed) onMeasured(this.bytes());
      isSteady =
        this.#short.size === 0 &&
        this.#usedBytes === usedBefore &&
        Math.abs(this.bytes() - freeBefore) < steadyShare * freeBefore;
    } catch (error) {
      // The last value stands: to invent another would refuse deposits, or fill the disk.
      logger.warn({ folders, error: String(error) }, "the free space could not be measured");
    }
    this.#refreshLater(isSteady ? steadyRefreshMs : refreshMs);
  }

  /** Once for each folder, until it has got well clear of the mark. */
  #warn(): void {
    const { logger, minFreeBytes, usedBytes } = this.#options;
    for (const { folder, path, freeBytes, totalBytes } of this.#volumes) {
      const isShort = (bytes: number) => isRoomShort({ freeBytes: bytes, usedBytes: usedBytes() }, { minFreeBytes });
      if (this.#short.has(folder)) {
        if (!isShort(0.9 * freeBytes)) this.#short.delete(folder);
      } else if (isShort(freeBytes)) {
        this.#short.add(folder);
        logger.warn(
          { path, freeBytes, totalBytes, minFreeBytes },
          "the disk is nearly full: make room, or add a node; at `minFreeBytes` this node takes no more files",
        );
      }
    }
  }
}

function measured({ folders, disk }: Pick<FreeSpaceOptions, "folders" | "disk">): Promise<readonly Volume[]> {
  return Promise.all(
    Object.entries(folders).map(async ([folder, path]) => {
      return { folder, path, ...(await disk.room(path)) };
    }),
  );
}
