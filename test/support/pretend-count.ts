/** Lets a test reach a limit of 100,000 without making that many rows. */

import type { TestContext } from "node:test";
import type { ClientId } from "../../node/base/ids.ts";
import type { AccessCounter } from "../../node/catalog/access/access-index.ts";
import { encodeFields } from "../../node/catalog/codec/fields.ts";
import type { CatalogView } from "../../node/catalog/model/types.ts";
import { accessIndexKey } from "../../node/catalog/tables/keys.ts";

export function pretendCount(
  t: TestContext,
  catalog: CatalogView,
  clientId: ClientId,
  counter: AccessCounter,
  count: number,
): void {
  const get = catalog.get.bind(catalog);
  const countKey = accessIndexKey(clientId, `count,${counter}`);
  t.mock.method(catalog, "get", (key: Uint8Array) => (countKey.equals(key) ? encodeFields([count]) : get(key)));
}
