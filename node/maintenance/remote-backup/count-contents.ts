/** Counts which files a restore would bring back: once in all rows of a base, and from then on in the changed ones. */

import { isFolderMarker, isHidden, originalName } from "../../catalog/model/names.ts";
import type { BackupSummary, RemoteBackup, RemoteId } from "../../catalog/model/remote-types.ts";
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
import type { ChangedRow } from "../../catalog/tables/overlay.ts";
import { fileOfRow, type Row } from "../../catalog/tables/read-rows.ts";

/** The result must fit in one command. A scope takes less than 200 bytes for each remote. */
const maxScopes = 4000;
/** The rest is kept for clients, so that one with many folders cannot crowd out the others. */
const bucketShare = 3 / 4;
/** With the `/`. A longer top-level folder is no bucket. */
const maxBucketBytes = 64;

type Sums = Mutable<Omit<ScopeContents, "saved">> & { readonly saved: Mutable<SavedFiles>[] };

export class ContentsCounter {
  readonly #room: number;
  readonly #lostKeyIds: ReadonlySet<string | undefined>;
  /** No scope leaves it, so one that found no room never gets in with a part of its files. */
  readonly #scopes = new Map<string, Sums>();
  #isTruncated = false;

  /** With a `remoteCount` of 0, every scope has room. */
  constructor(remoteCount: number, lostKeyIds: ReadonlySet<string>) {
    this.#room = maxScopes / remoteCount;
    this.#lostKeyIds = lostKeyIds;
  }

  add(rows: readonly Row[]): void {
    for (const row of rows) if (isFileKey(row.key)) this.#count(row, 1);
  }

  change(fileRows: readonly ChangedRow[]): void {
    for (const { key, before, value } of fileRows) {
      if (before !== undefined) this.#count({ key, value: before }, -1);
      if (value !== undefined) this.#count({ key, value }, 1);
    }
  }

  /** Adds what `other` has counted. */
  include(other: ContentsCounter): this {
    this.#isTruncated ||= other.#isTruncated;
    for (const { scope, saved, ...counts } of other.#scopes.values()) {
      const sums = this.#sumsOf(scope);
      if (sums === undefined) continue;
      for (const kind of missingKinds) sums[kind] += counts[kind];
      for (const { remoteId, files } of saved) addSaved(sums, remoteId, files);
    }
    return this;
  }

  /** The store's current files that come back, and those that do not. */
  totals(): Pick<BackupSummary, "files" | "missingFiles"> {
    const { saved, excluded, waiting, damaged } = this.#scopes.get(scopeOf()) ?? emptyScope(scopeOf());
    return { files: saved.reduce((sum, { files }) => sum + files, 0), missingFiles: excluded + waiting + damaged };
  }

  get hasExcluded(): boolean {
    return (this.#scopes.get(scopeOf())?.excluded ?? 0) > 0;
  }

  contents({ id: backupId, at }: Pick<RemoteBackup, "id" | "at">): BackupContents {
    const scopes = [...this.#scopes.values()].map((sums) => ({
      ...sums,
      saved: sums.saved.filter(({ files }) => files > 0),
      waitingSince: sums.waiting > 0 ? 0 : undefined,
    }));
    return { backupId, previousAt: at, scopes, isTruncated: this.#isTruncated };
  }

  #count(row: Row, sign: 1 | -1): void {
    const file = fileOfRow(row);
    if (!isUsersFile(file)) return;
    const bucket = bucketOfFile(file);
    const scopes = [scopeOf(), scopeOf(file.clientId)];
    if (bucket !== "" && Buffer.byteLength(bucket) <= maxBucketBytes) scopes.push(scopeOf(file.clientId, bucket));
    for (const scope of scopes) {
      const sums = this.#sumsOf(scope);
      if (sums !== undefined) addFile(sums, file, this.#lostKeyIds.has(clusterKeyIdOf(file.blob)), sign);
    }
  }

  #sumsOf(scope: string): Sums | undefined {
    let sums = this.#scopes.get(scope);
    if (sums === undefined && this.#scopes.size < this.#room * (scope.endsWith("/") ? bucketShare : 1))
      this.#scopes.set(scope, (sums = { ...emptyScope(scope), saved: [] }));
    this.#isTruncated ||= sums === undefined;
    return sums;
  }
}

const missingKinds = ["excluded", "waiting", "damaged", "missingVersions"] as const;

/** False for the parts of uploads, other internal files, and folder markers. */
function isUsersFile(file: FileRecord): boolean {
  const name = originalName(file.name) ?? file.name;
  return !isHidden(name) && !isFolderMarker(name, sizeOf(file));
}

function addFile(sums: Sums, file: FileRecord, isKeyLost: boolean, sign: 1 | -1): void {
  const { remote } = file;
  const isSaved = !isKeyLost && intactLocation(file) !== undefined;
  if (isHidden(file.name)) sums.missingVersions += isSaved ? 0 : sign;
  else if (remote === undefined) sums.excluded += sign;
  else if (isKeyLost || isDamagedOnRemote(remote)) sums.damaged += sign;
  else if (isSaved) addSaved(sums, remote.id, sign);
  else sums.waiting += sign;
}

function addSaved({ saved }: Sums, remoteId: RemoteId, files: number): void {
  const known = saved.find((each) => each.remoteId === remoteId);
  if (known === undefined) saved.push({ remoteId, files });
  else known.files += files;
}
