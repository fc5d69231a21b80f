import assert from "node:assert/strict";
import { test } from "node:test";
import type { Command } from "commander";
import { createProgram } from "../../../cli/program.ts";

const reasonsToLackJson = {
  completion: "prints a script for the shell",
  "complete-words": "prints words for the shell",
  dev: "is for a person at a terminal; a script starts deposito server --json",
  healthcheck: "answers with its exit code, and must load little",
  help: "prints text for a person",
  mc: "parses its own flags, among them MinIO's --json",
  serve: "prints only its log, which is JSON",
};

function lackingJson(command: Command, words: readonly string[] = []): readonly string[] {
  if (command.commands.length > 0)
    return command.commands.flatMap((each) => lackingJson(each, [...words, each.name()]));
  return command.options.some(({ long }) => long === "--json") ? [] : [words.join(" ")];
}

test("Command line: every command has --json, or a reason to lack it", async () => {
  assert.deepEqual(new Set(lackingJson(await createProgram())), new Set(Object.keys(reasonsToLackJson)));
});
