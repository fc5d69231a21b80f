/** Tests the console's list of public folders, against a fake node and without a browser. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { FakePage } from "./support/fake-page.ts";

const page = await FakePage.open();
const { endpoints, signInClient, signOut } = await import("../../console/state/session.ts");
const { publicFolders, readPublicFolders } = await import("../../console/state/files/public-folders.ts");

test("Console: the public folders load although the page learns of other nodes meanwhile", async () => {
  await signInClient({ clientId: "ann", secret: page.secret });
  const reading = readPublicFolders([""]);
  endpoints.value = [...endpoints.value, location.origin];
  await reading;
  assert.deepEqual(publicFolders.value, []);
});

test("Console: public folders that arrive after a sign-out are dropped", async () => {
  await signInClient({ clientId: "ann", secret: page.secret });
  const reading = readPublicFolders([""]);
  signOut();
  await reading;
  assert.equal(publicFolders.value, undefined);
});
