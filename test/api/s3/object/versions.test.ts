import assert from "node:assert/strict";
import { test } from "node:test";
import { codeOf, elements } from "../support/responses.ts";
import type { S3Client, S3Response } from "../support/s3-client.ts";
import { startS3Server } from "../support/start-server.ts";

const { cluster, s3 } = await startS3Server(2);

const send = (...args: Parameters<S3Client["request"]>): Promise<S3Response> => s3.request(...args);
const idOf = ({ headers }: S3Response) => headers["x-amz-version-id"];

function versioning(status: "Enabled" | "Suspended"): string {
  return `<VersioningConfiguration><Status>${status}</Status></VersioningConfiguration>`;
}

/** Creates a bucket with versioning enabled. */
async function newBucket(name: string): Promise<string> {
  assert.equal((await send("PUT", `/${name}`)).status, 200);
  assert.equal((await send("PUT", `/${name}?versioning`, { body: versioning("Enabled") })).status, 200);
  return `/${name}`;
}

async function put(path: string, body: string): Promise<string> {
  const response = await send("PUT", path, { body });
  assert.equal(response.status, 200, response.text);
  return String(idOf(response));
}

test("S3 versioning: a bucket reports its status, or none if versioning was never configured", async () => {
  const readBack = async () => /<Status>(\w+)/.exec((await send("GET", "/plain?versioning")).text)?.[1];
  await send("PUT", "/plain");
  assert.equal(await readBack(), undefined);
  const responses = [await send("PUT", "/plain/a", { body: "1" }), await send("GET", "/plain/a")];
  assert.deepEqual(responses.map(idOf), [undefined, undefined]);
  for (const status of ["Suspended", "Enabled", "Suspended"] as const) {
    assert.equal((await send("PUT", "/plain?versioning", { body: versioning(status) })).status, 200);
    assert.equal(await readBack(), status);
  }
  assert.equal((await send("PUT", "/plain?versioning", { body: "<VersioningConfiguration/>" })).status, 400);
});

test("S3 versioning: each upload gets a version id and stays readable by that id after it is replaced", async () => {
  const bucket = await newBucket("each");
  const ids = [await put(`${bucket}/a`, "one"), await put(`${bucket}/a`, "one"), await put(`${bucket}/a`, "two")];
  assert.equal(new Set(ids).size, 3);
  const got = await Promise.all(ids.map((id) => send("GET", `${bucket}/a?versionId=${id}`)));
  assert.deepEqual(
    got.map((response) => [response.text, idOf(response)]),
    [
      ["one", ids[0]],
      ["one", ids[1]],
      ["two", ids[2]],
    ],
  );
  assert.equal(idOf(await send("HEAD", `${bucket}/a`)), ids[2]);
  const missing = [`a?versionId=${crypto.randomUUID()}`, `b?versionId=${ids[0]}`, "a?versionId=null", "a?versionId=1"];
  const refused = await Promise.all(missing.map((of) => send("GET", `${bucket}/${of}`)));
  assert.deepEqual(
    refused.map(({ status }) => status),
    [404, 404, 404, 400],
  );
});

test("S3 versioning: a deletion leaves a delete marker, and deleting the marker restores the object", async () => {
  const bucket = await newBucket("markers");
  const id = await put(`${bucket}/a`, "one");
  const deleted = await send("DELETE", `${bucket}/a`);
  const marker = String(idOf(deleted));
  assert.deepEqual([deleted.status, deleted.headers["x-amz-delete-marker"]], [204, "true"]);
  const [gone, byMarker, byId] = await Promise.all(
    ["", `?versionId=${marker}`, `?versionId=${id}`].map((query) => send("GET", `${bucket}/a${query}`)),
  );
  assert.deepEqual([gone?.status, gone?.headers["x-amz-delete-marker"]], [404, "true"]);
  assert.deepEqual([byMarker?.status, byId?.text], [405, "one"]);
  const undone = await send("DELETE", `${bucket}/a?versionId=${marker}`);
  assert.deepEqual([undone.status, undone.headers["x-amz-delete-marker"], idOf(undone)], [204, "true", marker]);
  const back = await send("GET", `${bucket}/a`);
  assert.deepEqual([back.text, idOf(back)], ["one", id]);
});

function linesIn(xml: string): string[] {
  return [...xml.matchAll(/<(Version|DeleteMarker)>.*?<Key>([^<]*)<.*?<VersionId>([^<]*)<.*?<IsLatest>(\w+)</g)].map(
    ([, element, key, id, isLatest]) => `${element} ${key} ${id} ${isLatest === "true" ? "now" : "before"}`,
  );
}

