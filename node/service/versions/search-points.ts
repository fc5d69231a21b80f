/**
 * Finds what all recovery points have of a file or a folder, one page of names per request.
 *
 * The points share most of their runs, so it reads each run once, and works out what each point has only for the names
 * that are wanted. It reads about `aheadRows` rows ahead in each run. A *window* of names ends where the first run
 * stopped, so every name in it is known in all points, and memory does not grow with the folder. The other runs keep
 * their later rows for the next window.
 *
 * A search keeps no point from being thinned, or searching would keep them all.
 */

import { isTombstone } from "../../backup/merge.ts";
import { Pacer } from "../../base/flow/pacer.ts";
import { partitionPoint } from "../../base/partition-point.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { RemoteBackup } from "../../catalog/model/remote-types.ts";
import { sizeOf } from "../../catalog/model/seal.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { asBuffer, type KeyRange } from "../../catalog/tables/key-space.ts";
import { fileRange, keyAfter, parseFileKeyName, rangeFrom } from "../../catalog/tables/keys.ts";
import { fileOfRow, type Row, readFile } from "../../catalog/tables/read-rows.ts";
import { shownSha256 } from "../../encryption/digests.ts";
import { unlessDamaged } from "../../remote/backups/backup-object.ts";
import { type Layer, type OpenedBackup, openRemoteBackup } from "../../remote/backups/open-backup.ts";
import { RunCache } from "../../remote/backups/run-cache.ts";
import type { ServiceOptions } from "../options.ts";
import type { UnknownPoint } from "../remotes/types.ts";
import { readUnknownPoints } from "../remotes/unknown-points.ts";
import { type Grant, isListable } from "../request/grant.ts";
import { requireAction, requireThroughout } from "../request/permissions.ts";
import { listPoints, mayBeDamaged, pointStateOf, unavailable } from "./point-reader.ts";

export interface PointSearchRequest {
  readonly grant: Grant;
  readonly prefix: string;
  /** Only the file whose whole name is `prefix`. */
  readonly isExact: boolean;
  /** Tests the part of a name that follows `prefix`. */
  readonly matches: (path: string) => boolean;
  /** `changed` leaves out the states that the present file has, and `deleted` the names that have a file at present. */
  readonly only: "changed" | "deleted" | undefined;
  readonly after: FileName | undefined;
  readonly limit: number;
  readonly signal: AbortSignal;
}

export interface SearchedPoint {
  readonly id: string;
  readonly at: number;
  /** Whether it has a file from the start of this page on, whatever `matches` and `only` leave out. */
  hasFiles: boolean;
  /** Its rows could not be read, so the page may lack what only this point has. */
  isDamaged: boolean;
}

/** The same content in points that follow each other. */
export interface SavedState {
  readonly sizeBytes: number;
  readonly sha256: string;
  /** How the file in `last` compares with the present one. */
  readonly change: "unchanged" | "changed" | "deleted" | "lost";
  readonly mayBeDamaged: boolean;
  first: SearchedPoint;
  readonly last: SearchedPoint;
}

export interface PointSearchPage {
  /** Newest first, as are the states. */
  readonly points: readonly SearchedPoint[];
  readonly files: readonly { readonly name: FileName; readonly states: readonly SavedState[] }[];
  /** Only on the first page. */
  readonly unknownPoints: readonly UnknownPoint[];
  readonly next: FileName | undefined;
}

interface Source extends SearchedPoint {
  readonly backup: RemoteBackup;
  readonly open: () => Promise<OpenedBackup>;
  /** The newest first. None if the point is damaged, or has no file in the range. */
  layers: readonly Layer[];
}

/** A file's key, and its row's value in each layer that has one, by the layer's id. */
interface Saved {
  readonly key: Uint8Array;
  readonly values: Map<string, Uint8Array>;
}

/** The rows that were read ahead in a layer, and have not been part of a window yet. */
interface Ahead {
  rows: readonly Row[];
  /** Whether the layer has no further rows in the range. */
  readonly isLast: boolean;
}

