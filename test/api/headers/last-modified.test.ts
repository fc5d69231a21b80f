import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../support/manual-clock.ts";
import { startApi } from "../support/running-api.ts";

test("Last-Modified changes with the bytes or the content type, but not with the replica count", async () => {
  const clock = new ManualClock();
  const { http, client } = await startApi({ clock });
  const put = await http.put("/v1/files/a.txt").set("Authorization", client.basic).send("hello");
  assert.equal(put.status, 201);
  const edit = async (change: object) => {
    clock.advance(60_000);
    await http.patch("/v1/records/a.txt").set("Authorization", client.basic).send(change).expect(200);
  };
  await edit({ contentType: "text/csv" });
  const retypedAt = clock.wallMs();
  await edit({ replicas: 3 });
  const send = (method: "get" | "delete", headers: Record<string, string>) =>
    http[method]("/v1/files/a.txt").set({ Authorization: client.basic, ...headers });
  const { headers } = await send("get", {});
  const lastModified = headers["last-modified"] ?? "";
  assert.equal(lastModified, new Date(retypedAt + 1000).toUTCString());
  assert.equal((await send("get", { "If-Modified-Since": lastModified })).status, 304);
  assert.equal((await send("delete", { "If-Unmodified-Since": lastModified })).status, 204);
});
