import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import {
  count,
  deposit,
  edit,
  fence,
  founderEpoch,
  founding,
  holdersText,
  id,
  n1,
  n2,
  n3,
  nodes,
  refusal,
  report,
  reportMade,
  TestCatalog,
} from "../support/fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";

test("Deposit: a new file is created with its copies present, in the coordinator's order", () => {
  const catalog = new TestCatalog();
  const { how, record } = catalog.deposited(deposit("x", 1, [n2, n1], { contentType: "text/plain" }));
  assert.equal(how, "created");
  assert.equal(holdersText(record), "n2 n1");
  assert.equal(record.version, catalog.meta.applied.index);
  assert.equal(record.contentType, "text/plain");
  assert.deepEqual(catalog.file(), record);
  assert.equal(catalog.holder(n2, 1), "present");
});

test("Deposit: without a content type a new file is application/octet-stream", () => {
  assert.equal(new TestCatalog().deposited(deposit("x", 1, [n1])).record.contentType, "application/octet-stream");
});

test("Deposit: without a replica count a new file gets the default, capped at the number of nodes", () => {
  const standard = { defaultReplicas: count(2) };
  assert.equal(new TestCatalog().deposited(deposit("x", 1, [n1, n2], standard)).record.replicas, 2);
  assert.equal(new TestCatalog(founding([n1])).deposited(deposit("x", 1, [n1], standard)).record.replicas, 1);
});

test("Deposit: it is refused for too few copies if the replica count was raised during the upload", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("old", 1, [n1], { replicas: count(1) }));
  catalog.apply(edit({ replicas: count(3) }));
  const outcome = catalog.apply(deposit("new", 2, [n2]));
  assert.equal(outcome.type === "refused" && outcome.code, "too-few-copies");
  assert.equal(catalog.deposited(deposit("new", 3, [n1, n2])).record.replicas, 3);
});

test("Deposit: replicas that no copy covers are assigned to the next nodes in the ranking", () => {
  const catalog = new TestCatalog(founding(nodes(5)));
  const ranking = ["n9", "n1", "n4", "n5"] as NodeId[];
  const { record } = catalog.deposited(deposit("x", 1, [n1], { replicas: count(3), ranking }));
  assert.equal(holdersText(record), "n1 n4? n5?");
  assert.equal(catalog.holder("n4" as NodeId, 1), "missing");
});

test("Deposit: a ranking that is too short is filled with other members, so that every replica has a node", () => {
  const { record } = new TestCatalog().deposited(deposit("x", 1, [n2], { replicas: count(3) }));
  assert.equal(holdersText(record), "n2 n1? n3?");
});

test("Deposit: copies beyond the replica count are scheduled for deletion", () => {
  const catalog = new TestCatalog();
  const { record } = catalog.deposited(deposit("x", 1, [n1, n2, n3], { replicas: count(2) }));
  assert.equal(holdersText(record), "n1 n2");
  assert.equal(catalog.holder(n3, 1), "pendingDeletion");
});

test("Deposit: different bytes replace the file, keep omitted metadata, and schedule the old replicas for deletion", () => {
  const catalog = new TestCatalog();
  const created = catalog.deposited(deposit("x", 1, [n1, n2, n3], { replicas: count(3), contentType: "text/plain" }));
  const { how, record } = catalog.deposited(deposit("y", 2, [n1, n2, n3]));
  assert.equal(how, "replaced");
  assert.deepEqual(
    [record.replicas, record.contentType, record.createdAt],
    [3, "text/plain", created.record.createdAt],
  );
  assert.ok(record.version > created.record.version && record.updatedAt > created.record.updatedAt);
  for (const node of [n1, n2, n3])
    assert.deepEqual([catalog.holder(node, 1), catalog.holder(node, 2)], ["pendingDeletion", "present"]);
});

