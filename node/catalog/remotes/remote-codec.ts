/** Encodes the rows about remotes, and the fields that commands share with them. */

import type { BlobId, ClusterId } from "../../base/ids.ts";
import {
  choiceOf,
  clusterIdOf,
  fieldsOf,
  flagOf,
  idOf,
  integerOf,
  listOf,
  malformed,
  textOf,
  uuidField,
} from "../codec/fields.ts";
import {
  bool,
  choice,
  columnsOf,
  type Field,
  integer,
  type Layout,
  logIndex,
  optional,
  readRow,
  repeated,
  rowOf,
  verbatim,
  writeRow,
} from "../codec/layouts.ts";
import { fieldsWithExtrasOf, OptionalFields } from "../codec/optional-fields.ts";
import { featureLevels } from "../model/level.ts";
import {
  addressings,
  type BackupSummary,
  type MirrorRecord,
  type MirrorSettings,
  type Moment,
  mirrorStates,
  type ObjectEntry,
  type ObjectId,
  objectStates,
  type Promotion,
  type Protection,
  type RemoteBackup,
  type RemoteEvidence,
  type RemoteId,
  type RemoteInfo,
  type RemoteMark,
  type RemoteObject,
  type RemoteRecord,
  type RemoteReplica,
  type RemoteSettings,
  type RemoteTotals,
  remoteStates,
  type SavedCopy,
  type ScrubPosition,
  type StoreEvidence,
  type StorePlace,
  type Suspects,
  standbyStates,
  type UnknownContent,
} from "../model/remote-types.ts";

const maxSealedBytes = 65_536;

/** A name, an address or an id that a store or an operator chose. */
export const remoteText = verbatim((value) => textOf(value, 2048));
export const remoteIdField = verbatim((value) => integerOf(value) as RemoteId);
export const objectIdField: Field<ObjectId> = { write: uuidField, read: (value) => idOf(value) as string as ObjectId };
export const blobIdField: Field<BlobId> = { write: uuidField, read: idOf };
export const sealedField: Field<Uint8Array> = {
  write: (bytes) => Buffer.from(bytes),
  read(value) {
    if (!Buffer.isBuffer(value) || value.length > maxSealedBytes)
      throw malformed(`at most ${maxSealedBytes} sealed bytes`, value);
    return value;
  },
};
export const clusterIdField: Field<ClusterId> = { write: uuidField, read: clusterIdOf };
export const certificateField = verbatim((value) => textOf(value, maxSealedBytes));

const settingsLayout: Layout<RemoteSettings> = {
  maxBytesPerSecond: integer,
  scrubRequestsPerDay: integer,
  scrubBytesPerDay: integer,
  backupEveryMs: integer,
  keepBackups: integer,
};

export const remoteInfoLayout: Layout<RemoteInfo> = {
  name: remoteText,
  url: remoteText,
  bucket: remoteText,
  prefix: remoteText,
  region: remoteText,
  sealedCredentials: sealedField,
  sealedKeys: sealedField,
  keyCheck: remoteText,
  addressing: optional(choice(addressings)),
  caCertificate: optional(certificateField),
  takeOverFrom: optional(clusterIdField),
  settings: rowOf(settingsLayout),
};

/** A row of required fields, followed by the list of its optional ones if it has any. */
function rowWithExtras<Required extends object, Extras extends object>(
  layout: Layout<Required>,
  extras: OptionalFields<Extras>,
): Field<Required & Extras> {
  const columns = columnsOf(layout);
  return {
    write: (row) => extras.appendTo(writeRow(columns, row), row),
    read(value) {
      const list = fieldsWithExtrasOf(value, columns.length);
      return extras.readTrailing(list[columns.length], readRow(columns, list, {}) as Required);
    },
  };
}

export const summaryField = rowOf<BackupSummary>({
  isPoint: bool,
  files: integer,
  missingFiles: integer,
  keyNames: repeated(remoteText),
  keyFingerprints: optional(repeated(remoteText)),
  hasGaps: optional(bool),
});

