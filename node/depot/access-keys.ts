import { DepositoError } from "../base/errors.ts";
import { type ClientId, newClientId, parseClientId } from "../base/ids.ts";
import type { Pace } from "../base/spare-time.ts";
import { type AccessKey, decodeKeyId, type KeyId, readAccessKey } from "../catalog/access-keys.ts";
import { isClientId } from "../catalog/decide-client.ts";
import { provingKeyRange } from "../catalog/keys.ts";
import { refusalError } from "../catalog/refusal-error.ts";
import type { CatalogReader, ClientRecord } from "../catalog/types.ts";
import { requireWhole } from "./allowed.ts";
import { type ClientVerbs, clientVerbs } from "./client-verbs.ts";
import { newSecret } from "./clients.ts";
import { type Grant, hashOf } from "./grant.ts";
import { KeyUses } from "./key-uses.ts";
import type { DepotOptions } from "./options.ts";
import { type AskedSetting, orderOnce } from "./order-once.ts";
import { proposeAs } from "./propose.ts";
import type { Signers } from "./signers.ts";
import type { Asked, Credentials } from "./types.ts";
import { usage } from "./usage.ts";

/** So many can be listed in one piece. */
const mostKeys = 1000;

const terms = ["label", "can", "folder", "endsAt"] as const;
export type NewKey = Pick<AccessKey, (typeof terms)[number]>;

/** The further keys of a client. One that may not do all that the client may neither makes nor removes any. */
export interface KeyVerbs extends ClientVerbs {
  /** By the time that they were made. A key that manages none sees itself. */
  keys(grant: Grant): Promise<readonly AccessKey[]>;
  /**
   * Only the caller gets the secret. `credentials`: what the same request makes each time.
   * @throws {DepositoError} `forbidden`, `invalid-header`
   */
  addKey(
    grant: Grant,
    key: NewKey,
    asked?: Partial<Pick<Asked, "hasLeft">> & { readonly credentials?: Credentials | undefined },
  ): Promise<{ readonly key: AccessKey; readonly secret: string }>;
  /** What it has under way ends. @throws {DepositoError} `forbidden`, `key-not-found` */
  removeKey(grant: Grant, keyId: KeyId, asked?: AskedSetting): Promise<void>;
  /** Notes that a request was let in, for `usedAt`. */
  noteUse(grant: Grant): void;
  /** The client, with the number and size of the files that are open to the grant. @throws `upload-aborted` once it has left */
  account(grant: Grant, asked?: Partial<Pick<Asked, "hasLeft">>): Promise<ClientRecord>;
}

type Options = DepotOptions & { readonly signers: Signers; readonly pace: Pace; readonly closing: AbortSignal };

export function keyVerbs(options: Options): KeyVerbs {
  const uses = new KeyUses(options);
  return {
    ...clientVerbs(options),
    keys: async (grant) => await keysOf(options.replication.catalog, grant),
    noteUse: (grant) => uses.add(grant),
    addKey: (grant, key, asked) => addKey(options, grant, key, asked),
    removeKey: (grant, keyId, asked) => removeKey(options, grant, keyId, asked),
    account: (grant, asked) => account(options, grant, asked),
  };
}

async function keysOf(catalog: CatalogReader, grant: Grant): Promise<readonly AccessKey[]> {
  if (!grant.isWhole) return grant.key === undefined ? [] : [grant.key];
  const rows = await catalog.range({ ...provingKeyRange(grant.clientId), limit: mostKeys });
  const keys = rows.flatMap(({ value }) => readAccessKey(catalog, decodeKeyId(value)) ?? []);
  return keys.toSorted((one, other) => one.createdAt - other.createdAt);
}

async function addKey(
  { replication, clock, chance, signers }: Options,
  grant: Grant,
  key: NewKey,
  { credentials, hasLeft }: Parameters<KeyVerbs["addKey"]>[2] = {},
): ReturnType<KeyVerbs["addKey"]> {
  requireWhole(grant, "manage keys");
  if ((await keysOf(replication.catalog, grant)).length >= mostKeys)
    throw new DepositoError("limit-reached", `the client has ${mostKeys} keys: remove some`);
  const keyId = parseClientId(credentials?.clientId ?? "") ?? newClientId(chance);
  const { clientId } = grant;
  const secret = credentials?.secret ?? newSecret(chance);
  const facts = { ...key, keyId, clientId, secretHash: hashOf(secret), ...(await signers.seal(keyId, secret)) };
  const outcome = await proposeAs(grant, replication, {
    type: "add-key",
    ...facts,
    at: clock.wallMs(),
    asker: { hasLeft },
  });
  if (outcome.type === "refused") {
    if (credentials === undefined || !isClientId(replication.catalog, keyId)) throw refusalError(outcome);
    throw new DepositoError("invalid-header", "Idempotency-Key: the key that it made was removed; send a new one");
  }
  const made = readAccessKey(replication.catalog, keyId) ?? { ...facts, createdAt: clock.wallMs() };
  if (terms.every((name) => made[name] === key[name])) return { key: made, secret };
  throw new DepositoError("invalid-header", "Idempotency-Key: another key was made with it; send a new one for this");
}

async function removeKey(
  { replication }: Options,
  grant: Grant,
  keyId: KeyId,
  asked: AskedSetting = {},
): Promise<void> {
  requireWhole(grant, "manage keys");
  const { clientId } = grant;
  const { catalog } = replication;
  if (asked.commands?.former(catalog)?.type === "done") return;
  if (readAccessKey(catalog, keyId)?.clientId !== clientId) throw keyNotFound(keyId);
  const outcome = await orderOnce(replication, { type: "remove-key", clientId, keyId }, asked, grant);
  if (outcome.type === "refused") throw refusalError(outcome);
}

async function account(
  options: Options,
  grant: Grant,
  { hasLeft }: Parameters<KeyVerbs["account"]>[1] = {},
): Promise<ClientRecord> {
  const { client, folder } = grant;
  if (folder === "") return client;
  const whole = {
    grant,
    prefix: folder,
    delimiter: undefined,
    after: undefined,
    limit: 1,
    ...(hasLeft && { hasLeft }),
  };
  const { files, bytes, replicaBytes } = await usage(options, whole, Number.POSITIVE_INFINITY);
  return { ...client, files, bytes, replicaBytes, quotaBytes: undefined };
}

export function keyNotFound(keyId: ClientId | string): DepositoError {
  return new DepositoError("key-not-found", `the client has no key ${keyId}`);
}
