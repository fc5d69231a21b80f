/** Tests how the console's upload queue handles network outages, against a fake node and with mocked timers. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { FakePage } from "./support/fake-page.ts";

test("Console: deposits survive an outage", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval", "setTimeout"] });
  const page = await FakePage.open();
  const { signInClient, signOut } = await import("../../console/state/session.ts");
  const { deposits, depositFiles, stop } = await import("../../console/state/transfers/deposits.ts");
  const stages = () => deposits.value.map(({ stage }) => stage.type).join();
  /** Advances the mocked clock until the condition holds. */
  const until = async (condition: () => boolean) => {
    while (!condition()) {
      t.mock.timers.tick(100);
      await setImmediate();
    }
  };
  const names = ["1", "2", "3", "4", "5"];
  const drop = () => depositFiles(names.map((name) => ({ path: name, file: new File([name], name) })));
  await signInClient({ clientId: "ann", secret: page.secret });

  await t.test("no deposit fails during an outage, and all resume automatically afterwards", async () => {
    page.isOffline = true;
    drop();
    await until(() => stages() === "cut-off,cut-off,cut-off,waiting,waiting");
    const methods: string[] = [];
    page.before = (method) => void methods.push(method);
    await until(() => methods.length === 100);
    assert.ok(!methods.includes("PUT"), "no upload is attempted during the outage");
    page.isOffline = false;
    await until(() => stages() === "done,done,done,done,done");
    assert.equal(page.files.size, names.length);
  });

  await t.test(
    "a large upload keeps its progress through minutes of outage, and reports why it is stalled",
    async () => {
      deposits.value = [];
      const film = "film".repeat(3 * 1024 * 1024);
      let uploads = 0;
      page.before = (method, path) => {
        if (method === "POST" && path === "/v1/uploads") uploads++;
      };
      page.offlineAtBytes = film.length / 2;
      depositFiles([{ path: "film", file: new File([film], "film") }]);
      const stage = () => deposits.value[0]?.stage;
      const isRetrying = () => {
        const now = stage();
        return now?.type === "sending" && now.retryError !== undefined && now.sentBytes > 0;
      };
      await until(isRetrying);
      let ticks = 0;
      await until(() => ++ticks === 1200);
      assert.ok(isRetrying());
      page.offlineAtBytes = Number.POSITIVE_INFINITY;
      page.isOffline = false;
      await until(() => stage()?.type === "done");
      assert.equal(page.files.get("ann film")?.bytes, film);
      assert.equal(uploads, 1, "only the remaining bytes were sent again");
    },
  );

  await t.test(
    "an interrupted deposit can be stopped, and a deposit that is always interrupted eventually fails",
    async () => {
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
      signOut(); // aborts the other deposits
    },
  );
});
