/** The catalog's one row of the stores that this one was restored from. Only the founding after a restore writes it. */

import type { ClusterId } from "../../base/ids.ts";
import { clusterIdOf, decodeFields, encodeFields, uuidField } from "../codec/fields.ts";
import { type Field, integer, repeated, rowOf } from "../codec/layouts.ts";
import type { CatalogView } from "../model/types.ts";
import { ancestorsKey } from "./keys.ts";
import { type CatalogMeta, readMeta } from "./meta.ts";

/** A store, and how many changes of clients and operators it had made. */
export interface StoreState {
  readonly clusterId: ClusterId;
  readonly changes: number;
}

/** A store as it is now, then the one that it was restored from as it was in the backup, and so on. */
export type Lineage = readonly [StoreState, ...StoreState[]];

export const maxAncestors = 16;

const row: Field<readonly StoreState[]> = repeated(
  rowOf<StoreState>({ clusterId: { write: uuidField, read: clusterIdOf }, changes: integer }),
);

export function readLineage(view: CatalogView, { clusterId, changes = 0 }: CatalogMeta = readMeta(view)): Lineage {
  const value = view.get(ancestorsKey);
  const ancestors = value && decodeFields(value, "catalog-damaged", "the ancestors", ([stores]) => row.read(stores));
  return [{ clusterId, changes }, ...(ancestors ?? [])];
}

export function encodeAncestors(stores: readonly StoreState[]): Uint8Array {
  return encodeFields([row.write(stores.slice(0, maxAncestors))]);
}

/** How many changes two stores have in common. Undefined if they have no common ancestor. */
export function sharedChanges(one: Lineage, other: Lineage): number | undefined {
  for (const { clusterId, changes } of one) {
    const same = other.find((store) => store.clusterId === clusterId);
    if (same !== undefined) return Math.min(changes, same.changes);
  }
  return undefined;
}
