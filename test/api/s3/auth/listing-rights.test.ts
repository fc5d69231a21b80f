import assert from "node:assert/strict";
import { test } from "node:test";
import { presetActions, type Right } from "../../../../client/base/rights.ts";
import { DepositoClient } from "../../../../client/index.ts";
import { useCheapKeyDerivation } from "../../../support/cheap-key-derivation.ts";
import { HttpClient } from "../support/http-client.ts";
import { startS3Server } from "../support/start-server.ts";

useCheapKeyDerivation();

const { cluster, s3 } = await startS3Server(1);
const endpoints = [`http://127.0.0.1:${(await HttpClient.open(cluster, 0)).port}`];
const owner = new DepositoClient({ endpoints, clientId: cluster.client, secret: cluster.secret });
const password = "a long password";
const reading = (prefix: string): Right[] => [{ prefix, actions: presetActions.read }];

await owner.rules.set({ folder: "docs/", keepVersionsDays: 30 });
for (const name of ["menu", "salaries", "work/plan", "hr/staff/dismissal"]) await owner.put(`docs/${name}`, name);
await owner.remove("docs/salaries");

async function newUser(name: string, rights: Right[], policies: string[] = []) {
  await owner.addUser({ name, password, rights, policies });
  const as = { clientId: name, secret: password };
  const statusOf = async (path: string) => (await s3.request("GET", path, { as })).status;
  return {
    client: new DepositoClient({ endpoints, ...as }),
    statuses: (...paths: string[]) => Promise.all(paths.map(statusOf)),
  };
}

test("Rights: reading and adding do not reach earlier versions, and writing or a policy that names them does", async () => {
  const [{ version } = { version: 0 }] = await Array.fromAsync(owner.versions.list({ prefix: "docs/" }));
  const Action = ["s3:ListBucketVersions", "s3:GetObjectVersion"];
  const Statement = [{ Effect: "Allow", Action, Resource: "arn:aws:s3:::docs/*" }];
  await owner.policies.set("versions", { document: JSON.stringify({ Version: "2012-10-17", Statement }) });
  await owner.policies.set("readers", { folders: { rights: reading("docs/"), denied: [] } });
  const reach = async ({ client, statuses }: Awaited<ReturnType<typeof newUser>>) => {
    const attempts = [
      Array.fromAsync(client.versions.list({ prefix: "docs/" })),
      client.get("docs/salaries", { version }),
    ];
    const outcomes = (await Promise.allSettled(attempts)).map(({ status }) => status);
    return [...outcomes, ...(await statuses("/docs?versions", "/docs/menu"))];
  };
  const refused = ["rejected", "rejected", 403, 200];
  const allowed = ["fulfilled", "fulfilled", 200, 200];
  assert.deepEqual(await reach(await newUser("reader", reading("docs/"))), refused);
  assert.deepEqual(await reach(await newUser("adder", [{ prefix: "/", actions: presetActions.add }])), refused);
  assert.deepEqual(await reach(await newUser("member", [], ["readers"])), refused);
  assert.deepEqual(await reach(await newUser("writer", [{ prefix: "docs/", actions: presetActions.write }])), allowed);
  assert.deepEqual(await reach(await newUser("auditor", reading("docs/"), ["versions"])), allowed);
});

test("S3: a right on a subfolder gives no listing of a folder above, which would omit the other names", async () => {
  const { client, statuses } = await newUser("narrowed", [{ prefix: "docs/work/", actions: presetActions.write }]);
  const above = ["/docs?list-type=2", "/docs?delimiter=/", "/docs?versions", "/docs?prefix=wor", "/all-files"];
  assert.deepEqual(await statuses(...above), [403, 403, 403, 403, 403]);
  const own = [
    "/docs?prefix=work/",
    "/docs?prefix=work&delimiter=/",
    "/docs?max-keys=0",
    "/all-files?prefix=docs/work/",
  ];
  assert.deepEqual(await statuses(...own), [200, 200, 200, 200]);
  const { prefixes, isPartial } = await client.page({ prefix: "docs/", delimiter: "/" });
  assert.deepEqual([prefixes, isPartial], [["docs/work/"], true]);
});

test("S3: a listing that would show the names in a folder without any access is refused", async () => {
  await owner.policies.set("no-staff", { folders: { rights: [], denied: ["docs/hr/staff/"] } });
  const { statuses } = await newUser("denied", [{ prefix: "docs/", actions: presetActions.write }], ["no-staff"]);
  const showing = ["/docs", "/docs?versions", "/docs?uploads", "/docs?prefix=hr/st", "/docs?delimiter=."];
  assert.deepEqual(await statuses(...showing), [403, 403, 403, 403, 403]);
  const others = ["/docs?delimiter=/", "/docs?prefix=hr/&delimiter=/", "/docs?prefix=work/"];
  assert.deepEqual(await statuses(...others), [200, 200, 200]);
});

test("S3: as at Amazon, a Deny that a user wrote does not refuse the listing of a folder above", async () => {
  const Statement = [{ Effect: "Deny", Action: "s3:*", Resource: "arn:aws:s3:::docs/hr/*" }];
  await owner.policies.set("written", { document: JSON.stringify({ Version: "2012-10-17", Statement }) });
  const { statuses } = await newUser("as-at-amazon", reading("docs/"), ["written"]);
  assert.deepEqual(await statuses("/docs", "/docs/hr/staff/dismissal"), [200, 403]);
});
