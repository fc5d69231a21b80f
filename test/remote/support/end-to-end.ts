/** The whole life of a remote on a real store, driven through the library. */

import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { OperatorClient } from "../../../client/index.ts";
import { S3Store } from "../../../node/remote/s3/s3-store.ts";
import type { RemoteStoreSettings } from "../../../node/remote/types.ts";
import { InProcessServer, root } from "../../server/in-process-server.ts";
import { until } from "../../support/until.ts";
import { bytesOf, noiseBytes } from "./bytes.ts";

const { signal } = new AbortController();
const secretText = "words that the store must not see";
/** The large file is sent in several parts, and the others in a pack. */
const files = new Map([
  ["cold/empty", Buffer.alloc(0)],
  ["cold/private-name", Buffer.from(secretText)],
  ["cold/large", noiseBytes(17 * 1024 ** 2)],
]);

export async function testEndToEnd(t: TestContext, settings: RemoteStoreSettings): Promise<void> {
  await t.test("files go cold, are read after a restart, and return when the remote is removed", async (t) => {
    const server = await InProcessServer.create(t);
    await server.start();
    const client = server.client();
    const { remotes } = new OperatorClient({
      endpoints: [server.apiUrl],
      clientId: root.id,
      secret: root.secret,
      confirm: () => true,
    });
    const store = new S3Store({ ...settings, prefix: "cluster" });
    t.after(() => store.close());
    const keys = async () => (await store.list("", undefined, signal)).objects.map(({ key }) => key);
    const areOnlyOn = async (isRemote: boolean) => {
      const records = await Promise.all([...files.keys()].map((name) => client.stat(name)));
      return records.every(
        ({ placement }) =>
          placement.length > 0 &&
          placement.every(({ remote = false, state }) => remote === isRemote && state === "present"),
      );
    };
    const readAll = async () => {
      for (const [name, bytes] of files) assert.ok(bytes.equals(await (await client.get(name)).bytes()), name);
    };

    const address = `${settings.url}/${settings.bucket}/cluster`;
    // A scheduled backup would change the objects while the test reads them.
    await remotes.add({ name: "offsite", address, credentials: settings.credentials, backupEverySeconds: 0 });
    await client.rules.set({ folder: "cold/", remote: "offsite", replicas: 1 });
    for (const [name, bytes] of files) await client.put(name, bytes);
    await until("only the remote has the files", () => areOnlyOn(true));
    await server.start();

    await readAll();
    const range = { start: 8_000_000, end: 9_000_000 };
    const part = await (await client.get("cold/large", { range })).bytes();
    assert.ok(files.get("cold/large")?.subarray(range.start, range.end).equals(part));
    assert.partialDeepStrictEqual(await remotes.verify("offsite"), { files: files.size, damagedFiles: 0 });
    await remotes.backUp("offsite");
    for (const key of await keys()) {
      assert.match(key, /^(owner|(data|backups|marks|reserve)\/[0-9a-f-]+)$/);
      // The mark may advance meanwhile, and has no bytes.
      if (key.startsWith("marks/")) continue;
      const object = await bytesOf(store.get(key, undefined, signal));
      assert.ok(!object.includes(secretText) && !object.includes("private-name"), key);
    }

    // After the restart, the removal would otherwise wait for a copy to object.
    await remotes.set("offsite", { takeOver: true });
    await remotes.remove("offsite", { deleteObjects: true });
    await until("the remote is removed", async () => (await remotes.list()).length === 0);
    assert.deepEqual(await keys(), []);
    assert.ok(await areOnlyOn(false));
    await readAll();
  });
}
