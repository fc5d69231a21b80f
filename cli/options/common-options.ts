/** The command-line options and value parsers that several commands share. */

import { type Command, InvalidArgumentError, Option } from "commander";
import { parseSize, sizeAdvice } from "../../client/display/typed-size.ts";
import type { ByteRange } from "../../client/index.ts";
import { type OptionRules, withOptionRules } from "./option-rules.ts";

/** The `--help` heading for the options that all cluster commands share. */
const commonHeading = "Common options:";

export const jsonOption = ["--json", "print one JSON object per line"] as const;

/** Adds the options of every command that uses a cluster; see `CommonOptions`. `rules` are for the command's own options. */
export function withCommonOptions(command: Command, rules: OptionRules = {}): Command {
  const options = [
    new Option("-p, --profile <name>", "use this profile instead of the current one"),
    new Option("-e, --endpoint <urls>", "connect to these nodes, separated by commas"),
    caOption(),
    new Option("--retry-timeout <seconds>", "how long to keep retrying when no node responds (default: 15)").argParser(
      integerParser(0, 86_400),
    ),
    new Option(...jsonOption),
    new Option("-q, --quiet", "hide progress and notes"),
  ];
  for (const option of options) command.addOption(option.helpGroup(commonHeading));
  return withOptionRules(command, {
    "--profile": "always",
    "--endpoint": "always",
    "--ca": "always",
    "--retry-timeout": "always",
    "--json": "always",
    "--quiet": "always",
    ...rules,
  });
}

/** `--ca`, for nodes whose certificates are issued by a private CA. */
export function caOption(): Option {
  return new Option("--ca <file>", "the CA certificate to verify the nodes with");
}

/** The options of commands that can wait until their effect is complete. */
export interface WaitOptions {
  readonly wait?: boolean;
  /** In seconds. */
  readonly waitLimit: number;
}

export function waitMsOf({ wait, waitLimit }: WaitOptions): number {
  return wait === true ? 1000 * waitLimit : 0;
}

/** Adds `--wait` and `--wait-limit`. `until` is the help text of `--wait`. */
export function withWait(command: Command, until: string): Command {
  const limit = new Option("--wait-limit <seconds>", "like --wait, but exit with 6 if it takes longer")
    .argParser(integerParser(1, 31_536_000))
    .default(3600)
    .implies({ wait: true });
  command.option("--wait", until).addOption(limit);
  return withOptionRules(command, { "--wait": "always", "--wait-limit": "always" });
}

/** The option of commands that read local folders. */
export const copyLinksOption = [
  "-L, --copy-links",
  "also follow symbolic links that point outside the folder",
  false,
] as const;

/** Returns a parser that accepts the integers from `from` to `to`, inclusive. */
export function integerParser(from: number, to = Number.MAX_SAFE_INTEGER): (text: string) => number {
  return (text) => {
    const number = /^\d+$/.test(text) ? Number(text) : Number.NaN;
    if (number >= from && number <= to) return number;
    const range = to === Number.MAX_SAFE_INTEGER ? `from ${from}` : `from ${from} to ${to}`;
    throw new InvalidArgumentError(`It must be a whole number ${range}.`);
  };
}

/** The option that selects a version, for commands that read files. */
export const versionOption = [
  "--file-version <version>",
  "read this version of the file, as listed by deposito history",
  integerParser(1),
] as const;

/** Converts a typed folder to an API prefix: `photos` becomes `photos/`, and `/` the empty prefix (all files). */
export function toFolderPrefix(text: string): string {
  return toPrefix(text.replace(/\/?$/, "/"));
}

/** Converts the typed beginning of a name to an API prefix. No name begins with `/`, so that stands for all files. */
export function toPrefix(text: string): string {
  return text === "/" ? "" : text;
}

/** Validates a value that will be sent in an HTTP header. */
export function parseHeaderValue(text: string): string {
  if (/^[ -~]+$/.test(text)) return text;
  throw new InvalidArgumentError("It must contain only printable ASCII characters.");
}

/** Parses an entity tag, adding the quotes if the shell has stripped them. */
export function parseEntityTag(text: string): string {
  return /^(\*|(W\/)?".*)$/.test(text) ? parseHeaderValue(text) : `"${parseHeaderValue(text)}"`;
}

/** Parses a size in bytes, with an optional unit. */
export function parseByteSize(text: string): number {
  const size = parseSize(text);
  if (size === undefined) throw new InvalidArgumentError(`Write it as ${sizeAdvice(text, "4096, 64KiB or 1GiB")}.`);
  return size;
}

/** Parses `0-99` or `100-`. Both ends are inclusive, as in curl. */
export function parseByteRange(text: string): ByteRange {
  const [, start, last] = /^(\d+)-(\d*)$/.exec(text) ?? [];
  const range = { start: Number(start), end: last ? Number(last) + 1 : undefined };
  const { end = Number.MAX_SAFE_INTEGER } = range;
  if (range.start < end && end <= Number.MAX_SAFE_INTEGER) return range;
  throw new InvalidArgumentError("Write it as 0-99 or 100-.");
}

/** `--addressing`, for the store of a remote. */
export function addressingOption(): Option {
  const help = "whether requests name the bucket in the path or in the host name";
  return new Option("--addressing <style>", help).choices(["path", "virtual-host"]);
}
