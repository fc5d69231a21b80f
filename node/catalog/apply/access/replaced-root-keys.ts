/**
 * The catalog's one row of root keys that have been replaced. The row keeps a machine that restarts with old
 * credentials in its environment from making them the root key again.
 */

import { booleanOf, decodeFields, encodeFields, idOf, sha256Field, sha256Of, uuidField } from "../../codec/fields.ts";
import { type Field, repeated, rowOf, verbatim } from "../../codec/layouts.ts";
import type { KeyName } from "../../model/key-names.ts";
import type { CatalogView } from "../../model/types.ts";
import { type AccessKey, chosenKeyFields } from "../../tables/access-keys.ts";
import { replacedRootKeysKey } from "../../tables/keys.ts";

export interface ReplacedRootKey extends Pick<AccessKey, "keyId" | "secretHash"> {
  readonly name: KeyName;
  /** Whether the cluster had several machines when the key was replaced. */
  readonly wasShared: boolean;
}

/** The list is short because a start with a new root password may compute one slow hash for each remembered key. */
const maxKeys = 16;

const row: Field<readonly ReplacedRootKey[]> = repeated(
  rowOf<ReplacedRootKey>({
    keyId: { write: uuidField, read: idOf },
    secretHash: { write: sha256Field, read: sha256Of },
    name: chosenKeyFields.name,
    wasShared: verbatim(booleanOf),
  }),
);

/** Newest first. */
export function readReplacedRootKeys(view: CatalogView): readonly ReplacedRootKey[] {
  const value = view.get(replacedRootKeysKey);
  return value === undefined
    ? []
    : decodeFields(value, "catalog-damaged", "replaced root keys", ([keys]) => row.read(keys));
}

export function encodeReplacedRootKeys(keys: readonly ReplacedRootKey[]): Uint8Array {
  return encodeFields([row.write(keys.slice(0, maxKeys))]);
}
