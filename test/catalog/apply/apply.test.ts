import assert from "node:assert/strict";
import { test } from "node:test";
import { hasCode } from "../../../node/base/errors.ts";
import { type CommandId, logIndex, term } from "../../../node/base/ids.ts";
import { applyEntries, foundingWrites, isRecentCommand, readMeta } from "../../../node/catalog/apply/apply.ts";
import { encodeFields } from "../../../node/catalog/codec/fields.ts";
import type { Command, Match, Preconditions } from "../../../node/catalog/commands/command-types.ts";
import { commandWindowEntries } from "../../../node/catalog/model/limits.ts";
import { secretFingerprint } from "../../../node/catalog/model/secret-fingerprint.ts";
import type { Outcome } from "../../../node/catalog/model/types.ts";
import { keyText } from "../../../node/catalog/tables/keys.ts";
import { readMembers } from "../../../node/catalog/tables/read-rows.ts";
import { encodeConfiguration } from "../../../node/raft/configuration.ts";
import type { Entry } from "../../../node/raft/types.ts";
import {
  ann,
  count,
  deposit,
  edit,
  fence,
  founderEpoch,
  founding,
  holdersText,
  id,
  n1,
  n2,
  n3,
  noPreconditions,
  onlyOne,
  refusal,
  remove,
  report,
  reportMade,
  sha,
  TestCatalog,
} from "../support/fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";

const retried = id<CommandId>(42);
const createOnly: Preconditions = { ...noPreconditions, ifNoneMatch: { type: "any" } satisfies Match };

test("Founding: every seed node writes the same catalog, regardless of the order of the members", () => {
  const [straight, reversed] = [founding([n1, n2, n3], [n2]), founding([n1, n2, n3], [n2])];
  const { writes, meta } = foundingWrites(straight);
  assert.deepEqual(foundingWrites({ ...reversed, members: reversed.members.toReversed() }).writes, writes);
  assert.deepEqual(meta.applied, { index: 1, term: 1 });
  assert.deepEqual(meta.configuration, { voters: [n1, n3], outgoing: [], learners: [n2], learnersNext: [] });
});

test("Founding: a new catalog returns its meta row and members, and has a correct digest", () => {
  const catalog = new TestCatalog(founding([n1, n2, n3]), []);
  assert.deepEqual(readMeta(catalog), catalog.meta);
  const initialState = { state: "member", away: false, membershipEpoch: 1, collectionFence: 0 };
  assert.deepEqual(
    readMembers(catalog),
    founding([n1, n2, n3]).members.map((info) => ({ ...info, ...initialState })),
  );
  checkCatalog(catalog);
});

test("Meta: a catalog with a missing or truncated meta row is damaged", () => {
  const damaged = (error: unknown): boolean => hasCode(error, "catalog-damaged");
  assert.throws(() => readMeta({ get: () => undefined }), damaged);
  assert.throws(() => readMeta({ get: () => Buffer.of(0x90) }), damaged);
});

test("Meta: a catalog of a newer format is reported as newer, not as damaged, regardless of its other fields", () => {
  const newer = (error: unknown) => hasCode(error, "data-directory-foreign") && /newer deposito/.test(error.message);
  const { format } = new TestCatalog().meta;
  for (const more of [[], [1, 2]]) {
    const row = encodeFields(["what", "this", "build", "does", "not", "know", format + 1, ...more]);
    assert.throws(() => readMeta({ get: () => row }), newer);
  }
});

test("Apply: all writes are returned, once per key and including the meta row, and the view is not modified", () => {
  const catalog = new TestCatalog();
  const before = new Map(catalog.rows);
  const first = catalog.entry(deposit("x", 1, [n1, n2]));
  const second = { ...catalog.entry(deposit("y", 2, [n1, n2])), index: logIndex(first.index + 1) };
  const { writes, meta } = applyEntries(catalog, catalog.meta, [first, second]);
  assert.deepEqual(catalog.rows, before);
  assert.equal(new Set(writes.map(({ key }) => keyText(key))).size, writes.length);
  catalog.write(writes);
  assert.deepEqual(readMeta(catalog), meta);
  assert.equal(meta.applied.index, second.index);
});

test("Apply: an entry sees the effects of earlier entries in the same batch", () => {
  const catalog = new TestCatalog();
  const first = catalog.entry(deposit("x", 1, [n1], { preconditions: createOnly }));
  const second = {
    ...catalog.entry(deposit("y", 2, [n1], { preconditions: createOnly })),
    index: logIndex(first.index + 1),
  };
  const { results } = catalog.applyEntries([first, second]);
  assert.deepEqual(
    results.map(({ index, outcome }) => [index, outcome.type]),
    [
      [first.index, "deposited"],
      [second.index, "refused"],
    ],
  );
});

