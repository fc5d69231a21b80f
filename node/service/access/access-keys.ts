/**
 * Service operations on access keys: additional credentials of a client (an account) that can be limited to folders, a
 * permission or a lifetime. Lists, creates and removes keys, and reports the account as a key sees it.
 */

import { isDeepStrictEqual } from "node:util";
import { DepositoError } from "../../base/errors.ts";
import type { Throttle } from "../../base/flow/background-throttle.ts";
import type { TickLimiter } from "../../base/flow/tick-limiter.ts";
import { type ClientId, newClientId, parseClientId } from "../../base/ids.ts";
import { type KeyList, positionOfKey } from "../../catalog/access/access-index.ts";
import { canBeParent, madeLike } from "../../catalog/apply/prechecks.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { type Action, presetActions, type Rights } from "../../catalog/model/rights.ts";
import type { CatalogView, ClientRecord } from "../../catalog/model/types.ts";
import {
  type AccessKey,
  foldersOf,
  isFullAccess,
  type KeyId,
  publicIdOf,
  readAccessKey,
  readKeyByPublicId,
  readRootKey,
} from "../../catalog/tables/access-keys.ts";
import { attachedPolicies, readRights } from "../../catalog/tables/key-rights.ts";
import { isClientIdTaken, readClient } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import { createKeyAction } from "../policy/actions.ts";
import { documentOfFolders, foldersOfDocument, type PolicyFolders } from "../policy/folder-policy.ts";
import { readPrincipal } from "../policy/read-principal.ts";
import { storedPolicy } from "../policy/stored-policy.ts";
import { type RightExceptions, summaryOf } from "../policy/summary.ts";
import { maxPageBytes, type Page, type PageRequest, pageOf, searchFor } from "../read/pages.ts";
import { usage } from "../read/usage.ts";
import type { ChangeListener } from "../request/audit-changes.ts";
import { type Grant, hashSecret } from "../request/grant.ts";
import { forbidden, requireFullAccess } from "../request/permissions.ts";
import { proposeAs } from "../request/propose.ts";
import { proposeSetting, type SettingContext } from "../request/propose-once.ts";
import type { RequestContext } from "../types.ts";
import { clientOfId, newSecret, type RegisterClientContext, whyInactive } from "./authentication.ts";
import { clientNotFound } from "./client-admin.ts";
import type { KeyUseRecorder } from "./key-use-recorder.ts";
import { accessLimits, hasReached } from "./limits.ts";
import { AccessLists, type ListingOptions } from "./lists.ts";
import {
  type ChosenCredentials,
  checkChosen,
  type KeySecretOptions,
  normalizeFolders,
  secretFields,
} from "./new-key.ts";
import { expiryOfKey, requireRoomForExternal } from "./people.ts";
import { type RemoveClientContext, removeClient } from "./remove-client.ts";
import { ensureRootKey, type RootCredentials } from "./root-key.ts";
import { checkFolders, checkRights } from "./user-input.ts";

/** Users cannot take the last places, so that the owner can still add users and keys. */
const keysKeptForOwner = 100;

const keyFields = [
  "label",
  "can",
  "folder",
  "otherFolders",
  "endsAt",
  "name",
  "isNotAdmin",
  "parent",
  "rights",
  "policyDocument",
  "link",
] as const;
type KeySettings = Pick<AccessKey, "label" | "can" | "folder" | "otherFolders" | "endsAt"> & ChosenCredentials;
export interface NewKey extends KeySettings {
  /** Whether the key has full access. Only a key that writes all files and never expires can have it. */
  readonly isAdmin?: boolean | undefined;
  /** Takes the place of `can` and the folders, and makes the key a service account of the caller. */
  readonly byFolder?: PolicyFolders | undefined;
}
type ServiceAccountFields = Pick<
  AccessKey,
  | "parent"
  | "rights"
  | "description"
  | "policyDocument"
  | "isPolicyExact"
  | "hasPublishedPassword"
  | "isDisabled"
  | "link"
>;

/**
 * The row of every key needs `can` and `folder`. Users and service accounts get these placeholders, which `readRights`
 * ignores.
 */
