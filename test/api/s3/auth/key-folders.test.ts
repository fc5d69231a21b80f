import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../../../client/index.ts";
import { versioning } from "../support/buckets.ts";
import { HttpClient } from "../support/http-client.ts";
import { startS3Server } from "../support/start-server.ts";

const inside = ["aaa/1", "aaa/2", "mmm/in/1", "mmm/too/1", "zzz/1"];
const outside = ["0", "aaa.1", "bbb/1", "mmm/1", "mmm/out/1", "zzz0/1"];

/** Each name has a current and a noncurrent version. The key's folders lie between those of other files. */
async function setUp() {
  const { cluster, s3 } = await startS3Server(1);
  const api = await HttpClient.open(cluster, 0);
  const endpoints = [`http://127.0.0.1:${api.port}`];
  const owner = new DepositoClient({ endpoints, clientId: cluster.client, secret: cluster.secret });
  const json = async (method: string, path: string, body?: unknown, key?: typeof as) => {
    const headers = { "content-type": "application/json" };
    const options = { ...(body !== undefined && { headers, body: JSON.stringify(body) }), ...(key && { as: key }) };
    const { status, text } = await api.request(method, path, options);
    assert.ok(status < 300, text);
    return JSON.parse(text) as Record<string, unknown>;
  };
  await json("PATCH", "/v1/rules", { folder: "", keepVersionsDays: 30 });
  for (const text of ["old", "new"]) {
    cluster.clock.advance(1000);
    for (const name of [...inside, ...outside]) await api.request("PUT", `/v1/files/${name}`, { body: text });
  }
  for (const bucket of ["empty", "ccc"]) await s3.request("PUT", `/${bucket}`);
  const folders = ["zzz/", "mmm/too/", "aaa/sub/", "aaa/", "empty/", "mmm/in/", "aaa/"];
  const created = await owner.addKey({ can: "write", folders });
  const as: { clientId: string; secret: string } = { clientId: created.keyId, secret: created.secret };
  /** Follows `next` one entry at a time, so that each gap between two folders is also one between two pages. */
  const pages = async (path: string, ...fields: string[]) => {
    const found: string[] = [];
    for (let after = ""; ;) {
      const page = await json("GET", `${path}&limit=1${after}`, undefined, as);
      const items = fields.flatMap((field) => page[field] as (string | { name?: string; prefix?: string })[]);
      found.push(...items.map((item) => (typeof item === "string" ? item : String(item.name ?? item.prefix))));
      if (typeof page["next"] !== "string") return found;
      after = `&after=${encodeURIComponent(page["next"])}`;
    }
  };
  return { cluster, s3, api, json, pages, as, created, owner };
}

const valuesOf = (xml: string, tag: string) =>
  [...xml.matchAll(new RegExp(`<${tag}>(.*?)</`, "g"))].map(([, text]) => text);

test("Key with several folders: every listing shows all its files and no others", async () => {
  const { s3, api, json, pages, as, created } = await setUp();
  assert.deepEqual(created.folders, ["aaa/", "empty/", "mmm/in/", "mmm/too/", "zzz/"]);
  assert.equal(created.folder, "aaa/, empty/, mmm/in/, mmm/too/, zzz/");
  assert.deepEqual(await pages("/v1/records?", "records"), inside);
  assert.deepEqual(await pages("/v1/records?delimiter=/", "records", "prefixes"), ["aaa/", "empty/", "mmm/", "zzz/"]);
  assert.deepEqual(await pages("/v1/records?delimiter=/&prefix=mmm/", "records", "prefixes"), ["mmm/in/", "mmm/too/"]);
  assert.deepEqual(await pages("/v1/versions?", "versions"), inside);
  assert.deepEqual(await pages("/v1/records?search=1", "records"), ["aaa/1", "mmm/in/1", "mmm/too/1", "zzz/1"]);
  for (const path of ["/v1/usage", "/v1/clients/me"])
    assert.equal((await json("GET", path, undefined, as))["files"], inside.length, path);
  assert.deepEqual((await json("GET", "/v1/cluster/what-if?nodes=n1", undefined, as))["names"], inside);
  const { text: archive } = await api.request("GET", "/v1/archive?prefix=", { as });
  assert.deepEqual(
    [...inside, "bbb/1", "mmm/1", "mmm/out/1"].filter((name) => archive.includes(name)),
    inside,
  );
  const xml = async (url: string) => (await s3.request("GET", url, { as })).text;
  assert.deepEqual(valuesOf(await xml("/"), "Name"), ["aaa", "empty", "mmm", "zzz"]);
  await s3.request("PUT", "/mmm?versioning", { body: versioning("Enabled") });
  for (const url of ["/mmm?list-type=2", "/mmm?versions"]) {
    assert.deepEqual(valuesOf(await xml(url), "Code"), ["AccessDenied"]);
    assert.deepEqual(valuesOf(await xml(`${url}&prefix=too/`), "Key"), ["too/1"]);
  }
});

test("Key with several folders: a request that could be read as all files is refused", async () => {
  const { owner } = await setUp();
  for (const scope of [{ folders: [] }, { folders: ["a/", ""] }, { folders: ["a"] }, { folder: "a/", folders: ["b/"] }])
    await assert.rejects(owner.addKey({ can: "read", ...scope }), { slug: "invalid-body" });
});
