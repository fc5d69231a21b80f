import assert from "node:assert/strict";
import type { IncomingMessage } from "node:http";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { parseFileName } from "../../../../node/catalog/model/names.ts";
import { noPreconditions } from "../../../support/in-process-cluster.ts";
import { HttpClient } from "../support/http-client.ts";
import { elements, uploadIdOf } from "../support/responses.ts";
import { startS3Server } from "../support/start-server.ts";

const { cluster, s3 } = await startS3Server();
const api = await HttpClient.open(cluster, 0);
await s3.request("PUT", "/photos");

/** Sends a request to the HTTP API. */
async function send(method: string, path: string, fields: Readonly<Record<string, string>> = {}, body = "") {
  return await api.request(method, path, { headers: fields, body });
}

const storedHeaders = {
  "content-type": "text/html",
  "content-language": "de",
  "content-disposition": 'attachment; filename="Seite.html"',
  "cache-control": "public, max-age=60",
  expires: "Wed, 21 Oct 2099 07:28:00 GMT",
};
const comparedHeaders = [
  ...Object.keys(storedHeaders),
  "repr-digest",
  "deposito-version",
  "deposito-replicas",
  "accept-ranges",
];

test("Both APIs: S3 and the HTTP API return the same headers for a file", async () => {
  await s3.request("PUT", "/photos/page.html", { headers: storedHeaders, body: "<p>" });
  const [byS3, byHttp] = [
    await s3.request("HEAD", "/photos/page.html"),
    await send("HEAD", "/v1/files/photos/page.html"),
  ];
  const pickHeaders = (headers: IncomingMessage["headers"]) =>
    Object.fromEntries(comparedHeaders.map((name) => [name, headers[name]]));
  assert.deepEqual(pickHeaders(byHttp.headers), pickHeaders(byS3.headers));
  assert.deepEqual({ ...pickHeaders(byHttp.headers), ...storedHeaders }, pickHeaders(byHttp.headers));
  assert.match(byHttp.headers.vary ?? "", /Authorization/, "the same name is a different file for each client");
  const saved = await send("HEAD", "/v1/files/photos/page.html?download");
  assert.equal(saved.headers["content-disposition"], storedHeaders["content-disposition"]);
});

test("Both APIs: S3 responses vary by Authorization, and a 304 includes the caching headers", async () => {
  await s3.request("PUT", "/photos/kept.html", { headers: storedHeaders, body: "<p>" });
  const got = await s3.request("GET", "/photos/kept.html");
  const known = await s3.request("GET", "/photos/kept.html", {
    headers: { "if-none-match": String(got.headers.etag) },
  });
  assert.equal(known.status, 304);
  await s3.request("PUT", "/photos/plain.html", { body: "<p>" });
  const overridden = await s3.request("GET", "/photos/plain.html?response-cache-control=public");
  for (const { headers } of [got, known, overridden]) assert.match(headers.vary ?? "", /Authorization/);
  assert.deepEqual(
    [known.headers["cache-control"], known.headers.expires],
    [storedHeaders["cache-control"], storedHeaders.expires],
  );
});

test("Both APIs: a gzip file has Content-Encoding only if the request accepts gzip, and the bytes are the same either way", async () => {
  const gzipped = gzipSync("a page");
  const headers = { "content-encoding": "gzip", "x-amz-content-sha256": "UNSIGNED-PAYLOAD" };
  await s3.request("PUT", "/photos/page.gz", { headers, body: gzipped as unknown as string });
  for (const [accepted, coding] of [
    [{}, "gzip"],
    [{ "accept-encoding": "gzip, br" }, "gzip"],
    [{ "accept-encoding": "identity" }, undefined],
  ] as const) {
    const got = await send("GET", "/v1/files/photos/page.gz", accepted);
    assert.deepEqual([got.headers["content-encoding"], got.bytes.equals(gzipped)], [coding, true]);
    assert.equal(got.headers.vary, "Origin, Accept-Encoding");
  }
});

test("Both APIs: a shared page is sandboxed, even if the link overrides its content type", async () => {
  await s3.request("PUT", "/photos/cat.png", { headers: { "content-type": "image/png" }, body: "a cat" });
  const policy = async (url: string) => String((await s3.request("GET", url)).headers["content-security-policy"]);
  const isSandboxed = /^sandbox (?!.*same-origin)/;
  assert.match(await policy("/photos/page.html"), isSandboxed);
  assert.match(await policy("/photos/cat.png?response-content-type=image%2Fsvg%2Bxml"), isSandboxed);
  assert.match(await policy("/photos/cat.png?response-content-type=image%2Fpng%2Ctext%2Fhtml"), isSandboxed);
  assert.equal(await policy("/photos/cat.png"), "undefined");
});

