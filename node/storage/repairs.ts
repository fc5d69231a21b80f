/** The file `lock/repairs`: which files of metadata this node has lately repaired, for the problem `metadata-repaired`. */

import { z } from "zod";
import type { Clock } from "../base/clock.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import { readCheckedJson, writeCheckedJson } from "./disk/checked-json-file.ts";
import { layoutOf } from "./disk/layout.ts";
import type { StorageDisk } from "./disk/storage-disk.ts";

/** Oldest first. `at` is on the node's wall clock. */
const repairList = z.array(z.object({ path: z.string(), at: z.int().min(0) })).readonly();
type RepairList = z.output<typeof repairList>;

const reportedForMs = 7 * 86_400_000;
/** Keeps the node's status small. The log has all of them. */
const maxRepairs = 10;

export class Repairs {
  readonly #clock: Pick<Clock, "wallMs">;
  readonly #logger: Logger;
  #list: RepairList = [];
  #file: { readonly disk: StorageDisk; readonly path: string } | undefined;
  #saved: Promise<void> = Promise.resolve();

  constructor(options: { readonly clock: Pick<Clock, "wallMs">; readonly logger: Logger }) {
    this.#clock = options.clock;
    this.#logger = options.logger;
  }

  /** The latest repair of each path, during the last week. */
  get recent(): RepairList {
    return this.#list.filter(({ at }) => this.#clock.wallMs() - at < reportedForMs);
  }

  /** Notes that `path` was damaged, and has been repaired. Never throws, and may be called before `open`. */
  record(path: string): void {
    this.#logger.warn({ path }, "repaired damaged metadata: check the disk");
    this.#list = latestOf([...this.#list, { path, at: Math.round(this.#clock.wallMs()) }]);
    this.#save();
  }

  /** Reads the earlier repairs, and saves all from now on. The directory must stay locked until `close`. Never fails. */
  async open(disk: StorageDisk, dataDir: string): Promise<void> {
    const path = layoutOf(dataDir).repairs;
    const earlier = await readCheckedJson(disk, path, repairList).catch(() => this.record(path));
    const hasUnsaved = this.#list.length > 0;
    this.#list = latestOf([...(earlier ?? []), ...this.#list]);
    this.#file = { disk, path };
    if (hasUnsaved) this.#save();
    await this.#saved;
  }

  close(): Promise<void> {
    this.#file = undefined;
    return this.#saved;
  }

  #save(): void {
    if (this.#file === undefined) return;
    const { disk, path } = this.#file;
    this.#saved = this.#saved
      .then(() => writeCheckedJson(disk, path, this.#list))
      .catch((error: unknown) => this.#logger.warn({ path, error: String(error) }, "could not save the repairs"));
  }
}

function latestOf(list: RepairList): RepairList {
  return list.filter((repair) => repair === list.findLast(({ path }) => path === repair.path)).slice(-maxRepairs);
}
