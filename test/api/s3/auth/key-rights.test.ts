import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { shareLink } from "../../../../client/operations/share-link.ts";
import { paddingOf } from "../../../../client/tar/format.ts";
import { tarEnd, tarHead } from "../../../../client/tar/write.ts";
import type { NewKey } from "../../../../client/wire.ts";
import { signPolicy } from "../../../../node/api/s3/auth/signature-v4.ts";
import { parseFileName } from "../../../../node/catalog/model/names.ts";
import { noPreconditions, someBytes } from "../../../support/in-process-cluster.ts";
import { HttpClient } from "../support/http-client.ts";
import { uploadIdOf } from "../support/responses.ts";
import { startS3Server } from "../support/start-server.ts";

interface Key {
  readonly clientId: string;
  readonly secret: string;
}

const { cluster, s3 } = await startS3Server(2);
const api = await HttpClient.open(cluster, 0);
for (const bucket of ["/photos", "/private"]) assert.equal((await s3.request("PUT", bucket)).status, 200);

async function makeKey(settings: NewKey, as?: Key): Promise<Key> {
  const headers = { "content-type": "application/json" };
  const { status, bytes } = await api.request("POST", "/v1/keys", {
    headers,
    body: JSON.stringify(settings),
    ...(as && { as }),
  });
  assert.equal(status, 201, bytes.toString());
  const { keyId, secret } = JSON.parse(bytes.toString()) as { keyId: string; secret: string };
  return { clientId: keyId, secret };
}

const json = { "content-type": "application/json" };
const tus = { "tus-resumable": "1.0.0" };
const base64 = (text: string) => Buffer.from(text).toString("base64");
const slashed = (name: string) => `/${name}`;

/** Returns the status of the last response or, for a batch, the status of its only file. */
type Operation = (as: Key, name: string) => Promise<number>;

const reading: Readonly<Record<string, Operation>> = {
  "GET of a file": async (as, name) => (await api.request("GET", `/v1/files/${name}`, { as })).status,
  "HEAD of a file": async (as, name) => (await api.request("HEAD", `/v1/files/${name}`, { as })).status,
  "GET of a record": async (as, name) => (await api.request("GET", `/v1/records/${name}`, { as })).status,
  "an archive of what begins with its name": async (as, name) => {
    const { status, text } = await api.request("GET", `/v1/archive?prefix=${name}`, { as });
    return status === 200 && !text.includes(name.slice(name.lastIndexOf("/") + 1)) ? 404 : status;
  },
  "an archive of chosen files": async (as, name) => {
    const body = JSON.stringify({ names: [name] });
    return (await api.request("POST", "/v1/archive/selection", { as, headers: json, body })).status;
  },
  verification: async (as, name) =>
    (await cluster.advanceUntilSettled(api.request("GET", `/v1/records/${name}?verify=true`, { as }))).status,
  GetObject: async (as, name) => (await s3.request("GET", slashed(name), { as })).status,
  "GetObject by the bucket of all files": async (as, name) =>
    (await s3.request("GET", `/all-files/${name}`, { as })).status,
  HeadObject: async (as, name) => (await s3.request("HEAD", slashed(name), { as })).status,
  GetObjectTagging: async (as, name) => (await s3.request("GET", `/${name}?tagging`, { as })).status,
  GetObjectAcl: async (as, name) => (await s3.request("GET", `/${name}?acl`, { as })).status,
  GetObjectAttributes: async (as, name) =>
    (await s3.request("GET", `/${name}?attributes`, { as, headers: { "x-amz-object-attributes": "ETag" } })).status,
  "presigned link": async ({ clientId, secret }, name) => {
    const file = { s3: `http://127.0.0.1:${s3.port}`, clientId, secret, name, seconds: 60 };
    return (await fetch(shareLink({ ...file, now: new Date(cluster.clock.wallMs()) }))).status;
  },
};

let number = 0;
const anyText = () => `text ${(number += 1)}`;