export const usesRightsOnly = { can: "read", folder: "" } as const;

/** For a service account, `can` is a summary of its rights. */
export interface ListedKey extends AccessKey {
  /**
   * Only for a service account, and empty while its user is disabled. Programs expect all keys in one response, so this
   * is left out once a listing without a limit has `maxPageBytes`.
   */
  readonly effectiveRights?: Rights | undefined;
  /** Left out together with `effectiveRights`. Any key can have them, through the policy of a bucket. */
  readonly exceptions?: RightExceptions | undefined;
  /** The folders that its own policy denies. Left out together with `effectiveRights`. */
  readonly denied?: readonly string[] | undefined;
  readonly prefixCount?: number | undefined;
  /** Set for the service account of a user. */
  readonly user?: string | undefined;
  /** Set if that user is a person from an identity provider. */
  readonly userDisplayName?: string | undefined;
  /** Set for the service account of a key. */
  readonly parentKey?: string | undefined;
}

export interface KeySelection extends PageRequest {
  /** Only the service accounts of this user. */
  readonly user?: string | undefined;
}

/** Manages a client's access keys. A key with full access manages all, and a user its own service accounts. */
export type KeyOperations = ReturnType<typeof keyOperations>;

type Options = ServiceOptions &
  KeySecretOptions & {
    readonly throttle: Throttle;
    readonly ticks: TickLimiter;
  };

export function keyOperations(options: Options, uses: KeyUseRecorder) {
  return {
    /** @throws {DepositoError} `client-not-found` */
    client: (clientId: ClientId) => getClient(options, clientId),
    removeClient: (clientId: ClientId, context?: RemoveClientContext) => removeClient(options, clientId, context),
    /** Lists the client's keys, oldest first, without its users. A restricted key sees only itself. */
    keys: (grant: Grant): Promise<readonly ListedKey[]> => Array.fromAsync(listKeys(options, uses, grant, {})),
    /** A part of `keys`, or without a limit all of it. */
    keysPage: (grant: Grant, selection: KeySelection): Page<ListedKey> =>
      pageOf(listKeys(options, uses, grant, selection), { limit: selection.limit, positionOf: positionOfKey, bytesOf }),
    /** Whether a client or a key signs in with this id, according to the local catalog. False if that is closed. */
    isKnownId: (id: string) => clientOfId(options, id) !== undefined,
    /** The client to which a known id belongs. */
    clientOfId: (id: string) => clientOfId(options, id),
    /** Why a known id cannot sign in with any secret. For administrators only: the sender has proven nothing. */
    whyInactive: (id: string) => whyInactive(options, id),
    /** The client that has the root key, according to the local catalog. */
    rootClientId: (): ClientId | undefined => readRootKey(options.replication.catalog)?.clientId,
    /** Records that a request was admitted, to update `usedAt`. */
    recordUse: (grant: Grant): void => uses.add(grant),
    /** When a user was last used, counting the uses that only this node knows yet. */
    lastUseOf(name: string): AccessKey["usedAt"] {
      const user = readKeyByPublicId(options.replication.catalog, name);
      return user && uses.lastUseOf(user.keyId, user.usedAt);
    },
    lastUseOfClient: ({ clientId, usedAt }: Pick<Grant["client"], "clientId" | "usedAt">) =>
      uses.lastUseOf(clientId, usedAt),
    flushUses: (): Promise<void> => uses.flushBeforeStop(),
    /**
     * Creates a key. A user gets a service account, which `can` and the folders limit further. The secret is returned
     * only to the caller. Pass `credentials` derived from the request to make retries create the same key.
     * @throws {DepositoError} `forbidden`, `invalid-header`, `invalid-body`, `name-taken`
     */
    async addKey(
      grant: Grant,
      wanted: NewKey,
      context?: RegisterClientContext,
    ): Promise<{ readonly key: ListedKey; readonly secret: string }> {
      const { catalog } = options.replication;
      const { key, secret } = await addKey(options, grant, fieldsOfNewKey(catalog, grant, wanted), context);
      return { key: describeKey(options, grant, key), secret };
    },
    /**
     * Removes a key with its service accounts, and aborts their in-flight requests.
     * @throws {DepositoError} `forbidden`, `key-not-found`
     */
    removeKey: (grant: Grant, keyId: string, context?: SettingContext) => removeKey(options, grant, keyId, context),
    ensureRootKey: (wanted: RootCredentials | undefined, onChange?: ChangeListener) =>
      ensureRootKey(options, wanted, onChange),
    /**
     * Returns the client, with the number and size of the files that the grant covers.
     * @throws `upload-aborted` if the client disconnects
     */
    account: (grant: Grant, context?: Pick<RequestContext, "isAborted">) => account(options, grant, context),
  };
}

