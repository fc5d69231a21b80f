/** The claims of an identity provider that policies can use, as `${jwt:NAME}` and as the condition key `jwt:NAME`. */

import type { Claim } from "../../catalog/model/people.ts";

/** MinIO's, without `jti`, which differs in each token, `address`, which is no text, and `picture`, which can be huge. */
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

/** By name, as a session's token carries them. `null` stands for a claim that it has no room for. */
export type CarriedClaims = Readonly<Record<string, readonly string[] | null>>;

/** The token travels in a header or a link, of which proxies accept about 8 KiB. */
const maxCarriedBytes = 2048;

/** Leaves out the longest claims until the rest fit. */
export function carryClaims(claims: readonly Claim[]): CarriedClaims {
  const sized = claims.map((claim) => ({ ...claim, bytes: Buffer.byteLength(JSON.stringify(claim.values)) }));
  const carried: Record<string, readonly string[] | null> = {};
  let totalBytes = 0;
  for (const { name, values, bytes } of sized.sort((one, other) => one.bytes - other.bytes)) {
    totalBytes += bytes;
    carried[name] = totalBytes <= maxCarriedBytes ? values : null;
  }
  return carried;
}

/** A session's claims. Those that its token does not carry are taken from the person's `newest`. */
export function claimsOfSession(carried: CarriedClaims | undefined, newest: readonly Claim[]): readonly Claim[] {
  if (carried === undefined) return newest;
  return Object.entries(carried).flatMap(([name, values]) =>
    values === null ? newest.filter((claim) => claim.name === name) : { name, values },
  );
}

export const claimVariable: RegExp = new RegExp(String.raw`\$\{jwt:(${claimNames.join("|")})\}`, "g");

export function valuesOfClaim(claims: readonly Claim[] | undefined, wanted: string): readonly string[] | undefined {
  return claims?.find(({ name }) => name === wanted)?.values;
}

/**
 * What `${jwt:NAME}` stands for. People can often choose their claims, so this is undefined unless the claim is one
 * text that stays one literal segment of a name.
 */
export function variableOfClaim(claims: readonly Claim[] | undefined, name: string): string | undefined {
  const [value = "", ...others] = valuesOfClaim(claims, name) ?? [];
  return others.length > 0 || /^\.?$|\.\.|[*?/\\\p{Cc}]/u.test(value) ? undefined : value;
}