/** Returns the status of the only file in a batch request. */
function statusInBatch({ status, text }: { readonly status: number; readonly text: string }): number {
  const refused = /"outcome":"refused".*?"status":(\d+)/.exec(text);
  return refused === null ? status : Number(refused[1]);
}

async function changeInBatch(as: Key, name: string, change: object): Promise<number> {
  const body = JSON.stringify({ changes: [{ name, ...change }] });
  return statusInBatch(await api.request("POST", "/v1/changes", { as, headers: json, body }));
}

const depositing: Readonly<Record<string, Operation>> = {
  "PUT of a file": async (as, name) => (await api.request("PUT", `/v1/files/${name}`, { as, body: anyText() })).status,
  "PUT of the same bytes": async (as, name) =>
    (await api.request("PUT", `/v1/files/${name}`, { as, body: name })).status,
  "PUT with another count": async (as, name) =>
    (await api.request("PUT", `/v1/files/${name}`, { as, body: name, headers: { "deposito-replicas": "1" } })).status,
  "PUT with If-Match": async (as, name) => {
    const known = await cluster.record(0, name).catch(() => undefined);
    const headers: Record<string, string> = known === undefined ? {} : { "if-match": `"${known.blob.sha256}"` };
    return (await api.request("PUT", `/v1/files/${name}`, { as, body: anyText(), headers })).status;
  },
  "tar archive": async (as, requestedName) => {
    const [name, bytes] = [requestedName.replace(/\/$/, ""), anyText()]; // a trailing slash would make the entry a folder
    const head = tarHead({ name, sizeBytes: bytes.length, modifiedMs: 0, mode: 0o644, records: new Map() });
    const parts = [head, Buffer.from(bytes), tarEnd.subarray(0, paddingOf(bytes.length)), tarEnd];
    const headers = { "content-type": "application/x-tar" };
    return statusInBatch(
      await api.request("POST", "/v1/archive", { as, headers, body: Buffer.concat(parts).toString() }),
    );
  },
  tus: async (as, name) => {
    const metadata = { "upload-length": "4", "upload-metadata": `name ${base64(name)}` };
    const created = await api.request("POST", "/v1/uploads", { as, headers: { ...tus, ...metadata } });
    if (created.status !== 201) return created.status;
    const part = { ...tus, "upload-offset": "0", "content-type": "application/offset+octet-stream" };
    const body = anyText().slice(-4);
    return (await api.request("PATCH", String(created.headers["location"]), { as, headers: part, body })).status;
  },
  PutObject: async (as, name) => (await s3.request("PUT", slashed(name), { as, body: anyText() })).status,
  CopyObject: async (as, name) => {
    const headers = { "x-amz-copy-source": "/photos/source" };
    const { status, text } = await s3.request("PUT", slashed(name), { as, headers });
    return status === 200 && text.includes("<Error>") ? 403 : status;
  },
  "multipart upload": async (as, name) => {
    const created = await s3.request("POST", `/${name}?uploads`, { as });
    if (created.status !== 200) return created.status;
    const id = uploadIdOf(created);
    const part = await s3.request("PUT", `/${name}?partNumber=1&uploadId=${id}`, { as, body: anyText() });
    const named = `<Part><PartNumber>1</PartNumber><ETag>${part.headers.etag}</ETag></Part>`;
    const body = `<CompleteMultipartUpload>${named}</CompleteMultipartUpload>`;
    return (await s3.request("POST", `/${name}?uploadId=${id}`, { as, body })).status;
  },
  form: async ({ clientId, secret }, name) => {
    const [, bucket = "", key = ""] = /^(.*?)\/(.*)$/.exec(name) ?? [];
    const now = new Date(cluster.clock.wallMs());
    const scope = { date: now.toISOString().slice(0, 10).replaceAll("-", ""), region: "us-east-1" };
    const credential = `${clientId}/${scope.date}/${scope.region}/s3/aws4_request`;
    const conditions = [{ bucket }, { key }, { "x-amz-credential": credential }];
    const policy = base64(JSON.stringify({ expiration: new Date(now.getTime() + 60_000).toISOString(), conditions }));
    const signature = signPolicy(secret, scope, policy);
    const fields = { key, policy, "x-amz-credential": credential, "x-amz-signature": signature };
    const form = new FormData();
    for (const [field, value] of Object.entries(fields)) form.set(field, value);
    form.set("file", new Blob([anyText()]), "file");
    return (await fetch(`http://127.0.0.1:${s3.port}/${bucket}`, { method: "POST", body: form })).status;
  },
};