/** About the size of rights as JSON. */
export function listedBytesOf(rights: Rights): number {
  return rights.reduce((sum, { prefix, actions }) => sum + Buffer.byteLength(prefix) + 25 + 8 * actions.length, 0);
}

function bytesOf({ effectiveRights = [], exceptions, denied }: ListedKey): number {
  return listedBytesOf(effectiveRights) + JSON.stringify(exceptions ?? "").length + (denied?.join().length ?? 0);
}

async function* listKeys(
  options: ListingOptions,
  uses: KeyUseRecorder,
  grant: Grant,
  selection: KeySelection,
): AsyncGenerator<ListedKey, void> {
  const isFound = searchFor(selection.search);
  let bytes = 0;
  for await (const key of selectedKeys(options, grant, selection)) {
    if (key.link !== undefined || !isFound(publicIdOf(key), key.label)) continue;
    await options.ticks.acquire();
    const usedAt = uses.lastUseOf(key.keyId, key.usedAt);
    const described = describeKey(options, grant, usedAt === key.usedAt ? key : { ...key, usedAt });
    if (selection.limit === undefined && bytes <= maxPageBytes) bytes += bytesOf(described);
    yield bytes > maxPageBytes
      ? { ...described, effectiveRights: undefined, exceptions: undefined, denied: undefined }
      : described;
  }
}

/** @throws {DepositoError} `forbidden`, `key-not-found` */
function selectedKeys(
  options: ListingOptions,
  grant: Grant,
  { after = "", user }: KeySelection,
): AsyncIterable<AccessKey> | readonly AccessKey[] {
  const { key, clientId } = grant;
  const lists = new AccessLists(options, clientId);
  if (user === undefined) {
    if (managesKeys(grant)) return lists.keys(managedList(grant), after);
    return key === undefined || key.isUser || positionOfKey(key) <= after ? [] : [key];
  }
  requireManagesKeys(grant);
  if (user !== grant.publicId) requireFullAccess(grant, "list the service accounts of others");
  const parent = readKeyByPublicId(options.replication.catalog, user);
  if (parent?.clientId !== clientId || !parent.isUser)
    throw new DepositoError("key-not-found", `there is no user ${user}`);
  return lists.keys(`accounts,${parent.keyId}`, after);
}

function describeKey(
  { replication: { catalog }, openid }: ListingOptions,
  { client, hasFullAccess }: Grant,
  row: AccessKey,
): ListedKey {
  const ofLog = readRights(catalog, row);
  const principal = ofLog && readPrincipal(catalog, client, row, openid);
  // The maker's name is half of an administrator's credentials.
  const key = hasFullAccess || row.madeBy === undefined ? row : { ...row, madeBy: undefined };
  const { rights = [], exceptions } = (principal && summaryOf(principal, ofLog)) ?? {};
  if (key.parent === undefined) return exceptions === undefined ? key : { ...key, exceptions };
  const parent = readAccessKey(catalog, key.parent);
  return {
    ...key,
    can: permissionLike(rights),
    effectiveRights: rights,
    exceptions,
    denied:
      key.isPolicyExact && key.policyDocument !== undefined ? foldersOfDocument(key.policyDocument)?.denied : undefined,
    prefixCount: rights.length,
    ...(parent?.person && { userDisplayName: parent.person.displayName }),
    ...(parent && (parent.isUser ? { user: publicIdOf(parent) } : { parentKey: publicIdOf(parent) })),
  };
}

