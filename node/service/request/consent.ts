/**
 * Refuses harm that the caller has not accepted. An operation computes what it would destroy, open or give up beyond
 * what its request names, and calls `requireConsent` before it changes anything:
 *
 *   request ──► 409 consent-required, with the consequences and a token for them
 *   the same request with that token ──► carried out, unless the consequences have grown
 *
 * An ordinary request has no consequences, and so stays one request.
 */

import { hash } from "node:crypto";
import { DepositoError } from "../../base/errors.ts";

/** One kind of harm to one subject. Count files and the like instead of listing each, so that the list stays short. */
export interface Consequence {
  /** `client/display/consequences/` has the text of each code. */
  readonly code: string;
  /** What is harmed, such as a remote, a folder or a user. Consent for one subject never covers another. */
  readonly subject: string;
  /** How much is harmed, such as a number of files. Consent covers this count and any smaller one. */
  readonly count: number;
  /** Further values for the text. They must tell the caller nothing that its key may not see. */
  readonly values: Readonly<Record<string, string | number | boolean | readonly string[]>>;
}

/** What the caller accepts: everything, or for each key of `keyOf` the count that it was shown. */
export type Consent = "all" | ReadonlyMap<string, number>;

export const noConsent: Consent = new Map();

export function consequence(code: string, subject: string, count = 1, values: Consequence["values"] = {}): Consequence {
  return { code, subject, count, values };
}

export class ConsentRequired extends DepositoError {
  /** All consequences of the request, also those that the caller has accepted already. */
  readonly consequences: readonly Consequence[];

  constructor(consequences: readonly Consequence[]) {
    const codes = [...new Set(consequences.map(({ code }) => code))].join(", ");
    super("consent-required", `nothing was changed, because this request has consequences: ${codes}`);
    this.consequences = consequences;
  }
}

export function covers(consent: Consent | undefined, consequences: readonly Consequence[]): boolean {
  return consent === "all" || consequences.every((each) => each.count <= (consent?.get(keyOf(each)) ?? 0));
}

/** @throws {ConsentRequired} unless `consent` covers each consequence */
export function requireConsent(consent: Consent | undefined, consequences: readonly Consequence[]): void {
  if (!covers(consent, consequences)) throw new ConsentRequired(consequences);
}

/** The token that accepts these consequences. It is no secret: whoever may send the request may also send `*`. */
export function consentToken(consequences: readonly Consequence[]): string {
  return consequences.map((each) => `${keyOf(each)}-${each.count}`).join(".");
}

/** Reads `*` or a token. Returns undefined for any other text. */
export function parseConsent(text: string): Consent | undefined {
  if (text === "*") return "all";
  const parts = text.split(".");
  if (!parts.every((part) => /^[0-9a-f]{12}-\d{1,15}$/.test(part))) return undefined;
  return new Map(parts.map((part) => [part.slice(0, keyLength), Number(part.slice(keyLength + 1))]));
}

const keyLength = 12;

function keyOf({ code, subject }: Consequence): string {
  return hash("sha256", `${code} ${subject}`).slice(0, keyLength);
}
