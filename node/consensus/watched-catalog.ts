import { hasCode } from "../base/errors.ts";
import type { CatalogReader } from "../catalog/types.ts";
import type { CatalogStore } from "../storage/types.ts";

/**
 * The catalog, which reports every read that meets damage or a failed disk. It is not enough that the request fails:
 * the whole catalog must be installed anew from a peer, or the node must end.
 */
export function watchCatalog(store: CatalogStore, onDamaged: (error: unknown) => void): CatalogStore {
  const tell = tellTo(onDamaged);
  return {
    ...watchReader(store, onDamaged),
    commands: store.commands,
    put: (writes) => store.put(writes),
    write: (writes, options) => store.write(writes, options),
    async snapshot() {
      const snapshot = await store.snapshot().catch(tell);
      return { ...watchReader(snapshot, onDamaged), close: () => snapshot.close() };
    },
  };
}

function watchReader(reader: CatalogReader, onDamaged: (error: unknown) => void): CatalogReader {
  const tell = tellTo(onDamaged);
  return {
    get(key, text) {
      try {
        return reader.get(key, text);
      } catch (error) {
        return tell(error);
      }
    },
    range: (bounds) => reader.range(bounds).catch(tell),
  };
}

function tellTo(onDamaged: (error: unknown) => void): (error: unknown) => never {
  return (error) => {
    if (hasCode(error, "catalog-damaged") || hasCode(error, "storage-failed")) onDamaged(error);
    throw error;
  };
}