const tags = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>";

const changing: Readonly<Record<string, Operation>> = {
  "lower count": async (as, name) =>
    (await api.request("PATCH", `/v1/records/${name}`, { as, headers: json, body: '{"replicas":1}' })).status,
  "lower count, among many changes": (as, name) => changeInBatch(as, name, { edit: { replicas: 1 } }),
  "new name, among many changes": (as, name) => changeInBatch(as, name, { edit: { name: `${name}-${anyText()}` } }),
  "removal among many changes": (as, name) => changeInBatch(as, name, { remove: true }),
  "dry run of a count": async (as, name) =>
    (await api.request("PATCH", `/v1/records/${name}?dryRun=true`, { as, headers: json, body: '{"replicas":1}' }))
      .status,
  "other type": async (as, name) =>
    (await api.request("PATCH", `/v1/records/${name}`, { as, headers: json, body: '{"contentType":"text/x-a"}' }))
      .status,
  "new name": async (as, name) => {
    const body = JSON.stringify({ name: `${name}-${anyText()}` });
    return (await api.request("PATCH", `/v1/records/${name}`, { as, headers: json, body })).status;
  },
  "dry run of a new name": async (as, name) => {
    const body = JSON.stringify({ name: `${name}-${anyText()}` });
    return (await api.request("PATCH", `/v1/records/${name}?dryRun=true`, { as, headers: json, body })).status;
  },
  PutObjectTagging: async (as, name) => (await s3.request("PUT", `/${name}?tagging`, { as, body: tags })).status,
  DeleteObjectTagging: async (as, name) => (await s3.request("DELETE", `/${name}?tagging`, { as })).status,
  "copy onto itself": async (as, name) => {
    const headers = { "x-amz-copy-source": `/${name}`, "x-amz-metadata-directive": "REPLACE", "x-amz-meta-a": "b" };
    return (await s3.request("PUT", slashed(name), { as, headers })).status;
  },
  "DELETE of a file": async (as, name) => (await api.request("DELETE", `/v1/files/${name}`, { as })).status,
  DeleteObject: async (as, name) => (await s3.request("DELETE", slashed(name), { as })).status,
  DeleteObjects: async (as, name) => {
    const [, bucket = "", key = ""] = /^(.*?)\/(.*)$/.exec(name) ?? [];
    const body = `<Delete><Object><Key>${key}</Key></Object></Delete>`;
    const { status, text } = await s3.request("POST", `/${bucket}?delete`, { as, body });
    return text.includes("<Code>AccessDenied") ? 403 : status;
  },
};

const isSuccess = (status: number) => status >= 200 && status < 300;

/** The parts of a record that a read does not change. */
const stateOf = async (name: string) => {
  const { version, blob, replicas } = await cluster.record(0, name);
  return { version, blobId: blob.blobId, replicas };
};

const names = { there: "photos/there", foreign: "private/there", missing: "private/missing" };

async function depositAll(): Promise<void> {
  for (const name of ["photos/source", names.there, names.foreign])
    await cluster.deposit(0, name, Buffer.from(name), { replicas: 2 });
}

