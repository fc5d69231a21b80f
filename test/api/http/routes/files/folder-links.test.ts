import assert from "node:assert/strict";
import { after, test } from "node:test";
import { visitFolder } from "../../../../../client/base/folder-links.ts";
import { paddingOf } from "../../../../../client/tar/format.ts";
import { tarEnd, tarHead } from "../../../../../client/tar/write.ts";
import type { ApiResponse } from "../../../../../node/api/exchange.ts";
import { refusedFile } from "../../../../../node/api/http/batch/item-refusals.ts";
import { DepositoError } from "../../../../../node/base/errors.ts";
import { admin, encrypted } from "../../../../model/access/admin-operations.ts";
import { http, s3 } from "../../../../model/requests.ts";
import { type Credentials, type Request, startNodes } from "../../../../model/server.ts";
import { useCheapKeyDerivation } from "../../../../support/cheap-key-derivation.ts";

useCheapKeyDerivation();

const nodes = await startNodes();
after(() => nodes.close());
const { owner, sendAs } = nodes;
const statusOf = async (request: Request, as: Credentials | undefined) => (await sendAs(request, as)).status;
const jsonOf = async (request: Request, as = owner) => JSON.parse((await sendAs(request, as)).text);
const put = (name: string, body: string, headers = {}) => ({
  ...http("PUT", `files/${encodeURI(name)}`),
  body,
  headers,
});
const tus = { "tus-resumable": "1.0.0" };

async function share(fields: object, maker = owner): Promise<Credentials> {
  const { url } = await jsonOf(http("POST", "folder-links", { folder: "trip/", kind: "view", ...fields }), maker);
  const [, clientId = "", secret = ""] =
    /\/console#\/link\/(link-[a-z0-9]{10})\.([\w-]{22})$/.exec(url) ?? assert.fail(url);
  return { clientId, secret };
}

const inbox = (limitBytes?: number) => share({ folder: "inbox/", kind: "upload", limitBytes });

async function newUser(name: string): Promise<Credentials> {
  const rights = [{ prefix: "trip/", actions: ["list", "get"] }];
  await sendAs(http("POST", "users", { name, password: "a long password", rights }), owner);
  return { clientId: name, secret: "a long password" };
}

function beginUpload(name: string, sizeBytes: number, more = ""): Request {
  const headers = { ...tus, "upload-length": `${sizeBytes}`, "upload-metadata": `name ${btoa(name)}${more}` };
  return { ...http("POST", "uploads"), headers };
}

function sendPart(path: unknown, offset: number, sizeBytes: number): Request {
  const headers = { ...tus, "upload-offset": `${offset}`, "content-type": "application/offset+octet-stream" };
  return { api: "http", method: "PATCH", path: String(path), headers, body: "x".repeat(sizeBytes) };
}

function archiveOf(...names: readonly string[]): Request {
  const entries = names.flatMap((name) => [
    tarHead({ name, sizeBytes: 1, modifiedMs: 0, mode: 0o644, records: new Map() }),
    Buffer.alloc(1 + paddingOf(1)),
  ]);
  const body = Buffer.concat([...entries, tarEnd]);
  return { ...http("POST", "archive"), headers: { "content-type": "application/x-tar" }, body };
}

await sendAs(s3("PUT", "trip", { "x-amz-bucket-object-lock-enabled": true }), owner);
const { version: oldVersion } = await jsonOf(put("trip/beach", "old bytes"));
await sendAs(s3("PUT", "trip/beach", { "x-amz-object-lock-legal-hold": "ON" }, "new bytes"), owner);
for (const name of ["trip/deleted", "private/diary", "inbox/earlier"]) await sendAs(put(name, "secret"), owner);
await sendAs(http("DELETE", "files/trip/deleted"), owner);

