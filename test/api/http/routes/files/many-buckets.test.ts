import assert from "node:assert/strict";
import { test } from "node:test";
import { pagesOf } from "../../../../../client/connection/paging.ts";
import { DepositoClient } from "../../../../../client/index.ts";
import { InProcessCluster } from "../../../../support/in-process-cluster.ts";
import { HttpClient } from "../../../s3/support/http-client.ts";
import { openWithUser } from "../../../s3/support/users.ts";

async function setUp() {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const endpoints = [`http://127.0.0.1:${(await HttpClient.open(cluster, 0)).port}`];
  const client = new DepositoClient({ endpoints, clientId: cluster.client, secret: cluster.secret });
  const clientFor = async (...folders: string[]) => {
    const { keyId, secret } = await client.addKey({ can: "read", folders });
    return new DepositoClient({ endpoints, clientId: keyId, secret });
  };
  return { cluster, client, clientFor };
}

const namesIn = ({ folders }: { readonly folders: readonly { readonly folder: string }[] }) =>
  folders.map(({ folder }) => folder);

test("Many buckets: pages of rules have each folder once, in order, and only what the key may see", async () => {
  const { client, clientFor } = await setUp();
  const all = ["", "aaa/", "aaa/In/", "aaa/out/", "bbb/", "ccc/", "ccc/in/"];
  for (const folder of all) await client.rules.set({ folder, keepVersionsDays: 7 });
  const pages = async ({ rules }: DepositoClient, query: object) =>
    (await Array.fromAsync(pagesOf((after) => rules.overview({ ...query, after })))).map(namesIn);
  assert.deepEqual(await pages(client, {}), [all]);
  assert.deepEqual(
    await pages(client, { limit: 1 }),
    all.map((folder) => [folder]),
  );
  assert.deepEqual(await pages(client, { search: "iN/" }), [["aaa/In/", "ccc/in/"]]);
  assert.deepEqual(await pages(client, { folder: "aaa/In/" }), [["", "aaa/", "aaa/In/"]]);
  const restricted = await clientFor("aaa/In/", "ccc/");
  assert.deepEqual(await pages(restricted, { limit: 2 }), [["", "aaa/"], ["aaa/In/", "ccc/"], ["ccc/in/"]]);
  assert.deepEqual(await pages(restricted, { folder: "bbb/" }), [[""]]);
});

test("Many buckets: buckets and public folders have pages and a search", async () => {
  const { client } = await setUp();
  for (const name of ["one-site", "other", "two-site"]) await client.publish(`${name}/`);
  const first = await client.publicFoldersPage({ search: "SITE", limit: 1 });
  const second = await client.publicFoldersPage({ search: "SITE", limit: 1, after: first.next });
  assert.deepEqual([namesIn(first), namesIn(second), second.next], [["one-site/"], ["two-site/"], undefined]);
  const { buckets, next } = await client.bucketsPage({ search: "SITE", limit: 1, after: "one-site" });
  assert.deepEqual([buckets.map(({ name }) => name), next], [["two-site"], null]);
});

test("Many buckets: those that a key may not list do not end its listing before the others", async () => {
  const { cluster, service, as, user } = await openWithUser();
  const own = ["zz1-logs/", "zz2-logs/", "zz3-logs/"];
  const others = Array.from({ length: 40 }, (_, at) => `other-${at}/`);
  for (const bucket of [...others, ...own]) await service.buckets.create(cluster.grant, bucket, {});
  const Statement = [{ Effect: "Allow", Action: ["s3:ListBucket"], Resource: ["arn:aws:s3:::*-logs"] }];
  await service.policies.set(cluster.grant, {
    name: "logs",
    document: JSON.stringify({ Version: "2012-10-17", Statement }),
  });
  await service.users.set(cluster.grant, as.clientId, { policies: ["logs"] });
  const page = async (after: string | undefined) => {
    const { text } = await user(`GET /v1/records?delimiter=/&limit=2${after === undefined ? "" : `&after=${after}`}`);
    return JSON.parse(text) as { readonly prefixes: readonly string[]; readonly next: string | null };
  };
  const pages = await Array.fromAsync(pagesOf(page));
  assert.deepEqual(
    pages.map(({ prefixes }) => prefixes),
    [own.slice(0, 2), own.slice(2)],
  );
});

test("Many buckets: a request about one bucket reads no more rows when there are more others", async () => {
  const { cluster, client, clientFor } = await setUp();
  const { service, replication } = cluster.node(0);
  const tenant = await clientFor("own/");
  await client.put("own/file", "x");
  const requests: Readonly<Record<string, () => Promise<unknown>>> = {
    "set a rule": () => client.rules.set({ folder: "own/", keepVersionsDays: 7 }),
    "plan a rule": () => client.rules.plan({ folder: "own/", deleteAfterDays: 7 }),
    "plan a rename": () => client.rules.move("own/", "new/", { dryRun: true }),
    "summarize the rules": () => client.rules.summary("own/"),
    publish: () => client.publish("own/"),
    "list a tenant's rules": () => tenant.rules.list(),
    "list a tenant's public folders": () => tenant.publicFolders(),
    "list a tenant's buckets": () => tenant.buckets(),
  };
  const readsWith = async (from: number, to: number) => {
    for (let at = from; at < to; at++) await service.buckets.create(cluster.grant, `other-${at}/`, { hasLocks: true });
    const { catalog } = replication;
    const reads: Record<string, number> = {};
    for (const [name, request] of Object.entries(requests)) {
      await request();
      const before = catalog.gets + catalog.rowsRead;
      await request();
      reads[name] = catalog.gets + catalog.rowsRead - before;
    }
    return reads;
  };
  const few = await readsWith(0, 2);
  const grown = Object.entries(await readsWith(2, 100)).filter(([name, reads]) => reads > (few[name] ?? 0) + 10);
  assert.deepEqual(grown, []);
});