describe("Keys: every operation of both APIs enforces the key's rights", () => {
  // The folder is checked apart from the right, so one right shows a key without one.
  for (const can of ["read", "add", "write"] as const)
    for (const folder of can === "add" ? ["photos/", ""] : ["photos/"]) {
      const of = `${can} ${folder || "all"}`;
      const isInFolder = (name: string) => name.startsWith(folder);

      test(`${of}: reading`, async () => {
        await depositAll();
        const as = await makeKey({ can, folder: folder || "/" });
        for (const [what, run] of Object.entries(reading)) {
          assert.equal(await run(as, names.there), 200, what);
          const [foreign, missing] = [await run(as, names.foreign), await run(as, names.missing)];
          assert.equal(
            foreign,
            isInFolder(names.foreign) ? 200 : missing,
            `${what}: a file outside the folder looks like a missing one`,
          );
          assert.ok(!isSuccess(missing), what);
        }
      });

      test(`${of}: depositing`, async () => {
        const as = await makeKey({ can, folder: folder || "/" });
        for (const [what, run] of Object.entries(depositing)) {
          await depositAll();
          const before = await stateOf(names.there);
          const foreignBefore = await stateOf(names.foreign);
          const created = await run(as, `photos/new ${what} ${of}`.replaceAll(" ", "-"));
          assert.equal(isSuccess(created), can !== "read", `${what} of a new name: ${created}`);
          const replaced = await run(as, names.there);
          assert.equal(isSuccess(replaced), can === "write", `${what} of an existing name: ${replaced}`);
          if (can !== "write") assert.deepEqual(await stateOf(names.there), before, what);
          const foreign = await run(as, names.foreign);
          assert.equal(
            isSuccess(foreign),
            can === "write" && isInFolder(names.foreign),
            `${what} elsewhere: ${foreign}`,
          );
          if (isSuccess(foreign)) continue;
          assert.deepEqual(await stateOf(names.foreign), foreignBefore, what);
          if (!isInFolder(names.foreign))
            assert.equal(await run(as, names.missing), foreign, `${what}: does not reveal whether the file exists`);
        }
      });

      test(`${of}: changing and deleting`, async () => {
        const as = await makeKey({ can, folder: folder || "/" });
        for (const [what, run] of Object.entries(changing)) {
          await depositAll();
          const before = await stateOf(names.there);
          const foreignBefore = await stateOf(names.foreign);
          const changed = await run(as, names.there);
          assert.equal(isSuccess(changed), can === "write", `${what}: ${changed}`);
          if (can !== "write") assert.deepEqual(await stateOf(names.there), before, what);
          if (can === "write" && isInFolder(names.foreign)) continue;
          const [foreign, missing] = [await run(as, names.foreign), await run(as, names.missing)];
          assert.deepEqual(await stateOf(names.foreign), foreignBefore, what);
          if (!isInFolder(names.foreign))
            assert.equal(foreign, missing, `${what}: a file outside the folder looks like a missing one`);
        }
      });
    }
});

test("Keys: listings and usage show only the key's folder, also with a cursor or a delimiter", async () => {
  await depositAll();
  await cluster.deposit(0, "photos/2026/a", someBytes(10));
  await cluster.deposit(0, "photos/2027/a", someBytes(10));
  const as = await makeKey({ can: "write", folder: "photos/2026/" });
  const listed = async (query: string) => {
    const { records, prefixes, next } = JSON.parse(
      (await api.request("GET", `/v1/records${query}`, { as })).bytes.toString(),
    );
    return [...records.map(({ name }: { name: string }) => name), ...prefixes, next];
  };
  assert.deepEqual(await listed(""), ["photos/2026/a", null]);
  assert.deepEqual(await listed("?after=a"), ["photos/2026/a", null]);
  assert.deepEqual(await listed("?after=photos/2026/a"), [null]);
  assert.deepEqual(await listed("?delimiter=/"), ["photos/", null]);
  assert.deepEqual(await listed("?delimiter=/&after=a/"), ["photos/", null]);
  assert.deepEqual(await listed("?delimiter=/&prefix=photos/"), ["photos/2026/", null]);
  for (const prefix of ["photos/2027/", "pri"])
    assert.equal((await api.request("GET", `/v1/records?prefix=${prefix}`, { as })).status, 403);
  const account = JSON.parse((await api.request("GET", "/v1/clients/me", { as })).bytes.toString());
  assert.deepEqual([account.files, account.bytes], [1, 10]);
  const usage = JSON.parse((await api.request("GET", "/v1/usage?delimiter=/", { as })).bytes.toString());
  assert.deepEqual([usage.files, usage.folders.map(({ prefix }: { prefix: string }) => prefix)], [1, ["photos/"]]);
  const grant = await cluster.node(0).service.authenticate(as);
  const aborted = cluster.node(0).service.account(grant, { isAborted: () => true });
  await assert.rejects(aborted, { code: "upload-aborted" }, "counting stops when the request is aborted");
  const buckets = (await s3.request("GET", "/", { as })).text;
  assert.deepEqual(buckets.match(/<Name>.*?<\/Name>/g), ["<Name>photos</Name>"]);
  assert.equal((await s3.request("GET", "/private", { as })).status, 403);
  assert.equal((await s3.request("GET", "/photos?list-type=2", { as })).status, 403);
  const objects = (await s3.request("GET", "/photos?list-type=2&prefix=2026/", { as })).text;
  assert.deepEqual(objects.match(/<Key>.*?<\/Key>/g), ["<Key>2026/a</Key>"]);
});