test("Apply: a no-op only advances the applied position", () => {
  const catalog = new TestCatalog();
  const { digest, totals } = catalog.meta;
  const noop: Entry = { index: catalog.next, term: term(3), kind: "noop", data: new Uint8Array() };
  const { writes, results } = catalog.applyEntries([noop]);
  assert.equal(writes.length, 1);
  assert.deepEqual(results, []);
  assert.deepEqual([catalog.meta.digest, catalog.meta.totals], [digest, totals]);
  assert.deepEqual(catalog.meta.applied, { index: noop.index, term: 3 });
});

test("Apply: a configuration entry becomes the catalog's configuration", () => {
  const catalog = new TestCatalog();
  const configuration = { voters: [n1, n2], outgoing: [n1, n2, n3], learners: [], learnersNext: [n3] };
  const data = encodeConfiguration(configuration);
  catalog.applyEntries([{ index: catalog.next, term: term(1), kind: "configuration", data }]);
  assert.deepEqual(readMeta(catalog).configuration, configuration);
});

test("Apply: an index gap, a decreasing term and an undecodable command are invariant violations", () => {
  const catalog = new TestCatalog();
  const good = catalog.entry(deposit("x", 1, [n1]));
  const bad: readonly Entry[] = [
    { ...good, index: logIndex(good.index + 1) },
    { ...good, index: logIndex(good.index - 1) },
    { ...good, term: term(0) },
    { ...good, data: good.data.slice(1) },
  ];
  for (const entry of bad) assert.throws(() => catalog.applyEntries([entry]), { name: "InvariantError" });
  assert.equal(onlyOne(catalog.applyEntries([good]).results).outcome.type, "deposited");
});

test("Tasks: missing replicas and pending deletions are reported in their state at the end of the batch", () => {
  const catalog = new TestCatalog();
  const commands = [
    deposit("x", 1, [n1], { replicas: count(3) }), // n2 and n3 are missing
    reportMade(n2, 1, 9), // n2 is present, so it has no task
    deposit("y", 2, [n3], { replicas: count(1) }), // blob 1 is pending deletion on every node
    report(n3, 1, "dropped"), // n3 has already deleted it
  ];
  const first = catalog.next;
  const entries = commands.map((command, i) => ({ ...catalog.entry(command), index: logIndex(first + i) }));
  const { tasks } = catalog.applyEntries(entries);
  const byNode = tasks.toSorted((a, b) => (a.node < b.node ? -1 : 1));
  assert.deepEqual(
    byNode.map(({ node, blob, state }) => [node, blob.blobId, state]),
    [
      [n1, id(1), "pendingDeletion"],
      [n2, id(1), "pendingDeletion"],
    ],
  );
});

test("Exactly once: a duplicate has no result and only advances the applied position", () => {
  const catalog = new TestCatalog();
  const basis = catalog.meta.applied.index;
  const command = deposit("x", 1, [n1, n2], { preconditions: createOnly });
  const [first] = catalog.applyEntries([catalog.entry(command, retried, basis)]).results;
  catalog.apply(edit({ replicas: count(1) }));
  const { digest, totals } = catalog.meta;
  const again = catalog.applyEntries([catalog.entry(command, retried, basis)]).results;
  assert.equal(first?.outcome.type, "deposited");
  assert.deepEqual(again, []);
  assert.deepEqual([catalog.meta.digest, catalog.meta.totals], [digest, totals]);
  assert.equal(holdersText(catalog.file()), "n1");
});

test("Exactly once: a duplicate in the same batch is skipped", () => {
  const catalog = new TestCatalog();
  const entry = catalog.entry(deposit("x", 1, [n1, n2], { preconditions: createOnly }), retried);
  const { results, meta } = catalog.applyEntries([entry, { ...entry, index: logIndex(entry.index + 1) }]);
  assert.equal(onlyOne(results).outcome.type, "deposited");
  assert.equal(meta.totals.files, 1);
});

test("Exactly once: a retried removal does not remove a file that was deposited in between", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2]));
  const removal = catalog.entry(remove(), retried);
  catalog.applyEntries([removal]);
  catalog.deposited(deposit("y", 2, [n1, n2]));
  assert.deepEqual(catalog.applyEntries([{ ...removal, index: catalog.next }]).results, []);
  assert.ok(catalog.file());
});

test("Exactly once: a refused command is remembered too, so its retry is skipped even if it would now succeed", () => {
  const catalog = new TestCatalog();
  const removal = catalog.entry(remove(), retried);
  catalog.applyEntries([removal]);
  catalog.deposited(deposit("x", 1, [n1, n2]));
  assert.deepEqual(catalog.applyEntries([{ ...removal, index: catalog.next }]).results, []);
  assert.ok(catalog.file());
});

