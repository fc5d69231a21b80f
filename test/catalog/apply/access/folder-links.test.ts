import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClientId } from "../../../../node/base/ids.ts";
import { levelOfCommand } from "../../../../node/catalog/commands/command-layouts.ts";
import { secretFingerprint } from "../../../../node/catalog/model/secret-fingerprint.ts";
import { readAccessKey } from "../../../../node/catalog/tables/access-keys.ts";
import { addKey, ann, deposit, id, n1, outcomesOf, remove, sha, TestCatalog } from "../../support/fixture.ts";
import { checkCatalog } from "../../support/invariant-checker.ts";
import { applyAll } from "../../support/remote-fixture.ts";

const [user, linkId] = [id<ClientId>(0x101), id<ClientId>(0x102)];
const asLink = { provenBy: secretFingerprint(sha(linkId)) };
const view = { kind: "view", folder: "in/", limitBytes: undefined } as const;
const upload = { kind: "upload", folder: "in/", limitBytes: 10_000 } as const;
const send = (blob: number, sizeBytes: number) =>
  deposit("x".repeat(sizeBytes), blob, [n1], { name: `in/${blob}`, ...asLink });

test("Folder links: the log counts what a link stores, and refuses what exceeds the limit", () => {
  const catalog = new TestCatalog();
  applyAll(catalog, addKey(linkId, { parent: ann, link: upload }));
  const rest = upload.limitBytes - 4096;
  assert.equal(
    outcomesOf(catalog, send(1, 1), send(2, rest + 1), send(3, rest), send(4, 0)),
    "deposited not-enough-space deposited not-enough-space",
  );
  assert.equal(readAccessKey(catalog, linkId)?.receivedBytes, upload.limitBytes);
  checkCatalog(catalog);
});

test("Folder links: the log takes nothing from a link but the deposits of an upload link, and edits no link", () => {
  for (const [link, outcome] of [
    [view, "unauthenticated"],
    [upload, "deposited"],
  ] as const) {
    const catalog = new TestCatalog();
    const add = addKey(linkId, { parent: ann, link });
    assert.equal(levelOfCommand(add), 10);
    applyAll(catalog, add);
    const edit = { type: "edit-key", clientId: ann, keyId: linkId, removesPolicy: true } as const;
    assert.equal(
      outcomesOf(catalog, send(1, 1), { ...remove(), ...asLink }, edit),
      `${outcome} unauthenticated file-not-found`,
    );
  }
});

test("Folder links: a user has 100 links, which leave its places for keys free", () => {
  const catalog = new TestCatalog();
  const own = { parent: user, provenBy: secretFingerprint(sha(user)) };
  const links = Array.from({ length: 100 }, (_, at) => addKey(id(0x200 + at), { ...own, link: view }));
  applyAll(catalog, addKey(user, { isUser: true }), ...links);
  assert.equal(outcomesOf(catalog, addKey(linkId, { ...own, link: view }), addKey(linkId, own)), "forbidden done");
});
