/** What a request about keys, users, groups or policies costs with many of them, counted in rows. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { TickLimiter } from "../../../node/base/flow/tick-limiter.ts";
import { renamesOutOfDenials } from "../../../node/service/access/lasting-denials.ts";
import { openWithUser } from "../../api/s3/support/users.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { pretendCount } from "../../support/pretend-count.ts";
import { addTenants, numbersFrom } from "../../support/tenants.ts";

useCheapKeyDerivation();

const { cluster, service, owner, user, as } = await openWithUser();
const { replication } = cluster.node(0);
const { catalog } = replication;
const { clientId } = cluster.grant;
const admin = "/minio/admin/v3";

type Entry = Readonly<Record<string, unknown>>;
type Listing = Readonly<Record<"users" | "keys" | "groups" | "policies", readonly Entry[]>> & { next?: string };

async function read(path: string): Promise<Listing> {
  return JSON.parse((await owner(`GET /v1/${path}`)).text) as Listing;
}

async function rowsReadBy(request: () => Promise<unknown>): Promise<number> {
  const [get, range] = [catalog.get.bind(catalog), catalog.range.bind(catalog)];
  let count = 0;
  catalog.get = (key) => {
    count += 1;
    return get(key);
  };
  catalog.range = async (bounds) => {
    const rows = await range(bounds);
    count += rows.length;
    return rows;
  };
  await request().finally(() => Object.assign(catalog, { get, range }));
  return count;
}

const aboutOne: Readonly<Record<string, () => Promise<unknown>>> = {
  ...Object.fromEntries(
    [
      "/v1/users/tenant-1100",
      "/v1/groups/tenant-1100",
      "/v1/policies/tenant-1100",
      "/v1/keys?user=tenant-1100",
      "/v1/users?policy=tenant-1100",
      "/v1/users?group=everyone&limit=5",
      ...["users", "keys", "groups", "policies"].map((list) => `/v1/${list}?limit=5`),
      `${admin}/user-info?accessKey=tenant-1100`,
      `${admin}/group?group=tenant-1100`,
      `${admin}/info-canned-policy?name=tenant-1100`,
      `${admin}/list-service-accounts?user=tenant-1100`,
      `${admin}/info-service-account?accessKey=job-1100`,
      `${admin}/idp/builtin/policy-entities?user=tenant-1100&group=tenant-1100&policy=tenant-1100&policy=consoleAdmin`,
    ].map((path) => [path, () => owner(`GET ${path}`)]),
  ),
  "a user's own keys": () => user("GET /v1/keys"),
  "a policy's preview": () => owner("POST /v1/policy-preview", { body: { name: "tenant-1100" } }),
  "disabling a large group": () => owner(`PUT ${admin}/set-group-status?group=everyone&status=enabled`),
  async "a rename of a folder"() {
    await owner("PUT /v1/files/old/file");
    const options = { replication, ticks: new TickLimiter(cluster.clock) };
    assert.deepEqual(await renamesOutOfDenials(options, cluster.grant, [{ from: "old/", to: "new/" }]), []);
  },
  async "a user's life"() {
    const { users, groups, policies } = service;
    const { grant } = cluster;
    await policies.set(grant, { name: "guest", document: (await policies.get(grant, "readonly"))?.document ?? "" });
    await users.add(grant, { name: "guest", password: as.secret, policies: ["guest"] });
    await groups.set(grant, "guests", { addMembers: ["guest"] });
    await users.addServiceAccount(grant, { parent: "guest" });
    await groups.set(grant, "guests", { removeMembers: ["guest"] });
    await users.set(grant, "guest", { isDisabled: true });
    await users.remove(grant, "guest");
    await groups.remove(grant, "guests");
    await policies.remove(grant, "guest");
  },
};
const wholeLists = Object.fromEntries(
  [
    ...["users", "keys", "groups", "policies"].map((list) => `/v1/${list}`),
    ...["list-users", "groups", "list-canned-policies", "idp/builtin/policy-entities"].map(
      (call) => `${admin}/${call}`,
    ),
    `${admin}/list-access-keys-bulk?all=true&listType=all`,
  ].map((path) => [path, () => owner(`GET ${path}`)]),
);

/** The first run of each request fills the caches. */
async function costs(): Promise<ReadonlyMap<string, number>> {
  const found = new Map<string, number>();
  for (const [name, request] of Object.entries({ ...aboutOne, ...wholeLists })) {
    await request();
    found.set(name, await rowsReadBy(request));
  }
  return found;
}

