/** A child process that runs `deposito` commands one at a time, with fake time and through a faulty connection. */

import { readFileSync } from "node:fs";
import { createProgram } from "../../../cli/program.ts";
import { DepositoClient, DepositoProblem, NodesUnreachable } from "../../../client/index.ts";
import { FakeTime } from "./fake-time.ts";
import { type Fault, openFaultyConnection } from "./faulty-connection.ts";

export interface Job {
  /** The command's arguments. `parts FILE` is not a command: it runs the library's resumable upload. */
  readonly args: readonly string[];
  /** The port that the connection leads to. */
  readonly port: number;
  readonly clientId: string;
  readonly secret: string;
  readonly fault?: Fault;
}

export interface JobResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

const time = new FakeTime();
let [stdout, stderr] = ["", ""];
process.stdout.setMaxListeners(0).write = (text) => ((stdout += String(text)), true);
process.stderr.setMaxListeners(0).write = (text) => ((stderr += String(text)), true);

async function run({ args, port, clientId, secret, fault }: Job): Promise<JobResult> {
  const { url, close } = await openFaultyConnection(port, time, fault);
  [stdout, stderr, process.exitCode] = ["", "", 0];
  const [first, name = ""] = args;
  if (first === "parts") {
    const client = new DepositoClient({ endpoints: [url], clientId, secret });
    await client.put(name, new Blob([readFileSync(name)]), { inParts: true }).catch((error: Error) => {
      stderr = error.message;
      const isUnavailable =
        error instanceof NodesUnreachable || (error instanceof DepositoProblem && error.status === 502);
      process.exitCode = isUnavailable ? 6 : 1;
    });
  } else {
    const credentials = { DEPOSITO_CLIENT_ID: clientId, DEPOSITO_CLIENT_SECRET: secret };
    Object.assign(process.env, { DEPOSITO_ENDPOINTS: url, ...credentials });
    await (await createProgram(first)).parseAsync([...args], { from: "user" });
  }
  close();
  return { code: Number(process.exitCode), stdout, stderr };
}

process.on("message", (job: Job) => void run(job).then((result) => process.send?.(result)));
