import assert from "node:assert/strict";
import { test } from "node:test";
import { readUsedInvitations } from "../../../node/catalog/tables/invitations.ts";
import { TestCatalog } from "../support/fixture.ts";

function use(catalog: TestCatalog, invitation: string, joiner: string, { at, expiresAt } = { at: 1, expiresAt: 10 }) {
  const outcome = catalog.apply({ type: "use-invitation", invitation, joiner, at, expiresAt });
  if (outcome.type === "refused") return outcome.detail;
  return readUsedInvitations(catalog).used.find((each) => each.invitation === invitation)?.node;
}

test("Invitations: the first joiner gets an unused node id, again on a retry, and any other is refused", () => {
  const catalog = new TestCatalog();
  assert.equal(use(catalog, "a", "first"), "n4");
  assert.equal(use(catalog, "b", "second"), "n5");
  assert.equal(use(catalog, "a", "first"), "n4");
  assert.match(use(catalog, "a", "second") ?? "", /already been used, by node n4/);
});

test("Invitations: expired entries are dropped, and a clock that is behind cannot use their invitations again", () => {
  const catalog = new TestCatalog();
  for (let at = 0; at < 100; at += 10) use(catalog, `at ${at}`, "first", { at, expiresAt: at + 10 });
  assert.deepEqual(
    readUsedInvitations(catalog).used.map(({ invitation, node }) => [invitation, node]),
    [["at 90", "n13"]],
  );
  assert.match(use(catalog, "at 80", "second", { at: 85, expiresAt: 90 }) ?? "", /has expired/);
});
