import assert from "node:assert/strict";
import { test } from "node:test";
import { HttpClient } from "../support/http-client.ts";
import { startS3Server } from "../support/start-server.ts";

const { cluster, s3 } = await startS3Server();
const api = await HttpClient.open(cluster, 0);

for (const [bucket, list] of [
  ["site", false],
  ["listed", true],
] as const) {
  await s3.request("PUT", `/${bucket}`);
  await s3.request("PUT", `/${bucket}/index.html`, { body: "home" });
  await s3.request("PUT", `/${bucket}/shop/index.html`, { body: "shop" });
  const body = JSON.stringify({ list, indexPage: "index.html" });
  await api.request("PUT", `/v1/public-folders/${bucket}/`, { headers: { "content-type": "application/json" }, body });
}

test("Public pages: a page is served regardless of its own query parameters", async () => {
  const queries = [
    "location=Lisbon",
    "policy=privacy",
    "website=example.org",
    "marker=12",
    "prefix=Dr",
    "events=concerts",
    "response-type=code",
    "tag=a&tag=b",
    "off=100%",
    "town=K%F6ln",
    "Signature=of-a-cdn",
    "list-type=grid",
  ];
  const pages = { "/site/": "home", "/site/shop/": "shop", "/site/shop/index.html": "shop" };
  const wrong: string[] = [];
  for (const [path, page] of Object.entries(pages))
    for (const query of queries)
      if ((await s3.send("GET", `${path}?${query}`)).text !== page) wrong.push(`${path}?${query}`);
  assert.deepEqual(wrong, []);
});

test("Public pages: the redirect to a folder keeps the query", async () => {
  const { status, headers } = await s3.send("GET", "/site/shop?brand=a%20b&tag=1&tag=2");
  assert.deepEqual([status, headers.location], [302, "./shop/?brand=a%20b&tag=1&tag=2"]);
});

test("Public pages: an S3 API request never gets the index page as its response", async () => {
  for (const url of [
    "/site?list-type=2",
    "/site?delimiter=%2F&prefix=",
    "/site?max-keys=1000",
    "/site?encoding-type=url",
    "/site?location",
    "/site/?location=",
    "/site?policy",
    "/site?versions",
    "/site/index.html?acl",
    "/site/index.html?uploadId=1",
    "/site/index.html?versionId=1",
  ])
    assert.equal((await s3.send("GET", url)).status, 403, url);
  for (const url of ["/listed?list-type=2", "/listed/?prefix=shop", "/listed?marker=a"])
    assert.match((await s3.send("GET", url)).text, /<Key>shop\/index.html</, url);
  assert.match((await s3.send("GET", "/listed?location")).text, /<LocationConstraint/);
  assert.equal((await s3.send("GET", "/listed/?location=Lisbon")).text, "home");
});
