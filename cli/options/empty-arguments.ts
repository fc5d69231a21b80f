/**
 * Refuses empty arguments, for all commands at once. A shell passes one for a variable that is not set, and as a prefix,
 * a filter or a directory it would select everything.
 */
import type { Command } from "commander";
import { exitCodes } from "../../node/process/exit-codes.ts";

/** The arguments and options that select nothing, so that an empty value is a value like any other. */
const mayBeEmpty = ["label", "--label", "--description", "--prefix", "--zone", "--machine", "--import-skip"];
/** Compose files pass a setting that is not set as an empty one. */
const withSettingsAsOptions = ["server", "lend"];
/** These pass their words on unparsed. */
const withOwnSyntax = ["mc", "complete-words"];

/** Makes every command of the program exit with code 2, before it runs, if it is given an empty argument or value. */
export function refuseEmptyArguments(command: Command): Command {
  for (const subcommand of command.commands) refuseEmptyArguments(subcommand);
  if (withOwnSyntax.includes(command.name())) return command;
  const check = (name: string, text: unknown) => {
    if (text !== "" || mayBeEmpty.includes(name)) return;
    const what = name.startsWith("-") ? `the value of ${name}` : `the argument <${name}>`;
    const message = `error: ${what} is empty, as if a variable were not set. Where a command takes all files, write /`;
    command.error(message, { exitCode: exitCodes.usage.code });
  };
  if (!withSettingsAsOptions.includes(command.name()))
    for (const option of command.options)
      command.on(`option:${option.name()}`, (text: unknown) => check(option.long ?? option.flags, text));
  if (command.registeredArguments.length === 0) return command;
  return command.hook("preAction", ({ args, registeredArguments: declared }) => {
    // Only the last argument can be repeated.
    for (const [at, text] of args.entries()) check((declared[at] ?? declared.at(-1))?.name() ?? "", text);
  });
}
