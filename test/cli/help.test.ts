import assert from "node:assert/strict";
import { test } from "node:test";
import { createProgram } from "../../cli/program.ts";
import { exitCodes } from "../../node/process/exit-codes.ts";
import { runCommand } from "../support/run-deposito.ts";

const run = (line: string) => runCommand(line.split(" "), { DEPOSITO_PROFILES: "none" });
const commandsIn = (help: string) => Array.from(help.matchAll(/^ {2}([a-z-]+) /gm), ([, name]) => name);

test("Help: --help fits 24 lines of 80 columns with the prompt, and names the everyday commands and the rest", async () => {
  const { code, stdout } = await run("--help");
  const lines = stdout.split("\n");
  assert.equal(code, 0);
  assert.ok(lines.length <= 24 && lines.every((line) => line.length <= 80), stdout);
  const everyday = ["server", "login", "put", "get", "ls", "rm", "sync", "replicas", "status"];
  assert.deepEqual(commandsIn(stdout).slice(0, everyday.length), everyday);
  assert.match(stdout, /deposito help all +list all commands and the exit codes/);
  assert.deepEqual(await run("help"), { code: 0, stdout, stderr: "" });
  assert.deepEqual(await run("help nothing"), { code: 2, stdout: "", stderr: stdout });
});

test("Help: help all lists every exit code, and every command that the shell completes", async () => {
  const { code, stdout } = await run("help all");
  assert.equal(code, 0);
  for (const each of Object.values(exitCodes)) assert.ok(stdout.includes(`${each.code}`.padEnd(5) + each.meaning));
  assert.ok(commandsIn(stdout).includes("salvage"));
  for (const line of ["complete-words -- ", "complete-words -- help "])
    assert.deepEqual((await run(line)).stdout.trim().split("\n"), commandsIn(stdout), line);
});

test("Help: a command that --help leaves out has its own help, and is suggested for a typing error", async () => {
  const help = await run("remote --help");
  assert.match(help.stdout, /^Usage: deposito remote [^]*\n {2}promote /);
  assert.deepEqual(await run("help remote"), help);
  assert.match((await run("remoet")).stderr, /Did you mean remote\?/);
});

test("Command line: each client command is declared without the others, and has the same help then", async () => {
  const helps = async (first?: string) =>
    new Map((await createProgram(first)).commands.map((command) => [command.name(), command.helpInformation()]));
  const [all, ofNodes] = [await helps(), await helps("server")];
  for (const [name, help] of all) {
    // The completion needs the declarations of all commands.
    if (ofNodes.has(name) || name === "complete-words") continue;
    const alone = await helps(name);
    assert.equal(alone.get(name), help);
    assert.equal(alone.has("ls"), name === "ls", name);
  }
});