test("S3 versioning: a listing has versions and delete markers in order, for any page size", async () => {
  const bucket = await newBucket("listed");
  const [a1, b1] = [await put(`${bucket}/a`, "1"), await put(`${bucket}/b`, "1")];
  const a = String(idOf(await send("DELETE", `${bucket}/a`)));
  const [a2, b2] = [await put(`${bucket}/a`, "2"), await put(`${bucket}/b`, "2")];
  const b = String(idOf(await send("DELETE", `${bucket}/b`)));
  const folder = await put(`${bucket}/folder/c`, "1");
  await put(`${bucket}/folder/d`, "1");
  await send("DELETE", `${bucket}/folder/d`);
  const all = [
    `Version a ${a2} now`,
    `DeleteMarker a ${a} before`,
    `Version a ${a1} before`,
    `DeleteMarker b ${b} now`,
    `Version b ${b2} before`,
    `Version b ${b1} before`,
  ];
  const { text } = await send("GET", `${bucket}?versions&delimiter=%2F`);
  assert.deepEqual([linesIn(text), /<CommonPrefixes><Prefix>([^<]*)/.exec(text)?.[1]], [all, "folder/"]);
  assert.deepEqual(linesIn((await send("GET", `${bucket}?versions&prefix=folder%2Fc`)).text), [
    `Version folder/c ${folder} now`,
  ]);
  for (const size of [1, 2, 4]) {
    const found: string[] = [];
    const groups: string[] = [];
    for (let more = "", isLast = false; !isLast;) {
      const page = (await send("GET", `${bucket}?versions&delimiter=%2F&max-keys=${size}${more}`)).text;
      found.push(...linesIn(page));
      groups.push(...[...page.matchAll(/<CommonPrefixes><Prefix>([^<]*)/g)].map(([, group]) => group ?? ""));
      const next = (name: string) => encodeURIComponent(elements(page, name)[0] ?? "");
      more = `&key-marker=${next("NextKeyMarker")}&version-id-marker=${next("NextVersionIdMarker")}`;
      isLast = page.includes("<IsTruncated>false");
    }
    assert.deepEqual([found, groups], [all, ["folder/"]], `page size ${size}`);
  }
  const afterMarker = await send("GET", `${bucket}?versions&delimiter=%2F&key-marker=b&version-id-marker=${b2}`);
  assert.deepEqual(linesIn(afterMarker.text), all.slice(5));
});

test("S3 versioning: DeleteObjects deletes many versions in any order, using few log entries", async () => {
  const bucket = await newBucket("many");
  const names = Array.from({ length: 20 }, (_, at) => `o${at}`);
  const fill = async (name: string) => {
    const first = await put(`${bucket}/${name}`, "1");
    const marker = String(idOf(await send("DELETE", `${bucket}/${name}`)));
    return [first, marker, await put(`${bucket}/${name}`, "2"), await put(`${bucket}/${name}`, "3")];
  };
  const ids = await Promise.all(names.map(fill));
  const objects = names.flatMap((name, at) => (ids[at] ?? []).map((id) => [name, id] as const));
  const half = objects.filter((_, at) => at % 4 !== 2);
  const remove = async (some: typeof objects) => {
    const all = some.map(([key, id]) => `<Object><Key>${key}</Key><VersionId>${id}</VersionId></Object>`).join("");
    return (await send("POST", `${bucket}?delete`, { body: `<Delete>${all}</Delete>` })).text;
  };
  const before = cluster.node(0).replication.applied;
  const text = await remove(half);
  assert.ok(cluster.node(0).replication.applied - before < 10);
  assert.equal([...text.matchAll(/<Deleted><Key>[^<]*<\/Key><VersionId>/g)].length, 60);
  assert.equal([...text.matchAll(/<DeleteMarker>true<\/DeleteMarker><DeleteMarkerVersionId>/g)].length, 20);
  const left = await Promise.all(names.map((name) => send("GET", `${bucket}/${name}`)));
  assert.deepEqual([...new Set(left.map((response) => response.text))], ["2"]);
  await remove(objects.toReversed());
  assert.deepEqual(linesIn((await send("GET", `${bucket}?versions`)).text), []);
});

test("S3 versioning: DeleteObjects without version ids reports the delete markers that it creates", async () => {
  const bucket = await newBucket("marked");
  await put(`${bucket}/a`, "1");
  const body = "<Delete><Object><Key>a</Key></Object><Object><Key>never</Key></Object></Delete>";
  const { text } = await send("POST", `${bucket}?delete`, { body });
  const [, marker = ""] =
    /<Key>a<\/Key><DeleteMarker>true<\/DeleteMarker><DeleteMarkerVersionId>([^<]*)/.exec(text) ?? [];
  assert.match(text, /<Key>never<\/Key><DeleteMarker>true</);
  assert.equal((await send("GET", `${bucket}/a?versionId=${marker}`)).status, 405);
});