test("Folder links: every route but those of its kind refuses a link, and so does S3", async () => {
  const reads = "listRecords readRecord retrieveFile describeFile retrieveArchive retrieveSelection createLink";
  const writes = "depositFile depositArchive beginUpload sendPart sendPartByPost readUpload deleteUpload";
  for (const [link, expected] of [
    [await share({}), reads],
    [await inbox(), writes],
  ] as const) {
    const admitted: string[] = [];
    for (const { id, method, path, auth } of nodes.httpRoutes) {
      if (auth === "none") continue;
      const target = path
        .replace("{name}", path.includes("/users/{name}/") ? "a" : "trip/beach")
        .replace(/\{\w+\}/g, "a");
      const request = { api: "http", method: method.toUpperCase(), path: target } as const;
      const first = await sendAs(request, link);
      // Some paths take only one segment.
      const isUnrouted = first.text.includes("no-such-route");
      const { status } = isUnrouted ? await sendAs({ ...request, path: target.replace("trip/", "") }, link) : first;
      if (status !== 403 || (id === "depositFile" && expected === writes)) admitted.push(id);
    }
    assert.deepEqual(admitted.toSorted(), ["readOwnLink", ...expected.split(" ")].toSorted());
    for (const request of [s3("GET", "trip/beach"), s3("PUT", "inbox/new"), admin("GET", "accountinfo")])
      assert.equal(await statusOf(request, link), 403);
  }
});

test("Folder links: a guest reads current files, and learns nothing of versions, locks or nodes", async () => {
  const link = await share({});
  const { records } = await jsonOf(http("GET", "records"), link);
  assert.deepEqual(records, [await jsonOf(http("GET", "records/trip/beach"), link)]);
  const [{ version, replicas, placement, lockedUntil, createdAt, updatedAt }] = records;
  assert.deepEqual([version, replicas, placement, lockedUntil, createdAt], [0, 1, [], undefined, updatedAt]);
  const { text, headers } = await sendAs(http("GET", "files/trip/beach"), link);
  assert.deepEqual([text, headers["deposito-version"], headers["deposito-replicas"]], ["new bytes", "0", undefined]);
  const archive = await sendAs(http("GET", "archive?prefix=trip/"), link);
  assert.deepEqual(archive.text.match(/\w+ bytes|secret/g), ["new bytes"]);
  for (const path of [`files/trip/beach?version=${oldVersion}`, "records/trip/beach?verify=true"])
    assert.equal(await statusOf(http("GET", path), link), 403);
  for (const name of ["trip/deleted", "private/diary"])
    assert.equal(await statusOf(http("GET", `files/${name}`), link), 404);
});

test("Folder links: a guest's URL for one file tells no version, and ends with the link", async () => {
  const link = await share({});
  const urlFor = (name: string) => http("POST", `links/${name}`, { expiresInSeconds: 600 });
  assert.equal(await statusOf(urlFor("private/diary"), link), 404);
  const { pathname, search } = new URL((await jsonOf(urlFor("trip/beach"), link)).url);
  const request = { api: "http", method: "GET", path: pathname + search } as const;
  const { text, headers } = await sendAs(request, undefined);
  assert.equal(text, "new bytes");
  assert.deepEqual(
    Object.keys(headers).filter((name) => /x-amz-(?!request-id)|replicas/.test(name)),
    [],
  );
  await sendAs(http("DELETE", `folder-links/${link.clientId}`), owner);
  assert.equal(await statusOf(request, undefined), 403);
});

test("Folder links: a page that replaces a PDF runs no scripts at the guest's URL for that PDF", async () => {
  const link = await share({});
  await sendAs(put("trip/plan", "%PDF-", { "content-type": "application/pdf" }), owner);
  const { pathname, search } = new URL(
    (await jsonOf(http("POST", "links/trip/plan", { expiresInSeconds: 60 }), link)).url,
  );
  const policy = async () =>
    (await sendAs({ api: "http", method: "GET", path: pathname + search }, undefined)).headers[
      "content-security-policy"
    ];
  assert.equal(await policy(), undefined, "a sandbox would break the browser's PDF viewer");
  await sendAs(put("trip/plan", "<script></script>", { "content-type": "text/html" }), owner);
  assert.match(String(await policy()), /^sandbox; default-src 'none'/);
  await sendAs(http("DELETE", "files/trip/plan"), owner);
});

test("Folder links: the title of a guest's error tells nothing of nodes", () => {
  const response = { locals: { isGuest: true, requestId: "1" } } as ApiResponse;
  for (const code of ["upload-unreachable", "no-quorum", "not-enough-nodes", "not-enough-space"] as const) {
    const { title } = refusedFile("a", new DepositoError(code, ""), response).problem;
    assert.doesNotMatch(title, /node|cluster|majority/i);
  }
});

