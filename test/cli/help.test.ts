import assert from "node:assert/strict";
import { test } from "node:test";
import { createProgram } from "../../cli/program.ts";

test("Help: the everyday commands come first, and fit on a terminal of 24 lines", async () => {
  const screen = (await createProgram()).helpInformation().split("\n").slice(0, 24);
  const commands = screen.flatMap((line) => /^ {2}([a-z]+) /.exec(line)?.[1] ?? []);
  const everyday = ["server", "login", "put", "get", "ls", "rm", "sync", "replicas", "status"];
  assert.deepEqual(commands.slice(0, everyday.length), everyday);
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
