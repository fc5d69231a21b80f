/**
 * Encodes and decodes the values of the catalog's main tables: clients, files, blobs, tasks and replica reports. A
 * value omits the fields that are already in its key (`keys.ts`).
 */

import { type BlobId, type ClientId, type NodeId, type Version, version } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import {
  areDistinct,
  booleanOf,
  choiceOf,
  decodeFields,
  distinctOf,
  encodeFields,
  type Fields,
  fieldsOf,
  flagOf,
  idOf,
  integerOf,
  listOf,
  logIndexOf,
  malformed,
  nodeIdOf,
  optionalOf,
  replicaCountOf,
  sha256Field,
  sha256Of,
  textOf,
  uuidField,
  writeSequenceOf,
} from "../codec/fields.ts";
import { choice, type Field, integer, repeated, rowOf, verbatim } from "../codec/layouts.ts";
import { fieldsWithExtrasOf, OptionalFields } from "../codec/optional-fields.ts";
import { attributeFields, attributesOf } from "../model/attributes.ts";
import { authorField } from "../model/author.ts";
import { featureLevels } from "../model/level.ts";
import { maxContentTypeLength, maxLabelLength, maxSealedSecretBytes } from "../model/limits.ts";
import { type FileName, maxStoredNameLength, parseStoredName } from "../model/names.ts";
import { sealField } from "../model/seal.ts";
import type {
  BlobInfo,
  BlobRow,
  ClientRecord,
  ClientSettings,
  CurrentPeriod,
  FileBlob,
  FileRecord,
  FolderTotals,
  HistoryPlace,
  Holder,
  ImportedId,
  LastReport,
  NoncurrentTotals,
  Origin,
  ReplicaLane,
  TaskRow,
  TaskState,
  VersionEnd,
  WallMs,
} from "../model/types.ts";
import { presentNodes } from "../placement/holders.ts";
import { remoteReplicaField } from "../remotes/remote-codec.ts";

/**
 * The stored codes of tasks. A missing replica is stored as its lane. Code 0 appears only in format 1, where present
 * replicas also had rows in this table.
 */
const taskCodes: readonly ("present" | "pendingDeletion" | ReplicaLane)[] = [
  "present",
  "pendingDeletion",
  "repair",
  "change",
  "rebalance",
];
const holderCodes: readonly ("present" | "yielding" | ReplicaLane)[] = [
  "present",
  "yielding",
  "repair",
  "change",
  "rebalance",
];

const endReasons: readonly VersionEnd["how"][] = ["replaced", "removed"];

const clientExtras = new OptionalFields<ClientSettings>({
  isDisabled: { number: 1, level: featureLevels.clientSettings, write: (value) => value, read: flagOf },
  quotaBytes: { number: 2, level: featureLevels.clientSettings, write: (value) => value, read: integerOf },
  sealedSecret: { number: 3, level: featureLevels.sealedSecrets, write: (value) => value, read: sealedSecretOf },
  usedAt: { number: 4, level: featureLevels.accessKeys, write: (value) => value, read: integerOf },
  hasRules: { number: 5, level: featureLevels.folderRules, write: (value) => value, read: flagOf },
  noncurrent: {
    number: 6,
    level: featureLevels.versions,
    ...rowOf<NoncurrentTotals>({ files: integer, bytes: integer }),
  },
  evictedUpTo: { number: 7, level: featureLevels.versions, write: (value) => value, read: integerOf },
  versionBytes: { number: 8, level: featureLevels.folderAndVersionRows, ...integer },
  folders: {
    number: 9,
    level: featureLevels.folderAndVersionRows,
    ...rowOf<FolderTotals>({ count: integer, changedBy: verbatim(logIndexOf) }),
  },
  sessionEpoch: { number: 10, level: featureLevels.users, ...integer },
  linkEpoch: { number: 11, level: featureLevels.temporaryKeys, ...integer },
});
export const historyPlaceField = rowOf<HistoryPlace>({ name: verbatim(fileNameOf), position: verbatim(versionOf) });
export const importedIdField: Field<ImportedId> = {
  write: (id) => (id === "null" ? true : uuidField(id)),
  read: (value) => (value === true ? "null" : idOf<BlobId>(value)),
};
export const fileExtras = new OptionalFields<
  Pick<
    FileRecord,
    | "modifiedAt"
    | "attributes"
    | "hasDefaultCount"
    | "origin"
    | "ended"
    | "earlier"
    | "renewedAt"
    | "s3Version"
    | "namedAt"
    | "aclEpoch"
    | "cappedFrom"
    | "remote"
    | "endedBy"
    | "movedFrom"
    | "importedId"
    | "staleUpTo"
    | "isBackdated"
    | "author"
    | "deletedBy"
  > &
    Pick<FileBlob, "seal" | "plainId">
