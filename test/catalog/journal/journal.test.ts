import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import * as fc from "fast-check";
import { type CommandId, type LogIndex, logIndex } from "../../../node/base/ids.ts";
import type { Command, FileCommand } from "../../../node/catalog/commands/command-types.ts";
import { readBatchResponse } from "../../../node/catalog/journal/batch-responses.ts";
import { CommandIndex } from "../../../node/catalog/journal/command-index.ts";
import {
  fetchIndexOfCommand,
  findCommandByPrefix,
  indexOfCommand,
  newestCommand,
} from "../../../node/catalog/journal/recent-commands.ts";
import { commandRing } from "../../../node/catalog/journal/ring.ts";
import { readStoredResponse } from "../../../node/catalog/journal/stored-responses.ts";
import { currentLevel } from "../../../node/catalog/model/level.ts";
import { commandWindowEntries } from "../../../node/catalog/model/limits.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { Entry } from "../../../node/raft/types.ts";
import { RequestIdempotency } from "../../../node/service/request/idempotency.ts";
import { grantTo } from "../../support/grants.ts";
import { ann, atLevel3, deposit, n1, n2, onlyOne, remove, TestCatalog } from "../support/fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";

const file = { clientId: ann, name: parseFileName("a") };
const raise: Command = { type: "raise-level", level: currentLevel };
const storingRemoval = remove({ storesResponse: true });
const ringEntries = commandRing.slots * commandRing.blockEntries;
const newId = () => randomUUID() as CommandId;

/** A batch whose stored response is too long for the journal. */
function longBatch(firstBlob: number): Command {
  const commands = [0, 1, 2].map((at) => deposit("x", firstBlob + at, [n1], { name: `${firstBlob + at}`.padEnd(500) }));
  return { type: "batch", commands: commands as FileCommand[], storesResponse: true };
}

function decide(catalog: TestCatalog, command: Command, id = newId()): { id: CommandId; index: LogIndex } {
  return { id, index: onlyOne(catalog.applyEntries([catalog.entry(command, id)]).results).index };
}

/** Advances the applied index as if no-ops had been applied. */
function skip(catalog: TestCatalog, entries: number): void {
  const { applied } = catalog.meta;
  catalog.meta = { ...catalog.meta, applied: { ...applied, index: logIndex(applied.index + entries) } };
}

function rowsIn(catalog: TestCatalog, table: number): number {
  return catalog.range({ from: Buffer.of(table), before: Buffer.of(table + 1) }).length;
}

test("Journal: a command and its stored response are kept for a whole window, at any position in a block", () => {
  for (const position of [0, 15, 16, 63]) {
    const catalog = new TestCatalog();
    skip(catalog, 64 + position - catalog.next);
    const { id, index } = decide(catalog, storingRemoval);
    skip(catalog, commandWindowEntries - 100);
    while (catalog.next <= index + commandWindowEntries) decide(catalog, storingRemoval);
    assert.equal(indexOfCommand(catalog, id), index);
    assert.equal(readStoredResponse(catalog, index, file)?.type, "refused");
    for (let more = 0; more < 64; more++) decide(catalog, storingRemoval);
    assert.deepEqual([indexOfCommand(catalog, id), readStoredResponse(catalog, index, file)], [undefined, undefined]);
    checkCatalog(catalog);
  }
});

test("Journal: a long response gets its own row, which is deleted when its command is forgotten", () => {
  const catalog = new TestCatalog();
  const { index } = decide(catalog, longBatch(1));
  assert.deepEqual([rowsIn(catalog, 0x58), rowsIn(catalog, 0x5a)], [1, 0]);
  assert.equal(readBatchResponse(catalog, index)?.size, 3);
  skip(catalog, ringEntries);
  decide(catalog, remove());
  assert.equal(rowsIn(catalog, 0x58), 0);
});

test("Journal: forgetting a command does not delete a newer long response that has reused its key", () => {
  const catalog = new TestCatalog();
  decide(catalog, longBatch(1));
  skip(catalog, commandWindowEntries - 1);
  const { index } = decide(catalog, longBatch(10));
  skip(catalog, 64);
  decide(catalog, remove());
  assert.equal(readBatchResponse(catalog, index)?.size, 3);
});