const momentField = rowOf<Moment>({ at: integer, agedMs: integer });
const protectionField = rowOf<Protection>({
  historyMs: integer,
  keepBackups: integer,
  shortening: optional(momentField),
  ending: optional(momentField),
});

type BackupExtras = Pick<
  RemoteBackup,
  "summary" | "isAwaited" | "hasDamage" | "damagedObjects" | "agedMs" | "lastRead" | "isAcknowledged"
>;
const backupLayout: Layout<Omit<RemoteBackup, keyof BackupExtras>> = {
  id: remoteText,
  index: logIndex,
  finishedAtIndex: optional(logIndex),
  at: integer,
  sizeBytes: optional(integer),
  fingerprint: optional(remoteText),
};
const backupExtras = new OptionalFields<BackupExtras>({
  summary: { number: 1, level: featureLevels.recoveryPoints, ...summaryField },
  isAwaited: { number: 2, level: featureLevels.recoveryPoints, ...verbatim(flagOf) },
  hasDamage: { number: 3, level: featureLevels.recoveryPoints, ...verbatim(flagOf) },
  agedMs: { number: 4, level: featureLevels.historyEvidence, ...integer },
  lastRead: { number: 5, level: featureLevels.historyEvidence, ...momentField },
  damagedObjects: { number: 6, level: featureLevels.checkedHistory, ...repeated(objectIdField) },
  isAcknowledged: { number: 25, level: featureLevels.acknowledgedLosses, ...verbatim(flagOf) },
});

export const markField = rowOf<RemoteMark>({
  name: remoteText,
  previous: optional(remoteText),
  clusterId: clusterIdField,
});
export const unknownField = rowOf<UnknownContent>({ objects: integer, bytes: integer, backups: integer });
export const scrubField = rowOf<ScrubPosition>({ objectId: objectIdField, slices: integer, since: integer });

const backupsField = repeated<RemoteBackup>(rowWithExtras(backupLayout, backupExtras));

export const placeLayout: Layout<StorePlace> = {
  name: remoteText,
  url: remoteText,
  bucket: remoteText,
  prefix: remoteText,
  region: remoteText,
  sealedCredentials: sealedField,
  addressing: optional(choice(addressings)),
  caCertificate: optional(certificateField),
};
export const mirrorSettingsField = rowOf<MirrorSettings>({
  maxBytesPerSecond: integer,
  copyEveryMs: integer,
  warnAfterMs: integer,
});
export const promotionField = rowOf<Promotion>({
  at: integer,
  isStandby: bool,
  backupEveryMs: integer,
  formerSettings: mirrorSettingsField,
});
const suspectsField = rowOf<Suspects>({
  objects: optional(rowOf({ first: objectIdField, last: objectIdField })),
  index: logIndex,
});

type MirrorExtras = Pick<
  MirrorRecord,
  | "unclaimedAt"
  | "unknownBackups"
  | "suspects"
  | "behindSince"
  | "promotion"
  | "isOnOwnMachine"
  | "networkUrl"
  | "isOutranked"
  | "isArchived"
> &
  StoreEvidence;
