import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { type ClusterId, logIndex } from "../../../node/base/ids.ts";
import { levelOfCommand } from "../../../node/catalog/commands/command-layouts.ts";
import type { Command, CommandOf } from "../../../node/catalog/commands/command-types.ts";
import { readWebhooks } from "../../../node/catalog/events/webhooks.ts";
import { currentLevel } from "../../../node/catalog/model/level.ts";
import { maxRemotes, type ObjectId, type RemoteId } from "../../../node/catalog/model/remote-types.ts";
import { readRemote, readRemoteScanDue, readRemotes } from "../../../node/catalog/remotes/read-remotes.ts";
import { table } from "../../../node/catalog/tables/key-space.ts";
import {
  ann,
  atLevel3,
  count,
  deposit,
  founding,
  id,
  n1,
  n2,
  nodes,
  refusal,
  TestCatalog,
} from "../support/fixture.ts";
import { put, setRules } from "../support/history-fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";
import { remoteCommands } from "../support/remote-arbitraries.ts";
import { addRemote, applyAll, assignAll, beginObject, placeOf, upload, withRemote } from "../support/remote-fixture.ts";

function detailOf(catalog: TestCatalog, command: Command): string {
  const outcome = catalog.apply(command);
  assert.ok(outcome.type === "refused", `${command.type} was accepted`);
  return outcome.detail;
}

function remoteRows(catalog: TestCatalog): number {
  const { remotes, remoteScan, remoteTotals, remoteTask, remoteObject, objectEntry } = table;
  const tables = [remotes, remoteScan, remoteTotals, remoteTask, remoteObject, objectEntry];
  return [...catalog.rows.values()].filter(({ key }) => tables.includes(key[0] ?? 0)).length;
}

test("Remotes: every command about remotes, and every rule that names one, needs level 4, its evidence level 5, a proof level 6, the backup level 8, and points level 9", async () => {
  const remote = 5 as RemoteId;
  const isEvidence = (command: Command) =>
    ["mark-remote", "note-unknown", "note-scrub", "note-owner"].includes(command.type) || "damaged" in command;
  const isProof = (command: Command) => "provenInTerm" in command || "isContested" in command;
  const isPoint = (command: Command) =>
    ["isStandby", "standby", "historyMs", "plan", "summary", "run", "late", "givenUp", "lostObject"].some(
      (field) => field in command,
    );
  const rules: readonly Command[] = [
    { type: "set-rules", clientId: ann, folder: "", remote },
    { type: "set-rules", clientId: ann, folder: "", remote: "none" },
    { type: "set-rules", clientId: ann, folder: "", remote: null },
  ];
  const samples = await Promise.all(remoteCommands.map((each) => fc.sample(each, { numRuns: 3 })));
  for (const command of [...samples.flat(), ...rules])
    assert.equal(
      levelOfCommand(command),
      ["isDetaching", "folders", "acknowledgesLoss", "isArchived"].some((field) => field in command)
        ? 11
        : ["agedByMs", "read", "checked", "isProtected", "waitedUntil"].some((field) => field in command) ||
            command.type.endsWith("-mirror") ||
            ((command.type === "set-remote" || command.type === "forget-remote") && "at" in command)
          ? 10
          : isPoint(command)
            ? 9
            : "isBackup" in command || "contents" in command
              ? 8
              : isProof(command)
                ? 6
                : isEvidence(command)
                  ? 5
                  : 4,
      command.type,
    );
});

test("Remotes: none can be added until the catalog of an upgraded cluster is converted", () => {
  const catalog = atLevel3();
  applyAll(catalog, { type: "raise-level", level: currentLevel });
  assert.equal(refusal(catalog.apply(addRemote("far"))), "node-busy");
  applyAll(catalog, { type: "finish-migration" }, addRemote("far"));
});

test("Remotes: a cluster without remotes has no rows about them, even with a rule that exempts a folder", () => {
  const catalog = setRules(new TestCatalog(), "b/", { remote: "none" });
  put(catalog, "b/a", "x", 1);
  assert.equal(remoteRows(catalog), 0);
});

test("Remotes: a name is unique among remotes and nodes whatever its case, and a place is used once", () => {
  const catalog = new TestCatalog();
  const [far, near] = [withRemote(catalog), withRemote(catalog, "near")];
  assert.match(detailOf(catalog, addRemote("FAR", { prefix: "other/" })), /is named FAR already/);
  assert.match(detailOf(catalog, addRemote("N1")), /is named N1 already/);
  assert.match(detailOf(catalog, addRemote("third", { prefix: "far/" })), /the remote far uses this bucket and prefix/);
  assert.match(detailOf(catalog, { type: "set-remote", remoteId: near, prefix: "far/" }), /the remote far uses/);
  const [member] = founding(["far" as typeof n1]).members;
  assert.ok(member);
  assert.match(detailOf(catalog, { type: "add-member", member }), /a remote is named far/);
  assert.deepEqual(
    readRemotes(catalog).map((remote) => remote.id),
    [far, near],
  );
});

