/**
 * Defines the binary layout of every command in the Raft log: its type number, the order of its fields, and the cluster
 * level that each field requires. The types are in `command-types.ts`; `proposal-codec.ts` uses these layouts to encode
 * and decode proposals.
 */

import type { BlobId, ClientId, Sha256 } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import {
  choiceOf,
  distinctOf,
  type Fields,
  fieldsOf,
  flagOf,
  idOf,
  listOf,
  malformed,
  replicaCountOf,
  sha256Field,
  sha256Of,
  textOf,
  uuidField,
  writeSequenceOf,
} from "../codec/fields.ts";
import {
  bool,
  choice,
  columnsOf,
  distinctNodes,
  type Field,
  integer,
  type Layout,
  logIndex,
  node,
  optional,
  readRow,
  repeated,
  rowOf,
  verbatim,
  writeRow,
  writeSequence,
} from "../codec/layouts.ts";
import { type Definitions, fieldsWithExtrasOf, OptionalFields, orNull } from "../codec/optional-fields.ts";
import { eventRequestField } from "../events/outbox.ts";
import { webhookCommandLayouts } from "../events/webhooks.ts";
import { bucketChangeField, bucketSettingsField } from "../folders/folder.ts";
import { keptPeriodsField } from "../folders/kept-periods.ts";
import { attributeFields, attributesOf, fileAttributes } from "../model/attributes.ts";
import { firstLevel } from "../model/level.ts";
import { maxBatchCommands, maxContentTypeLength, maxLabelLength, maxTagLength } from "../model/limits.ts";
import { type FileName, levelOfName, maxNameBytes } from "../model/names.ts";
import { permissions } from "../model/rights.ts";
import { sealField } from "../model/seal.ts";
import { provenByField } from "../model/secret-fingerprint.ts";
import type { FileAttributes, Imported } from "../model/types.ts";
import { chosenKeyFields, userKeyFields } from "../tables/access-keys.ts";
import { fileRefField } from "../tables/bucket-totals.ts";
import { clusterKeysFields } from "../tables/cluster-keys.ts";
import { encryptionRunFields } from "../tables/encryption-run.ts";
import { invitationUseFields } from "../tables/invitations.ts";
import { levelOfMember, memberInfoFields, memberInfoOf } from "../tables/member-codec.ts";
import { policyDocumentField } from "../tables/policies.ts";
import { publicationChangeFields, publicNameOf } from "../tables/publications.ts";
import { fileNameOf, importedIdField, sealedSecretOf, versionOf } from "../tables/row-codec.ts";
import { ruleChangeFields, rulesField } from "../tables/rules.ts";
import { storeSettingFields } from "../tables/store-settings.ts";
import { entryRefField } from "../versions/history-entries.ts";
import type { Command, Copy, FileCommand, Match, Preconditions, ReplicaReport } from "./command-types.ts";
import { setRootKeyLayout } from "./key-commands.ts";
import { remoteCommandLayouts, remoteEvidenceLayouts } from "./remote-commands.ts";
import { personCommandLayouts, userCommandLayouts } from "./user-commands.ts";

type Extras<C> = { readonly [Name in keyof C as object extends Pick<C, Name> ? Name : never]: C[Name] };

/** The layout of one command type: its required fields in order, followed by its optional fields (`extras`). */
type CommandLayout<C> = {
  /** The lowest cluster level that supports this command type. */
  readonly level: number;
  readonly fields: Layout<Omit<C, "type" | keyof Extras<C>>>;
} & (keyof Extras<C> extends never ? { readonly extras?: object } : { readonly extras: Definitions<Extras<C>> });

const text = (maxLength: number): Field<string> => verbatim((value) => textOf(value, maxLength));
const replicaCount = verbatim(replicaCountOf);
const at: Field<number> = { write: checkedAt, read: integer.read };
const membershipEpoch = logIndex;
const ranking = distinctNodes;
const clientId: Field<ClientId> = { write: uuidField, read: idOf };
const blobId: Field<BlobId> = { write: uuidField, read: idOf };
const sha256: Field<Sha256> = { write: sha256Field, read: sha256Of };
const sealedSecret = verbatim(sealedSecretOf);
const label = text(maxLabelLength);
const contentType = optional(text(maxContentTypeLength));
const name: Field<FileName> = { ...verbatim(fileNameOf), levelOf: levelOfName };
/** Written by hand instead of with `rowOf`, whose property stores by name are slow. Each deposit has several copies. */
const copy: Field<Copy> = {
  write: (value) => [value.node, value.membershipEpoch, value.writeSequence],
  read(value) {
    const fields = fieldsOf(value, 3);
    return {
      node: node.read(fields[0]),
      membershipEpoch: membershipEpoch.read(fields[1]),
      writeSequence: writeSequence.read(fields[2]),
    };
  },
};
const copies: Field<readonly Copy[]> = {
  ...repeated(copy),
  read: (value) => distinctOf(value, copy.read, (of) => of.node),
};

