import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import { basic } from "../../client/base/headers.ts";
import { InProcessServer, root } from "../server/in-process-server.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { signRequest } from "./s3/support/sign-request.ts";

useCheapKeyDerivation();

async function cachingOf(url: string, headers: Readonly<Record<string, string>> = {}) {
  const response = await fetch(url, { headers });
  await response.bytes();
  return `${response.status} ${response.headers.get("cache-control")}`;
}

test("Links: no shared cache may keep an answer", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const owner = server.client();
  const { s3: port, api } = server.ports;
  await owner.put("docs/plain.pdf", "private");
  const stored = "public, max-age=60, s-maxage=600";
  const put = { method: "PUT", url: "/docs/marked.pdf", body: "private", headers: { "cache-control": stored } };
  const headers = signRequest({ ...put, port, clientId: root.id, secret: root.secret, nowMs: Date.now() });
  assert.equal((await fetch(`http://127.0.0.1:${port}${put.url}`, { ...put, headers })).status, 200);

  await t.test("to a share link, whatever the file's own header says", async () => {
    const plain = await owner.share("docs/plain.pdf", { seconds: 60 });
    const marked = await owner.share("docs/marked.pdf", { seconds: 60 });
    assert.equal(await cachingOf(plain), "200 private, no-cache");
    assert.equal(await cachingOf(marked), "200 private, max-age=60");
    assert.equal(await cachingOf(marked, { range: "bytes=0-1" }), "206 private, max-age=60");
    assert.equal(await cachingOf(marked, { "if-none-match": "*" }), "304 private, max-age=60");
  });

  await t.test("to the guest of a folder", async () => {
    const { url } = await owner.folderLinks.create({ folder: "docs/", kind: "view" });
    const [id = "", secret = ""] = url.slice(url.lastIndexOf("/") + 1).split(".");
    const file = `http://127.0.0.1:${api}/v1/files/docs/marked.pdf`;
    assert.equal(await cachingOf(file, { authorization: basic(id, secret) }), "200 private, max-age=60");
  });

  await t.test("to a presigned URL, unless the object or the URL names another header, as at Amazon", async () => {
    const presigned = (target: string) => {
      const expires = Math.floor(Date.now() / 1000) + 600;
      const signature = createHmac("sha1", root.secret).update(`GET\n\n\n${expires}\n${target}`).digest("base64");
      const query = new URLSearchParams({ AWSAccessKeyId: root.id, Expires: `${expires}`, Signature: signature });
      return cachingOf(`http://127.0.0.1:${port}${target}${target.includes("?") ? "&" : "?"}${query.toString()}`);
    };
    assert.equal(await presigned("/docs/plain.pdf"), "200 private, no-cache");
    assert.equal(await presigned("/docs/missing.pdf"), "404 private, no-cache");
    assert.equal(await presigned("/docs/marked.pdf"), `200 ${stored}`);
    assert.equal(await presigned("/docs/plain.pdf?response-cache-control=public"), "200 public");
  });
});
