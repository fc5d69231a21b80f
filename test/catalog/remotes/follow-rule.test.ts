/** How a replica on a remote combines with moves, versions, locks, quotas and changes of counts and nodes. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { BlobId, NodeId } from "../../../node/base/ids.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import { partName, uploadName } from "../../../node/catalog/model/multipart-names.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { countFilesToRaise } from "../../../node/catalog/placement/replica-count.ts";
import { readObject, readRemoteTotals } from "../../../node/catalog/remotes/read-remotes.ts";
import { readMembers } from "../../../node/catalog/tables/read-rows.ts";
import type { RulesChange } from "../../../node/catalog/tables/rules.ts";
import {
  ann,
  count,
  deposit,
  edit,
  founding,
  holdersText,
  id,
  n1,
  n2,
  n3,
  nodes,
  reassign,
  refusal,
  remove,
  removeMember,
  TestCatalog,
} from "../support/fixture.ts";
import { copyOf, historyOf, put, restore, setRules } from "../support/history-fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";
import {
  applyAll,
  assignAll,
  placeOf,
  refill,
  release,
  reportRemote,
  upload,
  versionOf,
  withRemote,
} from "../support/remote-fixture.ts";

const all = [n1, n2, n3];
const later = { afterMs: 10, replicas: count(1) };
const held = { attributes: { isHeld: true } } as const;

/** A catalog in which the folder `b/` has a remote. */
function start(rules: RulesChange = {}, nodeCount = 3) {
  const catalog = new TestCatalog(founding(nodes(nodeCount)));
  const remote = withRemote(catalog);
  setRules(catalog, "b/", { remote, ...rules });
  return { catalog, remote };
}

/** Like `start`, with the file `b/a` (blob 1), which an age rule has made cold. */
function startCold(rules: RulesChange = {}) {
  const { catalog, remote } = start({ later, ...rules });
  put(catalog, "b/a", "x", 1);
  upload(catalog, remote, 1, 1);
  applyAll(catalog, edit({ name: "b/a", replicas: count(1), isByRule: true }));
  assert.equal(placeOf(catalog, 1), "1: 0 far");
  return { catalog, remote };
}

function move(name: string, to: string, fields: object = {}): Command {
  return edit({ name, newName: parseFileName(to), ranking: all, defaultReplicas: count(2), ...fields });
}

/** A deposit on a single node whose default count is `wanted`. */
function onOneNode(name: string, blob: number, wanted = 2): Command {
  return deposit(`${blob}`, blob, [n1], { name, defaultReplicas: count(wanted) });
}

function addNode(catalog: TestCatalog, node: NodeId): void {
  const [member] = founding([node]).members;
  assert.ok(member);
  applyAll(catalog, { type: "add-member", member });
  catalog.configure({ voters: readMembers(catalog).map((each) => each.id) });
}

test("Remote rule: it is inherited, exempts a subfolder with `none`, and leaves the parts of uploads alone", () => {
  const { catalog, remote } = start();
  setRules(setRules(catalog, "", { remote }), "b/c/", { remote: "none" });
  for (const [at, name] of ["top", "b/d/a", "b/c/a"].entries()) put(catalog, name, "x", at + 1);
  applyAll(catalog, {
    ...deposit("x", 4, [n1, n2]),
    name: partName(uploadName({ id: "upload", target: "" }), 1),
  } as Command);
  assignAll(catalog);
  assert.deepEqual(
    [1, 2, 3, 4].map((blob) => placeOf(catalog, blob)),
    ["2: 2 far?", "2: 2 far?", "2: 2", "2: 2"],
  );
  checkCatalog(catalog);
});

test("Remote rule: it applies to existing files and their noncurrent versions, which keep their replica when replaced", () => {
  const catalog = setRules(new TestCatalog(), "b/", { s3Versions: "enabled" });
  const remote = withRemote(catalog);
  put(catalog, "b/a", "x", 1);
  put(catalog, "b/a", "y", 2);
  assignAll(setRules(catalog, "b/", { remote }));
  upload(catalog, remote, 1, 1);
  put(catalog, "b/a", "z", 3);
  upload(catalog, remote, 2, 2, 3);
  applyAll(catalog, remove({ name: "b/a" }));
  assert.equal(historyOf(catalog, "b/a"), "- 3 2 1");
  for (const blob of [1, 2, 3]) assert.equal(placeOf(catalog, blob), "2: 1 far");
  checkCatalog(catalog);
});

test("Remote rule: a file moved into the folder is uploaded, and one moved within it is not uploaded again", () => {
  const { catalog, remote } = start();
  put(catalog, "a", "x", 1);
  applyAll(catalog, move("a", "b/a"));
  assert.equal(placeOf(catalog, 1), "2: 2 far?");
  applyAll(catalog, move("b/a", "b/b"));
  upload(catalog, remote, 1, 1);
  applyAll(catalog, move("b/b", "b/c/d"));
  assert.equal(placeOf(catalog, 1), "2: 1 far");
  checkCatalog(catalog);
});

