import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClientId } from "../../../node/base/ids.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import { readFolder } from "../../../node/catalog/folders/read-folders.ts";
import type { PublicName } from "../../../node/catalog/model/names.ts";
import {
  type PublicationChange,
  parsePublicName,
  readPublications,
  readPublicNameOwner,
} from "../../../node/catalog/tables/publications.ts";
import { ann, atLevel3, bob, refusal, register, TestCatalog } from "../support/fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";

const photos = publicName("photos");
const site = publicName("site");

function publicName(text: string): PublicName {
  const name = parsePublicName(text);
  assert.ok(name);
  return name;
}
function publish(clientId: ClientId, folder: string, change: PublicationChange): Command {
  return { type: "set-publication", clientId, folder, ...change };
}

test("Publications: a public name belongs to the first client that claims it, until its folder is unpublished", () => {
  const catalog = new TestCatalog();
  catalog.apply(register(bob));
  catalog.apply(publish(ann, "photos/", { name: photos, reads: ["*"] }));
  const byBob = publish(bob, "photos/", { name: photos, reads: ["*"] });
  assert.equal(refusal(catalog.apply(byBob)), "precondition-failed");
  assert.deepEqual([readPublicNameOwner(catalog, photos), readPublications(catalog, bob)], [ann, []]);
  catalog.apply(publish(ann, "photos/", { name: null }));
  catalog.apply(byBob);
  assert.deepEqual([readPublicNameOwner(catalog, photos), readPublications(catalog, ann)], [bob, []]);
  checkCatalog(catalog);
});

test("Publications: a change keeps omitted settings, and the name is released once no other setting remains", () => {
  const catalog = new TestCatalog();
  catalog.apply(publish(ann, "site/", { name: photos, reads: ["*"], indexPage: "index.html" }));
  catalog.apply(publish(ann, "site/", { name: site, lists: [""], indexPage: null }));
  const published = () => readFolder(catalog, ann, "site/")?.publication;
  assert.deepEqual(published(), { name: site, reads: ["*"], lists: [""] });
  assert.deepEqual([readPublicNameOwner(catalog, photos), readPublicNameOwner(catalog, site)], [undefined, ann]);
  assert.equal(refusal(catalog.apply(publish(ann, "other/", { name: site, reads: [""] }))), "precondition-failed");
  catalog.apply(publish(ann, "site/", { reads: null, lists: null }));
  assert.deepEqual([published(), readPublicNameOwner(catalog, site)], [undefined, undefined]);
  catalog.apply(publish(ann, "site/", { reads: ["*"] }));
  assert.equal(published(), undefined, "a folder without a name is not public");
});

test("Publications: a client with a public name cannot be removed, because the name would stay taken", () => {
  const catalog = new TestCatalog();
  catalog.apply(publish(ann, "photos/", { name: photos, reads: ["*"] }));
  assert.equal(refusal(catalog.apply({ type: "remove-client", clientId: ann, at: 9 })), "precondition-failed");
});

test("Publications at level 3: removing a client releases its public names", () => {
  const catalog = atLevel3();
  catalog.apply(publish(ann, "photos/", { name: photos, reads: ["*"] }));
  catalog.apply(publish(ann, "site/", { name: site, readsMarked: true }));
  catalog.apply({ type: "remove-client", clientId: ann, at: 9 });
  assert.deepEqual([readPublicNameOwner(catalog, photos), readPublicNameOwner(catalog, site)], [undefined, undefined]);
  assert.deepEqual(readPublications(catalog, ann), []);
});

test("Publications: a public name must be valid as a bucket name and as part of a host name", () => {
  for (const name of ["photos", "my-site.example", "0ab"]) assert.ok(parsePublicName(name), name);
  for (const name of ["ab", "Photos", "a_b", "127.0.0.1", "a..b", "-ab", "ab-", "a.-b", "a".repeat(64), "a/b", "é-abc"])
    assert.equal(parsePublicName(name), undefined, name);
});
