/** The HTTP side of `service/request/consent.ts`: the header that gives consent, and the JSON of consequences. */

import type { IncomingMessage } from "node:http";
import { z } from "zod";
import { consequenceText } from "../../../client/display/consequences/texts.ts";
import type { Consequence as ConsequenceJson } from "../../../client/wire/consequence.ts";
import { DepositoError } from "../../base/errors.ts";
import { type Consent, type Consequence, noConsent, parseConsent } from "../../service/request/consent.ts";

export const consentHeader = z.object({
  "Deposito-Consent": z.string().optional().meta({
    description: "`consent` from the refusal `consent-required`, which accepts what it lists; or `*` for everything",
  }),
});

/** @throws {DepositoError} `invalid-header` */
export function consentOf({ headers }: IncomingMessage): Consent {
  const text = headers["deposito-consent"];
  const consent = text === undefined ? noConsent : parseConsent(String(text));
  if (consent === undefined)
    throw new DepositoError("invalid-header", "Deposito-Consent must be *, or the field 'consent' of a refusal");
  return consent;
}

export function consequencesJson(consequences: readonly Consequence[]): ConsequenceJson[] {
  return consequences.map((each) => {
    const json = { ...each, values: each.values as ConsequenceJson["values"] };
    return { ...json, message: consequenceText(json, "en") };
  });
}
