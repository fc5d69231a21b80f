/** The types and the layouts of the commands about remotes. `apply/decide-remotes.ts` and `decide-objects.ts` decide them. */

import type { BlobId, ClientId, ClusterId, LogIndex } from "../../base/ids.ts";
import { flagOf, idOf, uuidField } from "../codec/fields.ts";
import { bool, choice, type Field, integer, logIndex, optional, repeated, rowOf, verbatim } from "../codec/layouts.ts";
import { OptionalFields } from "../codec/optional-fields.ts";
import { featureLevels } from "../model/level.ts";
import type {
  BackupSummary,
  ObjectId,
  RemoteBackup,
  RemoteId,
  RemoteInfo,
  RemoteMark,
  RemoteObject,
  RemoteSettings,
  ScrubPosition,
  UnknownContent,
} from "../model/remote-types.ts";
import { addressings, markCauses, type StandbyState, standbyStates } from "../model/remote-types.ts";
import type { WallMs } from "../model/types.ts";
import { type BackupContents, backupContentsField } from "../remotes/backup-contents.ts";
import {
  blobIdField as blobId,
  certificateField,
  clusterIdField,
  markField,
  objectIdField as objectId,
  remoteIdField as remoteId,
  remoteInfoLayout,
  remoteText,
  scrubField,
  sealedField,
  summaryField,
  unknownField,
} from "../remotes/remote-codec.ts";

export type RemoteSettingsChange = { readonly [Name in keyof RemoteSettings]?: number | undefined };

/** A blob that was written into an object. */
export interface WrittenBlob {
  readonly blobId: BlobId;
  readonly offset: number;
  /** The object from which the blob was repacked. The entry applies only if the file still refers to that object. */
  readonly from?: ObjectId | undefined;
}

/** A blob in the object in which it was looked for. A report about an object that the file has left is ignored. */
export interface CheckedBlob {
  readonly blobId: BlobId;
  readonly objectId: ObjectId;
}

interface FinishedBackup extends Pick<RemoteBackup, "id" | "fingerprint"> {
  readonly sizeBytes: number;
}

/** What a backup of level 9 needs before its snapshot is taken. */
interface BackupPlan {
  /** The objects of the earlier runs that it builds on, and those that it is about to write. */
  readonly reused: readonly ObjectId[];
  readonly created: readonly ObjectId[];
  readonly isAwaited: boolean;
}

interface WrittenRun {
  /** The last log entry in the backup's snapshot. */
  readonly lastIndex: LogIndex;
  readonly objectIds: readonly ObjectId[];
  readonly sizeBytes: number;
}

/** The objects with a backup's blobs that were stored after its snapshot. */
interface LateObjects {
  readonly backupId: string;
  readonly objects: readonly Pick<RemoteObject, "remoteId" | "objectId">[];
}

export interface RuledFolder {
  readonly clientId: ClientId;
  readonly folder: string;
}

interface OfRemote {
  readonly remoteId: RemoteId;
}

interface ByOperator {
  readonly storesResponse?: true | undefined;
}

/** The backups, on any remote, in which a check of an object has found a file damaged, or all files intact again. */
export interface CheckedObject {
  readonly objectId: ObjectId;
  readonly damagedIn: readonly string[];
  readonly intactIn: readonly string[];
}

