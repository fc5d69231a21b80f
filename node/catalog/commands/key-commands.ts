/** The type and the layout of the command that sets the cluster's root key. */

import type { ClientId, Sha256 } from "../../base/ids.ts";
import { idOf, sha256Field, sha256Of, uuidField } from "../codec/fields.ts";
import { type Field, integer, optional, verbatim } from "../codec/layouts.ts";
import { featureLevels } from "../model/level.ts";
import type { WallMs } from "../model/types.ts";
import { type AccessKey, chosenKeyFields, type KeyId } from "../tables/access-keys.ts";
import { sealedSecretOf } from "../tables/row-codec.ts";

/** Creates the root key together with its client, or replaces the key and keeps the client. */
export interface SetRootKeyCommand
  extends Pick<AccessKey, "keyId" | "secretHash" | "name" | "isSecretChosen" | "sealedSecret"> {
  readonly type: "set-root-key";
  /** The root key that the proposer saw. The command is refused if another one has been set since. */
  readonly replaces: KeyId | undefined;
  /** The id, secret hash and undo history of the client. They are used only if there is no root key yet. */
  readonly clientId: ClientId;
  readonly clientSecretHash: Sha256;
  /** The trash's period for all files, if the command creates the client. */
  readonly newClientTrashMs: number;
  readonly at: WallMs;
}

const id: Field<ClientId> = { write: uuidField, read: idOf };
const sha256: Field<Sha256> = { write: sha256Field, read: sha256Of };

export const setRootKeyLayout = {
  level: featureLevels.chosenKeys,
  fields: {
    keyId: id,
    secretHash: sha256,
    replaces: optional(id),
    clientId: id,
    clientSecretHash: sha256,
    newClientTrashMs: integer,
    at: integer,
  },
  extras: {
    sealedSecret: { number: 1, level: featureLevels.chosenKeys, ...verbatim(sealedSecretOf) },
    name: chosenKeyFields.name,
    isSecretChosen: chosenKeyFields.isSecretChosen,
  },
} as const;