test("Deposit: identical bytes and replica count leave the file unchanged, and the fresh copies are kept", () => {
  const catalog = new TestCatalog();
  const { record } = catalog.deposited(deposit("x", 1, [n1, n2], { replicas: count(2) }));
  const again = catalog.deposited(deposit("x", 2, [n2, n3], { replicas: count(2) }));
  assert.equal(again.how, "unchanged");
  assert.equal(again.record.version, record.version);
  assert.deepEqual([catalog.holder(n2, 2), catalog.holder(n3, 2)], ["present", "present"]);
  assert.deepEqual([catalog.holder(n1, 1), catalog.holder(n2, 1)], ["pendingDeletion", "pendingDeletion"]);
});

test("Deposit: identical bytes with a different replica count change the count and store nothing", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2]));
  const { how, record } = catalog.deposited(deposit("x", undefined, [], { replicas: count(3), ranking: [n3] }));
  assert.equal(how, "replicas-changed");
  assert.equal(holdersText(record), "n1 n2 n3?");
  assert.equal(record.version, catalog.meta.applied.index);
});

test("Deposit: identical bytes with a different content type replace the file without storing bytes", () => {
  const catalog = new TestCatalog();
  const { record } = catalog.deposited(deposit("x", 1, [n1, n2]));
  const retyped = catalog.deposited(deposit("x", undefined, [], { contentType: "text/plain" }));
  assert.equal(retyped.how, "replaced");
  assert.deepEqual(retyped.record.blob, record.blob);
  assert.ok(retyped.record.version > record.version);
});

test("Deposit: a digest without bytes returns bytes-needed unless the file already has those bytes", () => {
  const catalog = new TestCatalog();
  assert.deepEqual(catalog.apply(deposit("x", undefined, [])), { type: "bytes-needed" });
  catalog.deposited(deposit("x", 1, [n1, n2]));
  assert.equal(catalog.deposited(deposit("x", undefined, [])).how, "unchanged");
  assert.deepEqual(catalog.apply(deposit("y", undefined, [])), { type: "bytes-needed" });
});

test("Deposit: if every replica is lost, identical bytes are requested and replace the lost blob", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1], { replicas: count(1) }));
  catalog.apply(report(n1, 1, "lost"));
  assert.deepEqual(catalog.apply(deposit("x", undefined, [])), { type: "bytes-needed" });
  const { how, record } = catalog.deposited(deposit("x", 2, [n1]));
  assert.equal(how, "replaced");
  assert.equal(holdersText(record), "n1");
  assert.equal(catalog.holder(n1, 1), "pendingDeletion");
});

test("Deposit: identical bytes that renew the existing blob replace it and change nothing else", () => {
  const catalog = new TestCatalog();
  const { record: before } = catalog.deposited(deposit("x", 1, [n1], { replicas: count(1) }));
  const again = catalog.deposited(deposit("x", 2, [n2], { renews: before.blob.blobId }));
  assert.equal(again.how, "unchanged");
  assert.equal(again.record.version, before.version);
  assert.equal(again.record.blob.blobId, id(2));
  assert.equal(holdersText(catalog.file()), "n2");
  assert.equal(catalog.holder(n1, 1), "pendingDeletion");
  const { how, record } = catalog.deposited(deposit("x", 3, [n1, n2], { replicas: count(2), renews: id(2) }));
  assert.equal(how, "replicas-changed");
  assert.ok(record.version > before.version);
  checkCatalog(catalog);
});

test("Deposit: a renewal of a blob that was concurrently renewed replaces the newer blob", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1], { replicas: count(1) }));
  catalog.deposited(deposit("x", 2, [n2], { renews: id(1) }));
  assert.equal(catalog.deposited(deposit("x", 3, [n3], { renews: id(1) })).record.blob.blobId, id(3));
  assert.equal(catalog.holder(n2, 2), "pendingDeletion");
});

test("Deposit: copies on non-members are ignored, and a deposit without a usable copy is refused", () => {
  const catalog = new TestCatalog();
  const nonMember = "n9" as NodeId;
  const { record } = catalog.deposited(deposit("x", 1, [nonMember, n1], { replicas: count(1) }));
  assert.equal(holdersText(record), "n1");
  assert.equal(refusal(catalog.apply(deposit("y", 2, [nonMember]))), "behind-fence");
  assert.equal(refusal(catalog.apply(deposit("y", 3, []))), "behind-fence");
});

