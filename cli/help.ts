/**
 * The help of `deposito` itself. `deposito --help` shows the everyday commands, and fits a terminal of 24 lines and 80
 * columns. `deposito help all` shows every command. The short help does not use Commander's `hidden` flag, because
 * completion and the suggestion for a mistyped command would then skip the other commands too.
 */

import { styleText } from "node:util";
import { type Command, Help, type HelpConfiguration } from "commander";
import { exitCodes } from "../node/process/exit-codes.ts";

/** The heading of the commands that `deposito --help` shows. */
export const everydayGroup = "Everyday commands:";

const fullHelp: HelpConfiguration = { styleTitle: (title) => styleText("bold", title) };

/**
 * Prints the short overview for the program itself. Subcommands inherit this configuration, and get Commander's usual
 * format.
 */
export const helpConfiguration: HelpConfiguration = {
  ...fullHelp,
  formatHelp: (command, help) =>
    command.parent === null ? overview(command, help) : Help.prototype.formatHelp.call(help, command, help),
};

function overview(program: Command, help: Help): string {
  const everyday = program.commands.filter((command) => command.helpGroup() === everydayGroup);
  return `${help.styleTitle("Usage:")} deposito <command> [options]

${program.description()}

${help.styleTitle(everydayGroup)}
${everyday.map((command) => `  ${command.name().padEnd(10)}${help.subcommandDescription(command)}`).join("\n")}

Other commands manage folders, links, users, keys, nodes and backups.

${help.styleTitle("More:")}
  deposito help all      list all commands and the exit codes
  deposito help COMMAND  show a command's arguments and options
  deposito --version     show the version
  deposito               open an interactive menu, in a terminal
`;
}

/** Replaces Commander's `help` command with one that also takes `all`. */
export function addHelpCommand(program: Command): void {
  program
    .command("help [command]")
    .helpGroup("Help:")
    .description('show the help of a command, or with "all" every command and the exit codes')
    .allowExcessArguments()
    .action((name: string | undefined) => {
      if (name === "all") program.configureHelp(fullHelp).addHelpText("after", exitCodesText()).help();
      const named = program.commands.find((command) => [command.name(), ...command.aliases()].includes(name ?? ""));
      (named ?? program).help({ error: name !== undefined && named === undefined });
    });
}

function exitCodesText(): string {
  const lines = Object.values(exitCodes).map(({ code, meaning }) => `  ${String(code).padEnd(5)}${meaning}`);
  return `\nExit codes:\n${lines.join("\n")}`;
}
