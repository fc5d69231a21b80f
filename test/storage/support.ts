/** Helpers for the storage tests: opening data directories, and building and reading log entries. */

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after } from "node:test";
import { DepositoError } from "../../node/base/errors.ts";
import { logIndex, type NodeId, newIncarnation, parseClusterId, parseNodeId, term } from "../../node/base/ids.ts";
import { invariant } from "../../node/base/invariant.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { currentLevel } from "../../node/catalog/model/level.ts";
import type { CatalogView, Founding, Write } from "../../node/catalog/model/types.ts";
import type { Entry, EntryKind, HardState, LogPosition } from "../../node/raft/types.ts";
import { type DataDirectoryOptions, openDataDirectory } from "../../node/storage/data-directory.ts";
import { layoutOf } from "../../node/storage/disk/layout.ts";
import type { StorageTuning } from "../../node/storage/disk/storage-context.ts";
import type { StorageDisk } from "../../node/storage/disk/storage-disk.ts";
import { systemDisk } from "../../node/storage/system/system-disk.ts";
import type { DataDirectory, LogStore, OpenedStores } from "../../node/storage/types.ts";

export function node(id: string): NodeId {
  const parsed = parseNodeId(id);
  invariant(parsed !== undefined, () => id);
  return parsed;
}

const clusterId = parseClusterId("00000000-0000-0000-0000-000000000001");
invariant(clusterId !== undefined, () => "cluster id");
export const founding: Founding = { clusterId, clusterName: "test", members: [], level: currentLevel };
export const base: LogPosition = { index: logIndex(1), term: term(1) };

/** Returns the path `name`, which does not exist yet, in a temporary directory that is cleaned up automatically. */
export async function temporaryDirectory(name = "data"): Promise<string> {
  const parent = await mkdtemp(join(tmpdir(), "deposito-storage-"));
  after(() => rm(parent, { recursive: true, force: true }));
  return join(parent, name);
}

const appliedKey = Buffer.from("applied");

/** The row in which test catalogs store their applied position. */
export function appliedRow(position: LogPosition): Write {
  return { key: appliedKey, value: Buffer.from(JSON.stringify(position)) };
}

function appliedOf(catalog: CatalogView): LogPosition {
  const value = catalog.get(appliedKey);
  if (value === undefined) throw new DepositoError("catalog-damaged", "the applied row is missing");
  return JSON.parse(Buffer.from(value).toString());
}

/** The location and settings of a data directory. A plain path means the real disk and node n1. */
export type OpenOptions =
  | string
  | {
      readonly path: string;
      readonly disk?: StorageDisk;
      readonly nodeId?: string;
      readonly repairs?: DataDirectoryOptions["repairs"];
      readonly tuning?: Partial<StorageTuning>;
    };

export function openDirectory(options: OpenOptions): Promise<DataDirectory> {
  const { path, disk = systemDisk, nodeId = "n1", ...more } = typeof options === "string" ? { path: options } : options;
  return openDataDirectory({ path, nodeId: node(nodeId), disk, logger: silentLogger, readApplied: appliedOf, ...more });
}

/** An open data directory with its stores. */
export interface OpenDirectory extends OpenedStores {
  readonly directory: DataDirectory;
}

/** Claims and bootstraps the directory if it is blank, and opens its stores. */
export async function openStores(options: OpenOptions): Promise<OpenDirectory> {
  const directory = await openDirectory(options);
  try {
    if (directory.identity === undefined) await directory.claim(newIncarnation());
    if (directory.identity?.clusterId === undefined) await directory.bootstrap(founding, [appliedRow(base)], base);
    const stores = await directory.open();
    return {
      directory,
      log: stores.log,
      catalog: stores.catalog,
      installCatalog: () => stores.installCatalog(),
      markCatalogDamaged: () => stores.markCatalogDamaged(),
      recheckCatalog: (verify) => stores.recheckCatalog(verify),
      discardCatalog: () => stores.discardCatalog(),
      space: () => stores.space(),
    };
  } catch (error) {
    await directory.close();
    throw error;
  }
}

/** Opens the stores of a directory, runs `work`, and closes them. */
export async function withStores<T>(options: OpenOptions, work: (stores: OpenDirectory) => Promise<T>): Promise<T> {
  const stores = await openStores(options);
  try {
    return await work(stores);
  } finally {
    await stores.directory.close();
  }
}

/** Like `withStores`, for a log that has lost its spare. */
export async function withoutSpareLog<T>(
  options: OpenOptions,
  work: (stores: OpenDirectory) => Promise<T>,
): Promise<T> {
  const { path, disk = systemDisk } = typeof options === "string" ? { path: options } : options;
  await disk.unlink(layoutOf(path).spareLog);
  return await withStores(options, work);
}

export function entry(
  index: number,
  entryTerm: number,
  data: string | Uint8Array = `entry ${index} of ${entryTerm}`,
): Entry {
  const kind: EntryKind = index % 5 === 0 ? "noop" : "command";
  return {
    index: logIndex(index),
    term: term(entryTerm),
    kind,
    data: typeof data === "string" ? Buffer.from(data) : data,
  };
}

export function entries(from: number, through: number, entryTerm: number): Entry[] {
  return Array.from({ length: through - from + 1 }, (_, offset) => entry(from + offset, entryTerm));
}

export function position(index: number, entryTerm: number): LogPosition {
  return { index: logIndex(index), term: term(entryTerm) };
}

export function vote(entryTerm: number, votedFor?: string): HardState {
  return { term: term(entryTerm), votedFor: votedFor === undefined ? undefined : node(votedFor) };
}

/** Everything in the log, as text: one line per entry. */
export async function contentOf(log: LogStore, from: number, through: number): Promise<string[]> {
  const lines: string[] = [];
  for (let next = from; next <= through;) {
    const read = await log.read(logIndex(next), 1 << 20);
    if (read.length === 0) break;
    for (const logEntry of read) lines.push(lineOf(logEntry));
    next += read.length;
  }
  return lines;
}

export function lineOf(logEntry: Entry): string {
  return `${logEntry.index}/${logEntry.term} ${logEntry.kind} ${Buffer.from(logEntry.data).toString()}`;
}

/** The paths inside a data directory. */
export const layout = layoutOf;