test("Keys: a key for an empty folder sees its bucket and can upload to the folder", async () => {
  const as = await makeKey({ can: "add", folder: "backups/phone/" });
  assert.equal((await s3.request("HEAD", "/backups", { as })).status, 200);
  assert.equal((await s3.request("PUT", "/backups/phone/1", { as, body: "1" })).status, 200);
  assert.equal((await s3.request("PUT", "/backups/other", { as, body: "1" })).status, 403);
});

test("Keys: only the client and the key that started an unfinished upload can access it", async () => {
  const [one, other] = [
    await makeKey({ can: "write", folder: "photos/" }),
    await makeKey({ can: "write", folder: "photos/" }),
  ];
  const created = await s3.request("POST", "/photos/parts?uploads", { as: one });
  const id = uploadIdOf(created);
  const uploads = async (as?: Key) =>
    (await s3.request("GET", "/photos?uploads", as && { as })).text.includes(String(id));
  assert.deepEqual([await uploads(one), await uploads(other), await uploads()], [true, false, true]);
  const part = `/photos/parts?partNumber=1&uploadId=${id}`;
  assert.equal((await s3.request("PUT", part, { as: other, body: "a" })).status, 404);
  assert.equal((await s3.request("DELETE", `/photos/parts?uploadId=${id}`, { as: other })).status, 404);
  assert.equal((await s3.request("DELETE", `/photos/parts?uploadId=${id}`)).status, 204);

  const headers = { ...tus, "upload-length": "4", "upload-metadata": `name ${base64("photos/tus")}` };
  const upload = String((await api.request("POST", "/v1/uploads", { as: one, headers })).headers["location"]);
  assert.equal((await api.request("HEAD", upload, { as: one, headers: tus })).status, 200);
  for (const method of ["HEAD", "DELETE"])
    assert.equal((await api.request(method, upload, { as: other, headers: tus })).status, 404);
});

test("Keys: a key cannot start a multipart upload that it could not complete", async () => {
  await depositAll();
  const as = await makeKey({ can: "add", folder: "photos/2026/" });
  const startUpload = async (name: string) => (await s3.request("POST", `/${name}?uploads`, { as })).status;
  await cluster.deposit(0, "photos/2026/there", Buffer.from("there"));
  assert.deepEqual(
    [
      await startUpload("photos/elsewhere"),
      await startUpload("photos/2026/there"),
      await startUpload("photos/2026/new"),
    ],
    [403, 412, 200],
  );
});

