import { hasCode } from "../base/errors.ts";
import { migrateCatalogFormat } from "../storage/catalog/format-migration.ts";
import type { CatalogStore, OpenedStores } from "../storage/types.ts";
import type { LateBindings, NodeContext } from "./node-context.ts";

/**
 * Takes over the data of the first release, where this is such; how far it is shows at `/readyz`.
 * @throws why the node stops, if it does so meanwhile: its next run begins again.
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
        late.waitReason = `the data gets the format of this release: ${percent} % is done`;
      },
    });
  } catch (error) {
    // The next run of the node installs it from a peer.
    if (hasCode(error, "catalog-damaged")) await stores.markCatalogDamaged();
    throw error;
  } finally {
    late.waitReason = undefined;
  }
}
