/**
 * The keys of a client besides its first one, which is its own id and secret. What a key may do never changes: it is made, and removed.
 *
 *   22 keyId            the key, found by what a request names
 *   24 clientId mark    its id, found by the secret that a command was proved with, and by the client
 */
import type { ClientId, Sha256 } from "../../base/ids.ts";
import { DecodeCache } from "../codec/decode-cache.ts";
import {
  choiceOf,
  decodeFields,
  encodeFields,
  fieldsOf,
  idOf,
  integerOf,
  optionalOf,
  sha256Field,
  sha256Of,
  textOf,
  uuidField,
} from "../codec/fields.ts";
import { fieldsWithExtrasOf, OptionalFields } from "../codec/optional-fields.ts";
import { maxLabelLength } from "../model/limits.ts";
import { maxNameBytes } from "../model/names.ts";
import type { SecretFingerprint } from "../model/secret-fingerprint.ts";
import type { CatalogView, WallMs } from "../model/types.ts";
import { accessKeyKey, keyBySecretKey } from "./keys.ts";
import { sealedSecretOf } from "./row-codec.ts";

/** What a key may do with files, each also what those before it may. `add` is for new names only. */
export const rights = ["read", "add", "write"] as const;
export type Right = (typeof rights)[number];

/** The id of a key; that of the first one is the client's. */
export type KeyId = ClientId;

export interface AccessKey {
  readonly keyId: KeyId;
  readonly clientId: ClientId;
  readonly secretHash: Sha256;
  readonly label: string | undefined;
  readonly can: Right;
  /** What the names begin with that it opens, `/` at the end; empty: all. */
  readonly folder: string;
  /** Compared with the clock of each door. */
  readonly endsAt: WallMs | undefined;
  readonly createdAt: WallMs;
  /** As that of a client. */
  readonly sealedSecret?: Uint8Array | undefined;
  /** As that of a client. */
  readonly usedAt?: WallMs | undefined;
}

/** Whether it may do all that the client may, and so also make keys. */
export function isFullAccess({ can, folder, endsAt }: Pick<AccessKey, "can" | "folder" | "endsAt">): boolean {
  return can === "write" && folder === "" && endsAt === undefined;
}

const extras = new OptionalFields<Pick<AccessKey, "usedAt">>({
  usedAt: { number: 1, level: 3, write: (value) => value, read: integerOf },
});
const decodeCache = new DecodeCache<AccessKey>();

export function readAccessKey(view: CatalogView, keyId: KeyId): AccessKey | undefined {
  const value = view.get(accessKeyKey(keyId));
  return value === undefined ? undefined : decodeCache.getOrDecode(value, () => decodeAccessKey(keyId, value));
}

/** The client's key with this secret. */
export function readKeyBySecret(
  view: CatalogView,
  clientId: ClientId,
  fingerprint: SecretFingerprint,
): AccessKey | undefined {
  const value = view.get(keyBySecretKey(clientId, fingerprint));
  return value === undefined ? undefined : readAccessKey(view, decodeKeyId(value));
}

export function encodeAccessKey(key: AccessKey): Uint8Array {
  const { clientId, secretHash, label, can, folder, endsAt, createdAt, sealedSecret } = key;
  const ids = [uuidField(clientId), sha256Field(secretHash)];
  const settings = [label, rights.indexOf(can), folder, endsAt, createdAt, sealedSecret];
  return encodeFields(extras.appendTo([...ids, ...settings], key));
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeAccessKey(keyId: KeyId, value: Uint8Array): AccessKey {
  return decodeFields(value, "catalog-damaged", `the key ${keyId}`, (fields) => {
    const values = fieldsWithExtrasOf(fields, 8);
    const [clientId, secretHash, label, can, folder, endsAt, createdAt, sealedSecret] = values;
    return {
      keyId,
      clientId: idOf(clientId),
      secretHash: sha256Of(secretHash),
      label: optionalOf(label, (text) => textOf(text, maxLabelLength)),
      can: choiceOf(can, rights),
      folder: textOf(folder, maxNameBytes),
      endsAt: optionalOf(endsAt, integerOf),
      createdAt: integerOf(createdAt),
      sealedSecret: optionalOf(sealedSecret, sealedSecretOf),
      ...extras.readTrailing(values[8], {}),
    };
  });
}

export function encodeKeyId(keyId: KeyId): Uint8Array {
  return encodeFields([uuidField(keyId)]);
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeKeyId(value: Uint8Array): KeyId {
  return decodeFields(value, "catalog-damaged", "a key's id", (fields) => idOf(fieldsOf(fields, 1)[0]));
}
