/** Runs the `deposito` command line: in the test's own process, or in a child process. */

import assert from "node:assert/strict";
import { type ChildProcessWithoutNullStreams, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { devNull } from "node:os";
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import type { TestContext } from "node:test";
import type { Credentials } from "../../cli/local/cluster-api.ts";
import { hangTimeoutMs } from "./cluster-options.ts";
import { bundled } from "./node-bundle.ts";

/** The result of a command. */
export interface CommandResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Where a command runs. */
export interface CommandOptions {
  readonly folder?: string;
  /** Its standard input, which is empty if left out. */
  readonly input?: string;
  /** For `runCommand`: whether standard output claims to be a terminal, without colours. */
  readonly isTerminal?: boolean;
}

/** The environment for commands that call these nodes as this client, in English and without a profile. */
export function environmentOf(endpoints: readonly string[], { clientId, secret }: Credentials): Record<string, string> {
  return {
    DEPOSITO_ENDPOINTS: endpoints.join(","),
    DEPOSITO_CLIENT_ID: clientId,
    DEPOSITO_CLIENT_SECRET: secret,
    DEPOSITO_PROFILES: "none",
    LC_ALL: "C",
  };
}

/**
 * Runs one client command in this process, at a tenth of the cost of `runDeposito`. The command borrows the process's
 * environment, working directory, standard streams and exit code, so only one can run at a time. Use `runDeposito`
 * for the node commands, for `--ca`, which changes what the whole process trusts, and for what only a process shows.
 */
export async function runCommand(
  args: readonly string[],
  environment: Readonly<Record<string, string>>,
  { folder = process.cwd(), input = "", isTerminal = false }: CommandOptions = {},
): Promise<CommandResult> {
  const { createProgram } = await import("../../cli/program.ts");
  const program = await createProgram(args[0]);
  assert.ok(!(process.stdout instanceof PassThrough), "another command is running in this process");
  // Commands look at the descriptor of a stream to learn whether it is a regular file.
  const fd = openSync(devNull, "r");
  const pipe = () => Object.assign(new PassThrough(), { fd });
  const streams = {
    stdin: pipe().end(input),
    stdout: Object.assign(pipe(), { isTTY: isTerminal, getColorDepth: () => 1 }),
    stderr: pipe(),
  };
  const [stdout, stderr] = [text(streams.stdout), text(streams.stderr)];
  const exit = (code: number) => {
    process.exitCode = code;
    throw exited;
  };
  const restore = borrowProcess({ ...streams, exit }, environment, folder);
  try {
    await program.parseAsync(args, { from: "user" }).catch((error: unknown) => {
      if (error !== exited) throw error;
    });
    streams.stdout.end();
    streams.stderr.end();
    return { code: Number(process.exitCode ?? 0), stdout: await stdout, stderr: await stderr };
  } finally {
    restore();
    closeSync(fd);
  }
}

/** Unwinds a command that calls `process.exit`, as the parser does after the help or a usage error. */
const exited = new Error("the command has exited");

/** Replaces properties of `process`, its variables and its folder. Returns a function that puts all of it back. */
function borrowProcess(properties: object, environment: Readonly<Record<string, string>>, folder: string): () => void {
  const before = { folder: process.cwd(), environment: { ...process.env }, exitCode: process.exitCode };
  const descriptors = Object.entries(Object.getOwnPropertyDescriptors(process)).filter(([name]) => name in properties);
  process.chdir(folder);
  Object.defineProperties(process, Object.getOwnPropertyDescriptors(properties));
  Object.assign(process.env, environment);
  process.exitCode = undefined;
  return () => {
    process.exitCode = before.exitCode;
    for (const name of Object.keys(environment)) delete process.env[name];
    Object.assign(process.env, before.environment);
    Object.defineProperties(process, Object.fromEntries(descriptors));
    process.chdir(before.folder);
  };
}

/** Runs one `deposito` command to completion in a child process. Rejects if it hangs or is killed by a signal. */
export function runDeposito(
  args: readonly string[],
  environment: Readonly<Record<string, string>>,
  options?: CommandOptions,
): Promise<CommandResult> {
  return runProgram(process.execPath, [bundled("main"), ...args], environment, options);
}

/** Runs a line of bash in which `deposito` is the command, for pipes and redirections. Any stage's failure counts. */
export function runShell(
  line: string,
  environment: Readonly<Record<string, string>>,
  options?: CommandOptions,
): Promise<CommandResult> {
  const script = `node=$0 main=$1; deposito() { "$node" "$main" "$@"; }; ${line}`;
  return runProgram("bash", ["-o", "pipefail", "-c", script, process.execPath, bundled("main")], environment, options);
}

/**
 * Starts a command in a child process, for a test that sends it signals, and kills it after the test. If a signal kills
 * it, its code is -1.
 */
export function startDeposito(
  t: TestContext,
  args: readonly string[],
  environment: Readonly<Record<string, string>>,
  folder?: string,
): { readonly child: ChildProcessWithoutNullStreams; readonly ended: Promise<CommandResult> } {
  const options = { env: { ...process.env, ...environment }, cwd: folder };
  const child = spawn(process.execPath, [bundled("main"), ...args], options);
  t.after(() => child.kill("SIGKILL"));
  const all = Promise.all([once(child, "exit"), text(child.stdout), text(child.stderr)]);
  return { child, ended: all.then(([[code], stdout, stderr]) => ({ code: code ?? -1, stdout, stderr })) };
}

function runProgram(
  program: string,
  args: readonly string[],
  environment: Readonly<Record<string, string>>,
  { folder, input = "" }: CommandOptions = {},
): Promise<CommandResult> {
  return new Promise((resolve, reject) => {
    const options = { env: { ...process.env, ...environment }, cwd: folder, timeout: hangTimeoutMs };
    const child = execFile(program, args, options, (error, stdout, stderr) => {
      const code = error === null ? 0 : error.code;
      if (typeof code === "number") resolve({ code, stdout, stderr });
      else reject(error ?? new Error("the command did not exit normally"));
    });
    child.stdin?.on("error", () => undefined); // a command may exit without reading its input
    child.stdin?.end(input);
  });
}
