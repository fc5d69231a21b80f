/** Tests of keys whose rights differ by folder. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { presetActions } from "../../../../../client/base/rights.ts";
import type { CreatedKey, KeyRequest } from "../../../../../client/index.ts";
import { InProcessServer } from "../../../../server/in-process-server.ts";

test("Keys: rights by folder", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const api = server.client();
  const names = ["one/file", "one/closed/file", "two/file"];
  for (const name of names) await api.put(name, "text");
  const rights = [{ prefix: "/", actions: presetActions.full }];
  const statuses = ({ keyId: id, secret }: CreatedKey, method: string) =>
    Promise.all(
      names.map(
        async (name) =>
          (await server.s3(method, `/${name}`, { key: { id, secret }, ...(method === "PUT" && { body: "new" }) }))
            .status,
      ),
    );

  await t.test("each folder has its own rights, and adding does not replace", async () => {
    const given = [
      { prefix: "one/", actions: presetActions.add },
      { prefix: "two/", actions: presetActions.write },
    ];
    const key = await api.addKey({ can: "custom", rights: given });
    assert.deepEqual(key.rights, given);
    assert.deepEqual(await statuses(key, "PUT"), [412, 412, 200]);
  });

  await t.test("a user's key gets no more than the user, less its denials", async () => {
    await api.addUser({
      name: "ana",
      password: "a long password",
      rights: [{ prefix: "one/", actions: presetActions.read }],
    });
    const key = await server
      .client({ id: "ana", secret: "a long password" })
      .addKey({ can: "custom", rights, denied: ["one/closed/"] });
    assert.deepEqual([key.user, key.denied], ["ana", ["one/closed/"]]);
    assert.deepEqual(await statuses(key, "GET"), [200, 403, 403]);
    assert.deepEqual(await statuses(key, "PUT"), [403, 403, 403]);
  });

  await t.test("all rights do not make an administrator", async () => {
    const { keyId: id, secret } = await api.addKey({ can: "custom", rights });
    await assert.rejects(server.client({ id, secret }).addKey({ can: "custom", rights }), { status: 403 });
  });

  await t.test("a limit that would be ignored is refused", async () => {
    const requests: KeyRequest[] = [
      {} as KeyRequest,
      { can: "custom" },
      { can: "read", denied: ["one/"] },
      { can: "read", rights },
      { can: "custom", rights, folder: "one/" },
      { can: "custom", rights, folders: ["one/"] },
      { can: "custom", rights, admin: true },
      { can: "custom", rights: [{ prefix: "/", actions: presetActions.add }], denied: ["one/"] },
    ];
    for (const request of requests) await assert.rejects(api.addKey(request), { status: 400 }, JSON.stringify(request));
  });
});
