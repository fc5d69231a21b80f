import assert from "node:assert/strict";
import { test } from "node:test";
import type { PublicFolders } from "../../../../../client/wire/publish.ts";
import type { ReplicaCount } from "../../../../../node/base/ids.ts";
import { type PublicName, parseFileName } from "../../../../../node/catalog/model/names.ts";
import { folderRange } from "../../../../../node/catalog/tables/keys.ts";
import { readPublicNameOwner } from "../../../../../node/catalog/tables/publications.ts";
import { eventRange } from "../../../../../node/catalog/tables/version-keys.ts";
import { noPreconditions } from "../../../../support/in-process-cluster.ts";
import { documents, lifecycle, openBuckets, publicRead, versioning } from "../../support/buckets.ts";
import { codeOf, elements, uploadIdOf } from "../../support/responses.ts";

const json = { "content-type": "application/json" };

test("Buckets: each setting takes one command and creates no file", async () => {
  const { requestOk, replication, service, cluster } = await openBuckets();
  const commandsOf = async (path: string, options: Parameters<typeof requestOk>[2]) => {
    replication.proposed.length = 0;
    await requestOk("PUT", path, options);
    return replication.proposed.map(({ type }) => type).filter((type) => type !== "note-uses");
  };
  const headers = { ...publicRead, "x-amz-bucket-object-lock-enabled": "true" };
  assert.deepEqual(await commandsOf("/one", { headers }), ["create-bucket"]);
  assert.equal((await commandsOf("/one?acl", { headers: { "x-amz-acl": "private" } })).length, 1);
  for (const [name, body] of Object.entries(documents))
    assert.equal((await commandsOf(`/one?${name}`, { body })).length, 1, name);
  assert.equal((await service.client(cluster.client)).files, 0);
});

test("Buckets: a paginated listing merges buckets that have a folder row with those that only have files", async () => {
  const { requestOk, listBuckets, api, service, cluster, key } = await openBuckets();
  for (const name of ["bbb", "ddd", "fff"]) await requestOk("PUT", `/${name}`);
  for (const name of ["aaa/1", "ccc", "ddd/1", "eee/1"]) await api.request("PUT", `/v1/files/${name}`, { body: "x" });
  assert.deepEqual(await listBuckets(), ["aaa", "bbb", "ddd", "eee", "fff"]);
  const pages = async (grant: typeof cluster.grant, prefix: string, limit: number) => {
    const found: string[] = [];
    for (let after: string | undefined, isLast = false; !isLast; isLast = after === undefined) {
      const page = await service.list({ grant, prefix, delimiter: "/", after, limit });
      found.push(...[...page.prefixes, ...page.records.map(({ name }) => name)].sort());
      after = page.next;
    }
    return found;
  };
  for (const limit of [1, 2, 100])
    assert.deepEqual(await pages(cluster.grant, "", limit), ["aaa/", "bbb/", "ccc", "ddd/", "eee/", "fff/"]);
  assert.deepEqual(await pages(cluster.grant, "f", 1), ["fff/"]);
  assert.deepEqual(await pages(await service.authenticate(await key("read", "bbb/")), "", 1), ["bbb/"]);
});

test("Buckets: a new bucket inherits nothing from a deleted bucket with the same name", async () => {
  const { requestOk, settings, anonymousStatus, api, service, cluster, status, s3 } = await openBuckets();
  await requestOk("PUT", "/again");
  await api.request("PUT", "/v1/public-folders/again/inner/", { headers: json, body: '{"name":"inner"}' });
  await service.rules.set(cluster.grant, "again/tmp/", { removeAfterMs: 1000, restorableMs: 1000 });
  for (const [name, body] of Object.entries(documents)) await requestOk("PUT", `/again?${name}`, { body });
  const upload = uploadIdOf(await requestOk("POST", "/again/large?uploads"));
  await requestOk("DELETE", "/again");
  assert.equal(await status("HEAD", "/again"), 404);
  await requestOk("PUT", "/again");
  await requestOk("PUT", "/again/inner/secret", { body: "x" });
  assert.deepEqual([await settings("again"), await service.rules.changeable(cluster.grant)], [[], []]);
  assert.equal(await anonymousStatus("/inner/secret"), 403);
  assert.equal(codeOf(await s3.request("GET", `/again/large?uploadId=${upload}`)), "NoSuchUpload");
});

