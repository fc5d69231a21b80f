/**
 * Service operations on users: access keys of a client that have a name, a password and rights that can be changed.
 * Users share the client's names and quota.
 */

import { DepositoError } from "../../base/errors.ts";
import { newClientId } from "../../base/ids.ts";
import type { KeyList } from "../../catalog/access/access-index.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { UserChange } from "../../catalog/commands/user-commands.ts";
import type { Person } from "../../catalog/model/people.ts";
import type { Rights } from "../../catalog/model/rights.ts";
import type { CatalogView, Outcome, WallMs } from "../../catalog/model/types.ts";
import { type AccessKey, publicIdOf, readAccessKey, readKeyByPublicId } from "../../catalog/tables/access-keys.ts";
import { readUserRights } from "../../catalog/tables/key-rights.ts";
import { maxAttachedPolicies } from "../../catalog/tables/policies.ts";
import type { ServiceOptions } from "../options.ts";
import { readPrincipal } from "../policy/read-principal.ts";
import { type RightExceptions, summaryOf } from "../policy/summary.ts";
import { type Page, type PageRequest, pageOf, searchFor } from "../read/pages.ts";
import type { Consent } from "../request/consent.ts";
import type { Grant } from "../request/grant.ts";
import { forbidden, requireFullAccess } from "../request/permissions.ts";
import { proposeOnce, proposeSetting, type SettingContext } from "../request/propose-once.ts";
import { auditKeyAs, listedBytesOf, removeWithAccounts, requireRoomForKey, usesRightsOnly } from "./access-keys.ts";
import { requireManagesAdministrators } from "./administrators.ts";
import { type AccessQuestion, checkAccess } from "./check-access.ts";
import type { GuessLimit, Sender } from "./guess-limit.ts";
import {
  logLastingKeys,
  readLastingKeys,
  removeLastingKeys,
  requireConsentToKeep,
  requireMayRemoveLastingKeys,
} from "./lasting-keys.ts";
import { AccessLists, type ListingOptions } from "./lists.ts";
import { type KeySecretOptions, passwordFields } from "./new-key.ts";
import { type ExternalSignIn, limitsOfSignIn, signInExternal, type Vouched } from "./people.ts";
import { checkPolicyName } from "./policies.ts";
import { serviceAccountOperations } from "./service-accounts.ts";
import { checkPassword, checkRights, checkUserName } from "./user-input.ts";

export interface User {
  readonly name: string;
  /** The user's own rights, without those of its policies and groups. */
  readonly rights: Rights;
  readonly policies: readonly string[];
  readonly groups: readonly string[];
  /** What the user may do while enabled. */
  readonly effectiveRights: Rights;
  readonly exceptions?: RightExceptions;
  readonly isDisabled: boolean;
  readonly isAdministrator?: true | undefined;
  readonly promotedThrough?: AccessKey["promotedThrough"];
  /** Everybody knows the password, so the user has no rights until a key with full access sets another. */
  readonly hasPublishedPassword: boolean;
  readonly createdAt: WallMs;
  readonly usedAt?: WallMs | undefined;
  /** Set for a person from an identity provider, whose `name` is a generated id. */
  readonly person?: Omit<Person, "claims"> | undefined;
}

/** The fields that the user's own row holds. `effectiveRights` would also need the user's groups and policies. */
export type StoredUser = Omit<User, "effectiveRights" | "exceptions">;

export interface UserSelection extends PageRequest {
  /** Only the members of this group. */
  readonly group?: string | undefined;
  /** Only the users to whom this policy is attached directly. */
  readonly policy?: string | undefined;
  readonly isAdministrator?: boolean | undefined;
}

interface UserEdit extends UserChange {
  readonly password?: string | undefined;
  /** Whether to remove the user's lasting keys after the other changes. Omitted, keeping them may need consent. */
  readonly removeKeys?: boolean | undefined;
}

export interface NewUser extends Pick<UserChange, "rights" | "policies" | "isDisabled" | "isAdministrator"> {
  readonly name: string;
  readonly password: string;
  /** Only for the import, which then adds the user to these groups. */
  readonly promotedThrough?: AccessKey["promotedThrough"];
}

/**
 * All need a key with full access, except where said.
 * @throws {DepositoError} `forbidden`; `key-not-found`: no such user; `invalid-body`, also for an unknown policy
 */
export type UserOperations = ReturnType<typeof userOperations>;

type ChangeContext = SettingContext & { readonly consent?: Consent };

type Options = ServiceOptions & KeySecretOptions & ListingOptions & { readonly guesses: GuessLimit };

const reusedKeyMessage =
  "Idempotency-Key: this value was used with another password, or the password has been changed since; send a new value";