/**
 * Whether the grant may create and remove keys. A service account may not, because the keys that it made would outlast
 * its own removal or expiry. A user's token that is limited by a session policy or to one link may not either, because
 * a new key would have all the user's rights.
 */
export function managesKeys(grant: Grant): boolean {
  const { policy, link } = grant.sessionLimits ?? {};
  return grant.hasFullAccess || (grant.key?.isUser === true && policy === undefined && link === undefined);
}

/** @throws {DepositoError} `forbidden` */
export function requireManagesKeys(grant: Grant): void {
  if (!managesKeys(grant)) requireFullAccess(grant, "manage keys");
}

/** The refusal of a key that is not a user's own. It is the same whether or not the key exists. */
export function notOwnKey(id: string): DepositoError {
  return forbidden(`manage only its own keys, and ${id} is none of them: \`deposito key ls\` lists them`);
}

/** For a grant that `managesKeys`: all keys with full access, and its own service accounts for a user. */
export function managedList(grant: Grant): KeyList {
  return grant.hasFullAccess ? "keys" : `accounts,${grant.keyId}`;
}

function permissionLike(rights: Rights): AccessKey["can"] {
  const hasOnly = (...allowed: readonly Action[]) =>
    rights.every(({ actions }) => actions.every((action) => allowed.includes(action)));
  if (hasOnly("list", "get")) return "read";
  return hasOnly("list", "get", "add") ? "add" : "write";
}

type RoomOptions = ListingOptions & Pick<ServiceOptions, "clock">;

/** Removes the key that has been expired longest. The others stay listed, and can be renewed. */
async function removeOneExpired(options: RoomOptions, grant: Grant, keys: readonly AccessKey[]): Promise<void> {
  const nowMs = options.clock.wallMs();
  const [oldest] = keys
    // A key may have been renewed while the list was read.
    .flatMap(({ keyId }) => readAccessKey(options.replication.catalog, keyId) ?? [])
    .filter(({ isUser, endsAt = nowMs }) => !isUser && endsAt < nowMs)
    .sort((one, other) => (one.endsAt ?? 0) - (other.endsAt ?? 0));
  if (oldest !== undefined) await removeWithAccounts(options, grant, oldest, {});
}

/** @throws {DepositoError} `limit-reached` */
export async function requireRoomForKey(options: RoomOptions, grant: Grant): Promise<void> {
  const maxKeys = accessLimits.keys;
  const limit = grant.hasFullAccess ? maxKeys : maxKeys - keysKeptForOwner;
  const hasRoom = () => !hasReached(options.replication.catalog, grant.clientId, "keys", limit);
  if (hasRoom()) return;
  const candidates: AccessKey[] = [];
  const lists = new AccessLists(options, grant.clientId);
  for await (const key of lists.keys(grant.hasFullAccess ? "expiring" : managedList(grant))) {
    candidates.push(key);
    if (grant.hasFullAccess) break;
  }
  await removeOneExpired(options, grant, candidates);
  if (hasRoom()) return;
  throw new DepositoError(
    "limit-reached",
    grant.hasFullAccess
      ? `the client has reached the limit of ${maxKeys} keys: remove some first`
      : "the remaining keys are kept for the owner: remove one of yours, or ask the owner for a key",
  );
}

type KeyFields = KeySettings & ServiceAccountFields & Pick<AccessKey, "isNotAdmin">;

function fieldsOfNewKey(
  catalog: CatalogView,
  grant: Grant,
  { isAdmin = false, byFolder, ...given }: NewKey,
): KeyFields {
  requireManagesKeys(grant);
  const key = { ...given, ...normalizeFolders(given) };
  if (byFolder !== undefined)
    return { ...key, ...usesRightsOnly, ...accountFields(catalog, grant, checkFolders(byFolder)) };
  if (isAdmin) requireFullAccess(grant, "create an administrator's key");
  // An administrator's keys are service accounts too, so that a demotion also takes their rights.
  if (grant.key?.isUser && !isAdmin) {
    const rights = checkRights(foldersOf(key).map((prefix) => ({ prefix, actions: presetActions[key.can] })));
    return { ...key, ...usesRightsOnly, otherFolders: undefined, parent: grant.keyId, rights };
  }
  if (isAdmin === isFullAccess(key)) return key;
  if (isAdmin)
    throw new DepositoError(
      "invalid-body",
      "an administrator's key could lift its own limits: let it write all files without an expiry, or do not make it an administrator",
    );
  return { ...key, isNotAdmin: true };
}