test("Both APIs: other sites may embed a file through an S3 link, but not with a user's stored login", async () => {
  const byLink = await s3.request("GET", "/photos/cat.png");
  assert.deepEqual(
    [byLink.headers["cross-origin-resource-policy"], byLink.headers["x-content-type-options"]],
    ["cross-origin", "nosniff"],
  );
  for (const path of ["/v1/files/photos/cat.png", "/v1/records", "/v1/files/missing"])
    assert.equal((await send("GET", path)).headers["cross-origin-resource-policy"], "same-origin", path);
});

/** Formats an HTTP date with UTC instead of GMT, as some programs do. */
const utc = (ms: number) => new Date(ms).toUTCString().replace("GMT", "UTC");

test("Both APIs: every If-Unmodified-Since condition is enforced, even if its date ends in UTC", async () => {
  const past = { "if-unmodified-since": utc(cluster.clock.wallMs() - 3_600_000) };
  const path = "/photos/plan";
  assert.equal((await s3.request("PUT", path, { body: "newer" })).status, 200);
  assert.equal((await s3.request("GET", path, { headers: past })).status, 412);
  assert.equal((await s3.request("PUT", path, { headers: past, body: "other" })).status, 412);
  assert.equal((await s3.request("DELETE", path, { headers: past })).status, 412);
  const copy = { "x-amz-copy-source": path, "x-amz-copy-source-if-unmodified-since": past["if-unmodified-since"] };
  assert.equal((await s3.request("PUT", "/photos/copy", { headers: copy })).status, 412);
  assert.equal((await send("DELETE", `/v1/files${path}`, past)).status, 412);
  assert.equal((await s3.request("GET", path)).text, "newer");
  const now = { "if-unmodified-since": utc(cluster.clock.wallMs() + 1000) };
  assert.equal((await s3.request("PUT", path, { headers: now, body: "other" })).status, 200);
});

test("Both APIs: a condition with an invalid date is refused instead of ignored", async () => {
  const headers = { "if-unmodified-since": "yesterday" };
  await s3.request("PUT", "/photos/kept", { body: "kept" });
  assert.equal((await s3.request("DELETE", "/photos/kept", { headers })).status, 400);
  assert.equal((await send("DELETE", "/v1/files/photos/kept", headers)).status, 400);
  assert.equal((await send("GET", "/v1/files/photos/kept", headers)).status, 400);
  assert.equal((await s3.request("GET", "/photos/kept")).text, "kept");
});

test("Both APIs: a name with control characters is the same in both, and corrupts no header or listing", async () => {
  await s3.request("PUT", "/photos/odd/Icon%0D%0Ax:%20y", { body: "an icon" });
  const got = await send("GET", "/v1/files/photos/odd/Icon%0D%0Ax:%20y?download");
  assert.deepEqual([got.status, got.bytes.toString(), got.headers["x"]], [200, "an icon", undefined]);
  assert.match(got.headers["content-disposition"] ?? "", /^attachment; filename=.*Icon%0D%0Ax/);
  const { records } = JSON.parse((await send("GET", "/v1/records?prefix=photos/odd/")).bytes.toString()) as {
    readonly records: readonly { readonly name: string }[];
  };
  assert.deepEqual(
    records.map(({ name }) => name),
    ["photos/odd/Icon\r\nx: y"],
  );
});

test("API: a request with the same Idempotency-Key but different preconditions is not treated as a retry", async () => {
  const json = { "content-type": "application/json" };
  const changes = [
    ["PUT", "/v1/files/photos/keyed", { "if-none-match": "*" }, "bytes"],
    [
      "PATCH",
      "/v1/records/photos/keyed",
      { ...json, "if-unmodified-since": "Wed, 21 Oct 2099 07:28:00 GMT" },
      '{"replicas":1}',
    ],
    ["DELETE", "/v1/files/photos/keyed", { "if-match": "*" }, ""],
  ] as const;
  for (const [method, path, conditions, body] of changes) {
    const fields = { "idempotency-key": `the key of ${method}` };
    const first = await send(method, path, { ...fields, ...conditions }, body);
    const again = await send(method, path, { ...fields, ...conditions }, body);
    assert.deepEqual([again.status, again.bytes], [first.status, first.bytes], method);
    for (const others of [{}, { "if-match": '"another"' }]) {
      const other = await send(method, path, { ...fields, ...(method === "PATCH" ? json : {}), ...others }, body);
      assert.deepEqual([other.status, /Idempotency-Key/.test(other.bytes.toString())], [412, true], method);
    }
  }
});