export function userOperations(options: Options) {
  const { replication } = options;
  const { catalog } = replication;
  return {
    ...serviceAccountOperations(options),
    /** By name, without people from an identity provider. A user sees only itself, and another restricted key nobody. */
    async *list(grant: Grant, selection: UserSelection = {}): AsyncGenerator<StoredUser, void> {
      for await (const key of selectedUsers(options, grant, selection)) if (!key.isExternal) yield storedUser(key);
    },
    /** Includes people from an identity provider. Even without a limit, a page ends at about `maxPageBytes` of rights. */
    page: (grant: Grant, selection: UserSelection = {}): Page<User> =>
      pageOf(describeUsers(options, grant, selection), {
        limit: selection.limit ?? Number.POSITIVE_INFINITY,
        positionOf: ({ name }) => name,
        bytesOf: ({ rights, effectiveRights, person, exceptions }) =>
          listedBytesOf(rights) + listedBytesOf(effectiveRights) + JSON.stringify([person, exceptions]).length,
      }),
    /** A user may ask for itself. */
    async get(grant: Grant, name: string): Promise<User> {
      if (name !== grant.publicId) requireFullAccess(grant, "manage users");
      return describeUser(options, grant, requireUser(catalog, grant, name));
    },
    /** The ids of the keys that the user made, and that do not end with the user. Empty without full access. */
    lastingKeys: async (grant: Grant, name: string): Promise<readonly string[]> =>
      grant.hasFullAccess ? (await readLastingKeys(options, requireUser(catalog, grant, name))).map(publicIdOf) : [],
    /** A user may ask for itself and its service accounts. @throws {DepositoError} `invalid-name` */
    can: (grant: Grant, question: AccessQuestion) => checkAccess(options, grant, question),
    /** @throws {DepositoError} `name-taken`, `limit-reached` */
    add: (grant: Grant, user: NewUser, context: SettingContext = {}) => addUser(options, grant, user, context),
    set: (grant: Grant, name: string, change: UserEdit, context: ChangeContext = {}) =>
      setUser(options, grant, name, change, context),
    /** Removes the user's service accounts too. */
    async remove(grant: Grant, name: string, context: ChangeContext = {}): Promise<void> {
      requireFullAccess(grant, "manage users");
      if (wasDone(catalog, context)) return;
      const user = requireUser(catalog, grant, name);
      if (user.isAdministrator) requireManagesAdministrators(catalog, grant);
      await requireConsentToKeep(options, user, context.consent);
      await removeWithAccounts(options, grant, user, context);
      await logLastingKeys(options, user);
    },
    /**
     * Changes the calling user's own password, and ends the user's sessions. The current password is needed because a
     * session may have been left open.
     * @throws {DepositoError} `forbidden` if `current` is wrong; `too-many-requests`
     */
    async changePassword(
      grant: Grant,
      { current, password }: { readonly current: string; readonly password: string },
      sender: Sender | undefined,
      context: SettingContext = {},
    ): Promise<void> {
      const { key } = grant;
      if (grant.isRoot) throw forbidden("not change its password: start the server with another root password");
      if (!key?.isUser) throw forbidden("not change a password, because it is no user");
      if (key.person !== undefined) throw forbidden("not change a password here: change it at the identity provider");
      if (key.hasPublishedPassword)
        throw forbidden(
          `not replace a published password: ask the owner to run \`deposito user set ${key.name} --password\``,
        );
      checkPassword(password);
      const gate = sender && options.guesses.gate(grant.publicId, key, sender);
      // On a retry, `current` is no longer valid, so the new password is checked instead. That check also counts as a
      // guess, or retries would offer a way around the guess limit.
      const wasChanged = wasDone(catalog, context);
      if (!(await options.chosenSecrets.matches(key, wasChanged ? password : current, gate)))
        throw new DepositoError(
          wasChanged ? "precondition-failed" : "forbidden",
          wasChanged ? reusedKeyMessage : "the current password is wrong",
        );
      if (wasChanged) return;
      await editUser(options, grant, key, { password }, context);
    },
    /**
     * Needs no grant: the caller has verified what the provider says. Creates or updates the person's row, which keeps
     * those of the policies that exist.
     * @throws {DepositoError} `forbidden`, with a message for the person: no policy, or disabled; `limit-reached`
     */
    signInExternal: (signIn: ExternalSignIn) => signInExternal(options, signIn),
    /**
     * Returns the policy names and claims for the session token of a sign-in. The token carries them so that it gains
     * no rights when the person later signs in with more policies.
     */
    limitsOfSignIn: (grant: Grant, signIn: Vouched) => limitsOfSignIn(catalog, grant, signIn),
    /** For any key: ends the share links that nodes have made for it. */
    async endLinks(grant: Grant, context: SettingContext = {}): Promise<void> {
      const { clientId, keyId } = grant;
      await proposeSetting(replication, { type: "end-sessions", clientId, keyId, ofLinks: true }, context, grant);
    },
    /** For any key: makes its session tokens invalid on every node. */
    async endSessions(grant: Grant, context: SettingContext = {}): Promise<void> {
      await proposeSetting(
        replication,
        { type: "end-sessions", clientId: grant.clientId, keyId: grant.keyId },
        context,
        grant,
      );
    },
  };
}

