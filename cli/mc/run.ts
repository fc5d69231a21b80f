/**
 * The image's `mc`: those commands of MinIO's client that init jobs and health checks use, with its syntax, its exit
 * codes and the output that scripts read. Every other command and flag is refused by name.
 */

import { join } from "node:path";
import type { ParseArgsOptionsConfig } from "node:util";
import { DepositoError } from "../../node/base/errors.ts";
import { describeError } from "../errors/describe-error.ts";
import { sanitize } from "../output/terminal-text.ts";
import { homeFolder } from "../profile/app-folders.ts";
import { type Arguments, type Flag, splitArguments } from "./arguments.ts";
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

/**
 * Other flags and operands are refused if they are empty, as a variable that is not set makes them. To the server, an
 * empty user is the caller, with all its rights. An alias without keys is anonymous, and a missing key is generated.
 */
const mayBeEmpty = [
  "[ACCESS_KEY]",
  "[SECRET_KEY]",
  "access-key",
  "secret-key",
  "name",
  "description",
  "region",
  "prefix",
  "suffix",
  "config-dir",
];

/** An empty operand that does no harm: it fails by itself in a list, only reads, or takes a user's policies away. */
const mayBeEmptyIn: Readonly<Record<string, string>> = {
  mb: "ALIAS/BUCKET...",
  ls: "ALIAS[/BUCKET[/PREFIX]]...",
  policy: "[IGNORED]...",
  "admin user svcacct ls": "USER",
  "admin policy set": "POLICY",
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
  [/^watch\b/, "use deposito watch"],
  [/^admin config\b/, "set the server's variables, or for notify_webhook use deposito webhook add"],
  [/^ping\b/, "use mc ready"],
  [/^anonymous\b/, "use mc anonymous set download, or deposito publish"],
  [/^admin accesskey\b/, "use mc admin user svcacct"],
];

/** Sets the exit code to 1 after any failure. */
export async function runMc(args: readonly string[]): Promise<void> {
  // The command's own flags are not known yet. Its words precede them, and what follows one may be a secret.
  const global = splitArguments(args, globalFlags);
  const firstUnknown = global.flags.find(({ name }) => name === undefined);
  const words = global.words.slice(0, firstUnknown?.wordsBefore).map((word) => shortWords.get(word) ?? word);
  let output = outputOf(global);
  // As with MinIO's mc, lost output is a failure. The command still finishes its work.
  process.stdout.on("error", () => (process.exitCode = 1));
  try {
    const commands = Object.entries(words[0] === "ready" ? readyCommands : await allCommands());
    const found = commands.find(([name]) => name.split(" ").every((word, index) => word === words[index]));
    const given = splitArguments(args, { ...globalFlags, ...found?.[1].flags });
    output = outputOf(given);
    if (given.flags.some(({ name, value }) => name === "help" && value === undefined) || args.length === 0)
      return write(
        process.stdout,
        (found === undefined ? commands : [found]).map((entry) => usageOf(...entry)),
      );
    if (found === undefined) {
      const names = commands.map(([name]) => name);
      throw unknownCommand(words, names, firstUnknown);
    }
    await found[1].run({ ...output, ...parseCall(given, ...found) });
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
    ...(await import("./quota.ts")).quotaCommands,
    ...(await import("./events.ts")).eventCommands,
    ...readyCommands,
    ...(await import("./admin.ts")).adminCommands,
    ...(await import("./prometheus.ts")).prometheusCommands,
    ...(await import("./groups.ts")).groupCommands,
    ...(await import("./service-accounts.ts")).serviceAccountCommands,
  };
}

