import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { publicPartOf } from "../../../../client/display/public-parts.ts";
import type { PublicFolders } from "../../../../client/wire/publish.ts";
import type { ClusterStatusJson } from "../../../../client/wire.ts";
import { bucketPoliciesKey } from "../../../../node/catalog/tables/keys.ts";
import { publicRead, versioning } from "../support/buckets.ts";
import { elements } from "../support/responses.ts";
import { S3Client, type S3RequestOptions } from "../support/s3-client.ts";
import { openWithUser, type Send } from "../support/users.ts";

const { cluster, service, replication, s3, api, owner, user, allow, key } = await openWithUser();
const alice = { Principal: { AWS: ["arn:aws:iam:::user/alice"] } };

function statement(Effect: "Allow" | "Deny", actions: string, resources: string, more: object = {}): object {
  const Action = actions.split(" ").map((action) => `s3:${action}`);
  const Resource = resources.split(" ").map((resource) => `arn:aws:s3:::${resource}`);
  return { Effect, Principal: "*", Action, Resource, ...more };
}

const policyOf = (...Statement: readonly object[]) => ({ body: JSON.stringify({ Version: "2012-10-17", Statement }) });

const anyone = (line: string, options?: S3RequestOptions) => {
  const [method = "", path = ""] = line.split(" ");
  return s3.send(method, path, options);
};

/** Creates a bucket with these keys, and then gives it the policy. */
async function create(bucket: string, keys: readonly string[], ...statements: readonly object[]): Promise<void> {
  await owner(`PUT /${bucket}`);
  for (const each of keys) await owner(`PUT /${bucket}/${each}`, { body: each });
  await owner(`PUT /${bucket}?policy`, policyOf(...statements));
}

/** Sends the requests in order, and compares their statuses. */
async function expect(send: typeof anyone | Send, expected: Readonly<Record<string, number>>): Promise<void> {
  const actual: Record<string, number> = {};
  for (const line of Object.keys(expected)) actual[line] = (await send(line)).status;
  assert.deepEqual(actual, expected);
}

async function report(folder: string) {
  const { folders }: PublicFolders = JSON.parse((await owner("GET /v1/public-folders")).text);
  return folders.find((each) => each.folder === folder);
}

describe("bucket policy: signed requests", () => {
  test("a Deny binds the owner, a key and a user in both APIs, and no other bucket", async () => {
    await create("denied", ["kept/a", "b"], statement("Deny", "GetObject PutObject DeleteObject", "denied/kept/*"));
    await owner("PUT /denied-not");
    await owner("PUT /denied-not/kept/a");
    await allow({ "": ["list", "get", "add", "put", "delete"] });
    for (const as of [{ clientId: cluster.client, secret: cluster.secret }, await key("write"), undefined]) {
      const send: Send = async (line) => {
        const [method = "", path = ""] = line.split(" ");
        return as === undefined
          ? await user(line)
          : await (path.startsWith("/v1/") ? api : s3).request(method, path, { as });
      };
      for (const root of ["", "/v1/files"]) {
        const refused = ["GET", "PUT", "DELETE"].map((method) => [`${method} ${root}/denied/kept/a`, 403]);
        const allowed = { [`GET ${root}/denied/b`]: 200, [`GET ${root}/denied-not/kept/a`]: 200 };
        await expect(send, { ...Object.fromEntries(refused), ...allowed });
      }
    }
  });

  test("a Deny of everything leaves the owner the policy, and nobody else", async () => {
    const all = statement("Deny", "*", "locked locked/*");
    await create("locked", ["a"], all);
    await allow({ "locked/": ["list", "get", "bucket", "configure"] });
    await expect(user, { "GET /locked?policy": 403, "DELETE /locked?policy": 403 });
    assert.equal((await s3.request("GET", "/locked/a")).status, 403);
    assert.equal((await owner("GET /locked?policy")).text, policyOf(all).body);
    await owner("PUT /locked?policy", policyOf(all, all));
    await expect(owner, { "DELETE /locked?policy": 204, "GET /locked/a": 200 });
  });

  test("a named user gains what is named, and loses it with the policy", async () => {
    await allow({});
    await create("named", ["hers/a", "b"], statement("Allow", "GetObject", "named/hers/*", alice));
    const refused = { "GET /named/b": 403, "PUT /named/hers/a": 403, "DELETE /named/hers/a": 403, "GET /named": 403 };
    await expect(user, { "GET /named/hers/a": 200, "GET /v1/files/named/hers/a": 200, ...refused });
    await expect(anyone, { "GET /named/hers/a": 403 });
    assert.equal(await report("named/"), undefined);
    await owner("PUT /named?policy", policyOf(statement("Allow", "PutObject DeleteObject", "named/hers/*", alice)));
    await expect(user, { "GET /named/hers/a": 403, "PUT /named/hers/c": 200, "DELETE /named/hers/a": 204 });
    await owner("DELETE /named?policy");
    await expect(user, { "PUT /named/hers/d": 403 });
  });

  test("an unknown user and another account are refused by name", async () => {
    await owner("PUT /foreign");
    for (const [AWS, reason] of [
      ["arn:aws:iam:::user/bob", /bob is not a user of this client/],
      ["arn:aws:iam::123456789012:user/alice", /another account/],
      ["arn:aws:iam::123456789012:root", /not a user of this client/],
    ] as const) {
      const policy = policyOf(statement("Allow", "GetObject", "foreign/*", { Principal: { AWS } }));
      assert.match((await s3.request("PUT", "/foreign?policy", policy)).text, reason);
    }
  });
});

