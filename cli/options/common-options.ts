import { type Command, InvalidArgumentError, Option } from "commander";
import type { ByteRange } from "../../client/index.ts";
import { parseSize } from "../output/format.ts";
import { type OptionRules, withOptionRules } from "./option-rules.ts";

/** The heading in the help under which the options stand that are the same everywhere. */
export const commonHeading = "Common options:";

/** Adds the options of every command that uses a cluster; see `CommonOptions`. `rules` are for the command's own options. */
export function withCommonOptions(command: Command, rules: OptionRules = {}): Command {
  const options = [
    new Option("-p, --profile <name>", "another profile than the one in use"),
    new Option("-e, --endpoint <urls>", "other nodes, separated by commas"),
    caOption(),
    new Option("--patience <seconds>", "how long to ask again when no node answers; 15 if left out").argParser(
      integerParser(0, 86_400),
    ),
    new Option("--json", "one JSON object per line, for programs"),
    new Option("-q, --quiet", "no progress and no notes"),
  ];
  for (const option of options) command.addOption(option.helpGroup(commonHeading));
  return withOptionRules(command, {
    "--profile": "always",
    "--endpoint": "always",
    "--ca": "always",
    "--patience": "always",
    "--json": "always",
    "--quiet": "always",
    ...rules,
  });
}

/** For nodes whose certificates come from an authority that is not known everywhere. */
export function caOption(): Option {
  return new Option("--ca <file>", "the certificate of the authority that the nodes' certificates come from");
}

/** The options of commands that can wait until their effect is complete. */
export interface WaitOptions {
  readonly wait?: boolean;
  /** Seconds. */
  readonly waitLimit: number;
}

/** `until` says what `--wait` waits for. */
export function withWait(command: Command, until: string): Command {
  const limit = new Option("--wait-limit <seconds>", "like --wait, but exit with 6 if it takes longer")
    .argParser(integerParser(1, 31_536_000))
    .default(3600)
    .implies({ wait: true });
  command.option("--wait", until).addOption(limit);
  return withOptionRules(command, { "--wait": "always", "--wait-limit": "always" });
}

/** The option of commands that read local folders. */
export const copyLinksOption = ["-L, --copy-links", "follow links that lead out of their folder, too", false] as const;

/** A whole number from `from` to `to`, or an error that says so. */
export function integerParser(from: number, to = Number.MAX_SAFE_INTEGER): (text: string) => number {
  return (text) => {
    const number = /^\d+$/.test(text) ? Number(text) : Number.NaN;
    if (number >= from && number <= to) return number;
    const range = to === Number.MAX_SAFE_INTEGER ? `from ${from}` : `from ${from} to ${to}`;
    throw new InvalidArgumentError(`It must be a whole number ${range}.`);
  };
}

/** The option of commands that read files. */
export const versionOption = [
  "--former <version>",
  "as the file was: a version that deposito history lists",
  integerParser(1),
] as const;

/** A folder as the API has it: `photos` is `photos/`, and `/` all files. */
export function toFolderPrefix(text: string): string {
  return text === "/" || text === "" ? "" : text.replace(/\/?$/, "/");
}

/** A text that is sent in a header field. */
export function parseHeaderValue(text: string): string {
  if (/^[ -~]+$/.test(text)) return text;
  throw new InvalidArgumentError("It must have printable ASCII characters only.");
}

/** An entity tag. A shell takes its quotes away, so it may come without them. */
export function parseEntityTag(text: string): string {
  return /^(\*|(W\/)?".*)$/.test(text) ? parseHeaderValue(text) : `"${parseHeaderValue(text)}"`;
}

/** A number of bytes, with its unit or without. */
export function parseByteSize(text: string): number {
  const size = parseSize(text);
  if (size === undefined) throw new InvalidArgumentError("Write it as 4096, 64KiB or 1GiB.");
  return size;
}

/** `0-99`, `100-`: the first and the last byte that are wanted, as curl has them. */
export function parseByteRange(text: string): ByteRange {
  const [, start, last] = /^(\d+)-(\d*)$/.exec(text) ?? [];
  const range = { start: Number(start), end: last ? Number(last) + 1 : undefined };
  const { end = Number.MAX_SAFE_INTEGER } = range;
  if (range.start < end && end <= Number.MAX_SAFE_INTEGER) return range;
  throw new InvalidArgumentError("Write it as 0-99 or 100-.");
}
