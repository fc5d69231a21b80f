/**
 * Encodes and reads the rows of access keys: the credentials that a client has in addition to its own id and secret. A
 * plain key's permissions never change. A user is a key with a password and rights that can change, and a service
 * account is a key with the rights of its parent (`key-rights.ts`). Each has rows in these tables (`key-space.ts`):
 *
 *   table   looked up by                      value
 *   21      nothing                           keyId, for the root key
 *   22      keyId                             the access key
 *   23      chosen id                         keyId, for a key that has one
 *   24      clientId, secret's fingerprint    keyId, to list a client's access keys or find one by its secret
 *   2B      the same                          the same, in place of 24, for a key that `isExternal`
 */
import { type ClientId, parseClientId, type Sha256 } from "../../base/ids.ts";
import { DecodeCache } from "../codec/decode-cache.ts";
import {
  choiceOf,
  decodeFields,
  encodeFields,
  fieldsOf,
  flagOf,
  idOf,
  integerOf,
  listOf,
  malformed,
  optionalOf,
  sha256Field,
  sha256Of,
  textOf,
  uuidField,
} from "../codec/fields.ts";
import { choice, integer, optional, repeated, rowOf, verbatim } from "../codec/layouts.ts";
import { fieldsWithExtrasOf, OptionalFields } from "../codec/optional-fields.ts";
import { type KeyName, parseKeyName } from "../model/key-names.ts";
import { featureLevels } from "../model/level.ts";
import { maxLabelLength } from "../model/limits.ts";
import { maxNameBytes } from "../model/names.ts";
import { type Person, personField, type TokenOrigin, tokenOriginFields } from "../model/people.ts";
import { type Permission, permissions, type Rights } from "../model/rights.ts";
import type { SecretFingerprint } from "../model/secret-fingerprint.ts";
import type { CatalogView, WallMs } from "../model/types.ts";
import { groupNameField } from "./groups.ts";
import { accessKeyKey, externalKeyKey, keyByNameKey, keyBySecretKey, rootKeyKey } from "./keys.ts";
import { levelOfPolicyNames, policyDocumentField, policyNameField, rightsField } from "./policies.ts";
import { sealedSecretOf } from "./row-codec.ts";

/** The id of a key. A client's own id is the id of its first key. */
export type KeyId = ClientId;

/** The name outlasts the maker's row, and the id tells the maker from a later user of that name. */
interface KeyMaker {
  readonly keyId: KeyId;
  readonly name: string;
}

const linkKinds = ["view", "upload"] as const;

/** What makes a service account a link to a folder. It never changes. */
interface FolderLink {
  readonly kind: (typeof linkKinds)[number];
  /** The prefix of the link's `rights`. */
  readonly folder: string;
  /** Set for the kind `upload`. */
  readonly limitBytes: number | undefined;
}