describe("bucket policy: conditions", () => {
  test("behind an untrusted proxy, an Allow for an address does not apply, and a Deny does", async () => {
    await create(
      "lan",
      ["allowed", "denied"],
      statement("Allow", "GetObject", "lan/allowed", { Condition: { IpAddress: { "aws:SourceIp": "127.0.0.0/8" } } }),
      statement("Allow", "GetObject", "lan/denied"),
      statement("Deny", "GetObject", "lan/denied", { Condition: { IpAddress: { "aws:SourceIp": "192.0.2.0/24" } } }),
    );
    const statusesWith = (headers: Record<string, string>) =>
      Promise.all(
        ["/lan/allowed", "/lan/denied"].map(async (path) => (await s3.send("GET", path, { headers })).status),
      );
    assert.deepEqual(await statusesWith({}), [200, 200]);
    assert.deepEqual(await statusesWith({ "x-forwarded-for": "192.0.2.7" }), [403, 403]);
  });

  test("the address and the protocol come from a proxy's headers only if it is trusted", async () => {
    const office = { Condition: { IpAddress: { "aws:SourceIp": "192.0.2.0/24" } } };
    const plain = { Condition: { Bool: { "aws:SecureTransport": "false" } } };
    const statements = [
      statement("Allow", "GetObject", "office/*", office),
      statement("Deny", "*", "office/tls", plain),
    ];
    await create("office", ["a", "tls"], ...statements);
    const proxied = await S3Client.openAsProxy(cluster, 0);
    const headers = { "x-forwarded-for": "192.0.2.7", "x-forwarded-proto": "https" };
    const responses = await Promise.all([
      proxied.send("GET", "/office/tls", { headers }),
      proxied.request("GET", "/office/tls", { headers }),
      proxied.send("GET", "/office/a", { headers: { "x-forwarded-for": "198.51.100.7" } }),
      proxied.send("GET", "/office/tls", { headers: { ...headers, "x-forwarded-proto": "http" } }),
      s3.send("GET", "/office/a", { headers }),
      s3.request("GET", "/office/tls", { headers }),
    ]);
    assert.deepEqual(
      responses.map(({ status }) => status),
      [200, 200, 403, 403, 403, 403],
    );
  });

  test("a file that depends on the referrer is not reported as readable by all", async () => {
    const linked = { Condition: { StringLike: { "aws:Referer": "https://a.test/*" } } };
    await create("linked", ["a"], statement("Allow", "GetObject", "linked/*", linked));
    const from = async (referer: string) => (await anyone("GET /linked/a", { headers: { referer } })).status;
    assert.deepEqual([await from("https://a.test/page"), await from("https://b.test/")], [200, 403]);
    await expect(anyone, { "GET /linked/a": 403, "GET /linked/missing": 403 });
    const shown = await report("linked/");
    assert.deepEqual([shown?.files, shown && publicPartOf(shown, "linked/")], ["some", "some"]);
  });
});

