/** The types and layouts of the commands that change users, service accounts, groups, policies and sessions. */

import type { ClientId, Sha256 } from "../../base/ids.ts";
import { flagOf, idOf, sha256Field, sha256Of, textOf, uuidField } from "../codec/fields.ts";
import { bool, type Field, integer, repeated, rowOf, verbatim } from "../codec/layouts.ts";
import { featureLevels } from "../model/level.ts";
import { maxLabelLength } from "../model/limits.ts";
import { type Person, personField, tokenOriginFields } from "../model/people.ts";
import type { Rights } from "../model/rights.ts";
import { provenByField, type SecretFingerprint } from "../model/secret-fingerprint.ts";
import type { WallMs } from "../model/types.ts";
import { type AccessKey, type KeyId, userKeyFields } from "../tables/access-keys.ts";
import { groupNameField } from "../tables/groups.ts";
import { levelOfPolicyNames, policyDocumentField, policyNameField, rightsField } from "../tables/policies.ts";
import { sealedSecretOf } from "../tables/row-codec.ts";

interface ClientRequest {
  readonly clientId: ClientId;
  readonly provenBy?: SecretFingerprint | undefined;
  readonly storesResponse?: true | undefined;
}

/** An omitted field is kept. `policies` replaces the list, and `attach` and `detach` then change it. */
export interface UserChange {
  readonly rights?: Rights | undefined;
  readonly isDisabled?: boolean | undefined;
  readonly isAdministrator?: boolean | undefined;
  readonly policies?: readonly string[] | undefined;
  readonly attach?: readonly string[] | undefined;
  readonly detach?: readonly string[] | undefined;
  /** Ends the user's sessions, temporary keys and links. */
  readonly endsSessions?: true | undefined;
  /** Preconditions: the user's own rights, and its policies in sorted order, as the sender saw them. */
  readonly ifRights?: Rights | undefined;
  readonly ifPolicies?: readonly string[] | undefined;
}

/** `sealedSecret` and `hasPublishedPassword` belong to the new password, and count only with `secretHash`. */
export interface EditUserCommand
  extends ClientRequest,
    UserChange,
    Pick<AccessKey, "keyId" | "sealedSecret" | "hasPublishedPassword"> {
  readonly type: "edit-user";
  readonly secretHash?: Sha256 | undefined;
}

/** Changes a service account. An omitted field is kept. The secret is a chosen one, and `rights` come with a document. */
export interface EditKeyCommand
  extends ClientRequest,
    Pick<EditUserCommand, "keyId" | "secretHash" | "sealedSecret" | "hasPublishedPassword" | "isDisabled">,
    Partial<Pick<AccessKey, "label" | "description" | "policyDocument" | "rights">> {
  readonly type: "edit-key";
  /** Gives the account all the rights of its parent. */
  readonly removesPolicy?: true | undefined;
  /** `noExpiry` removes the expiry. */
  readonly endsAt?: WallMs | undefined;
}

export const noExpiry = 0;

/** Creates or changes a group. The fields that it shares with `UserChange` mean the same. */
export interface SetGroupCommand
  extends ClientRequest,
    Pick<UserChange, "isDisabled" | "policies" | "attach" | "detach"> {
  readonly type: "set-group";
  readonly group: string;
  readonly at: WallMs;
  /** A precondition: whether the group must exist already, or must not. */
  readonly ifExists?: boolean | undefined;
  readonly addMembers?: readonly KeyId[] | undefined;
  readonly removeMembers?: readonly KeyId[] | undefined;
  /**
   * The users whose promotion through this group ends, because they leave or the group loses `consoleAdmin`. The log
   * cannot list a group's members. The sender cannot miss one, because only the import makes such promotions.
   */
  readonly endsPromotions?: readonly KeyId[] | undefined;
}

export type UserCommand =
  | EditUserCommand
  | EditKeyCommand
  | SetGroupCommand
  | (ClientRequest & { readonly type: "remove-group"; readonly group: string })
  | (ClientRequest & {
      readonly type: "set-policy";
      readonly policy: string;
      readonly document: string;
      readonly rights: Rights;
      readonly isExact?: true | undefined;
      readonly at: WallMs;
    })
  | (ClientRequest & { readonly type: "remove-policy"; readonly policy: string })
  /** `keyId` is the client's id for the sessions of its own secret. `ofLinks` ends the share links instead. */
  | (ClientRequest & { readonly type: "end-sessions"; readonly keyId: KeyId; readonly ofLinks?: true | undefined });

/** The nodes propose these themselves. `secretHash` and `at` count only for a new row. */
export type PersonCommand =
  | (Pick<AccessKey, "clientId" | "keyId" | "secretHash" | "issuedAt" | "authority"> & {
      readonly type: "set-person";
      readonly person: Person;
      readonly policies: readonly string[];
      readonly endsAt: WallMs;
      readonly at: WallMs;
    })
  | { readonly type: "remove-lapsed"; readonly keyIds: readonly KeyId[]; readonly at: WallMs };

