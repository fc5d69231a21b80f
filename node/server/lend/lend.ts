/** `deposito lend DIR`: a server whose only user is the cluster that borrows its space as a remote. */

import type { LendFlags } from "../../../cli/node/lend-command.ts";
import { invariant } from "../../base/invariant.ts";
import { releaseMemoryWhenIdle } from "../../process/release-memory.ts";
import { systemEnvironment } from "../../startup/environment.ts";
import { runNodeProcess } from "../node-process.ts";
import type { OpenServer } from "../open-server.ts";
import { printLines, serverLogger } from "../output.ts";
import { type RunOptions, runServer } from "../run-server.ts";
import { loanLines, loanOf, readLoan } from "./loan.ts";
import { openLoan, readLendSettings } from "./open-loan.ts";
import { prepareLoan } from "./prepare-loan.ts";

/** Except with `--show`, runs until an exit signal arrives, and then exits the process. */
export async function lend(directory: string, flags: LendFlags): Promise<void> {
  if (flags.show === true) return printLines(loanLines(readLoan(directory), flags.json === true ? "json" : "text"));
  const settings = readLendSettings(directory, flags, process.env);
  const logger = serverLogger(settings);
  await runNodeProcess(logger, async (control) => {
    releaseMemoryWhenIdle(systemEnvironment.clock);
    await runLoan(await openLoan(settings, flags), {
      ...control,
      logger,
      print: printLines,
      environment: systemEnvironment,
    });
  });
}

/** Runs until `stop` aborts. Prints the operator's line when the ports have opened. */
export function runLoan(server: OpenServer, options: Omit<RunOptions, "prepare" | "onReady">): Promise<void> {
  const loan = loanOf(server.directory);
  invariant(loan !== undefined, () => `${server.directory.layout.root} was opened without a loan`);
  return runServer(server, {
    ...options,
    prepare: (service) => prepareLoan(service, loan),
    onReady: () => options.print(loanLines(loan, server.settings.output === "json" ? "json" : "text")),
  });
}
