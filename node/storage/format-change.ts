import type { Logger } from "../base/logger.ts";
import { FormatChange, isOfFirstFormat } from "../catalog/first-format.ts";
import type { KeyRange } from "../catalog/key-space.ts";
import { keyAfter } from "../catalog/keys.ts";
import { readMeta } from "../catalog/meta.ts";
import type { Row } from "../catalog/tables.ts";
import type { CatalogReader } from "../catalog/types.ts";
import type { CatalogInstaller, CatalogStore } from "./types.ts";

const rowsAtOnce = 2000;

export interface FormatChangeOptions {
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
export async function inPresentFormat(options: FormatChangeOptions): Promise<CatalogStore> {
  const { catalog, installCatalog, logger, onProgress } = options;
  if (!isOfFirstFormat(catalog)) return catalog;
  const installer = await installCatalog();
  const { files } = readMeta(catalog).totals;
  logger.info({ files }, "the catalog is written anew, in the format of this release");
  const change = new FormatChange(catalog);
  let [rows, percent] = [0, 0];
  for await (const page of pagesOf(catalog, change.ranges)) {
    await installer.write(change.rowsFor(page));
    rows += page.length;
    const done = Math.min(99, Math.floor((100 * rows) / (files + rowsAtOnce)));
    if (done > percent) onProgress(done);
    if (Math.floor(done / 10) > Math.floor(percent / 10))
      logger.info({ percent: done }, "the catalog is being written");
    percent = Math.max(done, percent);
  }
  await installer.write([change.lastRow]);
  const written = await installer.complete();
  logger.info({ files }, "the catalog is in the format of this release");
  return written;
}

/** Each page is read while the one before is worked on. */
async function* pagesOf(catalog: CatalogReader, ranges: readonly KeyRange[]): AsyncGenerator<readonly Row[]> {
  for (const range of ranges) {
    let next: Promise<readonly Row[]> | undefined = catalog.range({ ...range, limit: rowsAtOnce });
    while (next !== undefined) {
      const page: readonly Row[] = await next;
      const last = page.length < rowsAtOnce ? undefined : page.at(-1);
      next = last && catalog.range({ ...range, from: keyAfter(last.key), limit: rowsAtOnce });
      next?.catch(() => undefined); // it is awaited later, or never where the page before could not be written
      yield page;
    }
  }
}
