/** A child process that runs `deposito` commands one at a time, with fake time and through a faulty connection. */

import { readFileSync } from "node:fs";
import { DepositoClient, DepositoProblem, NodesUnreachable } from "../../../client/index.ts";
import { type CommandResult, environmentOf, runCommand } from "../../support/run-deposito.ts";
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

const time = new FakeTime();

async function run({ args, port, fault, ...credentials }: Job): Promise<CommandResult> {
  const { url, close } = await openFaultyConnection(port, time, fault);
  const [first, name = ""] = args;
  try {
    if (first !== "parts") return await runCommand(args, environmentOf([url], credentials));
    const client = new DepositoClient({ endpoints: [url], ...credentials });
    await client.put(name, new Blob([readFileSync(name)]), { resumable: true });
    return { code: 0, stdout: "", stderr: "" };
  } catch (error) {
    const isUnavailable =
      error instanceof NodesUnreachable || (error instanceof DepositoProblem && error.status === 502);
    return { code: isUnavailable ? 6 : 1, stdout: "", stderr: String(error) };
  } finally {
    close();
  }
}

process.on("message", (job: Job) => void run(job).then((result) => process.send?.(result)));
