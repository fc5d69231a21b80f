import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { describePublicParts } from "../../../../client/display/public-parts.ts";
import type { PublicFolders } from "../../../../client/wire/publish.ts";
import { HttpClient } from "../support/http-client.ts";
import { type S3RequestOptions } from "../support/s3-client.ts";
import { startS3Server } from "../support/start-server.ts";

const { cluster, s3 } = await startS3Server(1, { publicReadsPerMinute: 100_000 });
const api = await HttpClient.open(cluster, 0);

function allow(resources: string | readonly string[], Action = "s3:GetObject", more: object = {}): object {
  const Resource = [resources].flat().map((resource) => `arn:aws:s3:::${resource}`);
  return { Effect: "Allow", Principal: { AWS: ["*"] }, Action, Resource, ...more };
}
const policyOf = (...Statement: readonly object[]) => JSON.stringify({ Version: "2012-10-17", Statement });
const pathOf = (bucket: string, key: string) => `/${bucket}/${key.split("/").map(encodeURIComponent).join("/")}`;

/** The status of a signed request, or the code of its error. */
async function outcome(method: string, url: string, options: S3RequestOptions = {}): Promise<number | string> {
  const { status, text } = await s3.request(method, url, options);
  return /<Code>(\w+)</.exec(text)?.[1] ?? status;
}

async function setPolicy(bucket: string, ...statements: readonly object[]): Promise<void> {
  assert.equal(await outcome("PUT", `/${bucket}?policy`, { body: policyOf(...statements) }), 204);
}

async function fill(bucket: string, keys: readonly string[]): Promise<void> {
  await s3.request("PUT", `/${bucket}`);
  for (const key of keys) assert.equal(await outcome("PUT", pathOf(bucket, key), { body: key }), 200);
}

/** Those of `items` whose URL an anonymous reader gets. */
async function open(items: readonly string[], urlOf: (item: string) => string): Promise<readonly string[]> {
  const responses = await Promise.all(items.map((item) => s3.send("GET", urlOf(item))));
  return items.filter((_, at) => responses[at]?.status === 200);
}
const readable = (bucket: string, keys: readonly string[]) => open(keys, (key) => pathOf(bucket, key));

async function shownAccess(folder: string): Promise<string | undefined> {
  const { folders } = JSON.parse((await api.request("GET", "/v1/public-folders")).text) as PublicFolders;
  const entry = folders.find((each) => each.folder === folder);
  const words = { all: "all", some: "some", none: "none", list: "list", exceptions: "exceptions", write: "write" };
  return entry && describePublicParts(entry, words);
}

