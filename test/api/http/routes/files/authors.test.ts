/** Who is named as an author, and to whom. The reference model covers deposits, copies, moves, deletions and reverts. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { authorText } from "../../../../../client/display/author.ts";
import { visitFolder } from "../../../../../client/index.ts";
import type { AuthorJson } from "../../../../../client/wire/author.ts";
import type { VersionPage } from "../../../../../client/wire/versions.ts";
import type { FileRecordJson } from "../../../../../client/wire.ts";
import { temporaryKeyIn } from "../../../../model/access/account-requests.ts";
import { sts } from "../../../../model/access/s3-operations.ts";
import { type Credentials, type Request, startNodes } from "../../../../model/server.ts";

const server = await startNodes();
after(() => server.close());
const { owner } = server;

async function send(as: Credentials | undefined, request: Request) {
  const response = await server.sendAs(request, as);
  assert.ok(response.status < 300, `${request.method} ${request.path}: ${response.text}`);
  return response;
}

async function http<T>(as: Credentials, method: Request["method"], path: string, json?: unknown): Promise<T> {
  const content =
    json === undefined
      ? {}
      : { headers: { "content-type": "application/json", "deposito-consent": "*" }, body: JSON.stringify(json) };
  const { text } = await send(as, { api: "http", method, path: `/v1/${path}`, ...content });
  return JSON.parse(text || "null") as T;
}

async function addUser(name: string, access: object): Promise<Credentials> {
  await http(owner, "POST", "users", { name, password: "a long password", ...access });
  return { clientId: name, secret: "a long password" };
}

const files = ["list", "get", "add", "put", "delete"];
const writes = { rights: [{ prefix: "team/", actions: files }] };
const put = (as: Credentials | undefined, name: string, body = name) =>
  send(as, { api: "s3", method: "PUT", path: `/${name}`, body });
const textOf = (author: AuthorJson | undefined) => author && authorText(author, "en");
const authorOf = async (name: string) => textOf((await http<FileRecordJson>(owner, "GET", `records/${name}`)).author);
const deleterOf = async (name: string) =>
  textOf((await http<VersionPage>(owner, "GET", `versions?deleted=true&prefix=${name}`)).versions[0]?.deletedBy);

await put(owner, "team", "");
await http(owner, "PATCH", "rules", { folder: "team/", keepVersionsDays: 30 });
const writer = await addUser("writer", writes);

test("Authors: only those who may manage a file's folder learn them", async () => {
  const manager = await addUser("manager", {
    rights: [...writes.rights, { prefix: "team/own/", actions: ["configure"] }],
  });
  const reader = await addUser("reader", { policies: ["readwrite"] });
  const namesWriter = async (as: Credentials, folder: string) => {
    // A verification waits until the rate limit has paid for the previous one, and this clock stands still.
    server.advance(1000);
    const paths = [`records/${folder}new`, `records/${folder}new?verify=true`, `versions/${folder}old`];
    paths.push(`versions/${folder}gone`, `versions?prefix=${folder}`, `versions?prefix=${folder}&deleted=true`);
    const answers: unknown[] = [];
    for (const path of paths) answers.push(await http(as, "GET", path));
    return [...new Set(answers.map((answer) => JSON.stringify(answer).includes("writer")))];
  };
  for (const folder of ["team/own/", "team/other/"]) {
    for (const name of ["old", "gone"]) await put(writer, folder + name);
    await http(writer, "PATCH", `records/${folder}old`, { name: `${folder}new` });
    await http(writer, "DELETE", `files/${folder}gone`);
  }
  assert.deepEqual(await namesWriter(owner, "team/other/"), [true]);
  assert.deepEqual(await namesWriter(manager, "team/own/"), [true]);
  assert.deepEqual(await namesWriter(manager, "team/other/"), [false]);
  assert.deepEqual(await namesWriter(writer, "team/own/"), [false]);
  assert.deepEqual(await namesWriter(reader, "team/own/"), [true], "readwrite allows all that S3 can configure");
  const trash = await http<VersionPage>(manager, "GET", "versions?prefix=team/o&deleted=true");
  assert.deepEqual(
    trash.versions.map(({ name, deletedBy }) => [name, textOf(deletedBy)]),
    [
      ["team/other/gone", undefined],
      ["team/own/gone", "user writer"],
    ],
  );
});

test("Authors: a removed user stays readable, and is told from a later one of that name", async () => {
  const first = await addUser("ana", writes);
  const key = await http<{ keyId: string; secret: string }>(first, "POST", "keys", {
    keyId: "scanner",
    can: "custom",
    ...writes,
  });
  await put({ clientId: key.keyId, secret: key.secret }, "team/scan");
  assert.equal(await authorOf("team/scan"), "key scanner of user ana");
  await http(owner, "DELETE", "users/ana");
  await put(await addUser("ana", writes), "team/later");
  assert.equal(await authorOf("team/scan"), "key scanner (removed) of user ana (removed)");
  assert.equal(await authorOf("team/later"), "user ana");
});

test("Authors: a resumable upload, a batch and S3's deletion of many objects name their sender", async () => {
  const tus = { "tus-resumable": "1.0.0", "content-type": "application/offset+octet-stream" };
  const headers = { ...tus, "upload-length": "3", "upload-metadata": `filename ${btoa("team/resumed")}` };
  await send(writer, { api: "http", method: "POST", path: "/v1/uploads", headers, body: "abc" });
  assert.equal(await authorOf("team/resumed"), "user writer");
  for (const name of ["team/batch", "team/many"]) await put(owner, name);
  await http(writer, "POST", "changes", { changes: [{ name: "team/batch", remove: true }] });
  const body = "<Delete><Object><Key>many</Key></Object></Delete>";
  await send(writer, { api: "s3", method: "POST", path: "/team?delete", body });
  assert.deepEqual([await deleterOf("team/batch"), await deleterOf("team/many")], ["user writer", "user writer"]);
});

test("Authors: a temporary key counts as its user, and a multipart upload names the key that completes it", async () => {
  const temporary = temporaryKeyIn((await send(writer, sts("AssumeRole"))).text);
  await put(temporary, "team/temporary");
  assert.equal(await authorOf("team/temporary"), "user writer");
  const { text } = await send(temporary, { api: "s3", method: "POST", path: "/team/parts?uploads" });
  const upload = `team/parts?uploadId=${/<UploadId>(.+)<\/UploadId>/.exec(text)?.[1]}`;
  const { headers } = await put(temporary, `${upload}&partNumber=1`);
  const part = `<Part><PartNumber>1</PartNumber><ETag>${String(headers.etag)}</ETag></Part>`;
  const body = `<CompleteMultipartUpload>${part}</CompleteMultipartUpload>`;
  await send(owner, { api: "s3", method: "POST", path: `/${upload}`, body });
  assert.equal(await authorOf("team/parts"), "the client's secret");
});

test("Authors: a guest's upload names the link and its maker, and no guest learns an author", async () => {
  const maker = await addUser("maker", { rights: [{ prefix: "team/", actions: [...files, "configure"] }] });
  const guestOf = async (by: Credentials, kind: string): Promise<Credentials> => {
    const { url } = await http<{ url: string }>(by, "POST", "folder-links", { folder: "team/in/", kind });
    const [clientId = "", secret = ""] = url.slice(url.lastIndexOf("/") + 1).split(".");
    return { clientId, secret };
  };
  for (const [by, makerText] of [
    [maker, "by user maker"],
    [owner, "with the client's secret"],
  ] as const) {
    const [sender, viewer] = [await guestOf(by, "upload"), await guestOf(by, "view")];
    const name = `${visitFolder("team/in/")}a`;
    const { text } = await send(sender, {
      api: "http",
      method: "PUT",
      path: `/v1/files/${encodeURI(name)}`,
      body: "a",
    });
    const seen = [
      text,
      await http(viewer, "GET", `records/${encodeURI(name)}`),
      await http(viewer, "GET", "records?prefix=team/in/"),
    ];
    assert.doesNotMatch(JSON.stringify(seen), /author|maker/);
    await http(by, "DELETE", `folder-links/${sender.clientId}`);
    assert.equal(await authorOf(encodeURI(name)), `a guest of ${sender.clientId} (created ${makerText})`);
  }
});

test("Authors: a request without credentials is anonymous", async () => {
  const statement = {
    Effect: "Allow",
    Principal: "*",
    Action: ["s3:PutObject", "s3:DeleteObject"],
    Resource: "arn:aws:s3:::team/open/*",
  };
  await put(owner, "team?policy", JSON.stringify({ Version: "2012-10-17", Statement: [statement] }));
  await put(undefined, "team/open/a");
  assert.equal(await authorOf("team/open/a"), "anonymous");
  await send(undefined, { api: "s3", method: "DELETE", path: "/team/open/a" });
  assert.equal(await deleterOf("team/open/a"), "anonymous");
});

test("Authors: a name that a person has chosen stays text, and cannot pass for a user", () => {
  const person = {
    type: "person",
    id: "0a1b2c3d-0000-4000-8000-000000000000",
    label: 'x" of user \u001b[2Jroot',
  } as const;
  assert.equal(textOf(person), String.raw`person 0a1b2c3d "x\" of user \u001b[2Jroot"`);
});