function parseCall(given: Arguments, name: string, command: McCommand): Omit<Call, "print" | "warn" | "fail"> {
  const options = { ...globalFlags, ...command.flags };
  const usage = `usage: ${usageOf(name, command)}`;
  for (const flag of given.flags) {
    // In a command that takes a secret, an unknown flag may be that secret.
    if (flag.name === undefined && /secret.key/i.test(usage))
      throw new McError(
        `argument ${flag.position} is not a flag of mc ${name}: put -- before an operand that starts with -; ${usage}`,
      );
    if (flag.name === undefined) throw refusal(`${name} ${flag.text}`, usage);
    const needsValue = options[flag.name]?.type === "string";
    if (needsValue !== (flag.value !== undefined))
      throw new McError(`${flag.text} ${needsValue ? "needs a" : "takes no"} value`);
    if (flag.value === "" && !mayBeEmpty.includes(flag.name)) throw new McError(`the value of ${flag.text} is empty`);
  }
  const operands = given.words.slice(name.split(" ").length);
  const expected = command.usage.split(" ");
  const hasTooMany = operands.length > expected.length && !command.usage.endsWith("...");
  if (hasTooMany || operands.length < expected.filter((word) => !word.startsWith("[")).length) throw new McError(usage);
  const isAllowed = (word = "") => mayBeEmpty.includes(word) || mayBeEmptyIn[name] === word;
  const empty = operands.findIndex((operand, at) => operand === "" && !isAllowed(expected[at] ?? expected.at(-1)));
  if (empty !== -1) throw new McError(`operand ${empty + 1} is empty; ${usage}`);
  const valueOf = (flag: string) => given.flags.findLast((each) => each.name === flag)?.value;
  const configDir = valueOf("config-dir") || process.env["MC_CONFIG_DIR"] || join(homeFolder(), ".mc");
  return { operands, configDir, valueOf, isSet: (flag) => isOn(given, flag) };
}

/** A global flag can also be set by a variable, such as `MC_INSECURE=true`. */
function isOn({ flags }: Arguments, flag: string): boolean {
  const variable = flag in globalFlags ? process.env[`MC_${flag.toUpperCase()}`] : undefined;
  return flags.some(({ name }) => name === flag) || /^(?:1|t|true)$/i.test(variable ?? "");
}

function usageOf(name: string, { usage, flags = {} }: McCommand): string {
  const shown = Object.entries(flags).map(([flag, { type }]) => `[--${flag}${type === "string" ? " VALUE" : ""}]`);
  return ["mc", name, ...shown, usage].join(" ");
}

/** Names the words up to the first unknown one. Those after it may be secrets. */
function unknownCommand(words: readonly string[], names: readonly string[], flag: Flag | undefined): McError {
  const beginnings = words.map((_, index) => words.slice(0, index + 1).join(" "));
  const unknown = beginnings.find((beginning) => !names.some((name) => name.startsWith(`${beginning} `)));
  if (unknown !== undefined) return refusal(unknown);
  if (flag !== undefined) return refusal([...words, flag.text].join(" "));
  return new McError(`${["mc", ...words].join(" ")} needs a subcommand: mc --help lists them`);
}

function refusal(what: string, otherwise = "mc --help lists what it does"): McError {
  const [, advice = otherwise] = alternatives.find(([pattern]) => pattern.test(what)) ?? [];
  return new McError(`deposito's mc does not support \`mc ${what}\`: ${advice}`);
}

function outputOf(given: Arguments): Pick<Call, "print" | "warn" | "fail"> {
  const isJson = isOn(given, "json");
  return {
    print(lines, fields) {
      if (!isJson) write(process.stdout, lines);
      else if (fields !== undefined) write(process.stdout, JSON.stringify({ status: "success", ...fields }));
    },
    warn: (message) => write(process.stderr, `mc: ${message}`),
    fail(error, summary) {
      process.exitCode = 1;
      const isExpected = error instanceof McError || error instanceof DepositoError;
      const message = isExpected ? error.message : describeError(error).join(" ");
      const code = error instanceof McError ? error.code : undefined;
      const cause = { message, error: { Code: code, Message: code && message } };
      const fields = { message: summary ?? message, cause, type: summary === undefined ? "fatal" : "error" };
      if (isJson) write(process.stdout, JSON.stringify({ status: "error", error: fields }));
      else write(process.stderr, `mc: <ERROR> ${summary === undefined ? "" : `${summary} `}${message}`);
    },
  };
}

function write(stream: NodeJS.WriteStream, lines: string | readonly string[]): void {
  stream.write(`${sanitize(lines, stream)}\n`);
}
