/**
 * The startup step that converts a catalog written by the first release to the current format. Progress is shown at
 * `/readyz`.
 */

import { hasCode } from "../base/errors.ts";
import { migrateCatalogFormat } from "../storage/catalog/format-migration.ts";
import type { CatalogStore, OpenedStores } from "../storage/types.ts";
import type { LateBindings, NodeContext } from "./node-context.ts";

/**
 * Migrates the catalog if it has the old format, and returns the catalog to use.
 * @throws the abort reason if the node is stopped during the migration; the next start repeats the migration.
 */
export async function migrateCatalog(
  { logger, late, stop }: Pick<NodeContext, "logger" | "stop"> & { readonly late: Pick<LateBindings, "waitReason"> },
  stores: OpenedStores,
  catalog: CatalogStore,
): Promise<CatalogStore> {
  try {
    return await migrateCatalogFormat({
      catalog,
      installCatalog: () => stores.installCatalog({ isRewrite: true }),
      logger,
      onProgress: (percent) => {
        stop.throwIfAborted();
        late.waitReason = `migrating the data to the format of this release: ${percent} % done`;
      },
    });
  } catch (error) {
    // The next run of the node then fetches a catalog from a peer.
    if (hasCode(error, "catalog-damaged")) await stores.markCatalogDamaged();
    throw error;
  } finally {
    late.waitReason = undefined;
  }
}
