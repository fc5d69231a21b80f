/** Command builders and readers for the tests of remotes. They stand in for the leader's jobs, and move no bytes. */
import assert from "node:assert/strict";
import type { BlobId } from "../../../node/base/ids.ts";
import type { Command, CommandOf } from "../../../node/catalog/commands/command-types.ts";
import type { ObjectId, RemoteId, RemoteInfo } from "../../../node/catalog/model/remote-types.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { isDamagedOnRemote } from "../../../node/catalog/placement/remote-replica.ts";
import { readRemote, readRemoteByName } from "../../../node/catalog/remotes/read-remotes.ts";
import { id, reportMade, type TestCatalog } from "./fixture.ts";
import { allFiles } from "./invariant-checker.ts";

/** The sealed size of every blob in an object of these builders. */
export const sealedBytes = 100;

export function addRemote(name: string, fields: Partial<RemoteInfo> = {}): CommandOf<"add-remote"> {
  const address = { url: "http://store.test", bucket: "bucket", prefix: `${name}/`, region: "us-east-1" };
  const secrets = { sealedCredentials: Buffer.from("credentials"), sealedKeys: Buffer.from("keys"), keyCheck: "check" };
  const budget = { maxBytesPerSecond: 0, scrubRequestsPerDay: 0, scrubBytesPerDay: 0 };
  const settings = { ...budget, backupEveryMs: 0, keepBackups: 1 };
  return { type: "add-remote", remote: { name, ...address, ...secrets, settings, ...fields } };
}

/** Adds a remote, and returns its id. */
export function withRemote(catalog: TestCatalog, name = "far"): RemoteId {
  applyAll(catalog, addRemote(name));
  const remote = readRemoteByName(catalog, name);
  assert.ok(remote);
  return remote.id;
}

/** Applies commands that must not be refused. */
export function applyAll(catalog: TestCatalog, ...commands: readonly Command[]): void {
  for (const command of commands) {
    const outcome = catalog.apply(command);
    assert.notEqual(outcome.type, "refused", `${command.type}: ${JSON.stringify(outcome)}`);
  }
}

export function beginObject(remoteId: RemoteId, objectId: ObjectId): CommandOf<"begin-object"> {
  return { type: "begin-object", remoteId, objectId, keyNumber: 1, at: 100 };
}

export function finishObject(
  remoteId: RemoteId,
  objectId: ObjectId,
  blobIds: readonly BlobId[],
  from?: ObjectId,
): CommandOf<"finish-object"> {
  const entries = blobIds.map((blobId, position) => ({ blobId, offset: position * sealedBytes, from }));
  return { type: "finish-object", remoteId, objectId, sizeBytes: blobIds.length * sealedBytes, entries, at: 200 };
}

/** Stores the numbered blobs in the numbered object. */
export function upload(catalog: TestCatalog, remoteId: RemoteId, object: number, ...blobs: readonly number[]): void {
  applyAll(catalog, beginObject(remoteId, id(object)), finishObject(remoteId, id(object), blobs.map(id<BlobId>)));
}

export function reportRemote(remoteId: RemoteId, result: "lost" | "found", object: number, blob: number): Command {
  const blobs = [{ blobId: id<BlobId>(blob), objectId: id<ObjectId>(object) }];
  return { type: "report-remote", remoteId, lost: [], verified: [], at: 300, [result]: blobs };
}

export function release(remoteId: RemoteId, blob: number): Command {
  return { type: "release-remote", remoteId, blobIds: [id<BlobId>(blob)], at: 9000 };
}

export function assignAll(catalog: TestCatalog): void {
  applyAll(catalog, { type: "assign-remote", blobIds: allFiles(catalog).map(({ blob }) => blob.blobId) });
}

/** Makes the nodes report the missing replicas of the numbered blob as made. */
export function refill(catalog: TestCatalog, blob: number): void {
  for (const { node, state } of versionOf(catalog, blob).holders)
    if (state === "missing") applyAll(catalog, reportMade(node, blob, catalog.next));
}

export function versionOf(catalog: TestCatalog, blob: number): FileRecord {
  const file = allFiles(catalog).find((each) => each.blob.blobId === id(blob));
  assert.ok(file, `no version has the blob ${blob}`);
  return file;
}

/**
 * The count and all replicas of the numbered blob, such as `2: 1+1? far`: present and missing replicas on nodes, then
 * the remote, with `?` if its replica is missing, `-` if it is leaving, and `!` if it was reported lost.
 */
export function placeOf(catalog: TestCatalog, blob: number): string {
  const file = versionOf(catalog, blob);
  const missing = file.holders.filter(({ state }) => state === "missing").length;
  const onNodes = `${file.replicas}: ${file.holders.length - missing}${missing > 0 ? `+${missing}?` : ""}`;
  const { remote } = file;
  if (remote === undefined) return onNodes;
  const mark = { present: "", missing: "?", leaving: "-" }[remote.state];
  return `${onNodes} ${readRemote(catalog, remote.id)?.name}${mark}${isDamagedOnRemote(remote) ? "!" : ""}`;
}
