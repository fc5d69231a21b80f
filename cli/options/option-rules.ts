/**
 * Declares and enforces which options of a command can be combined. Commander accepts any combination, so an option
 * that one branch of a command does not read would be silently ignored. Every option therefore has a rule, checked
 * before the command runs; test/cli/options/option-rules.test.ts fails for an option without one.
 */
import type { Command, Option } from "commander";
import { exitCodes } from "../../node/process/exit-codes.ts";

/** The long form of an option, such as `--dry-run`. */
type Flag = `--${string}`;

/** The arguments to which an option applies. */
export interface OptionScope {
  /** Completes "--to is only for …". */
  readonly description: string;
  /** `operands` are the command's arguments as typed, without its options. */
  includes(operands: readonly string[]): boolean;
}

interface Restriction {
  /** Options that must not be given with this one. Declare a conflict on one side only. */
  readonly conflicts?: readonly Flag[];
  /** Options that must be given with this one. */
  readonly needs?: readonly Flag[];
  readonly only?: OptionScope;
}

/** `always`: the command honours the option with any arguments, and with every option that declares no conflict with it. */
export type OptionRules = Readonly<Record<Flag, Restriction | "always">>;

/** In the cluster, a name that ends with `/` is a folder, and `.` is all files. */
export function isFolderName(name: string): boolean {
  return name === "." || name.endsWith("/");
}

export const oneFile: OptionScope = {
  description: "one file",
  includes: (names) => names.length === 1 && !names.some(isFolderName),
};

const declared = new WeakMap<Command, OptionRules>();

/**
 * Adds rules for the options of `command`. A command line that breaks a rule exits with code 2 before the command runs.
 */
export function withOptionRules(command: Command, rules: OptionRules): Command {
  if (!declared.has(command)) command.hook("preAction", () => enforce(command));
  declared.set(command, { ...declared.get(command), ...rules });
  return command;
}

/** Lists the mistakes in a command's rules: options without a rule, and rules for options that do not exist. */
export function findRuleErrors(command: Command): readonly string[] {
  const rules = declared.get(command) ?? {};
  const flags = command.options.map(flagOf);
  const named = Object.entries(rules).flatMap(([flag, rule]) =>
    rule === "always" ? [flag] : [flag, ...(rule.conflicts ?? []), ...(rule.needs ?? [])],
  );
  return [
    ...flags.filter((flag) => !(flag in rules)).map((flag) => `${flag} has no rule`),
    ...named.filter((flag) => !flags.includes(flag)).map((flag) => `${flag} is not an option`),
  ];
}

function enforce(command: Command): void {
  const isGiven = (option: Option) =>
    ["cli", "implied"].includes(command.getOptionValueSource(option.attributeName()) ?? "");
  const given = new Set(command.options.filter(isGiven).map(flagOf));
  const refuse = (message: string) => command.error(`error: ${message}`, { exitCode: exitCodes.usage.code });
  for (const [flag, rule] of Object.entries(declared.get(command) ?? {})) {
    if (rule === "always" || !given.has(flag)) continue;
    const { conflicts = [], needs = [], only } = rule;
    for (const other of conflicts) if (given.has(other)) refuse(`${flag} cannot be used with ${other}`);
    for (const other of needs) if (!given.has(other)) refuse(`${flag} needs ${other}`);
    if (only?.includes(command.args) === false) refuse(`${flag} is only for ${only.description}`);
  }
}

function flagOf({ long, flags }: Option): string {
  return long ?? flags;
}