for (const step of [1, 2])
  test(`Buckets: a deposit just before command ${step} of DeleteBucket keeps the bucket and its settings`, async () => {
    const { requestOk, s3, replication, settings, cluster } = await openBuckets();
    await requestOk("PUT", "/raced");
    await requestOk("PUT", "/raced?tagging", { body: documents.tagging });
    let seen = 0;
    replication.intercept = async ({ type }, propose) => {
      if (type === "delete-bucket" && ++seen === step) await cluster.deposit(0, "raced/late", Buffer.from("x"));
      return propose();
    };
    assert.equal(codeOf(await s3.request("DELETE", "/raced")), "BucketNotEmpty");
    assert.deepEqual(await settings("raced"), ["tagging"]);
  });

test("Buckets: a restricted key cannot delete a bucket with rules or publications, even if they are added during its request", async () => {
  const { requestOk, status, key, replication, service, cluster } = await openBuckets();
  const as = await key("write");
  for (const name of ["lifecycle", "website"] as const) {
    await requestOk("PUT", `/${name}`);
    await requestOk("PUT", `/${name}?${name}`, { body: documents[name] });
    assert.equal(await status("DELETE", `/${name}`, { as: await key("write", `${name}/`) }), 403, name);
    await requestOk("DELETE", `/${name}`, { as });
  }
  await requestOk("PUT", "/late");
  replication.intercept = async (command, propose) => {
    if (command.type === "delete-bucket" && command.emptyAt !== undefined)
      await service.rules.set(cluster.grant, "late/tmp/", { removeAfterMs: 1000 });
    return propose();
  };
  assert.equal(await status("DELETE", "/late", { as: await key("write", "late/") }), 403);
  assert.equal((await service.rules.changeable(cluster.grant)).length, 1);
});

test("Buckets: an add-only key can create a bucket but cannot change its settings, even by writing a marker file", async () => {
  const { requestOk, status, key, settings, api } = await openBuckets();
  const as = await key("add");
  await requestOk("PUT", "/added", { as });
  for (const [name, body] of Object.entries(documents))
    assert.equal(await status("PUT", `/added?${name}`, { as, body }), 403, name);
  assert.equal(await status("PUT", "/added?versioning", { as, body: versioning("Suspended") }), 403);
  assert.equal(await status("PUT", "/other", { as: await key("add", "added/") }), 403);
  await api.request("PUT", "/v1/files/files/one", { body: "x" });
  const headers = { "x-amz-meta-setting-publicaccessblock": '{"IgnorePublicAcls":true}', "x-amz-tagging": "a=b" };
  for (const bucket of ["added", "files"]) {
    await requestOk("PUT", `/all-files/${bucket}/`, { as, headers });
    assert.deepEqual(await settings(bucket), []);
  }
});

test("Buckets: a key for a bucket can change its public access block and ownership controls only while nothing in it is published", async () => {
  const { requestOk, status, key, api } = await openBuckets();
  await requestOk("PUT", "/keyed");
  const [as, inner] = [await key("write", "keyed/"), await key("write", "keyed/inner/")];
  const names = ["tagging", "cors", "publicAccessBlock", "ownershipControls"] as const;
  const put = (by: typeof as) =>
    Promise.all(names.map((name) => status("PUT", `/keyed?${name}`, { as: by, body: documents[name] })));
  assert.deepEqual(await put(inner), [403, 403, 403, 403]);
  assert.deepEqual(await put(as), [200, 200, 200, 200]);
  await api.request("PUT", "/v1/public-folders/keyed/inner/", { headers: json, body: '{"name":"inner"}' });
  assert.deepEqual(await put(as), [200, 200, 403, 403]);
  assert.equal(await status("DELETE", "/keyed?ownershipControls", { as }), 403);
});

