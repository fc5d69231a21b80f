/** Bucket policies beyond the hundred that a client's row lists. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { allFilesBucket } from "../../../../client/base/bucket-names.ts";
import { readSubject } from "../../../../node/catalog/folders/bucket-policies.ts";
import { tablesRange } from "../../../../node/catalog/salvage/remains.ts";
import { table } from "../../../../node/catalog/tables/key-space.ts";
import { readClientPolicies } from "../../../../node/service/policy/bucket-statements.ts";
import { indexRefusal } from "../../../../node/service/policy/policy-change.ts";
import { Grant, readSecretRow } from "../../../../node/service/request/grant.ts";
import { allow, deny, documentOf } from "../../../service/policy/statements.ts";
import { openWithUser } from "../support/users.ts";

const { cluster, service, replication, s3, as, owner, user, allow: giveRights } = await openWithUser();
const toAll = (statement: object) => ({ ...statement, Principal: "*" });
const toAlice = (statement: object) => ({ ...statement, Principal: { AWS: "arn:aws:iam:::user/alice" } });
const from = (subnet: string) => ({ IpAddress: { "aws:SourceIp": subnet } });
const textOf = (...statements: object[]) => JSON.stringify(documentOf(...statements));
const setPolicy = (bucket: string, ...statements: object[]) =>
  owner(`PUT /${bucket}?policy`, { body: textOf(...statements) });
const statusOf = async (line: string) => (await user(line)).status;
const indexRows = async () =>
  (await replication.catalog.range({ ...tablesRange(table.policySubject), limit: 10 })).length;
const rowOfAlice = () => readSecretRow(replication.catalog, as.clientId, 0, undefined) ?? assert.fail();
/** A statement that makes its policy almost as large as one can be. */
const large = (statement: object) => ({ ...statement, Sid: "s".repeat(20_000) });

async function create(bucket: string, ...statements: object[]): Promise<void> {
  await owner(`PUT /${bucket}`);
  await owner(`PUT /${bucket}/a`);
  await setPolicy(bucket, ...statements);
}

for (let count = 0; count < 100; count++)
  await create(`listed-${count}`, toAll(deny("*", `listed-${count}/*`, from("192.0.2.0/24"))));

test("Unlisted policy: its Deny and its Allow count from the next request, and end with it", async () => {
  await giveRights({ "mine/": ["get"] });
  await create("mine", toAll(deny("GetObject", "mine/*", from("192.0.2.0/24"))));
  await create("lent", toAlice(allow("GetObject", "lent/*")));
  const reads = async () => [await statusOf("GET /mine/a"), await statusOf("GET /lent/a")];
  assert.deepEqual(await reads(), [200, 200]);
  assert.match((await user("GET /")).text, /lent.*mine/);

  await setPolicy("mine", toAll(deny("GetObject", "mine/*")));
  await setPolicy("lent", toAlice(allow("PutObject", "lent/*")));
  assert.deepEqual(await reads(), [403, 403]);

  for (const bucket of ["mine", "lent"]) await owner(`DELETE /${bucket}?policy`);
  assert.deepEqual([await reads(), await statusOf("PUT /lent/b"), await indexRows()], [[200, 403], 403, 0]);
});

test("Unlisted policy: a listing across buckets is whole unless a Deny applies to the request", async () => {
  await giveRights({ "": ["list"] });
  const list = async () => {
    const { records, isPartial = false } = JSON.parse((await user("GET /v1/records?prefix=hid")).text);
    return { names: records.map(({ name }: { name: string }) => name), partial: isPartial };
  };
  for (const bucket of ["hidden", "hideout"]) await create(bucket, toAll(deny("*", `${bucket}/*`, from("10.0.0.0/8"))));
  assert.deepEqual(await list(), { names: ["hidden/a", "hideout/a"], partial: false });

  for (const bucket of ["hidden", "hideout"]) await setPolicy(bucket, toAll(deny("ListBucket", bucket)));
  await owner("DELETE /hideout?policy");
  assert.deepEqual(await list(), { names: ["hideout/a"], partial: true });

  await owner("DELETE /hidden?policy");
  assert.deepEqual(await list(), { names: ["hidden/a", "hideout/a"], partial: false });
});

