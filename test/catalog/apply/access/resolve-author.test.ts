/** Whom a version names as its author. The reference model checks which changes record one. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClientId } from "../../../../node/base/ids.ts";
import type { CommandOf } from "../../../../node/catalog/commands/command-types.ts";
import { currentLevel } from "../../../../node/catalog/model/level.ts";
import { parseFileName } from "../../../../node/catalog/model/names.ts";
import { secretFingerprint } from "../../../../node/catalog/model/secret-fingerprint.ts";
import { asListed } from "../../../../node/catalog/tables/listed-file.ts";
import { readFile } from "../../../../node/catalog/tables/read-rows.ts";
import { addKey, ann, deposit, founding, id, nodes, sha, TestCatalog } from "../../support/fixture.ts";
import { applyAll } from "../../support/remote-fixture.ts";

const [eva, account] = [id<ClientId>(0x101), id<ClientId>(0x102)];
const proofOf = (secret: string) => ({ provenBy: secretFingerprint(sha(secret)) });

function depositWith(fields: Pick<CommandOf<"deposit">, "provenBy" | "isAnonymous">, level = currentLevel) {
  const catalog = new TestCatalog({ ...founding(nodes(1)), level });
  const person = { issuer: "https://id.invalid", subject: "1", displayName: "Eva", claims: [] };
  const row = { clientId: ann, keyId: eva, secretHash: sha(eva), person, policies: ["readwrite"] };
  applyAll(
    catalog,
    { type: "set-person", ...row, endsAt: 100, at: 1 },
    addKey(account, { parent: eva, endsAt: 100, label: "🦆".repeat(50) }),
    deposit("x", 1, nodes(1), fields),
  );
  return readFile(catalog, ann, parseFileName("a")) ?? assert.fail("the deposit was refused");
}

test("Authors: a person's service account has the start of its label, and the person's name", () => {
  const parent = { type: "person", keyId: eva, name: undefined, label: "Eva", parent: undefined };
  const expected = { type: "key", keyId: account, name: undefined, label: "🦆".repeat(48), parent };
  assert.deepEqual(depositWith(proofOf(account)).author, expected);
});

test("Authors: the cluster's own deposit has none, unlike one without credentials", () => {
  assert.equal(depositWith({}).author, undefined);
  assert.deepEqual(depositWith({ isAnonymous: true }).author, { type: "anonymous" });
});

test("Authors: below level 10 none is stored", () => {
  assert.equal(depositWith(proofOf(account), 9).author, undefined);
});

test("Authors: a listed file with an author keeps its other optional fields", () => {
  const file = depositWith(proofOf(account));
  for (const modifiedAt of [undefined, 7])
    for (const renewedAt of [undefined, 8])
      for (const hasDefaultCount of [undefined, true] as const) {
        const listed = asListed({ ...file, modifiedAt, renewedAt, hasDefaultCount });
        assert.deepEqual(
          [listed.author, listed.modifiedAt, listed.renewedAt, listed.hasDefaultCount],
          [file.author, modifiedAt, renewedAt, hasDefaultCount],
        );
      }
});