describe("bucket policy: anonymous writes", () => {
  const writes = "PutObject DeleteObject AbortMultipartUpload ListMultipartUploadParts";
  const dropBox = (bucket: string) => [
    statement("Allow", writes, `${bucket}/in/*`),
    statement("Allow", "ListBucketMultipartUploads", bucket),
  ];
  const start = async (send: typeof anyone | Send, path: string) =>
    elements((await send(`POST ${path}?uploads`)).text, "UploadId")[0];

  test("uploads and deletions reach the named keys, and nothing is read or configured", async () => {
    await create("drop", ["in/a", "private"], ...dropBox("drop"));
    await owner("PUT /closed");
    await expect(anyone, { "PUT /drop/in/b": 200, "PUT /drop/in/a": 200, "DELETE /drop/in/b": 204 });
    const refused = [
      "PUT /drop/b",
      "DELETE /drop/private",
      "POST /drop/b?uploads",
      "PUT /closed/in/a",
      "PUT /missing",
      "GET /drop/in/a",
      "GET /drop",
      "GET /drop?versions&uploads",
      "PUT /drop",
      "DELETE /drop",
      ...["acl", "tagging", "retention", "legal-hold"].map((name) => `PUT /drop/in/a?${name}`),
      ...["policy", "acl", "cors", "tagging", "lifecycle", "versioning", "website"].map((name) => `PUT /drop?${name}`),
      "DELETE /drop?policy",
      "DELETE /drop?publicAccessBlock",
      "DELETE /drop/in/a?tagging",
    ];
    await expect(anyone, Object.fromEntries(refused.map((line) => [line, 403])));
    const body = "<Delete><Object><Key>in/a</Key></Object><Object><Key>private</Key></Object></Delete>";
    const { text } = await anyone("POST /drop?delete", { body });
    assert.match(text, /<Deleted><Key>in\/a<.*<Error><Key>private<\/Key><Code>AccessDenied/s);
    assert.deepEqual(elements((await owner("GET /drop")).text, "Key"), ["private"]);
  });

  test("no header copies a private file, publishes or locks, and no version is removed", async () => {
    await owner("PUT /vault", { headers: { "x-amz-bucket-object-lock-enabled": "true" } });
    await owner("PUT /vault?versioning", { body: versioning("Enabled") });
    await owner("PUT /vault/private", { body: "private" });
    await owner("PUT /vault?policy", policyOf(...dropBox("vault")));
    const id = String((await owner("PUT /vault/in/a")).headers["x-amz-version-id"]);
    const until = new Date(cluster.clock.wallMs() + 86_400_000).toISOString();
    for (const headers of [
      { "x-amz-copy-source": "/vault/private" },
      { "x-amz-copy-source": "/vault/in/a" },
      { "x-amz-copy-source": "/all-files/vault/private" },
      publicRead,
      { "x-amz-object-lock-legal-hold": "ON" },
      { "x-amz-object-lock-mode": "COMPLIANCE", "x-amz-object-lock-retain-until-date": until },
    ])
      assert.equal((await anyone("PUT /vault/in/b", { headers })).status, 403, JSON.stringify(headers));
    const part = `PUT /vault/in/b?partNumber=1&uploadId=${await start(anyone, "/vault/in/b")}`;
    assert.equal((await anyone(part, { headers: { "x-amz-copy-source": "/vault/private" } })).status, 403);
    await expect(anyone, { [`DELETE /vault/in/a?versionId=${id}`]: 403, "DELETE /vault/in/a": 204 });
    const body = `<Delete><Object><Key>in/a</Key><VersionId>${id}</VersionId></Object></Delete>`;
    assert.match((await anyone("POST /vault?delete", { body })).text, /AccessDenied/);
    await owner(`GET /vault/in/a?versionId=${id}`);
  });

  test("an upload in parts works, and shows neither the owner nor the owner's uploads", async () => {
    await create("parts", [], ...dropBox("parts"));
    const [own, owners] = [await start(anyone, "/parts/in/a"), await start(owner, "/parts/in/b")];
    const { etag } = (await anyone(`PUT /parts/in/a?partNumber=1&uploadId=${own}`, { body: "a part" })).headers;
    const [uploads, parts] = [await anyone("GET /parts?uploads"), await anyone(`GET /parts/in/a?uploadId=${own}`)];
    assert.deepEqual([elements(uploads.text, "Key"), elements(parts.text, "Size")], [["in/a"], ["6"]]);
    assert.ok(!(uploads.text + parts.text).includes(cluster.client));
    const foreign = ["GET", "DELETE", "PUT"].map((method) => `${method} /parts/in/b?uploadId=${owners}`);
    await expect(anyone, { [`${foreign[0]}`]: 404, [`${foreign[1]}`]: 404, [`${foreign[2]}&partNumber=1`]: 404 });
    const body = `<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>${etag}</ETag></Part></CompleteMultipartUpload>`;
    assert.match((await anyone(`POST /parts/in/a?uploadId=${own}`, { body })).text, /<ETag>/);
    assert.equal((await owner("GET /parts/in/a")).text, "a part");
    await expect(anyone, { [`DELETE /parts/in/c?uploadId=${await start(anyone, "/parts/in/c")}`]: 204 });
  });

  test("a form needs no signature for the named keys", async () => {
    await create("forms", [], ...dropBox("forms"));
    const post = async (fields: Readonly<Record<string, string>>) => {
      const body = new FormData();
      for (const [name, value] of Object.entries(fields)) body.set(name, value);
      body.set("file", new Blob(["sent"]), "a.txt");
      const response = await fetch(`http://127.0.0.1:${s3.port}/forms`, { method: "POST", body });
      await response.arrayBuffer();
      return response.status;
    };
    const statuses = [
      await post({ key: "in/a" }),
      await post({ key: "b" }),
      await post({ key: "in/c", acl: "public-read" }),
    ];
    assert.deepEqual(statuses, [204, 403, 403]);
    assert.deepEqual(elements((await owner("GET /forms")).text, "Key"), ["in/a"]);
  });

  test("the preflight of a write follows the bucket's CORS rules", async () => {
    await create("browser", [], ...dropBox("browser"));
    const rule = "<AllowedMethod>PUT</AllowedMethod><AllowedOrigin>https://a.test</AllowedOrigin>";
    await owner("PUT /browser?cors", { body: `<CORSConfiguration><CORSRule>${rule}</CORSRule></CORSConfiguration>` });
    const from = async (origin: string) =>
      (await anyone("OPTIONS /browser/in/a", { headers: { origin, "access-control-request-method": "PUT" } })).status;
    assert.deepEqual([await from("https://a.test"), await from("https://b.test")], [200, 403]);
  });

  test("the public name leads to the bucket of its owner, not to another client's of that name", async () => {
    const { client, secret } = await service.registerClient(undefined);
    const as = { clientId: client.clientId, secret };
    await create("twin", [], ...dropBox("twin"));
    await owner("PUT /twin", { as });
    assert.equal((await s3.request("PUT", "/twin?policy", { as, ...policyOf(...dropBox("twin")) })).status, 409);
    await expect(anyone, { "PUT /twin/in/a": 200 });
    assert.deepEqual(elements((await owner("GET /twin", { as })).text, "Key"), []);
  });

  test("reports name the keys that are open, and only a folder outside them can be unpublished", async () => {
    await create("told", [], ...dropBox("told"));
    const shown = await report("told/");
    assert.deepEqual([shown?.files, shown?.writePatterns], ["none", ["in/*"]]);
    const parts = ["told/", "told/in/", "told/out/"].map((folder) => shown && publicPartOf(shown, folder));
    assert.deepEqual(parts, ["some", "some", undefined]);
    const causes = async (prefix: string) =>
      elements((await owner(`GET /told?policyStatus&x-deposito-prefix=${prefix}`)).text, "Cause");
    assert.deepEqual([await causes("in/"), await causes("out/")], [["policy"], []]);
    await assert.rejects(owner("DELETE /v1/public-folders/told/in/"), /403.*told\/ lets anyone write/);
    await expect(owner, { "DELETE /v1/public-folders/told/out/": 204, "DELETE /v1/public-folders/told/": 204 });
    await expect(anyone, { "PUT /told/in/a": 403 });
  });

  test("public writes are a problem that other clients, unconcerned users and metrics do not name", async () => {
    const isListed = async (response: Promise<{ readonly text: string }>) => {
      const { problems }: ClusterStatusJson = JSON.parse((await response).text);
      return problems?.some(({ code, subject }) => code === "public-writes" && subject === "inbox/");
    };
    await create("inbox", [], ...dropBox("inbox"));
    await service.refreshFacts();
    const metrics = await cluster.node(0).metrics.metrics();
    assert.match(
      metrics,
      /^deposito_problems\{code="public-writes",severity="info",subject="cluster",own="false"\} \d+$/m,
    );
    assert.doesNotMatch(metrics, /inbox/);
    const { client, secret } = await service.registerClient(undefined);
    assert.equal(await isListed(owner("GET /v1/cluster")), true);
    assert.equal(await isListed(owner("GET /v1/cluster", { as: { clientId: client.clientId, secret } })), false);
    await allow({ "elsewhere/": ["list"] });
    assert.equal(await isListed(user("GET /v1/cluster")), false);
    await owner("DELETE /v1/public-folders/inbox/");
    assert.equal(await isListed(owner("GET /v1/cluster")), false);
  });

  test("BlockPublicPolicy refuses such a policy but no Deny, and RestrictPublicBuckets suspends it", async () => {
    const block = (name: string) =>
      owner("PUT /blocked?publicAccessBlock", {
        body: `<PublicAccessBlockConfiguration><${name}>true</${name}></PublicAccessBlockConfiguration>`,
      });
    await create("blocked", [], ...dropBox("blocked"));
    await block("RestrictPublicBuckets");
    await expect(anyone, { "PUT /blocked/in/a": 403 });
    assert.equal((await report("blocked/"))?.writePatterns, undefined);
    await block("BlockPublicPolicy");
    assert.equal((await s3.request("PUT", "/blocked?policy", policyOf(...dropBox("blocked")))).status, 403);
    await owner("PUT /blocked?policy", policyOf(statement("Deny", "DeleteObject", "blocked/*")));
    await expect(anyone, { "PUT /blocked/in/a": 403 });
  });
});

