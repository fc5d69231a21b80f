/**
 * Builds the `deposito` command-line program. The node commands (`server`, `serve`, `check-config`, `backup`, `restore`) are
 * declared here; all others come from `client-commands.ts`.
 */

import { Command, InvalidArgumentError } from "commander";
import { acceptUnsafeDiskOption, type LendFlags, type ServerFlags } from "../node/server/flags.ts";
import type { CheckOptions, ServeOptions } from "../node/server/server.ts";
import { addHelpCommand, everydayGroup, helpConfiguration } from "./help.ts";
import { exitWithError } from "./node/exit-with-error.ts";
import type { HealthcheckOptions } from "./node/healthcheck.ts";
import { addImportCommand } from "./node/import-command.ts";
import { declareLendCommand } from "./node/lend-command.ts";
import { addRecoveryCommands, runWithOutput, secretsOption } from "./node/recovery-commands.ts";
import { declareServerCommand } from "./node/server-command.ts";
import { jsonOption } from "./options/common-options.ts";
import { refuseEmptyArguments } from "./options/empty-arguments.ts";
import { withOptionRules } from "./options/option-rules.ts";

/** The commands that run on a node's machine and need none of the client's code. */
const nodeCommands = [
  "mc",
  "server",
  "lend",
  "healthcheck",
  "serve",
  "check-config",
  "backup",
  "restore",
  "take-over",
  "salvage",
  "export",
];

/**
 * Creates the program for a command line whose first argument is `first`. Node code and client code are loaded on
 * demand, so a node starts without the client's packages, and `deposito ls` without LevelDB.
 */
export async function createProgram(first?: string): Promise<Command> {
  const program = new Command("deposito")
    .description("A replicated, S3-compatible file store.")
    .configureHelp(helpConfiguration)
    .showHelpAfterError("hint: add --help for usage; put -- before names that start with -")
    .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
  program.commandsGroup(everydayGroup);
  declareServerCommand(program.command("server")).action((directories: readonly string[], flags: ServerFlags) =>
    runOrExit(async () => (await import("./node/commands.ts")).server(directories, flags)),
  );
  if (first === undefined || !nodeCommands.includes(first)) {
    const { addClientCommands } = await import("./client-commands.ts");
    await addClientCommands(program, first);
  }
  addNodeCommands(program);
  addHelpCommand(program);
  // Only the image calls it, as `mc`. It has MinIO's syntax and exit codes, so it parses its own arguments.
  program
    .command("mc [words...]", { hidden: true })
    .helpOption(false)
    .allowUnknownOption()
    .action(async (words: readonly string[]) => (await import("./mc/run.ts")).runMc(words));
  return refuseEmptyArguments(program);
}

function addNodeCommands(program: Command): void {
  program.commandsGroup("Node:");
  declareLendCommand(program.command("lend")).action((directory: string, flags: LendFlags) =>
    runOrExit(async () => (await import("./node/commands.ts")).lend(directory, flags)),
  );
  withOptionRules(
    program
      .command("healthcheck [dir]")
      .summary("check that the server on this machine is ready")
      .description(
        "Exits with 0 if the server on dir is ready, and otherwise prints the reason and exits with 1, within 5 seconds. " +
          "Without dir, checks every server that this user runs on this machine or in this container (Linux only).",
      )
      .option(
        "--wait-until-stoppable <seconds>",
        "instead, wait until the cluster can do without this server, or waiting cannot help; exit with 1 after this time",
        parseSeconds,
      ),
    { "--wait-until-stoppable": "always" },
  ).action((directory: string | undefined, options: HealthcheckOptions) =>
    runOrExit(async () => (await import("./node/healthcheck.ts")).runHealthcheck(directory, options)),
  );
  withOptionRules(
    program
      .command("serve")
      .description("run one node in the foreground")
      .requiredOption("--config <file>", "the cluster's configuration file")
      .requiredOption("--node <id>", "the id of the node to run")
      .option(...secretsOption)
      .option(...acceptUnsafeDiskOption)
      .option(
        "--separate",
        "keep this cluster, although it stands in a member's place or a restored one has replaced it",
      ),
    {
      "--config": "always",
      "--node": "always",
      "--secrets": "always",
      "--accept-unsafe-disk": "always",
      "--separate": "always",
    },
  ).action((options: ServeOptions) => runOrExit(async () => (await import("./node/commands.ts")).serve(options)));
  withOptionRules(
    program
      .command("check-config <file>")
      .summary("validate a configuration file and show the resulting settings")
      .description(
        "Validates a configuration file as a node would, without starting anything. If the file is invalid, lists every error and exits with 1. " +
          "Otherwise shows the settings that the nodes would use.",
      )
      .option("--node <id>", "show the settings of this node only")
      .option(...secretsOption)
      .option(...jsonOption),
    { "--node": "always", "--secrets": "always", "--json": "always" },
  ).action((config: string, options: Omit<CheckOptions, "config"> & { readonly json?: boolean }) =>
    runWithOutput(options, async (output) =>
      (await import("./node/commands.ts")).check({ ...options, config }, output),
    ),
  );
  addRecoveryCommands(program);
  addImportCommand(program);
}

function parseSeconds(text: string): number {
  if (/^\d{1,6}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("Give a whole number of seconds, such as 300.");
}

async function runOrExit(action: () => Promise<void>): Promise<void> {
  try {
    await action();
  } catch (error) {
    exitWithError(error);
  }
}