export interface AccessKey extends TokenOrigin {
  readonly keyId: KeyId;
  readonly clientId: ClientId;
  /** The SHA-256 of a generated secret, or the salted scrypt hash of a chosen one. */
  readonly secretHash: Sha256;
  readonly isSecretChosen?: true | undefined;
  /** The id that the user chose. The key signs in with it, and not with `keyId`. */
  readonly name?: KeyName | undefined;
  /** Set for the one key that also signs in as operator. */
  readonly isRoot?: true | undefined;
  readonly label: string | undefined;
  /** With the folders, the rights of a plain key. Users and service accounts have `read` and "", which mean nothing. */
  readonly can: Permission;
  /** The prefix of the names that the key can access, ending in `/`; empty for all names. */
  readonly folder: string;
  /** Further prefixes. With `folder` they are in UTF-8 order, and none contains another. Read them with `foldersOf`. */
  readonly otherFolders?: readonly string[] | undefined;
  /** When the key expires. Each coordinator compares this with its own clock. */
  readonly endsAt: WallMs | undefined;
  readonly createdAt: WallMs;
  /** See `ClientSettings.sealedSecret`. */
  readonly sealedSecret?: Uint8Array | undefined;
  /** When the key was last used, to the minute. */
  readonly usedAt?: WallMs | undefined;
  /** See `ClientSettings` for both epochs. */
  readonly sessionEpoch?: number | undefined;
  readonly linkEpoch?: number | undefined;
  readonly isUser?: true | undefined;
  /** Set for a user who was made an administrator. `administers` says whether that is in force. */
  readonly isAdministrator?: true | undefined;
  /** For such a person from an identity provider: the person's policies at the time of the promotion. */
  readonly promotedWith?: readonly string[] | undefined;
  /** For an imported administrator who had `consoleAdmin` only through groups: those of them that still give it. */
  readonly promotedThrough?: readonly string[] | undefined;
  /** A user's own rights, or the limit of a service account that has a policy of its own. */
  readonly rights?: Rights | undefined;
  /** The names of a user's policies, sorted. */
  readonly policies?: readonly string[] | undefined;
  readonly isDisabled?: true | undefined;
  /** Set for a user or service account whose password everybody knows. It has no rights, and is not admitted. */
  readonly hasPublishedPassword?: true | undefined;
  /** The names of a user's groups, sorted. */
  readonly groups?: readonly string[] | undefined;
  /** The service accounts that a user has made itself. Some may have been removed since. */
  readonly madeKeys?: readonly KeyId[] | undefined;
  /** Who made the key. Users, imported keys and keys from before level 8 have none. */
  readonly madeBy?: KeyMaker | undefined;
  /** Set for a plain key that would otherwise have full access. It keeps the rights of `write`. */
  readonly isNotAdmin?: true | undefined;
  /** Set for a service account: the id of its user, of a key with full access, or of the client. */
  readonly parent?: KeyId | undefined;
  /** A service account's description, and the IAM document that its `rights` were compiled from. */
  readonly description?: string | undefined;
  readonly policyDocument?: string | undefined;
  /** As `StoredPolicy.isExact`, for `policyDocument`. */
  readonly isPolicyExact?: true | undefined;
  /** Set for a user who signs in through an identity provider. The row lapses at `endsAt`. */
  readonly person?: Person | undefined;
  /** Set for such a person and for their service accounts, which have an index and a limit of their own. */
  readonly isExternal?: true | undefined;
  readonly link?: FolderLink | undefined;
  /** What a link's files count towards its limit. */
  readonly receivedBytes?: number | undefined;
}

export interface LinkKey extends AccessKey {
  readonly link: FolderLink;
  readonly endsAt: WallMs;
}

export function isLink(key: AccessKey): key is LinkKey {
  return key.link !== undefined;
}

/** Whether a plain key has all of the client's permissions, including the permission to create keys. */
export function isFullAccess(key: Pick<AccessKey, "can" | "folder" | "endsAt" | "isNotAdmin">): boolean {
  return key.can === "write" && key.folder === "" && key.endsAt === undefined && key.isNotAdmin === undefined;
}

/** Whether the key is a user or a service account, and not a plain key. */
export function hasChangingRights({ isUser, parent }: AccessKey): boolean {
  return isUser === true || parent !== undefined;
}

export type Folders = readonly [string, ...string[]];

/** The prefixes of the names that the key can access; `[""]` for all names. */
export function foldersOf({ folder, otherFolders = [] }: Pick<AccessKey, "folder" | "otherFolders">): Folders {
  return [folder, ...otherFolders];
}

/** The id that users know the key by. */
export function publicIdOf({ keyId, name }: Pick<AccessKey, "keyId" | "name">): string {
  return name ?? keyId;
}

const flag = { level: featureLevels.chosenKeys, write: (value: true) => value, read: flagOf } as const;

/** The optional fields that a key's row shares with the commands that create it. */
export const chosenKeyFields = {
  name: { number: 3, level: featureLevels.chosenKeys, write: (name: KeyName) => name, read: keyNameOf },
  isSecretChosen: { number: 4, ...flag },
  otherFolders: {
    number: 5,
    level: featureLevels.chosenKeys,
    write: (folders: readonly string[]) => folders,
    read: (value: unknown): readonly string[] => listOf(value).map((folder) => textOf(folder, maxNameBytes)),
  },
  isNotAdmin: { number: 15, ...flag, level: featureLevels.accounts },
} as const;

export const maxDescriptionLength = 1024;