describe("bucket policy: beside other settings", () => {
  test("the status is not public if everyone is admitted only from narrow address ranges", async () => {
    const from = (ranges: string, operator = "IpAddress") =>
      statement("Allow", "GetObject", "ranges/*", { Condition: { [operator]: { "aws:SourceIp": ranges.split(" ") } } });
    const status = async () => elements((await owner("GET /ranges?policyStatus")).text, "IsPublic").join();
    const narrow = from("10.0.0.0/8 192.0.2.1 2001:db8::/32 ::1");
    const broad = ["10.0.0.0/7", "10.0.0.1 2001:db8::/31", "::ffff:0:0/96"].map((ranges) => from(ranges));
    for (const other of [...broad, from("10.0.0.1", "NotIpAddress"), statement("Allow", "PutObject", "ranges/*")]) {
      await create("ranges", [], narrow, other);
      assert.equal(await status(), "true", JSON.stringify(other));
    }
    await create("ranges", [], narrow, statement("Allow", "PutObject", "ranges/*", alice));
    assert.equal(await status(), "false");
    await owner("PUT /v1/public-folders/ranges/", { body: {} });
    assert.equal(await status(), "true");
  });

  test("publish and unpublish replace what everyone is allowed, and keep a Deny", async () => {
    const deny = statement("Deny", "GetObject", "both/secret/*");
    await create("both", ["a", "secret/b"], deny, statement("Allow", "PutObject", "both/*"));
    const stored = async () => JSON.parse((await owner("GET /both?policy")).text).Statement;
    await owner("PUT /v1/public-folders/both/", { body: {} });
    await owner("PUT /v1/public-folders/both/secret/", { body: { name: "both-secret" } });
    await expect(anyone, {
      "GET /both/a": 200,
      "GET /both/secret/b": 403,
      "GET /both-secret/b": 403,
      "PUT /both/c": 403,
    });
    const reads = { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: ["arn:aws:s3:::both/*"] };
    assert.deepEqual([await stored(), (await report("both/"))?.files], [[deny, reads], "some"]);
    await owner("DELETE /v1/public-folders/both/");
    await expect(anyone, { "GET /both/a": 403, "PUT /both/c": 403 });
    assert.deepEqual(await stored(), [deny]);
  });

  test("a deleted bucket or client leaves no policy behind", async () => {
    const { client, secret } = await service.registerClient(undefined);
    const as = { clientId: client.clientId, secret };
    const hasRow = () => replication.catalog.get(bucketPoliciesKey(client.clientId)) !== undefined;
    const setUp = async () => {
      await owner("PUT /gone", { as });
      await owner("PUT /gone/a", { as });
      await owner("DELETE /gone/a", { as });
      await owner("PUT /gone?policy", { as, ...policyOf(statement("Deny", "PutObject", "gone/*")) });
      assert.ok(hasRow());
    };
    await setUp();
    await owner("DELETE /gone", { as });
    assert.ok(!hasRow());
    await setUp();
    await service.removeClient(client.clientId);
    assert.ok(!hasRow());
  });
});