test("Exactly once: only commands that have been decided are remembered", () => {
  const catalog = new TestCatalog();
  assert.equal(isRecentCommand(catalog, retried), false);
  catalog.applyEntries([catalog.entry(deposit("x", 1, [n1, n2]), retried)]);
  assert.equal(isRecentCommand(catalog, retried), true);
  assert.equal(isRecentCommand(catalog, id<CommandId>(43)), false);
});

test("Window: a duplicate is recognized for one window after its basis, and is refused as expired once it is forgotten", () => {
  const catalog = new TestCatalog();
  const basis = catalog.meta.applied.index;
  const command = deposit("x", 1, [n1, n2], { preconditions: createOnly });
  const again = () => catalog.applyEntries([catalog.entry(command, retried, basis)]).results;
  assert.equal(onlyOne(again()).outcome.type, "deposited");
  assert.equal(catalog.file()?.version, basis + 1, "the worst case: applied right after its basis");
  catalog.noops(basis + commandWindowEntries - 1 - catalog.meta.applied.index);
  assert.deepEqual(again(), []);
  // The command is forgotten when the first command of a new block reuses its slot.
  catalog.noops(64);
  catalog.applyEntries([catalog.entry(edit({ replicas: count(1) }), id<CommandId>(43))]);
  assert.equal(isRecentCommand(catalog, retried), false);
  assert.equal(refusal(onlyOne(again()).outcome), "expired");
  assert.ok(isRecentCommand(catalog, id<CommandId>(43)));
  assert.equal(catalog.meta.totals.files, 1);
  checkCatalog(catalog);
});

test("Window: a first attempt that arrives too late expires, is not recorded, and can be proposed again", () => {
  const catalog = new TestCatalog();
  const basis = catalog.meta.applied.index;
  catalog.noops(commandWindowEntries);
  const late = catalog.applyEntries([catalog.entry(deposit("x", 1, [n1, n2]), retried, basis)]);
  assert.equal(refusal(onlyOne(late.results).outcome), "expired");
  assert.equal(late.writes.length, 1, "only the meta row");
  assert.equal(catalog.deposited(deposit("x", 1, [n1, n2])).how, "created");
});

test("Window: a cluster with a smaller window expires commands sooner", () => {
  const catalog = new TestCatalog();
  const entry = catalog.entry(deposit("x", 1, [n1, n2]), retried, catalog.meta.applied.index);
  const late = { ...entry, index: logIndex(entry.index + 2) };
  const before = [0, 1].map(
    (at): Entry => ({ index: logIndex(entry.index + at), term: term(1), kind: "noop", data: new Uint8Array() }),
  );
  const outcomeIn = (windowEntries: number): string =>
    onlyOne(applyEntries(catalog, catalog.meta, [...before, late], windowEntries).results).outcome.type;
  assert.deepEqual([outcomeIn(3), outcomeIn(2)], ["deposited", "refused"]);
});

test("Window: a command whose basis does not precede its entry is refused as expired", () => {
  const catalog = new TestCatalog();
  const entry = catalog.entry(deposit("x", 1, [n1, n2]), retried, catalog.next);
  assert.equal(refusal(onlyOne(catalog.applyEntries([entry]).results).outcome), "expired");
});

test("Apply: a change of quota, rule, secret or node between two deposits of one batch affects the second deposit", () => {
  const plain = (serial: number) => deposit("xxx", serial, [n1, n2], { name: `new/${serial}` });
  const changes: readonly Command[] = [
    { type: "edit-client", clientId: ann, quotaBytes: 2 },
    { type: "set-rules", clientId: ann, folder: "new/", replicas: count(1) },
    { type: "rotate-secret", clientId: ann, secretHash: sha("another"), at: 5 },
    { type: "drain-member", node: n2, membershipEpoch: founderEpoch, cancel: false },
    fence(n1, 3000),
  ];
  const summaryOf = (outcome: Outcome) => (outcome.type === "deposited" ? holdersText(outcome.record) : outcome.type);
  const after = changes.map((change) => {
    const catalog = new TestCatalog();
    const provenBy = secretFingerprint(catalog.client()?.secretHash ?? sha(""));
    const entries = [plain(1), change, { ...plain(2), provenBy }].map((command, at) => {
      return { ...catalog.entry(command), index: logIndex(catalog.next + at) };
    });
    return summaryOf(catalog.applyEntries(entries).results.at(-1)?.outcome ?? { type: "done" });
  });
  assert.deepEqual(after, ["refused", "n1", "refused", "n1 n2 n3?", "refused"]);
});
