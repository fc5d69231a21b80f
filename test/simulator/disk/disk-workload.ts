/** A random workload on a node's log, catalog and blob store, for the crash and damage tests. */

import { hash } from "node:crypto";
import type { Random } from "../../../node/base/clock.ts";
import { hasCode } from "../../../node/base/errors.ts";
import type { BlobId, Incarnation, Sha256 } from "../../../node/base/ids.ts";
import { type Logger, silentLogger } from "../../../node/base/telemetry/logger.ts";
import { type BlobStoreOnDisk, openBlobStore } from "../../../node/storage/blobs/blob-store.ts";
import type { StorageDisk } from "../../../node/storage/disk/storage-disk.ts";
import type { CatalogStore, OpenedStores } from "../../../node/storage/types.ts";
import { tinySegments } from "../../storage/blobs/blob-harness.ts";
import { stream, type TestBlob } from "../../storage/blobs/builders.ts";
import { appliedRow, base, entry, founding, openDirectory, position, vote } from "../../storage/support.ts";
import { rowsAfter, writesOf } from "../../storage/workload.ts";
import type { AckHistory, BlobState } from "./ack-history.ts";

export interface DiskWorkloadOptions {
  readonly disk: StorageDisk;
  readonly random: Random;
  readonly history: AckHistory;
  /** Called once the reopened stores have passed the check against the history. */
  readonly onOpen: () => void;
}

const path = "/n1";
/** Blobs up to this size are stored in segments. */
export const smallBlobBytes = 10_000;
const incarnation = "11111111-1111-4111-8111-111111111111" as Incarnation;

/** How often the writer keeps trying after a disk failure. None of these attempts may be acknowledged. */
const attemptsAfterFailure = 20;

/** Opens the stores, checks them against the history, and writes at random. Returns only after a disk failure. */
export async function runDiskWorkload(options: DiskWorkloadOptions): Promise<void> {
  const { disk, history, onOpen } = options;
  try {
    const { stores, blobs } = await openAll(disk);
    await history.check(stores, blobs);
    onOpen();
    await Promise.all([new LogAndCatalogWriter(options, stores).run(), storeBlobs(options, blobs)]);
  } catch (error) {
    if (!hasCode(error, "storage-failed")) throw error;
  }
}

/** Opens a node's stores and blobs, and bootstraps a blank directory. */
export async function openAll(
  disk: StorageDisk,
  logger: Logger = silentLogger,
): Promise<{ readonly stores: OpenedStores; readonly blobs: BlobStoreOnDisk }> {
  const directory = await openDirectory({ path, disk });
  if (directory.identity === undefined) await directory.claim(incarnation);
  if (directory.identity?.clusterId === undefined) await directory.bootstrap(founding, [appliedRow(base)], base);
  const stores = await directory.open();
  const { boots } = directory;
  const segments = { ...tinySegments, limitBytes: smallBlobBytes };
  const location = { dataDir: path, boots, disk };
  // The process continues after a failure, to test that later calls are refused.
  const onFatal = () => undefined;
  const parts = { ...location, logger, metrics: undefined, segments, onFatal };
  return { stores, blobs: await openBlobStore(parts) };
}

/** The only writer of the log and the catalog. */
class LogAndCatalogWriter {
  readonly #random: Random;
  readonly #history: AckHistory;
  readonly #stores: OpenedStores;
  #catalog: CatalogStore;
  #term: number;

  constructor({ random, history }: DiskWorkloadOptions, stores: OpenedStores) {
    this.#random = random;
    this.#history = history;
    this.#stores = stores;
    this.#catalog = stores.catalog as CatalogStore;
    this.#term = history.hardState.term;
  }

  async run(): Promise<never> {
    for (let failures = 0; ;) {
      try {
        await this.#step();
      } catch (error) {
        failures += 1;
        if (!hasCode(error, "storage-failed") || failures > attemptsAfterFailure) throw error;
      }
    }
  }

  async #step(): Promise<void> {
    const [choice, history] = [this.#random(), this.#history];
    if (choice < 0.4) await this.#append(history.lastIndex + 1);
    else if (choice < 0.5)
      await this.#append(this.#between(Math.max(history.ackedSequence + 1, history.logBase), history.lastIndex) + 1);
    else if (choice < 0.55) await this.#persist([]);
    else if (choice < 0.8) await this.#apply();
    else if (choice < 0.95) await this.#trim();
    else await this.#install();
  }