test("API: an Idempotency-Key used for a rename with overwrite cannot be reused for one without", async () => {
  for (const name of ["first", "second"]) await send("PUT", `/v1/files/photos/${name}`, {}, name);
  const rename = (overwrite: boolean) => {
    const fields = { "content-type": "application/json", "idempotency-key": "one rename" };
    return send("PATCH", "/v1/records/photos/first", fields, JSON.stringify({ name: "photos/second", overwrite }));
  };
  for (let times = 0; times < 2; times += 1) assert.equal((await rename(true)).status, 200);
  assert.match((await rename(false)).bytes.toString(), /Idempotency-Key/);
});

test("Both APIs: a non-ASCII content type stored through S3 is returned unchanged", async () => {
  const type = Buffer.from('application/pdf; name="Müller.pdf"').toString("latin1");
  await s3.request("PUT", "/photos/letter", { headers: { "content-type": type }, body: "a letter" });
  for (const { headers } of [await s3.request("HEAD", "/photos/letter"), await send("HEAD", "/v1/files/photos/letter")])
    assert.equal(headers["content-type"], type);
});

test("S3: a header that is too long to store is refused before any part is sent, and the error names it", async () => {
  for (const field of ["Content-Type", "Content-Disposition"])
    for (const [method, url] of [
      ["PUT", "/photos/long"],
      ["POST", "/photos/long?uploads"],
    ] as const) {
      const { status, text } = await s3.request(method, url, {
        headers: { [field.toLowerCase()]: `a/${"b".repeat(5000)}` },
      });
      assert.deepEqual([status, text.includes(field)], [400, true], `${method}: ${text}`);
    }
});

test("S3: an object is readable even if an earlier release stored metadata under an invalid header name", async () => {
  await s3.request("PUT", "/photos/named", { body: "bytes" });
  const metadata = { attributes: { metadata: { "my title": "lost", title: "kept" } } };
  const name = parseFileName("photos/named");
  await cluster.node(0).service.edit({ grant: cluster.grant, name, metadata, preconditions: noPreconditions });
  const { status, headers } = await s3.request("GET", "/photos/named");
  assert.deepEqual([status, headers["x-amz-meta-title"], headers["x-amz-missing-meta"]], [200, "kept", "1"]);
});

test("Both APIs: the ETag that a browser received works as a precondition for changes", async () => {
  const shownTag = async () => {
    await send("PUT", "/v1/files/photos/shown", {}, "shown");
    return String((await send("HEAD", "/v1/files/photos/shown", { "sec-fetch-dest": "document" })).headers.etag);
  };
  const changes = [{ name: "photos/shown", remove: true, ifMatch: await shownTag() }];
  const batch = await send("POST", "/v1/changes", { "content-type": "application/json" }, JSON.stringify({ changes }));
  assert.match(batch.text, /"removed"/);
  assert.equal(
    (await s3.request("DELETE", "/photos/shown", { headers: { "if-match": await shownTag() } })).status,
    204,
  );
});

test("S3: an unfinished upload is listed with the storage class that it was created with", async () => {
  const created = await s3.request("POST", "/photos/classed?uploads", {
    headers: { "x-amz-storage-class": "REPLICAS_1" },
  });
  for (const url of ["/photos?uploads&prefix=classed", `/photos/classed?uploadId=${uploadIdOf(created)}`])
    assert.deepEqual(elements((await s3.request("GET", url)).text, "StorageClass"), ["REPLICAS_1"], url);
});

test("Both APIs: after a clock was ahead, only the date of the current bytes satisfies a condition", async (t) => {
  for (const [client, path] of [
    [s3, "/photos/ahead"],
    [api, "/v1/files/photos/ahead-too"],
  ] as const) {
    const upload = async (body: string) => {
      await client.request("PUT", path, { body });
      cluster.clock.advance(2000);
      return String((await client.request("GET", path)).headers["last-modified"]);
    };
    const statusesFor = async (date: string) => [
      (await client.request("GET", path, { headers: { "if-modified-since": date } })).status,
      (await client.request("GET", path, { headers: { "if-unmodified-since": date } })).status,
      (await client.request("DELETE", path, { headers: { "if-unmodified-since": date } })).status,
    ];
    const wallMs = cluster.clock.wallMs.bind(cluster.clock);
    const { mock } = t.mock.method(cluster.clock, "wallMs", () => wallMs() + 30_000);
    const first = await upload("first");
    mock.restore();
    const [second, third] = [await upload("second"), await upload("third")];
    assert.ok(Date.parse(third) <= wallMs());
    cluster.clock.advance(40_000);
    assert.deepEqual(await statusesFor(first), [200, 412, 412]);
    assert.deepEqual(await statusesFor(second), [200, 412, 412]);
    assert.deepEqual(await statusesFor(third), [304, 200, 204]);
  }
});
