/**
 * Registers clients (accounts), authenticates requests by id and secret, and rotates secrets. Successful authentication
 * yields the `Grant` that service operations require.
 */

import { encodeSecret } from "../../base/encode-secret.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { type ClientId, type CommandId, newClientId, parseClientId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { RandomSource } from "../../base/random-source.ts";
import { uuidFrom } from "../../catalog/codec/uuid-bytes.ts";
import { readPolicyBuckets } from "../../catalog/folders/bucket-policies.ts";
import { isRecentCommand } from "../../catalog/journal/recent-commands.ts";
import type { ClientRecord } from "../../catalog/model/types.ts";
import { readKeyByPublicId } from "../../catalog/tables/access-keys.ts";
import { readRights } from "../../catalog/tables/key-rights.ts";
import { readClient } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import { type Credentials, Grant, hashSecret, type Proof, readSecretRow, type SecretRow } from "../request/grant.ts";
import type { SharedBarrier } from "../request/shared-barrier.ts";
import type { OptimisticGrant, RequestContext, SetSecretOptions } from "../types.ts";
import type { ChosenSecrets } from "./chosen-secrets.ts";
import type { GuessLimit, Sender } from "./guess-limit.ts";
import type { Signers } from "./signers.ts";

export interface RegisterClientContext extends Pick<RequestContext, "isAborted"> {
  readonly credentials?: Credentials | undefined;
}

type AuthOptions = Pick<ServiceOptions, "replication" | "clock" | "openid"> & {
  readonly barrier: SharedBarrier;
  readonly signers: Signers;
  readonly chosenSecrets: ChosenSecrets;
  readonly guesses: GuessLimit;
};

/** A random 256-bit secret cannot be guessed, so a fast hash is enough to store it. */
const secretBytes = 32;
const refusalText = "give the id and the secret of a registered client";

/** Registers a new client. Its secret is returned only to the caller. */
export async function registerClient(
  { replication, clock, random, signers, newClientTrashMs = 0 }: ServiceOptions & { readonly signers: Signers },
  label: string | undefined,
  { credentials, isAborted }: RegisterClientContext = {},
): Promise<{ readonly client: ClientRecord; readonly secret: string }> {
  const clientId = parseClientId(credentials?.clientId ?? newClientId(random));
  invariant(clientId !== undefined, () => "cannot register a client without a valid id");
  const secret = credentials?.secret ?? newSecret(random);
  const secretHash = hashSecret(secret);
  const at = clock.wallMs();
  const sealed = await signers.seal(clientId, secret);
  await replication.propose({
    type: "register-client",
    clientId,
    secretHash,
    label,
    at,
    ...sealed,
    requester: { isAborted },
  });
  const client = readClient(replication.catalog, clientId);
  // On a retry the id is already taken, so compare the secret instead of checking the outcome.
  if (client?.secretHash === secretHash) {
    const rules = { type: "set-rules", clientId, folder: "", restorableMs: newClientTrashMs } as const;
    const hasSettings = client.hasRules === true || client.folders !== undefined;
    if (newClientTrashMs > 0 && !hasSettings) await replication.propose({ ...rules, requester: { isAborted } });
    return { client, secret };
  }
  throw new DepositoError(
    "invalid-header",
    "Idempotency-Key: this value already registered a client, whose secret has changed since; send a new value",
  );
}

/**
 * Authenticates a request against the latest committed secret. This passes the read barrier for the whole request, so
 * every node rejects a replaced secret immediately. Guesses are limited only if `sender` is given.
 * @throws {DepositoError} `unauthenticated`, with the same message for an unknown client and a wrong secret;
 * `too-many-requests`
 */
export async function authenticate(options: AuthOptions, credentials: Proof, sender?: Sender): Promise<Grant> {
  await options.barrier.pass();
  const row = readRow(options, credentials);
  const grant = await verify(options, row, credentials, sender);
  if (grant === undefined) throw new WrongCredentials(row, credentials);
  return grant;
}

/**
 * Authenticates against the local catalog, for requests that can start before the read barrier or need none. The
 * returned `confirm` passes the barrier and checks that the secret is still valid.
 */
export async function authenticateOptimistically(
  options: AuthOptions,
  credentials: Proof,
  sender?: Sender,
): Promise<OptimisticGrant> {
  const { replication, barrier, clock } = options;
  const row = readRow(options, credentials);
  // The catalog refuses a command whose secret was replaced, but it does not check the rights on files again. This node
  // may not know yet that the key's rights or a bucket policy have changed, so such a request passes the barrier first.
  if (row !== undefined && (row.principal.parts.canChange || readPolicyBuckets(row.catalog, row.client) !== undefined))
    return { grant: await authenticate(options, credentials, sender), confirm: async () => undefined };
  const grant = row && (await verify(options, row, credentials, sender));
  if (grant !== undefined) {
    const confirm = async () => {
      await barrier.pass();
      if (grant.revalidate(replication.catalog, clock.wallMs())) return;
      const latest = readRow(options, credentials);
      if (latest?.secretHash !== row?.secretHash || !latest?.principal.hasDocuments) throw unauthenticated();
      throw new DepositoError("no-quorum", "a bucket policy was set during the request: send it again");
    };
    return { grant, confirm };
  }
  // A client or secret that was just set through another node may not be in the local catalog yet.
  await barrier.pass();
  const latest = readRow(options, credentials);
  const wasChecked = row !== undefined && row.secretHash === latest?.secretHash;
  const confirmed = wasChecked ? undefined : await verify(options, latest, credentials, sender);
  if (confirmed === undefined) throw new WrongCredentials(latest, credentials);
  return { grant: confirmed, confirm: async () => undefined };
}