export type RemoteCommand =
  /** The remote's id is the command's log index. */
  | ({
      readonly type: "add-remote";
      readonly remote: RemoteInfo;
      readonly isBackup?: true | undefined;
      readonly historyMs?: number | undefined;
      readonly isStandby?: true | undefined;
      readonly isProtected?: true | undefined;
    } & ByOperator)
  /** Changes the given fields. */
  | ({
      readonly type: "set-remote";
      /** The command is refused unless this is still the remote's `changedBy`. */
      readonly seen?: LogIndex | undefined;
      readonly url?: string | undefined;
      readonly region?: string | undefined;
      readonly sealedCredentials?: Uint8Array | undefined;
      readonly sealedKeys?: Uint8Array | undefined;
      readonly keyCheck?: string | undefined;
      readonly bucket?: string | undefined;
      readonly prefix?: string | undefined;
      readonly addressing?: RemoteInfo["addressing"];
      /** An empty string removes the certificate. */
      readonly caCertificate?: string | undefined;
      readonly takeOverFrom?: ClusterId | undefined;
      readonly settings?: RemoteSettingsChange | undefined;
      readonly historyMs?: number | undefined;
      readonly standby?: StandbyState | "none" | undefined;
      readonly state?: "active" | "draining" | undefined;
      /** With `draining`: nothing is deleted on the remote. */
      readonly isDetaching?: true | undefined;
      readonly isProtected?: boolean | undefined;
      readonly acknowledgesLoss?: true | undefined;
      /** The time from which a change of a protected backup waits. */
      readonly at?: WallMs | undefined;
    } & OfRemote &
      ByOperator)
  /**
   * Removes a remote that has no files and no objects. Folder rules that name a draining remote do not prevent its
   * removal: `assign-remote` removes those rules afterwards. With `acceptLoss`, a remote that has files or objects
   * becomes `lost`; the leader then clears them from the catalog and proposes this command again. A drained remote that
   * is to keep its objects becomes `lost` too.
   */
  | ({ readonly type: "forget-remote"; readonly acceptLoss: boolean; readonly at?: WallMs | undefined } & OfRemote &
      ByOperator)
  /** Makes each file's remote replica agree with the rules as they are when the command is applied. */
  | {
      readonly type: "assign-remote";
      readonly blobIds: readonly BlobId[];
      /** Before the files are assigned, each of these folders loses its remote rule if the rule's remote is gone. */
      readonly folders?: readonly RuledFolder[] | undefined;
    }
  /** Ends the scan that was due since `dueSince`. Ignored if a later change has made another one due. */
  | { readonly type: "finish-remote-scan"; readonly dueSince: LogIndex }
  /** Creates an object's row before its first byte is sent. Repeating it adds `uploadId` or `blobId` to the row. */
  | ({
      readonly type: "begin-object";
      readonly objectId: ObjectId;
      readonly keyNumber: number;
      readonly at: WallMs;
      readonly uploadId?: string | undefined;
      readonly blobId?: BlobId | undefined;
    } & OfRemote)
  /** Records an object that was read back. `entries` lists all its blobs by offset; those not needed are dead at once. */
  | ({
      readonly type: "finish-object";
      readonly objectId: ObjectId;
      readonly sizeBytes: number;
      readonly entries: readonly WrittenBlob[];
      readonly at: WallMs;
    } & OfRemote)
  /** The results of checks. `found` names blobs that were reported lost and have been read intact since. */
  | ({
      readonly type: "report-remote";
      readonly lost: readonly CheckedBlob[];
      readonly verified: readonly ObjectId[];
      readonly at: WallMs;
      readonly found?: readonly CheckedBlob[] | undefined;
    } & OfRemote)
  /** Gives up the leaving replicas of those files for which `mayRelease` holds. */
  | ({ readonly type: "release-remote"; readonly blobIds: readonly BlobId[]; readonly at: WallMs } & OfRemote)
  /** Marks objects as `deleting`. Refused if a file or a backup may need any of them. */
  | ({ readonly type: "retire-objects"; readonly objectIds: readonly ObjectId[] } & OfRemote)
  /** Removes the rows of objects that are `deleting`, or that are dead on a lost remote. */
  | ({ readonly type: "forget-objects"; readonly objectIds: readonly ObjectId[] } & OfRemote)
  /**
   * Keeps the list of a remote's backups. `begin` adds a backup with the command's log index, so the snapshot must be
   * taken afterwards. `finish` is refused if its backup has expired meanwhile.
   */
  | ({
      readonly type: "note-backup";
      readonly begin?: Pick<RemoteBackup, "id" | "at"> | undefined;
      readonly plan?: BackupPlan | undefined;
      /** An awaited backup is finished a second time, as a point. */
      readonly finish?: FinishedBackup | undefined;
      readonly summary?: BackupSummary | undefined;
      readonly run?: WrittenRun | undefined;
      /** Refused unless the backup is awaited. It must be applied before the remote calls the backup a point. */
      readonly late?: LateObjects | undefined;
      /** A backup that is awaited no more, and stays partial. */
      readonly givenUp?: string | undefined;
      /** An object that only backups need, and that the remote lacks. */
      readonly lostObject?: ObjectId | undefined;
      /** Replaces `lostObject` from level 10. */
      readonly checked?: CheckedObject | undefined;
      /** Those of the backup that `finish` names. */
      readonly contents?: BackupContents | undefined;
      readonly expire?: readonly string[] | undefined;
      /** A backup that cannot be read. It counts as unfinished again, so the next one replaces it, except in a history. */
      readonly damaged?: string | undefined;
      /** An inventory that began at this log entry has ended. */
      readonly inventoriedSince?: LogIndex | undefined;
      /** Raises `RemoteRecord.minRank`. */
      readonly minRank?: number | undefined;
      /** Adds to the remote's `agedMs`. */
      readonly agedByMs?: number | undefined;
      /** The leader's time, once it finds that a change of a protected backup has waited long enough. */
      readonly waitedUntil?: WallMs | undefined;
      /** A backup that a client is reading. */
      readonly read?: Pick<RemoteBackup, "id" | "at"> | undefined;
    } & OfRemote)
  /** Records a mark before it is written. Ignored unless the current mark is `after`. */
  | ({
      readonly type: "mark-remote";
      readonly mark: RemoteMark;
      readonly after: string | undefined;
      readonly cause: (typeof markCauses)[number];
    } & OfRemote)
  /** The result of a listing that began at the log entry `since`. */
  | ({ readonly type: "note-unknown"; readonly since: LogIndex; readonly unknown: UnknownContent } & OfRemote)
  /** The result of a check of the owner. An omitted field leaves what the record has. */
  | ({
      readonly type: "note-owner";
      readonly isForeign: boolean;
      readonly provenInTerm?: number | undefined;
      readonly isContested?: true | undefined;
    } & OfRemote)
  | ({ readonly type: "note-scrub"; readonly position: ScrubPosition } & OfRemote);