test("Remotes: the number of remotes is limited, and the id of a removed one is not reused", () => {
  const catalog = new TestCatalog();
  const ids = Array.from({ length: maxRemotes }, (_, at) => withRemote(catalog, `remote-${at}`));
  assert.match(detailOf(catalog, addRemote("far")), /remove one first/);
  applyAll(catalog, { type: "forget-remote", remoteId: ids.at(-1) as RemoteId, acceptLoss: false });
  assert.ok(!ids.includes(withRemote(catalog)));
});

test("Remotes: a change sets only the fields given, and a conditional one does not undo a later change", () => {
  const catalog = new TestCatalog();
  const remoteId = withRemote(catalog);
  const before = readRemote(catalog, remoteId);
  assert.ok(before);
  const change = { sealedCredentials: Buffer.from("new"), caCertificate: "PEM" };
  applyAll(catalog, { type: "set-remote", remoteId, ...change, settings: { keepBackups: 9 } });
  const changedBy = catalog.meta.applied.index;
  const settings = { ...before.settings, keepBackups: 9 };
  assert.deepEqual(readRemote(catalog, remoteId), { ...before, ...change, settings, changedBy });
  const reseal = { type: "set-remote", remoteId, sealedCredentials: Buffer.from("old") } as const;
  assert.match(detailOf(catalog, { ...reseal, seen: before.changedBy }), /was changed meanwhile/);
  applyAll(catalog, { type: "note-backup", remoteId, begin: { id: "one", at: 1 } });
  applyAll(catalog, { ...reseal, seen: changedBy, caCertificate: "" });
  assert.equal(readRemote(catalog, remoteId)?.caCertificate, undefined);
  assert.equal(readRemoteScanDue(catalog), undefined);
});

test("Remotes: a rule names only an active remote, which allows one replica more than there are nodes", () => {
  const catalog = new TestCatalog();
  const remote = withRemote(catalog);
  const rule = (folder: string, change: object): Command => ({ type: "set-rules", clientId: ann, folder, ...change });
  assert.match(detailOf(catalog, rule("b/", { remote: 999 })), /does not exist/);
  assert.equal(refusal(catalog.apply(rule("b/", { replicas: 4 }))), "replicas-out-of-range");
  applyAll(catalog, rule("b/", { remote }), rule("b/c/", { replicas: 4 }));
  assert.equal(refusal(catalog.apply(rule("b/", { replicas: 5 }))), "replicas-out-of-range");
  assert.equal(refusal(catalog.apply(rule("b/d/", { remote: "none", replicas: 4 }))), "replicas-out-of-range");
  assert.equal(refusal(put(catalog, "other", "x", 1, { replicas: count(4) })), "replicas-out-of-range");
  applyAll(catalog, { type: "set-remote", remoteId: remote, state: "draining" });
  assert.match(detailOf(catalog, rule("e/", { remote })), /is being removed/);
  applyAll(catalog, rule("b/", { restorableMs: 7 }));
});

test("Remotes: a scan stays due if a rule changes while it runs", () => {
  const catalog = new TestCatalog();
  setRules(catalog, "b/", { remote: withRemote(catalog) });
  const dueSince = catalog.meta.applied.index;
  assert.equal(readRemoteScanDue(catalog), dueSince);
  setRules(catalog, "b/", { restorableMs: 7 });
  assert.equal(readRemoteScanDue(catalog), dueSince, "other rules need no scan");
  setRules(catalog, "b/c/", { remote: "none" });
  const later = catalog.meta.applied.index;
  applyAll(catalog, { type: "finish-remote-scan", dueSince });
  assert.equal(readRemoteScanDue(catalog), later);
  applyAll(catalog, { type: "finish-remote-scan", dueSince: later });
  assert.equal(readRemoteScanDue(catalog), undefined);
});