/** The parent of the service accounts that the caller makes for itself. */
export function ownParentId(catalog: CatalogView, { key, clientId }: Grant): KeyId {
  return key !== undefined && canBeParent(catalog, key) ? key.keyId : clientId;
}

/** Only a policy can deny, but plain rights can tell adding from replacing. So a policy is used only for denials. */
function accountFields(catalog: CatalogView, grant: Grant, folders: PolicyFolders): ServiceAccountFields {
  const parent = ownParentId(catalog, grant);
  if (folders.denied.length === 0) return { parent, rights: folders.rights };
  const { document, rights, isExact } = storedPolicy(documentOfFolders(folders));
  return { parent, rights, policyDocument: document, isPolicyExact: isExact };
}

/** The caller has checked that the grant may create a key with these fields. */
export async function addKey(
  options: ServiceOptions & KeySecretOptions & ListingOptions,
  grant: Grant,
  { id, secret: chosenSecret, ...settings }: KeyFields,
  { credentials, isAborted }: RegisterClientContext = {},
): Promise<{ readonly key: AccessKey; readonly secret: string }> {
  const { replication, clock, random } = options;
  if (grant.key?.isUser) {
    if (attachedPolicies(replication.catalog, grant.key) === undefined)
      throw forbidden("not create keys while its rights are suspended: ask the owner");
    const denial = grant.access.denial(createKeyAction, "");
    if (denial !== undefined)
      throw forbidden(`not create keys, because ${denial.source} denies ${createKeyAction}: ask the owner for a key`);
  }
  const key = { ...settings, name: checkChosen({ id, secret: chosenSecret }) };
  const keyId = parseClientId(credentials?.clientId ?? "") ?? newClientId(random);
  const { clientId } = grant;
  const parent = key.parent && readAccessKey(replication.catalog, key.parent);
  const made = parent && madeLike(replication.catalog, parent, key);
  // A retry, or a request for an id that is taken, needs no place.
  const isNew = readKeyByPublicId(replication.catalog, key.name ?? keyId) === undefined;
  if (isNew && made?.isFull && (parent?.isExternal || parent?.keyId === grant.keyId))
    await removeOneExpired(options, grant, made.keys);
  if (parent?.isExternal) {
    // A retry keeps the expiry that its first attempt got.
    const wanted = key.endsAt ?? readAccessKey(replication.catalog, keyId)?.endsAt;
    key.endsAt = expiryOfKey(grant, wanted, clock.wallMs());
    await requireRoomForExternal(replication.catalog, clientId);
  } else if (isNew) await requireRoomForKey(options, grant);
  const secret = chosenSecret ?? credentials?.secret ?? newSecret(random);
  // Only S3 needs a readable copy of a secret, and a link cannot use S3.
  const stored = key.link
    ? { secretHash: hashSecret(secret) }
    : await secretFields(options, { keyId, clientId }, { secret, isChosen: chosenSecret !== undefined });
  const fields = { ...key, keyId, clientId, ...stored, madeBy: makerOf(grant) };
  const outcome = await proposeAs(grant, replication, {
    type: "add-key",
    ...fields,
    at: clock.wallMs(),
    requester: { isAborted },
  });
  if (outcome.type === "refused") {
    if (outcome.code === "precondition-failed") throw new DepositoError("name-taken", outcome.detail);
    if (outcome.code === "file-not-found") throw new DepositoError("key-not-found", outcome.detail);
    if (outcome.code === "forbidden") throw new DepositoError("limit-reached", outcome.detail);
    if (readAccessKey(replication.catalog, keyId) !== undefined) throw usedForAnotherKey();
    if (credentials === undefined || !isClientIdTaken(replication.catalog, keyId)) throw refusalError(outcome);
    throw new DepositoError(
      "invalid-header",
      "Idempotency-Key: the access key created with this value was removed; send a new value",
    );
  }
  const created = readAccessKey(replication.catalog, keyId) ?? { ...fields, createdAt: clock.wallMs() };
  if (keyFields.every((name) => isDeepStrictEqual(created[name], key[name]))) return { key: created, secret };
  throw usedForAnotherKey();
}

