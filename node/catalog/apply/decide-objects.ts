/**
 * Decides the commands about the replicas and objects on a remote. Like repairs, they leave a file's version and times
 * alone, and skip the files that have changed since the command was proposed.
 *
 *            begin-object             finish-object           retire-objects            forget-objects
 *   no row ──────────────► uploading ───────────────► stored ────────────────► deleting ───────────────► no row
 *                              └────────────────────────────────────────────────────┘
 */

import type { BlobId, LogIndex } from "../../base/ids.ts";
import type { CommandOf } from "../commands/command-types.ts";
import type { CheckedBlob, WrittenBlob } from "../commands/remote-commands.ts";
import { applyPatch } from "../folders/folder.ts";
import { readFolderRow } from "../folders/read-folders.ts";
import { putFolder } from "../folders/write-folders.ts";
import type {
  ObjectEntry,
  RemoteId,
  RemoteLocation,
  RemoteObject,
  RemoteRecord,
  RemoteReplica,
} from "../model/remote-types.ts";
import {
  refuseFinishedObject,
  refuseInactiveRemote,
  refuseNeededObject,
  refuseUnorderedEntries,
} from "../model/stored-refusals.ts";
import type { FileRecord, Outcome } from "../model/types.ts";
import { isDamagedOnRemote, targetOf } from "../placement/remote-replica.ts";
import { isNeededByBackup } from "../remotes/backups.ts";
import {
  followRemoteRule,
  mayRelease,
  replicaByRule,
  rulesOfVersion,
  withRemoteReplica,
} from "../remotes/follow-rule.ts";
import { namesGoneRemote } from "../remotes/opt-outs.ts";
import { readObject, readRemote } from "../remotes/read-remotes.ts";
import { changeObject, putObjectEntry } from "../remotes/write-remotes.ts";
import type { Draft } from "../tables/draft.ts";
import { readFileByBlob } from "../tables/read-rows.ts";

const done: Outcome = { type: "done" };

export function decideAssignRemote(draft: Draft, index: LogIndex, command: CommandOf<"assign-remote">): Outcome {
  const { blobIds, folders = [] } = command;
  for (const { clientId, folder } of folders) {
    const row = readFolderRow(draft, clientId, folder);
    if (row !== undefined && namesGoneRemote(draft, row))
      putFolder(draft, index, clientId, { ...row, rules: applyPatch(row.rules, { remote: null }), optOut: undefined });
  }
  for (const blobId of blobIds) {
    const file = readFileByBlob(draft, blobId);
    const changed = file && followRemoteRule(draft, file, rulesOfVersion(draft, file));
    if (changed !== file) draft.changeFile(file, changed);
  }
  return done;
}

export function decideBeginObject(draft: Draft, remote: RemoteRecord, command: CommandOf<"begin-object">): Outcome {
  const { remoteId, objectId, keyNumber, at } = command;
  if (remote.state !== "active") return refuseInactiveRemote(remote.name);
  const before = readObject(draft, remoteId, objectId);
  if (before !== undefined && (before.state !== "uploading" || before.keyNumber !== keyNumber))
    return refuseFinishedObject();
  changeObject(draft, before, {
    remoteId,
    objectId,
    keyNumber,
    state: "uploading",
    sizeBytes: 0,
    liveBytes: 0,
    liveBlobs: 0,
    createdAt: before?.createdAt ?? at,
    uploadId: command.uploadId ?? before?.uploadId,
    blobId: command.blobId ?? before?.blobId,
  });
  return done;
}

export function decideFinishObject(
  draft: Draft,
  index: LogIndex,
  record: RemoteRecord,
  command: CommandOf<"finish-object">,
): Outcome {
  const { remoteId, objectId, sizeBytes, entries, at } = command;
  const object = readObject(draft, remoteId, objectId);
  if (object?.state !== "uploading") return refuseFinishedObject();
  const written = entries.map((entry, position) => ({
    ...entry,
    sealedBytes: (entries[position + 1]?.offset ?? sizeBytes) - entry.offset,
  }));
  if (written.some(({ sealedBytes }) => sealedBytes <= 0) || new Set(entries.map(blobIdOf)).size < entries.length)
    return refuseUnorderedEntries();
  storeObject(draft, index, record, { ...object, sizeBytes, verifiedAt: at }, written);
  return done;
}

/**
 * Gives the files of an earlier catalog the locations of the blobs that were uploaded since, which makes a partial
 * backup a recovery point. That catalog must not have the object as stored.
 */
export function addLateObject(draft: Draft, object: RemoteObject, entries: readonly ObjectEntry[]): void {
  const record = readRemote(draft, object.remoteId);
  if (record !== undefined) storeObject(draft, draft.index, record, object, entries);
}

