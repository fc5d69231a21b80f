/** The claims of an identity provider that policies can use, as `${jwt:NAME}` and as the condition key `jwt:NAME`. */

import { hash } from "node:crypto";
import type { Claim } from "../../catalog/model/people.ts";

/**
 * The claims that MinIO supports, except `jti` (differs in each token), `address` (not a string) and `picture` (can be
 * huge).
 */
export const claimNames: readonly string[] = [
  "sub",
  "iss",
  "aud",
  "upn",
  "name",
  "groups",
  "given_name",
  "family_name",
  "middle_name",
  "nickname",
  "preferred_username",
  "profile",
  "website",
  "email",
  "gender",
  "birthdate",
  "phone_number",
  "scope",
  "client_id",
];

/** Picks the claims of `claimNames` that are texts or lists of texts. */
export function knownClaims(given: Readonly<Record<string, unknown>>): readonly Claim[] {
  return claimNames.flatMap((name) => {
    const values = [given[name]].flat().filter((value) => typeof value === "string");
    return values.length === 0 ? [] : { name, values: values.toSorted() };
  });
}

/** The claims of a sign-in by name, as a session's token carries them. */
export interface CarriedClaims {
  /** A digest of each claim's values. */
  readonly claims?: Readonly<Record<string, string>> | undefined;
  /** The values of the claims that fit into the token. */
  readonly claimValues?: Readonly<Record<string, readonly string[]>> | undefined;
}

export interface SessionClaimValues {
  readonly claims: readonly Claim[];
  /** Claims that the sign-in had, with values that are no longer known. A condition cannot count them as missing. */
  readonly unknownClaims: readonly string[];
}

/** The token travels in a header or a link, of which proxies accept about 8 KiB. */
const maxCarriedBytes = 2048;

/** Leaves out the values of the longest claims until the rest fit. */
export function carryClaims(claims: readonly Claim[]): CarriedClaims {
  const sized = claims.map((claim) => ({ ...claim, bytes: Buffer.byteLength(JSON.stringify(claim.values)) }));
  const claimValues: Record<string, readonly string[]> = {};
  let totalBytes = 0;
  for (const { name, values, bytes } of sized.sort((one, other) => one.bytes - other.bytes)) {
    totalBytes += bytes;
    if (totalBytes <= maxCarriedBytes) claimValues[name] = values;
  }
  return { claims: Object.fromEntries(claims.map(({ name, values }) => [name, digestOf(values)])), claimValues };
}

function digestOf(values: Claim["values"]): string {
  return hash("sha256", JSON.stringify(values), "base64url").slice(0, 16);
}

/** A session's claims. Values that its token does not carry are taken from the person's `newest`, if they are the same. */
export function claimsOfSession(carried: CarriedClaims, newest: readonly Claim[]): SessionClaimValues {
  if (carried.claims === undefined) return { claims: newest, unknownClaims: [] };
  const claims: Claim[] = [];
  const unknownClaims: string[] = [];
  for (const [name, digest] of Object.entries(carried.claims)) {
    const values = carried.claimValues?.[name] ?? valuesOfClaim(newest, name);
    if (values !== undefined && digestOf(values) === digest) claims.push({ name, values });
    else unknownClaims.push(name);
  }
  return { claims, unknownClaims };
}

export const claimVariable: RegExp = new RegExp(String.raw`\$\{jwt:(${claimNames.join("|")})\}`, "g");

export function valuesOfClaim(claims: readonly Claim[] | undefined, wanted: string): readonly string[] | undefined {
  return claims?.find(({ name }) => name === wanted)?.values;
}

/**
 * The value of `${jwt:NAME}`, if the claim is a single string that is safe as one segment of a name. People can often
 * edit their claims, and the nickname `*` must not turn `home/${jwt:nickname}/` into everybody's folder.
 */
export function variableOfClaim(claims: readonly Claim[] | undefined, name: string): string | undefined {
  const [value = "", ...others] = valuesOfClaim(claims, name) ?? [];
  return others.length > 0 || /^\.?$|\.\.|[*?/\\\p{Cc}]/u.test(value) ? undefined : value;
}
