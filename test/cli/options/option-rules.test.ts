import assert from "node:assert/strict";
import { test } from "node:test";
import { Command, CommanderError } from "commander";
import { withWait } from "../../../cli/options/common-options.ts";
import { findRuleErrors, oneFile, withOptionRules } from "../../../cli/options/option-rules.ts";
import { createProgram } from "../../../cli/program.ts";

/** Returns `ran`, or the exit code and the message of the refusal. */
function outcomeOf(line: string): string {
  let outcome = "did not run";
  const program = new Command().exitOverride().configureOutput({ writeErr: () => undefined });
  const command = program
    .command("try <name...>")
    .option("-a, --all")
    .option("--none")
    .option("--limit <count>", "with a default", "5")
    .option("--version <number>");
  withOptionRules(command, { "--all": { conflicts: ["--none"] }, "--none": "always" });
  withOptionRules(command, { "--limit": { needs: ["--all"] }, "--version": { only: oneFile } });
  command.action(() => void (outcome = "ran"));
  try {
    program.parse(["try", ...line.split(" ")], { from: "user" });
  } catch (error) {
    assert.ok(error instanceof CommanderError && outcome === "did not run");
    return `${error.exitCode} ${error.message}`;
  }
  return outcome;
}

test("Option rules: a command line that breaks a rule exits with 2 before the command runs", () => {
  assert.equal(outcomeOf("x -a --none"), "2 error: --all cannot be used with --none");
  assert.equal(outcomeOf("x --limit 5"), "2 error: --limit needs --all");
  for (const names of ["x/", ".", "x y"])
    assert.equal(outcomeOf(`${names} --version 1`), "2 error: --version is only for one file");
});

test("Option rules: a default value breaks no rule, and option values are not arguments", () => {
  for (const line of ["x/ y", "x --none", "--version 1 --limit 2 -a x"]) assert.equal(outcomeOf(line), "ran", line);
});

test("Option rules: an option without a rule and a misspelled rule are found", () => {
  const command = new Command().option("--one").option("--two");
  assert.deepEqual(findRuleErrors(command), ["--one has no rule", "--two has no rule"]);
  withOptionRules(command, { "--one": { needs: ["--too"] } });
  assert.deepEqual(findRuleErrors(command), ["--two has no rule", "--too is not an option"]);
});

test("Option rules: --wait-limit waits without --wait, and its default does not", () => {
  const optionsOf = (...args: string[]) => withWait(new Command(), "").parse(args, { from: "user" }).opts();
  assert.deepEqual(optionsOf("--wait-limit", "5"), { wait: true, waitLimit: 5 });
  assert.deepEqual(optionsOf(), { waitLimit: 3600 });
});

test("Option rules: every option of every command has a rule", async () => {
  const faultsBelow = (command: Command): readonly string[] =>
    [...findRuleErrors(command), ...command.commands.flatMap(faultsBelow)].map((fault) => `${command.name()} ${fault}`);
  assert.deepEqual(faultsBelow(await createProgram()), []);
});
