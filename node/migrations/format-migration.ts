/**
 * Rewrites a catalog from the first release's on-disk format to the current one, at startup or for an offline backup.
 * The new catalog is built next to the old one, which is kept until the new one is durable, so an interrupted migration
 * starts over.
 */

import type { Logger } from "../base/telemetry/logger.ts";
import type { CatalogReader } from "../catalog/model/types.ts";
import type { KeyRange } from "../catalog/tables/key-space.ts";
import { keyAfter } from "../catalog/tables/keys.ts";
import { readMeta } from "../catalog/tables/meta.ts";
import type { Row } from "../catalog/tables/read-rows.ts";
import type { CatalogInstaller, CatalogStore } from "../storage/types.ts";
import { FormatUpgrade, isFirstFormat } from "./format-upgrade.ts";

const rowsPerPage = 2000;

export interface FormatMigrationOptions {
  readonly catalog: CatalogStore;
  readonly installCatalog: () => Promise<CatalogInstaller>;
  readonly logger: Logger;
  /** Called periodically with the progress, from 0 to 100. Throwing aborts the migration. */
  readonly onProgress: (percent: number) => void;
}

/**
 * Returns the catalog in the current format, migrating it first if necessary.
 * @throws {DepositoError} `catalog-damaged`; `not-enough-space` or `storage-unreadable` from the free-space check;
 * `storage-failed`
 */
export async function migrateCatalogFormat(options: FormatMigrationOptions): Promise<CatalogStore> {
  const { catalog, installCatalog, logger, onProgress } = options;
  if (!isFirstFormat(catalog)) return catalog;
  const installer = await installCatalog();
  const { files } = readMeta(catalog).totals;
  logger.info({ files }, "migrating the catalog to the format of this release");
  const migration = new FormatUpgrade(catalog);
  let [rows, percent] = [0, 0];
  for await (const page of pagesOf(catalog, migration.ranges)) {
    await installer.write(migration.convert(page));
    rows += page.length;
    const done = Math.min(99, Math.floor((100 * rows) / (files + rowsPerPage)));
    if (done > percent) onProgress(done);
    if (Math.floor(done / 10) > Math.floor(percent / 10))
      logger.info({ percent: done }, "catalog migration in progress");
    percent = Math.max(done, percent);
  }
  await installer.write([migration.metaRow]);
  const written = await installer.complete();
  logger.info({ files }, "catalog migration complete");
  return written;
}

/** Yields the rows in pages, prefetching the next page while the caller processes the current one. */
async function* pagesOf(catalog: CatalogReader, ranges: readonly KeyRange[]): AsyncGenerator<readonly Row[]> {
  for (const range of ranges) {
    let next: Promise<readonly Row[]> | undefined = catalog.range({ ...range, limit: rowsPerPage });
    while (next !== undefined) {
      const page: readonly Row[] = await next;
      const last = page.length < rowsPerPage ? undefined : page.at(-1);
      next = last && catalog.range({ ...range, from: keyAfter(last.key), limit: rowsPerPage });
      next?.catch(() => undefined); // awaited later, or never if writing the current page fails
      yield page;
    }
  }
}