test("S3 versioning: CopyObject copies or restores a version, and copying an object onto itself creates a new version", async () => {
  const bucket = await newBucket("copied");
  const [one] = [await put(`${bucket}/a`, "one"), await put(`${bucket}/a`, "two")];
  const copy = async (to: string, source: string, more = {}) =>
    await send("PUT", `${bucket}/${to}`, { headers: { "x-amz-copy-source": `${bucket}/${source}`, ...more } });
  const copied = await copy("b", `a?versionId=${one}`);
  assert.deepEqual(
    [copied.headers["x-amz-copy-source-version-id"], (await send("GET", `${bucket}/b`)).text],
    [one, "one"],
  );
  const back = await copy("a", `a?versionId=${one}`);
  const now = await send("GET", `${bucket}/a`);
  assert.deepEqual([now.text, idOf(now)], ["one", idOf(back)]);
  const renewed = await copy("a", "a", { "x-amz-metadata-directive": "REPLACE", "x-amz-meta-mtime": "1" });
  assert.notEqual(idOf(renewed), idOf(back));
  assert.equal(linesIn((await send("GET", `${bucket}?versions&prefix=a`)).text).length, 4);
});

test("S3 versioning: each version has its own tags and ACL", async () => {
  const bucket = await newBucket("tagged");
  const [one, two] = [await put(`${bucket}/a`, "one"), await put(`${bucket}/a`, "two")];
  const tagging = (value: string) =>
    `<Tagging><TagSet><Tag><Key>is</Key><Value>${value}</Value></Tag></TagSet></Tagging>`;
  for (const [id, value] of [
    [one, "old"],
    [two, "new"],
  ] as const)
    assert.equal((await send("PUT", `${bucket}/a?tagging&versionId=${id}`, { body: tagging(value) })).status, 200);
  const readBack = async (query: string) =>
    /<Value>(\w+)/.exec((await send("GET", `${bucket}/a?tagging${query}`)).text)?.[1];
  assert.deepEqual(
    [await readBack(""), await readBack(`&versionId=${one}`), await readBack(`&versionId=${two}`)],
    ["new", "old", "new"],
  );
  const publish = async (id: string) =>
    (await send("PUT", `${bucket}/a?acl&versionId=${id}`, { headers: { "x-amz-acl": "public-read" } })).status;
  assert.deepEqual([await publish(one), await publish(two)], [200, 200]);
  const acls = await Promise.all([one, two].map((id) => send("GET", `${bucket}/a?acl&versionId=${id}`)));
  assert.deepEqual(
    acls.map(({ text }) => text.includes("AllUsers")),
    [true, true],
  );
  const size = await send("GET", `${bucket}/a?attributes&versionId=${one}`, {
    headers: { "x-amz-object-attributes": "ObjectSize" },
  });
  assert.deepEqual([size.status, idOf(size)], [200, one]);
});

test("S3 versioning: a key can read or delete a version only if it may write the object", async () => {
  const bucket = await newBucket("guarded");
  const id = await put(`${bucket}/in/a`, "one");
  const marker = String(idOf(await send("DELETE", `${bucket}/in/a`)));
  const keyFor = async (can: "read" | "add" | "write", folder: string) => {
    const { key, secret } = await cluster
      .node(0)
      .service.addKey(cluster.grant, { can, folder, label: undefined, endsAt: undefined });
    return { clientId: key.keyId, secret };
  };
  const statuses = async (as: { readonly clientId: string; readonly secret: string }) => {
    const of = (query: string) => `${bucket}/in/a?versionId=${query}`;
    const document = `<Delete><Object><Key>in/a</Key><VersionId>${id}</VersionId></Object></Delete>`;
    const many = await send("POST", `${bucket}?delete`, { as, body: document });
    const single = await Promise.all([send("GET", of(id), { as }), send("DELETE", of(marker), { as })]);
    return [...single.map(({ status }) => status), codeOf(many)];
  };
  assert.deepEqual(await statuses(await keyFor("add", "guarded/in/")), [403, 403, "AccessDenied"]);
  assert.deepEqual(await statuses(await keyFor("read", "guarded/")), [403, 403, "AccessDenied"]);
  assert.deepEqual(await statuses(await keyFor("write", "guarded/out/")), [403, 403, "AccessDenied"]);
  assert.equal((await send("GET", `${bucket}/in/a?versionId=${id}`)).text, "one");
  const versioned = await send("PUT", `${bucket}?versioning`, {
    as: await keyFor("write", "guarded/"),
    body: versioning("Suspended"),
  });
  assert.equal(versioned.status, 403);
});

