/**
 * Keeps the old spellings of renamed flags working as hidden aliases. Help, hints, completion, option rules and the
 * commands themselves see only the documented spelling. `withOptionRules` applies this to every command.
 */
import { type Command, Option } from "commander";
import { exitCodes } from "../../node/process/exit-codes.ts";

/** The hidden alias of each renamed flag. All of these flags take one value, which is compared with `===`. */
const aliases: Readonly<Record<string, string>> = {
  "--file-version": "--former",
  "--retry-timeout": "--patience",
};

/** Maps each hidden option to the documented option that it stands for. */
const targets = new WeakMap<Option, Option>();

/** Adds a hidden alias for each renamed option of `command` that does not have one yet. */
export function addAliases(command: Command): void {
  for (const option of command.options) {
    const flag = aliases[option.long ?? ""];
    if (flag === undefined || command.options.some(({ long }) => long === flag)) continue;
    const alias = new Option(`${flag} <value>`).hideHelp();
    if (option.parseArg !== undefined) alias.argParser(option.parseArg);
    targets.set(alias, option);
    command.addOption(alias);
  }
}

export function isAlias(option: Option): boolean {
  return targets.has(option);
}

/** Copies each alias's value to its documented option. Exits with code 2 if the two were given different values. */
export function resolveAliases(command: Command): void {
  for (const alias of command.options) {
    const target = targets.get(alias);
    const value: unknown = command.getOptionValue(alias.attributeName());
    if (target === undefined || value === undefined) continue;
    const name = target.attributeName();
    if (command.getOptionValueSource(name) === "cli" && command.getOptionValue(name) !== value)
      command.error(
        `error: ${target.long} and its alias ${alias.long} have different values; use only ${target.long}`,
        {
          exitCode: exitCodes.usage.code,
        },
      );
    command.setOptionValueWithSource(name, value, "cli");
  }
}
