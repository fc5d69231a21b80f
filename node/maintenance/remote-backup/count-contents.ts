/** Counts, while a backup is read back, which of its files a restore would bring back. */

import { isFolderMarker, isHidden, originalName } from "../../catalog/model/names.ts";
import { modifiedAtOf } from "../../catalog/model/record-updates.ts";
import { clusterKeyIdOf, sizeOf } from "../../catalog/model/seal.ts";
import type { FileRecord, Mutable } from "../../catalog/model/types.ts";
import { intactLocation, isDamagedOnRemote } from "../../catalog/placement/remote-replica.ts";
import {
  type BackupContents,
  emptyScope,
  type SavedFiles,
  type ScopeContents,
  scopeOf,
} from "../../catalog/remotes/backup-contents.ts";
import { bucketOfFile } from "../../catalog/tables/bucket-totals.ts";
import { isFileKey } from "../../catalog/tables/keys.ts";
import { fileOfRow, type Row } from "../../catalog/tables/read-rows.ts";

/** The result must fit in one command. A scope takes less than 200 bytes for each remote. */
const maxScopes = 4000;
/** The rest is kept for clients, so that one with many folders cannot crowd out the others. */
const bucketShare = 3 / 4;
/** With the `/`. A longer top-level folder is no bucket. */
const maxBucketBytes = 64;

type Sums = Mutable<Omit<ScopeContents, "saved">> & { readonly saved: Mutable<SavedFiles>[] };
type Subject = Pick<BackupContents, "backupId" | "previousAt">;

export class ContentsCounter {
  readonly #subject: Subject;
  readonly #room: number;
  readonly #lostKeyIds: ReadonlySet<string | undefined>;
  readonly #scopes = new Map<string, Sums>();
  #isTruncated = false;

  constructor(subject: Subject, remoteCount: number, lostKeyIds: ReadonlySet<string>) {
    this.#subject = subject;
    this.#room = maxScopes / remoteCount;
    this.#lostKeyIds = lostKeyIds;
  }

  add(rows: readonly Row[]): void {
    for (const row of rows) {
      if (!isFileKey(row.key)) continue;
      const file = fileOfRow(row);
      if (!isUsersFile(file)) continue;
      this.#count(file, scopeOf(), this.#room);
      this.#count(file, scopeOf(file.clientId), this.#room);
      const bucket = bucketOfFile(file);
      if (bucket !== "" && Buffer.byteLength(bucket) <= maxBucketBytes)
        this.#count(file, scopeOf(file.clientId, bucket), this.#room * bucketShare);
    }
  }

  finish(): BackupContents {
    return { ...this.#subject, scopes: [...this.#scopes.values()], isTruncated: this.#isTruncated };
  }

  #count(file: FileRecord, scope: string, room: number): void {
    let sums = this.#scopes.get(scope);
    if (sums === undefined && this.#scopes.size < room)
      this.#scopes.set(scope, (sums = { ...emptyScope(scope), saved: [] }));
    if (sums === undefined) this.#isTruncated = true;
    else addFile(sums, file, this.#lostKeyIds.has(clusterKeyIdOf(file.blob)));
  }
}

/** False for the parts of uploads, other internal files, and folder markers. */
function isUsersFile(file: FileRecord): boolean {
  const name = originalName(file.name) ?? file.name;
  return !isHidden(name) && !isFolderMarker(name, sizeOf(file));
}

function addFile(sums: Sums, file: FileRecord, isKeyLost: boolean): void {
  const { remote } = file;
  const isSaved = !isKeyLost && intactLocation(file) !== undefined;
  if (isHidden(file.name)) sums.missingVersions += Number(!isSaved);
  else if (remote === undefined) sums.excluded += 1;
  else if (isKeyLost || isDamagedOnRemote(remote)) sums.damaged += 1;
  else if (isSaved) {
    const saved = sums.saved.find(({ remoteId }) => remoteId === remote.id);
    if (saved === undefined) sums.saved.push({ remoteId: remote.id, files: 1 });
    else saved.files += 1;
  } else {
    sums.waiting += 1;
    sums.waitingSince = Math.min(sums.waitingSince ?? Number.POSITIVE_INFINITY, modifiedAtOf(file));
  }
}
