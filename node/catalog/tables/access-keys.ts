/**
 * Encodes and reads the rows of access keys: the credentials that a client has in addition to its own id and secret. An
 * access key can be created and removed, but its permissions never change. Each has a row in two tables
 * (`key-space.ts`):
 *
 *   table   looked up by                      value
 *   22      keyId                             the access key
 *   24      clientId, secret's fingerprint    keyId, to list a client's access keys or find one by its secret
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

/** What a key may do with files. Each right includes those before it. `add` allows writes to new names only. */
export const rights = ["read", "add", "write"] as const;
export type Right = (typeof rights)[number];

/** The id of a key. A client's own id is the id of its first key. */
export type KeyId = ClientId;

export interface AccessKey {
  readonly keyId: KeyId;
  readonly clientId: ClientId;
  readonly secretHash: Sha256;
  readonly label: string | undefined;
  readonly can: Right;
  /** The prefix of the names that the key can access, ending in `/`; empty for all names. */
  readonly folder: string;
  /** When the key expires. Each coordinator compares this with its own clock. */
  readonly endsAt: WallMs | undefined;
  readonly createdAt: WallMs;
  /** See `ClientSettings.sealedSecret`. */
  readonly sealedSecret?: Uint8Array | undefined;
  /** When the key was last used, to the hour. */
  readonly usedAt?: WallMs | undefined;
}

/** Whether the key has all of the client's permissions, including the permission to create keys. */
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

/** Looks up a client's key by the fingerprint of its secret. */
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