test("S3 versioning: a retry returns the version id of the first attempt, even after later writes", async () => {
  const bucket = await newBucket("repeated");
  const attempt = (method: string, number: number) => {
    const headers = { "amz-sdk-invocation-id": `the ${method}`, "amz-sdk-request": `attempt=${number}; max=3` };
    return send(method, `${bucket}/a`, { headers, body: method === "PUT" ? "one" : "" });
  };
  const first = await attempt("PUT", 1);
  await put(`${bucket}/a`, "two");
  assert.equal(idOf(await attempt("PUT", 2)), idOf(first));
  const deleted = await attempt("DELETE", 1);
  await put(`${bucket}/a`, "three");
  assert.equal(idOf(await attempt("DELETE", 2)), idOf(deleted));
  assert.equal((await send("GET", `${bucket}/a`)).text, "three");
});

test("S3 versioning: a retried deletion by version id neither deletes a newer version nor restores the object again", async () => {
  const bucket = await newBucket("again");
  const remove = async (id: string, attempt: number) => {
    const headers = { "amz-sdk-invocation-id": id, "amz-sdk-request": `attempt=${attempt}; max=3` };
    return (await send("DELETE", `${bucket}/a?versionId=${id}`, { headers })).status;
  };
  const present = async () => (await send("GET", `${bucket}/a`)).text.slice(0, 5);
  await put(`${bucket}/a`, "one");
  const marker = String(idOf(await send("DELETE", `${bucket}/a`)));
  assert.deepEqual([await remove(marker, 1), await present()], [204, "one"]);
  const next = String(idOf(await send("DELETE", `${bucket}/a`)));
  assert.deepEqual([await remove(marker, 2), await present()], [204, "<?xml"]);
  const batchBody = `<Delete><Object><Key>a</Key><VersionId>${next}</VersionId></Object></Delete>`;
  for (const expected of ["one", "<?xml"]) {
    assert.match((await send("POST", `${bucket}?delete`, { body: batchBody })).text, /<Deleted>/);
    assert.equal(await present(), expected);
    await send("DELETE", `${bucket}/a`);
  }
  await send("PUT", `${bucket}?versioning`, { body: versioning("Suspended") });
  await put(`${bucket}/a`, "two");
  assert.deepEqual([await remove("null", 1), await present()], [204, "<?xml"]);
  await put(`${bucket}/a`, "three");
  assert.deepEqual([await remove("null", 2), await present()], [204, "three"]);
  const removeMany = async (attempt: number) => {
    const headers = { "amz-sdk-invocation-id": "many", "amz-sdk-request": `attempt=${attempt}; max=3` };
    const body = "<Delete><Object><Key>a</Key><VersionId>null</VersionId></Object></Delete>";
    return (await send("POST", `${bucket}?delete`, { headers, body })).text.includes("<Deleted>");
  };
  assert.deepEqual([await removeMany(1), await present()], [true, "<?xml"]);
  await put(`${bucket}/a`, "four");
  assert.deepEqual([await removeMany(2), await present()], [true, "four"]);
});

test("S3 versioning: a conditional deletion of the null version does not delete one that is written concurrently", async (t) => {
  const bucket = await newBucket("overtaken");
  await send("PUT", `${bucket}?versioning`, { body: versioning("Suspended") });
  const operations = cluster.node(0).service.versions.s3;
  const find = operations.find.bind(operations);
  for (const [key, exists] of [
    ["there", true],
    ["missing", false],
  ] as const) {
    const path = `${bucket}/${key}`;
    const tag = String((await send("PUT", exists ? path : `${bucket}/other`, { body: "one" })).headers.etag);
    const racing = t.mock.method(operations, "find", async (...args: Parameters<typeof find>) => {
      racing.mock.restore();
      const found = await find(...args);
      await put(path, "two");
      return found;
    });
    await send("DELETE", `${path}?versionId=null`, { headers: { "if-match": tag } });
    assert.equal((await send("GET", path)).text, "two", key);
  }
});

test("S3 versioning: a deletion with If-Match is refused if it hits a delete marker or a different version", async () => {
  const bucket = await newBucket("conditions");
  const id = await put(`${bucket}/a`, "one");
  const remove = async (query: string, tag: string) =>
    (await send("DELETE", `${bucket}/a${query}`, { headers: { "if-match": tag } })).status;
  const tag = String((await send("HEAD", `${bucket}/a`)).headers.etag);
  assert.deepEqual([await remove(`?versionId=${id}`, '"other"'), await remove("", tag)], [412, 204]);
  assert.deepEqual([await remove("", tag), await remove("", "*")], [412, 204]);
  assert.equal(await remove(`?versionId=${id}`, tag), 204);
});
