import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { FakePage } from "./support/fake-page.ts";

test("Console: deposits outlast an outage", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval", "setTimeout"] });
  const page = await FakePage.open();
  const { signInClient, signOut } = await import("../../console/state/session.ts");
  const { deposits, depositFiles, stop } = await import("../../console/state/transfers/deposits.ts");
  const stages = () => deposits.value.map(({ stage }) => stage.type).join();
  /** Minutes pass while something is not so. */
  const until = async (isSo: () => boolean) => {
    while (!isSo()) {
      t.mock.timers.tick(100);
      await setImmediate();
    }
  };
  const names = ["1", "2", "3", "4", "5"];
  const drop = () => depositFiles(names.map((name) => ({ path: name, file: new File([name], name) })));
  await signInClient({ clientId: "ann", secret: page.secret });

  await t.test("none fails for the network, and all go on by themselves when it is back", async () => {
    page.isOffline = true;
    drop();
    await until(() => stages() === "cut-off,cut-off,cut-off,waiting,waiting");
    const asked: string[] = [];
    page.before = (method) => void asked.push(method);
    await until(() => asked.length === 100);
    assert.ok(!asked.includes("PUT"), "no bytes are sent in vain");
    page.isOffline = false;
    await until(() => stages() === "done,done,done,done,done");
    assert.equal(page.files.size, names.length);
  });

  await t.test("what has arrived of a film stays for minutes, and the page says why nothing moves", async () => {
    deposits.value = [];
    const film = "film".repeat(3 * 1024 * 1024);
    const sent: number[] = [];
    page.before = (method, path) => {
      if (method === "PATCH" && path.startsWith("/v1/uploads/")) sent.push(1);
    };
    page.offlineAtBytes = film.length / 2;
    depositFiles([{ path: "film", file: new File([film], "film") }]);
    const stage = () => deposits.value[0]?.stage;
    const isTold = () => {
      const now = stage();
      return now?.type === "sending" && now.retryError !== undefined && now.sentBytes > 0;
    };
    await until(isTold);
    let ticks = 0;
    await until(() => ++ticks === 1200);
    assert.ok(isTold());
    page.offlineAtBytes = Number.POSITIVE_INFINITY;
    page.isOffline = false;
    await until(() => stage()?.type === "done");
    assert.equal(page.files.get("ann film")?.bytes, film);
    assert.deepEqual(sent, [1, 1], "and only the rest was sent again");
  });

  await t.test("one that is cut off can be stopped, and one that breaks each time fails in the end", async () => {
    deposits.value = [];
    page.files.clear();
    page.before = (method, path) => {
      page.isOffline = method === "PUT" && path.endsWith("/2");
    };
    drop();
    await until(() => stages() === "done,failed,done,done,done");
    page.before = () => {
      page.isOffline = true;
    };
    deposits.value = [];
    drop();
    await until(() => stages().startsWith("cut-off"));
    const [first] = deposits.value;
    if (first !== undefined) stop([first]);
    assert.ok(stages().startsWith("stopped"));
    await until(() => stages() === "stopped,cut-off,cut-off,cut-off,waiting");
    signOut(); // which ends the others, too
  });
});
