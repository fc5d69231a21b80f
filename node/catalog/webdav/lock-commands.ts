/** The types and layouts of a WebDAV lock, and of the commands that take and release one. */

import type { ClientId } from "../../base/ids.ts";
import { idOf, textOf, uuidField } from "../codec/fields.ts";
import { bool, type Field, integer, repeated, rowOf, verbatim } from "../codec/layouts.ts";
import { featureLevels } from "../model/level.ts";
import { maxAttributeLength } from "../model/limits.ts";
import { maxNameBytes } from "../model/names.ts";
import type { WallMs } from "../model/types.ts";
import type { KeyId } from "../tables/access-keys.ts";

export interface DavLock {
  /** Others can see the token, so it permits a write only together with the holder's key. */
  readonly token: string;
  readonly holder: KeyId;
  /** If false, the lock is shared: others may take a shared lock too, and then write as well. */
  readonly isExclusive: boolean;
  /** Whether a folder's lock covers everything in the folder, and not only the list of its names. */
  readonly isDeep: boolean;
  /** The XML with which the holder describes itself to others. */
  readonly owner: string;
  readonly expiresAt: WallMs;
}

const lockTokenField: Field<string> = verbatim((value) => textOf(value, 64));
export const davLockField = rowOf<DavLock>({
  token: lockTokenField,
  holder: { write: uuidField, read: idOf },
  isExclusive: bool,
  isDeep: bool,
  owner: verbatim((value) => textOf(value, maxAttributeLength)),
  expiresAt: integer,
});

export type LockCommand = { readonly clientId: ClientId; readonly name: string; readonly at: WallMs } & (
  | { readonly type: "lock-name"; readonly lock: DavLock }
  | { readonly type: "unlock-name"; readonly tokens: readonly string[] }
);

const level = featureLevels.webdav;
const clientId: Field<ClientId> = { write: uuidField, read: idOf };
const target = { clientId, name: verbatim((value) => textOf(value, maxNameBytes)), at: integer };

export const lockTokensField = { level, ...repeated(lockTokenField) };

export const lockCommandLayouts = {
  "lock-name": { level, fields: { ...target, lock: davLockField } },
  "unlock-name": { level, fields: { ...target, tokens: repeated(lockTokenField) } },
} as const;