test("Buckets: BucketOwnerEnforced turns ACLs off", async () => {
  const { requestOk, s3, anonymousStatus, api, status } = await openBuckets();
  await requestOk("PUT", "/owned");
  await requestOk("PUT", "/owned/before", { headers: publicRead, body: "x" });
  const shown = async () => {
    const [folder] = (JSON.parse((await api.request("GET", "/v1/public-folders")).text) as PublicFolders).folders;
    const acl = elements((await requestOk("GET", "/owned/before?acl")).text, "Permission");
    return [await anonymousStatus("/owned/before"), await anonymousStatus("/owned"), folder?.files, folder?.list, acl];
  };
  assert.deepEqual(await shown(), [200, 403, "some", false, ["READ", "FULL_CONTROL"]]);
  await requestOk("PUT", "/owned?ownershipControls", { body: documents.ownershipControls });
  assert.deepEqual(await shown(), [403, 403, "none", false, ["FULL_CONTROL"]]);
  for (const path of ["/owned/after", "/owned/before?acl", "/owned?acl"])
    assert.equal(codeOf(await s3.request("PUT", path, { headers: publicRead })), "AccessControlListNotSupported", path);
  const both = { ...publicRead, "x-amz-object-ownership": "BucketOwnerEnforced" };
  assert.deepEqual([await status("PUT", "/both", { headers: both }), await status("HEAD", "/both")], [400, 404]);
});

test("Buckets: a copy onto itself keeps a valid public ACL, and does not revive one that was unpublished", async () => {
  for (const isVersioned of [false, true])
    for (const change of [{ "x-amz-storage-class": "STANDARD" }, { "x-amz-checksum-algorithm": "SHA256" }]) {
      const { requestOk, anonymousStatus, api } = await openBuckets();
      await requestOk("PUT", "/mixed");
      if (isVersioned) await requestOk("PUT", "/mixed?versioning", { body: versioning("Enabled") });
      await requestOk("PUT", "/mixed/wages", { headers: publicRead, body: "x" });
      await api.request("DELETE", "/v1/public-folders/mixed/");
      await requestOk("PUT", "/mixed/logo", { headers: publicRead, body: "x" });
      for (const path of ["/mixed/wages", "/mixed/logo"])
        await requestOk("PUT", path, { headers: { "x-amz-copy-source": path, ...change } });
      assert.deepEqual([await anonymousStatus("/mixed/wages"), await anonymousStatus("/mixed/logo")], [403, 200]);
    }
});

test("Buckets: an upload that is overtaken by an unpublish stays private", async () => {
  const { requestOk, anonymousStatus, api, replication } = await openBuckets();
  await requestOk("PUT", "/mixed");
  await requestOk("PUT", "/mixed/logo", { headers: publicRead, body: "x" });
  replication.intercept = async (_, propose) => {
    replication.intercept = (__, next) => next();
    await api.request("DELETE", "/v1/public-folders/mixed/staff/");
    return propose();
  };
  await requestOk("PUT", "/mixed/staff/wages", { headers: publicRead, body: "x" });
  assert.equal(await anonymousStatus("/mixed/staff/wages"), 403);
});

test("Buckets: public-read publishes nothing on a deletion, or on an upload to a missing bucket or an invalid key", async () => {
  const { requestOk, status, service, cluster, listBuckets } = await openBuckets();
  await requestOk("PUT", "/there");
  assert.equal(await status("PUT", "/missing/logo", { headers: publicRead }), 404);
  assert.equal(await status("PUT", `/there/${"k".repeat(1025)}`, { headers: publicRead }), 400);
  await requestOk("DELETE", "/there/logo", { headers: publicRead });
  assert.deepEqual(
    [(await service.publications.list(cluster.grant, {})).entries, await listBuckets()],
    [[], ["there"]],
  );
});