const aheadRows = 1000;
/** Hides the round trips to a distant remote. */
const concurrentReads = 6;
/** So that the client sees progress, and can stop. */
const pageMs = 2000;

/** A page may be empty and still have a `next`. @throws {DepositoError} `forbidden`, `not-enough-nodes` */
export async function searchPoints(options: ServiceOptions, request: PointSearchRequest): Promise<PointSearchPage> {
  const { replication, remotes } = options;
  const { grant, prefix, after, signal } = request;
  const cache = new RunCache();
  const points = listPoints(replication.catalog, grant).map((backup): Source => {
    const { id, at, remote } = backup;
    const open = async () => {
      const { store, keys } = await remotes.open(remote);
      return await openRemoteBackup({ store, keys, id }, signal, cache);
    };
    return { id, at, hasFiles: false, isDamaged: false, backup, open, layers: [] };
  });
  requireThroughout(grant, ["list"], prefix);
  try {
    const found = isListable(prefix) ? await findFiles(options, request, points) : { files: [], next: undefined };
    const unknownPoints: UnknownPoint[] = [];
    for (const record of after === undefined ? readRemotes(replication.catalog) : [])
      unknownPoints.push(...(await readUnknownPoints(options, { record }, signal)));
    // A point that was thinned meanwhile is not damaged.
    const kept = new Set(listPoints(replication.catalog, grant).map(({ id }) => id));
    return { ...found, points: points.filter(({ id }) => kept.has(id)), unknownPoints };
  } catch (error) {
    throw unavailable(options, error);
  }
}

async function findFiles(
  options: ServiceOptions,
  request: PointSearchRequest,
  points: readonly Source[],
): Promise<Pick<PointSearchPage, "files" | "next">> {
  const { clock } = options;
  const { grant, prefix, after, limit, signal } = request;
  const pacer = grant.pacer ?? new Pacer(clock);
  const files: PointSearchPage["files"][number][] = [];
  let range = fileRange(grant.clientId, prefix, after);
  if (request.isExact)
    range = rangeFrom({ ...range, before: fileRange(grant.clientId, prefix, prefix).from }, range.from);
  if (Buffer.compare(range.from, range.before) >= 0) return { files, next: undefined };
  await forEach(points, (point) => openPoint(point, range, pacer));
  const ahead = new Map<string, Ahead>();
  for (const endMs = clock.monotonicMs() + pageMs; ;) {
    signal.throwIfAborted();
    const { window, lastKey } = await readWindow(points, ahead, range, pacer);
    for (const saved of window) {
      const name = parseFileKeyName(saved.key);
      requireAction(grant, "list", name);
      const states = request.matches(name.slice(prefix.length)) ? statesOf(options, request, points, name, saved) : [];
      if (states.length > 0 && files.push({ name, states }) === limit) return { files, next: name };
      await pacer.next();
    }
    if (lastKey === undefined) return { files, next: undefined };
    if (clock.monotonicMs() >= endMs) return { files, next: parseFileKeyName(lastKey) };
    range = rangeFrom(range, keyAfter(lastKey));
  }
}

/** Runs `work` on a few items at a time, and starts no more after a failure. */
async function forEach<Item>(items: Iterable<Item>, work: (item: Item) => Promise<void>): Promise<void> {
  const left = [...items];
  const run = async () => {
    for (let item = left.shift(); item !== undefined; item = left.shift()) await work(item);
  };
  await Promise.all(Array.from({ length: concurrentReads }, run)).finally(() => left.splice(0));
}

async function openPoint(point: Source, range: KeyRange, pacer: Pacer): Promise<void> {
  const layers = await unlessDamaged(async () => {
    const opened = await point.open();
    for await (const rows of opened.rowsIn(range)) {
      await pacer.next();
      if (rows.length > 0) return opened.layers.toReversed();
    }
    return [];
  });
  point.layers = layers ?? [];
  point.isDamaged = layers === undefined;
  point.hasFiles = point.layers.length > 0;
}

