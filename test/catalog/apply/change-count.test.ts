import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex } from "../../../node/base/ids.ts";
import type { Command, FileCommand } from "../../../node/catalog/commands/command-types.ts";
import { readMeta } from "../../../node/catalog/tables/meta.ts";
import { readMembers } from "../../../node/catalog/tables/read-rows.ts";
import { deposit, founding, n1, nodes, remove, TestCatalog } from "../support/fixture.ts";

test("Change count: what a client has changed counts, but no refusal and nothing that the cluster does by itself", () => {
  const catalog = new TestCatalog();
  const added = (command: Command) => {
    const before = readMeta(catalog).changes ?? 0;
    catalog.apply(command);
    return (readMeta(catalog).changes ?? 0) - before;
  };
  const put = (name: string, blob: number) => deposit(name, blob, nodes(2), { name }) as FileCommand;

  assert.equal(added({ type: "batch", commands: [put("a", 1), put("b", 2)] }), 2);
  assert.equal(added(remove({ name: "a" })), 1);
  assert.equal(added(remove({ name: "missing" })), 0);
  assert.equal(added({ type: "note-away", node: n1, membershipEpoch: logIndex(1), away: true }), 0);
  assert.ok(readMembers(catalog)[0]?.away);
});

test("Change count: below level 5 the meta row stays as releases read it", () => {
  const catalog = new TestCatalog({ ...founding(nodes(3)), level: 4 });
  catalog.apply(deposit("a", 1, nodes(2)));
  assert.equal(readMeta(catalog).changes, undefined);
});
