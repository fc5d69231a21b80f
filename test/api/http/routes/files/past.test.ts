import assert from "node:assert/strict";
import { test } from "node:test";
import type { FolderReverted, PastPage } from "../../../../../client/wire/versions.ts";
import { parseFileName } from "../../../../../node/catalog/model/names.ts";
import { InProcessCluster, noPreconditions } from "../../../../support/in-process-cluster.ts";
import { HttpClient } from "../../../s3/support/http-client.ts";

const cluster = await InProcessCluster.start({ nodes: 2 });
const { grant, clock } = cluster;
const { service } = cluster.node(0);
const api = await HttpClient.open(cluster, 0);
await service.rules.set(grant, "kept/", { restorableMs: 7 * 86_400_000 });

/** Returns a time after all earlier changes, and before all later ones. */
function now(): string {
  clock.advance(2000);
  return new Date(clock.wallMs() - 1000).toISOString();
}
const put = (name: string, text = name) => cluster.deposit(0, name, Buffer.from(text));
const remove = (name: string) => service.remove(parseFileName(name), { grant, ...noPreconditions });
const move = (from: string, to: string) =>
  service.edit({
    grant,
    name: parseFileName(from),
    preconditions: noPreconditions,
    metadata: {},
    newName: parseFileName(to),
  });

async function page(query: Record<string, string>): Promise<PastPage> {
  const { status, text } = await api.request("GET", `/v1/past?${new URLSearchParams(query).toString()}`);
  assert.equal(status, 200, text);
  return JSON.parse(text) as PastPage;
}

/** Lists in pages of one entry, as lines such as `a moved b`. */
async function lines(query: Record<string, string>): Promise<readonly string[]> {
  const found: string[] = [];
  for (let after: string | null = ""; after !== null;) {
    const { files, prefixes, next }: PastPage = await page({ ...query, limit: "1", ...(after !== "" && { after }) });
    found.push(...prefixes, ...files.map(({ name, change, movedTo = "" }) => `${name} ${change} ${movedTo}`.trim()));
    after = next;
  }
  return found.map((line) => line.replaceAll(query["prefix"] ?? "", ""));
}

test("Past: the changes that are listed are those that a revert undoes", async () => {
  const prefix = "kept/a/";
  for (const name of ["changed", "deleted", "moved", "reused", "same", "taken"]) await put(prefix + name);
  const at = now();
  await put(`${prefix}changed`, "new");
  await put(`${prefix}added`);
  await put(`${prefix}brief`);
  for (const name of ["brief", "deleted", "reused"]) await remove(prefix + name);
  await move(`${prefix}moved`, `${prefix}renamed`);
  await move(`${prefix}taken`, "kept/outside");
  for (const name of ["reused", "taken"]) await put(prefix + name, "another file");
  const differing = ["changed changed", "deleted deleted", "moved moved renamed"];
  assert.deepEqual(await lines({ at, prefix }), [
    ...differing,
    "reused changed",
    "same unchanged",
    "taken moved kept/outside",
  ]);
  const { files } = await page({ at, prefix, changed: "true" });
  for (const { name, past } of files)
    if (past !== null) assert.equal((await api.request("GET", `/v1/files/${name}?version=${past.version}`)).text, name);
  const body = JSON.stringify({ prefix, to: at });
  const { text } = await api.request("POST", "/v1/reverts", { headers: { "content-type": "application/json" }, body });
  const { revertedNames, deletedNames } = JSON.parse(text) as FolderReverted;
  const namesOf = (hasPast: boolean) => files.filter(({ past }) => (past !== null) === hasPast).map(({ name }) => name);
  assert.deepEqual([revertedNames?.toSorted(), deletedNames], [namesOf(true), [`${prefix}added`, `${prefix}renamed`]]);
  assert.deepEqual(namesOf(false), deletedNames);
  assert.deepEqual(await lines({ at, prefix, changed: "true" }), []);
});

test("Past: a delimiter lists each subfolder that had files once, even if it was deleted since", async () => {
  const prefix = "kept/b/";
  for (const name of ["gone/1", "gone/2", "gone/deep/3", "gone0", "stays/2", "z"]) await put(prefix + name);
  const at = now();
  for (const name of ["gone/1", "gone/2", "gone/deep/3"]) await remove(prefix + name);
  for (const name of ["new/1", "stays/", "stays/1"]) await put(prefix + name, "");
  assert.deepEqual(await lines({ at, prefix, delimiter: "/" }), ["gone/", "gone0 unchanged", "stays/", "z unchanged"]);
  assert.deepEqual(await lines({ at, prefix, delimiter: "/", changed: "true" }), ["gone/", "new/", "stays/"]);
});

test("Past: without a history, the listing says what it cannot know", async () => {
  const prefix = "plain/";
  for (const name of ["deleted", "replaced", "same"]) await put(prefix + name);
  const at = now();
  await remove(`${prefix}deleted`);
  for (const name of ["later", "replaced"]) await put(prefix + name, "new");
  assert.deepEqual(await lines({ at, prefix }), ["replaced lost", "same unchanged"]);
  assert.deepEqual(await lines({ at, prefix, changed: "true" }), ["later unknown", "replaced lost"]);
  assert.ok((await page({ at, prefix })).completeSince > at);
});

test("Past: a read-only key sees its own folder, and not where a file has moved outside it", async () => {
  for (const name of ["kept/c/in/moved", "kept/c/in/same", "kept/c/other"]) await put(name);
  const to = Date.parse(now());
  await move("kept/c/in/moved", "kept/c/private");
  const limits = { label: undefined, can: "read", folder: "kept/c/in/", endsAt: undefined } as const;
  const { key, secret } = await service.addKey(grant, limits);
  const { files } = await service.versions.listPast({
    grant: await service.authenticate({ clientId: key.keyId, secret }),
    folder: "",
    to,
    groupsFolders: false,
    onlyChanged: false,
    after: undefined,
    limit: 10,
  });
  assert.deepEqual(
    files.map(({ name, change, movedTo }) => [name, change, movedTo]),
    [
      ["kept/c/in/moved", "lost", undefined],
      ["kept/c/in/same", "unchanged", undefined],
    ],
  );
});
