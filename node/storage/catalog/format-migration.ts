import type { Logger } from "../../base/telemetry/logger.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import { FormatUpgrade, isFirstFormat } from "../../catalog/tables/format-upgrade.ts";
import type { KeyRange } from "../../catalog/tables/key-space.ts";
import { keyAfter } from "../../catalog/tables/keys.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import type { CatalogInstaller, CatalogStore } from "../types.ts";

const rowsPerPage = 2000;

export interface FormatMigrationOptions {
  readonly catalog: CatalogStore;
  readonly installCatalog: () => Promise<CatalogInstaller>;
  readonly logger: Logger;
  /** Hears now and then how far it is, from 0 to 100. What it throws ends the change. */
  readonly onProgress: (percent: number) => void;
}

/**
 * The catalog in the present format. One of the first release is written anew beside the one that is there, which stays until the new one
 * is durable: a node that ends meanwhile begins again.
 * @throws {DepositoError} `catalog-damaged`; `not-enough-space` or `storage-unreadable`, for the room; `storage-failed`
 */
export async function migrateCatalogFormat(options: FormatMigrationOptions): Promise<CatalogStore> {
  const { catalog, installCatalog, logger, onProgress } = options;
  if (!isFirstFormat(catalog)) return catalog;
  const installer = await installCatalog();
  const { files } = readMeta(catalog).totals;
  logger.info({ files }, "the catalog is written anew, in the format of this release");
  const migration = new FormatUpgrade(catalog);
  let [rows, percent] = [0, 0];
  for await (const page of pagesOf(catalog, migration.ranges)) {
    await installer.write(migration.convert(page));
    rows += page.length;
    const done = Math.min(99, Math.floor((100 * rows) / (files + rowsPerPage)));
    if (done > percent) onProgress(done);
    if (Math.floor(done / 10) > Math.floor(percent / 10))
      logger.info({ percent: done }, "the catalog is being written");
    percent = Math.max(done, percent);
  }
  await installer.write([migration.metaRow]);
  const written = await installer.complete();
  logger.info({ files }, "the catalog is in the format of this release");
  return written;
}

/** Each page is read while the one before is worked on. */
async function* pagesOf(catalog: CatalogReader, ranges: readonly KeyRange[]): AsyncGenerator<readonly Row[]> {
  for (const range of ranges) {
    let next: Promise<readonly Row[]> | undefined = catalog.range({ ...range, limit: rowsPerPage });
    while (next !== undefined) {
      const page: readonly Row[] = await next;
      const last = page.length < rowsPerPage ? undefined : page.at(-1);
      next = last && catalog.range({ ...range, from: keyAfter(last.key), limit: rowsPerPage });
      next?.catch(() => undefined); // it is awaited later, or never where the page before could not be written
      yield page;
    }
  }
}