  /** Appends from index `first`. Existing entries there are replaced with entries of a new term. */
  async #append(first: number): Promise<void> {
    const isReplaced = first <= this.#history.lastIndex;
    if (isReplaced || this.#random() < 0.1) this.#term += 1;
    const count = 1 + Math.floor(this.#random() * 6);
    const data = (index: number) => `turn ${index - 1} `.padEnd(this.#random() < 0.1 ? 5000 : 20, "x");
    await this.#persist(
      Array.from({ length: count }, (_, offset) => entry(first + offset, this.#term, data(first + offset))),
    );
  }

  async #persist(append: readonly ReturnType<typeof entry>[]): Promise<void> {
    const { hardState } = this.#history;
    if (append.length === 0) this.#term += 1;
    const voted = this.#term > hardState.term ? vote(this.#term, "n2") : undefined;
    const step = { type: "persist", hardState: voted, append } as const;
    this.#history.logInFlight ??= step;
    await this.#stores.log.persist({ ...step, mayPutOffFullSync: this.#random() < 0.8 });
    this.#history.recordLogAck(step);
  }

  async #apply(): Promise<void> {
    const history = this.#history;
    const from = history.ackedSequence + 1;
    const to = this.#between(from - 1, history.lastIndex - 1);
    if (to < from) return;
    const sync = this.#random() < 0.2;
    history.possibleSequences.push(to);
    const writes = Array.from({ length: to - from + 1 }, (_, offset) => writesOf(from + offset)).flat();
    await this.#catalog.write([...writes, appliedRow(position(to + 1, history.termOf(to + 1)))], { sync });
    history.ackedSequence = to;
    if (sync) history.recordCatalogSync(to);
  }

  /** Trims log entries whose writes are synced in the catalog. */
  async #trim(): Promise<void> {
    const history = this.#history;
    const to = this.#between(history.logBase, Math.max(history.logBase, (history.possibleSequences[0] ?? 0) + 1));
    if (to === history.logBase) return;
    history.logBase = to;
    await this.#stores.log.trim(position(to, history.termOf(to)));
  }

  /** Installs a snapshot: replaces the catalog, then resets the log. */
  async #install(): Promise<void> {
    const history = this.#history;
    const sequence = history.lastIndex + Math.floor(this.#random() * 5);
    const snapshotPosition = position(sequence + 1, this.#term);
    const installer = await this.#stores.installCatalog().catch(ignoreNoSpace);
    if (installer === undefined) return;
    const rows = [...rowsAfter(sequence)].map(([key, value]) => ({ key: Buffer.from(key), value: Buffer.from(value) }));
    const fits = await installer.write([...rows, appliedRow(snapshotPosition)]).then(() => true, ignoreNoSpace);
    if (!fits || this.#random() < 0.2) return installer.cancel();
    history.possibleSequences.push(sequence);
    const step = { type: "replace", index: sequence + 1 } as const;
    history.logInFlight ??= step;
    this.#catalog = await installer.complete();
    history.recordCatalogSync(sequence);
    history.ackedSequence = sequence;
    await this.#stores.log.reset(snapshotPosition);
    history.recordLogAck(step);
  }

  /** A random integer from `low` to `high`, inclusive. */
  #between(low: number, high: number): number {
    return low + Math.floor(this.#random() * (high - low + 1));
  }
}

/** A write refused for lack of space leaves the catalog and the log unchanged. */
function ignoreNoSpace(error: unknown): undefined {
  if (!hasCode(error, "not-enough-space")) throw error;
  return undefined;
}

async function storeBlobs({ random, history }: DiskWorkloadOptions, store: BlobStoreOnDisk): Promise<never> {
  const record = (blobs: readonly TestBlob[], state: BlobState) => {
    for (const blob of blobs) history.recordBlob(blob, state);
  };
  const writeLoop = async (): Promise<never> => {
    for (;;) {
      const index = Math.floor(random() * history.keptBlobs.length * 2);
      if (index < history.keptBlobs.length && history.keptBlobs.length > 10) {
        await remove(history.keptBlobs.splice(index, 1));
        continue;
      }
      const blobs = Array.from({ length: 1 + Math.floor(random() * 3) }, () => randomBlob(random));
      if (random() < 0.5) await put(blobs, () => store.store(blobs));
      else for (const blob of blobs) await put([blob], () => stream(store, blob, 7000));
    }
  };
  const remove = async (blobs: readonly TestBlob[]) => {
    record(blobs, "removing");
    try {
      await store.remove(blobs.map(({ info }) => info.blobId));
      record(blobs, "removed");
    } catch (error) {
      // The disk may be too full to create the segment that would record the removal.
      if (!hasCode(error, "not-enough-space")) throw error;
      record(blobs, "kept");
    }
  };
  const put = async (blobs: readonly TestBlob[], storing: () => Promise<unknown>) => {
    record(blobs, "storing");
    try {
      await storing();
      record(blobs, "kept");
    } catch (error) {
      if (!hasCode(error, "not-enough-space")) throw error;
      record(blobs, "removed");
    }
  };
  return await Promise.race([writeLoop(), writeLoop()]);
}

/** A random blob. Ids fall into only three shard directories, so that blobs share them. */
function randomBlob(random: Random): TestBlob {
  const bytes = Buffer.alloc(Math.floor(random() ** 3 * 40_000), `${random()}`);
  const digits = () =>
    Math.floor(random() * 2 ** 32)
      .toString(16)
      .padStart(8, "0");
  const rest = digits() + digits();
  const shard = Math.floor(random() * 3);
  const blobId = `0${shard}${digits().slice(2)}-0000-4000-8000-${rest.slice(0, 12)}` as BlobId;
  return { info: { blobId, sizeBytes: bytes.length, sha256: hash("sha256", bytes, "hex") as Sha256 }, bytes };
}