const { oneKindOfStore } = featureLevels;
const mirrorField = rowWithExtras<Omit<MirrorRecord, keyof MirrorExtras>, MirrorExtras>(
  {
    id: remoteIdField,
    state: choice(mirrorStates),
    changedBy: logIndex,
    ...placeLayout,
    settings: mirrorSettingsField,
    addedAt: integer,
    backups: backupsField,
    pendingIds: repeated(remoteText),
  },
  new OptionalFields<MirrorExtras>({
    unclaimedAt: { number: 1, level: featureLevels.mirrors, ...remoteText },
    unknownBackups: { number: 2, level: featureLevels.mirrors, ...integer },
    behindSince: { number: 3, level: featureLevels.mirrors, ...integer },
    promotion: { number: 4, level: featureLevels.mirrors, ...promotionField },
    isOnOwnMachine: { number: 5, level: featureLevels.mirrors, ...verbatim(flagOf) },
    networkUrl: { number: 30, level: featureLevels.networkUrls, ...remoteText },
    suspects: { number: 6, level: featureLevels.mirrors, ...suspectsField },
    mark: { number: 7, level: oneKindOfStore, ...markField },
    markedAt: { number: 8, level: oneKindOfStore, ...logIndex },
    isForeign: { number: 9, level: oneKindOfStore, ...verbatim(flagOf) },
    doubtedAt: { number: 10, level: oneKindOfStore, ...logIndex },
    scrub: { number: 11, level: oneKindOfStore, ...scrubField },
    provenInTerm: { number: 12, level: oneKindOfStore, ...integer },
    contestedAt: { number: 13, level: oneKindOfStore, ...logIndex },
    isOutranked: { number: 14, level: oneKindOfStore, ...verbatim(flagOf) },
    isArchived: { number: 25, level: featureLevels.archivedMirrors, ...verbatim(flagOf) },
  }),
);

type RemoteExtras = RemoteEvidence &
  Pick<
    RemoteRecord,
    | "isBackup"
    | "historyMs"
    | "agedMs"
    | "standby"
    | "isOnOwnMachine"
    | "networkUrl"
    | "mirrors"
    | "protection"
    | "isDetaching"
    | "minRank"
  >;
const remoteLayout: Layout<Omit<RemoteRecord, keyof RemoteExtras>> = {
  id: remoteIdField,
  state: choice(remoteStates),
  changedBy: logIndex,
  ...remoteInfoLayout,
  backups: backupsField,
};
const level = featureLevels.remoteEvidence;
const remoteExtras = new OptionalFields<RemoteExtras>({
  mark: { number: 1, level, ...markField },
  markedAt: { number: 2, level, ...logIndex },
  isReadOnly: { number: 3, level, ...verbatim(flagOf) },
  doubtedAt: { number: 4, level, ...logIndex },
  unknown: { number: 5, level, ...unknownField },
  heldUpTo: { number: 6, level, ...logIndex },
  scrub: { number: 7, level, ...scrubField },
  isForeign: { number: 8, level, ...verbatim(flagOf) },
  provenInTerm: { number: 9, level: featureLevels.provenOwner, ...integer },
  contestedAt: { number: 10, level: featureLevels.provenOwner, ...logIndex },
  isBackup: { number: 11, level: featureLevels.backupRemote, ...verbatim(flagOf) },
  damagedAt: { number: 12, level: featureLevels.backupContents, ...logIndex },
  historyMs: { number: 13, level: featureLevels.recoveryPoints, ...integer },
  isOnDemand: { number: 14, level: featureLevels.recoveryPoints, ...verbatim(flagOf) },
  standby: { number: 15, level: featureLevels.standby, ...choice(standbyStates) },
  isOnOwnMachine: { number: 16, level: featureLevels.standby, ...verbatim(flagOf) },
  networkUrl: { number: 30, level: featureLevels.networkUrls, ...remoteText },
  agedMs: { number: 17, level: featureLevels.historyEvidence, ...integer },
  mirrors: { number: 18, level: featureLevels.mirrors, ...repeated<MirrorRecord>(mirrorField) },
  protection: { number: 19, level: featureLevels.protection, ...protectionField },
  uncheckedSince: { number: 20, level: featureLevels.mirrors, ...logIndex },
  isDetaching: { number: 21, level: featureLevels.harmlessRemovals, ...verbatim(flagOf) },
  minRank: { number: 22, level: oneKindOfStore, ...integer },
  hasLostPoints: { number: 25, level: featureLevels.acknowledgedLosses, ...verbatim(flagOf) },
});

export const remotesRow = repeated<RemoteRecord>(rowWithExtras(remoteLayout, remoteExtras));

