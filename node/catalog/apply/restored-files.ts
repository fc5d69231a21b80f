/**
 * Gives a file that was deposited from a recovery point what it had there: its dates, and its place on the remote.
 *
 * The file has a new blob, because nodes may still be deleting the old one, and because a blob's id is an S3 version's
 * id. The key of the saved bytes derives from the old id, which the location therefore keeps as `sealedId`.
 */

import type { LogIndex } from "../../base/ids.ts";
import { rulesOf } from "../folders/read-folders.ts";
import { ageStartOf } from "../model/record-updates.ts";
import type { SavedCopy } from "../model/remote-types.ts";
import { contentOf, sizeOf } from "../model/seal.ts";
import type { CatalogView, FileDates, FileRecord } from "../model/types.ts";
import { targetOf } from "../placement/remote-replica.ts";
import { isRun } from "../remotes/backups.ts";
import { withRemoteReplica } from "../remotes/follow-rule.ts";
import { readObject, readObjectEntry, readRemote } from "../remotes/read-remotes.ts";
import { changeObject, putObjectEntry } from "../remotes/write-remotes.ts";
import type { Draft } from "../tables/draft.ts";
import { readFile } from "../tables/read-rows.ts";
import { namedAtOf, readEvent, readMarkerPositions } from "../versions/history-entries.ts";
import type { Deposit } from "./deposit-copies.ts";

/**
 * The dates that the deposit may give its file. Call it before the deposit is decided. A date does not go back where
 * programs rely on it: mirrors tell files of one size apart by their dates, and rclone and mc order S3 versions by them.
 */
export function datesToRestore(view: CatalogView, deposit: Deposit): FileDates | undefined {
  const { clientId, name, dates } = deposit;
  if (dates === undefined) return undefined;
  const current = readFile(view, clientId, name);
  if (current !== undefined && sizeOf(current) === contentOf(deposit).sizeBytes) return undefined;
  if (rulesOf(view, { clientId, name }).s3Versions === undefined) return dates;
  const position = readMarkerPositions(view, clientId, name).latest;
  const marker = position === undefined ? undefined : readEvent(view, clientId, name, { type: "marker", position });
  return (current ?? marker) === undefined ? dates : undefined;
}

/** `file` is what the deposit has written. Returns `file` itself if nothing changes. */
export function finishRestore(
  draft: Draft,
  index: LogIndex,
  { savedCopy, blobId }: Deposit,
  dates: FileDates | undefined,
  file: FileRecord,
): FileRecord {
  const dated = dates !== undefined && (file.version as number) === index ? withDates(file, dates) : file;
  const placed = savedCopy !== undefined && file.blob.blobId === blobId ? revive(draft, dated, savedCopy) : dated;
  if (placed !== file) draft.changeFile(file, placed);
  return placed;
}

/**
 * Only the shown dates go back. Rules count the file's age from now, the history has it from now, and a reader whose
 * copy has a date in between is not told that its copy is current.
 */
function withDates(file: FileRecord, dates: FileDates): FileRecord {
  if (dates.modifiedAt >= file.updatedAt) return file;
  return {
    ...file,
    createdAt: Math.min(dates.createdAt, file.createdAt),
    modifiedAt: dates.modifiedAt,
    isBackdated: true,
    namedAt: namedAtOf(file),
    renewedAt: ageStartOf(file),
    staleUpTo: Math.max(file.updatedAt, file.staleUpTo ?? 0),
  };
}

/** Takes the place of the file's upload. On any doubt the file stays as it is, and is uploaded. */
function revive(draft: Draft, file: FileRecord, { remoteId, sealedBytes, ...location }: SavedCopy): FileRecord {
  if (file.remote?.id !== remoteId || file.remote.location !== undefined) return file;
  const remote = readRemote(draft, remoteId);
  // Another cluster may delete the object, in which it sees no file.
  if (remote?.state !== "active" || remote.isReadOnly || remote.isForeign || remote.contestedAt !== undefined)
    return file;
  const object = readObject(draft, remoteId, location.objectId);
  if (object?.state !== "stored" || isRun(object) || readObjectEntry(draft, remoteId, location) !== undefined)
    return file;
  const { offset, sealedId } = location;
  if (sealedBytes === 0 || Math.max(offset, object.liveBytes) + sealedBytes > object.sizeBytes) return file;
  putObjectEntry(draft, object, { offset, sealedId, sealedBytes, blobId: file.blob.blobId });
  const live = { liveBlobs: object.liveBlobs + 1, liveBytes: object.liveBytes + sealedBytes };
  changeObject(draft, object, { ...object, ...live, deadAtIndex: undefined, isRevived: true });
  return withRemoteReplica(file, { ...targetOf(remote), state: "present", location }, draft.cluster);
}
