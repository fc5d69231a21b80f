/** Walks a mirror's listing and the backup's object rows together, which have the same order. */

import type { ObjectId, RemoteObject } from "../../catalog/model/remote-types.ts";
import { dataKey, dataPrefix, listObjects } from "../../remote/layout.ts";
import type { ObjectPage, RemoteStore } from "../../remote/types.ts";
import type { RemoteContext } from "../remote/context.ts";
import { idInKey } from "../remote/unknown.ts";

export type Difference =
  /** The mirror lacks it, or has it in another size. */
  | { readonly type: "absent"; readonly object: RemoteObject }
  /** The mirror has it in an archive class. */
  | { readonly type: "archived" }
  /** The catalog has no row for it. */
  | { readonly type: "surplus"; readonly objectId: ObjectId };

/** A row that is written meanwhile may be missed. @throws the errors of `RemoteStore` */
export async function* differences(context: RemoteContext, store: RemoteStore): AsyncGenerator<Difference, void> {
  const rows = context.objectsFrom(undefined);
  let row = await rows.next();
  for await (const page of listObjects(store, dataPrefix, context.signal))
    for (const listed of page) {
      const objectId = idInKey(dataPrefix, listed.key);
      if (objectId === undefined) continue;
      for (; !row.done && row.value.objectId < objectId; row = await rows.next())
        yield { type: "absent", object: row.value };
      if (row.done || row.value.objectId !== objectId) {
        yield { type: "surplus", objectId };
        continue;
      }
      if (listed.isArchived) yield { type: "archived" };
      else if (!matches(listed, row.value)) yield { type: "absent", object: row.value };
      row = await rows.next();
    }
  for (; !row.done; row = await rows.next()) yield { type: "absent", object: row.value };
}

/** Whether `differences` would find this one object. @throws the errors of `RemoteStore` */
export async function hasObject(context: RemoteContext, store: RemoteStore, object: RemoteObject): Promise<boolean> {
  const { objects } = await store.list(dataKey(object.objectId), undefined, context.signal);
  return objects.some((listed) => matches(listed, object));
}

function matches({ sizeBytes }: ObjectPage["objects"][number], object: RemoteObject): boolean {
  // A restored catalog lacks the size of its own run.
  return [0, sizeBytes].includes(object.sizeBytes);
}