/** `any` is encoded as `true`, and tags as a list. */
const match: Field<Match> = {
  write: (value) => (value.type === "any" ? true : value.tags),
  read: (value) =>
    value === true ? { type: "any" } : { type: "tags", tags: listOf(value).map((tag) => textOf(tag, maxTagLength)) },
};
const bothMatches = rowOf<Preconditions>({ ifMatch: optional(match), ifNoneMatch: optional(match) });
/** Most commands have no preconditions, which is encoded as a single nil. */
const preconditions: Field<Preconditions> = {
  write: (value) =>
    value.ifMatch === undefined && value.ifNoneMatch === undefined ? undefined : bothMatches.write(value),
  read: (value) => (value === null ? { ifMatch: undefined, ifNoneMatch: undefined } : bothMatches.read(value)),
};

const reportTypes: readonly ReplicaReport["type"][] = ["made", "lost", "dropped"];
const report: Field<ReplicaReport> = {
  write: (value) => {
    const number = value.type === "made" ? value.writeSequence : undefined;
    return [reportTypes.indexOf(value.type), uuidField(value.blobId), number];
  },
  read: (value) => {
    const [tag, blob, number] = fieldsOf(value, 3);
    const type = choiceOf(tag, reportTypes);
    const common = { blobId: blobId.read(blob) };
    if (type === "made") return { type, ...common, writeSequence: writeSequenceOf(number) };
    fieldsOf(number === null ? [] : [number], 0);
    return { type, ...common };
  },
};

const flag = { write: (value: true) => value, read: flagOf } as const;
const attributes = {
  level: (value: FileAttributes) => Math.max(2, fileAttributes.levelOf(value)),
  write: attributeFields,
  read: attributesOf,
} as const;
const completed = rowOf({ name, partsBytes: integer });
const imported = rowOf<Imported>({ id: importedIdField, at });
const request = { level: 6, ...eventRequestField };
const file = { clientId, name };
const blobOfFile = { ...file, blobId };
const bucket = { clientId, folder: text(maxNameBytes) };
const requestExtras = {
  storesResponse: { number: 1, level: 4, ...flag },
  provenBy: { number: 2, ...provenByField },
} as const;
const operatorExtras = { storesResponse: { number: 1, level: 3, ...flag } } as const;

/**
 * The commands of a batch. A file may change only once per batch, because every change gets the entry's index as its
 * version, and a version must identify one state of a file.
 */
const fileCommands: Field<readonly FileCommand[]> = {
  write: (commands) => commands.map((command) => [fileCommandTypes.indexOf(command.type), ...commandFields(command)]),
  read(value) {
    const commands = listOf(value).map((item) => {
      const [type, ...fields] = listOf(item);
      return commandOf(choiceOf(type, fileCommandTypes), fields) as FileCommand;
    });
    const names = commands.flatMap(namesChangedBy);
    if (commands.length === 0 || commands.length > maxBatchCommands || new Set(names).size !== names.length)
      throw malformed(`1 to ${maxBatchCommands} commands, each for different files`, value);
    return commands;
  },
  levelOf: (commands) => Math.max(...commands.map(levelOfCommand)),
};
/** The command types allowed in a batch. A type's index is its number in the batch encoding. */
export const fileCommandTypes = [
  "deposit",
  "edit",
  "remove",
  "restore",
  "remove-entry",
] as const satisfies readonly FileCommand["type"][];

export function isFileCommand(command: Command): command is FileCommand {
  return (fileCommandTypes as readonly string[]).includes(command.type);
}

/** The names whose history the command may extend, or whose file it may edit. */
export function namesChangedBy(command: FileCommand): readonly FileName[] {
  if (command.type === "remove-entry") return [];
  const { newName } = command.type === "edit" ? command : {};
  return newName === undefined || newName === command.name ? [command.name] : [command.name, newName];
}

/**
 * A command's position in this table is its type number in the encoding. Never reorder; append new commands at the end.
 */
