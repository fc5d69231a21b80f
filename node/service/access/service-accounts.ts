/**
 * Service operations on service accounts: keys for programs, which have the rights of a user or of the client, and
 * follow when those change. A policy of their own can only narrow them.
 */

import { DepositoError } from "../../base/errors.ts";
import { maxLabelLength } from "../../catalog/model/limits.ts";
import type { CatalogView, WallMs } from "../../catalog/model/types.ts";
import {
  type AccessKey,
  type KeyId,
  maxDescriptionLength,
  publicIdOf,
  readAccessKey,
  readKeyByPublicId,
  readRootKey,
} from "../../catalog/tables/access-keys.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import { storedPolicy } from "../policy/stored-policy.ts";
import type { Grant } from "../request/grant.ts";
import { requireFullAccess } from "../request/permissions.ts";
import { addKey, type ListingOptions, readKeys, usesRightsOnly } from "./access-keys.ts";
import type { ChosenCredentials, KeySecretOptions } from "./new-key.ts";
import { markIfPublished, requireUserLevel } from "./user-input.ts";

export interface NewServiceAccount extends ChosenCredentials {
  /** A user's name, or the id that the caller signed in with. */
  readonly parent: string;
  readonly label?: string | undefined;
  readonly description?: string | undefined;
  readonly endsAt?: WallMs | undefined;
  /** An IAM document. */
  readonly policy?: string | undefined;
  /** For an account that was disabled in another store. It keeps its id taken, and can only be removed. */
  readonly isDisabled?: true | undefined;
}

export const expiryInPast = "the expiry is in the past: give a later time";

export interface ServiceAccount {
  readonly key: AccessKey;
  /** The user's name. For the client's own service accounts, the id of the root key or else of the client. */
  readonly parent: string;
}

/** `Service.removeKey` removes a service account. */
export interface ServiceAccountOperations {
  addServiceAccount(
    grant: Grant,
    account: NewServiceAccount,
  ): Promise<{ readonly key: AccessKey; readonly secret: string }>;
  /** Those of `parent`, or all; oldest first. */
  serviceAccounts(grant: Grant, parent?: string): Promise<readonly ServiceAccount[]>;
}

export function serviceAccountOperations(
  options: ServiceOptions & KeySecretOptions & ListingOptions,
): ServiceAccountOperations {
  const { catalog } = options.replication;
  return {
    async addServiceAccount(grant, { parent, policy, id, secret, label, description, endsAt, isDisabled }) {
      requireFullAccess(grant, "manage keys");
      requireUserLevel(catalog);
      checkAccountTexts({ label, description });
      if (endsAt !== undefined && !(Number.isSafeInteger(endsAt) && endsAt > options.clock.wallMs()))
        throw new DepositoError("invalid-body", expiryInPast);
      const {
        document: policyDocument,
        rights,
        isExact: isPolicyExact,
      } = policy === undefined ? {} : storedPolicy(policy, readLevel(catalog));
      const fields = {
        id,
        secret,
        label,
        description,
        endsAt,
        isDisabled,
        policyDocument,
        isPolicyExact,
        rights,
        ...markIfPublished(options.logger, id, secret),
      };
      return await addKey(options, grant, { ...usesRightsOnly, ...fields, parent: parentIdOf(catalog, grant, parent) });
    },
    async serviceAccounts(grant, parent) {
      requireFullAccess(grant, "manage keys");
      const wanted = parent === undefined ? undefined : parentIdOf(catalog, grant, parent);
      return (await readKeys(options, grant.clientId))
        .filter((key) => key.parent !== undefined && (wanted === undefined || key.parent === wanted))
        .map((key) => ({ key, parent: parentNameOf(catalog, key) ?? "" }));
    },
  };
}

/** The client stands for its keys with full access, so that a new root password does not end their service accounts. */
function parentIdOf(catalog: CatalogView, { clientId, publicId }: Grant, name: string): KeyId {
  const key = readKeyByPublicId(catalog, name);
  if (name === publicId || name === clientId || (key?.clientId === clientId && key.isRoot)) return clientId;
  if (key?.clientId !== clientId || !key.isUser) throw new DepositoError("key-not-found", `there is no user ${name}`);
  return key.keyId;
}

/** See `ServiceAccount.parent`. Undefined for other keys. */
function parentNameOf(catalog: CatalogView, { clientId, parent }: AccessKey): string | undefined {
  if (parent === undefined) return undefined;
  const key = parent === clientId ? readRootKey(catalog) : readAccessKey(catalog, parent);
  return key?.clientId === clientId ? publicIdOf(key) : parent;
}

/** @throws {DepositoError} `invalid-body` */
export function checkAccountTexts({ label, description }: Pick<NewServiceAccount, "label" | "description">): void {
  checkText("name", label, maxLabelLength);
  checkText("description", description, maxDescriptionLength);
}

function checkText(what: string, text: string | undefined, maxLength: number): void {
  if (text !== undefined && (text.length > maxLength || !text.isWellFormed()))
    throw new DepositoError(
      "invalid-body",
      `a service account's ${what} must be text of at most ${maxLength} characters`,
    );
}