const level = featureLevels.remotes;
const at = integer;
const extra = <T>(number: number, field: Field<T>) => ({ number, level, ...field });
const pointExtra = <T>(number: number, field: Field<T>) => ({ number, level: featureLevels.recoveryPoints, ...field });
const protectionExtra = <T>(number: number, field: Field<T>) => ({ number, level: featureLevels.protection, ...field });
const storesResponse = extra(1, verbatim(flagOf));
const blobIds = repeated(blobId);
const objectIds = repeated(objectId);
const checkedBlobs = repeated(rowOf<CheckedBlob>({ blobId, objectId }));
const backupAt = rowOf<Pick<RemoteBackup, "id" | "at">>({ id: remoteText, at });
const removalExtra = <T>(number: number, field: Field<T>) => ({
  number,
  level: featureLevels.harmlessRemovals,
  ...field,
});
const ruledFolders = repeated(rowOf<RuledFolder>({ clientId: { write: uuidField, read: idOf }, folder: remoteText }));
const settingsChange = new OptionalFields<RemoteSettingsChange>({
  maxBytesPerSecond: extra(1, integer),
  scrubRequestsPerDay: extra(2, integer),
  scrubBytesPerDay: extra(3, integer),
  backupEveryMs: extra(4, integer),
  keepBackups: extra(5, integer),
});