function readRow({ replication, clock, openid }: AuthOptions, { clientId }: Proof): SecretRow | undefined {
  return readSecretRow(replication.catalog, clientId, clock.wallMs(), openid);
}

/** Checks credentials against the row of their id. Undefined if they are invalid. */
async function verify(
  { chosenSecrets, guesses, signers }: AuthOptions,
  row: SecretRow | undefined,
  credentials: Proof,
  sender: Sender | undefined,
): Promise<Grant | undefined> {
  // A session token is no guess, so strangers who use up a key's guesses do not lock out its sessions.
  if ("fingerprint" in credentials) return row && Grant.ofSession(row, credentials);
  const gate = sender && guesses.gate(credentials.clientId, row?.key, sender);
  let grant: Grant | undefined;
  if (row?.key?.isSecretChosen)
    grant = (await chosenSecrets.matches(row.key, credentials.secret, gate)) ? Grant.ofVerified(row) : undefined;
  // In the last case, no key has this chosen id. The attempt counts as a wrong guess all the same, so that the limit
  // does not reveal which ids exist.
  else if (gate === undefined) grant = Grant.of(row, credentials);
  else gate.evaluate(() => false);
  if (grant !== undefined) signers.sealIfMissing(grant, credentials.secret);
  return grant;
}

/** Implements `Service.isValid`. */
export function isValid({ replication, clock }: Pick<ServiceOptions, "replication" | "clock">, grant: Grant): boolean {
  try {
    return grant.revalidate(replication.catalog, clock.wallMs());
  } catch (error) {
    if (hasCode(error, "no-quorum")) return true; // the catalog is closed: the node is stopping, which aborts all responses anyway
    throw error;
  }
}

/** Implements `Service.clientOfId`. */
export function clientOfId(
  { replication: { catalog } }: Pick<ServiceOptions, "replication">,
  id: string,
): ClientId | undefined {
  const clientId = parseClientId(id);
  try {
    return (readKeyByPublicId(catalog, id) ?? (clientId && readClient(catalog, clientId)))?.clientId;
  } catch (error) {
    if (hasCode(error, "no-quorum")) return undefined;
    throw error;
  }
}

/** Implements `Service.whyInactive`, with the conditions of `readSecretRow`. */
export function whyInactive(
  { replication: { catalog }, clock }: Pick<ServiceOptions, "replication" | "clock">,
  id: string,
): string | undefined {
  const key = readKeyByPublicId(catalog, id);
  const clientId = key?.clientId ?? parseClientId(id);
  if (clientId !== undefined && readClient(catalog, clientId)?.isDisabled) return "the client is disabled";
  if (key === undefined) return undefined;
  const subject = key.isUser ? "this user" : "this key";
  if (key.isDisabled) return `${subject} is disabled`;
  if (key.endsAt !== undefined && key.endsAt <= clock.wallMs())
    return `${subject} expired at ${new Date(key.endsAt).toISOString()}`;
  return readRights(catalog, key) === undefined ? "the owner of this key is disabled or removed" : undefined;
}

/** Gives the client a new secret. The old one is invalid once this returns. `grant` is omitted for operators. */
export async function replaceSecret(
  { replication, clock, random, signers }: ServiceOptions & { readonly signers: Signers },
  { clientId, grant }: { readonly clientId: ClientId; readonly grant?: Grant },
  { secret: given, isAborted }: SetSecretOptions = {},
): Promise<{ readonly secret: string }> {
  const { catalog } = replication;
  // An operator's request has not passed a read barrier yet, and a retry may return without proposing a command.
  if (given !== undefined && grant === undefined) await replication.barrier();
  const secret = given ?? newSecret(random);
  const secretHash = hashSecret(secret);
  const isCurrentSecret = () => readClient(catalog, clientId)?.secretHash === secretHash;
  const sealed = await signers.seal(clientId, secret);
  if (isCurrentSecret()) return { secret };
  const id = given === undefined ? undefined : (uuidFrom(Buffer.from(secretHash, "hex")) as CommandId);
  if (id !== undefined && isRecentCommand(catalog, id) && readClient(catalog, clientId) !== undefined)
    throw new DepositoError(
      "invalid-header",
      "Idempotency-Key: the secret set with this value has been replaced since; send a new value",
    );
  const outcome = await replication.propose({
    type: "rotate-secret",
    clientId,
    secretHash,
    provenBy: grant?.provenBy,
    at: clock.wallMs(),
    ...sealed,
    requester: { isAborted, id },
  });
  // The command is also refused if a concurrent attempt of the same request has already set this secret.
  if (outcome.type !== "done" && !isCurrentSecret()) throw unauthenticated();
  return { secret };
}

export function newSecret(random: RandomSource): string {
  return encodeSecret(random.secret(secretBytes));
}

export function unauthenticated(): DepositoError {
  return new DepositoError("unauthenticated", refusalText);
}

/** The sender gets one message for every cause, and so does not learn which names exist. */
export class WrongCredentials extends DepositoError {
  /** The cause, only for the record of the request. */
  readonly reason: string;

  constructor(row: SecretRow | undefined, proof: Proof) {
    super("unauthenticated", refusalText);
    if (row === undefined) this.reason = "no active user, key or client has this name";
    else if ("fingerprint" in proof) this.reason = "the session was ended, as by a sign-out or a new password";
    else this.reason = "the password or secret is wrong";
  }
}