test("Remotes: one that a rule names is removed only after draining, and the rule then has no effect", () => {
  const catalog = new TestCatalog();
  const remoteId = withRemote(catalog);
  setRules(catalog, "", { remote: remoteId });
  put(catalog, "a", "x", 1);
  const forget = { type: "forget-remote", remoteId, acceptLoss: false } as const;
  assert.match(detailOf(catalog, forget), /has 1 files and 0 objects, and 1 rules name it/);
  applyAll(catalog, { type: "set-remote", remoteId, state: "draining" });
  assert.match(detailOf(catalog, beginObject(remoteId, id(1))), /is being removed/);
  assert.match(detailOf(catalog, forget), /has 1 files/);
  assignAll(catalog);
  applyAll(catalog, forget, forget);
  applyAll(catalog, { type: "finish-remote-scan", dueSince: readRemoteScanDue(catalog) ?? logIndex(0) });
  put(catalog, "b", "y", 2);
  assert.deepEqual([placeOf(catalog, 1), placeOf(catalog, 2), remoteRows(catalog)], ["2: 2", "2: 2", 0]);
  assert.match(detailOf(catalog, { type: "set-remote", remoteId, state: "active" }), /has been removed/);
  checkCatalog(catalog);
});

test("Remotes: giving one up repairs the files that nodes have, and counts the others as lost", () => {
  const catalog = new TestCatalog(founding(nodes(3)));
  const remoteId = withRemote(catalog);
  setRules(catalog, "", { remote: remoteId });
  applyAll(catalog, deposit("x", 1, [n1, n2]), deposit("y", 2, [n1], { name: "cold" }));
  upload(catalog, remoteId, 1, 1, 2);
  const forget = { type: "forget-remote", remoteId, acceptLoss: true } as const;
  const forgetObjects = { type: "forget-objects", remoteId, objectIds: [id(1)] } as Command;
  applyAll(catalog, forget, forgetObjects, forget);
  assert.equal(readRemote(catalog, remoteId)?.state, "lost");
  assert.match(detailOf(catalog, { type: "set-remote", remoteId, state: "active" }), /has been given up/);
  checkCatalog(catalog);
  assignAll(catalog);
  applyAll(catalog, forgetObjects, forget);
  assert.deepEqual(readRemotes(catalog), []);
  assert.deepEqual([placeOf(catalog, 1), placeOf(catalog, 2), catalog.meta.totals.none], ["2: 1+1?", "1: 0+1?", 1]);
  checkCatalog(catalog);
});

test("Remotes: a backup is listed from its beginning, and cannot be finished once it has expired", () => {
  const catalog = new TestCatalog();
  const remoteId = withRemote(catalog);
  const note = (fields: object): Command => ({ type: "note-backup", remoteId, ...fields });
  const index = catalog.next;
  applyAll(catalog, note({ begin: { id: "one", at: 1 } }), note({ begin: { id: "one", at: 2 } }));
  applyAll(catalog, note({ begin: { id: "two", at: 3 } }));
  applyAll(catalog, note({ finish: { id: "one", sizeBytes: 5, fingerprint: "f" }, expire: ["two"] }));
  assert.deepEqual(readRemote(catalog, remoteId)?.backups, [
    { id: "one", index, finishedAtIndex: index + 3, at: 1, sizeBytes: 5, fingerprint: "f", agedMs: 0 },
  ]);
  assert.match(detailOf(catalog, note({ finish: { id: "two", sizeBytes: 5 } })), /expired before it was finished/);
  applyAll(catalog, { type: "set-remote", remoteId, state: "draining" });
  assert.match(detailOf(catalog, note({ begin: { id: "three", at: 4 } })), /is being removed/);
});

test("Remotes: finding another store's mark pauses the webhooks, once", () => {
  const catalog = new TestCatalog({ ...founding(nodes(1)), level: currentLevel });
  const foreign = { type: "note-owner", remoteId: withRemote(catalog), isForeign: true } as const;
  const hook = { type: "set-webhook", name: "hook" } as const;
  applyAll(catalog, { ...hook, url: "http://hook.invalid", clientId: ann }, foreign);
  assert.equal(readWebhooks(catalog)[0]?.pausedFor, "copied");
  applyAll(catalog, { ...hook, pausedFor: null }, foreign);
  assert.equal(readWebhooks(catalog)[0]?.pausedFor, undefined);
});

test("Remotes: a damaged backup counts as unfinished", () => {
  const catalog = new TestCatalog();
  const remoteId = withRemote(catalog);
  const note = (fields: object): Command => ({ type: "note-backup", remoteId, ...fields });
  const backUp = (name: string) => [note({ begin: { id: name, at: 1 } }), note({ finish: { id: name, sizeBytes: 5 } })];
  applyAll(catalog, ...backUp("one"), ...backUp("two"), note({ damaged: "one" }));
  assert.deepEqual(
    readRemote(catalog, remoteId)?.backups.map(({ sizeBytes }) => sizeBytes),
    [undefined, 5],
  );
});

