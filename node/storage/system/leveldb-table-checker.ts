/**
 * Schedules checksum verification of a LevelDB's table files. Verifying a gigabyte takes seconds, so tables that passed
 * in an earlier run are rechecked in the background instead of delaying startup.
 *
 *   a table listed in the file `CHECKED`, with the same size and mtime ──► verified after the database is opened
 *   any other table ─────────────────────────────────────────────────────► verified before the database is opened
 *   every table, while the database is in use ───────────────────────────► verified again, in turn
 */

import { open, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import type { Clock } from "../../base/clock.ts";
import { sleep } from "../../base/flow/abort.ts";
import { LevelDbDamagedError, orMissing } from "../disk/storage-disk.ts";
import { findTableDamage, liveTablePaths, verifyTableFile } from "./leveldb-tables.ts";

/** The delay before the first pass, and between later passes, which look for new tables. */
const firstPauseMs = 2000;
const nextPauseMs = 600_000;
/** Throttle: the pause after each table, as a multiple of the time spent verifying it. */
const pauseFactor = 4;
/** While the database is in use, tables of about this size are verified again after each such pause. */
const recheck = { pauseMs: 10_000, bytes: 4 << 20 };

/**
 * Verifies the tables of one LevelDB. Tables are immutable, so only bit rot can damage one that has passed before.
 * `CHECKED` is removed on open, and rewritten after each full pass and on close. If a damaged table crashes the process
 * before then, the next start verifies all tables first.
 */
export class TableChecker {
  /** Describes a damaged table. Once this is set, nothing that the database returns can be trusted. */
  damage: string | undefined;
  readonly #folder: string;
  readonly #clock: Clock;
  readonly #closing = new AbortController();
  /** The tables verified in this run, and those verified in earlier runs. */
  readonly #verified = new Set<string>();
  readonly #previouslyVerified: ReadonlySet<string>;
  #written: string | undefined;
  #running: Promise<void> = Promise.resolve();
  #rechecking: Promise<void> | undefined;
  /** The tables that the current round has yet to verify again. */
  #round: string[] = [];

  constructor(folder: string, clock: Clock, checked: ReadonlySet<string> = new Set()) {
    this.#folder = folder;
    this.#clock = clock;
    this.#previouslyVerified = checked;
  }

  /** @throws {LevelDbDamagedError}; the system error for an unreadable file */
  static async checkBeforeOpen(folder: string, clock: Clock): Promise<TableChecker> {
    const checked = await readAndRemoveCheckedFile(folder);
    const check = new TableChecker(folder, clock, checked);
    const damage = await findTableDamage(folder, async (path) => {
      const fingerprint = await fingerprintOf(path);
      if (fingerprint === undefined || !checked.has(fingerprint)) {
        if (fingerprint !== undefined) check.#verified.add(fingerprint);
        return false;
      }
      // The content is verified later, but an unreadable table must be detected before opening.
      await (await open(path, "r")).close();
      return true;
    });
    if (damage !== undefined) throw new LevelDbDamagedError(damage);
    return check;
  }

  /** Starts verifying the remaining tables in the background. Call it once the database is open. */
  start(): void {
    this.#running = this.#run();
  }

  /** Call it for each lookup and write. Scans do not count, because the jobs of an idle node make them too. */
  noteUse(): void {
    this.#rechecking ??= this.#recheck()
      // A compaction has deleted the table, or the table is unreadable. The round goes on with the next.
      .catch(() => undefined)
      .finally(() => (this.#rechecking = undefined));
  }

  async #recheck(): Promise<void> {
    const { signal } = this.#closing;
    await sleep(this.#clock, recheck.pauseMs, signal);
    if (signal.aborted) return;
    if (this.#round.length === 0) this.#round = [...((await liveTablePaths(this.#folder)) ?? [])];
    for (let bytes = 0; bytes < recheck.bytes;) {
      const path = this.#round.pop();
      if (path === undefined) return;
      bytes += (await stat(path)).size;
      const found = await verifyTableFile(path);
      this.damage ??= found;
    }
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#running;
    await this.#rechecking;
    // Failing to write `CHECKED` only slows down the next start.
    if (this.damage === undefined) await this.#write().catch(() => undefined);
    else await forgetVerifiedTables(this.#folder).catch(() => undefined);
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    for (let pauseMs = firstPauseMs; ; pauseMs = nextPauseMs) {
      await sleep(this.#clock, pauseMs, signal);
      if (signal.aborted) return;
      try {
        await this.#checkTables();
      } catch {
        // An unreadable table is retried in the next pass or at the next start.
      }
      if (this.damage !== undefined) return;
    }
  }

  async #checkTables(): Promise<void> {
    const { signal } = this.#closing;
    for (const path of (await liveTablePaths(this.#folder)) ?? []) {
      const fingerprint = await fingerprintOf(path);
      if (fingerprint === undefined || this.#verified.has(fingerprint)) continue;
      const startMs = this.#clock.monotonicMs();
      // A concurrent compaction may have deleted the table.
      const found = await orMissing(verifyTableFile(path));
      this.damage ??= found;
      if (this.damage !== undefined) return;
      this.#verified.add(fingerprint);
      await sleep(this.#clock, pauseFactor * (this.#clock.monotonicMs() - startMs), signal);
      if (signal.aborted) return;
    }
    await this.#write();
  }

  async #write(): Promise<void> {
    const fingerprints = await Promise.all(((await liveTablePaths(this.#folder)) ?? []).map(fingerprintOf));
    const intact = fingerprints.filter(
      (fingerprint) =>
        fingerprint !== undefined && (this.#verified.has(fingerprint) || this.#previouslyVerified.has(fingerprint)),
    );
    const path = join(this.#folder, "CHECKED");
    const text = intact.join("\n");
    // A write would wake the disk of an idle node.
    if (text === this.#written) return;
    await writeFile(`${path}.new`, text);
    await rename(`${path}.new`, path);
    this.#written = text;
  }
}

/** Implements `StorageDisk.forgetVerifiedTables`. */
export async function forgetVerifiedTables(folder: string): Promise<void> {
  await rm(join(folder, "CHECKED"), { force: true });
}

async function readAndRemoveCheckedFile(folder: string): Promise<ReadonlySet<string>> {
  const path = join(folder, "CHECKED");
  const text = await readFile(path, "latin1").catch(() => "");
  await rm(path, { force: true });
  return new Set(text.split("\n"));
}

/** Identifies a table by name, size and mtime. Returns undefined if it does not exist. */
async function fingerprintOf(path: string): Promise<string | undefined> {
  const stats = await orMissing(stat(path, { bigint: true }));
  return stats && `${basename(path)} ${stats.size} ${stats.mtimeNs}`;
}
