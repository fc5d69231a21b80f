/**
 * The directories of stopped nodes as the source of an export. One of them gives the metadata, and all give blobs. They
 * may be on a read-only mount, so no lock is taken and no LevelDB is opened there.
 */

import { statSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { DepositoError } from "../../../base/errors.ts";
import { type Layout, layoutOf } from "../../../storage/disk/layout.ts";
import { serverLayout } from "../../directory/server-layout.ts";
import { refusal } from "../../refusal.ts";
import { readHardState } from "../salvage/source.ts";
import { readNewestCatalog } from "./newest-catalog.ts";
import { openBlobs } from "./stored-blobs.ts";
import type { DirectorySource, ExportContext } from "./types.ts";

/** @throws {DepositoError} `data-directory-in-use`, `config-invalid` */
export async function withDirectorySource<Result>(
  context: ExportContext,
  directories: readonly string[],
  use: (source: DirectorySource) => Promise<Result>,
): Promise<Result> {
  const layouts = directories.map(findLayout);
  for (const layout of layouts)
    if (await isRunning(layout))
      throw new DepositoError(
        "data-directory-in-use",
        `a server is running on ${layout.root}: stop it first, or download the files with deposito sync`,
      );
  const nodes = await Promise.all(layouts.map(async (layout) => ({ layout, ...(await readHardState(layout)) })));
  if (new Set(nodes.flatMap(({ state }) => state?.clusterId ?? [])).size > 1)
    throw refusal("these directories belong to different clusters: export each cluster by itself");
  const result = await use(await openBlobs(context, layouts, await readNewestCatalog(context, nodes)));
  for (const { layout, state } of nodes)
    if (!isDeepStrictEqual(state, (await readHardState(layout)).state))
      context.report.doubt(`${layout.root} has changed while it was read: stop its server, and repeat the command`);
  return result;
}

/** Takes a directory of `deposito server`, or a node's `dataDir`. */
function findLayout(directory: string): Layout {
  const found = [serverLayout(directory).data, directory]
    .map(layoutOf)
    .find(({ hardState, segments }) => [hardState, segments].some((path) => statSync(path, { throwIfNoEntry: false })));
  if (found !== undefined) return found;
  throw refusal(`${directory} holds no data of a server: is this the right directory, and is its disk mounted?`);
}

/** Only Linux lists locks, and not those of another container. Such a server is noticed if it changes anything. */
export async function isRunning({ lock }: Layout): Promise<boolean> {
  const stats = statSync(join(lock, "LOCK"), { bigint: true, throwIfNoEntry: false });
  if (stats === undefined) return false;
  const { dev, ino } = stats;
  // The major and the minor number, as in makedev(3).
  const device = [(dev >> 8n) & 0xfffn, (dev & 0xffn) | ((dev >> 12n) & 0xfff00n)];
  const file = [...device.map((number) => number.toString(16).padStart(2, "0")), ino].join(":");
  return (await readFile("/proc/locks", "utf8").catch(() => "")).includes(` ${file} `);
}