test("Keys: CopyObject and UploadPartCopy need a source that the key can read", async () => {
  await depositAll();
  const as = await makeKey({ can: "write", folder: "photos/" });
  const copy = async (source: string, to = "/photos/copied") =>
    (await s3.request("PUT", to, { as, headers: { "x-amz-copy-source": source } })).text;
  const created = await s3.request("POST", "/photos/copied?uploads", { as });
  const part = `/photos/copied?partNumber=1&uploadId=${uploadIdOf(created)}`;
  for (const to of [undefined, part]) {
    assert.match(await copy(names.there, to), /<ETag>/);
    for (const source of [names.foreign, `all-files/${names.foreign}`])
      assert.match(await copy(source, to), /AccessDenied/);
  }
});

test("Keys: a quota error does not reveal the client's usage to a key that is limited to a folder", async (t) => {
  const { service } = cluster.node(0);
  t.after(() => service.editClient(cluster.client, { quotaBytes: 0 }));
  await service.editClient(cluster.client, { quotaBytes: 1 });
  const as = await makeKey({ can: "write", folder: "photos/" });
  const refused = await api.request("PUT", "/v1/files/photos/large", { as, body: "too large" });
  const headers = { ...tus, "upload-length": "9", "upload-metadata": `name ${base64("photos/large")}` };
  for (const { status, bytes } of [refused, await api.request("POST", "/v1/uploads", { as, headers })]) {
    assert.equal(status, 507);
    assert.ok(!/\d/.test(JSON.parse(bytes.toString()).detail), bytes.toString());
  }
});

test("Keys: unfinished uploads of all keys share the client's quota, and removing a key releases its share", async (t) => {
  const { service } = cluster.node(0);
  t.after(() => service.editClient(cluster.client, { quotaBytes: 0 }));
  const { bytes } = await service.account(cluster.grant);
  await service.editClient(cluster.client, { quotaBytes: bytes + 1000 });
  const startUpload = (as: Key, name: string) => {
    const headers = { ...tus, "upload-length": "900", "upload-metadata": `name ${base64(name)}` };
    return api.request("POST", "/v1/uploads", { as, headers });
  };
  const [one, other] = [await makeKey({ can: "add" }), await makeKey({ can: "add" })];
  const upload = String((await startUpload(one, "first")).headers["location"]);
  const part = { ...tus, "upload-offset": "0", "content-type": "application/offset+octet-stream" };
  assert.equal((await api.request("PATCH", upload, { as: one, headers: part, body: "a".repeat(800) })).status, 204);
  assert.equal((await startUpload(other, "second")).status, 507);
  assert.equal((await api.request("DELETE", `/v1/keys/${one.clientId}`)).status, 204);
  assert.equal((await startUpload(other, "second")).status, 201);
});

test("Keys: a key that can see only part of a bucket cannot delete the bucket", async () => {
  const as = await makeKey({ can: "write", folder: "photos/none/" });
  assert.equal((await s3.request("DELETE", "/photos", { as })).status, 403);
});

test("Keys: a refused DeleteBucket keeps the key's unfinished uploads", async () => {
  assert.equal((await s3.request("PUT", "/empty")).status, 200);
  const as = await makeKey({ can: "add" });
  assert.equal((await s3.request("POST", "/empty/begun?uploads", { as })).status, 200);
  assert.equal((await s3.request("DELETE", "/empty", { as })).status, 403);
  assert.match((await s3.request("GET", "/empty?uploads", { as })).text, /<Key>begun</);
});

test("Keys: a key cannot move a file out of its folder or overwrite a file outside it", async () => {
  await depositAll();
  const as = await makeKey({ can: "write", folder: "photos/" });
  const before = await stateOf(names.foreign);
  for (const name of [names.foreign, names.missing]) {
    const body = JSON.stringify({ name, overwrite: true });
    assert.equal((await api.request("PATCH", `/v1/records/${names.there}`, { as, headers: json, body })).status, 403);
  }
  assert.deepEqual([await stateOf(names.foreign), (await cluster.record(0, names.there)).name], [before, names.there]);
});