/** A key passes its own maker on, so that replacing a key with a second one does not hide who holds it. */
function makerOf(grant: Grant): AccessKey["madeBy"] {
  const isNodeItself = grant.provenBy === undefined;
  if (isNodeItself) return undefined;
  return grant.key?.madeBy ?? { keyId: grant.keyId, name: grant.publicId };
}

function usedForAnotherKey(): DepositoError {
  return new DepositoError(
    "invalid-header",
    "Idempotency-Key: this value was already used to create a different access key; send a new value",
  );
}

async function removeKey(options: Options, grant: Grant, id: string, context: SettingContext = {}): Promise<void> {
  requireManagesKeys(grant);
  const { catalog } = options.replication;
  if (context.idempotency?.storedResponse(catalog)?.type === "done") return;
  const key = readKeyByPublicId(catalog, id);
  if (!grant.hasFullAccess && key?.parent !== grant.keyId) throw notOwnKey(id);
  if (key?.clientId !== grant.clientId || key.link !== undefined)
    throw new DepositoError("key-not-found", `the client has no key ${id}`);
  if (key.isUser) throw new DepositoError("key-not-found", `${id} is a user: run \`deposito user remove ${id}\``);
  await removeWithAccounts(options, grant, key, context);
}

/**
 * Removes a key or a user with its service accounts. The parent is removed last, so that a retry after an interruption
 * still finds the parent and the remaining accounts. For a person from an identity provider, the catalog removes the
 * accounts itself (`removeExternal`).
 */
export async function removeWithAccounts(
  options: ListingOptions,
  grant: Grant,
  key: AccessKey,
  context: SettingContext,
): Promise<void> {
  const { replication } = options;
  if (!key.isExternal && canBeParent(replication.catalog, key))
    for await (const each of new AccessLists(options, key.clientId).keys(`accounts,${key.keyId}`))
      await removeKeyRow(replication, grant, each, {});
  await removeKeyRow(replication, grant, key, context);
}

async function removeKeyRow(
  replication: ServiceOptions["replication"],
  grant: Grant,
  key: AccessKey,
  context: SettingContext,
): Promise<void> {
  const command = { type: "remove-key", clientId: key.clientId, keyId: key.keyId } as const;
  await auditKeyAs(grant, publicIdOf(key), () => proposeSetting(replication, command, context, grant));
}

/**
 * Runs `change`, and makes the audit log name the changed key as `keyId`. A command carries only the key's generated
 * UUID, but the other lines of the audit log show the chosen id, such as `alice`.
 */
export async function auditKeyAs<Value>(grant: Grant, keyId: string, change: () => Promise<Value>): Promise<Value> {
  const { onChange } = grant;
  grant.onChange = onChange && ((made, isCertain) => onChange({ ...made, keyId }, isCertain));
  try {
    return await change();
  } finally {
    grant.onChange = onChange;
  }
}

async function account(
  options: Options,
  grant: Grant,
  { isAborted }: Pick<RequestContext, "isAborted"> = {},
): Promise<ClientRecord> {
  const { client } = grant;
  if (grant.coversAll) return client;
  if (!grant.listsAnything) return { ...client, files: 0, bytes: 0, replicaBytes: 0, quotaBytes: undefined };
  const request = { grant, prefix: "", delimiter: undefined, after: undefined, limit: 1, isAborted };
  const { files, bytes, replicaBytes } = await usage(options, request, Number.POSITIVE_INFINITY);
  return { ...client, files, bytes, replicaBytes, quotaBytes: undefined };
}

async function getClient({ replication }: Options, clientId: ClientId): Promise<ClientRecord> {
  await replication.barrier();
  const client = readClient(replication.catalog, clientId);
  if (client === undefined) throw clientNotFound(clientId);
  return client;
}
