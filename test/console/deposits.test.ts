/** Tests the console's upload queue against a fake node, without a browser. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { until } from "../support/until.ts";
import { FakePage } from "./support/fake-page.ts";

test("Console: deposits", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const page = await FakePage.open();
  const { signInClient, signOut, hasExpired } = await import("../../console/state/session.ts");
  const { deposits, depositFiles, finished, retry, stop } = await import("../../console/state/transfers/deposits.ts");
  const { listing, readListing } = await import("../../console/state/files/listing.ts");
  const stages = () => deposits.value.map(({ stage }) => stage.type);
  const pickedFile = (name: string, bytes = name) => ({ path: name, file: new File([bytes], name) });
  const signIn = (clientId: string) => signInClient({ clientId, secret: page.secret });

  await t.test(
    "one client's queued deposits are neither shown to the next client nor stored in its account",
    async () => {
      await signIn("ann");
      await readListing();
      const held = Promise.withResolvers<void>();
      page.before = (method) => (method === "PUT" ? held.promise : undefined);
      depositFiles(["1", "2", "3", "4", "5"].map((name) => pickedFile(name)));
      signOut();
      await signIn("bob");
      assert.deepEqual([deposits.value.length, listing.value], [0, undefined]);
      held.resolve();
      depositFiles([pickedFile("his")]);
      await until("every deposit is done", () => stages().every((stage) => stage === "done"));
      assert.deepEqual(
        [...page.files.keys()].filter((key) => key.startsWith("bob")),
        ["bob his"],
      );
    },
  );

  await t.test("queued deposits survive a change of secret, and resume after the next sign-in", async () => {
    deposits.value = [];
    const held = Promise.withResolvers<void>();
    page.before = (method) => (method === "PUT" ? held.promise : undefined);
    depositFiles(["a", "b", "c", "d"].map((name) => pickedFile(name)));
    page.secret = "new";
    held.resolve();
    await until("the session has expired", () => hasExpired.value);
    await signIn("bob");
    await until("every deposit is done", () => stages().join() === "done,done,done,done");
    assert.ok(["a", "b", "c", "d"].every((name) => page.files.has(`bob ${name}`)));
  });

  await t.test("a confirmed replacement applies only to the version that the user was asked about", async () => {
    deposits.value = [];
    page.store("bob", "plan", "old");
    depositFiles([pickedFile("plan", "mine")]);
    const isNewer = () => deposits.value.map(({ stage }) => stage.type === "exists" && stage.isNewer);
    await until("the name is reported as taken", () => stages().join() === "exists");
    assert.deepEqual(isNewer(), [false]);
    page.store("bob", "plan", "somebody else's");
    retry(deposits.value);
    await until("the name is reported as taken", () => stages().join() === "exists");
    assert.deepEqual(isNewer(), [true], "the user is asked again, with the reason");
    assert.equal(page.files.get("bob plan")?.bytes, "somebody else's");
    page.files.delete("bob plan");
    retry(deposits.value);
    await until("every deposit is done", () => stages().join() === "done");
    assert.equal(page.files.get("bob plan")?.bytes, "mine");
  });

  await t.test("all deposits can be stopped at once, and keeping an existing file is not a failure", async () => {
    deposits.value = [];
    page.store("bob", "standing", "old");
    depositFiles([pickedFile("standing", "mine")]);
    await until("the name is reported as taken", () => stages().join() === "exists");
    const held = Promise.withResolvers<void>();
    page.before = (method) => (method === "PUT" ? held.promise : undefined);
    depositFiles(Array.from({ length: 1500 }, (_, at) => pickedFile(`mistake ${at}`)));
    const { size } = page.files;
    stop(deposits.value);
    assert.deepEqual(Object.groupBy(stages(), (stage) => stage).kept?.length, 1);
    assert.ok(stages().every((stage) => stage === "kept" || stage === "stopped"));
    assert.equal(finished.value.length, 1501);
    held.resolve();
    assert.equal(page.files.size, size);
  });

  await t.test("identical bytes under the same name are not a conflict", async () => {
    deposits.value = [];
    const { version } = page.store("bob", "photo", "as it was");
    page.store("bob", "list", "1, 2");
    depositFiles([pickedFile("photo", "as it was"), pickedFile("list", "1, 3")]);
    await until("the name is reported as taken", () => stages().join() === "done,exists");
    assert.deepEqual(deposits.value[0]?.stage, { type: "done", outcome: "unchanged" });
    assert.equal(page.files.get("bob photo")?.version, version);
  });

  await t.test("polling finds replicas that no event reported, and stops waiting for a deleted file", async () => {
    deposits.value = [];
    page.initialReplicas = 1;
    depositFiles([pickedFile("seen"), pickedFile("deleted")]);
    await until("the deposits replicate", () => stages().join() === "replicating,replicating");
    assert.equal(finished.value.length, 2, "they are deposited, and can be dismissed");
    page.store("bob", "seen", "seen");
    page.files.delete("bob deleted");
    t.mock.timers.tick(5000);
    await until("every deposit is done", () => stages().join() === "done,done");
  });
});
