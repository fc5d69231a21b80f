/**
 * Wraps the catalog store so that any read that hits corruption or a disk failure is reported to the node. Failing only
 * the request is not enough: the node must reinstall the whole catalog from a peer, or exit.
 */

import { hasCode } from "../base/errors.ts";
import type { CatalogReader } from "../catalog/model/types.ts";
import type { CatalogStore } from "../storage/types.ts";

/** Returns a store whose reads call `onDamaged` before they throw `catalog-damaged` or `storage-failed`. */
export function withDamageGuard(store: CatalogStore, onDamaged: (error: unknown) => void): CatalogStore {
  const reportAndThrow = damageReporter(onDamaged);
  return {
    ...guardReader(store, onDamaged),
    commands: store.commands,
    put: (writes) => store.put(writes),
    write: (writes, options) => store.write(writes, options),
    eraseDeleted: (signal) => store.eraseDeleted(signal),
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