test("Unlisted policy: a change during a listing or an archive refuses it, and does not shorten it", async (t) => {
  type Method = (...args: never[]) => unknown;
  const denyListing = () =>
    setPolicy("late", toAll({ ...deny("*", "late"), Action: ["s3:ListBucket", "s3:ListBucketVersions"] }));
  const statuses: number[] = [];
  /** Makes the change just before the request first calls the method. */
  async function send<Name extends string>(line: string, at: Record<Name, Method>, name: Name, change = denyListing) {
    await giveRights({ "": ["list", "get"] });
    const original: Method = at[name];
    const { mock } = t.mock.method(at as Record<string, Method>, name as string, async (...args: never[]) => {
      mock.restore();
      await change();
      return await original.apply(at, args);
    });
    statuses.push(await statusOf(line));
    await owner("DELETE /late?policy");
  }
  await create("other", toAll(deny("PutObject", "other/*")));
  await owner("PUT /late");

  await send("GET /v1/records?prefix=la&delimiter=/", replication.catalog, "range");
  await owner("PUT /late/a");
  await send("GET /v1/space", replication.catalog, "range");
  await send("GET /v1/archive?prefix=la", service, "list");
  await send(`GET /${allFilesBucket}?prefix=la`, service, "list");
  await send("GET /v1/archive?prefix=late/", service, "retrieve", () =>
    giveRights({ "own/": ["get"] }).then(denyListing),
  );

  await owner("DELETE /other?policy");
  assert.deepEqual(statuses, [403, 403, 403, 403, 403]);
});

test("Unlisted policy: public writes are a problem until the bucket is unpublished", async () => {
  const isReported = async () => (await owner("GET /v1/cluster")).text.includes('"public-writes"');
  await create("inbox", toAll(allow("PutObject", "inbox/*")));
  assert.deepEqual([(await s3.send("PUT", "/inbox/b")).status, await isReported()], [200, true]);

  await owner("DELETE /v1/public-folders/inbox/");
  assert.deepEqual([(await s3.send("PUT", "/inbox/b")).status, await isReported(), await indexRows()], [403, false, 0]);
});

test("Unlisted policies: a full index refuses no Deny, each Deny holds, and the index ends with the policies", async () => {
  await giveRights({ "": ["list", "get"] });
  const list = async () => {
    const { records, isPartial = false } = JSON.parse((await user("GET /v1/records?prefix=neighbour")).text);
    return [records.length, isPartial, await statusOf("GET /neighbour/a")];
  };
  const fill = (at: number, actionsOf: (count: number) => object) =>
    create(
      `greedy-${at}`,
      ...Array.from({ length: 100 }, (_, count) => ({
        ...toAll(deny("GetObject", `greedy-${at}/*`, from(`10.${at}.0.${count}`))),
        ...actionsOf(count),
      })),
    );
  for (let at = 0; at < 6; at++) await fill(at, () => ({}));

  await create("neighbour", toAll(deny("GetObject", "neighbour/*", from("127.0.0.0/8"))));
  assert.deepEqual(await list(), [1, false, 403]);
  const denyListing = () => setPolicy("neighbour", toAll(deny("ListBucket", "neighbour", from("127.0.0.0/8"))));
  await denyListing();
  assert.deepEqual(await list(), [0, true, 200]);

  // A bucket with the same Deny gets an exact entry, and the first bucket takes that one with it.
  await owner("DELETE /greedy-0?policy");
  await create("twin", toAll(deny("ListBucket", "twin", from("127.0.0.0/8"))));
  await owner("DELETE /neighbour?policy");
  assert.deepEqual(JSON.parse((await user("GET /v1/records?prefix=twi")).text).records, []);
  await owner("DELETE /twin?policy");
  assert.deepEqual(await list(), [1, false, 200]);

  // A session may make a key only if the person's newest token escapes none of its denials.
  const meaningsFor = (group: string) =>
    readClientPolicies(replication.catalog, rowOfAlice().client)
      ?.denialsAt("", { userName: "pat", claims: [{ name: "groups", values: [group] }] })
      .map(({ meaning }) => meaning?.());
  await fill(0, () => ({}));
  assert.deepEqual(meaningsFor("interns"), meaningsFor("staff"));
  await setPolicy(
    "twin",
    toAll(deny("GetObject", "twin/*", { "ForAnyValue:StringEquals": { "jwt:groups": "interns" } })),
  );
  assert.notDeepEqual(meaningsFor("interns"), meaningsFor("staff"));
  await owner("DELETE /twin?policy");

  // Each spelling of an action is another entry, so these fill the room for denials without conditions too.
  const spelling = (count: number) =>
    "etObject".replaceAll(/./g, (letter, bit: number) => (count & (1 << bit) ? "?" : letter));
  for (const at of [6, 7]) await fill(at, (count) => ({ Action: `s3:G${spelling((at - 6) * 100 + count)}` }));
  await denyListing();
  assert.deepEqual(await list(), [0, true, 200]);
  assert.ok(readSubject(replication.catalog, cluster.client, "denials").size <= 627);

  for (let at = 0; at < 8; at++) await owner(`DELETE /greedy-${at}?policy`);
  await owner("DELETE /neighbour?policy");
  assert.equal(await indexRows(), 0);
});

