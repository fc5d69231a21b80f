/** Helpers for the backup tests: building catalogs, and writing and reading backups in memory. */

import { readBackup } from "../../node/backup/read.ts";
import { writeBackup } from "../../node/backup/write.ts";
import { newClientId } from "../../node/base/ids.ts";
import { applyEntries, type CatalogMeta, foundingWrites } from "../../node/catalog/apply/apply.ts";
import type { CatalogReader } from "../../node/catalog/model/types.ts";
import { commandEntry, foundingOf, registerClient } from "../consensus/support/node-disk.ts";
import { MapCatalog } from "../support/map-catalog.ts";

/** A catalog with three members and the given number of clients. */
export function catalogWith(clients: number): { readonly catalog: MapCatalog; readonly meta: CatalogMeta } {
  const catalog = new MapCatalog();
  const { writes, meta } = foundingWrites(foundingOf("n1", "n2", "n3"));
  catalog.write(writes);
  const entries = Array.from({ length: clients }, (_, at) =>
    commandEntry(at + 2, registerClient(newClientId(), "x".repeat(190))),
  );
  const applied = applyEntries(catalog, meta, entries);
  catalog.write(applied.writes);
  return { catalog, meta: applied.meta };
}

export async function backupOf(catalog: CatalogReader): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of writeBackup(catalog, new Date(0))) chunks.push(chunk);
  return Buffer.concat(chunks);
}

/** Yields `bytes` in chunks of `chunkBytes`. */
export async function* chunksOf(bytes: Buffer, chunkBytes = 65_536): AsyncGenerator<Buffer> {
  for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
}

/** Reads a backup, and returns its header and catalog. */
export async function contentOf(backup: Buffer, chunkBytes?: number) {
  const catalog = new MapCatalog();
  const header = await readBackup(chunksOf(backup, chunkBytes), async (rows) => catalog.write(rows));
  return { header, catalog };
}

/** All rows of a catalog. */
export function rowsOf(catalog: CatalogReader) {
  return catalog.range({ from: Buffer.of(0), before: Buffer.of(0xff), limit: 1_000_000 });
}
