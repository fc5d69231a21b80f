/**
 * Warns about a period in minutes after which something is deleted. Some programs read 6m as six months. Here it is
 * six minutes, and would delete almost everything at once.
 */

import { type Command, Option } from "commander";
import { canPrompt, confirm } from "../output/confirm.ts";
import type { Session } from "../session.ts";
import type { Texts } from "../texts/texts.ts";

/** An option that deletes more the shorter its period is. It keeps the typed text, whose unit the parser drops. */
export class DeletingPeriod extends Option {
  typed: string | undefined;
  /** For a command that has no confirmation of its own. Such a command also takes `forceMinutes`. */
  readonly asks: boolean;

  constructor(flags: string, description: string, parse: (text: string) => unknown, { asks = false } = {}) {
    super(flags, description);
    this.asks = asks;
    this.argParser((text) => {
      this.typed = text;
      return parse(text);
    });
  }
}

export const forceMinutes = ["-f, --force", "skip the confirmation of a period in minutes"] as const;

export function minutesWarnings(texts: Texts, periods: readonly (string | undefined)[]): string[] {
  const minutes = periods.flatMap((text) => /^\d+(?=m$)/.exec(text ?? "") ?? []);
  return minutes.map((count) => texts.meansMinutes(Number(count)));
}

/** Prints the warnings for the command's `DeletingPeriod` options. Returns false if the user then declines. */
export async function acceptsPeriods(session: Session, command: Command): Promise<boolean> {
  const { output } = session;
  for (const { typed, asks } of command.options.filter((option) => option instanceof DeletingPeriod))
    for (const warning of minutesWarnings(output.texts, [typed])) {
      output.note(warning);
      const mustAsk = asks && command.getOptionValue("force") !== true && canPrompt(session);
      if (mustAsk && !(await confirm(session, output.texts.confirmMinutes))) return false;
    }
  return true;
}