test("Another bucket's policy makes a key compile nothing again, and read no other unlisted policy", async (t) => {
  await giveRights({ "own/": ["get"] });
  await create("own", toAll(deny("PutObject", "own/*")));
  const readsOfGet = async () => {
    await user("GET /own/a");
    const { mock } = t.mock.method(replication.catalog, "get");
    assert.equal(await statusOf("GET /own/a"), 200);
    const count = mock.callCount();
    mock.restore();
    return count;
  };
  const [before, reads] = [rowOfAlice().principal, await readsOfGet()];

  for (let count = 0; count < 10; count++) await create(`more-${count}`, toAll(deny("*", `more-${count}/private/*`)));

  assert.equal(rowOfAlice().principal.statements, before.statements);
  assert.equal(await readsOfGet(), reads);
});

test("Unlisted policy: a running request does not keep its Allow without its Deny", async () => {
  await giveRights({ "own/": ["get"] });
  await create("shown", toAlice(allow("GetObject", "shown/*")), toAll(deny("GetObject", "shown/secret")));
  const running = Grant.ofVerified(rowOfAlice());
  assert.deepEqual([running.may("get", "shown/a"), running.may("get", "shown/secret")], [true, false]);

  await owner("DELETE /shown?policy");

  assert.equal(running.may("get", "shown/secret"), false);
});

test("Unlisted policy: a running request gets nothing that was forbidden at every moment", async () => {
  const secret = deny("GetObject", "kept/secret");
  const changes = {
    "the Deny now names the user": () => setPolicy("kept", toAlice(secret)),
    "the right ends before the Deny": () => giveRights({ "own/": ["get"] }).then(() => owner("DELETE /kept?policy")),
    "the user is disabled before the Deny ends": () =>
      service.users.set(cluster.grant, as.clientId, { isDisabled: true }).then(() => owner("DELETE /kept?policy")),
  };
  await owner("PUT /kept");
  const exposed: string[] = [];
  for (const [name, change] of Object.entries(changes)) {
    await giveRights({ "kept/": ["get"] });
    await setPolicy("kept", toAll(secret));
    const running = Grant.ofVerified(rowOfAlice());
    await setPolicy("own", toAll(deny("PutObject", `own/${name.length}`)));
    assert.deepEqual([running.may("get", "kept/a"), running.may("get", "kept/secret")], [true, false]);

    await change();

    if (running.may("get", "kept/secret")) exposed.push(name);
  }
  await service.users.set(cluster.grant, as.clientId, { isDisabled: false });
  assert.deepEqual(exposed, []);
});

test("Unlisted policy: what looks like a variable in the ignored part of an ARN breaks no listing", async () => {
  const Resource = `arn:aws:s3:\${region}::odd/*`;
  await create("odd", toAll({ ...deny("PutObject", "odd/*"), Resource }));
  await giveRights({ "": ["list", "put"] });
  const statuses = [await statusOf("PUT /odd/b"), await statusOf("GET /v1/records")];
  await owner("DELETE /odd?policy");
  await giveRights({ "own/": ["get"] });
  assert.deepEqual(statuses, [403, 200]);
});

test("Unlisted policies: those that name one user have 500,000 characters together", async () => {
  const lend = (bucket: string) => create(bucket, large(toAlice(allow("GetObject", `${bucket}/*`))));
  for (let count = 0; count < 24; count++) await lend(`lent-${count}`);
  await assert.rejects(lend("lent-24"), /name the user alice can have 500000 characters/);

  await setPolicy("lent-0", large(toAlice(allow("PutObject", "lent-0/*"))));
  assert.equal(await statusOf("PUT /lent-0/b"), 200);

  await owner("DELETE /lent-0?policy");
  await setPolicy("lent-24", large(toAlice(allow("GetObject", "lent-24/*"))));
  assert.equal(await statusOf("GET /lent-24/a"), 200);
});

test("Unlisted policies: at level 10, the index refuses a 501st kind of denial, but not a known one", () => {
  const change = (subnet: string) => ({ bucketPolicy: textOf(toAll(deny("*", "b/*", from(subnet)))) });
  const known = JSON.stringify({
    Effect: "Deny",
    Principal: "*",
    Action: ["s3:*"],
    Resource: ["arn:aws:s3:::*"],
    Condition: from("10.0.0.0/8"),
  });
  const entries = () =>
    new Map([known, ...Array.from({ length: 499 }, (_, count) => String(count))].map((text) => [text, 1]));
  assert.equal(indexRefusal(10, "b/", change("10.0.0.0/8"), entries), undefined);
  assert.match(indexRefusal(10, "b/", change("10.0.0.0/9"), entries) ?? "", /500 denials/);
});
