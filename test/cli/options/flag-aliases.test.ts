import assert from "node:assert/strict";
import { test } from "node:test";
import { Command } from "commander";
import { withCommonOptions } from "../../../cli/options/common-options.ts";
import { createProgram } from "../../../cli/program.ts";
import { startCliUser } from "../support/cli-user.ts";

const oldFlags = /--former|--patience/;

test("Flag aliases: --file-version and --former read the same version", async () => {
  const { client, run } = await startCliUser();
  await client.rules.set({ folder: "", keepVersionsDays: 7 });
  const version = String((await client.put("a", "one")).version);
  await client.put("a", "two");
  for (const args of [
    ["cat", "a", "--file-version", version],
    ["cat", "a", "--former", version],
    ["cat", "a", "--former", version, "--file-version", version],
    ["get", "a", "-o", "-", `--file-version=${version}`],
    ["get", "a", "-o", "-", `--former=${version}`],
  ]) {
    const { code, stdout } = await run(args);
    assert.deepEqual([code, stdout], [0, "one"], args.join(" "));
  }
});

test("Flag aliases: --retry-timeout and --patience set the same option", () => {
  const retryTimeoutOf = (...args: string[]): unknown =>
    withCommonOptions(new Command())
      .action(() => undefined)
      .parse(args, { from: "user" })
      .getOptionValue("retryTimeout");
  for (const flag of ["--retry-timeout", "--patience"])
    for (const seconds of [0, 30]) assert.equal(retryTimeoutOf(flag, String(seconds)), seconds, flag);
  assert.equal(retryTimeoutOf(), undefined);
});

test("Flag aliases: both spellings obey the same rules, and different values are a usage error", async () => {
  const { run } = await startCliUser();
  const errors = {
    "cat a b --file-version 1": /^error: --file-version is only for one file/,
    "cat a b --former 1": /^error: --file-version is only for one file/,
    "cat a --former 0": /It must be a whole number from 1/,
    "cat a --former 1 --file-version 2": /^error: --file-version and its alias --former have different values/,
    "ls --retry-timeout 0 --patience 1": /^error: --retry-timeout and its alias --patience have different values/,
  };
  for (const [line, message] of Object.entries(errors)) {
    const { code, stderr } = await run(line.split(" "));
    assert.equal(code, 2, line);
    assert.match(stderr, message, line);
  }
});

test("Flag aliases: help, suggestions and completion show only the new spellings", async () => {
  const helpBelow = (command: Command): string => command.helpInformation() + command.commands.map(helpBelow).join("");
  const { run } = await startCliUser();
  const completions = (await run(["complete-words", "--", "cat", "--"])).stdout;
  for (const text of [helpBelow(await createProgram()), completions]) {
    assert.match(text, /--file-version/);
    assert.match(text, /--retry-timeout/);
    assert.doesNotMatch(text, oldFlags);
  }
  assert.doesNotMatch((await run(["cat", "a", "--forme"])).stderr, oldFlags);
});
