/**
 * Manages a node's `uploads/` folder, which has one file for each resumable upload. It creates, lists, opens and
 * removes these files durably for the upload service.
 */

import { join } from "node:path";
import { hasCode } from "../../base/errors.ts";
import { parseUploadId, type UploadId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { syncDirectory } from "../disk/directories.ts";
import { readFailure, unreadableAtStartMessage } from "../disk/disk-errors.ts";
import { FailStop } from "../disk/fail-stop.ts";
import { guardStaging } from "../disk/guard-staging.ts";
import { layoutOf } from "../disk/layout.ts";
import type { StorageDisk } from "../disk/storage-disk.ts";
import { UploadFile } from "./upload-file.ts";
import type { UploadRecord } from "./upload-record.ts";
import { encodeSlot, slotBytes } from "./upload-slot.ts";

export interface UploadStoreOptions {
  readonly dataDir: string;
  readonly disk: StorageDisk;
  readonly logger: Logger;
  readonly checkpointEveryBytes?: number;
}

/** An upload that was found on disk at startup. */
export interface FoundUpload {
  readonly uploadId: UploadId;
  readonly record: UploadRecord;
}

/**
 * The folder's content:
 *
 *   <dir>/uploads/<uploadId>        records and bytes (upload-file.ts)
 *   <dir>/uploads/<uploadId>.new    being created, or about to replace the file above; removed at startup
 *
 * When an upload finishes, its file is replaced by one that holds only the record.
 */
export class UploadStore {
  readonly #options: UploadStoreOptions;
  readonly #failStop = new FailStop();
  readonly #path: string;

  private constructor(options: UploadStoreOptions) {
    this.#options = options;
    this.#path = layoutOf(options.dataDir).uploads;
  }

  /** Creates the folder if it is missing. @throws {DepositoError} `storage-failed` */
  static async open(options: UploadStoreOptions): Promise<UploadStore> {
    const store = new UploadStore(options);
    const { disk, dataDir } = options;
    await store.#failStop.guard("opening the uploads", async () => {
      await disk.makeDirectory(store.#path);
      await syncDirectory(disk, dataDir);
    });
    return store;
  }

  /**
   * Removes incomplete and damaged files, and returns all uploads. Call this before any other method. Unreadable files
   * are skipped and kept until the next start.
   */
  async list(): Promise<readonly FoundUpload[]> {
    const { disk, logger } = this.#options;
    const found: FoundUpload[] = [];
    const names = await this.#failStop.guard(unreadableAtStartMessage(this.#path), () => disk.names(this.#path));
    for (const name of names) {
      const uploadId = parseUploadId(name);
      const record = uploadId && (await this.#readRecord(uploadId));
      if (record === "unreadable") logger.warn({ name }, "skipping an unreadable upload");
      else if (record !== undefined && uploadId !== undefined) found.push({ uploadId, record });
      else {
        logger.info({ name }, "removing an upload that is damaged or was never fully created");
        await this.#failStop.guard("removing an upload", () => disk.unlink(join(this.#path, name)));
      }
    }
    return found;
  }

  /**
   * Durably creates an upload's file, or replaces it with one that holds only `record`.
   * @throws {DepositoError} `not-enough-space`, `internal-error` (out of descriptors), `storage-failed`
   */
  async put(uploadId: UploadId, record: UploadRecord): Promise<void> {
    const slot = encodeSlot(0, record);
    const { disk } = this.#options;
    const path = this.#pathOf(uploadId);
    const newPath = `${path}.new`;
    try {
      const fd = await guardStaging(this.#failStop, "creating an upload", () => disk.create(newPath));
      try {
        // Allocate both slots, so that later records cannot run out of space. A finished upload gets no later records.
        const rest = record.end === undefined ? 2 * slotBytes - slot.length : 0;
        await guardStaging(this.#failStop, "creating an upload", () => disk.write(fd, [slot, Buffer.alloc(rest)], 0));
        await this.#failStop.guard("syncing an upload", () => disk.syncFile(fd));
      } finally {
        disk.close(fd);
      }
      await this.#changeNames("publishing an upload", () => disk.rename(newPath, path));
    } catch (error) {
      if (!hasCode(error, "storage-failed")) await disk.unlink(newPath);
      throw error;
    }
  }

  /**
   * Returns undefined if the upload does not exist or is damaged. The caller must dispose of the file.
   * @throws {DepositoError} `storage-unreadable`
   */
  async open(uploadId: UploadId): Promise<UploadFile | undefined> {
    const { disk, checkpointEveryBytes = 8 * 1024 * 1024 } = this.#options;
    const path = this.#pathOf(uploadId);
    try {
      if ((await disk.sizeAt(path)) === undefined) return undefined;
      return await UploadFile.open({ path, disk, failStop: this.#failStop, checkpointEveryBytes });
    } catch (error) {
      throw readFailure(path, error, "storage-unreadable");
    }
  }

  async #readRecord(uploadId: UploadId): Promise<UploadRecord | "unreadable" | undefined> {
    try {
      await using file = await this.open(uploadId);
      return file?.record;
    } catch (error) {
      if (hasCode(error, "storage-unreadable")) return "unreadable";
      throw error;
    }
  }

  /**
   * Removes an upload durably. Succeeds if it does not exist.
   * @throws {DepositoError} `internal-error` (out of descriptors)
   */
  async remove(uploadId: UploadId): Promise<void> {
    await this.#changeNames("removing an upload", () => this.#options.disk.unlink(this.#pathOf(uploadId)));
  }

  /**
   * Changes the folder and syncs it. Opens the folder first, because running out of descriptors after the change would
   * count as a disk failure.
   */
  async #changeNames(operation: string, change: () => Promise<unknown>): Promise<void> {
    const { disk } = this.#options;
    const directory = await guardStaging(this.#failStop, operation, () => disk.open(this.#path, "read"));
    try {
      await this.#failStop.guard(operation, async () => {
        await change();
        await disk.syncDirectory(directory);
      });
    } finally {
      disk.close(directory);
    }
  }

  #pathOf(uploadId: UploadId): string {
    return join(this.#path, uploadId);
  }
}