const layouts: { readonly [T in Command["type"]]: CommandLayout<Extract<Command, { readonly type: T }>> } = {
  "register-client": {
    level: 1,
    fields: { clientId, secretHash: sha256, label: optional(label), at },
    extras: { sealedSecret: { number: 1, level: 2, ...sealedSecret } },
  },
  "rotate-secret": {
    level: 1,
    fields: { clientId, secretHash: sha256, at },
    extras: { sealedSecret: { number: 1, level: 2, ...sealedSecret }, provenBy: { number: 2, ...provenByField } },
  },
  deposit: {
    level: 1,
    fields: {
      ...file,
      blobId: optional(blobId),
      sizeBytes: integer,
      sha256,
      contentType,
      replicas: optional(replicaCount),
      defaultReplicas: replicaCount,
      copies,
      ranking,
      preconditions,
      at,
    },
    extras: {
      renews: { number: 1, level: 1, ...blobId },
      attributes: { number: 2, ...attributes },
      isNewVersion: { number: 3, level: 2, ...flag },
      storesResponse: { number: 4, level: 1, ...flag },
      provenBy: { number: 5, ...provenByField },
      completes: { number: 6, level: 2, ...completed },
      keepsNoncurrent: { number: 7, level: 3, ...flag },
      expiryAt: { number: 8, level: 4, ...at },
      isRevert: { number: 9, level: 4, ...flag },
      aclAsOf: { number: 10, level: 5, ...logIndex },
      aclOf: { number: 11, level: 5, ...blobId },
      imported: { number: 12, level: 5, ...imported },
      isAddOnly: { number: 13, level: 6, ...flag },
      seal: { number: 14, level: 6, ...sealField },
      isLimited: { number: 15, level: 6, ...flag },
      via: { number: 16, level: 6, ...choice(["copy", "form"]) },
      request: { number: 17, ...request },
    },
  },
  edit: {
    level: 1,
    fields: { ...file, replicas: optional(replicaCount), contentType, ranking, preconditions, at },
    extras: {
      attributes: { number: 1, ...attributes },
      storesResponse: { number: 2, level: 1, ...flag },
      provenBy: { number: 3, ...provenByField },
      isNewVersion: { number: 4, level: 2, ...flag },
      newName: { number: 5, level: 3, ...verbatim(fileNameOf) },
      isByRule: { number: 7, level: 3, ...flag },
      noOverwrite: { number: 6, level: 3, ...flag },
      replaces: { number: 8, level: 3, ...blobId },
      countsAs: { number: 9, level: 3, ...choice(["replaced"]) },
      bypassesGovernance: { number: 10, level: 3, ...flag },
      seen: { number: 11, level: 3, ...logIndex },
      expiryAt: { number: 12, level: 4, ...at },
      defaultReplicas: { number: 13, level: 4, ...replicaCount },
      copy: { number: 14, level: 4, ...rowOf({ blobId, sizeBytes: integer, sha256, copies }) },
      keepsNoncurrent: { number: 15, level: 6, ...flag },
      isLimited: { number: 16, level: 6, ...flag },
      request: { number: 17, ...request },
    },
  },
  remove: {
    level: 1,
    fields: { ...file, preconditions, at },
    extras: {
      storesResponse: { number: 1, level: 1, ...flag },
      provenBy: { number: 2, ...provenByField },
      isPermanent: { number: 3, level: 3, ...flag },
      agesFrom: { number: 4, level: 3, ...integer },
      blobId: { number: 5, level: 3, ...blobId },
      bypassesGovernance: { number: 6, level: 3, ...flag },
      allowsMissing: { number: 7, level: 3, ...flag },
      keepsNoncurrent: { number: 8, level: 3, ...flag },
      expiryAt: { number: 9, level: 4, ...at },
      isRevert: { number: 10, level: 4, ...flag },
      isEviction: { number: 11, level: 4, ...flag },
      isExpiry: { number: 12, level: 5, ...flag },
      imported: { number: 13, level: 5, ...imported },
      newer: { number: 14, level: 6, ...repeated(entryRefField) },
      request: { number: 15, ...request },
    },
  },
  "report-replicas": { level: 1, fields: { node, membershipEpoch, position: integer, reports: repeated(report) } },
  "collection-fence": { level: 1, fields: { node, membershipEpoch, upTo: writeSequence } },
  "add-member": {
    level: 1,
    fields: { member: { write: memberInfoFields, read: memberInfoOf, levelOf: levelOfMember } },
    extras: operatorExtras,
  },
  "remove-member": {
    level: 1,
    fields: { node, acceptLoss: bool },
    extras: { ...operatorExtras, others: { number: 2, level: 5, ...distinctNodes } },
  },
  "reassign-replicas": { level: 1, fields: { files: repeated(rowOf({ ...blobOfFile, ranking })) } },
  "forget-replicas": { level: 1, fields: { node, membershipEpoch, blobIds: repeated(blobId) } },
  "forget-member": { level: 1, fields: { node, membershipEpoch } },
  "drain-member": { level: 1, fields: { node, membershipEpoch, cancel: bool }, extras: operatorExtras },
  "note-away": { level: 1, fields: { node, membershipEpoch, away: bool } },
  "move-replicas": { level: 1, fields: { files: repeated(rowOf({ ...blobOfFile, from: node, to: node })) } },
  "raise-level": { level: 1, fields: { level: integer } },
  "seal-secret": { level: 2, fields: { clientId, secretHash: sha256, sealedSecret } },
  "edit-client": {
    level: 2,
    fields: { clientId },
    extras: {
      label: { number: 1, level: 2, ...label },
      quotaBytes: { number: 2, level: 2, ...integer },
      isDisabled: { number: 3, level: 2, ...bool },
    },
  },
  "add-key": {
    level: 3,
    fields: {
      keyId: clientId,
      clientId,
      secretHash: sha256,
      label: optional(label),
      can: choice(permissions),
      folder: text(maxNameBytes),
      endsAt: optional(integer),
      at,
    },
    extras: {
      sealedSecret: { number: 1, level: 3, ...sealedSecret },
      provenBy: { number: 2, ...provenByField },
      ...chosenKeyFields,
      ...userKeyFields,
      storesResponse: { number: 14, level: 5, ...flag },
    },
  },
  "remove-key": {
    level: 3,
    fields: { clientId, keyId: clientId },
    extras: { provenBy: { number: 1, ...provenByField }, storesResponse: { number: 2, level: 3, ...flag } },
  },
  "remove-client": { level: 3, fields: { clientId, at } },
  "note-uses": { level: 3, fields: { uses: repeated(rowOf({ keyId: clientId, at: integer })) } },
  "set-rules": {
    level: 3,
    fields: { clientId, folder: text(maxNameBytes) },
    extras: {
      ...ruleChangeFields,
      provenBy: { number: 9, ...provenByField },
      storesResponse: { number: 11, level: 3, ...flag },
      at: { number: 13, level: 4, ...at },
      acceptsEarlierExpiry: { number: 16, level: 5, ...flag },
    },
  },
  "set-publication": {
    level: 3,
    fields: { clientId, folder: text(maxNameBytes) },
    extras: {
      ...publicationChangeFields,
      provenBy: { number: 9, ...provenByField },
      storesResponse: { number: 11, level: 3, ...flag },
      hasNoAcls: { number: 12, level: 5, ...flag },
      ...orNull<{ readonly bucketPolicy?: string | undefined }>({
        bucketPolicy: { number: 14, level: 6, ...policyDocumentField },
      }),
    },
  },
  batch: { level: 3, fields: { commands: fileCommands }, extras: { storesResponse: { number: 1, level: 3, ...flag } } },
  "replace-rules": {
    level: 3,
    fields: { clientId, seen: sha256, rules: rulesField },
    extras: { provenBy: { number: 1, ...provenByField }, storesResponse: { number: 2, level: 3, ...flag } },
  },
  restore: {
    level: 4,
    fields: { ...blobOfFile, ranking, defaultReplicas: replicaCount, at },
    extras: {
      ...requestExtras,
      expiryAt: { number: 3, level: 4, ...at },
      within: { number: 4, level: 4, ...text(maxNameBytes) },
      seen: { number: 5, level: 4, ...logIndex },
      request: { number: 6, ...request },
    },
  },
  "remove-entry": {
    level: 4,
    fields: { ...file, entry: entryRefField, at },
    extras: {
      ...requestExtras,
      expiryAt: { number: 3, level: 4, ...at },
      next: { number: 4, level: 4, ...entryRefField },
      wasLatest: { number: 5, level: 4, ...flag },
      bypassesGovernance: { number: 6, level: 4, ...flag },
      request: { number: 7, ...request },
    },
  },
  "create-bucket": {
    level: 4,
    fields: { ...bucket, at },
    extras: {
      ...requestExtras,
      settings: { number: 3, ...bucketSettingsField },
      hasLocks: { number: 4, level: 4, ...flag },
      listedAs: { number: 5, level: 4, ...verbatim(publicNameOf) },
    },
  },
  "set-bucket": { level: 4, fields: { ...bucket, change: bucketChangeField, at }, extras: requestExtras },
  "set-bucket-rules": {
    level: 4,
    fields: { ...bucket, at, seen: sha256, rules: rulesField },
    extras: {
      ...requestExtras,
      isLifecycle: { number: 3, level: 5, ...flag },
      acceptsEarlierExpiry: { number: 4, level: 5, ...flag },
    },
  },
  "delete-bucket": {
    level: 4,
    fields: { ...bucket, at },
    extras: { ...requestExtras, emptyAt: { number: 3, level: 4, ...logIndex } },
  },
  migrate: {
    level: 4,
    fields: { clientId, buckets: repeated(text(maxNameBytes)), versions: repeated(rowOf({ name, isNewest: bool })) },
  },
  "finish-migration": { level: 4, fields: {} },
  "set-root-key": setRootKeyLayout,
  "raise-counts": {
    level: 4,
    fields: { files: repeated(rowOf({ blobId, ranking })), at },
    extras: { assumedDefault: { number: 1, level: 4, ...replicaCount } },
  },
  "use-invitation": { level: 4, fields: { ...invitationUseFields, at } },
  "set-member": {
    level: 4,
    fields: { node, membershipEpoch },
    extras: {
      ...operatorExtras,
      role: { number: 2, level: 4, ...choice(["voter", "storage", "auto"]) },
      zone: { number: 3, level: 4, ...text(255) },
      machine: { number: 4, level: 4, ...text(255) },
    },
  },
  ...remoteCommandLayouts,
  "forget-periods": { level: 5, fields: { clientId, periods: keptPeriodsField } },
  ...remoteEvidenceLayouts,
  ...userCommandLayouts,
  "count-files": { level: 6, fields: { since: logIndex, files: repeated(fileRefField), isLast: bool } },
  "set-store": {
    level: 6,
    fields: {},
    extras: {
      ...storeSettingFields,
      storesResponse: { number: 2, level: 6, ...flag },
      isByConfig: { number: 3, level: 6, ...flag },
    },
  },
  "set-cluster-keys": { level: 6, fields: clusterKeysFields },
  "request-encryption": { level: 6, fields: { isRunning: bool } },
  "note-encryption": { level: 6, fields: encryptionRunFields },
  "encrypt-blob": {
    level: 6,
    fields: {
      plainId: blobId,
      blobId,
      sizeBytes: integer,
      sha256,
      seal: sealField,
      copies,
      ranking,
      version: verbatim(versionOf),
    },
    extras: { digests: { number: 1, ...attributes } },
  },
  ...personCommandLayouts,
  ...webhookCommandLayouts,
};
export const commandTypes = Object.keys(layouts) as Command["type"][];