describe("bucket policy: resources", () => {
  const keys = ["a.jpg", "é.jpg", "ab.jpg", "A.JPG", "pictures/z", "u/pictures/x", "u/v/pictures/y", "u/private/x"];
  const nested = ["u/pictures/x", "u/v/pictures/y"];

  test("wildcards match anywhere, also in place of the bucket's name, and never reach another bucket", async () => {
    for (const bucket of ["app", "app2"]) await fill(bucket, keys);
    const expected: Readonly<Record<string, readonly string[]>> = {
      "app/*/pictures/*": nested,
      "app/?.jpg": ["a.jpg", "é.jpg"],
      "app/*.jpg": ["a.jpg", "é.jpg", "ab.jpg"],
      "app/a.jpg": ["a.jpg"],
      "app/u/pictures": [],
      "app*/pictures/*": ["pictures/z", ...nested],
      "app/**": keys,
      "app*": keys,
      "a?p/*": keys,
      "*": keys,
    };
    for (const [resource, readableKeys] of Object.entries(expected)) {
      await setPolicy("app", allow(resource));
      assert.deepEqual(await readable("app", keys), readableKeys, resource);
    }
    assert.deepEqual(await readable("app2", keys), []);
    assert.equal((await s3.send("PUT", "/app/a.jpg", { body: "x" })).status, 403);
  });

  test("a key with dot segments does not lead out of a pattern", async () => {
    await fill("dots", keys);
    await setPolicy("dots", allow("dots/*/pictures/*"));
    const detours = ["u/pictures/../private/x", "u/pictures/%2E%2E/private/x", "u/private/x?/pictures/"];
    assert.deepEqual(await open(detours, (path) => `/dots/${path}`), []);
  });

  test("listing follows the resource and the prefix, and StringEquals has no wildcards", async () => {
    await fill("listed", keys);
    const onPrefix = (operator: string, value: string) =>
      allow("listed", "s3:ListBucket", { Condition: { [operator]: { "s3:prefix": [value] } } });
    const prefixes = ["", "u/", "u/v/", "pictures/"];
    const cases: readonly (readonly [object, readonly string[], string])[] = [
      [allow("listed*", "s3:listbucket"), prefixes, "none, list"],
      [allow("listed/*", "s3:ListBucket"), [], "none"],
      [onPrefix("StringLike", "u/*"), ["u/", "u/v/"], "none, list (u/…)"],
      [onPrefix("StringEquals", "u/"), ["u/", "u/v/"], "none, list (u/…)"],
      [onPrefix("StringEquals", "*"), [], "none, list (*…)"],
    ];
    for (const [statement, listable, shown] of cases) {
      await setPolicy("listed", statement);
      assert.deepEqual(await open(prefixes, (prefix) => `/listed?list-type=2&prefix=${prefix}`), listable);
      assert.equal(await shownAccess("listed/"), shown);
    }
  });

  test("what cannot be honoured is refused, and the previous policy stays", async () => {
    await fill("strict", keys);
    await setPolicy("strict", allow("strict/a.jpg"));
    const onPrefix = { Condition: { StringLike: { "s3:prefix": "u/*" } } };
    const ambiguous = Array.from({ length: 15 }, (_, at) => `*${"?".repeat(7)}${at}${"x".repeat(1000)}`);
    const refused: readonly (readonly [object, RegExp])[] = [
      [allow("strict/*", "s3:PutObjectAcl"), /cannot be allowed to everyone/],
      [allow("strict/*", "s3:GetObjectVersion"), /cannot be allowed to everyone/],
      [allow(`strict/${"$".concat("{jwt:jti}")}/*`), /unknown variable/],
      [allow("strict/*", "s3:getobject", onPrefix), /does not apply to the Action/],
      [allow(["strict/*", "other/*"]), /invalid resource/],
      [allow(`strict/${"x".repeat(1089)}`), /invalid resource/],
      [allow(ambiguous), /too ambiguous/],
    ];
    for (const [statement, reason] of refused) {
      const { text } = await s3.request("PUT", "/strict?policy", { body: policyOf(statement) });
      assert.match(text, /MalformedPolicy/);
      assert.match(text, reason);
    }
    assert.deepEqual(await readable("strict", keys), ["a.jpg"]);
  });
});

describe("bucket policy: size", () => {
  const names = Array.from({ length: 400 }, (_, at) => `é-${at}.png`);
  const longest = "k".repeat(1024);
  const text = policyOf(allow(names.map((name) => `large/${name}`)), allow(`large/${longest}`));
  const padded = (sizeBytes: number) => text + "\n".repeat(sizeBytes - Buffer.byteLength(text));

  test("a policy of 20,480 bytes is applied and returned unchanged, and one more byte is refused", async () => {
    const keys = ["é-0.png", "é-399.png", longest, "é-400.png"];
    await fill("large", keys);
    assert.equal(await outcome("PUT", "/large?policy", { body: padded(20_481) }), "MalformedPolicy");
    assert.equal(await outcome("PUT", "/large?policy", { body: padded(20_480) }), 204);
    assert.equal((await s3.request("GET", "/large?policy")).text, padded(20_480));
    assert.deepEqual(await readable("large", keys), keys.slice(0, 3));
    assert.equal(await shownAccess("large/"), "some (é-0.png, é-1.png, é-2.png, +398)");
  });

  test("a policy that was saved with a byte order mark and CRLF is applied", async () => {
    await fill("saved", ["a"]);
    assert.equal(await outcome("PUT", "/saved?policy", { body: `\uFEFF${policyOf(allow("saved/?"))}\r\n` }), 204);
    assert.deepEqual(await readable("saved", ["a"]), ["a"]);
  });
});

