import assert from "node:assert/strict";
import { once } from "node:events";
import { request } from "node:http";
import { test } from "node:test";
import { openWithUser } from "../s3/support/users.ts";

const { cluster, api } = await openWithUser(2);

test("Sessions: expiry lets a file's upload finish, and ends that of an archive", async () => {
  const { token, expiresAt } = JSON.parse((await api.request("POST", "/v1/sessions")).text);
  cluster.clock.advance(Date.parse(expiresAt) - cluster.clock.wallMs() - 1000);
  const start = async (method: string, path: string) => {
    const headers = { expect: "100-continue", "content-type": "application/x-tar", "content-length": 1024 };
    const auth = `${cluster.client}:${token}`;
    const sent = request({ host: "127.0.0.1", port: api.port, method, path, headers, auth, agent: false });
    await once(sent, "continue");
    return sent;
  };
  const [file, archive] = [await start("PUT", "/v1/files/slow"), await start("POST", "/v1/archive")];
  const [answered, aborted] = [once(file, "response"), once(archive, "error")];
  cluster.clock.advance(3000);
  await aborted;
  file.end(Buffer.alloc(1024));
  assert.equal((await answered)[0].resume().statusCode, 201);
});
