/**
 * Refuses empty arguments, except where they are known to be harmless. A shell passes one for a variable that is not
 * set, and as a prefix, a filter or a directory it would delete, or give access to, everything.
 */
import type { Command } from "commander";
import { exitCodes } from "../../node/process/exit-codes.ts";

/** The arguments and options that select nothing, so that an empty value is a value like any other. */
const mayBeEmpty = [
  "label",
  "--label",
  "--description",
  "--prefix",
  "--zone",
  "--machine",
  "--import-skip",
  "--name",
  "--profile",
  "--ca",
  "--store-ca",
];
/** Scripts pass these empty, and nothing is lost or exposed by it. */
const mayBeEmptyIn: Readonly<Record<string, readonly string[]>> = {
  // It selects all files. `sync` refuses that with `--delete`.
  ls: ["prefix"],
  du: ["folder"],
  history: ["name"],
  sync: ["from", "to"],
  // In a list, it fails by itself and does not stop the others.
  put: ["path"],
  check: ["path"],
  get: ["name", "--output"],
  cat: ["name"],
  stat: ["name"],
  rm: ["name"],
  // It is a name like any other.
  profile: ["name"],
  // It is the current directory, or none.
  healthcheck: ["dir"],
  invite: ["dir"],
  backup: ["dir"],
  init: ["--out"],
  dev: ["--data"],
};
/** Compose files pass a setting that is not set as an empty one. */
const withSettingsAsOptions = ["server", "lend"];
/** These pass their words on unparsed. */
const withOwnSyntax = ["mc", "complete-words"];

/** Makes every command of the program exit with code 2, before it runs, if it is given an empty argument or value. */
export function refuseEmptyArguments(program: Command): Command {
  for (const command of program.commands)
    if (!withOwnSyntax.includes(command.name()))
      refuseExcept(command, [...mayBeEmpty, ...(mayBeEmptyIn[command.name()] ?? [])]);
  return program;
}

function refuseExcept(command: Command, allowed: readonly string[]): void {
  for (const subcommand of command.commands) refuseExcept(subcommand, allowed);
  const check = (name: string, text: unknown) => {
    if (text !== "" || allowed.includes(name)) return;
    const what = name.startsWith("-") ? `the value of ${name}` : `the argument <${name}>`;
    const message = `error: ${what} is empty, as if a variable were not set. Where a command takes all files, write /`;
    command.error(message, { exitCode: exitCodes.usage.code });
  };
  if (!withSettingsAsOptions.includes(command.name()))
    for (const option of command.options)
      command.on(`option:${option.name()}`, (text: unknown) => check(option.long ?? option.flags, text));
  if (command.registeredArguments.length === 0) return;
  command.hook("preAction", ({ args, registeredArguments: declared }) => {
    // Only the last argument can be repeated.
    for (const [at, text] of args.entries()) check((declared[at] ?? declared.at(-1))?.name() ?? "", text);
  });
}