test("Buckets: if enabling object lock races with suspending versioning, the second to commit is refused", async () => {
  const lock = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>";
  const requests = [
    ["object-lock", lock],
    ["versioning", versioning("Suspended")],
  ] as const;
  for (const [[name, body], [otherName, otherBody]] of [requests, [requests[1], requests[0]] as const]) {
    const { requestOk, s3, replication } = await openBuckets();
    await requestOk("PUT", "/vault");
    await requestOk("PUT", "/vault?versioning", { body: versioning("Enabled") });
    replication.intercept = async (_, propose) => {
      replication.intercept = (__, next) => next();
      await requestOk("PUT", `/vault?${otherName}`, { body: otherBody });
      return propose();
    };
    assert.equal(codeOf(await s3.request("PUT", `/vault?${name}`, { body })), "InvalidBucketState", name);
  }
});

test("Buckets: ExpiredObjectDeleteMarker becomes a rule for its prefix, and is removed with its lifecycle rule", async () => {
  const { requestOk, status, service, cluster } = await openBuckets();
  const body = (value: string) =>
    lifecycle(`<Expiration><ExpiredObjectDeleteMarker>${value}</ExpiredObjectDeleteMarker></Expiration>`);
  const folders = async () =>
    (await service.rules.changeable(cluster.grant)).flatMap((each) => (each.expiresLoneMarkers ? each.folder : []));
  await requestOk("PUT", "/tidy");
  await requestOk("PUT", "/tidy?lifecycle", { body: body("true") });
  assert.deepEqual(await folders(), ["tidy/logs/"]);
  assert.deepEqual(elements((await requestOk("GET", "/tidy?lifecycle")).text, "ExpiredObjectDeleteMarker"), ["true"]);
  assert.equal(await status("PUT", "/tidy?lifecycle", { body: body("perhaps") }), 400);
  await requestOk("PUT", "/tidy?lifecycle", { body: body("false") });
  assert.deepEqual(await folders(), []);
});

test("Buckets: the dry run of a rule does not count a locked version as losing replicas", async () => {
  const { cluster } = await openBuckets(undefined, 2);
  const { rules } = cluster.node(0).service;
  await rules.set(cluster.grant, "vault/", { replicas: 2 as ReplicaCount, s3Versions: "enabled", hasLocks: true });
  await cluster.deposit(0, "vault/free", Buffer.from("x"));
  await cluster.deposit(0, "vault/held", Buffer.from("y"), { attributes: { isHeld: true } });
  const { recounted, kept } = await rules.plan(cluster.grant, "vault/", { replicas: 1 as ReplicaCount });
  assert.deepEqual([recounted.files, kept], [1, 1]);
});

test("Buckets: the limit on folders with rules applies to each bucket, and public buckets have none", async () => {
  const { service, cluster, status } = await openBuckets();
  const { grant } = cluster;
  const many = Array.from({ length: 2500 }, (_, at) => ({ folder: `many/${1000 + at}/`, removeAfterMs: 1000 }));
  await service.rules.replace(grant, "many/", () => many, { acceptsEarlierExpiry: true });
  await assert.rejects(service.rules.set(grant, "many/more/", { removeAfterMs: 1000 }), { code: "limit-reached" });
  await service.rules.set(grant, "many/1000/", { removeAfterMs: 2000 });
  await service.rules.set(grant, "more/", { removeAfterMs: 1000 });
  for (let at = 0; at <= 100; at++) assert.equal(await status("PUT", `/public-${at}`, { headers: publicRead }), 200);
});

test("Buckets: changes are reported to the audit log", async () => {
  const { service, cluster } = await openBuckets();
  const { grant } = cluster;
  const changes: unknown[] = [];
  grant.onChange = (change) => changes.push(change);
  await service.buckets.create(grant, "b/", {});
  await service.buckets.set(grant, "b/", { tags: { team: "red" } });
  await service.rules.replace(grant, "b/", () => [{ folder: "b/logs/", s3VersionsMs: 1000 }]);
  await service.buckets.remove(grant, "b/");
  assert.deepEqual(changes, [
    { change: "create-bucket", name: "b/" },
    { change: "set-bucket", name: "b/" },
    { change: "set-rules", folder: "b/" },
    { change: "delete-bucket", name: "b/" },
  ]);
});

