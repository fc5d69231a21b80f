/**
 * Signs in people from an identity provider, as users without a password in the root key's client.
 *
 * A token of the provider gives what its policies and the bucket policies allow with its claims. A request needs what
 * each of these gives:
 *
 *   the person's newest token   in the person's row   for every credential
 *   the node's configuration    `provider-rules.ts`   for every credential
 *   the credential's own token  in `SessionLimits`    for a session, a temporary key or a link
 */

import { isDeepStrictEqual } from "node:util";
import { DepositoError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import type { CommandOf } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { isOlderToken, maxClaimValueBytes, type Person, personIdOf } from "../../catalog/model/people.ts";
import type { CatalogReader, WallMs } from "../../catalog/model/types.ts";
import { readAccessKey, readRootKey } from "../../catalog/tables/access-keys.ts";
import { isPolicyName, readPolicyRights } from "../../catalog/tables/policies.ts";
import type { ServiceOptions } from "../options.ts";
import { carryClaims, knownClaims } from "../policy/claims.ts";
import { authorityOf, type ProviderRules, policyClaimOf, roleFailure } from "../policy/provider-rules.ts";
import type { SessionLimits } from "../policy/session-limits.ts";
import { Grant, hashSecret, readSecretRow } from "../request/grant.ts";
import { requireLatestPolicies } from "../request/permissions.ts";
import { newSecret } from "./authentication.ts";
import { accessLimits, hasReached } from "./limits.ts";

/** What a provider has vouched for. */
export interface ExternalSignIn {
  readonly issuer: string;
  readonly subject: string;
  /** Only texts and lists of texts are kept, and only those that policies can use. `iat` dates the token. */
  readonly claims: Readonly<Record<string, unknown>>;
  readonly policyNames: readonly string[];
  /** When the session or the temporary key of this sign-in ends. */
  readonly untilMs: WallMs;
}

export type Vouched = Omit<ExternalSignIn, "untilMs">;
export type SignInLimits = SessionLimits & { readonly policyNames: readonly string[] };

/** The most that a `Person` may take as JSON. */
const maxPersonBytes = 32 * 1024;
/** About as many as a user can have through groups. */
const maxPolicies = 100;
/** The policy names are limited in size because each session token carries them. */
const maxPolicyNamesBytes = 3072;

const dayMs = 86_400_000;
/** How long the operator still sees a person after the last session has ended. */
const keptDays = 7;
const maxDisplayNameLength = 128;
/** The provider does not tell when somebody leaves, so this bounds how long their keys then still work. */
const maxKeyDays = 30;
/** A caller that asks for exactly `maxKeyDays` computes the expiry by its own clock, which may be ahead. */
const clockSlackMs = 300_000;

/** Implements `UserOperations.signInExternal`. */
export async function signInExternal(options: ServiceOptions, signIn: ExternalSignIn): Promise<Grant> {
  const { replication, clock, openid } = options;
  const { catalog } = replication;
  await replication.barrier();
  const clientId = readRootKey(catalog)?.clientId;
  if (clientId === undefined)
    throw refusal("the cluster has no root key, whose files people from a provider share: start a node with one");
  if (openid === undefined) throw refusal("this node has no identity provider");
  const failure = roleFailure(catalog, openid);
  if (failure !== undefined) throw refusal(`nobody can sign in until the operator acts. ${failure}`);
  const person = personOf(signIn);
  const named = existingPolicies(catalog, clientId, signIn);
  const fits = named.length <= maxPolicies && Buffer.byteLength(named.join("")) <= maxPolicyNamesBytes;
  // A person with too many policies gets none, because a subset might lack the policy with a `Deny`.
  const policies = fits ? named : [];
  // The row's expiry is rounded up to whole days, so that signing in again with the same token seldom changes the row.
  const endsAt = policies.length === 0 ? 0 : (Math.ceil(signIn.untilMs / dayMs) + keptDays) * dayMs;
  const origin = {
    issuedAt: issueTimeOf(signIn, clock.wallMs()),
    authority: authorityOf(openid),
  };
  const keyId = personIdOf(person);
  // A refused sign-in is written too, so that the person's keys lose what the provider has taken away.
  await record(options, { clientId, keyId, person, policies, endsAt, ...origin });
  const who = person.displayName;
  if (named.length === 0) throw refusal(`${who} has no policy here. ${whyNoPolicy(signIn, openid)}`);
  if (!fits)
    throw refusal(
      `${who} has ${named.length} policies, and the limit is ${maxPolicies}, with names of ${maxPolicyNamesBytes} bytes together: ask the operator to merge some`,
    );
  const row = readSecretRow(catalog, keyId, clock.wallMs(), openid);
  if (row === undefined) throw refusal(`${who} is disabled here: ask the operator`);
  return Grant.ofVerified(row);
}

/** Writes the person's row, unless that would change nothing. Nobody gets a first row without a policy. */
async function record(
  { replication, clock, random }: ServiceOptions,
  row: Omit<CommandOf<"set-person">, "type" | "secretHash" | "at">,
): Promise<void> {
  const known = readAccessKey(replication.catalog, row.keyId);
  if (known === undefined) {
    if (row.policies.length === 0) return;
    await requireRoomForExternal(replication.catalog, row.clientId);
  } else if (row.endsAt <= (known.endsAt ?? 0)) {
    const [stored, given] = [known, row].map((each) => [
      each.person,
      each.policies ?? [],
      each.issuedAt,
      each.authority,
    ]);
    if (isOlderToken(row, known, clock.wallMs()) || isDeepStrictEqual(stored, given)) return;
  }
  const secretHash = hashSecret(newSecret(random));
  const outcome = await replication.propose({ type: "set-person", ...row, secretHash, at: clock.wallMs() });
  if (outcome.type === "refused") throw refusalError(outcome);
}

/** A token without a usable time counts as issued now. */
function issueTimeOf({ claims: { iat } }: Vouched, nowMs: WallMs): WallMs {
  const isUsable = typeof iat === "number" && iat > 0 && iat < 2 ** 32;
  return Math.floor(isUsable ? iat : nowMs / 1000) * 1000;
}

function whyNoPolicy({ claims, policyNames }: Vouched, openid: ProviderRules): string {
  const claim = JSON.stringify(policyClaimOf(openid));
  return policyNames.length === 0
    ? `Policy names are expected in the claim ${claim}, which has none. The provider sent the claims ${quoted(Object.keys(claims))}: ask the operator to map that claim, or to set CLAIM_NAME`
    : `The claim ${claim} names only policies that do not exist, ${quoted(policyNames)}: ask the operator to create one`;
}

function quoted(names: readonly string[]): string {
  const shown = names.slice(0, 30).map((name) => JSON.stringify(name.slice(0, 128)));
  return shown.join(", ") + (names.length > shown.length ? ` and ${names.length - shown.length} more` : "");
}

/**
 * Implements `UserOperations.limitsOfSignIn`. The limits come from `signIn` itself, because another sign-in may already
 * have changed the person's row.
 */
export function limitsOfSignIn(catalog: CatalogReader, { clientId }: Grant, signIn: Vouched): SignInLimits {
  return {
    policyNames: existingPolicies(catalog, clientId, signIn),
    ...carryClaims(personOf(signIn).claims),
  };
}

function existingPolicies(catalog: CatalogReader, clientId: ClientId, { policyNames }: Vouched): readonly string[] {
  return [...new Set(policyNames)]
    .filter((name) => isPolicyName(name) && readPolicyRights(catalog, clientId, name) !== undefined)
    .sort();
}

function personOf({ issuer, subject, claims: given }: Vouched): Person {
  const claims = knownClaims({ ...given, iss: issuer, sub: subject });
  const [displayName = subject] = ["preferred_username", "email", "name", "sub"]
    .map((wanted) => claims.find(({ name }) => name === wanted)?.values[0] ?? "")
    .map((text) => text.replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, "").trim())
    .filter((text) => text !== "");
  const person = { issuer, subject, displayName: displayName.slice(0, maxDisplayNameLength).toWellFormed(), claims };
  const isText = (value: string) => value.isWellFormed() && Buffer.byteLength(value) <= maxClaimValueBytes;
  const unfit = claims.find(({ values }) => !values.every(isText));
  if (unfit !== undefined)
    throw refusal(
      `each value of the provider's claim "${unfit.name}" must be text of at most ${maxClaimValueBytes} bytes`,
    );
  const bytes = Buffer.byteLength(JSON.stringify(person));
  if (bytes <= maxPersonBytes) return person;
  throw refusal(
    `the provider's claims have ${bytes} bytes, and the limit is ${maxPersonBytes}: have it send fewer groups`,
  );
}

/**
 * When a new key of a person expires, which is at the limit unless `wanted` is given.
 * @throws {DepositoError} `invalid-body`; `forbidden` if the key would give more than the caller's own sign-in did
 */
export function expiryOfKey(grant: Grant, wanted: WallMs | undefined, nowMs: WallMs): WallMs {
  requireLatestPolicies(grant);
  const limit = nowMs + maxKeyDays * dayMs;
  if (wanted === undefined || wanted <= limit + clockSlackMs) return wanted ?? limit;
  throw new DepositoError(
    "invalid-body",
    `the key of a person from the identity provider can last at most ${maxKeyDays} days: give an earlier expiry, or none`,
  );
}

/** Concurrent requests may pass the limit by a few. @throws {DepositoError} `limit-reached` */
export async function requireRoomForExternal(catalog: CatalogReader, clientId: ClientId): Promise<void> {
  if (!hasReached(catalog, clientId, "external")) return;
  throw new DepositoError(
    "limit-reached",
    `there are ${accessLimits.external} people from the provider and keys of theirs: ask the operator to remove some with \`deposito user remove\``,
  );
}

function refusal(message: string): DepositoError {
  return new DepositoError("forbidden", message);
}