await addTenants(replication, clientId, numbersFrom(1000, 130));
const few = await costs();
await addTenants(replication, clientId, numbersFrom(1130, 260));
const many = await costs();

test("Many tenants: a page, and a request about one of them, read no more rows when there are three times as many", () => {
  // The margin is for the node's background jobs, and far below the 260 tenants that were added.
  for (const name of Object.keys(aboutOne))
    assert.ok((many.get(name) ?? 0) <= (few.get(name) ?? 0) + 20, `${name}: ${few.get(name)}, ${many.get(name)}`);
});

test("Many tenants: whole lists grow linearly", () => {
  for (const name of Object.keys(wholeLists))
    assert.ok((many.get(name) ?? 0) <= 3.3 * (few.get(name) ?? 0), `${name}: ${few.get(name)}, ${many.get(name)}`);
});

test("Many tenants: the pages of each list give the whole list, in its order", async () => {
  const idOf = (entry: Entry) => entry["name"] ?? entry["keyId"];
  for (const list of ["users", "keys", "groups", "policies"] as const) {
    const whole = await read(list);
    let page = await read(`${list}?limit=2`);
    const paged = [...page[list]];
    assert.equal(paged.length, 2);
    while (page.next !== undefined) {
      page = await read(`${list}?limit=150&after=${encodeURIComponent(page.next)}`);
      paged.push(...page[list]);
    }
    assert.ok(whole[list].length >= 390 && !("next" in whole));
    assert.deepEqual(paged.map(idOf), whole[list].map(idOf));
  }
});

test("Many tenants: a search finds names and labels in either case, and goes on in the next page", async () => {
  for (const list of ["users", "groups", "policies"] as const) {
    const first = await read(`${list}?search=NT-138&limit=9`);
    const last = await read(`${list}?search=NT-138&limit=1&after=${first.next}`);
    assert.deepEqual([first[list].length, last[list][0]?.["name"], last.next], [9, "tenant-1389", undefined]);
  }
  for (const query of ["search=backup+1234", "search=JOB-1234", "user=tenant-1234"])
    assert.deepEqual(
      (await read(`keys?${query}`)).keys.map(({ keyId }) => keyId),
      ["job-1234"],
    );
});

test("Many tenants: a page marks the members and holders that it leaves out, and the whole list has all", async () => {
  const group = async (query: string) => (await read(`groups?search=everyone${query}`)).groups[0] ?? {};
  const policy = async (query: string) => (await read(`policies?search=writeonly${query}`)).policies[0] ?? {};
  const summary = ({ members, users, memberCount, hasMoreHolders }: Entry) => [
    ((members ?? users) as string[]).length,
    memberCount ?? hasMoreHolders,
  ];
  assert.deepEqual(
    [await group(""), await group("&limit=1"), await policy(""), await policy("&limit=1")].map(summary),
    [
      [390, undefined],
      [100, 390],
      [390, undefined],
      [100, true],
    ],
  );
});

test("Many tenants: a user cannot select the users or keys of others", async () => {
  for (const query of ["keys?user=tenant-1100", "keys?user=nobody", "users?group=everyone", "users?policy=writeonly"])
    assert.equal((await user(`GET /v1/${query}`)).status, 403, query);
  assert.deepEqual(JSON.parse((await user("GET /v1/keys?search=job&limit=5")).text), { keys: [] });
  assert.deepEqual(JSON.parse((await user("GET /v1/users?search=tenant")).text), { users: [] });
});

test("Many tenants: at the limit of keys, a new key takes the place of the one that has been expired longest", async (t) => {
  const reader = { label: undefined, can: "read", folder: "" } as const;
  const ends = { later: 2000, first: 1000, never: undefined };
  for (const [id, endsAt] of Object.entries(ends)) await service.addKey(cluster.grant, { ...reader, id, endsAt });
  pretendCount(t, catalog, clientId, "keys", 100_000);
  await assert.rejects(service.addKey(cluster.grant, { ...reader, endsAt: undefined }), { message: /of 100000 keys/ });
  assert.deepEqual(Object.keys(ends).map(service.isKnownId), [true, false, true]);
});