>({
  modifiedAt: { number: 1, level: featureLevels.separateModifiedTime, write: (value) => value, read: integerOf },
  attributes: { number: 2, level: featureLevels.s3Objects, write: attributeFields, read: attributesOf },
  hasDefaultCount: { number: 3, level: featureLevels.defaultCountFlag, write: (value) => value, read: flagOf },
  origin: {
    number: 4,
    level: featureLevels.versionOrigin,
    ...rowOf<Origin>({ version: verbatim(versionOf), at: integer }),
  },
  renewedAt: { number: 7, level: featureLevels.renewalTime, write: (value) => value, read: integerOf },
  earlier: {
    number: 6,
    level: featureLevels.versions,
    ...repeated(rowOf<CurrentPeriod>({ from: integer, to: integer, how: choice(endReasons) })),
  },
  ended: { number: 5, level: featureLevels.versions, ...rowOf<VersionEnd>({ how: choice(endReasons), at: integer }) },
  s3Version: { number: 8, level: featureLevels.versions, ...choice(["own", "null", "displaced"]) },
  namedAt: { number: 9, level: featureLevels.folderAndVersionRows, ...integer },
  aclEpoch: { number: 10, level: featureLevels.folderAndVersionRows, ...integer },
  cappedFrom: { number: 11, level: featureLevels.cappedCounts, ...verbatim(replicaCountOf) },
  remote: { number: 12, level: featureLevels.remotes, ...remoteReplicaField },
  endedBy: { number: 13, level: featureLevels.guardedPeriods, ...verbatim(logIndexOf) },
  movedFrom: { number: 14, level: featureLevels.moveOrigins, ...historyPlaceField },
  importedId: { number: 15, level: featureLevels.imports, ...importedIdField },
  seal: { number: 16, level: featureLevels.encryption, ...sealField },
  plainId: { number: 17, level: featureLevels.encryption, write: uuidField, read: idOf },
  staleUpTo: { number: 18, level: featureLevels.presentTimes, ...integer },
  isBackdated: { number: 19, level: featureLevels.faithfulReverts, ...verbatim(flagOf) },
  author: { number: 20, ...authorField },
  deletedBy: { number: 21, ...authorField },
});

