/**
 * Service operations on service accounts: keys for programs, which have the rights of a user or of a key with full
 * access, follow when those change, and end with that parent. A policy of their own can only narrow them.
 */

import { DepositoError } from "../../base/errors.ts";
import { canBeParent } from "../../catalog/apply/prechecks.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { noExpiry } from "../../catalog/commands/user-commands.ts";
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
import type { ServiceOptions } from "../options.ts";
import { requireHarmless, storedPolicy } from "../policy/stored-policy.ts";
import type { Grant } from "../request/grant.ts";
import { requireFullAccess } from "../request/permissions.ts";
import { proposeOnce, type SettingContext } from "../request/propose-once.ts";
import { addKey, auditKeyAs, managedList, requireManagesKeys, usesRightsOnly } from "./access-keys.ts";
import { AccessLists, type ListingOptions } from "./lists.ts";
import { type ChosenCredentials, type KeySecretOptions, passwordFields } from "./new-key.ts";
import { markIfPublished } from "./user-input.ts";

export interface NewServiceAccount extends ChosenCredentials {
  /** A user's name, or the id of a key with full access. */
  readonly parent: string;
  readonly label?: string | undefined;
  readonly description?: string | undefined;
  readonly endsAt?: WallMs | undefined;
  /** An IAM document. */
  readonly policy?: string | undefined;
  readonly isDisabled?: true | undefined;
}

/** An omitted field is kept. An `endsAt` of `noExpiry` removes the expiry. */
export interface ServiceAccountEdit extends Omit<NewServiceAccount, "parent" | "id" | "isDisabled"> {
  readonly isDisabled?: boolean | undefined;
  readonly removesPolicy?: true | undefined;
}

type Options = ServiceOptions & KeySecretOptions & ListingOptions;

export const expiryInPast = "the expiry is in the past: give a later time";

export interface ServiceAccount {
  readonly key: AccessKey;
  /** The name of the user or key. For the client's own service accounts, the id of the root key or else of the client. */
  readonly parent: string;
}

/**
 * A user manages its own service accounts, and a key with full access manages all of the client's. `Service.removeKey`
 * removes a service account.
 */
export function serviceAccountOperations(options: Options) {
  const { catalog } = options.replication;
  return {
    async addServiceAccount(
      grant: Grant,
      { parent, policy, id, secret, label, description, endsAt, isDisabled }: NewServiceAccount,
    ): Promise<{ readonly key: AccessKey; readonly secret: string }> {
      requireManagesKeys(grant);
      const parentId = parentIdOf(catalog, grant, parent);
      checkAccountTexts({ label, description });
      checkExpiry(endsAt, options.clock.wallMs());
      const {
        document: policyDocument,
        rights,
        isExact: isPolicyExact,
      } = policy === undefined ? {} : storedPolicy(policy);
      if (policy !== undefined && !grant.hasFullAccess) requireHarmless(policy);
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
      return await addKey(options, grant, { ...usesRightsOnly, ...fields, parent: parentId });
    },
    /**
     * Needs full access, as in MinIO. A user could otherwise lift a limit or a pause that an administrator has set.
     * @throws {DepositoError} `forbidden`, `key-not-found`, `invalid-body`
     */
    editServiceAccount: (grant: Grant, id: string, edit: ServiceAccountEdit, context: SettingContext = {}) =>
      editAccount(options, grant, id, edit, context),
    /** Lists the service accounts of `parent`, or without `parent` all that the grant manages, oldest first. */
    async *serviceAccounts(grant: Grant, parent?: string): AsyncGenerator<ServiceAccount, void> {
      requireManagesKeys(grant);
      const list =
        parent === undefined ? managedList(grant) : (`accounts,${parentIdOf(catalog, grant, parent)}` as const);
      for await (const key of new AccessLists(options, grant.clientId).keys(list))
        if (isServiceAccount(key)) yield { key, parent: parentNameOf(catalog, key) ?? "" };
    },
    /** Undefined unless the grant manages a service account with this id. */
    serviceAccount(grant: Grant, id: string): ServiceAccount | undefined {
      requireManagesKeys(grant);
      const key = readKeyByPublicId(catalog, id);
      if (key?.clientId !== grant.clientId || !isServiceAccount(key)) return undefined;
      const isManaged = grant.hasFullAccess || key.parent === grant.keyId;
      return isManaged ? { key, parent: parentNameOf(catalog, key) ?? "" } : undefined;
    },
  };
}

/** A link is stored as a service account, but only `folder-links.ts` manages it. */
function isServiceAccount({ parent, link }: AccessKey): boolean {
  return parent !== undefined && link === undefined;
}

async function editAccount(
  options: Options,
  grant: Grant,
  id: string,
  { secret, policy, removesPolicy, label, description, endsAt, isDisabled }: ServiceAccountEdit,
  context: SettingContext,
): Promise<void> {
  const { replication, clock } = options;
  const { catalog } = replication;
  requireFullAccess(grant, "edit service accounts");
  const key = readKeyByPublicId(catalog, id);
  if (key?.clientId !== grant.clientId || !isServiceAccount(key))
    throw new DepositoError("key-not-found", `there is no service account ${id}`);
  // Extending an expired account would make its secret and links valid again, although nobody guards them any more.
  if (key.endsAt !== undefined && key.endsAt <= clock.wallMs())
    throw new DepositoError("invalid-body", `the service account ${id} has expired: remove it, and add it again`);
  checkAccountTexts({ label, description });
  if (endsAt !== noExpiry) checkExpiry(endsAt, clock.wallMs());
  const stored = policy === undefined ? undefined : storedPolicy(policy);
  const command = {
    type: "edit-key",
    clientId: key.clientId,
    keyId: key.keyId,
    label,
    description,
    endsAt,
    isDisabled,
    removesPolicy,
    policyDocument: stored?.document,
    rights: stored?.rights,
    ...(secret !== undefined && (await passwordFields(options, key, id, secret))),
  } as const;
  const outcome = await auditKeyAs(grant, id, () => proposeOnce(replication, command, context, grant));
  if (outcome.type !== "refused") return;
  throw outcome.code === "file-not-found" ? new DepositoError("key-not-found", outcome.detail) : refusalError(outcome);
}

function checkExpiry(endsAt: WallMs | undefined, nowMs: WallMs): void {
  if (endsAt !== undefined && !(Number.isSafeInteger(endsAt) && endsAt > nowMs))
    throw new DepositoError("invalid-body", expiryInPast);
}

/**
 * Returns the id to store as the parent of the service accounts of `name`. For the root key, that is the client's id: a
 * new root password replaces the root key, and the service accounts must survive that.
 */
function parentIdOf(catalog: CatalogView, grant: Grant, name: string): KeyId {
  const { clientId, publicId } = grant;
  if (name !== publicId) requireFullAccess(grant, "manage the service accounts of others");
  const found = readKeyByPublicId(catalog, name);
  const key = found?.clientId === clientId ? found : undefined;
  if (key !== undefined && canBeParent(catalog, key)) return key.keyId;
  if (name === clientId || key?.isRoot) return clientId;
  throw new DepositoError("key-not-found", `there is no user ${name}`);
}

/** See `ServiceAccount.parent`. Undefined for other keys. */
export function parentNameOf(catalog: CatalogView, { clientId, parent }: AccessKey): string | undefined {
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
