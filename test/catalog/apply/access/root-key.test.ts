import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClientId } from "../../../../node/base/ids.ts";
import { readReplacedRootKeys } from "../../../../node/catalog/apply/access/replaced-root-keys.ts";
import type { Command, CommandOf } from "../../../../node/catalog/commands/command-types.ts";
import { parseKeyName } from "../../../../node/catalog/model/key-names.ts";
import { currentLevel } from "../../../../node/catalog/model/level.ts";
import { secretFingerprint } from "../../../../node/catalog/model/secret-fingerprint.ts";
import { readRootKey } from "../../../../node/catalog/tables/access-keys.ts";
import { addKey, ann, bob, founding, id, nodes, outcomesOf, sha, TestCatalog } from "../../support/fixture.ts";
import { applyAll } from "../../support/remote-fixture.ts";

const [first, second, other] = [id<ClientId>(0x101), id<ClientId>(0x102), id<ClientId>(0x103)];
const [admin, taken] = [parseKeyName("admin"), parseKeyName("taken")];

function setRootKey(keyId: ClientId, fields: Partial<CommandOf<"set-root-key">> = {}): Command {
  const client = { clientId: bob, clientSecretHash: sha("client"), newClientTrashMs: 0 };
  const key = { keyId, secretHash: sha(keyId), name: admin };
  return { type: "set-root-key", ...key, replaces: undefined, ...client, at: 1, ...fields };
}

/** `first` is the root key, of the client `bob`. */
function withRootKey(level: number = currentLevel): TestCatalog {
  const catalog = new TestCatalog({ ...founding(nodes(3)), level });
  applyAll(catalog, setRootKey(first));
  return catalog;
}

test("Root key: a new one keeps the client, and a command that the old one authenticated is refused", () => {
  const catalog = withRootKey();
  applyAll(catalog, setRootKey(second, { replaces: first, clientId: other }));
  const addAs = (keyId: ClientId) => addKey(other, { clientId: bob, provenBy: secretFingerprint(sha(keyId)) });
  assert.equal(outcomesOf(catalog, addAs(first), addAs(second)), "unauthenticated done");
});

test("Root key: replaced ones are remembered from level 5, the newest first", () => {
  const remembered = (catalog: TestCatalog) => {
    applyAll(catalog, setRootKey(second, { replaces: first }), setRootKey(other, { replaces: second }));
    return readReplacedRootKeys(catalog).map(({ secretHash }) => secretHash);
  };
  assert.deepEqual([remembered(withRootKey(4)), remembered(withRootKey())], [[], [sha(second), sha(first)]]);
});

test("Root key: it replaces only the one that its proposer saw, and takes over no id, name or client", () => {
  const catalog = withRootKey();
  applyAll(catalog, addKey(other, { name: taken }));
  assert.equal(outcomesOf(catalog, setRootKey(second)), "no-quorum");
  assert.equal(outcomesOf(catalog, setRootKey(other, { replaces: first })), "unauthenticated");
  assert.equal(outcomesOf(catalog, setRootKey(second, { replaces: first, name: taken })), "precondition-failed");
  assert.equal(readRootKey(catalog)?.keyId, first);
  assert.equal(outcomesOf(new TestCatalog(), setRootKey(first, { clientId: ann })), "unauthenticated");
});

test("Root key: it is not removed, shadowed or made a parent, and its client is neither disabled nor removed", () => {
  const catalog = withRootKey();
  for (const [command, outcome] of [
    [{ type: "remove-key", clientId: bob, keyId: first }, "forbidden"],
    [{ type: "remove-key", clientId: ann, keyId: first }, "done"],
    [addKey(other, { name: admin }), "precondition-failed"],
    [addKey(other, { clientId: bob, parent: first }), "file-not-found"],
    [{ type: "edit-client", clientId: bob, isDisabled: true }, "forbidden"],
    [{ type: "remove-client", clientId: bob, at: 1 }, "forbidden"],
  ] as const)
    assert.equal(outcomesOf(catalog, command), outcome, command.type);
  assert.equal(readRootKey(catalog)?.keyId, first);
});
