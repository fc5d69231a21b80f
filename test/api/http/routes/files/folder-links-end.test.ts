import assert from "node:assert/strict";
import { after, test } from "node:test";
import { http, s3 } from "../../../../model/requests.ts";
import { type Credentials, type Request, startNodes } from "../../../../model/server.ts";
import { useCheapKeyDerivation } from "../../../../support/cheap-key-derivation.ts";

useCheapKeyDerivation();

const nodes = await startNodes();
after(() => nodes.close());
const { owner, sendAs } = nodes;
const statusOf = async (request: Request, as = owner) => (await sendAs(request, as)).status;
const put = (name: string) => sendAs({ ...http("PUT", `files/${name}`), body: "bytes" }, owner);
const create = (folder: string, kind = "view") => http("POST", "folder-links", { folder, kind });
const isValid = async (link: Credentials) => (await statusOf(http("GET", "link"), link)) === 200;

async function share(folder: string, kind = "view"): Promise<Credentials> {
  const { url } = JSON.parse((await sendAs(create(folder, kind), owner)).text);
  const [clientId = "", secret = ""] = url.split("/").at(-1).split(".");
  return { clientId, secret };
}

async function newKey(can: string, folder: string): Promise<Credentials> {
  const { keyId, secret } = JSON.parse((await sendAs(http("POST", "keys", { can, folder }), owner)).text);
  return { clientId: keyId, secret };
}

/** Repeats the request with consent, and returns the codes of the consequences that its first refusal had. */
async function consequencesOf(request: Request): Promise<readonly string[]> {
  const { consequences = [], consent } = JSON.parse((await sendAs(request, owner)).text || "{}");
  const accepted = { ...request, headers: { ...request.headers, "deposito-consent": consent } };
  if (consent !== undefined) assert.ok((await statusOf(accepted)) < 300);
  return consequences.map(({ code }: { code: string }) => code);
}

test("Folder links: a bucket outlasts its last file while it has links, and they end when a restricted key deletes it", async () => {
  for (const name of ["review/shown/a", "review-2/a"]) await put(name);
  const links = [await share("review/shown/"), await share("review/inbox/", "upload"), await share("review-2/")];
  await sendAs(http("DELETE", "files/review/shown/a"), owner);
  assert.equal(await statusOf(s3("DELETE", "review"), await newKey("write", "review/")), 204);
  assert.deepEqual(await Promise.all(links.map(isValid)), [false, false, true]);
  assert.equal(await statusOf(create("review/")), 404, "a link would open the next bucket of that name");
});

test("Folder links: those of a deleted folder end, unless a file remains or the caller may not delete there", async () => {
  for (const name of ["docs/old/kept/a", "docs/other/a"]) await put(name);
  const links = [await share("docs/old/gone/"), await share("docs/old/kept/"), await share("docs/empty/")];
  const end = http("DELETE", "folder-links?folder=docs/");
  assert.equal(await statusOf(end, await newKey("read", "docs/")), 403);
  assert.equal(await statusOf(end, await newKey("write", "docs/old/")), 204);
  assert.deepEqual(await Promise.all(links.map(isValid)), [false, true, true]);
});

test("Folder links: showing or publishing what guests upload needs consent, whichever comes first", async () => {
  for (const name of ["site/a", "drop/a", "album/a", "box/a"]) await put(name);
  const publish = (bucket: string) => http("PUT", `public-folders/${bucket}/`, {});
  const Statement = { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::box/*" };
  const steps: readonly (readonly [Request, ...string[]])[] = [
    [publish("site")],
    [create("site/in/", "upload"), "uploads-public"],
    [publish("site")],
    [create("drop/in/", "upload")],
    [create("drop/other/")],
    [create("drop/"), "link-shows-uploads"],
    [publish("drop"), "publishes-uploads"],
    [create("album/")],
    [create("album/in/", "upload"), "uploads-shown"],
    [create("box/", "upload")],
    [http("PUT", "bucket-policies/box", { document: JSON.stringify({ Statement }) }), "publishes-uploads"],
  ];
  for (const [request, ...codes] of steps) assert.deepEqual(await consequencesOf(request), codes, request.path);
});

test("Folder links: a deleted subfolder's publication ends with them, but a bucket's lasts as long as the bucket", async () => {
  const folders = ["web/gone/", "web/kept/", "emptied/"];
  for (const [at, folder] of folders.entries()) {
    await put(`${folder}a`);
    assert.ok((await statusOf(http("PUT", `public-folders/${folder}`, { name: `public-${at}` }))) < 300);
  }
  for (const name of ["web/gone/a", "emptied/a"]) await sendAs(http("DELETE", `files/${name}`), owner);
  for (const folder of ["web/", "emptied/"]) await sendAs(http("DELETE", `folder-links?folder=${folder}`), owner);
  const { folders: published } = JSON.parse((await sendAs(http("GET", "public-folders"), owner)).text);
  const remaining = folders.filter((folder) => published.some((each: { folder: string }) => each.folder === folder));
  assert.deepEqual(remaining, ["web/kept/", "emptied/"]);
});

test("Folder moves: leaving behind a rule that keeps the files from deletion needs consent", async () => {
  for (const name of ["logs/keep/a", "logs/also/a", "logs/taken/b"]) await put(name);
  for (const [folder, deleteAfterDays] of [
    ["logs/", 30],
    ["logs/keep/", 0],
    ["logs/also/", 0],
  ] as const)
    assert.ok((await statusOf(http("PATCH", "rules", { folder, deleteAfterDays, acceptEarlierExpiry: true }))) < 300);
  const move = (from: string, to: string) => consequencesOf(http("POST", "moves", { from, to }));
  assert.deepEqual(await move("logs/keep/", "logs/taken/"), ["deleted-earlier"]);
  assert.deepEqual(await move("logs/also/", "logs/free/"), [], "the rule moves along");
});
