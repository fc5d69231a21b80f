import assert from "node:assert/strict";
import { test } from "node:test";
import { parseNodeId } from "../../../node/base/ids.ts";
import { type ServerManifest, serverLayout } from "../../../node/server/directory/server-directory.ts";
import {
  findRefusal,
  type InspectedDisk,
  knownFrom,
  nodeIdFor,
  sharedDeviceWarnings,
  whyNotInitialize,
} from "../../../node/server/disks/disk-rules.ts";
import type { DiskLocation } from "../../../node/server/disks/inspect-disk.ts";

function blank(path: string, location: Partial<DiskLocation> = {}, isMarked = false): InspectedDisk {
  return { path, state: { type: "blank", isMarked, location: { realPath: path, device: path, ...location } } };
}

function member(path: string, changes: Partial<ServerManifest>): InspectedDisk {
  const manifest = {
    cluster: "c",
    nodeId: "n1",
    machine: "m",
    peerPort: 1,
    needsRootKey: false,
    disks: [],
    ...changes,
  };
  const directory = { layout: serverLayout(path), manifest, secrets: {} };
  return { path, state: { type: "member", location: { realPath: path, device: path }, directory } };
}

test("Disk rules: a bind mount is the same directory, and a common prefix is not nesting", () => {
  const at = { device: "1", inode: "2" };
  assert.match(findRefusal([blank("/a", at), blank("/b", at)], []) ?? "", /^\/a and \/b are the same directory/);
  assert.match(findRefusal([blank("/data/1"), blank("/")], []) ?? "", /^\/data\/1 is inside \/:/);
  assert.equal(findRefusal([blank("/data1", { inode: "2" }), blank("/data10", { inode: "2" })], []), undefined);
});

test("Disk rules: a disk of another machine of the cluster is refused", () => {
  const disks = [member("/a", {}), member("/b", { nodeId: "n2", machine: "other" })];
  assert.match(findRefusal(disks, []) ?? "", /different machines \(m and other\)/);
});

test("Disk rules: foreign files refuse the command, except in the mount point of a member", () => {
  const disks = [{ path: "/b", state: { type: "foreign", reason: "other files" } } as const];
  assert.equal(findRefusal(disks, []), "other files");
  assert.equal(findRefusal(disks, [{ nodeId: "n2", path: "/b", peerPort: 2 }]), undefined);
});

test("Disk rules: no path that ever held a member is initialized unless it is marked, even after a swap", () => {
  const disks = [
    { nodeId: "n2", path: "/b", peerPort: 2 },
    { nodeId: "n3", path: "/c", peerPort: 3 },
  ];
  const known = knownFrom([member("/a", { disks }), member("/c", { nodeId: "n2", peerPort: 2 })]);
  assert.match(whyNotInitialize(blank("/b"), known) ?? "", /Mount that disk/);
  assert.equal(whyNotInitialize(blank("/b", {}, true), known), undefined);
  assert.equal(whyNotInitialize(blank("/d"), known), undefined);
});

test("Disk rules: only directories on one file system are warned of", () => {
  const warnings = sharedDeviceWarnings([blank("/a", { device: "1" }), blank("/b"), blank("/c", { device: "1" })]);
  assert.equal(warnings.length, 1);
  assert.match(warnings[0] ?? "", /^\/a, \/c are on one file system/);
});

test("Disk rules: any directory name gives a valid node id", () => {
  assert.equal(nodeIdFor("/mnt/Disk_2", "3fa91c"), "disk-2-3fa91c");
  for (const path of ["/", "/mnt/-é-", `/${"long ".repeat(20)}`])
    assert.notEqual(parseNodeId(nodeIdFor(path, "3fa91c")), undefined, path);
});
