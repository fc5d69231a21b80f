/** The console and `--help` use one word for each thing. */

import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { Command } from "commander";
import { createProgram } from "../cli/program.ts";

/** Each word to use, with the words that it replaces in English and Portuguese. S3's field "access key" stays. */
const retired = {
  bucket: /top-level folder|pastas? de primeiro nível/i,
  "root user": /root key|chave raiz/i,
  key: /access keys|restricted key|service account|chaves de acesso|contas? de serviço/i,
  "earlier version": /\b(old|former|noncurrent) (S3 )?version|vers(ão|ões) antiga/i,
  "trash period": /restorable period|undo history/i,
  cluster: /\b(the|this|new|whole) store\b/i,
  rights: /\b(a|own) permission|full.access|permissão/i,
  program: /S3 client|clientes? S3/i,
};

function faultsIn(place: string, text: string): string[] {
  return Object.entries(retired).flatMap(([word, pattern]) => {
    const found = pattern.exec(text.replace(/\s+/g, " "));
    return found === null ? [] : [`${place}: write "${word}" instead of "${found[0]}"`];
  });
}

test("Words: no help text has a retired word", async () => {
  const faultsBelow = (command: Command): string[] => [
    ...faultsIn(`${command.name()} --help`, command.helpInformation()),
    ...command.commands.flatMap(faultsBelow),
  ];
  assert.deepEqual(faultsBelow(await createProgram()), []);
});

test("Words: no text in console/text has a retired word", () => {
  const folder = join(import.meta.dirname, "../console/text");
  const files = globSync("**/*.ts", { cwd: folder });
  assert.ok(files.length > 0);
  const faults = files.flatMap((file) => faultsIn(file, readFileSync(join(folder, file), "utf8")));
  assert.deepEqual(faults, []);
});
