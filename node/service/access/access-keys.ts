/**
 * Service operations on access keys: additional credentials of a client (an account) that can be limited to folders, a
 * permission or a lifetime. Lists, creates and removes keys, and reports the account as a key sees it.
 */

import { isDeepStrictEqual } from "node:util";
import { DepositoError } from "../../base/errors.ts";
import type { Throttle } from "../../base/flow/background-throttle.ts";
import { type ClientId, newClientId, parseClientId } from "../../base/ids.ts";
import { isClientIdTaken } from "../../catalog/apply/decide-client.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { CatalogReader, ClientRecord } from "../../catalog/model/types.ts";
import { type AccessKey, decodeKeyId, readAccessKey, readKeyByPublicId } from "../../catalog/tables/access-keys.ts";
import { keyBySecretRange } from "../../catalog/tables/keys.ts";
import { readClient } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import { usage } from "../read/usage.ts";
import type { ChangeListener } from "../request/audit-changes.ts";
import type { Credentials, Grant } from "../request/grant.ts";
import { requireFullAccess } from "../request/permissions.ts";
import { proposeAs } from "../request/propose.ts";
import { proposeOnce, type SettingContext } from "../request/propose-once.ts";
import type { RequestContext } from "../types.ts";
import { isKnownId, newSecret } from "./authentication.ts";
import { clientNotFound } from "./client-admin.ts";
import { KeyUseRecorder } from "./key-use-recorder.ts";
import {
  type ChosenCredentials,
  checkChosen,
  type KeySecretOptions,
  normalizeFolders,
  secretFields,
} from "./new-key.ts";
import { type RemoveClientContext, removeClient } from "./remove-client.ts";
import { ensureRootKey, type RootCredentials, type RootKey } from "./root-key.ts";

/** The most keys a client can have; small enough to list without paging. */
const maxKeys = 1000;

const keyFields = ["label", "can", "folder", "otherFolders", "endsAt", "name"] as const;
export type NewKey = Pick<AccessKey, "label" | "can" | "folder" | "otherFolders" | "endsAt"> & ChosenCredentials;

/** Manages a client's access keys. Only a key with full access can create or remove keys. */
export interface KeyOperations {
  /** @throws {DepositoError} `client-not-found` */
  client(clientId: ClientId): Promise<ClientRecord>;
  /** See `removeClient` in `remove-client.ts`. */
  removeClient(clientId: ClientId, context?: RemoveClientContext): Promise<ClientRecord | undefined>;
  /** Lists the client's keys, oldest first. A restricted key sees only itself. */
  keys(grant: Grant): Promise<readonly AccessKey[]>;
  /**
   * Creates a key. Its secret is returned only to the caller. Pass `credentials` derived from the request to make
   * retries create the same key.
   * @throws {DepositoError} `forbidden`, `invalid-header`, `invalid-body`, `name-taken`
   */
  addKey(
    grant: Grant,
    key: NewKey,
    context?: Partial<Pick<RequestContext, "isAborted">> & { readonly credentials?: Credentials | undefined },
  ): Promise<{ readonly key: AccessKey; readonly secret: string }>;
  /** Removes a key and aborts its in-flight requests. @throws {DepositoError} `forbidden`, `key-not-found` */
  removeKey(grant: Grant, keyId: string, context?: SettingContext): Promise<void>;
  /** See `ensureRootKey` in `root-key.ts`. */
  ensureRootKey(wanted: RootCredentials | undefined, onChange?: ChangeListener): Promise<RootKey>;
  /** Whether a client or a key signs in with this id, according to the local catalog. False if that is closed. */
  isKnownId(id: string): boolean;
  /** Records that a request was admitted, to update `usedAt`. */
  recordUse(grant: Grant): void;
  /**
   * Returns the client, with the number and size of the files that the grant covers.
   * @throws `upload-aborted` if the client disconnects
   */
  account(grant: Grant, context?: Partial<Pick<RequestContext, "isAborted">>): Promise<ClientRecord>;
}

type Options = ServiceOptions &
  KeySecretOptions & {
    readonly throttle: Throttle;
    readonly closing: AbortSignal;
  };

