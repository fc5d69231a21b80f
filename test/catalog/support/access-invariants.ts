/** Checks that the index of keys, groups and policies is what their rows give. */

import assert from "node:assert/strict";
import {
  changeEntries,
  entriesOfGroup,
  entriesOfKey,
  entriesOfPolicy,
  isAccessIndexed,
} from "../../../node/catalog/access/access-index.ts";
import type { CatalogView } from "../../../node/catalog/model/types.ts";
import { decodeAccessKey } from "../../../node/catalog/tables/access-keys.ts";
import { decodeGroup } from "../../../node/catalog/tables/groups.ts";
import { type KeyRange, prefixRange, table } from "../../../node/catalog/tables/key-space.ts";
import {
  accessKeyRange,
  groupRange,
  parseAccessKeyKey,
  parseBucketKey,
  policyRange,
} from "../../../node/catalog/tables/keys.ts";
import { Overlay } from "../../../node/catalog/tables/overlay.ts";
import { decodePolicy } from "../../../node/catalog/tables/policies.ts";
import type { Row } from "../../../node/catalog/tables/read-rows.ts";

export function checkAccessIndex(catalog: CatalogView & { range(range: KeyRange): readonly Row[] }): void {
  if (!isAccessIndexed(catalog)) return;
  const fresh = new Overlay({ get: (key) => (key[0] === table.accessIndex ? undefined : catalog.get(key)) });
  for (const row of catalog.range(accessKeyRange(undefined))) {
    const key = decodeAccessKey(parseAccessKeyKey(row.key), row.value);
    changeEntries(fresh, key.clientId, [], entriesOfKey(key));
  }
  for (const { key, value } of catalog.range(groupRange(undefined))) {
    const { clientId, bucket: name } = parseBucketKey(key);
    changeEntries(fresh, clientId, [], entriesOfGroup(name, decodeGroup(value)));
  }
  for (const { key, value } of catalog.range(policyRange(undefined))) {
    const { clientId, bucket: name } = parseBucketKey(key);
    changeEntries(fresh, clientId, [], entriesOfPolicy(name, decodePolicy(value)));
  }
  const stored = catalog.range(prefixRange(Buffer.of(table.accessIndex)));
  assert.deepEqual(textsOf(stored), textsOf(fresh.changes()), "the access index matches the rows");
}

function textsOf(rows: readonly { readonly key: Uint8Array; readonly value: Uint8Array | undefined }[]): string[] {
  return rows.map(({ key, value = [] }) => `${Buffer.from(key).toString("latin1")}=${value.join()}`).sort();
}
