import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient, type FolderLinkRequest, visitFolder } from "../../client/index.ts";
import { isInVisitFolder } from "../../node/service/request/link-deposits.ts";
import { type RunningApi, startApi } from "../api/support/running-api.ts";

const api = await startApi();
const clientOf = ({ port, client }: RunningApi, { clientId, secret }: { clientId: string; secret: string } = client) =>
  new DepositoClient({ endpoints: [`http://127.0.0.1:${port}`], clientId, secret });
const owner = clientOf(api);

async function guestOf(request: FolderLinkRequest): Promise<DepositoClient> {
  const { url, id, isAddressConfigured } = await owner.folderLinks.create(request);
  const [address, secret = ""] = url.split(`#/link/${id}.`);
  assert.deepEqual([address, isAddressConfigured], [`http://127.0.0.1:${api.port}/console`, false]);
  return clientOf(api, { clientId: id, secret });
}

test("Folder links: the library accepts a guest's reduced answers", async () => {
  await owner.put("trip/beach", "a photo");
  const guest = await guestOf({ folder: "trip/", kind: "view" });
  assert.equal((await guest.folderLinks.own()).folder, "trip/");
  assert.deepEqual((await guest.page({ prefix: "trip/" })).records, [await guest.stat("trip/beach")]);
  assert.equal(await (await guest.get("trip/beach")).text(), "a photo");
  await assert.rejects(guest.folderLinks.fileUrl("trip/beach", { seconds: 60 }), TypeError, "the node has no S3");
});

test("Folder links: concurrent uploads that all pass the check before the body do not exceed the limit", async () => {
  const [guest, folder] = [
    await guestOf({ folder: "inbox/", kind: "upload", limitBytes: 125_000 }),
    visitFolder("inbox/"),
  ];
  const { promise, resolve } = Promise.withResolvers<void>();
  const { replication } = api.cluster.node(0);
  let proposed = 0;
  replication.intercept = async ({ type }, propose) => {
    if (type === "deposit" && ++proposed === 5) resolve();
    if (type === "deposit") await promise;
    return propose();
  };
  const results = await Promise.allSettled(
    ["a", "b", "c", "d", "e"].map((name) => guest.put(folder + name, name.repeat(50_000))),
  );
  assert.equal(results.filter(({ status }) => status === "fulfilled").length, 2);
  assert.equal((await owner.usage({ prefix: "inbox/" })).bytes, 100_000);
  assert.equal((await owner.folderLinks.list({ folder: "inbox/" }))[0]?.receivedBytes, 100_000);
});

test("Folder links: a file over the limit neither keeps its link busy nor counts as a lack of disk space", async () => {
  const [guest, folder] = [
    await guestOf({ folder: "small/", kind: "upload", limitBytes: 100_000 }),
    visitFolder("small/"),
  ];
  const { id, replication } = api.cluster.node(0);
  replication.intercept = (_, propose) => propose();
  await guest.put(`${folder}a`, "a".repeat(70_000));
  for (const resumable of [false, true])
    await assert.rejects(guest.put(`${folder}b`, "b".repeat(70_000), { resumable }), { slug: "not-enough-space" });
  const refusals = api.cluster.incidents.get(id)?.recent()?.refusals ?? [];
  assert.deepEqual(refusals, []);
});

test("Folder links: ending them with a folder succeeds on a node of 0.10.0, which refuses the method", async () => {
  const refusing = (status: number, slug: string) => {
    const headers = { "content-type": "application/problem+json" };
    const fetch = async () => Response.json({ type: `/problems/${slug}`, title: slug, status }, { status, headers });
    return new DepositoClient({ endpoints: ["http://one"], clientId: "id", secret: "secret", fetch }).folderLinks;
  };
  await refusing(405, "method-not-allowed").endWithFolder("trip/");
  await assert.rejects(refusing(403, "forbidden").endWithFolder("trip/"), { slug: "forbidden" });
});

test("Folder links: a visit's folder is one segment, whatever name the guest types", () => {
  for (const typed of ["", " ", "../../a\\b", "Zé\n\u202e", "😀".repeat(100)]) {
    const folder = visitFolder("inbox/", typed);
    assert.ok(isInVisitFolder("inbox/", `${folder}a`) && folder.split("/").length === 3, folder);
  }
});
