import { hasCode } from "../base/errors.ts";
import type { CatalogReader } from "../catalog/model/types.ts";
import type { CatalogStore } from "../storage/types.ts";

/**
 * The catalog, which reports every read that meets damage or a failed disk. It is not enough that the request fails:
 * the whole catalog must be installed anew from a peer, or the node must end.
 */
export function withDamageGuard(store: CatalogStore, onDamaged: (error: unknown) => void): CatalogStore {
  const reportAndThrow = damageReporter(onDamaged);
  return {
    ...guardReader(store, onDamaged),
    commands: store.commands,
    put: (writes) => store.put(writes),
    write: (writes, options) => store.write(writes, options),
    async snapshot() {
      const snapshot = await store.snapshot().catch(reportAndThrow);
      return { ...guardReader(snapshot, onDamaged), close: () => snapshot.close() };
    },
  };
}

function guardReader(reader: CatalogReader, onDamaged: (error: unknown) => void): CatalogReader {
  const reportAndThrow = damageReporter(onDamaged);
  return {
    get(key, text) {
      try {
        return reader.get(key, text);
      } catch (error) {
        return reportAndThrow(error);
      }
    },
    range: (bounds) => reader.range(bounds).catch(reportAndThrow),
  };
}

function damageReporter(onDamaged: (error: unknown) => void): (error: unknown) => never {
  return (error) => {
    if (hasCode(error, "catalog-damaged") || hasCode(error, "storage-failed")) onDamaged(error);
    throw error;
  };
}