export function keyOperations(options: Options): KeyOperations {
  const uses = new KeyUseRecorder(options);
  return {
    client: (clientId) => getClient(options, clientId),
    removeClient: (clientId, context) => removeClient(options, clientId, context),
    keys: async (grant) => await listKeys(options.replication.catalog, grant),
    isKnownId: (id) => isKnownId(options, id),
    recordUse: (grant) => uses.add(grant),
    addKey: (grant, key, context) => addKey(options, grant, key, context),
    removeKey: (grant, keyId, context) => removeKey(options, grant, keyId, context),
    ensureRootKey: (wanted, context) => ensureRootKey(options, wanted, context),
    account: (grant, context) => account(options, grant, context),
  };
}

async function listKeys(catalog: CatalogReader, grant: Grant): Promise<readonly AccessKey[]> {
  if (!grant.hasFullAccess) return grant.key === undefined ? [] : [grant.key];
  const rows = await catalog.range({ ...keyBySecretRange(grant.clientId), limit: maxKeys });
  const keys = rows.flatMap(({ value }) => readAccessKey(catalog, decodeKeyId(value)) ?? []);
  return keys.toSorted((one, other) => one.createdAt - other.createdAt);
}

async function addKey(
  options: Options,
  grant: Grant,
  { id, secret: chosenSecret, ...settings }: NewKey,
  { credentials, isAborted }: Parameters<KeyOperations["addKey"]>[2] = {},
): ReturnType<KeyOperations["addKey"]> {
  requireFullAccess(grant, "manage keys");
  const { replication, clock, random } = options;
  const key = { ...settings, ...normalizeFolders(settings), name: checkChosen({ id, secret: chosenSecret }) };
  if ((await listKeys(replication.catalog, grant)).length >= maxKeys)
    throw new DepositoError("limit-reached", `the client has reached the limit of ${maxKeys} keys: remove some first`);
  const keyId = parseClientId(credentials?.clientId ?? "") ?? newClientId(random);
  const { clientId } = grant;
  const secret = chosenSecret ?? credentials?.secret ?? newSecret(random);
  const stored = await secretFields(options, { keyId, clientId }, { secret, isChosen: chosenSecret !== undefined });
  const fields = { ...key, keyId, clientId, ...stored };
  const outcome = await proposeAs(grant, replication, {
    type: "add-key",
    ...fields,
    at: clock.wallMs(),
    requester: { isAborted },
  });
  if (outcome.type === "refused") {
    if (outcome.code === "precondition-failed") throw new DepositoError("name-taken", outcome.detail);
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

function usedForAnotherKey(): DepositoError {
  return new DepositoError(
    "invalid-header",
    "Idempotency-Key: this value was already used to create a different access key; send a new value",
  );
}

async function removeKey(
  { replication }: Options,
  grant: Grant,
  id: string,
  context: SettingContext = {},
): Promise<void> {
  requireFullAccess(grant, "manage keys");
  const { clientId } = grant;
  const { catalog } = replication;
  if (context.idempotency?.storedResponse(catalog)?.type === "done") return;
  const key = readKeyByPublicId(catalog, id);
  if (key?.clientId !== clientId) throw new DepositoError("key-not-found", `the client has no key ${id}`);
  const { keyId } = key;
  // The command carries only the generated id, which the audit log's other lines do not show for a key with a chosen id.
  const { onChange } = grant;
  grant.onChange = onChange && ((change, isCertain) => onChange({ ...change, keyId: id }, isCertain));
  const outcome = await proposeOnce(replication, { type: "remove-key", clientId, keyId }, context, grant);
  if (outcome.type === "refused") throw refusalError(outcome);
}

async function account(
  options: Options,
  grant: Grant,
  { isAborted }: Parameters<KeyOperations["account"]>[1] = {},
): Promise<ClientRecord> {
  const { client } = grant;
  if (grant.coversAll) return client;
  const request = {
    grant,
    prefix: "",
    delimiter: undefined,
    after: undefined,
    limit: 1,
    ...(isAborted && { isAborted }),
  };
  const { files, bytes, replicaBytes } = await usage(options, request, Number.POSITIVE_INFINITY);
  return { ...client, files, bytes, replicaBytes, quotaBytes: undefined };
}

async function getClient({ replication }: Options, clientId: ClientId): Promise<ClientRecord> {
  await replication.barrier();
  const client = readClient(replication.catalog, clientId);
  if (client === undefined) throw clientNotFound(clientId);
  return client;
}
