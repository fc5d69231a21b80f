/** Declares a command that uses a cluster: it has the common options, and its action runs in a `Session`. */

import type { Command } from "commander";
import { withCommonOptions } from "./options/common-options.ts";
import type { OptionRules } from "./options/option-rules.ts";
import { inSession, type Session } from "./session.ts";
import type { Texts } from "./texts/texts.ts";

/** Hints by the slug of a refusal, for a command that knows a better next step than the usual one. */
export type Hints = (texts: Texts) => Readonly<Record<string, string>>;

/** `rules` are for the command's own options. */
export function clusterCommand(command: Command, rules: OptionRules = {}) {
  withCommonOptions(command, rules);
  return {
    /** After the session, `action` gets what Commander passes: the command's arguments, then its options. */
    run<Args extends unknown[]>(action: (session: Session, ...args: Args) => Promise<void>, hints?: Hints): void {
      command.action((...args: Args) =>
        inSession(command.opts(), (session) => {
          if (hints !== undefined) session.useHints(hints(session.output.texts));
          return action(session, ...args);
        }),
      );
    },
  };
}