test("Keys: a bucket's CORS rules also apply to a key that is limited to a folder in it", async () => {
  await depositAll();
  const as = await makeKey({ can: "read", folder: "photos/2026/" });
  const rule = "<AllowedMethod>GET</AllowedMethod><AllowedOrigin>https://example.org</AllowedOrigin>";
  const body = `<CORSConfiguration><CORSRule>${rule}</CORSRule></CORSConfiguration>`;
  assert.equal((await s3.request("PUT", "/photos?cors", { body })).status, 200);
  const readableBy = async (origin: string) =>
    (await s3.request("GET", "/photos?list-type=2&prefix=2026/", { as, headers: { origin } })).headers[
      "access-control-allow-origin"
    ];
  assert.deepEqual(
    [await readableBy("https://example.org"), await readableBy("https://example.com")],
    ["https://example.org", undefined],
  );
  assert.equal((await s3.request("DELETE", "/photos?cors")).status, 204);
});

test("Keys: file events cover only the key's folder", async () => {
  const { service } = cluster.node(0);
  const reported: string[] = [];
  const grant = await service.authenticate(await makeKey({ can: "read", folder: "photos/" }));
  const unsubscribe = service.replicaEvents(grant, ({ name }) => reported.push(name));
  await depositAll();
  for (const name of [names.foreign, names.there]) await cluster.setReplicas(name, 1);
  unsubscribe();
  assert.deepEqual([...new Set(reported)], [names.there]);
});

test("Keys: a stored response is returned only to the key that made the request", async () => {
  const headers = { "idempotency-key": '"the same"' };
  assert.equal((await api.request("PUT", "/v1/files/private/once", { headers, body: "a" })).status, 201);
  const as = await makeKey({ can: "add" });
  assert.equal((await api.request("PUT", "/v1/files/private/once", { as, headers, body: "a" })).status, 412);
  assert.equal((await api.request("PUT", "/v1/files/private/own", { as, headers, body: "a" })).status, 201);
  assert.equal((await api.request("PUT", "/v1/files/private/own", { as, headers, body: "a" })).status, 201);
});

test("Keys: creating a key is idempotent, and a different request with the same Idempotency-Key is refused", async () => {
  const headers = { ...json, "idempotency-key": "0f6f4d1c-2b7a-4a71-9a53-0b6c2a3e4a0e" };
  const make = async (can: string) => {
    const { status, bytes } = await api.request("POST", "/v1/keys", { headers, body: JSON.stringify({ can }) });
    return { status, ...(JSON.parse(bytes.toString()) as { keyId?: string; secret?: string; detail?: string }) };
  };
  const first = await make("read");
  assert.deepEqual([first.status, await make("read")], [201, first]);
  assert.match((await make("write")).detail ?? "", /Idempotency-Key/);
});

test("Keys: a read-only key may send an empty edit, which programs use to wait for replicas", async () => {
  await depositAll();
  const as = await makeKey({ can: "read", folder: "photos/" });
  const before = await stateOf(names.there);
  const edit = async (name: string) =>
    (await api.request("PATCH", `/v1/records/${name}`, { as, headers: json, body: "{}" })).status;
  assert.equal(await edit(names.there), 200);
  assert.deepEqual(await stateOf(names.there), before);
  assert.deepEqual([await edit(names.foreign), await edit(names.missing)], [404, 404]);
});

test("Keys: an error mentions that the key is add-only only if an existing file is the cause", async () => {
  await depositAll();
  const as = await makeKey({ can: "add" });
  const headers = { ...tus, "upload-length": "4", "upload-metadata": `name ${base64(names.there)}` };
  const reported = [
    (await api.request("PUT", `/v1/files/${names.there}`, { as, body: "a" })).bytes.toString(),
    (await api.request("POST", "/v1/uploads", { as, headers })).bytes.toString(),
    (await s3.request("PUT", slashed(names.there), { as, body: "a" })).text,
  ];
  for (const text of reported) assert.match(text, /this key only adds new files/);
  const count = async (replicas: string) => {
    const fields = { "idempotency-key": "counted", "deposito-replicas": replicas };
    return (await api.request("PUT", "/v1/files/photos/counted", { as, headers: fields, body: "a" })).bytes.toString();
  };
  await count("1");
  assert.match(await count("2"), /Idempotency-Key/);
});