test("Remote rule: a cold file that is moved out stays on the remote until nodes have it, and may replace a file", () => {
  const { catalog, remote } = startCold();
  put(catalog, "a", "y", 2);
  applyAll(catalog, move("b/a", "a"), release(remote, 1));
  assert.equal(placeOf(catalog, 1), "2: 0+2? far-");
  checkCatalog(catalog);
  refill(catalog, 1);
  applyAll(catalog, release(remote, 1));
  assert.equal(placeOf(catalog, 1), "2: 2");
  assert.equal(readObject(catalog, remote, id(1))?.liveBlobs, 0);
  checkCatalog(catalog);
});

test("Remote rule: a file that is moved out and back keeps its replica, and one not uploaded yet just drops its task", () => {
  const { catalog, remote } = start();
  put(catalog, "b/a", "x", 1);
  put(catalog, "b/b", "y", 2);
  upload(catalog, remote, 1, 1);
  applyAll(catalog, move("b/a", "a"), move("a", "b/a"), move("b/b", "c"));
  assert.deepEqual([placeOf(catalog, 1), placeOf(catalog, 2)], ["2: 1 far", "2: 2"]);
  checkCatalog(catalog);
});

test("Remote rule: moving a cold S3 version leaves it on the remote, and its copy follows the new folder", () => {
  const { catalog } = startCold({ s3Versions: "enabled" });
  applyAll(catalog, move("b/a", "b/b", copyOf("x", 2)), move("b/b", "a", copyOf("x", 3)));
  assert.deepEqual(
    [1, 2, 3].map((blob) => placeOf(catalog, blob)),
    ["1: 0 far", "2: 2 far?", "2: 2"],
  );
  checkCatalog(catalog);
});

test("Remote rule: a cold file reaches another remote by way of the nodes", () => {
  const { catalog, remote } = startCold();
  const other = withRemote(catalog, "other");
  assignAll(setRules(catalog, "b/", { remote: other }));
  upload(catalog, other, 2, 1);
  assert.equal(placeOf(catalog, 1), "1: 0+1? far-");
  refill(catalog, 1);
  applyAll(catalog, release(remote, 1));
  assert.equal(placeOf(catalog, 1), "1: 1 other?");
  upload(catalog, other, 3, 1);
  assert.equal(placeOf(catalog, 1), "1: 0 other");
  checkCatalog(catalog);
});

test("Remote rule: raising the count of a cold file assigns nodes, up to one replica on each", () => {
  const { catalog } = startCold();
  const raise = (replicas: number) => edit({ name: "b/a", replicas: count(replicas), ranking: all });
  applyAll(catalog, raise(2));
  assert.equal(placeOf(catalog, 1), "2: 0+1? far");
  assert.equal(refusal(catalog.apply(raise(5))), "replicas-out-of-range");
  applyAll(catalog, raise(4));
  refill(catalog, 1);
  assert.deepEqual([placeOf(catalog, 1), catalog.meta.totals.short], ["4: 3 far", 0]);
  checkCatalog(catalog);
});

test("Remote rule: new bytes on a cold file start with the default count, and the cold version can be restored", () => {
  const { catalog } = startCold({ restorableMs: 1e9 });
  put(catalog, "b/a", "y", 2);
  assert.deepEqual([placeOf(catalog, 1), placeOf(catalog, 2)], ["1: 0 far", "2: 2 far?"]);
  applyAll(catalog, restore("b/a", 1));
  assert.deepEqual([catalog.file("b/a")?.blob.blobId, placeOf(catalog, 1)], [id(1), "2: 0+1? far"]);
  checkCatalog(catalog);
});

test("Remote rule: a revert does not destroy a cold file, even one that is reported lost", () => {
  const { catalog, remote } = startCold();
  const revert = deposit("y", 2, [n1, n2], { name: "b/a", isRevert: true });
  assert.equal(refusal(catalog.apply(revert)), "precondition-failed");
  applyAll(catalog, reportRemote(remote, "lost", 1, 1));
  assert.equal(refusal(catalog.apply(revert)), "precondition-failed");
});

test("Remote rule: identical bytes keep a cold file's replica, and restore one that the remote has lost", () => {
  const { catalog, remote } = startCold();
  catalog.deposited(deposit("x", undefined, [], { name: "b/a", contentType: "text/plain" }));
  assert.equal(placeOf(catalog, 1), "1: 0 far");
  applyAll(catalog, reportRemote(remote, "lost", 1, 1));
  assert.equal(catalog.deposited(deposit("x", 2, [n1], { name: "b/a" })).how, "replaced");
  assert.equal(placeOf(catalog, 2), "1: 1 far?");
  checkCatalog(catalog);
});