const objectLayout: Layout<Omit<RemoteObject, "remoteId" | "objectId" | "isRevived">> = {
  keyNumber: integer,
  sizeBytes: integer,
  state: choice(objectStates),
  uploadId: optional(remoteText),
  blobId: optional(blobIdField),
  liveBytes: integer,
  liveBlobs: integer,
  storedAtIndex: optional(logIndex),
  deadAtIndex: optional(logIndex),
  createdAt: integer,
  verifiedAt: optional(integer),
};
export const objectRow = rowWithExtras(
  objectLayout,
  new OptionalFields<Pick<RemoteObject, "isRevived">>({
    isRevived: { number: 1, level: featureLevels.faithfulReverts, ...verbatim(flagOf) },
  }),
);

export const entryRow = rowWithExtras<Pick<ObjectEntry, "blobId" | "sealedBytes">, Pick<ObjectEntry, "sealedId">>(
  { blobId: blobIdField, sealedBytes: integer },
  new OptionalFields({ sealedId: { number: 1, level: featureLevels.faithfulReverts, ...blobIdField } }),
);

export const savedCopyField = rowOf<SavedCopy>({
  remoteId: remoteIdField,
  objectId: objectIdField,
  offset: integer,
  sealedId: blobIdField,
  sealedBytes: integer,
});

export const totalsRow = rowOf<RemoteTotals>({
  presentFiles: integer,
  presentBytes: integer,
  missingFiles: integer,
  missingBytes: integer,
  damagedFiles: integer,
  damagedBytes: integer,
  leavingFiles: integer,
  leavingBytes: integer,
  onlyFiles: integer,
  onlyBytes: integer,
  objects: integer,
  objectBytes: integer,
  deadBytes: integer,
  rules: integer,
});

/** A folder's rule. No remote has the id 0, which stands for `none`. */
export const remoteRuleField: Field<RemoteId | "none"> = {
  write: (value) => (value === "none" ? 0 : value),
  read: (value) => (value === 0 ? "none" : remoteIdField.read(value)),
};

const replicaCodes = ["missing", "present", "leaving", "missing damaged", "leaving damaged"] as const;
/** Added to the state code of a copy on the backup. */
const backupCodeOffset = 16;

/** `[id, state code]`, followed by the object, the offset and any `sealedId` if the replica has a location. */
export const remoteReplicaField: Field<RemoteReplica> = {
  write(replica) {
    const { id, location } = replica;
    const isDamaged = replica.state !== "present" && replica.damaged === true;
    const code =
      (replica.isBackup ? backupCodeOffset : 0) +
      replicaCodes.indexOf(isDamaged ? `${replica.state} damaged` : replica.state);
    if (location === undefined) return [id, code];
    const fields = [id, code, uuidField(location.objectId), location.offset];
    return location.sealedId === undefined ? fields : [...fields, uuidField(location.sealedId)];
  },
  read(value) {
    const [remoteId, code] = listOf(value);
    const isBackup = integerOf(code) >= backupCodeOffset;
    const target = { id: remoteIdField.read(remoteId), ...(isBackup && { isBackup }) };
    const state = choiceOf(integerOf(code) - (isBackup ? backupCodeOffset : 0), replicaCodes);
    if (listOf(value).length === 2 && (state === "missing" || state === "missing damaged"))
      return { ...target, state: "missing", damaged: state !== "missing" };
    const [, , objectId, offset, sealedId] = fieldsOf(value, listOf(value).length === 5 ? 5 : 4);
    const location = {
      objectId: objectIdField.read(objectId),
      offset: integerOf(offset),
      ...(sealedId !== undefined && { sealedId: blobIdField.read(sealedId) }),
    };
    if (state === "present") return { ...target, state, location };
    if (state === "leaving") return { ...target, state, location };
    if (state === "leaving damaged") return { ...target, state: "leaving", location, damaged: true };
    return { ...target, state: "missing", damaged: state !== "missing", location };
  },
};