async function addUser(options: Options, grant: Grant, user: NewUser, context: SettingContext): Promise<User> {
  requireFullAccess(grant, "manage users");
  const { replication, clock, random } = options;
  const { catalog } = replication;
  if (user.isAdministrator) requireManagesAdministrators(catalog, grant);
  const name = checkUserName(user.name);
  if (!(await isRetry(options, grant, user, context))) {
    const { rights = [], policies = [] } = checkChange(user);
    await requireRoomForKey(options, grant);
    const ids = { keyId: newClientId(random), clientId: grant.clientId };
    const command = {
      type: "add-key",
      ...ids,
      ...usesRightsOnly,
      ...(await passwordFields(options, ids, name, user.password)),
      name,
      isUser: true,
      isSecretChosen: true,
      isAdministrator: user.isAdministrator === true ? true : undefined,
      promotedThrough: user.promotedThrough,
      isDisabled: user.isDisabled === true ? true : undefined,
      rights,
      policies: policies.length === 0 ? undefined : policies,
      label: undefined,
      endsAt: undefined,
      at: clock.wallMs(),
    } as const;
    const outcome = await proposeOnce(replication, command, context, grant);
    if (outcome.type === "refused" && outcome.code === "precondition-failed")
      throw new DepositoError("name-taken", `another user or key has the name ${name}: choose another name`);
    requireDone(outcome);
  }
  return describeUser(options, grant, requireUser(catalog, grant, name));
}

async function setUser(
  options: Options,
  grant: Grant,
  name: string,
  change: UserEdit,
  context: ChangeContext,
): Promise<User> {
  requireFullAccess(grant, "manage users");
  const { catalog } = options.replication;
  const user = requireUser(catalog, grant, name);
  const isOrdinary = !user.isAdministrator && !change.isAdministrator;
  if (!isOrdinary) requireManagesAdministrators(catalog, grant);
  if (change.removeKeys) requireMayRemoveLastingKeys(grant, user);
  const losesAccess = takesAccess(user, change);
  if (losesAccess && change.removeKeys === undefined && !wasDone(catalog, context))
    await requireConsentToKeep(options, user, context.consent);
  // To leave a user ordinary is no demotion, so it is not audited as one.
  await editUser(options, grant, user, isOrdinary ? { ...change, isAdministrator: undefined } : change, context);
  const edited = requireUser(catalog, grant, name);
  if (change.removeKeys) await removeLastingKeys(options, grant, user);
  else if (losesAccess || (user.isAdministrator && !edited.isAdministrator)) await logLastingKeys(options, user);
  return describeUser(options, grant, edited);
}

function takesAccess(user: AccessKey, { isDisabled, isAdministrator }: UserChange): boolean {
  return (isDisabled === true && !user.isDisabled) || (isAdministrator === false && user.isAdministrator === true);
}

async function editUser(
  options: Options,
  grant: Grant,
  user: AccessKey,
  { password, ...change }: UserEdit,
  context: SettingContext,
): Promise<void> {
  const { replication } = options;
  const { clientId, keyId } = user;
  const name = publicIdOf(user);
  const { endsSessions } = change;
  const checked = {
    ...checkChange(change),
    ...(endsSessions && { endsSessions }),
  };
  if (await isRetry(options, grant, { name, password }, context)) return;
  const secret = password === undefined ? {} : await passwordFields(options, user, name, password);
  const command = { type: "edit-user", clientId, keyId, ...checked, ...secret } as const;
  const outcome = await auditKeyAs(grant, name, () => proposeOnce(replication, command, context, grant));
  if (readAccessKey(replication.catalog, keyId) === undefined) throw userNotFound(name);
  requireDone(outcome);
}

