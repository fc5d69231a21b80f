/** Tests the console's downloads against a fake node, without a browser. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { FakePage } from "./support/fake-page.ts";

test("Console: a download runs without its details panel, reports its outcome, and is aborted on sign-out", async (t) => {
  const page = await FakePage.open();
  const saved: string[] = [];
  const link = { download: "", click: () => saved.push(link.download) };
  Object.assign(page.document, { createElement: () => link });
  // Mock the timer that keeps a saved download for several minutes.
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { signInClient, signOut } = await import("../../console/state/session.ts");
  const { download, downloads, clearFailure } = await import("../../console/state/transfers/downloads.ts");
  const signIn = () => signInClient({ clientId: "ann", secret: page.secret });
  await signIn();
  page.store("ann", "photos/cat", "a cat");

  const fetched = download("photos/cat");
  assert.deepEqual(downloads.value.get("photos/cat"), { share: 0 });
  await fetched;
  assert.deepEqual([saved, downloads.value.size], [["cat"], 0]);

  await download("photos/dog");
  const failed = downloads.value.get("photos/dog");
  assert.ok(failed !== undefined && "error" in failed && failed.error instanceof Error);
  clearFailure("photos/dog");
  assert.equal(downloads.value.size, 0);

  const held = Promise.withResolvers<void>();
  page.before = () => held.promise;
  const late = download("photos/cat");
  signOut();
  held.resolve();
  await late;
  assert.deepEqual([saved, downloads.value.size], [["cat"], 0], "the next user does not get the file");
});