test("Folder links: a guest uploads only new files into a visit's folder, and no refusal tells what exists", async () => {
  const link = await inbox();
  const name = `${visitFolder("inbox/", "Ana/../Maria")}photo`;
  const { placement, version } = await jsonOf(put(name, "first"), link);
  assert.deepEqual([placement, version], [[], 0]);
  const again = await sendAs(put(name, "second"), link);
  assert.equal(again.status, 412);
  assert.equal((await sendAs(http("GET", `files/${encodeURI(name)}`), owner)).text, "first");
  const details = new Set<string>();
  for (const other of ["inbox/earlier", "inbox/missing", "private/diary", "inbox/2030-01-01 short/a"]) {
    for (const request of [put(other, "x"), beginUpload(other, 1)]) details.add((await jsonOf(request, link)).detail);
    const [line = ""] = (await sendAs(archiveOf(other), link)).text.split("\n");
    details.add(JSON.parse(line).problem.detail);
  }
  assert.deepEqual([details.size, [...details].join().includes("subfolder for each visit")], [1, true]);
  for (const request of [
    put(`${name}2`, "x", { "deposito-replicas": "3" }),
    put(`${name}2`, "x", { prefer: "wait=1" }),
    put(name, "x", { "if-match": `"${"0".repeat(64)}"` }),
    beginUpload(`${name}2`, 1, `,replicas ${btoa("3")}`),
  ])
    assert.equal(await statusOf(request, link), 403);
});

test("Folder links: each file of an archive counts at least 4 KiB towards the limit, also after it is deleted", async () => {
  const [link, folder] = [await inbox(4 * 4096 - 1), visitFolder("inbox/")];
  const { text } = await sendAs(archiveOf(...["a", "b", "c", "d", "e"].map((name) => folder + name)), link);
  assert.deepEqual([text.match(/"created"/g)?.length, text.match(/"status":507/g)?.length], [3, 2]);
  await sendAs(http("DELETE", `files/${encodeURI(folder)}a`), owner);
  const { receivedBytes, leftBytes } = await jsonOf(http("GET", "link"), link);
  assert.deepEqual([receivedBytes, leftBytes], [3 * 4096, 0]);
  const held = await nodes.hold(put(`${folder}f`, "", { "content-length": "100000", expect: "100-continue" }), link);
  held.close();
  assert.equal(held.status, 507, "refused before the body");
});

test("Folder links: a live resumable upload makes others wait until it has used up the limit, and a body must state its size", async () => {
  const [link, folder] = [await inbox(100_000), visitFolder("inbox/")];
  const begin = async (name: string) => (await sendAs(beginUpload(folder + name, 60_000), link)).headers.location;
  const [first, second] = [await begin("a"), await begin("b")];
  assert.equal(await statusOf(sendPart(first, 0, 50_000), link), 204);
  assert.equal((await jsonOf(http("GET", "link"), link)).leftBytes, 100_000);
  assert.equal(await statusOf(sendPart(second, 0, 1), link), 423);
  assert.equal(await statusOf(beginUpload(`${folder}c`, 60_000), link), 429);
  const { headers } = await sendAs(sendPart(first, 50_000, 10_000), link);
  assert.deepEqual([headers["deposito-outcome"], headers["deposito-version"]], ["created", "0"]);
  assert.equal(await statusOf(sendPart(second, 0, 1), link), 507);
  const held = await nodes.hold(put(`${folder}d`, "", { "transfer-encoding": "chunked" }), link);
  held.close();
  assert.equal(held.status, 403);
  const { leftBytes } = await jsonOf(http("GET", "link"), link);
  assert.equal(await statusOf(put(`${folder}e`, "x".repeat(leftBytes + 1)), link), 507);
  assert.equal(await statusOf(put(`${folder}e`, "x".repeat(leftBytes)), link), 201);
});

test("Folder links: the bodies that are arriving reserve no more disk space than the limit", async () => {
  const [link, other, folder] = [await inbox(250_000), await inbox(250_000), visitFolder("inbox/")];
  const start = (name: string, as = link, sizeBytes = 100_000) =>
    nodes.hold(put(folder + name, "", { "content-length": `${sizeBytes}`, expect: "100-continue" }), as);
  const held = [await start("a"), await start("b"), await start("c"), await start("d", link, 250_001)];
  held.push(await start("e", other));
  for (const each of held) each.close();
  assert.deepEqual(
    held.map(({ status }) => status),
    [100, 100, 429, 507, 100],
  );
});

