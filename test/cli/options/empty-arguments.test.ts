import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { type Argument, type Command, CommanderError, type Option } from "commander";
import { createProgram } from "../../../cli/program.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { startCliUser } from "../support/cli-user.ts";

function commandsBelow(
  command: Command,
  path: readonly string[] = [],
): readonly (readonly [Command, readonly string[]])[] {
  if (command.commands.length === 0) return [[command, path]];
  return command.commands.flatMap((each) => commandsBelow(each, [...path, each.name()]));
}

/** A value that the argument's or the option's own parser accepts. */
const validValue = (each: Argument | Option) => each.argChoices?.[0] ?? (each.name() === "count" ? "1" : "word");

/** Whether the command would run, given the other options that its rules ask for. It gets an action that does nothing. */
async function runs(path: readonly string[], args: readonly string[]): Promise<boolean> {
  const program = await createProgram(path[0]);
  let hasRun = false;
  const [command] = commandsBelow(program).find(([, words]) => words.join(" ") === path.join(" ")) ?? assert.fail();
  command
    .configureOutput({ writeErr: () => undefined })
    .exitOverride()
    .action(() => void (hasRun = true));
  await program.parseAsync([...path, ...args], { from: "user" }).catch((error: unknown) => {
    if (!(error instanceof CommanderError)) throw error;
    hasRun = /needs --|is only for/.test(error.message);
  });
  return hasRun;
}

test("Empty arguments: every command refuses them, except where they are harmless", async () => {
  const accepted = new Set<string>();
  const seenOptions = new Set<string>();
  for (const [command, path] of commandsBelow(await createProgram())) {
    const name = path.join(" ");
    const operands = command.registeredArguments.map(validValue);
    const mandatory = command.options.flatMap((each) => (each.mandatory ? [String(each.long), validValue(each)] : []));
    assert.ok(await runs(path, [...operands, ...mandatory]), name);
    for (const [at, argument] of command.registeredArguments.entries()) {
      const given = argument.variadic ? [...operands, ""] : operands.with(at, "");
      if (await runs(path, [...given, ...mandatory])) accepted.add(`${name} <${argument.name()}>`);
    }
    for (const { long = "", flags, required, description } of command.options) {
      // The options that commands share are tried once.
      if (!required || seenOptions.has(flags + description) || ["server", "lend"].includes(name)) continue;
      seenOptions.add(flags + description);
      if (await runs(path, [...operands, ...mandatory, long, ""])) accepted.add(long);
    }
  }
  assert.deepEqual([...accepted].toSorted(), [
    "--ca",
    "--data",
    "--description",
    "--import-skip",
    "--label",
    "--machine",
    "--name",
    "--out",
    "--output",
    "--prefix",
    "--profile",
    "--store-ca",
    "--zone",
    "backup <dir>",
    "cat <name>",
    "check <path>",
    "client add <label>",
    "complete-words <words>",
    "du <folder>",
    "get <name>",
    "healthcheck <dir>",
    "history <name>",
    "invite <dir>",
    "key add <label>",
    "ls <prefix>",
    "mc <words>",
    "profile recovery <name>",
    "profile remove <name>",
    "profile rotate <name>",
    "profile show <name>",
    "profile use <name>",
    "put <path>",
    "rm <name>",
    "stat <name>",
    "sync <from>",
    "sync <to>",
  ]);
  assert.ok(await runs(["server"], ["data", "--address", ""]));
});

test("Empty arguments: sync copies all files, but no command deletes them, and get does not select them", async (t) => {
  const { client, run } = await startCliUser();
  const folder = temporaryFolder(t);
  await client.put("docs/a", "text");
  for (const [code, ...args] of [
    [0, "sync", "", "./copy"],
    [2, "sync", "", "./copy", "--delete"],
    [2, "sync", "./copy/docs", "", "--delete"],
    [1, "rm", "-rf", ""],
    [1, "rm", "-rf", "--forever", ""],
    [1, "get", ""],
    [3, "put", ""],
  ] as const)
    assert.equal((await run(args, { folder })).code, code, args.join(" "));
  assert.deepEqual(readdirSync(folder, { recursive: true, encoding: "utf8" }).toSorted(), [
    "copy",
    "copy/docs",
    "copy/docs/a",
  ]);
  assert.deepEqual(await Array.fromAsync(client.list(), ({ name }) => name), ["docs/a"]);
});

test("Empty arguments: / selects all files instead", async (t) => {
  const { client, run } = await startCliUser();
  const folder = temporaryFolder(t);
  await client.put("docs/a", "text");
  const refused = await run(["rule", "set", "", "--after", "1s", "delete"]);
  assert.deepEqual([refused.code, await client.rules.list()], [2, []]);
  assert.match(refused.stderr, /^error: the argument <folder> is empty.*write \//);

  assert.equal((await run(["ls", "/", "--names"])).stdout, "docs/\n");
  assert.equal((await run(["du", "/"])).stdout, (await run(["du"])).stdout);
  mkdirSync(join(folder, "up"));
  writeFileSync(join(folder, "up/b"), "more");
  for (const line of ["get / --output got", "sync ./up / --all-files --replicas 1", "sync / ./down"])
    assert.equal((await run(line.split(" "), { folder })).code, 0, line);
  assert.deepEqual(
    ["got/docs/a", "down/docs/a", "down/b"].map((path) => readFileSync(join(folder, path), "utf8")),
    ["text", "text", "more"],
  );
  // `"$BUCKET/"` with a variable that is not set must not empty all buckets.
  for (const line of [
    "sync ./up / --delete",
    "sync / ./down --delete",
    "sync docs/ / --delete --dry-run",
    "sync ./up docs/ --all-files",
    "sync / / --dry-run",
  ])
    assert.equal((await run(line.split(" "), { folder })).code, 2, line);
});