test("Keys: only an unrestricted key manages keys, a restricted key lists only itself, and no key replaces the client's secret", async () => {
  const statusOf = async (method: string, path: string, as: Key, body = "") =>
    (await api.request(method, path, { as, body, headers: body === "" ? {} : json })).status;
  const endsAt = new Date(cluster.clock.wallMs() + 60_000).toISOString();
  for (const settings of [{ can: "add" }, { can: "write", folder: "photos/" }, { can: "write", endsAt }] as const) {
    const as = await makeKey(settings);
    const { keys } = JSON.parse((await api.request("GET", "/v1/keys", { as })).bytes.toString());
    const [{ keyId, can, folder }, ...others] = keys;
    assert.deepEqual(
      [keyId, can, folder, others],
      [as.clientId, settings.can, "folder" in settings ? settings.folder : "", []],
    );
    assert.equal(await statusOf("POST", "/v1/keys", as, '{"can":"write"}'), 403);
    assert.equal(await statusOf("DELETE", `/v1/keys/${as.clientId}`, as), 403);
    assert.equal(await statusOf("POST", "/v1/clients/me/secret", as), 403);
  }
  const unrestricted = await makeKey({ can: "write", admin: true });
  const made = await makeKey({ can: "read", label: "phone" }, unrestricted);
  assert.equal(await statusOf("POST", "/v1/clients/me/secret", unrestricted), 403);
  const { keys } = JSON.parse((await api.request("GET", "/v1/keys", { as: unrestricted })).bytes.toString());
  assert.equal(keys.find(({ keyId }: { keyId: string }) => keyId === made.clientId)?.label, "phone");
  const remove = async (key: string) => {
    const headers = { "idempotency-key": key };
    return (await api.request("DELETE", `/v1/keys/${made.clientId}`, { as: unrestricted, headers })).status;
  };
  assert.deepEqual([await remove("first"), await remove("first"), await remove("second")], [204, 204, 404]);
});

test("Keys: every node refuses a removed or expired key, and its in-flight requests are aborted", async () => {
  const endsAt = new Date(cluster.clock.wallMs() + 5000).toISOString();
  const [removed, expired] = [await makeKey({ can: "write" }), await makeKey({ can: "write", endsAt })];
  const links = [removed, expired].map((key) => {
    const file = { s3: `http://127.0.0.1:${s3.port}`, ...key, name: names.there, seconds: 600 };
    return shareLink({ ...file, now: new Date(cluster.clock.wallMs()) });
  });
  await depositAll();
  for (const link of links) assert.equal((await fetch(link)).status, 200);
  const grants = await Promise.all([removed, expired].map((key) => cluster.node(1).service.authenticate(key)));
  const streams = await Promise.all(
    [removed, expired].map((as) => api.openResponse("GET", "/v1/cluster/events", { as })),
  );
  assert.equal((await api.request("DELETE", `/v1/keys/${removed.clientId}`)).status, 204);
  cluster.clock.advance(5000);
  for (const stream of streams) for await (const _ of stream); // until the node closes the stream
  for (const [at, as] of [removed, expired].entries()) {
    assert.equal((await fetch(String(links[at]))).status, 403);
    assert.equal((await api.request("GET", `/v1/files/${names.there}`, { as })).status, 401);
    for (const { service } of cluster.nodes) {
      await assert.rejects(service.authenticate(as), { code: "unauthenticated" });
      assert.equal(
        grants.some((grant) => service.isValid(grant)),
        false,
      );
    }
  }
  const [grant] = grants;
  assert.ok(grant);
  const removal = cluster.node(1).service.remove(parseFileName(names.there), { ...noPreconditions, grant });
  await assert.rejects(removal, { code: "unauthenticated" }, "the log refuses an in-flight change by a removed key");
});
