/** Compares a store's listing with the catalog's object rows. Both are sorted by id, so one pass is enough. */

import type { RemoteObject } from "../../catalog/model/remote-types.ts";
import { dataKey, dataPrefix, listObjects } from "../../remote/layout.ts";
import type { ObjectPage, RemoteStore } from "../../remote/types.ts";
import type { RemoteContext } from "./context.ts";

export type Difference =
  /** `absent`: the store lacks the object, or has it in another size. `archived`: it is in an archive storage class. */
  | { readonly type: "absent" | "archived"; readonly object: RemoteObject }
  /** A page of the listing, which may have objects without a row. */
  | { readonly type: "page"; readonly listed: ObjectPage["objects"]; readonly after: string | undefined };

/**
 * Yields each page of the store's listing, and each object with a row that is absent or archived there. A row that is
 * written meanwhile may be missed, or its object may seem absent.
 * @throws the errors of `listObjects`
 */
export async function* differences(context: RemoteContext, store: RemoteStore): AsyncGenerator<Difference, void> {
  const rows = context.objectsFrom(undefined);
  let row = await rows.next();
  let after: string | undefined;
  for await (const listed of listObjects(store, dataPrefix, context.signal)) {
    yield { type: "page", listed, after };
    after = listed.at(-1)?.key;
    const byKey = new Map(listed.map((each) => [each.key, each]));
    for (; !row.done && dataKey(row.value.objectId) <= (after ?? ""); row = await rows.next()) {
      const found = byKey.get(dataKey(row.value.objectId));
      if (found?.isArchived) yield { type: "archived", object: row.value };
      else if (found === undefined || !matches(found, row.value)) yield { type: "absent", object: row.value };
    }
  }
  for (; !row.done; row = await rows.next()) yield { type: "absent", object: row.value };
}

/** Whether the store lists this object, in the size that its row gives. @throws the errors of `RemoteStore` */
export async function hasObject(context: RemoteContext, store: RemoteStore, object: RemoteObject): Promise<boolean> {
  const { objects } = await store.list(dataKey(object.objectId), undefined, context.signal);
  return objects.some((listed) => matches(listed, object));
}

function matches({ sizeBytes }: ObjectPage["objects"][number], object: RemoteObject): boolean {
  // A restored catalog lacks the size of its own run.
  return [0, sizeBytes].includes(object.sizeBytes);
}
