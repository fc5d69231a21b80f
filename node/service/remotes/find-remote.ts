/**
 * Looks up remotes and mirrors in the local catalog. A *store* here is either of them. A *remote* is the backup or cold
 * storage, and never a mirror.
 */

import { DepositoError } from "../../base/errors.ts";
import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { mirrorAsRemote, readMirrors } from "../../catalog/remotes/mirrors.ts";
import { isDetaching } from "../../catalog/remotes/protection.ts";
import { readRemotes, readRemoteTotals } from "../../catalog/remotes/read-remotes.ts";
import { describeHistory } from "./remote-status.ts";
import type { RemoteSummary, Store, StoreContext } from "./types.ts";

export function listStores(catalog: CatalogView, { onlyMirrors }: StoreContext = {}): readonly Store[] {
  const mirrors = readMirrors(catalog).map((found) => ({ ...found, record: mirrorAsRemote(found) }));
  return onlyMirrors ? mirrors : [...readRemotes(catalog).map((record) => ({ record })), ...mirrors];
}

export function storeNamed(catalog: CatalogView, name: string, context?: StoreContext): Store | undefined {
  return listStores(catalog, context).find(({ record }) => record.name.toLowerCase() === name.toLowerCase());
}

/** @throws {DepositoError} `remote-unknown`, which lists the names */
export function findStore(catalog: CatalogView, name: string, context: StoreContext = {}): Store {
  const store = storeNamed(catalog, name, context);
  if (store !== undefined) return store;
  const names = listStores(catalog, context).map(({ record }) => record);
  throw unknownName(name, names, context);
}

/**
 * Like `findStore`, for an operation that a mirror does not have.
 * @throws {DepositoError} `remote-unknown`, also for a mirror's name
 */
export function findRemote(catalog: CatalogView, name: string): RemoteRecord {
  const store = storeNamed(catalog, name);
  if (store === undefined) throw unknownName(name, readRemotes(catalog));
  if (store.mirror === undefined) return store.record;
  throw new DepositoError(
    "remote-unknown",
    `${store.mirror.name} is a mirror, which only follows the backup: name ${store.backup.name} instead`,
  );
}

function unknownName(name: string, known: readonly RemoteRecord[], { onlyMirrors }: StoreContext = {}): DepositoError {
  const [kind, flag] = onlyMirrors ? ["mirror", " --mirror"] : ["remote", ""];
  const names = known.map((each) => each.name).join(", ");
  const others = names === "" ? `an operator adds one with deposito remote add${flag}` : `use one of ${names}`;
  return new DepositoError("remote-unknown", `no ${kind} is named '${name.slice(0, 64)}': ${others}`);
}

export function summaryOf(catalog: CatalogView, store: Store): RemoteSummary {
  const { record } = store;
  const totals = readRemoteTotals(catalog, record.id);
  return {
    ...store,
    stored: { files: totals.presentFiles + totals.leavingFiles, bytes: totals.presentBytes + totals.leavingBytes },
    pending: { files: totals.missingFiles, bytes: totals.missingBytes },
    history: describeHistory(record, totals),
    // Removing a mirror leaves objects if it holds backups that the catalog does not know. Removing a remote leaves
    // them if this cluster does not own it, if it has unknown content, if the removal only detaches it, or if any
    // remote has an unknown backup, which may need objects on this one.
    leavesObjects: store.mirror
      ? store.mirror.unknownBackups !== undefined
      : (record.isForeign ?? record.isReadOnly ?? record.unknown) !== undefined ||
        isDetaching(catalog, record) ||
        readRemotes(catalog).some(({ unknown }) => (unknown?.backups ?? 0) > 0),
  };
}
