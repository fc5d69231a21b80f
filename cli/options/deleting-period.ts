/**
 * Warns about a period in minutes after which something is deleted. Some programs read 6m as six months. Here it is
 * six minutes, and would delete almost everything at once.
 */

import { type Command, Option } from "commander";
import type { Session } from "../session.ts";
import type { Texts } from "../texts/texts.ts";

/** An option that deletes more the shorter its period is. It keeps the typed text, whose unit the parser drops. */
export class DeletingPeriod extends Option {
  typed: string | undefined;

  constructor(flags: string, description: string, parse: (text: string) => unknown) {
    super(flags, description);
    this.argParser((text) => {
      this.typed = text;
      return parse(text);
    });
  }
}

export function minutesWarnings(texts: Texts, periods: readonly (string | undefined)[]): string[] {
  const minutes = periods.flatMap((text) => /^\d+(?=m$)/.exec(text ?? "") ?? []);
  return minutes.map((count) => texts.meansMinutes(Number(count)));
}

/** Prints the warnings for the command's `DeletingPeriod` options. A question would stop a script on a terminal. */
export function warnOfMinutes({ output }: Session, command: Command): void {
  const periods = command.options.filter((option) => option instanceof DeletingPeriod).map(({ typed }) => typed);
  for (const warning of minutesWarnings(output.texts, periods)) output.note(warning);
}
