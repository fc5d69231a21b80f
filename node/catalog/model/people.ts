/**
 * What the row of a person from an identity provider has beyond a user's. Its id follows from the issuer and the
 * subject and has the form of a generated one, which no chosen name can have. Nobody knows its secret.
 */

import { hash } from "node:crypto";
import type { ClientId } from "../../base/ids.ts";
import { textOf } from "../codec/fields.ts";
import { type Field, integer, repeated, rowOf, verbatim } from "../codec/layouts.ts";
import { uuidFrom } from "../codec/uuid-bytes.ts";
import { featureLevels } from "./level.ts";

export interface Claim {
  readonly name: string;
  readonly values: readonly string[];
}

export interface Person {
  readonly issuer: string;
  readonly subject: string;
  /** For people to read. It is not unique, and the person may be able to choose it, so it decides nothing. */
  readonly displayName: string;
  /** Those of the newest token that policies can refer to. */
  readonly claims: readonly Claim[];
}

export const maxClaimValueBytes = 8192;

const text = verbatim((value) => textOf(value, maxClaimValueBytes));

export const personField: Field<Person> = rowOf<Person>({
  issuer: text,
  subject: text,
  displayName: text,
  claims: repeated(rowOf<Claim>({ name: text, values: repeated(text) })),
});

/** Where a person's claims and policies came from. Unknown for a sign-in below level 7. */
export interface TokenOrigin {
  /** When the provider issued the token, in milliseconds by its own clock. */
  readonly issuedAt?: number | undefined;
  /** The settings of the provider under which the token was accepted. */
  readonly authority?: string | undefined;
}

/** A person's row shares them with `set-person`. */
export const tokenOriginFields = {
  issuedAt: { number: 22, level: featureLevels.datedSignIns, ...integer },
  authority: { number: 23, level: featureLevels.datedSignIns, ...text },
} as const;

const maxClockLeadMs = 300_000;

/**
 * Whether `token` was issued before the person's newest token. A newest token whose time lies far in the future does
 * not count: one wrong time at the provider would otherwise make all later tokens seem older, and freeze the rights.
 */
export function isOlderToken(token: TokenOrigin, { issuedAt = 0 }: TokenOrigin, nowMs: number): boolean {
  return (token.issuedAt ?? 0) < issuedAt && issuedAt <= nowMs + maxClockLeadMs;
}

export function personIdOf({ issuer, subject }: Pick<Person, "issuer" | "subject">): ClientId {
  return uuidFrom(hash("sha256", JSON.stringify(["deposito: person", issuer, subject]), "buffer")) as ClientId;
}
