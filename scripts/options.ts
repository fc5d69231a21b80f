/** Command-line parsing for the scripts and benchmarks: `--help`, integer options and usage errors. */

import { type ParseArgsConfig, parseArgs } from "node:util";

/** Parses the script's arguments with `parseArgs`. On `--help` or an unknown option, prints the usage and exits. */
export function readOptions<const Config extends ParseArgsConfig>(
  usage: string,
  config: Config,
): ReturnType<typeof parseArgs<Config>> {
  const args = process.argv.slice(2);
  if (args.includes("--help") || args.includes("-h")) {
    process.stdout.write(usage);
    process.exit(0);
  }
  try {
    return parseArgs(config);
  } catch (error) {
    return exitWithUsage(usage, (error as Error).message);
  }
}

/**
 * Parses an integer option; undefined if it was omitted. Exits with the usage if the value is invalid or out of range.
 */
export function integerOption(
  usage: string,
  option: string,
  text: string | undefined,
  { from, to = Number.MAX_SAFE_INTEGER }: { readonly from: number; readonly to?: number },
): number | undefined {
  if (text === undefined) return undefined;
  const number = Number(text);
  if (text.trim() !== "" && Number.isInteger(number) && number >= from && number <= to) return number;
  const range = to === Number.MAX_SAFE_INTEGER ? `of at least ${from}` : `from ${from} to ${to}`;
  return exitWithUsage(usage, `--${option} must be an integer ${range}, not ${text}.`);
}

/** Prints the reason and the usage, and exits with 1. */
export function exitWithUsage(usage: string, reason: string): never {
  process.stderr.write(`${reason}\n\n${usage}`);
  process.exit(1);
}
