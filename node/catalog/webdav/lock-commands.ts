/** The types and layouts of the commands that take and release WebDAV's locks. */

import type { ClientId } from "../../base/ids.ts";
import { idOf, textOf, uuidField } from "../codec/fields.ts";
import { type Field, integer, repeated, verbatim } from "../codec/layouts.ts";
import { featureLevels } from "../model/level.ts";
import { maxNameBytes } from "../model/names.ts";
import type { WallMs } from "../model/types.ts";
import { type DavLock, davLockField, lockTokenField } from "./dav-locks.ts";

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