export function encodeClient(client: ClientRecord): Uint8Array {
  const { files, bytes, replicaBytes } = client;
  invariant(
    files >= 0 && bytes >= 0 && replicaBytes >= 0,
    () => `a client's counters must not be negative: ${files}, ${bytes}, ${replicaBytes}`,
  );
  const { secretHash, label, createdAt } = client;
  const fields: unknown[] = [sha256Field(secretHash), label, files, bytes, replicaBytes, createdAt];
  return encodeFields(clientExtras.appendTo(fields, client));
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeClient(clientId: ClientId, value: Uint8Array): ClientRecord {
  return decodeFields(value, "catalog-damaged", `the client ${clientId}`, (fields) => {
    const [secretHash, label, files, bytes, replicaBytes, createdAt, extras] = fieldsWithExtrasOf(fields, 6);
    return clientExtras.readTrailing(extras, {
      clientId,
      secretHash: sha256Of(secretHash),
      label: optionalOf(label, (text) => textOf(text, maxLabelLength)),
      files: integerOf(files),
      bytes: integerOf(bytes),
      replicaBytes: integerOf(replicaBytes),
      createdAt: integerOf(createdAt),
    });
  });
}

export function encodeClientTombstone(removedAt: WallMs): Uint8Array {
  return encodeFields([removedAt]);
}

export function encodeFile(record: FileRecord): Uint8Array {
  return encodeFields(fileFields(record));
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeFile(clientId: ClientId, name: FileName, value: Uint8Array): FileRecord {
  return decodeFields(value, "catalog-damaged", "a file's record", (fields) => fileOf(clientId, name, fields));
}

/**
 * A file's fields without its owner and name. Holders are a flat list of triples: node, state code, and `writeSequence` or
 * `damaged`.
 */
export function fileFields(record: FileRecord): Fields {
  const { blob, holders } = record;
  invariant(
    areDistinct(holders, ({ node }) => node),
    () => "a file has two replicas on the same node",
  );
  const fields: unknown[] = [
    uuidField(blob.blobId),
    blob.sizeBytes,
    sha256Field(blob.sha256),
    record.contentType,
    record.replicas,
    record.version,
    record.createdAt,
    record.updatedAt,
    holderFields(holders),
  ];
  const { seal, plainId } = blob;
  return fileExtras.appendTo(fields, seal === undefined ? record : { ...record, seal, plainId });
}

export function fileOf(clientId: ClientId, name: FileName, value: unknown): FileRecord {
  const fields = fieldsWithExtrasOf(value, 9);
  const [blobId, sizeBytes, sha256, contentType, replicas, recordVersion, createdAt, updatedAt, holders, extras] =
    fields;
  const record = fileExtras.readTrailing(extras, {
    clientId,
    name,
    blob: { blobId: idOf<BlobId>(blobId), sizeBytes: integerOf(sizeBytes), sha256: sha256Of(sha256) },
    contentType: textOf(contentType, maxContentTypeLength),
    replicas: replicaCountOf(replicas),
    version: versionOf(recordVersion),
    createdAt: integerOf(createdAt),
    updatedAt: integerOf(updatedAt),
    holders: holdersOf(holders),
  });
  if (record.seal === undefined) return record;
  const { seal, plainId, ...others } = record;
  return { ...others, blob: { ...record.blob, seal, ...(plainId && { plainId }) } };
}

/** Decodes a field that holds a file name. Throws `malformed` if the name is invalid. */
export function fileNameOf(value: unknown): FileName {
  const text = textOf(value, maxStoredNameLength);
  try {
    return parseStoredName(text);
  } catch {
    throw malformed("a file name", value);
  }
}

export function encodeNullVersionRow(version: Version): Uint8Array {
  return encodeFields([version]);
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeNullVersionRow(value: Uint8Array): Version {
  const subject = "the row of a `null` version";
  return decodeFields(value, "catalog-damaged", subject, (fields) => version(integerOf(fieldsOf(fields, 1)[0])));
}

export function encodeSuccessor(blobId: BlobId): Uint8Array {
  return encodeFields([uuidField(blobId)]);
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeSuccessor(value: Uint8Array): BlobId {
  return decodeFields(value, "catalog-damaged", "a plain blob's successor", (fields) => idOf(fieldsOf(fields, 1)[0]));
}

export function encodeLevel(level: number): Uint8Array {
  return encodeFields([level]);
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeLevel(value: Uint8Array): number {
  return decodeFields(value, "catalog-damaged", "the level", (fields) => integerOf(fieldsOf(fields, 1)[0]));
}

export function encodeLastReport({ membershipEpoch, position }: LastReport): Uint8Array {
  return encodeFields([membershipEpoch, position]);
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeLastReport(node: NodeId, value: Uint8Array): LastReport {
  return decodeFields(value, "catalog-damaged", `the last report of ${node}`, (fields) => {
    const [membershipEpoch, position] = fieldsOf(fields, 2);
    return { node, membershipEpoch: logIndexOf(membershipEpoch), position: integerOf(position) };
  });
}

/** Encodes a blob's row, which repeats part of the file's row so that the file can be found by its blob id. */
export function encodeBlob({ blob, clientId, name, holders }: FileRecord): Uint8Array {
  return encodeFields([blob.sizeBytes, sha256Field(blob.sha256), uuidField(clientId), name, presentNodes(holders)]);
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeBlob(blobId: BlobId, value: Uint8Array): BlobRow {
  return decodeFields(value, "catalog-damaged", `the blob ${blobId}`, (fields) => {
    const [sizeBytes, sha256, clientId, name, present] = fieldsOf(fields, 5);
    return {
      blob: { blobId, sizeBytes: integerOf(sizeBytes), sha256: sha256Of(sha256) },
      clientId: idOf(clientId),
      name: fileNameOf(name),
      present: distinctOf(present, nodeIdOf, (node) => node),
    };
  });
}

/**
 * Whether a blob's row lists `node` as a present holder. Decodes only what it needs.
 * @throws {DepositoError} `catalog-damaged`
 */
export function isPresentOn(value: Uint8Array, node: NodeId): boolean {
  return decodeFields(value, "catalog-damaged", "a blob", (fields) => listOf(fieldsOf(fields, 5)[4]).includes(node));
}

export function encodeTask(row: TaskRow): Uint8Array {
  const { blob, clientId, name } = row;
  return encodeFields([
    blob.sizeBytes,
    sha256Field(blob.sha256),
    uuidField(clientId),
    name,
    taskCodes.indexOf(row.state === "missing" ? row.lane : row.state),
    ...(row.state === "pendingDeletion" && row.unsaved !== undefined ? [row.unsaved.from, row.unsaved.before] : []),
  ]);
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeTask(node: NodeId, blobId: BlobId, value: Uint8Array): TaskRow {
  return decodeFields(value, "catalog-damaged", `the task of ${node} for the blob ${blobId}`, (fields) => {
    const [sizeBytes, sha256, clientId, name, state, from, before] = fieldsOf(fields, fields.length > 5 ? 7 : 5);
    const blob: BlobInfo = { blobId, sizeBytes: integerOf(sizeBytes), sha256: sha256Of(sha256) };
    return {
      node,
      blob,
      clientId: idOf(clientId),
      name: fileNameOf(name),
      ...taskStateOf(choiceOf(state, taskCodes)),
      ...(from !== undefined && { unsaved: { from: logIndexOf(from), before: logIndexOf(before) } }),
    };
  });
}

/**
 * Whether a format 1 row describes a present replica. The state code is the row's last byte, so no decoding is needed.
 */
export function isPresentReplicaRow(value: Uint8Array): boolean {
  return value.at(-1) === taskCodes.indexOf("present");
}

function taskStateOf(code: "present" | "pendingDeletion" | ReplicaLane): TaskState {
  if (code === "present") throw malformed("a task", code);
  return code === "pendingDeletion" ? { state: code } : { state: "missing", lane: code };
}

/** Whether a holder's state code in a file row means that the replica is present. */
export function isPresentCode(code: number): boolean {
  return code <= holderCodes.indexOf("yielding");
}

function holderFields(holders: readonly Holder[]): Fields {
  const fields: unknown[] = [];
  for (const holder of holders) {
    const { node } = holder;
    if (holder.state === "missing") fields.push(node, holderCodes.indexOf(holder.lane), holder.damaged);
    else fields.push(node, holderCodes.indexOf(holder.yielding ? "yielding" : "present"), holder.writeSequence);
  }
  return fields;
}

export function holdersOf(value: unknown): readonly Holder[] {
  const flat = listOf(value);
  const holders: Holder[] = [];
  for (let index = 0; index < flat.length; index += 3) {
    const node = nodeIdOf(flat[index]);
    if (holders.some((holder) => holder.node === node)) throw malformed("distinct holders", value);
    const code = choiceOf(flat[index + 1], holderCodes);
    const detail = flat[index + 2];
    if (code === "present" || code === "yielding")
      holders.push({ node, state: "present", writeSequence: writeSequenceOf(detail), yielding: code === "yielding" });
    else holders.push({ node, state: "missing", lane: code, damaged: booleanOf(detail) });
  }
  return holders;
}

/** Decodes a secret sealed by `encryption/sealed-secrets.ts`. Only nodes with the cluster's secret can open it. */
export function sealedSecretOf(value: unknown): Uint8Array {
  if (!Buffer.isBuffer(value) || value.length > maxSealedSecretBytes) throw malformed("a sealed secret", value);
  return value;
}

export function versionOf(value: unknown): Version {
  return version(integerOf(value));
}