/** The optional fields of users and service accounts, which their rows share with `add-key`. */
export const userKeyFields = {
  isUser: { number: 6, ...flag, level: featureLevels.users },
  rights: { number: 7, level: featureLevels.users, ...rightsField },
  policies: { number: 8, level: levelOfPolicyNames, ...repeated(policyNameField) },
  isDisabled: { number: 9, ...flag, level: featureLevels.users },
  hasPublishedPassword: { number: 10, ...flag, level: featureLevels.users },
  parent: { number: 11, level: featureLevels.users, write: (id: KeyId) => uuidField(id), read: idOf<KeyId> },
  description: { number: 12, level: featureLevels.users, ...verbatim((value) => textOf(value, maxDescriptionLength)) },
  policyDocument: { number: 13, level: featureLevels.users, ...policyDocumentField },
  isAdministrator: { number: 24, ...flag, level: featureLevels.administrators },
  promotedThrough: { number: 30, level: featureLevels.groupPromotions, ...repeated(groupNameField) },
  madeBy: {
    number: 31,
    level: featureLevels.keyMakers,
    ...rowOf<KeyMaker>({
      keyId: { write: uuidField, read: idOf },
      name: verbatim((value) => textOf(value, maxNameBytes)),
    }),
  },
  isPolicyExact: { number: 18, ...flag, level: featureLevels.exactPolicies },
  link: {
    number: 32,
    level: featureLevels.folderLinks,
    ...rowOf<FolderLink>({
      kind: choice(linkKinds),
      folder: verbatim((value) => textOf(value, maxNameBytes)),
      limitBytes: optional(integer),
    }),
  },
} as const;

type ExtraName =
  | "usedAt"
  | "isRoot"
  | "sessionEpoch"
  | "linkEpoch"
  | "groups"
  | "madeKeys"
  | "promotedWith"
  | "person"
  | "isExternal"
  | "receivedBytes"
  | keyof TokenOrigin
  | keyof typeof chosenKeyFields
  | keyof typeof userKeyFields;
const extras = new OptionalFields<Pick<AccessKey, ExtraName>>({
  usedAt: { number: 1, level: featureLevels.accessKeys, write: (value) => value, read: integerOf },
  isRoot: { number: 2, ...flag },
  ...chosenKeyFields,
  ...userKeyFields,
  sessionEpoch: { number: 14, level: featureLevels.users, ...integer },
  groups: { number: 16, level: featureLevels.accounts, ...repeated(groupNameField) },
  linkEpoch: { number: 21, level: featureLevels.temporaryKeys, ...integer },
  madeKeys: { number: 17, level: featureLevels.accounts, ...repeated<KeyId>({ write: uuidField, read: idOf }) },
  person: { number: 19, level: featureLevels.people, ...personField },
  isExternal: { number: 20, ...flag, level: featureLevels.people },
  promotedWith: { number: 25, level: featureLevels.administrators, ...repeated(policyNameField) },
  receivedBytes: { number: 33, level: featureLevels.folderLinks, ...integer },
  ...tokenOriginFields,
});
const decodeCache = new DecodeCache<AccessKey>();
/** Every request with a chosen id reads an index row. */
const indexCache = new DecodeCache<Pick<AccessKey, "keyId">>();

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
  return (
    readIndexedKey(view, keyBySecretKey(clientId, fingerprint)) ??
    readIndexedKey(view, externalKeyKey(clientId, fingerprint))
  );
}

export function readKeyByName(view: CatalogView, name: KeyName): AccessKey | undefined {
  return readIndexedKey(view, keyByNameKey(name));
}

export function readRootKey(view: CatalogView): AccessKey | undefined {
  return readIndexedKey(view, rootKeyKey);
}

/** Looks up a key by the id that users know it by. */
export function readKeyByPublicId(view: CatalogView, text: string): AccessKey | undefined {
  const keyId = parseClientId(text);
  const name = keyId === undefined ? parseKeyName(text) : undefined;
  const key = name === undefined ? keyId && readAccessKey(view, keyId) : readKeyByName(view, name);
  return key?.name === name ? key : undefined;
}

function readIndexedKey(view: CatalogView, indexKey: Uint8Array): AccessKey | undefined {
  const value = view.get(indexKey);
  if (value === undefined) return undefined;
  return readAccessKey(view, indexCache.getOrDecode(value, () => ({ keyId: decodeKeyId(value) })).keyId);
}

function keyNameOf(value: unknown): KeyName {
  const name = typeof value === "string" ? parseKeyName(value) : undefined;
  if (name === undefined) throw malformed("a key's chosen id", value);
  return name;
}

export function encodeAccessKey(key: AccessKey): Uint8Array {
  const { clientId, secretHash, label, can, folder, endsAt, createdAt, sealedSecret } = key;
  const ids = [uuidField(clientId), sha256Field(secretHash)];
  const settings = [label, permissions.indexOf(can), folder, endsAt, createdAt, sealedSecret];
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
      can: choiceOf(can, permissions),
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