test("Deposit: a copy at or behind the collection fence is refused, and a later one is accepted", () => {
  const catalog = new TestCatalog();
  catalog.apply(fence(n1, 10));
  assert.equal(refusal(catalog.apply(deposit("x", 10, [n1, n2]))), "behind-fence");
  assert.equal(catalog.file(), undefined);
  assert.equal(catalog.deposited(deposit("x", 11, [n1, n2])).how, "created");
});

test("Deposit: identical bytes succeed regardless of the fence, because their new copies are not needed", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2]));
  catalog.apply(fence(n1, 10));
  assert.equal(catalog.deposited(deposit("x", 5, [n1, n2])).how, "unchanged");
});

test("Deposit: a copy on a node that started draining during the upload is kept until it is replaced", () => {
  const catalog = new TestCatalog(founding(nodes(4)));
  catalog.apply({ type: "drain-member", node: n2, membershipEpoch: founderEpoch, cancel: false });
  const { record } = catalog.deposited(deposit("x", 1, [n2, n1], { replicas: count(2), ranking: [n3] }));
  assert.equal(holdersText(record), "n1 n2 n3?");
  catalog.apply(reportMade(n3, 1, 9));
  assert.equal(holdersText(catalog.file()), "n1 n3");
});

test("Deposit: attributes survive identical bytes, are dropped with different bytes, and can be overwritten", () => {
  const catalog = new TestCatalog();
  const attributes = { s3Tag: "a1", metadata: { colour: "red" } };
  catalog.deposited(deposit("x", 1, [n1, n2], { attributes }));
  assert.deepEqual(catalog.deposited(deposit("x", 2, [n1, n2])), {
    type: "deposited",
    how: "unchanged",
    record: catalog.file(),
  });
  assert.deepEqual(catalog.file()?.attributes, attributes);
  const byS3 = { attributes: { s3Tag: "a1" }, isNewVersion: true } as const;
  assert.equal(catalog.deposited(deposit("x", undefined, [], byS3)).how, "replaced");
  assert.deepEqual(catalog.file()?.attributes, { s3Tag: "a1" });
  // Only an S3 upload replaces all attributes at once.
  catalog.deposited(deposit("x", undefined, [], { attributes: { expires: "never" } }));
  assert.deepEqual(catalog.file()?.attributes, { s3Tag: "a1", expires: "never" });
  catalog.deposited(deposit("y", 3, [n1, n2]));
  assert.equal(catalog.file()?.attributes, undefined);
});

test("Deposit: redepositing the bytes of a lost file keeps its attributes", () => {
  const catalog = new TestCatalog();
  const attributes = { s3Tag: "a1", metadata: { colour: "red" } };
  catalog.deposited(deposit("x", 1, [n1], { replicas: count(1), attributes }));
  catalog.apply(report(n1, 1, "lost"));
  assert.deepEqual(catalog.deposited(deposit("x", 2, [n1])).record.attributes, attributes);
  catalog.apply(report(n1, 2, "lost"));
  assert.equal(catalog.deposited(deposit("y", 3, [n1])).record.attributes, undefined);
});

test("Deposit: identical bytes get a new version and time on request, without transferring bytes", () => {
  const catalog = new TestCatalog();
  const { record } = catalog.deposited(deposit("x", 1, [n1, n2], { attributes: { cacheControl: "no-cache" } }));
  const again = deposit("x", undefined, [], { attributes: {}, isNewVersion: true, at: 9000 });
  const { how, record: after } = catalog.deposited(again);
  assert.equal(how, "replaced");
  assert.deepEqual([after.blob, after.holders, after.createdAt], [record.blob, record.holders, record.createdAt]);
  assert.deepEqual([after.version, after.updatedAt, after.attributes], [catalog.meta.applied.index, 9000, undefined]);
});