/** `lastKey` is undefined if the window reaches to the end of the range. */
async function readWindow(
  points: readonly Source[],
  ahead: Map<string, Ahead>,
  range: KeyRange,
  pacer: Pacer,
): Promise<{ readonly window: readonly Saved[]; readonly lastKey: Uint8Array | undefined }> {
  const layers = new Map(points.flatMap((point) => point.layers.map((layer) => [layer.id, layer] as const)));
  const spent = layers.values().filter(({ id }) => !ahead.has(id));
  await forEach(spent, async (layer) => {
    const rows = await unlessDamaged(() => firstRows(layer, range));
    await pacer.next();
    if (rows !== undefined) ahead.set(layer.id, { rows, isLast: rows.length < aheadRows });
    else
      for (const point of points.filter((each) => each.layers.some(({ id }) => id === layer.id)))
        Object.assign(point, { isDamaged: true, layers: [] });
  });
  const stops = [...ahead.values()].flatMap(({ rows, isLast }) => (isLast ? [] : (rows.at(-1)?.key ?? [])));
  const [lastKey] = stops.sort((one, other) => Buffer.compare(one, other));
  const byKey = new Map<string, Saved>();
  for (const [id, layer] of ahead) {
    const { rows } = layer;
    const count = partitionPoint(rows, ({ key }) => Buffer.compare(key, lastKey ?? key) <= 0);
    // In Latin-1, texts have the order of their bytes.
    for (const { key, value } of rows.slice(0, count))
      byKey
        .getOrInsertComputed(asBuffer(key).toString("latin1"), () => ({ key, values: new Map() }))
        .values.set(id, value);
    layer.rows = rows.slice(count);
    if (count === rows.length && !layer.isLast) ahead.delete(id);
    await pacer.next();
  }
  const entries = [...byKey].sort(([one], [other]) => (one < other ? -1 : 1));
  return { window: entries.map(([, saved]) => saved), lastKey };
}

/** Reads the layer's first rows in the range: at least `aheadRows`, or all if there are fewer. */
async function firstRows(layer: Layer, range: KeyRange): Promise<readonly Row[]> {
  let rows: readonly Row[] = [];
  for await (const page of layer.rowsIn(range)) {
    rows = rows.concat(page);
    if (rows.length >= aheadRows) break;
  }
  return rows;
}

function statesOf(
  options: ServiceOptions,
  { grant, only }: PointSearchRequest,
  points: readonly Source[],
  name: FileName,
  { key, values }: Saved,
): readonly SavedState[] {
  const current = readFile(options.replication.catalog, grant.clientId, name);
  if (only === "deleted" && current !== undefined) return [];
  const states: SavedState[] = [];
  let newer: { readonly value: Uint8Array; readonly state: SavedState } | undefined;
  for (const point of points) {
    const top = point.layers.find(({ id }) => values.has(id));
    const value = top && values.get(top.id);
    if (value === undefined || isTombstone(value)) {
      if (!point.isDamaged) newer = undefined;
      continue;
    }
    // Mostly the next point has its row from the same run, and needs no decoding. Damage is marked for each point.
    if (newer === undefined || newer.value !== value || newer.state.mayBeDamaged || point.backup.hasDamage) {
      const state = stateOf(options, fileOfRow({ key, value }), current, point);
      const isSame =
        newer?.state.sha256 === state.sha256 &&
        newer.state.change === state.change &&
        newer.state.mayBeDamaged === state.mayBeDamaged;
      if (!isSame) states.push(state);
      newer = { value, state: states.at(-1) ?? state };
    }
    newer.state.first = point;
  }
  return only === "changed" ? states.filter(({ change }) => change !== "unchanged") : states;
}

function stateOf(
  options: ServiceOptions,
  saved: FileRecord,
  current: FileRecord | undefined,
  point: Source,
): SavedState {
  const { type } = pointStateOf(options, saved, current);
  const differs = current === undefined ? "deleted" : "changed";
  return {
    sizeBytes: sizeOf(saved),
    sha256: shownSha256(options.clusterKeys, saved.blob),
    change: type === "same" ? "unchanged" : type === "lost" ? type : differs,
    mayBeDamaged: type === "differs" && mayBeDamaged(options, point.backup, saved),
    first: point,
    last: point,
  };
}
