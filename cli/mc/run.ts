/**
 * The image's `mc`: those commands of MinIO's client that init jobs and health checks use, with its syntax, its exit
 * codes and the output that scripts read. Every other command and flag is refused by name.
 */

import { join } from "node:path";
import { type ParseArgsOptionsConfig, parseArgs } from "node:util";
import { DepositoError } from "../../node/base/errors.ts";
import { describeError } from "../errors/describe-error.ts";
import { sanitize } from "../output/terminal-text.ts";
import { homeFolder } from "../profile/app-folders.ts";
import { type Call, type McCommand, type McCommands, McError } from "./command.ts";
import { readyCommands } from "./ready.ts";

/** There is no progress bar, colour or pager to turn off. */
const globalFlags: ParseArgsOptionsConfig = {
  "config-dir": { type: "string", short: "C" },
  json: { type: "boolean" },
  insecure: { type: "boolean" },
  quiet: { type: "boolean", short: "q" },
  "no-color": { type: "boolean" },
  "disable-pager": { type: "boolean" },
  help: { type: "boolean", short: "h" },
};

const shortWords = new Map([
  ["list", "ls"],
  ["remove", "rm"],
]);

const alternatives: readonly (readonly [refused: RegExp, advice: string])[] = [
  [/^(?:cp|put|pipe|get|cat)\b/, "use deposito put, get, cat or cp"],
  [/^mirror\b/, "use deposito sync"],
  [/^(?:rm|mv|du|share)\b/, "use the deposito command of that name"],
  [/^rb\b/, "use deposito rb"],
  [/^(?:ilm|retention)\b/, "use deposito rule"],
  [/^quota\b/, "use deposito client set --quota"],
  [/^ping\b/, "use mc ready"],
  [/^anonymous\b/, "use mc anonymous set download, or deposito publish"],
  [/^admin accesskey\b/, "use mc admin user svcacct"],
  [/group/, "there are no groups, so attach the policy to each user"],
];

/** Sets the exit code to 1 after any failure. */
export async function runMc(args: readonly string[]): Promise<void> {
  // The command's own flags are not known yet. They follow its words, so they cannot be mistaken for them.
  const { values, positionals } = parseArgs({ args, options: globalFlags, strict: false });
  const output = outputOf(isOn(values, "json"));
  // A reader such as `grep -q` may stop early.
  process.stdout.on("error", () => process.exit(1));
  try {
    const words = positionals.map((word) => shortWords.get(word) ?? word);
    const commands = Object.entries(words[0] === "ready" ? readyCommands : await allCommands());
    const found = commands.find(([name]) => name.split(" ").every((word, index) => word === words[index]));
    if (values["help"] === true || args.length === 0)
      return write(
        process.stdout,
        (found === undefined ? commands : [found]).map((entry) => usageOf(...entry)),
      );
    if (found === undefined)
      throw refusal(
        unknownCommand(
          words,
          commands.map(([name]) => name),
        ) ?? `${args[0]}`,
      );
    await found[1].run({ ...output, ...parseCall(args, ...found) });
  } catch (error) {
    output.fail(error);
  }
}

async function allCommands(): Promise<McCommands> {
  return {
    ...(await import("./alias-commands.ts")).aliasCommands,
    ...(await import("./buckets.ts")).bucketCommands,
    ...(await import("./ls.ts")).lsCommands,
    ...(await import("./anonymous.ts")).anonymousCommands,
    ...readyCommands,
    ...(await import("./admin.ts")).adminCommands,
    ...(await import("./service-accounts.ts")).serviceAccountCommands,
  };
}

function parseCall(args: readonly string[], name: string, command: McCommand): Omit<Call, "print" | "fail"> {
  const options = { ...globalFlags, ...command.flags };
  const { values, positionals, tokens } = parseArgs({ args, options, strict: false, tokens: true });
  const usage = `usage: ${usageOf(name, command)}`;
  for (const token of tokens) {
    if (token.kind !== "option") continue;
    if (!Object.hasOwn(options, token.name)) throw refusal(`${name} ${token.rawName}`, usage);
    const needsValue = options[token.name]?.type === "string";
    if (needsValue !== (token.value !== undefined))
      throw new McError(`${token.rawName} ${needsValue ? "needs a" : "takes no"} value`);
  }
  const operands = positionals.slice(name.split(" ").length);
  const expected = command.usage.split(" ");
  const hasTooMany = operands.length > expected.length && !command.usage.endsWith("...");
  if (hasTooMany || operands.length < expected.filter((word) => !word.startsWith("[")).length) throw new McError(usage);
  const valueOf = (flag: string) => values[flag]?.toString();
  const configDir = valueOf("config-dir") || process.env["MC_CONFIG_DIR"] || join(homeFolder(), ".mc");
  return { operands, configDir, valueOf, isSet: (flag) => isOn(values, flag) };
}

/** A global flag can also be set by a variable, such as `MC_INSECURE=true`. */
function isOn(values: Readonly<Record<string, unknown>>, flag: string): boolean {
  const variable = flag in globalFlags ? process.env[`MC_${flag.toUpperCase()}`] : undefined;
  return values[flag] === true || /^(?:1|t|true)$/i.test(variable ?? "");
}

function usageOf(name: string, { usage, flags = {} }: McCommand): string {
  const shown = Object.entries(flags).map(([flag, { type }]) => `[--${flag}${type === "string" ? " VALUE" : ""}]`);
  return ["mc", name, ...shown, usage].join(" ");
}

/** Returns the words up to the first unknown one. Those after it may be secrets. */
function unknownCommand(words: readonly string[], names: readonly string[]): string | undefined {
  const beginnings = words.map((_, index) => words.slice(0, index + 1).join(" "));
  const unknown = beginnings.find((beginning) => !names.some((name) => name.startsWith(`${beginning} `)));
  if (unknown === undefined && words.length > 0)
    throw new McError(`mc ${words.join(" ")} needs a subcommand: mc --help lists them`);
  return unknown;
}

function refusal(what: string, otherwise = "mc --help lists what it does"): McError {
  const [, advice = otherwise] = alternatives.find(([pattern]) => pattern.test(what)) ?? [];
  return new McError(`deposito's mc does not support \`mc ${what}\`: ${advice}`);
}

function outputOf(isJson: boolean): Pick<Call, "print" | "fail"> {
  return {
    print(lines, fields) {
      if (!isJson) write(process.stdout, lines);
      else if (fields !== undefined) write(process.stdout, JSON.stringify({ status: "success", ...fields }));
    },
    fail(error) {
      process.exitCode = 1;
      const isExpected = error instanceof McError || error instanceof DepositoError;
      const message = isExpected ? error.message : describeError(error).join(" ");
      const cause = { message, error: { Code: error instanceof McError ? error.code : undefined } };
      if (isJson) write(process.stdout, JSON.stringify({ status: "error", error: { message, cause, type: "fatal" } }));
      else write(process.stderr, `mc: <ERROR> ${message}`);
    },
  };
}

function write(stream: NodeJS.WriteStream, lines: string | readonly string[]): void {
  stream.write(`${sanitize(lines, stream)}\n`);
}