test("Buckets: removing a client removes its folders, public names, delete markers and moves", async () => {
  const { requestOk, service, cluster, replication } = await openBuckets();
  const { client, grant } = cluster;
  await service.rules.set(grant, "", { restorableMs: 86_400_000 });
  await requestOk("PUT", "/gone", { headers: publicRead });
  await requestOk("PUT", "/gone?versioning", { body: versioning("Enabled") });
  await requestOk("PUT", "/gone/file", { body: "x" });
  const newName = parseFileName("gone/moved");
  await service.edit({
    grant,
    name: parseFileName("gone/file"),
    newName,
    metadata: {},
    preconditions: noPreconditions,
  });
  for (const _ of [1, 2, 3]) await requestOk("DELETE", "/gone/never");
  assert.equal(await service.removeClient(client), undefined);
  for (const range of [folderRange(client), eventRange(client, "")])
    assert.deepEqual(await replication.catalog.range({ ...range, limit: 10 }), []);
  assert.equal(readPublicNameOwner(replication.catalog, "gone" as PublicName), undefined);
});

test("Buckets: a restricted key cannot delete a bucket in which another key has an unfinished upload", async () => {
  const { requestOk, status, key } = await openBuckets();
  const as = await key("write", "films/");
  await requestOk("PUT", "/films");
  await requestOk("POST", "/films/own?uploads", { as });
  assert.equal(await status("DELETE", "/films", { as }), 204);
  await requestOk("PUT", "/films");
  await requestOk("POST", "/films/other?uploads");
  assert.deepEqual([await status("DELETE", "/films", { as }), await status("DELETE", "/films")], [403, 204]);
});

test("Buckets: a deletion outside a key's folder is refused, whether or not the object exists", async () => {
  const { requestOk, s3, status, key } = await openBuckets();
  await requestOk("PUT", "/mixed");
  await requestOk("PUT", "/mixed/there", { body: "x" });
  const as = await key("write", "mixed/logs/");
  for (const name of ["there", "missing", "there?versionId=null"])
    assert.equal(await status("DELETE", `/mixed/${name}`, { as }), 403, name);
  const body = "<Delete><Object><Key>there</Key></Object><Object><Key>logs/1</Key></Object></Delete>";
  const { text } = await s3.request("POST", "/mixed?delete", { as, body });
  assert.match(text, /<Deleted><Key>logs\/1<\/Key><\/Deleted><Error><Key>there<\/Key><Code>AccessDenied/);
});

test("Buckets: the policy status counts a published subfolder", async () => {
  const { requestOk, s3, api } = await openBuckets();
  await requestOk("PUT", "/mixed");
  await api.request("PUT", "/v1/public-folders/mixed/inner/", { headers: json, body: '{"name":"inner"}' });
  assert.deepEqual(elements((await s3.request("GET", "/mixed?policyStatus")).text, "IsPublic"), ["true"]);
});

test("Buckets: ACLs cannot be turned off while the bucket's own ACL is public", async () => {
  const { requestOk, s3 } = await openBuckets();
  await requestOk("PUT", "/mixed", { headers: publicRead });
  const body =
    "<OwnershipControls><Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership></Rule></OwnershipControls>";
  assert.equal(
    codeOf(await s3.request("PUT", "/mixed?ownershipControls", { body })),
    "InvalidBucketAclWithObjectOwnership",
  );
});

test("Buckets: an OPTIONS request that is no preflight is a bad request", async () => {
  const { status } = await openBuckets();
  for (const headers of [{}, { origin: "https://example.org" }])
    assert.equal(await status("OPTIONS", "/mixed/a", { headers }), 400);
});
