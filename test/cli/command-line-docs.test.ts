import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import type { Command } from "commander";
import { commonHeading } from "../../cli/options/common-options.ts";
import { createProgram } from "../../cli/program.ts";
import { exitCodes } from "../../node/process/exit-codes.ts";

const page = new URL("../../docs/command-line.md", import.meta.url);

/** The table of common options, read from `ls`. */
function commonOptions(program: Command): string {
  const { options = [] } = program.commands.find((command) => command.name() === "ls") ?? {};
  const common = options.filter(({ helpGroupHeading }) => helpGroupHeading === commonHeading);
  const rows = common.map(({ flags, description }) => `| \`${flags}\` | ${description} |`);
  return `### Common options\n\nEvery file command and cluster command accepts these options:\n\n| Option | Meaning |\n| --- | --- |\n${rows.join("\n")}`;
}

/** The page's generated section: tables of the commands, the common options and the exit codes. */
function reference(program: Command): string {
  const codes = Object.values(exitCodes).map(({ code, meaning }) => `| ${code} | ${meaning} |`);
  const exitCodeTable = `### Exit codes\n\n| Code | Meaning |\n| --- | --- |\n${codes.join("\n")}`;
  const rows = rowsOf(program, "").join("\n");
  const commands = `### Commands\n\n| Command | Purpose |\n| --- | --- |\n${rows}`;
  return [commands, commonOptions(program), exitCodeTable].join("\n\n");
}

function rowsOf(parent: Command, path: string): string[] {
  return parent
    .createHelp()
    .visibleCommands(parent)
    .filter((command) => command.name() !== "help")
    .flatMap((command) => {
      const name = `${path}${command.name()}`;
      if (command.commands.length > 0) return rowsOf(command, `${name} `);
      const operands = command.registeredArguments.map((argument) =>
        argument.required ? `<${argument.name()}>` : `[${argument.name()}]`,
      );
      return [`| \`${[name, ...operands].join(" ")}\` | ${command.summary() || command.description()} |`];
    });
}

test("docs/command-line.md lists every command, common option and exit code as the program describes them", async () => {
  const text = readFileSync(page, "utf8");
  const [introduction = "", written = ""] = text.split(/(?<=^## Reference\n\n.*\n\n)/m);
  const expected = `${reference(await createProgram())}\n`;
  if (process.env["UPDATE_DOCS"] === "1") writeFileSync(page, introduction + expected);
  else assert.equal(written, expected, "run with UPDATE_DOCS=1 to regenerate the reference");
});
