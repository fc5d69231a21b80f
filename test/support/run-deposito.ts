/** Runs the `deposito` command line in a child process. */

import { execFile } from "node:child_process";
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

/** Runs one `deposito` command to completion. Rejects if it hangs or is killed by a signal. */
export function runDeposito(
  args: readonly string[],
  environment: Readonly<Record<string, string>>,
  { folder, input = "" }: CommandOptions = {},
): Promise<CommandResult> {
  return new Promise((resolve, reject) => {
    const options = { env: { ...process.env, ...environment }, cwd: folder, timeout: hangTimeoutMs };
    const child = execFile(process.execPath, [bundled("main"), ...args], options, (error, stdout, stderr) => {
      const code = error === null ? 0 : error.code;
      if (typeof code === "number") resolve({ code, stdout, stderr });
      else reject(error ?? new Error("the command did not exit normally"));
    });
    child.stdin?.on("error", () => undefined); // a command may exit without reading its input
    child.stdin?.end(input);
  });
}
