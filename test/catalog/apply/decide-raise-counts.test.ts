import assert from "node:assert/strict";
import { describe, test } from "node:test";
import type { Incarnation, NodeId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { countFilesToRaise, dueReplicaCount } from "../../../node/catalog/placement/replica-count.ts";
import { allFilesRange } from "../../../node/catalog/tables/keys.ts";
import { readMeta } from "../../../node/catalog/tables/meta.ts";
import { fileOfRow, readMembers } from "../../../node/catalog/tables/read-rows.ts";
import type { RulesChange } from "../../../node/catalog/tables/rules.ts";
import { markCappedCounts } from "../../../node/migrations/folder-and-version-rows.ts";
import {
  ann,
  count,
  deposit,
  edit,
  founding,
  holdersText,
  id,
  n1,
  n2,
  n3,
  nodes,
  TestCatalog,
} from "../support/fixture.ts";

/** A catalog of one node, unless `founders` says otherwise, whose default count is 3. */
class Growing extends TestCatalog {
  #blobs = 0;

  constructor({ level = 4, founders = 1 } = {}) {
    super({ ...founding(nodes(founders)), level });
  }

  put(name: string, fields: Parameters<typeof deposit>[3] = {}): FileRecord {
    const members = readMembers(this);
    const blob = ++this.#blobs;
    const command = deposit(`bytes ${blob}`, blob, [], { name, defaultReplicas: count(3), ...fields });
    const copies = members.map(({ id: node, membershipEpoch }) => ({
      node,
      membershipEpoch,
      writeSequence: blob as never,
    }));
    return this.deposited({ ...command, copies } as typeof command).record;
  }

  join(node: NodeId): void {
    const address = { host: node, port: 1 };
    const member = { id: node, incarnation: id<Incarnation>(this.next), role: "voter", zone: "" } as const;
    assert.deepEqual(this.apply({ type: "add-member", member: { ...member, api: address, peer: address } }), {
      type: "done",
    });
    this.configure({ voters: readMembers(this).map((each) => each.id) });
  }

  rule(folder: string, change: RulesChange): void {
    assert.deepEqual(this.apply({ type: "set-rules", clientId: ann, folder, ...change }), { type: "done" });
  }

  get all(): readonly FileRecord[] {
    return this.range(allFilesRange(undefined)).map(fileOfRow);
  }

  get toRaise(): number {
    assert.deepEqual(readMeta(this).totals.capped, this.meta.totals.capped);
    return countFilesToRaise(this.meta.totals, readMembers(this));
  }

  raise(at = 9000): void {
    this.apply({ type: "raise-counts", files: this.all.map(({ blob }) => ({ blobId: blob.blobId, ranking: [] })), at });
  }

  async upgrade(): Promise<void> {
    this.apply({ type: "raise-level", level: 4 });
    const steps = markCappedCounts({
      cluster: {
        catalog: { get: (key) => this.get(key), range: async (range) => this.range(range) },
        members: () => readMembers(this),
        totals: () => this.meta.totals,
        propose: async (command) => this.apply(command),
      },
      clock: { wallMs: () => 9000 },
      gossipOf: () => undefined,
      limits: { minFreeBytes: 0 },
      defaultReplicas: 3,
    });
    await Array.fromAsync(steps);
  }

  /** Such as `1 of 3` for a capped count. */
  countOf(name: string): string {
    const { replicas, cappedFrom } = this.file(name) ?? {};
    return cappedFrom === undefined ? `${replicas}` : `${replicas} of ${cappedFrom}`;
  }
}

describe("raise-counts", () => {
  test("a default count grows with each node up to the default, and nothing else in the record changes", () => {
    const catalog = new Growing();
    const { cappedFrom: _, ...before } = catalog.put("a");
    assert.deepEqual([catalog.countOf("a"), catalog.toRaise], ["1 of 3", 0]);
    catalog.join(n2);
    assert.deepEqual([dueReplicaCount(catalog.all[0] as FileRecord, readMembers(catalog)), catalog.toRaise], [2, 1]);
    catalog.raise();
    assert.deepEqual([catalog.countOf("a"), holdersText(catalog.file()), catalog.toRaise], ["2 of 3", "n1 n2?", 0]);
    catalog.join(n3);
    assert.equal(catalog.toRaise, 1);
    catalog.raise();
    assert.deepEqual([catalog.countOf("a"), holdersText(catalog.file())], ["3", "n1 n2? n3?"]);
    assert.deepEqual({ ...catalog.file(), replicas: 1, holders: before.holders }, before);
    assert.equal(catalog.meta.totals.capped, undefined);
  });

  test("an explicit count stays, even if it equals the capped one and is set after the leader's scan", () => {
    const catalog = new Growing();
    catalog.put("given", { replicas: count(1) });
    for (const name of ["confirmed", "changed"]) catalog.put(name);
    catalog.join(n2);
    catalog.join(n3);
    catalog.apply(edit({ name: "confirmed", replicas: count(1) }));
    catalog.apply(edit({ name: "changed", replicas: count(2) }));
    assert.equal(catalog.toRaise, 0);
    catalog.raise();
    assert.deepEqual(
      ["given", "confirmed", "changed"].map((name) => catalog.countOf(name)),
      ["1", "1", "2"],
    );
  });

  test("a capped count survives edits, moves, new bytes and becoming noncurrent, and needs no quota", () => {
    const catalog = new Growing();
    catalog.rule("", { restorableMs: 1e9 });
    for (const name of ["edited", "old-name", "replaced", "replaced"]) catalog.put(name);
    catalog.apply(edit({ name: "edited", contentType: "text/plain" }));
    catalog.apply(edit({ name: "old-name", newName: parseFileName("moved") }));
    catalog.apply({ type: "edit-client", clientId: ann, quotaBytes: 1 });
    catalog.join(n2);
    assert.equal(catalog.toRaise, 4);
    catalog.raise();
    assert.deepEqual(
      catalog.all.map(({ replicas }) => replicas),
      [2, 2, 2, 2],
    );
  });

  test("new bytes after the join get the due count at once", () => {
    const catalog = new Growing();
    catalog.put("a");
    catalog.join(n2);
    catalog.put("a");
    assert.deepEqual([catalog.countOf("a"), holdersText(catalog.file()), catalog.toRaise], ["2 of 3", "n1 n2", 0]);
  });

  test("a folder's rule wins, whether it was set before or after the deposit", () => {
    const catalog = new Growing();
    catalog.rule("before/", { replicas: count(1) });
    catalog.rule("aged/", { later: { afterMs: 10, replicas: count(1) } });
    catalog.rule("young/", { later: { afterMs: 1e6, replicas: count(1) } });
    const names = ["before/a", "after/a", "aged/a", "young/a"];
    for (const name of names) catalog.put(name);
    catalog.rule("after/", { replicas: count(1) });
    catalog.join(n2);
    catalog.raise();
    assert.deepEqual([...names.map((name) => catalog.countOf(name)), catalog.toRaise], ["1", "1", "1", "2 of 3", 0]);
  });

  test("a count that a rule has lowered stays after the rule is removed", () => {
    const catalog = new Growing({ founders: 2 });
    catalog.put("a");
    catalog.rule("", { replicas: count(1) });
    catalog.apply(edit({ replicas: count(1), isByRule: true }));
    catalog.rule("", { replicas: null });
    catalog.join(n3);
    catalog.raise();
    assert.equal(catalog.countOf("a"), "1");
  });

  test("a rule's count that was capped while a node was draining is reached afterwards", () => {
    const catalog = new Growing({ founders: 2 });
    catalog.rule("", { replicas: count(2) });
    const drain = {
      type: "drain-member",
      node: n2,
      membershipEpoch: readMembers(catalog)[1]?.membershipEpoch as never,
    } as const;
    catalog.apply({ ...drain, cancel: false });
    catalog.deposited(deposit("x", 1, [n1]));
    assert.equal(catalog.countOf("a"), "1 of 2");
    catalog.apply({ ...drain, cancel: true });
    catalog.raise();
    assert.equal(catalog.countOf("a"), "2");
  });
});

describe("raise-counts: records from before level 4", () => {
  test("the upgrade marks the default counts of level 3, but not those that a rule or a client chose", async () => {
    const catalog = new Growing({ level: 3 });
    catalog.rule("ruled/", { replicas: count(1) });
    for (const name of ["a", "ruled/a"]) catalog.put(name);
    catalog.put("given", { replicas: count(1) });
    assert.equal(catalog.countOf("a"), "1");
    await catalog.upgrade();
    assert.deepEqual(
      ["a", "ruled/a", "given"].map((name) => catalog.countOf(name)),
      ["1 of 3", "1", "1"],
    );
  });

  test("a count that is low because the default was lower at the time stays", async () => {
    const catalog = new Growing({ level: 3, founders: 2 });
    catalog.put("a", { defaultReplicas: count(1) });
    await catalog.upgrade();
    assert.equal(catalog.countOf("a"), "1");
  });

  test("a record of level 2 stays, because its count may have been requested", async () => {
    const catalog = new Growing({ level: 2 });
    catalog.put("a");
    await catalog.upgrade();
    assert.equal(catalog.countOf("a"), "1");
  });
});