test("Journal: rows and results do not depend on batching, even if ids recur while their blocks are overwritten", async () => {
  const ids = Array.from({ length: 60 }, newId);
  const step = fc.record({ id: fc.constantFrom(...ids), command: fc.constantFrom(storingRemoval, remove()) });
  const lap = fc.array(step, { minLength: 70, maxLength: 140 });
  await fc.assert(
    fc.property(lap, lap, fc.nat(69), fc.integer({ min: 2, max: 140 }), (first, second, raisedAt, batchSize) => {
      const run = (size: number) => {
        const catalog = atLevel3();
        const decided: LogIndex[] = [];
        const raising = first.toSpliced(raisedAt, 0, {
          id: ids[0]?.replace(/^.{8}/, "0".repeat(8)) as CommandId,
          command: raise,
        });
        for (const steps of [raising, second]) {
          const entries = steps.map(({ id, command }, at): Entry => {
            return { ...catalog.entry(command, id), index: logIndex(catalog.next + at) };
          });
          for (let at = 0; at < entries.length; at += size)
            decided.push(...catalog.applyEntries(entries.slice(at, at + size)).results.map(({ index }) => index));
          skip(catalog, ringEntries - 30 - steps.length);
        }
        return { decided, digest: catalog.meta.digest };
      };
      assert.deepEqual(run(batchSize), run(1));
    }),
    { numRuns: 15 },
  );
});

test("Journal: the index finds the same commands as a full scan, also after a rebuild", () => {
  const catalog = new TestCatalog();
  // Few distinct prefixes make the chains long and give a search by 12 bytes several matches.
  const prefixes = Array.from({ length: 5 }, () => newId().slice(0, -8));
  const ids = Array.from({ length: 200 }, (_, at) => `${prefixes[at % 5]}${newId().slice(-8)}` as CommandId);
  for (const [at, id] of ids.entries()) {
    if (at === 150) skip(catalog, ringEntries - 100);
    decide(catalog, remove(), id);
  }
  const rebuilt = new CommandIndex();
  for (const { key, value } of catalog.rows.values()) rebuilt.onWrite(key, value);
  const withoutIndex = { get: (key: Uint8Array) => catalog.get(key) };
  for (const id of ids.filter((_, at) => at % 7 === 0))
    for (const prefixBytes of [12, 16]) {
      const found = findCommandByPrefix(withoutIndex, id, prefixBytes);
      assert.deepEqual([catalog.commands.find(id, prefixBytes), rebuilt.find(id, prefixBytes)], [found, found]);
    }
  const known = ids.filter((id) => indexOfCommand(catalog, id) !== undefined);
  assert.deepEqual(known, ids.slice(125), "the first two blocks were replaced");
});

test("Journal: a row that ends in the middle of a record is reported as damaged", () => {
  assert.throws(() => new CommandIndex().onWrite(commandRing.keyOf(0), Buffer.alloc(24)), { code: "catalog-damaged" });
});

test("Journal: at levels 3 and 4, the newest command is found, and commands can be looked up in another node's rows", async () => {
  for (const catalog of [atLevel3(), new TestCatalog()]) {
    skip(catalog, ringEntries - 70);
    const all = Array.from({ length: 100 }, () => decide(catalog, remove()));
    const reader = { get: (key: Uint8Array) => catalog.get(key), range: async (range: never) => catalog.range(range) };
    assert.deepEqual(await newestCommand(reader), all.at(-1));
    const fetch = (id: CommandId) =>
      fetchIndexOfCommand({ id, from: logIndex(ringEntries - 70), through: catalog.next }, async (key) =>
        catalog.get(key),
      );
    for (const { id, index } of all) assert.equal(await fetch(id), index);
    assert.equal(await fetch(newId()), undefined);
  }
});

test("Migration: commands and Idempotency-Keys from before level 4 are still recognized and keep their responses", () => {
  const catalog = atLevel3();
  const request = () =>
    new RequestIdempotency({
      grant: grantTo({ clientId: ann }),
      ...file,
      operation: "deposit",
      key: "k",
      fingerprint: "",
    });
  const first = request();
  assert.equal(first.storedResponse(catalog), undefined);
  const entry = catalog.entry(deposit("x", 1, [n1, n2], { storesResponse: true }), first.next());
  const { outcome } = onlyOne(catalog.applyEntries([entry]).results);
  const batch = decide(catalog, longBatch(10));
  catalog.apply(remove());
  assert.deepEqual([rowsIn(catalog, 0x52), rowsIn(catalog, 0x5a)], [0, 0], "a released node could not read these");

  skip(catalog, commandWindowEntries - 10);
  const { results } = catalog.applyEntries([catalog.entry(raise), { ...entry, index: logIndex(catalog.next + 1) }]);
  assert.equal(results.length, 1, "the duplicate after the level raise is skipped");
  assert.deepEqual(catalog.applyEntries([{ ...entry, index: catalog.next }]).results, []);
  assert.equal(catalog.file(), undefined);
  assert.deepEqual(request().storedResponse(catalog), outcome);
  assert.equal(indexOfCommand(catalog, batch.id), batch.index);
  assert.equal(readBatchResponse(catalog, batch.index)?.size, 3);
  assert.equal(rowsIn(catalog, 0x50), 0);
  checkCatalog(catalog);

  skip(catalog, 80);
  decide(catalog, remove());
  assert.equal(rowsIn(catalog, 0x58), 0, "level 3's stored responses are deleted with their commands");
});
