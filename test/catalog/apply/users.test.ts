/** What the log decides when a user's commands race with others. The service's tests cover the ordinary order. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClientId } from "../../../node/base/ids.ts";
import type { Command, CommandOf } from "../../../node/catalog/commands/command-types.ts";
import type { Rights } from "../../../node/catalog/model/rights.ts";
import { secretFingerprint } from "../../../node/catalog/model/secret-fingerprint.ts";
import { readAccessKey } from "../../../node/catalog/tables/access-keys.ts";
import { readRights } from "../../../node/catalog/tables/key-rights.ts";
import { maxAttachedPolicies, readPolicy } from "../../../node/catalog/tables/policies.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import { addKey, ann, founding, id, nodes, sha, TestCatalog } from "../support/fixture.ts";

const [user, account] = [id<ClientId>(0x101), id<ClientId>(0x102)];
const docs: Rights = [{ prefix: "docs/", actions: ["get", "configure"] }];
const asUser = { provenBy: secretFingerprint(sha(user)) };

const edit = (fields: Partial<CommandOf<"edit-user">>): Command => ({
  type: "edit-user",
  clientId: ann,
  keyId: user,
  ...fields,
});
const setPolicy = (policy: string): Command => ({
  type: "set-policy",
  clientId: ann,
  policy,
  document: "{}",
  rights: docs,
  at: 1,
});
const removePolicy = (policy: string): Command => ({ type: "remove-policy", clientId: ann, policy });
const endSessions = (keyId: ClientId, proof = {}): Command => ({
  type: "end-sessions",
  clientId: ann,
  keyId,
  ...proof,
});
const removeUser: Command = { type: "remove-key", clientId: ann, keyId: user };

function withUser() {
  const catalog = new TestCatalog();
  const results = (...commands: Command[]) =>
    commands
      .map((command) => catalog.apply(command))
      .map((outcome) => ("code" in outcome ? outcome.code : outcome.type));
  assert.deepEqual(results(setPolicy("docs"), addKey(user, { isUser: true, policies: ["docs"] })), ["done", "done"]);
  return { catalog, results };
}

test("Users: a command that follows the removal of its user or policy is refused", () => {
  const { results } = withUser();
  assert.deepEqual(results(removeUser, removePolicy("docs"), removePolicy("docs")), ["done", "done", "done"]);
  for (const late of [
    edit({ rights: docs }),
    addKey(account, { parent: user }),
    addKey(account, { isUser: true, policies: ["docs"] }),
  ])
    assert.deepEqual(results(late), ["file-not-found"]);
});

test("Users: a refused edit leaves the user and the count of its policy as they were", () => {
  const { catalog, results } = withUser();
  const before = readAccessKey(catalog, user);
  const tooMany = Array.from({ length: maxAttachedPolicies }, (_, at) => `p${at}`);
  assert.deepEqual(
    results(
      edit({ attach: tooMany }),
      edit({ policies: ["gone"] }),
      edit({ ifPolicies: [], policies: [] }),
      edit({ ifRights: docs, rights: [] }),
    ),
    ["precondition-failed", "file-not-found", "precondition-failed", "precondition-failed"],
  );
  assert.deepEqual(results(setPolicy("docs"), removePolicy("docs"), removePolicy("readonly")), [
    "done",
    "precondition-failed",
    "forbidden",
  ]);
  assert.deepEqual([readAccessKey(catalog, user), readPolicy(catalog, ann, "docs")?.userCount], [before, 1]);
});

test("Policies: from level 6 a built-in one can be redefined, for those who have it too, and is never removed", () => {
  const { catalog, results } = withUser();
  const steps = [edit({ policies: ["readwrite"] }), setPolicy("readwrite"), removePolicy("readwrite")];
  assert.deepEqual(results(...steps), ["done", "done", "forbidden"]);
  assert.deepEqual(readRights(catalog, readAccessKey(catalog, user) ?? assert.fail()), docs);
  assert.deepEqual(results(edit({ policies: [] }), removePolicy("readwrite")), ["done", "forbidden"]);
  assert.equal(readPolicy(catalog, ann, "readwrite")?.userCount, 0);
  assert.equal(new TestCatalog({ ...founding(nodes(3)), level: 5 }).apply(setPolicy("readwrite")).type, "refused");
});

test("Users: a command that was proposed before a policy was detached or a password changed is refused", () => {
  const { results } = withUser();
  const rule = { type: "set-rules", clientId: ann, folder: "docs/", restorableMs: 1, at: 1, ...asUser } as const;
  assert.deepEqual(results(rule, edit({ detach: ["docs"] }), rule), ["done", "done", "unauthenticated"]);
  const change = edit({ secretHash: sha("next"), ...asUser });
  assert.deepEqual(results(change, change, endSessions(user, asUser)), ["done", "unauthenticated", "unauthenticated"]);
});

test("Users: a service account signs in only while its user exists and is enabled", () => {
  const { catalog, results } = withUser();
  const rightsAfter = (command: Command) => {
    assert.deepEqual(results(command), ["done"]);
    const key = readAccessKey(catalog, account);
    assert.ok(key);
    return readRights(catalog, key);
  };
  const reads: Rights = [{ prefix: "docs/", actions: ["get"] }];
  assert.deepEqual(rightsAfter(addKey(account, { parent: user, rights: [{ prefix: "", actions: ["get"] }] })), reads);
  assert.equal(rightsAfter(edit({ isDisabled: true })), undefined);
  assert.deepEqual(rightsAfter(edit({ isDisabled: false })), reads);
  assert.deepEqual(rightsAfter(edit({ secretHash: sha("known"), hasPublishedPassword: true })), []);
  assert.equal(rightsAfter(removeUser), undefined);
});

test("Sessions: a sign-out raises only its own epoch, and does not bring a removed key back", () => {
  const { catalog, results } = withUser();
  const epochs = () => [readAccessKey(catalog, user)?.sessionEpoch, readClient(catalog, ann)?.sessionEpoch];
  assert.deepEqual([results(endSessions(user, asUser)), epochs()], [["done"], [1, undefined]]);
  assert.deepEqual([results(endSessions(ann)), epochs()], [["done"], [1, 1]]);
  assert.deepEqual(
    [results(removeUser, endSessions(user)), epochs()],
    [
      ["done", "done"],
      [undefined, 1],
    ],
  );
});
