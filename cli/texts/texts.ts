/** Selects the language of the command line's messages: English or Portuguese. */

import { english, type Texts } from "./english.ts";
import { portuguese } from "./portuguese.ts";

export type { Texts } from "./english.ts";

const languages: Readonly<Record<string, Texts>> = { en: english, pt: portuguese };

/** Returns the texts for the environment's locale, or else the system's. Falls back to English. */
export function textsFor(environment: NodeJS.ProcessEnv): Texts {
  // The first variable that is set takes precedence (POSIX, XBD 8.2).
  const set = ["LC_ALL", "LC_MESSAGES", "LANG"].map((name) => environment[name]).find((value) => value);
  // Linux has no other setting, and starting `Intl` would add a third to a short command.
  const locale = set ?? (process.platform === "linux" ? "en" : Intl.DateTimeFormat().resolvedOptions().locale);
  return languages[locale.slice(0, 2).toLowerCase()] ?? english;
}
