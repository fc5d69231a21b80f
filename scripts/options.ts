import { type ParseArgsConfig, parseArgs } from "node:util";

/**
 * The options and other arguments of a script, as `parseArgs` has them. `--help` is answered with the usage, and what the script does not know
 * is refused with it; both end the process.
 */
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

/** An option's whole number; undefined if it was left out. */
export function integerOption(
  usage: string,
  option: string,
  text: string | undefined,
  { from, to = Number.MAX_SAFE_INTEGER }: { readonly from: number; readonly to?: number },
): number | undefined {
  if (text === undefined) return undefined;
  const number = Number(text);
  if (text.trim() !== "" && Number.isInteger(number) && number >= from && number <= to) return number;
  const range = to === Number.MAX_SAFE_INTEGER ? `from ${from} on` : `from ${from} to ${to}`;
  return exitWithUsage(usage, `--${option} must be a whole number ${range}, not ${text}.`);
}

/** Ends the process: what was typed cannot be done. */
export function exitWithUsage(usage: string, reason: string): never {
  process.stderr.write(`${reason}\n\n${usage}`);
  process.exit(1);
}