test("Folder links: the maker and administrators list and end a link, and another user cannot", async () => {
  const [maker, other] = [await newUser("maker"), await newUser("other")];
  const [first, second, third] = [await share({}, maker), await share({}, maker), await share({}, maker)];
  const ofOther = await share({}, other);
  const listed = async (as: Credentials, query = "") =>
    (await jsonOf(http("GET", `folder-links${query}`), as)).links.map(({ id }: { id: string }) => id).toSorted();
  assert.deepEqual(await listed(other), [ofOther.clientId]);
  assert.deepEqual(await listed(other, "?folder=inbox/"), []);
  assert.deepEqual(await listed(owner, "?search=maker"), await listed(maker));
  const end = ({ clientId }: Credentials, as: Credentials) => statusOf(http("DELETE", `folder-links/${clientId}`), as);
  assert.deepEqual([await end(first, other), await end(first, maker), await end(second, owner)], [404, 204, 204]);
  assert.deepEqual(await listed(maker), [third.clientId]);
  await sendAs(http("DELETE", "links"), maker);
  for (const link of [first, second, third]) assert.equal(await statusOf(http("GET", "link"), link), 401);
  for (let guest = 0; guest < 20; guest++) assert.equal(await statusOf(http("GET", "link"), first), 401);
  assert.equal(await statusOf(http("GET", "link"), ofOther), 200);
});

test("Folder links: a link needs a folder, its maker's rights there, and a maker who may make keys", async () => {
  const user = await newUser("reader");
  const { keyId: clientId, secret } = await jsonOf(http("POST", "keys", { can: "read" }));
  for (const [fields, as, status] of [
    [{ folder: "" }, owner, 400],
    [{ folder: "trip" }, owner, 400],
    [{ limitBytes: 1 }, owner, 400],
    [{ expiresInSeconds: 366 * 86_400 }, owner, 400],
    [{ kind: "upload" }, user, 403],
    [{ folder: "private/" }, user, 403],
    [{}, { clientId, secret }, 403],
  ] as const)
    assert.equal(
      await statusOf(http("POST", "folder-links", { folder: "trip/", kind: "view", ...fields }), as),
      status,
    );
});

test("Folder links: a retry gets the same link", async () => {
  const request = http("POST", "folder-links", { folder: "trip/", kind: "view" });
  const keyed = { ...request, headers: { ...request.headers, "idempotency-key": `"${crypto.randomUUID()}"` } };
  const first = await jsonOf(keyed);
  nodes.advance(1000);
  assert.deepEqual(await jsonOf(keyed), { ...first, kind: "view" });
});

test("Folder links: the routes for keys and MinIO's admin API neither show nor change a link", async () => {
  const maker = await newUser("keyless");
  const link = await share({}, maker);
  const id = link.clientId;
  for (const [path, as] of [
    ["keys", owner],
    ["keys?user=keyless", owner],
    ["keys", maker],
  ] as const)
    assert.ok(!(await sendAs(http("GET", path), as)).text.includes(id), path);
  for (const request of [
    http("DELETE", `keys/${id}`),
    admin("GET", `info-service-account?accessKey=${id}`),
    admin("GET", `info-access-key?accessKey=${id}`),
    admin("DELETE", `delete-service-account?accessKey=${id}`),
    await encrypted("POST", `update-service-account?accessKey=${id}`, { newSecretKey: "a chosen secret" }, owner),
    await encrypted("PUT", "add-service-account", { targetUser: id }, owner),
  ])
    assert.equal(await statusOf(request, owner), 404, request.path);
  assert.equal(await statusOf(http("GET", "link"), link), 200);
});

test("Folder links: a link expires after a week, which also stops its running transfers", async () => {
  const link = await inbox();
  const headers = { "content-length": "100000", expect: "100-continue" };
  nodes.advance(7 * 86_400_000 - 1);
  const held = await nodes.hold(put(`${visitFolder("inbox/")}late`, "", headers), link);
  assert.equal(held.status, 100);
  nodes.advance(1);
  nodes.fireTimers(1000);
  assert.equal(held.isOpen(), false);
  assert.equal(await statusOf(http("GET", "link"), link), 401);
  assert.deepEqual((await jsonOf(http("GET", `folder-links?search=${link.clientId}`))).links, []);
});
