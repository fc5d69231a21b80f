/** Finds the text of a consequence by its code, for the server's `message`, the command line and the console. */

import type { Consequence } from "../../wire/consequence.ts";
import type { TextLanguage } from "../problems/types.ts";
import { accessConsequences } from "./access.ts";
import { fileConsequences } from "./files.ts";
import { moveConsequences } from "./moves.ts";
import { nodeConsequences } from "./nodes.ts";
import { remoteConsequences } from "./remotes.ts";

/** For each code, a function from the consequence's subject, count and values to whole sentences. */
type TextsByCode = Readonly<Record<string, (facts: never) => string>>;

export const consequenceTexts: readonly Readonly<Record<TextLanguage, TextsByCode>>[] = [
  accessConsequences,
  fileConsequences,
  moveConsequences,
  nodeConsequences,
  remoteConsequences,
];

type Coded = Omit<Consequence, "message"> & { readonly message?: string };

/** A code that only a newer node knows is shown by its English `message`. */
export function consequenceText(
  { code, subject, count, values, message = code }: Coded,
  language: TextLanguage,
): string {
  const texts = consequenceTexts.map((feature) => feature[language]).find((each) => Object.hasOwn(each, code));
  return texts?.[code]?.({ ...values, subject, count } as never) ?? message;
}

/** The words around a list of consequences. */
export const consentLabels = {
  en: { title: "This has consequences", action: "Go ahead" },
  pt: { title: "Isto tem consequências", action: "Continuar" },
};
