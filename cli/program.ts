import { styleText } from "node:util";
import { Command } from "commander";
import type { CheckOptions } from "./node/check-config.ts";
import type { BackupOptions, NodeSelection, RestoreOptions } from "./node/commands.ts";
import { exitWithError } from "./node/exit-with-error.ts";
import { withOptionRules } from "./options/option-rules.ts";

/** Those that a node's machine runs; all others speak to nodes. */
const nodeCommands = ["serve", "check-config", "backup", "restore"];

/**
 * What the `deposito` command takes. Its two halves, the node's and the client's, are loaded only where they are needed: a node starts without
 * the client's packages, and `deposito ls` without LevelDB. `first` is the first argument.
 */
export async function createProgram(first?: string): Promise<Command> {
  const program = new Command("deposito")
    .description("A replicated file depository.")
    .configureHelp({ styleTitle: (title) => styleText("bold", title) })
    .showHelpAfterError("hint: add --help to see what there is; names that begin with - follow a --")
    .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
  if (first === undefined || !nodeCommands.includes(first)) {
    const { addClientCommands } = await import("./client-commands.ts");
    addClientCommands(program);
  }
  addNodeCommands(program);
  return program;
}

const secrets = ["--secrets <file>", "lines such as DEPOSITO_SECRET=…, for what the environment does not set"] as const;

const nodeSelectionRules = { "--config": "always", "--node": "always", "--secrets": "always" } as const;

function addNodeCommands(program: Command): void {
  program.commandsGroup("A node:");
  withOptionRules(
    program
      .command("serve")
      .description("run one node in the foreground")
      .requiredOption("--config <file>", "the cluster's configuration file")
      .requiredOption("--node <id>", "which of its nodes to run")
      .option(...secrets),
    nodeSelectionRules,
  ).action((options: NodeSelection) => runOrExit(async () => (await import("./node/commands.ts")).serve(options)));
  withOptionRules(
    program
      .command("check-config <file>")
      .summary("say all that is wrong with a configuration, or what the nodes would do")
      .description(
        "Reads a configuration as the node does, and starts nothing. Says all that is wrong with it at once, and ends with 1; or says what the " +
          "nodes would do with it.",
      )
      .option("--node <id>", "only what this node would do")
      .option(...secrets),
    { "--node": "always", "--secrets": "always" },
  ).action((config: string, options: Omit<CheckOptions, "config">) =>
    runOrExit(async () => (await import("./node/commands.ts")).check({ ...options, config })),
  );
  withOptionRules(
    program
      .command("backup")
      .description("save the metadata of the group, without the files' bytes, to a file")
      .requiredOption("--config <file>", "the cluster's configuration file")
      .requiredOption("--node <id>", "which of its nodes to ask")
      .option(...secrets)
      .requiredOption("--out <file>", "where the backup goes")
      .option("--offline", "read the directory of the node, which must be stopped, instead of asking it", false)
      .option("--ca <file>", "the certificate of the authority that the node's certificate comes from"),
    { ...nodeSelectionRules, "--out": "always", "--offline": "always", "--ca": { conflicts: ["--offline"] } },
  ).action((options: BackupOptions) => runOrExit(async () => (await import("./node/commands.ts")).backup(options)));
  withOptionRules(
    program
      .command("restore")
      .description("prepare the directory of one node for a new group that begins with a backup")
      .requiredOption("--config <file>", "the configuration of the new group")
      .requiredOption("--node <id>", "which of its nodes to prepare")
      .option(...secrets)
      .requiredOption("--from <file>", "the backup, the same for every node")
      .option("--replace", "give up the metadata that the directory holds; blobs are kept in any case", false),
    { ...nodeSelectionRules, "--from": "always", "--replace": "always" },
  ).action((options: RestoreOptions) => runOrExit(async () => (await import("./node/commands.ts")).restore(options)));
}

async function runOrExit(action: () => Promise<void>): Promise<void> {
  try {
    await action();
  } catch (error) {
    exitWithError(error);
  }
}
