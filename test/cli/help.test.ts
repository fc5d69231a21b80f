import assert from "node:assert/strict";
import { test } from "node:test";
import { createProgram } from "../../cli/program.ts";

test("Help: the everyday commands come first, and fit on a terminal of 24 lines", async () => {
  const screen = (await createProgram()).helpInformation().split("\n").slice(0, 24);
  const commands = screen.flatMap((line) => /^ {2}([a-z]+) /.exec(line)?.[1] ?? []);
  const everyday = ["server", "login", "put", "get", "ls", "rm", "sync", "replicas", "status"];
  assert.deepEqual(commands.slice(0, everyday.length), everyday);
});