test("Remote rule: a locked version keeps its count, and loses a replica that no node can take only to a drain", () => {
  const { catalog, remote } = start({ later, s3Versions: "enabled", hasLocks: true }, 2);
  put(catalog, "b/a", "x", 1, { ...held, replicas: count(3) });
  upload(catalog, remote, 1, 1);
  assert.equal(refusal(catalog.apply(edit({ name: "b/a", replicas: count(1) }))), "forbidden");
  assignAll(setRules(catalog, "b/", { remote: null }));
  applyAll(catalog, release(remote, 1));
  assert.equal(placeOf(catalog, 1), "3: 2 far-");
  applyAll(catalog, { type: "set-remote", remoteId: remote, state: "draining" }, release(remote, 1));
  assert.equal(placeOf(catalog, 1), "3: 2");
  checkCatalog(catalog);
});

test("Remote rule: a cold file counts towards its client's quota until it is deleted", () => {
  const { catalog, remote } = startCold();
  applyAll(catalog, { type: "edit-client", clientId: ann, quotaBytes: 2 } as Command);
  assert.equal(refusal(put(catalog, "c", "yy", 2)), "not-enough-space");
  applyAll(catalog, remove({ name: "b/a" }), deposit("yy", 3, [n1], { name: "c" }));
  assert.equal(readRemoteTotals(catalog, remote).presentFiles, 0);
  checkCatalog(catalog);
});

test("Remote rule: a single node keeps its replica of a file with the default count, whenever the rule is set", () => {
  const { catalog, remote } = start({}, 1);
  applyAll(catalog, onOneNode("b/a", 1), onOneNode("c/a", 2), onOneNode("a", 3), move("a", "b/b"));
  assignAll(setRules(catalog, "c/", { remote }));
  upload(catalog, remote, 1, 1, 2, 3);
  for (const blob of [1, 2, 3]) assert.equal(placeOf(catalog, blob), "2: 1 far");
  applyAll(catalog, onOneNode("b/a", 4));
  upload(catalog, remote, 2, 4);
  assert.deepEqual([placeOf(catalog, 4), catalog.meta.totals.short], ["2: 1 far", 0]);
  checkCatalog(catalog);
});

test("Remote rule: on a single node, a default count is capped again when the file leaves the remote", () => {
  const { catalog, remote } = start({}, 1);
  applyAll(catalog, onOneNode("b/a", 1), onOneNode("b/b", 2), onOneNode("b/c", 3));
  upload(catalog, remote, 1, 1, 3);
  applyAll(setRules(catalog, "b/", { remote: null }), onOneNode("b/c", 4));
  assignAll(catalog);
  applyAll(catalog, release(remote, 1));
  for (const blob of [1, 2, 4])
    assert.deepEqual([placeOf(catalog, blob), versionOf(catalog, blob).cappedFrom], ["1: 1", 2]);
  assert.equal(catalog.meta.totals.short, 0);
  checkCatalog(catalog);
});

test("Remote rule: growing from one node to three raises capped counts by the remote's place, and leaves cold files cold", () => {
  const { catalog, remote } = start({ later: { afterMs: 3000, replicas: count(1) } }, 1);
  applyAll(catalog, onOneNode("b/two", 1), onOneNode("b/three", 2, 3), onOneNode("b/cold", 3, 3));
  upload(catalog, remote, 1, 1, 2, 3);
  applyAll(catalog, edit({ name: "b/cold", replicas: count(1), isByRule: true }));
  const due = () => countFilesToRaise(catalog.meta.totals, readMembers(catalog));
  assert.equal(due(), 0);
  for (const node of [n2, n3]) addNode(catalog, node);
  assert.equal(due(), 1);
  const files = [1, 2, 3].map((blob) => ({ blobId: id<BlobId>(blob), ranking: all }));
  applyAll(catalog, { type: "raise-counts", files, at: 2000 });
  assert.deepEqual(
    [1, 2, 3].map((blob) => placeOf(catalog, blob)),
    ["2: 1 far", "3: 1+1? far", "1: 0 far"],
  );
  assert.equal(due(), 0);
  checkCatalog(catalog);
});

test("Remote rule: a lost node's replica is reassigned and not counted as lost, and a cold file gets no holder", () => {
  const { catalog, remote } = startCold();
  put(catalog, "b/b", "y", 2);
  upload(catalog, remote, 2, 2);
  assert.equal(holdersText(catalog.file("b/b")), "n1");
  applyAll(catalog, removeMember(n1, true), reassign(1, [n3], "b/a"), reassign(2, [n3], "b/b"));
  assert.deepEqual([placeOf(catalog, 1), holdersText(catalog.file("b/b"))], ["1: 0 far", "n3?"]);
  assert.equal(catalog.meta.totals.none, 0);
  checkCatalog(catalog);
});

test("Remote rule: a leaving node keeps its replica until another node has one, although the remote has the file", () => {
  const { catalog, remote } = start();
  put(catalog, "b/a", "x", 1);
  upload(catalog, remote, 1, 1);
  applyAll(catalog, removeMember(n1), reassign(1, [n3], "b/a"));
  assert.equal(holdersText(catalog.file("b/a")), "n1 n3?");
  refill(catalog, 1);
  assert.equal(holdersText(catalog.file("b/a")), "n3");
  checkCatalog(catalog);
});