describe("bucket policy: with other features", () => {
  test("a website serves only the pages that match", async () => {
    await fill("site", ["en/public/index.html", "en/drafts/index.html", "404.html"]);
    const body =
      "<WebsiteConfiguration><IndexDocument><Suffix>index.html</Suffix></IndexDocument><ErrorDocument><Key>404.html</Key></ErrorDocument></WebsiteConfiguration>";
    assert.equal(await outcome("PUT", "/site?website", { body }), 200);
    await setPolicy("site", allow("site/??/public/*"));
    const paths = ["en/public/", "en/public", "en/public/gone", "en/drafts/", "en/drafts", "en/gone"];
    const responses = await Promise.all(paths.map((path) => s3.send("GET", `/site/${path}`)));
    assert.deepEqual(
      responses.map(({ status }) => status),
      [200, 302, 404, 403, 403, 403],
    );
    assert.ok(responses.every(({ text }) => text !== "404.html"));
  });

  test("a subfolder is unpublished only if no name in it can match, and the bucket always", async () => {
    await fill("parts", ["en/public/a"]);
    await setPolicy("parts", allow("parts/??/public/*"));
    const unpublish = async (folder: string) => (await api.request("DELETE", `/v1/public-folders/${folder}`)).status;
    assert.deepEqual([await unpublish("parts/en/"), await unpublish("parts/en/drafts/")], [403, 204]);
    assert.equal(await shownAccess("parts/"), "some (??/public/*)");
    assert.equal(await unpublish("parts/"), 204);
    await fill("parts", ["en/public/b"]);
    assert.deepEqual(await readable("parts", ["en/public/a", "en/public/b"]), []);
    assert.equal(await outcome("GET", "/parts?policy"), "NoSuchBucketPolicy");
  });

  test("a noncurrent version of a matching key is private", async () => {
    await fill("kept", []);
    const body = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    await s3.request("PUT", "/kept?versioning", { body });
    const id = (await s3.request("PUT", "/kept/u/pictures/x", { body: "old" })).headers["x-amz-version-id"];
    await s3.request("PUT", "/kept/u/pictures/x", { body: "new" });
    await setPolicy("kept", allow("kept/*/pictures/*"));
    const queries = ["", `?versionId=${String(id)}`];
    assert.deepEqual(await open(queries, (query) => `/kept/u/pictures/x${query}`), [""]);
  });

  test("a restricted key may send public-read only where the policy is in force", async () => {
    await fill("shared", []);
    await setPolicy("shared", allow("shared/*/pictures/*"));
    const settings = { label: undefined, can: "write", folder: "shared/", endsAt: undefined } as const;
    const { key, secret } = await cluster.node(0).service.addKey(cluster.grant, settings);
    const options = { as: { clientId: key.keyId, secret }, body: "x", headers: { "x-amz-acl": "public-read" } };
    const upload = (name: string) => outcome("PUT", `/shared/${name}`, options);
    assert.deepEqual([await upload("u/pictures/x"), await upload("u/pictures")], [200, "AccessDenied"]);
    const body =
      "<PublicAccessBlockConfiguration><RestrictPublicBuckets>true</RestrictPublicBuckets></PublicAccessBlockConfiguration>";
    assert.equal(await outcome("PUT", "/shared?publicAccessBlock", { body }), 200);
    assert.deepEqual([await upload("u/pictures/y"), await shownAccess("shared/")], ["AccessDenied", "none"]);
    assert.deepEqual(await readable("shared", ["u/pictures/x"]), []);
  });
});