function checkChange({
  rights,
  isDisabled,
  isAdministrator,
  policies,
  attach,
  detach,
  ifRights,
  ifPolicies,
}: UserChange): UserChange {
  const checkNames = (names: readonly string[] | undefined): readonly string[] | undefined => {
    if (names !== undefined && names.length > maxAttachedPolicies)
      throw new DepositoError("invalid-body", `a user can have at most ${maxAttachedPolicies} policies`);
    return names && [...new Set(names.map(checkPolicyName))].sort();
  };
  return {
    rights: rights && checkRights(rights),
    isDisabled,
    isAdministrator,
    policies: checkNames(policies),
    attach: checkNames(attach),
    detach: checkNames(detach),
    ifRights: ifRights && checkRights(ifRights),
    ifPolicies: checkNames(ifPolicies),
  };
}

/**
 * Whether an earlier attempt of the request has succeeded. The request's fingerprint leaves the password out, so as not
 * to reveal it. This function therefore compares the password with the user's stored hash.
 * @throws {DepositoError} `precondition-failed` if the user has another password
 */
async function isRetry(
  options: Options,
  grant: Grant,
  { name, password }: { readonly name: string; readonly password: string | undefined },
  context: SettingContext,
): Promise<boolean> {
  const { catalog } = options.replication;
  if (!wasDone(catalog, context)) return false;
  if (password === undefined || (await options.chosenSecrets.matches(requireUser(catalog, grant, name), password)))
    return true;
  throw new DepositoError("precondition-failed", reusedKeyMessage);
}

export function wasDone(catalog: CatalogView, { idempotency }: SettingContext): boolean {
  return idempotency?.storedResponse(catalog)?.type === "done";
}

/**
 * Throws if the command was refused. The catalog reports an unknown policy as `file-not-found`, but for the caller that
 * is a mistake in the request, so it becomes `invalid-body`.
 */
export function requireDone(outcome: Outcome): void {
  if (outcome.type !== "refused") return;
  throw outcome.code === "file-not-found" ? new DepositoError("invalid-body", outcome.detail) : refusalError(outcome);
}

async function* selectedUsers(
  options: Options,
  grant: Grant,
  selection: UserSelection,
): AsyncGenerator<AccessKey, void> {
  const { after = "", search, group, policy, isAdministrator } = selection;
  const isFound = searchFor(search);
  if (group !== undefined || policy !== undefined) requireFullAccess(grant, "list the users of a group or a policy");
  const keys = grant.hasFullAccess
    ? new AccessLists(options, grant.clientId).keys(listOf(selection), after)
    : [grant.key];
  for await (const key of keys) {
    if (!key?.isUser || publicIdOf(key) <= after || (isAdministrator && !key.isAdministrator)) continue;
    if (group !== undefined && !key.groups?.includes(group)) continue;
    if (policy !== undefined && !key.policies?.includes(policy)) continue;
    if (isFound(publicIdOf(key), key.person?.displayName)) yield key;
  }
}

function listOf({ group, policy, isAdministrator }: UserSelection): KeyList {
  if (group !== undefined) return `members,${group}`;
  if (policy !== undefined) return `holders,${policy}`;
  return isAdministrator ? "administrators" : "users";
}

async function* describeUsers(options: Options, grant: Grant, selection: UserSelection): AsyncGenerator<User, void> {
  for await (const key of selectedUsers(options, grant, selection)) {
    await options.ticks.acquire();
    yield describeUser(options, grant, key);
  }
}

function storedUser(key: AccessKey): StoredUser {
  const { rights = [], policies = [], isDisabled = false, hasPublishedPassword = false, createdAt, usedAt } = key;
  return {
    name: publicIdOf(key),
    rights,
    policies,
    groups: key.groups ?? [],
    isDisabled,
    hasPublishedPassword,
    createdAt,
    usedAt,
    ...(key.isAdministrator && { isAdministrator: true }),
    ...(key.promotedThrough && { promotedThrough: key.promotedThrough }),
    ...(key.person && {
      person: { displayName: key.person.displayName, issuer: key.person.issuer, subject: key.person.subject },
    }),
  };
}

function describeUser({ replication: { catalog }, openid }: Options, { client }: Grant, key: AccessKey): User {
  const ofLog = readUserRights(catalog, key);
  const principal = readPrincipal(catalog, client, key, openid);
  const { rights: effectiveRights, exceptions } = summaryOf(principal, ofLog);
  return { ...storedUser(key), effectiveRights, ...(exceptions && { exceptions }) };
}

/** @throws {DepositoError} `key-not-found` */
export function requireUser(catalog: CatalogView, { clientId }: Grant, name: string): AccessKey {
  const key = readKeyByPublicId(catalog, name);
  if (key?.clientId !== clientId || !key.isUser) throw userNotFound(name);
  return key;
}

function userNotFound(name: string): DepositoError {
  return new DepositoError("key-not-found", `there is no user ${name}`);
}
