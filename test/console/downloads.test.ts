import assert from "node:assert/strict";
import { test } from "node:test";
import { FakePage } from "./support/fake-page.ts";

test("Console: a download goes on, and says how it ended, when its file is not looked at any more", async (t) => {
  const page = await FakePage.open();
  const saved: string[] = [];
  const link = { download: "", click: () => saved.push(link.download) };
  Object.assign(page.document, { createElement: () => link });
  // The browser keeps what it saves for some minutes.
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
  assert.deepEqual([saved, downloads.value.size], [["cat"], 0], "the next user gets nothing of it");
});
