import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { hasCode } from "../../../node/base/errors.ts";
import type { CommandId } from "../../../node/base/ids.ts";
import type { Command, FileCommand } from "../../../node/catalog/commands/command-types.ts";
import { decodeProposal, encodeProposal } from "../../../node/catalog/commands/proposal-codec.ts";
import { readBatchResponse } from "../../../node/catalog/journal/batch-responses.ts";
import { maxNameBytes, noncurrentName, parseFileName } from "../../../node/catalog/model/names.ts";
import {
  ann,
  bob,
  deposit,
  edit,
  founding,
  id,
  ifMatch,
  n1,
  n2,
  nodes,
  noPreconditions,
  remove,
  TestCatalog,
} from "../support/fixture.ts";
import { anyFileCommands } from "../support/random-commands.ts";

const batch = (commands: readonly Command[]): Command => ({
  type: "batch",
  commands: commands as readonly FileCommand[],
});

test("Batch: commands are decided independently and in order, and all use the entry's index as their version", () => {
  const catalog = new TestCatalog();
  catalog.apply(deposit("old", 1, [n1, n2], { name: "there" }));
  const index = catalog.next;
  const outcome = catalog.apply(
    batch([
      deposit("new", 2, [n1], { name: "new" }),
      deposit("other", 3, [n1], { name: "there", preconditions: { ...noPreconditions, ifNoneMatch: { type: "any" } } }),
      remove({ name: "missing" }),
      edit({ name: "renamed-not", newName: parseFileName("x") }),
    ]),
  );
  assert.ok(outcome.type === "batch");
  assert.deepEqual(
    outcome.results.map(({ name, outcome: { type } }) => [name, type]),
    [
      ["new", "deposited"],
      ["there", "refused"],
      ["missing", "refused"],
      ["renamed-not", "refused"],
    ],
  );
  assert.equal(catalog.file("new")?.version, index);
  assert.equal(catalog.file("there")?.blob.blobId, id(1));
});

test("Batch: the result equals that of the same commands applied one by one, except for versions", async () => {
  await fc.assert(
    fc.property(anyFileCommands, (steps) => {
      const [batched, oneByOne] = [1, 2].map(() => new TestCatalog(founding(nodes(5)), [ann, bob]));
      assert.ok(batched && oneByOne);
      for (const commands of steps) {
        batched.apply(batch(commands));
        for (const command of commands) oneByOne.apply(command);
      }
      assert.deepEqual(stateOf(batched), stateOf(oneByOne));
    }),
  );
});

test("Batch: a file cannot change twice in one batch, because one version would identify two states", () => {
  const propose = (commands: readonly Command[]) => {
    const proposal = { id: id<CommandId>(1), basis: new TestCatalog().next, command: batch(commands) };
    return decodeProposal(encodeProposal(proposal));
  };
  const isRefused = (error: unknown) => hasCode(error, "invalid-request");
  assert.throws(() => propose([remove({ name: "a" }), remove({ name: "a" })]), isRefused);
  assert.throws(() => propose([edit({ name: "a", newName: parseFileName("b") }), remove({ name: "b" })]), isRefused);
  assert.throws(() => propose([]), isRefused);
  assert.equal(propose([remove({ name: "a" }), remove({ name: "b" })]).command.type, "batch");
});

test("Batch: the stored response has the result of each file, except for refused commands", () => {
  const catalog = new TestCatalog();
  catalog.apply(deposit("a", 1, [n1], { name: "a" }));
  const index = catalog.next;
  const commands = [
    remove({ name: "a" }),
    deposit("b", 2, [n1], { name: "b" }),
    remove({ name: "c" }),
    edit({ name: "d", preconditions: ifMatch('"x"') }),
  ];
  catalog.apply({ type: "batch", commands: commands as readonly FileCommand[], storesResponse: true });
  assert.deepEqual(
    [...(readBatchResponse(catalog, index) ?? [])],
    [
      ["a", "done"],
      ["b", "created"],
    ],
  );
  assert.equal(readBatchResponse(catalog, catalog.next), undefined);
});

/** Files, replicas, tasks and totals, without versions. */
function stateOf(catalog: TestCatalog): unknown {
  const { files, bytes, wanted, present, missing } = catalog.meta.totals;
  const records = [ann, bob].flatMap((client) => ["a", "b", "b/c"].map((name) => catalog.file(name, client)));
  return {
    files,
    bytes,
    wanted,
    present,
    missing,
    records: records.map((record) => ({
      ...record,
      version: 0,
      origin: undefined,
      movedFrom: record?.movedFrom?.name,
    })),
  };
}

test("Batch: the stored response is readable after deleting a noncurrent version of a maximum-length name", () => {
  const catalog = new TestCatalog();
  const name = parseFileName("n".repeat(maxNameBytes));
  catalog.apply({ type: "set-rules", clientId: ann, folder: "", restorableMs: 7 });
  const { record } = catalog.deposited(deposit("one", 1, [n1], { name }));
  catalog.deposited(deposit("two", 2, [n1], { name }));
  const removal = { ...(remove() as FileCommand), name: noncurrentName(name, record.version) };
  const index = catalog.next;
  catalog.apply({ type: "batch", commands: [removal], storesResponse: true });
  assert.deepEqual([...(readBatchResponse(catalog, index) ?? [])], [[removal.name, "done"]]);
});
