import { encodeSecret } from "../../base/encode-secret.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { type ClientId, type CommandId, newClientId, parseClientId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { RandomSource } from "../../base/random-source.ts";
import { uuidFrom } from "../../catalog/codec/uuid-bytes.ts";
import { levelOfCommand } from "../../catalog/commands/command-layouts.ts";
import { isRecentCommand } from "../../catalog/journal/recent-commands.ts";
import type { ClientRecord } from "../../catalog/model/types.ts";
import { readClient, readLevel } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import { type Credentials, Grant, hashSecret } from "../request/grant.ts";
import type { SharedBarrier } from "../request/shared-barrier.ts";
import type { OptimisticGrant, RequestContext, SetSecretOptions } from "../types.ts";
import type { Signers } from "./signers.ts";

export interface RegisterClientContext extends Pick<RequestContext, "isAborted"> {
  readonly credentials?: Credentials | undefined;
}

/** What is needed to check credentials. */
type AuthOptions = Pick<ServiceOptions, "replication" | "clock"> & {
  readonly barrier: SharedBarrier;
  readonly signers: Signers;
};

/** 256 bits cannot be guessed, so a fast hash is enough. */
const secretBytes = 32;

/** Makes a new client; only the caller gets the secret. */
export async function registerClient(
  { replication, clock, random, signers, keepFormerMs = 0 }: ServiceOptions & { readonly signers: Signers },
  label: string | undefined,
  { credentials, isAborted }: RegisterClientContext = {},
): Promise<{ readonly client: ClientRecord; readonly secret: string }> {
  const clientId = parseClientId(credentials?.clientId ?? newClientId(random));
  invariant(clientId !== undefined, () => "a client was to be registered without an id");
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
  // The id is taken where the same request was carried out before.
  if (client?.secretHash === secretHash) {
    const rules = { type: "set-rules", clientId, folder: "", keepFormerMs } as const;
    const isSupported = levelOfCommand(rules) <= readLevel(replication.catalog);
    const hasSettings = client.hasRules === true || client.folders !== undefined;
    if (keepFormerMs > 0 && isSupported && !hasSettings)
      await replication.propose({ ...rules, requester: { isAborted } });
    return { client, secret };
  }
  throw new DepositoError(
    "invalid-header",
    "Idempotency-Key: a client was registered with it, and has another secret now; make a new key",
  );
}

/**
 * Authenticates a request by the newest committed secret: passes the read barrier of the whole request, so a secret that was
 * rotated away is refused by every node at once.
 * @throws {DepositoError} `unauthenticated`: the same for an unknown client and a wrong secret.
 */
export async function authenticate(options: AuthOptions, credentials: Credentials): Promise<Grant> {
  await options.barrier.pass();
  const grant = Grant.of(options.replication.catalog, credentials, options.clock.wallMs());
  if (grant === undefined) throw unauthenticated();
  options.signers.sealIfMissing(grant, credentials.secret);
  return grant;
}

/** The same for requests that can begin before the barrier is passed, or need none. */
export async function authenticateOptimistically(
  options: AuthOptions,
  credentials: Credentials,
): Promise<OptimisticGrant> {
  const grant = Grant.of(options.replication.catalog, credentials, options.clock.wallMs());
  // A client that registered a moment ago, elsewhere, is not known here yet.
  if (grant === undefined) return { grant: await authenticate(options, credentials), confirm: async () => undefined };
  options.signers.sealIfMissing(grant, credentials.secret);
  return { grant, confirm: async () => void (await authenticate(options, credentials)) };
}

/** Whether the secret that proved the grant still opens anything, as far as this node has applied. */
export function isValid({ replication, clock }: Pick<ServiceOptions, "replication" | "clock">, grant: Grant): boolean {
  try {
    return grant.isValid(replication.catalog, clock.wallMs());
  } catch (error) {
    if (hasCode(error, "no-quorum")) return true; // the catalog is closed: this node is ending, and all answers with it
    throw error;
  }
}

/** Gives the client a new secret; the old one ends with the answer. `grant`: left out for operators. */
export async function replaceSecret(
  { replication, clock, random, signers }: ServiceOptions & { readonly signers: Signers },
  { clientId, grant }: { readonly clientId: ClientId; readonly grant?: Grant },
  { secret: given, isAborted }: SetSecretOptions = {},
): Promise<{ readonly secret: string }> {
  const { catalog } = replication;
  // An operator's request has passed no barrier yet, and may be answered without a command.
  if (given !== undefined && grant === undefined) await replication.barrier();
  const secret = given ?? newSecret(random);
  const secretHash = hashSecret(secret);
  const isCurrentSecret = () => readClient(catalog, clientId)?.secretHash === secretHash;
  const sealed = await signers.seal(clientId, secret);
  if (isCurrentSecret()) return { secret };
  const id = given === undefined ? undefined : (uuidFrom(Buffer.from(secretHash, "hex")) as CommandId);
  if (id !== undefined && isRecentCommand(catalog, id) && readClient(catalog, clientId) !== undefined)
    throw new DepositoError("invalid-header", "Idempotency-Key: its secret was replaced since; send a new one");
  const outcome = await replication.propose({
    type: "rotate-secret",
    clientId,
    secretHash,
    provenBy: grant?.provenBy,
    at: clock.wallMs(),
    ...sealed,
    requester: { isAborted, id },
  });
  // It is refused where the same request was carried out meanwhile.
  if (outcome.type !== "done" && !isCurrentSecret()) throw unauthenticated();
  return { secret };
}

export function newSecret(random: RandomSource): string {
  return encodeSecret(random.secret(secretBytes));
}

export function unauthenticated(): DepositoError {
  return new DepositoError("unauthenticated", "give the id and the secret of a registered client");
}