/** Part of the table in `command-layouts.ts`, where a command's position is its type number. Never reorder. */
export const remoteCommandLayouts = {
  "add-remote": {
    level,
    fields: { remote: rowOf(remoteInfoLayout) },
    extras: {
      storesResponse,
      isBackup: { number: 2, level: featureLevels.backupRemote, ...verbatim(flagOf) },
      historyMs: pointExtra(3, integer),
      isStandby: { number: 4, level: featureLevels.standby, ...verbatim(flagOf) },
      isProtected: protectionExtra(5, verbatim(flagOf)),
    },
  },
  "set-remote": {
    level,
    fields: { remoteId },
    extras: {
      storesResponse,
      seen: extra(2, logIndex),
      url: extra(3, remoteText),
      region: extra(4, remoteText),
      sealedCredentials: extra(5, sealedField),
      sealedKeys: extra(6, sealedField),
      keyCheck: extra(7, remoteText),
      settings: extra<RemoteSettingsChange>(8, {
        write: (value) => settingsChange.list(value),
        read: (value) => settingsChange.readList(value),
      }),
      state: extra(9, choice(["active", "draining"] as const)),
      bucket: extra(10, remoteText),
      prefix: extra(11, remoteText),
      addressing: extra(12, choice(addressings)),
      caCertificate: extra(13, certificateField),
      takeOverFrom: extra(14, clusterIdField),
      historyMs: pointExtra(15, integer),
      standby: { number: 16, level: featureLevels.standby, ...choice(["none", ...standbyStates] as const) },
      isProtected: protectionExtra(17, bool),
      at: protectionExtra(18, at),
      isDetaching: removalExtra(19, verbatim(flagOf)),
      acknowledgesLoss: { number: 25, level: featureLevels.acknowledgedLosses, ...verbatim(flagOf) },
    },
  },
  "forget-remote": {
    level,
    fields: { remoteId, acceptLoss: bool },
    extras: { storesResponse, at: protectionExtra(2, at) },
  },
  "assign-remote": { level, fields: { blobIds }, extras: { folders: removalExtra(1, ruledFolders) } },
  "finish-remote-scan": { level, fields: { dueSince: logIndex } },
  "begin-object": {
    level,
    fields: { remoteId, objectId, keyNumber: integer, at },
    extras: { uploadId: extra(1, remoteText), blobId: extra(2, blobId) },
  },
  "finish-object": {
    level,
    fields: {
      remoteId,
      objectId,
      sizeBytes: integer,
      entries: repeated(rowOf<WrittenBlob>({ blobId, offset: integer, from: optional(objectId) })),
      at,
    },
  },
  "report-remote": {
    level,
    fields: { remoteId, lost: checkedBlobs, verified: objectIds, at },
    extras: { found: extra(1, checkedBlobs) },
  },
  "release-remote": { level, fields: { remoteId, blobIds, at } },
  "retire-objects": { level, fields: { remoteId, objectIds } },
  "forget-objects": { level, fields: { remoteId, objectIds } },
  "note-backup": {
    level,
    fields: { remoteId },
    extras: {
      begin: extra(1, backupAt),
      finish: extra(
        2,
        rowOf<FinishedBackup>({ id: remoteText, sizeBytes: integer, fingerprint: optional(remoteText) }),
      ),
      expire: extra(3, repeated(remoteText)),
      damaged: { number: 4, level: featureLevels.remoteEvidence, ...remoteText },
      contents: { number: 5, level: featureLevels.backupContents, ...backupContentsField },
      plan: pointExtra(6, rowOf<BackupPlan>({ reused: objectIds, created: objectIds, isAwaited: bool })),
      summary: pointExtra(7, summaryField),
      run: pointExtra(8, rowOf<WrittenRun>({ lastIndex: logIndex, objectIds, sizeBytes: integer })),
      late: pointExtra(
        9,
        rowOf<LateObjects>({
          backupId: remoteText,
          objects: repeated(rowOf<LateObjects["objects"][number]>({ remoteId, objectId })),
        }),
      ),
      givenUp: pointExtra(10, remoteText),
      lostObject: pointExtra(11, objectId),
      agedByMs: { number: 12, level: featureLevels.historyEvidence, ...integer },
      read: { number: 13, level: featureLevels.historyEvidence, ...backupAt },
      checked: {
        number: 14,
        level: featureLevels.checkedHistory,
        ...rowOf<CheckedObject>({ objectId, damagedIn: repeated(remoteText), intactIn: repeated(remoteText) }),
      },
      waitedUntil: protectionExtra(15, at),
      inventoriedSince: { number: 16, level: featureLevels.mirrors, ...logIndex },
      minRank: { number: 17, level: featureLevels.oneKindOfStore, ...integer },
    },
  },
} as const;

/** A later part of the same table. */
export const remoteEvidenceLayouts = {
  "mark-remote": {
    level: featureLevels.remoteEvidence,
    fields: { remoteId, mark: markField, after: optional(remoteText), cause: choice(markCauses) },
  },
  "note-unknown": { level: featureLevels.remoteEvidence, fields: { remoteId, since: logIndex, unknown: unknownField } },
  "note-scrub": { level: featureLevels.remoteEvidence, fields: { remoteId, position: scrubField } },
  "note-owner": {
    level: featureLevels.remoteEvidence,
    fields: { remoteId, isForeign: bool },
    extras: {
      provenInTerm: { number: 1, level: featureLevels.provenOwner, ...integer },
      isContested: { number: 2, level: featureLevels.provenOwner, ...verbatim(flagOf) },
    },
  },
} as const;