interface OwnedName {
  readonly clientId: ClientId;
  readonly name: string;
}

/** One page of the rows that the index lacks (`apply/access/decide-index-access.ts`). */
export interface IndexAccessCommand {
  readonly type: "index-access";
  readonly keyIds: readonly KeyId[];
  readonly groups: readonly OwnedName[];
  readonly policies: readonly OwnedName[];
  readonly isLast: boolean;
}

const level = featureLevels.users;
const groupLevel = featureLevels.accounts;
const id: Field<ClientId> = { write: uuidField, read: idOf };
const secretHash: Field<Sha256> = { write: sha256Field, read: sha256Of };
const flag = { level, ...verbatim(flagOf) };
const policyName: Field<string> = { ...policyNameField, levelOf: (name) => levelOfPolicyNames([name]) };
const policyNames = { level: levelOfPolicyNames, ...repeated(policyNameField) };
const request = { provenBy: { number: 1, ...provenByField }, storesResponse: { number: 2, ...flag } };
const sharedEdits = {
  secretHash: { number: 3, level, ...secretHash },
  sealedSecret: { number: 4, level, ...verbatim(sealedSecretOf) },
  hasPublishedPassword: { number: 5, ...flag },
  rights: { number: 6, level, ...rightsField },
  isDisabled: { number: 7, level, ...bool },
};

export const userCommandLayouts = {
  "edit-user": {
    level,
    fields: { clientId: id, keyId: id },
    extras: {
      ...request,
      ...sharedEdits,
      policies: { number: 8, ...policyNames },
      attach: { number: 9, ...policyNames },
      detach: { number: 10, ...policyNames },
      ifRights: { number: 11, level, ...rightsField },
      ifPolicies: { number: 12, ...policyNames },
      endsSessions: { number: 13, ...flag, level: featureLevels.accounts },
      isAdministrator: { number: 14, level: featureLevels.administrators, ...bool },
    },
  },
  "set-policy": {
    level,
    fields: { clientId: id, policy: policyName, document: policyDocumentField, rights: rightsField, at: integer },
    extras: { ...request, isExact: { number: 3, ...flag, level: featureLevels.exactPolicies } },
  },
  "remove-policy": { level, fields: { clientId: id, policy: policyName }, extras: request },
  "end-sessions": {
    level,
    fields: { clientId: id, keyId: id },
    extras: { ...request, ofLinks: { number: 3, ...flag, level: featureLevels.temporaryKeys } },
  },
  "set-group": {
    level: groupLevel,
    fields: { clientId: id, group: groupNameField, at: integer },
    extras: {
      ...request,
      ifExists: { number: 3, level: groupLevel, ...bool },
      isDisabled: { number: 4, level: groupLevel, ...bool },
      policies: { number: 5, ...policyNames },
      attach: { number: 6, ...policyNames },
      detach: { number: 7, ...policyNames },
      addMembers: { number: 8, level: groupLevel, ...repeated(id) },
      removeMembers: { number: 9, level: groupLevel, ...repeated(id) },
      endsPromotions: { number: 10, level: featureLevels.groupPromotions, ...repeated(id) },
    },
  },
  "remove-group": { level: groupLevel, fields: { clientId: id, group: groupNameField }, extras: request },
} as const;

export const personCommandLayouts = {
  "set-person": {
    level: featureLevels.people,
    fields: {
      clientId: id,
      keyId: id,
      secretHash,
      person: personField,
      policies: repeated(policyNameField),
      endsAt: integer,
      at: integer,
    },
    extras: tokenOriginFields,
  },
  "remove-lapsed": { level: featureLevels.people, fields: { keyIds: repeated(id), at: integer } },
} as const;

export const editKeyLayout = {
  level: featureLevels.keyEdits,
  fields: { clientId: id, keyId: id },
  extras: {
    ...request,
    ...sharedEdits,
    label: { number: 8, level, ...verbatim((value) => textOf(value, maxLabelLength)) },
    endsAt: { number: 9, level, ...integer },
    description: { ...userKeyFields.description, number: 10 },
    policyDocument: { number: 11, level, ...policyDocumentField },
    removesPolicy: { number: 12, ...flag },
  },
} as const;

export const indexAccessLayout = {
  level: featureLevels.manyKeys,
  fields: {
    keyIds: repeated(id),
    groups: repeated(rowOf<OwnedName>({ clientId: id, name: groupNameField })),
    policies: repeated(rowOf<OwnedName>({ clientId: id, name: policyNameField })),
    isLast: bool,
  },
} as const;
