import assert from "node:assert/strict";
import { test } from "node:test";
import { Command, Option } from "commander";
import { commandBreaks } from "./commands.ts";
import { libraryBreaks } from "./library.ts";
import { type ApiDocument, apiBreaks, type Schema } from "./openapi.ts";

test("Interfaces: a schema breaks if it takes less or promises less, and not if it grows", () => {
  const documentWith = (File: Schema): ApiDocument => {
    const message = { content: { "application/json": { schema: { $ref: "#/components/schemas/File" } } } };
    return {
      paths: { "/a": { put: { requestBody: message, responses: { 200: message } } } },
      components: { schemas: { File } },
    };
  };
  const old = documentWith({
    properties: { lost: {}, size: { type: "integer", maximum: 9 }, state: { enum: ["a", "b"] } },
    required: ["size"],
  });
  const now = documentWith({
    properties: {
      added: {},
      size: { anyOf: [{ type: "integer", maximum: 8 }, { type: "null" }] },
      state: { enum: ["a", "c"] },
    },
    required: ["state"],
  });
  assert.deepEqual([...apiBreaks(old, { paths: {} })], ["PUT /a is gone"]);
  assert.deepEqual(
    [...apiBreaks(old, now)],
    [
      "PUT /a body.lost is gone",
      "PUT /a body.size has maximum 8, was 9",
      'PUT /a body.state has lost the value "b"',
      "PUT /a body.state is now required",
      "PUT /a 200.lost is gone",
      "PUT /a 200.size may now be null",
      'PUT /a 200.state has lost the value "b"',
      "PUT /a 200.size may now be missing",
    ],
  );
});

test("Interfaces: a command breaks if an old command line is refused, and not if it grows", () => {
  const [old, now] = [new Command("d"), new Command("d")];
  old
    .command("rm [names...]")
    .alias("remove")
    .option("-f, --force")
    .addOption(new Option("--as <x>").choices(["a", "b"]));
  now
    .command("rm <name> [more]")
    .option("--force")
    .option("--added")
    .requiredOption("--why <x>")
    .addOption(new Option("--as <x>").choices(["a", "c"]));
  assert.deepEqual(
    [...commandBreaks(old, now)],
    [
      "d rm <names> takes only one value",
      "d rm <name> is now required",
      "d rm -f is gone",
      "d rm --as no longer takes b",
      "d rm --why is now required",
      "d remove is gone",
    ],
  );
});

test("Interfaces: the library breaks if it takes less or returns less, and not if it grows", () => {
  const members = [
    ["lost(): void", "added(): void"],
    ["narrowed(a: string | number): void", "narrowed(a: string): void"],
    ["longer(): void", "longer(a: string): void"],
    ["option(a?: { b?: 1; c?: 1 }): void", "option(a?: { b?: 1 }): void"],
    ["needed(a: { b?: 1 }): void", "needed(a: { b?: 1; c: 1 }): void"],
    ["result(): Promise<{ a: 1; b?: 1 }[]>", "result(): Promise<{ a?: 1 }[]>"],
    ["frozen(): string[]", "frozen(): readonly string[]"],
    ["grown(a: { b: 1 }): { c: 'x' }", "grown(a: { b?: 1; d?: 1 }, e?: 1): { c: 'x' | 'y'; f: 1 }"],
  ];
  const library = (side: number, types: string) => ({
    "index.d.ts": `export declare class Client {\n#private;\n${members.map((pair) => pair[side]).join("\n")}}\n${types}`,
  });
  const old = library(0, "export type Lost = 1;\nexport type Kept = { a?: 1 };");
  assert.deepEqual(libraryBreaks(old, library(1, "export type Kept = { b?: 1 };")).toSorted(), [
    "exports.Client().frozen() may be of another type",
    "exports.Client().longer takes less",
    "exports.Client().lost is gone",
    "exports.Client().narrowed argument.0 takes less",
    "exports.Client().needed argument.0 takes less",
    "exports.Client().option argument.0.c is gone",
    "exports.Client().result()[][].a may be of another type",
    "exports.Client().result()[][].b is gone",
    "type Kept.a is gone",
    "type Lost is gone",
  ]);
});
