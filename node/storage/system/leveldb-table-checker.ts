import { open, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import type { Clock } from "../../base/clock.ts";
import { sleep } from "../../base/flow/abort.ts";
import { LevelDbDamagedError, systemErrorCode } from "../disk/storage-disk.ts";
import { findTableDamage, liveTablePaths, verifyTableFile } from "./leveldb-tables.ts";

/** The pause after the start, and before looking for new tables again. */
const firstPauseMs = 2000;
const nextPauseMs = 600_000;
/** The rest after a table, as a multiple of the time that it took. */
const pauseFactor = 4;

/**
 * Compares the tables of one LevelDB with their checksums, if possible while it is in use, because a gigabyte takes seconds.
 *
 *   a table that `CHECKED` names, with its length and time ──► opened at once, and read behind that
 *   any other ───────────────────────────────────────────────► read before the LevelDB is opened
 *
 * A table is written once, so one that was sound can only have rotted since. `CHECKED` is removed at the opening, and
 * written again when all tables were read, or the LevelDB is closed. If a damaged table ends the process, the next
 * start therefore reads all tables first.
 */
export class TableChecker {
  /** The damage of a table; once it is set, nothing that the LevelDB returns can be trusted. */
  damage: string | undefined;
  readonly #folder: string;
  readonly #clock: Clock;
  readonly #closing = new AbortController();
  /** Tables found sound: since the opening, or before it. */
  readonly #verified = new Set<string>();
  readonly #previouslyVerified: ReadonlySet<string>;
  #running: Promise<void> = Promise.resolve();

  private constructor(folder: string, clock: Clock, checked: ReadonlySet<string>) {
    this.#folder = folder;
    this.#clock = clock;
    this.#previouslyVerified = checked;
  }

  /** @throws {LevelDamagedError}; what the system says of a file that cannot be read */
  static async checkBeforeOpen(folder: string, clock: Clock): Promise<TableChecker> {
    const checked = await takeChecked(folder);
    const check = new TableChecker(folder, clock, checked);
    const damage = await findTableDamage(folder, async (path) => {
      const fingerprint = await fingerprintOf(path);
      if (fingerprint === undefined || !checked.has(fingerprint)) {
        if (fingerprint !== undefined) check.#verified.add(fingerprint);
        return false;
      }
      // Its content is checked later, but an unreadable table must be found now.
      await (await open(path, "r")).close();
      return true;
    });
    if (damage !== undefined) throw new LevelDbDamagedError(damage);
    return check;
  }

  /** Reads the others, from when the LevelDB is open. */
  start(): void {
    this.#running = this.#run();
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#running;
    // Without it the next start takes longer.
    if (this.damage === undefined) await this.#write().catch(() => undefined);
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    for (let pauseMs = firstPauseMs; ; pauseMs = nextPauseMs) {
      await sleep(this.#clock, pauseMs, signal);
      if (signal.aborted) return;
      try {
        await this.#checkTables();
      } catch {
        // An unreadable table is tried again, at the latest at the next start.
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
      // Its own compactions remove tables meanwhile.
      this.damage = await orMissing(verifyTableFile(path));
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
    await writeFile(`${path}.new`, intact.join("\n"));
    await rename(`${path}.new`, path);
  }
}

async function takeChecked(folder: string): Promise<ReadonlySet<string>> {
  const path = join(folder, "CHECKED");
  const text = await readFile(path, "latin1").catch(() => "");
  await rm(path, { force: true });
  return new Set(text.split("\n"));
}

/** Of which table, how long, and when it was written. */
async function fingerprintOf(path: string): Promise<string | undefined> {
  const stats = await orMissing(stat(path, { bigint: true }));
  return stats && `${basename(path)} ${stats.size} ${stats.mtimeNs}`;
}

async function orMissing<T>(result: Promise<T>): Promise<T | undefined> {
  try {
    return await result;
  } catch (error) {
    if (systemErrorCode(error) === "ENOENT") return undefined;
    throw error;
  }
}