function markRemote(remoteId: RemoteId, name: string, fields: Partial<CommandOf<"mark-remote">> = {}): Command {
  const mark = { name, previous: fields.after, clusterId: id<ClusterId>(7) };
  return { type: "mark-remote", remoteId, mark, after: undefined, cause: "change", ...fields };
}

test("Remotes: a mark replaces only the one that its proposer saw, and only a loss casts doubt on the replicas", () => {
  const catalog = new TestCatalog();
  const remoteId = withRemote(catalog);
  const evidence = () => [readRemote(catalog, remoteId)?.mark?.name, readRemote(catalog, remoteId)?.doubtedAt];
  applyAll(catalog, markRemote(remoteId, "first"), markRemote(remoteId, "late", { cause: "loss" }));
  assert.deepEqual(evidence(), ["first", undefined]);
  applyAll(catalog, markRemote(remoteId, "second", { after: "first", cause: "loss" }));
  assert.deepEqual(evidence(), ["second", catalog.meta.applied.index]);
});

for (const level of [9, 10])
  test(`Remotes: at level ${level}, one that may lack files takes ${level === 9 ? "a" : "no"} backup before an inventory`, () => {
    const doubts = (remoteId: RemoteId): readonly Command[] => [
      markRemote(remoteId, "mark", { cause: "loss" }),
      markRemote(remoteId, "mark", { cause: "take-over" }),
      { type: "set-remote", remoteId, bucket: "copy" },
    ];
    for (const at of [0, 1, 2]) {
      const catalog = new TestCatalog({ ...founding(nodes(3)), level });
      const remoteId = withRemote(catalog);
      setRules(catalog, "", { remote: remoteId });
      applyAll(catalog, deposit("x", 1, [n1, n2]));
      upload(catalog, remoteId, 1, 1);
      const note = { type: "note-backup", remoteId } as const;
      const begins = () => catalog.apply({ ...note, begin: { id: id(9), at: 1 } }).type !== "refused";

      applyAll(catalog, ...doubts(remoteId).slice(at, at + 1));

      assert.equal(begins(), level === 9);
      if (level === 10) applyAll(catalog, { ...note, inventoriedSince: catalog.meta.applied.index });
      assert.ok(begins());
    }
  });

test("Remotes: a take-over holds deletions on every remote, until a later listing finds no unknown backup", () => {
  const catalog = new TestCatalog();
  const [far, near] = [withRemote(catalog), withRemote(catalog, "near")];
  const [before, takenAt] = [catalog.meta.applied.index, catalog.next];
  const heldAfterListing = (backups: number, since = catalog.meta.applied.index) => {
    applyAll(catalog, { type: "note-unknown", remoteId: near, since, unknown: { objects: 0, bytes: 0, backups } });
    return readRemote(catalog, near)?.heldUpTo;
  };
  applyAll(catalog, markRemote(far, "ours", { cause: "take-over" }));
  assert.deepEqual(
    [heldAfterListing(0, before), heldAfterListing(1), heldAfterListing(0)],
    [takenAt, takenAt, undefined],
  );
  assert.equal(heldAfterListing(1), catalog.meta.applied.index, "a backup that turns up later holds them again");
});

test("Remotes: an objection stays until a take-over, and is renewed in each term", () => {
  const catalog = new TestCatalog();
  const remoteId = withRemote(catalog);
  const contestedAfter = (fields: object) => {
    applyAll(catalog, { type: "note-owner", remoteId, isForeign: false, ...fields });
    return readRemote(catalog, remoteId)?.contestedAt;
  };
  assert.equal(contestedAfter({ provenInTerm: 1 }), undefined);
  const first = catalog.next;
  assert.deepEqual([contestedAfter({ isContested: true }), contestedAfter({ provenInTerm: 1 })], [first, first]);
  assert.equal(contestedAfter({ provenInTerm: 2 }), catalog.meta.applied.index);
  applyAll(catalog, markRemote(remoteId, "ours", { cause: "take-over" }));
  assert.equal(contestedAfter({}), undefined);
});

test("Remotes: the scrub keeps its place in an object until that object is verified", () => {
  const catalog = new TestCatalog();
  const remoteId = withRemote(catalog);
  const position = { objectId: id<ObjectId>(1), slices: 2, since: 3 };
  const placeAfterVerifying = (object: number) => {
    applyAll(catalog, { type: "report-remote", remoteId, lost: [], verified: [id<ObjectId>(object)], at: 4 });
    return readRemote(catalog, remoteId)?.scrub;
  };
  applyAll(catalog, { type: "note-scrub", remoteId, position });
  assert.deepEqual([placeAfterVerifying(2), placeAfterVerifying(1)], [position, undefined]);
});
