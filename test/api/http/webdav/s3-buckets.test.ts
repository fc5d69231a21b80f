/** WebDAV in buckets that S3's programs have filled or configured. */

import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { test } from "node:test";
import { documents, openBuckets } from "../../s3/support/buckets.ts";
import { DavClient, setProperties, to } from "./dav-client.ts";

async function open() {
  const buckets = await openBuckets();
  return { ...buckets, dav: new DavClient(buckets.api) };
}

test("WebDAV and S3: a folder that only looks empty is not deleted", async () => {
  const { dav, requestOk } = await open();
  await requestOk("PUT", "/app");
  await requestOk("PUT", "/app/uploads//photo", { body: "the only copy" });
  assert.deepEqual(await dav.list("app/uploads/"), []);

  for (const folder of ["app/uploads/", "app/"]) assert.equal(await dav.status("DELETE", folder), 403);

  assert.equal((await requestOk("GET", "/app/uploads//photo")).text, "the only copy");
});

test("WebDAV and S3: a bucket is not renamed away from its lifecycle configuration", async () => {
  const { dav, requestOk } = await open();
  await dav.ok("MKCOL", "app");
  const body = documents.lifecycle;
  await requestOk("PUT", "/app?lifecycle", { body, headers: { "content-md5": hash("md5", body, "base64") } });

  assert.equal(await dav.status("MOVE", "app", to("renamed")), 403);

  await requestOk("GET", "/app?lifecycle");
});

test("WebDAV and S3: Object Lock refuses each property, and not the request that ends Explorer's upload", async () => {
  const { dav, requestOk } = await open();
  await requestOk("PUT", "/vault", { headers: { "x-amz-bucket-object-lock-enabled": "true" } });
  const headers = { "x-amz-object-lock-legal-hold": "ON", "content-md5": hash("md5", "kept", "base64") };
  await requestOk("PUT", "/vault/a", { body: "kept", headers });

  const { status, text } = await dav.send("PROPPATCH", "vault/a", {}, setProperties('<color xmlns="x">red</color>'));

  assert.deepEqual([status, /<D:status>(.*?)</.exec(text)?.[1]], [207, "HTTP/1.1 403 Forbidden"]);
});