function storeObject(
  draft: Draft,
  index: LogIndex,
  record: RemoteRecord,
  object: RemoteObject,
  written: readonly (ObjectEntry & WrittenBlob)[],
): void {
  const { remoteId, objectId } = object;
  let [liveBlobs, liveBytes] = [0, 0];
  for (const entry of written) {
    const file = readFileByBlob(draft, entry.blobId);
    if (file === undefined || !awaits(file, remoteId, entry)) continue;
    const location = { objectId, offset: entry.offset, ...(entry.sealedId && { sealedId: entry.sealedId }) };
    const remote = replicaByRule(
      draft,
      { ...targetOf(record), state: "present", location },
      rulesOfVersion(draft, file),
    );
    if (remote?.location === undefined) continue;
    putObjectEntry(draft, object, entry);
    draft.changeFile(file, withRemoteReplica(file, remote, draft.cluster));
    liveBlobs += 1;
    liveBytes += entry.sealedBytes;
  }
  const { uploadId: _, blobId: __, ...kept } = object;
  const deadAtIndex = liveBlobs === 0 ? index : undefined;
  changeObject(draft, readObject(draft, remoteId, objectId), {
    ...kept,
    state: "stored",
    liveBlobs,
    liveBytes,
    storedAtIndex: index,
    deadAtIndex,
  });
}

function blobIdOf({ blobId }: WrittenBlob): BlobId {
  return blobId;
}

/** Whether the file still needs the upload, or is still in the object from which it was repacked. */
function awaits({ remote }: FileRecord, remoteId: RemoteId, { from }: WrittenBlob): boolean {
  if (remote?.id !== remoteId) return false;
  return from === undefined ? remote.state === "missing" : remote.location?.objectId === from;
}

export function decideReportRemote(draft: Draft, remote: RemoteRecord, command: CommandOf<"report-remote">): Outcome {
  const { remoteId: id, lost, found = [], verified, at } = command;
  const report = (blob: CheckedBlob, replicaAt: (location: RemoteLocation) => RemoteReplica) => {
    const file = readFileByBlob(draft, blob.blobId);
    const location = file?.remote?.location;
    if (file?.remote?.id !== id || location?.objectId !== blob.objectId) return;
    const replica = replicaAt(location);
    if (isDamagedOnRemote(replica) !== isDamagedOnRemote(file.remote)) setReplica(draft, file, replica);
  };
  for (const blob of found) report(blob, (location) => ({ ...targetOf(remote), state: "present", location }));
  for (const blob of lost)
    report(blob, (location) => ({ ...targetOf(remote), state: "missing", damaged: true, location }));
  for (const objectId of verified) {
    const object = readObject(draft, id, objectId);
    if (object?.state === "stored") changeObject(draft, object, { ...object, verifiedAt: at });
  }
  return done;
}

export function decideReleaseRemote(draft: Draft, { remoteId, blobIds, at }: CommandOf<"release-remote">): Outcome {
  for (const blobId of blobIds) {
    const file = readFileByBlob(draft, blobId);
    if (file?.remote?.id !== remoteId || !mayRelease(draft, file, at)) continue;
    const byRule = replicaByRule(draft, file.remote, rulesOfVersion(draft, file));
    setReplica(draft, file, byRule?.state === "leaving" ? undefined : byRule);
  }
  return done;
}

/** Gives the file this replica, or what the rules make of it. */
function setReplica(draft: Draft, file: FileRecord, replica: RemoteReplica | undefined): void {
  const remote = replicaByRule(draft, replica, rulesOfVersion(draft, file));
  draft.changeFile(file, withRemoteReplica(file, remote, draft.cluster));
}

export function decideRetireObjects(draft: Draft, { remoteId, objectIds }: CommandOf<"retire-objects">): Outcome {
  const objects = [...new Set(objectIds)].flatMap((objectId) => readObject(draft, remoteId, objectId) ?? []);
  const retired = objects.filter(({ state }) => state !== "deleting");
  const needed = retired.find((object) => object.liveBlobs > 0 || isNeededByBackup(draft, object));
  if (needed !== undefined) return refuseNeededObject(needed.objectId);
  for (const object of retired) changeObject(draft, object, { ...object, state: "deleting" });
  return done;
}

export function decideForgetObjects(
  draft: Draft,
  remote: RemoteRecord,
  { objectIds }: CommandOf<"forget-objects">,
): Outcome {
  for (const objectId of objectIds) {
    const object = readObject(draft, remote.id, objectId);
    if (object?.state === "deleting" || (remote.state === "lost" && object?.liveBlobs === 0))
      changeObject(draft, object, undefined);
  }
  return done;
}