const codecs = new Map(commandTypes.map((type) => [type, codecOf(type, layouts[type] as CommandLayout<object>)]));

/** The fields of a command, ready to encode, without its type number. */
export function commandFields(command: Command): Fields {
  return codecs.get(command.type)?.write(command) ?? [];
}

/** Reads what `commandFields` wrote; throws `Malformed` on anything else. */
export function commandOf(type: Command["type"], fields: Fields): Command {
  return codecs.get(type)?.read(fields) as Command;
}

/**
 * The lowest cluster level at which the command may be proposed. Below that level, nodes of an older build could not
 * decode it.
 */
export function levelOfCommand(command: Command): number {
  return codecs.get(command.type)?.levelOf(command) ?? firstLevel;
}

function codecOf(type: string, { fields, extras = {}, level }: CommandLayout<object>) {
  const row = columnsOf(fields);
  const optionalFields = new OptionalFields<object>(extras);
  const levels = row.flatMap(({ key, levelOf }) => (levelOf === undefined ? [] : [{ key, levelOf }]));
  return {
    write: (command: object): Fields => optionalFields.appendTo(writeRow(row, command), command),
    read(list: Fields): object {
      const values = fieldsWithExtrasOf(list, row.length);
      return optionalFields.readTrailing(values[row.length], readRow(row, values, { type }));
    },
    levelOf: (command: object): number =>
      Math.max(level, optionalFields.levelOf(command), ...levels.map(({ key, levelOf }) => levelOf(command[key]))),
  };
}

/** Timestamps come from a clock, never from a request, so an invalid one is a bug. */
function checkedAt(at: number): number {
  invariant(Number.isSafeInteger(at) && at >= 0, () => `expected milliseconds since 1970, found ${at}`);
  return at;
}
