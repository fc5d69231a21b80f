/**
 * Keeps room for backups on a remote that uploads may fill. Without a new backup no old one expires, and so no deleted
 * file would ever free its space. The objects `reserve/<random>` take that room before any upload can, and a backup
 * that does not fit deletes them.
 */

import { DepositoError } from "../../base/errors.ts";
import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import { isFinished, isRun, mayRefer } from "../../catalog/remotes/backups.ts";
import { objectOfRow } from "../../catalog/remotes/read-remotes.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { objectRange } from "../../catalog/tables/remote-keys.ts";
import { reservePrefix } from "../../remote/layout.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import { listReserve } from "../../remote/reserve-objects.ts";
import type { RemoteError } from "../../remote/traffic.ts";
import type { MaintenanceOptions } from "../options.ts";

/** For marks, also without backups. */
const minBytes = 16 * 1024;
/** More than a usual file takes in both copies of a base. It covers a catalog that has grown since its last backup. */
const bytesPerFile = 512;
const maxPieceBytes = 4 << 20;
/** The reserve is filled up once it has less than this share of the wanted size. */
const lowShare = 0.75;

export class BackupReserve {
  readonly #options: Pick<MaintenanceOptions, "replication" | "clock" | "random">;
  /** What the reserve had at the last look. A new backup or a full remote calls for another. */
  #seen: { bytes: number; backupId?: string | undefined; error?: RemoteError | undefined } = { bytes: 0 };
  #measured: { readonly backupId: string; readonly bytes: number } | undefined;
  #filling: Promise<void> | undefined;

  constructor(options: Pick<MaintenanceOptions, "replication" | "clock" | "random">) {
    this.#options = options;
  }

  /** Call it before each upload. @throws {DepositoError} `remote-full` if there is no room; the errors of `RemoteStore` */
  async require(remote: OpenRemote, record: RemoteRecord, signal: AbortSignal): Promise<void> {
    const { backups, settings } = record;
    if (record.state !== "active") return;
    const { replication, clock } = this.#options;
    const lastBytes = await this.#lastBackupBytes(record);
    const newest = backups.at(-1);
    const { bytes, backupId, error } = this.#seen;
    const wasFull = remote.lastError !== error && remote.lastError?.code === "remote-full";
    const backupBytes = Math.max(2 * lastBytes, bytesPerFile * replication.totals().files);
    const wanted = minBytes + (settings.backupEveryMs === 0 ? 0 : backupBytes);
    if (!wasFull && backupId === newest?.id && bytes >= lowShare * wanted) return;
    const isBackingUp = newest !== undefined && !isFinished(newest);
    if (wasFull && isBackingUp && Math.abs(clock.wallMs() - newest.at) < settings.backupEveryMs)
      throw new DepositoError("remote-full", "the remote is full, and a backup needs the space that is left");
    await (this.#filling ??= this.#fill(remote, wanted, newest?.id, signal).finally(() => {
      this.#filling = undefined;
    }));
  }

  /** The newest backup's own object and both copies of its runs, which is at least what a new base of its rows takes. */
  async #lastBackupBytes({ id, backups }: RemoteRecord): Promise<number> {
    const backup = backups.findLast(isFinished);
    if (backup === undefined) return 0;
    if (this.#measured?.backupId === backup.id) return this.#measured.bytes;
    let bytes = backup.sizeBytes;
    for await (const rows of rangePages(this.#options.replication, objectRange(id)))
      for (const object of rows.map(objectOfRow))
        if (isRun(object) && mayRefer(backup, object)) bytes += object.sizeBytes;
    this.#measured = { backupId: backup.id, bytes };
    return bytes;
  }

  async #fill(
    { store, lastError }: OpenRemote,
    wanted: number,
    backupId: string | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const { random } = this.#options;
    let bytes = (await listReserve(store, signal)).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    for (const isLow = bytes < lowShare * wanted; isLow && bytes < wanted;) {
      // Random, because a store may compress.
      const piece = random.secret(Math.min(wanted - bytes, maxPieceBytes));
      await store.put(reservePrefix + random.uuid(), piece, signal);
      bytes += piece.length;
    }
    this.#seen = { bytes, backupId, error: lastError };
  }
}
