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
import { featureLevels, firstLevel } from "../model/level.ts";
import { maxBatchCommands, maxContentTypeLength, maxLabelLength, maxTagLength } from "../model/limits.ts";
import { type FileName, levelOfName, maxNameBytes } from "../model/names.ts";
import { permissions } from "../model/rights.ts";
import { sealField } from "../model/seal.ts";
import { provenByField } from "../model/secret-fingerprint.ts";
import type { FileAttributes, FileDates, Imported } from "../model/types.ts";
import { savedCopyField } from "../remotes/remote-codec.ts";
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
import { lockCommandLayouts, lockTokensField } from "../webdav/lock-commands.ts";
import type { Command, Copy, FileCommand, Match, Preconditions, ReplicaReport } from "./command-types.ts";
import { setRootKeyLayout } from "./key-commands.ts";
import { mirrorCommandLayouts } from "./mirror-commands.ts";
import { moveCommandLayouts } from "./move-commands.ts";
import { remoteCommandLayouts, remoteEvidenceLayouts } from "./remote-commands.ts";
import { editKeyLayout, indexAccessLayout, personCommandLayouts, userCommandLayouts } from "./user-commands.ts";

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
  level: (value: FileAttributes) => Math.max(featureLevels.s3Objects, fileAttributes.levelOf(value)),
  write: attributeFields,
  read: attributesOf,
} as const;
const completed = rowOf({ name, partsBytes: integer });
const imported = rowOf<Imported>({ id: importedIdField, at });
const request = { level: featureLevels.events, ...eventRequestField };
const file = { clientId, name };
const blobOfFile = { ...file, blobId };
const bucket = { clientId, folder: text(maxNameBytes) };
const requestExtras = {
  storesResponse: { number: 1, level: featureLevels.folderAndVersionRows, ...flag },
  provenBy: { number: 2, ...provenByField },
} as const;
const operatorExtras = {
  storesResponse: { number: 1, level: featureLevels.idempotentMemberChanges, ...flag },
} as const;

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
    level: firstLevel,
    fields: { clientId, secretHash: sha256, label: optional(label), at },
    extras: { sealedSecret: { number: 1, level: featureLevels.sealedSecrets, ...sealedSecret } },
  },
  "rotate-secret": {
    level: firstLevel,
    fields: { clientId, secretHash: sha256, at },
    extras: {
      sealedSecret: { number: 1, level: featureLevels.sealedSecrets, ...sealedSecret },
      provenBy: { number: 2, ...provenByField },
    },
  },
  deposit: {
    level: firstLevel,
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
      renews: { number: 1, level: firstLevel, ...blobId },
      attributes: { number: 2, ...attributes },
      isNewVersion: { number: 3, level: featureLevels.s3Objects, ...flag },
      storesResponse: { number: 4, level: firstLevel, ...flag },
      provenBy: { number: 5, ...provenByField },
      completes: { number: 6, level: featureLevels.s3Objects, ...completed },
      keepsNoncurrent: { number: 7, level: featureLevels.versions, ...flag },
      expiryAt: { number: 8, level: featureLevels.expiryTime, ...at },
      isRevert: { number: 9, level: featureLevels.folderAndVersionRows, ...flag },
      aclAsOf: { number: 10, level: featureLevels.datedAcls, ...logIndex },
      aclOf: { number: 11, level: featureLevels.datedAcls, ...blobId },
      imported: { number: 12, level: featureLevels.imports, ...imported },
      isAddOnly: { number: 13, level: featureLevels.addOnlyDeposits, ...flag },
      seal: { number: 14, level: featureLevels.encryption, ...sealField },
      isLimited: { number: 15, level: featureLevels.bucketOptions, ...flag },
      via: { number: 16, level: featureLevels.events, ...choice(["copy", "form"]) },
      request: { number: 17, ...request },
      dates: {
        number: 18,
        level: featureLevels.faithfulReverts,
        ...rowOf<FileDates>({ createdAt: at, modifiedAt: at }),
      },
      savedCopy: { number: 19, level: featureLevels.faithfulReverts, ...savedCopyField },
      isAnonymous: { number: 20, level: featureLevels.authors, ...flag },
      lockTokens: { number: 21, ...lockTokensField },
    },
  },
  edit: {
    level: firstLevel,
    fields: { ...file, replicas: optional(replicaCount), contentType, ranking, preconditions, at },
    extras: {
      attributes: { number: 1, ...attributes },
      storesResponse: { number: 2, level: firstLevel, ...flag },
      provenBy: { number: 3, ...provenByField },
      isNewVersion: { number: 4, level: featureLevels.s3Objects, ...flag },
      newName: { number: 5, level: featureLevels.moves, ...verbatim(fileNameOf) },
      isByRule: { number: 7, level: featureLevels.folderRules, ...flag },
      noOverwrite: { number: 6, level: featureLevels.moves, ...flag },
      replaces: { number: 8, level: featureLevels.versions, ...blobId },
      countsAs: { number: 9, level: featureLevels.versions, ...choice(["replaced"]) },
      bypassesGovernance: { number: 10, level: featureLevels.locks, ...flag },
      seen: { number: 11, level: featureLevels.moves, ...logIndex },
      expiryAt: { number: 12, level: featureLevels.expiryTime, ...at },
      defaultReplicas: { number: 13, level: featureLevels.folderAndVersionRows, ...replicaCount },
      copy: {
        number: 14,
        level: featureLevels.folderAndVersionRows,
        ...rowOf({ blobId, sizeBytes: integer, sha256, copies }),
      },
      keepsNoncurrent: { number: 15, level: featureLevels.separatePeriods, ...flag },
      isLimited: { number: 16, level: featureLevels.bucketOptions, ...flag },
      request: { number: 17, ...request },
      overwritesUpTo: { number: 18, level: featureLevels.folderMoves, ...logIndex },
      resetsCount: { number: 19, level: featureLevels.countResets, ...flag },
      lockTokens: { number: 20, ...lockTokensField },
    },
  },
  remove: {
    level: firstLevel,
    fields: { ...file, preconditions, at },
    extras: {
      storesResponse: { number: 1, level: firstLevel, ...flag },
      provenBy: { number: 2, ...provenByField },
      isPermanent: { number: 3, level: featureLevels.versions, ...flag },
      agesFrom: { number: 4, level: featureLevels.folderRules, ...integer },
      blobId: { number: 5, level: featureLevels.versions, ...blobId },
      bypassesGovernance: { number: 6, level: featureLevels.locks, ...flag },
      allowsMissing: { number: 7, level: featureLevels.versions, ...flag },
      keepsNoncurrent: { number: 8, level: featureLevels.versions, ...flag },
      expiryAt: { number: 9, level: featureLevels.expiryTime, ...at },
      isRevert: { number: 10, level: featureLevels.folderAndVersionRows, ...flag },
      isEviction: { number: 11, level: featureLevels.folderAndVersionRows, ...flag },
      isExpiry: { number: 12, level: featureLevels.guardedPeriods, ...flag },
      imported: { number: 13, level: featureLevels.imports, ...imported },
      newer: { number: 14, level: featureLevels.filteredLifecycle, ...repeated(entryRefField) },
      request: { number: 15, ...request },
      isAnonymous: { number: 16, level: featureLevels.authors, ...flag },
      lockTokens: { number: 17, ...lockTokensField },
    },
  },
  "report-replicas": {
    level: firstLevel,
    fields: { node, membershipEpoch, position: integer, reports: repeated(report) },
  },
  "collection-fence": { level: firstLevel, fields: { node, membershipEpoch, upTo: writeSequence } },
  "add-member": {
    level: firstLevel,
    fields: { member: { write: memberInfoFields, read: memberInfoOf, levelOf: levelOfMember } },
    extras: operatorExtras,
  },
  "remove-member": {
    level: firstLevel,
    fields: { node, acceptLoss: bool },
    extras: { ...operatorExtras, others: { number: 2, level: featureLevels.machineRemoval, ...distinctNodes } },
  },
  "reassign-replicas": { level: firstLevel, fields: { files: repeated(rowOf({ ...blobOfFile, ranking })) } },
  "forget-replicas": { level: firstLevel, fields: { node, membershipEpoch, blobIds: repeated(blobId) } },
  "forget-member": { level: firstLevel, fields: { node, membershipEpoch } },
  "drain-member": { level: firstLevel, fields: { node, membershipEpoch, cancel: bool }, extras: operatorExtras },
  "note-away": { level: firstLevel, fields: { node, membershipEpoch, away: bool } },
  "move-replicas": { level: firstLevel, fields: { files: repeated(rowOf({ ...blobOfFile, from: node, to: node })) } },
  "raise-level": { level: firstLevel, fields: { level: integer } },
  "seal-secret": { level: featureLevels.sealedSecrets, fields: { clientId, secretHash: sha256, sealedSecret } },
  "edit-client": {
    level: featureLevels.clientSettings,
    fields: { clientId },
    extras: {
      label: { number: 1, level: featureLevels.clientSettings, ...label },
      quotaBytes: { number: 2, level: featureLevels.clientSettings, ...integer },
      isDisabled: { number: 3, level: featureLevels.clientSettings, ...bool },
    },
  },
  "add-key": {
    level: featureLevels.accessKeys,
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
      sealedSecret: { number: 1, level: featureLevels.accessKeys, ...sealedSecret },
      provenBy: { number: 2, ...provenByField },
      ...chosenKeyFields,
      ...userKeyFields,
      storesResponse: { number: 14, level: featureLevels.users, ...flag },
    },
  },
  "remove-key": {
    level: featureLevels.accessKeys,
    fields: { clientId, keyId: clientId },
    extras: {
      provenBy: { number: 1, ...provenByField },
      storesResponse: { number: 2, level: featureLevels.accessKeys, ...flag },
    },
  },
  "remove-client": { level: featureLevels.accessKeys, fields: { clientId, at } },
  "note-uses": { level: featureLevels.accessKeys, fields: { uses: repeated(rowOf({ keyId: clientId, at: integer })) } },
  "set-rules": {
    level: featureLevels.folderRules,
    fields: { clientId, folder: text(maxNameBytes) },
    extras: {
      ...ruleChangeFields,
      provenBy: { number: 9, ...provenByField },
      storesResponse: { number: 11, level: featureLevels.folderRules, ...flag },
      at: { number: 13, level: featureLevels.folderAndVersionRows, ...at },
      acceptsEarlierExpiry: { number: 16, level: featureLevels.guardedPeriods, ...flag },
      confirmsOptOut: { number: 20, level: featureLevels.optOuts, ...flag },
    },
  },
  "set-publication": {
    level: featureLevels.publications,
    fields: { clientId, folder: text(maxNameBytes) },
    extras: {
      ...publicationChangeFields,
      provenBy: { number: 9, ...provenByField },
      storesResponse: { number: 11, level: featureLevels.publications, ...flag },
      hasNoAcls: { number: 12, level: featureLevels.datedAcls, ...flag },
      ...orNull<{ readonly bucketPolicy?: string | undefined }>({
        bucketPolicy: { number: 14, level: featureLevels.exactPolicies, ...policyDocumentField },
      }),
    },
  },
  batch: {
    level: featureLevels.batchCommands,
    fields: { commands: fileCommands },
    extras: { storesResponse: { number: 1, level: featureLevels.batchCommands, ...flag } },
  },
  "replace-rules": {
    level: featureLevels.folderRules,
    fields: { clientId, seen: sha256, rules: rulesField },
    extras: {
      provenBy: { number: 1, ...provenByField },
      storesResponse: { number: 2, level: featureLevels.folderRules, ...flag },
    },
  },
  restore: {
    level: featureLevels.folderAndVersionRows,
    fields: { ...blobOfFile, ranking, defaultReplicas: replicaCount, at },
    extras: {
      ...requestExtras,
      expiryAt: { number: 3, level: featureLevels.expiryTime, ...at },
      within: { number: 4, level: featureLevels.folderAndVersionRows, ...text(maxNameBytes) },
      seen: { number: 5, level: featureLevels.folderAndVersionRows, ...logIndex },
      request: { number: 6, ...request },
    },
  },
  "remove-entry": {
    level: featureLevels.folderAndVersionRows,
    fields: { ...file, entry: entryRefField, at },
    extras: {
      ...requestExtras,
      expiryAt: { number: 3, level: featureLevels.expiryTime, ...at },
      next: { number: 4, level: featureLevels.folderAndVersionRows, ...entryRefField },
      wasLatest: { number: 5, level: featureLevels.folderAndVersionRows, ...flag },
      bypassesGovernance: { number: 6, level: featureLevels.folderAndVersionRows, ...flag },
      request: { number: 7, ...request },
    },
  },
  "create-bucket": {
    level: featureLevels.folderAndVersionRows,
    fields: { ...bucket, at },
    extras: {
      ...requestExtras,
      settings: { number: 3, ...bucketSettingsField },
      hasLocks: { number: 4, level: featureLevels.folderAndVersionRows, ...flag },
      listedAs: { number: 5, level: featureLevels.folderAndVersionRows, ...verbatim(publicNameOf) },
      rules: { number: 6, ...rulesField, level: featureLevels.faithfulReverts },
      policy: { number: 7, level: featureLevels.faithfulReverts, ...policyDocumentField },
    },
  },
  "set-bucket": {
    level: featureLevels.folderAndVersionRows,
    fields: { ...bucket, change: bucketChangeField, at },
    extras: { ...requestExtras, seenSubscriptions: { number: 3, level: featureLevels.seenSubscriptions, ...sha256 } },
  },
  "set-bucket-rules": {
    level: featureLevels.folderAndVersionRows,
    fields: { ...bucket, at, seen: sha256, rules: rulesField },
    extras: {
      ...requestExtras,
      isLifecycle: { number: 3, level: featureLevels.guardedPeriods, ...flag },
      acceptsEarlierExpiry: { number: 4, level: featureLevels.guardedPeriods, ...flag },
      confirmsOptOut: { number: 5, level: featureLevels.optOuts, ...flag },
    },
  },
  "delete-bucket": {
    level: featureLevels.folderAndVersionRows,
    fields: { ...bucket, at },
    extras: { ...requestExtras, emptyAt: { number: 3, level: featureLevels.folderAndVersionRows, ...logIndex } },
  },
  migrate: {
    level: featureLevels.folderAndVersionRows,
    fields: { clientId, buckets: repeated(text(maxNameBytes)), versions: repeated(rowOf({ name, isNewest: bool })) },
  },
  "finish-migration": { level: featureLevels.folderAndVersionRows, fields: {} },
  "set-root-key": setRootKeyLayout,
  "raise-counts": {
    level: featureLevels.cappedCounts,
    fields: { files: repeated(rowOf({ blobId, ranking })), at },
    extras: { assumedDefault: { number: 1, level: featureLevels.cappedCounts, ...replicaCount } },
  },
  "use-invitation": { level: featureLevels.invitations, fields: { ...invitationUseFields, at } },
  "set-member": {
    level: featureLevels.memberSettings,
    fields: { node, membershipEpoch },
    extras: {
      ...operatorExtras,
      role: { number: 2, level: featureLevels.memberSettings, ...choice(["voter", "storage", "auto"]) },
      zone: { number: 3, level: featureLevels.memberSettings, ...text(255) },
      machine: { number: 4, level: featureLevels.memberSettings, ...text(255) },
    },
  },
  ...remoteCommandLayouts,
  "forget-periods": { level: featureLevels.guardedPeriods, fields: { clientId, periods: keptPeriodsField } },
  ...remoteEvidenceLayouts,
  ...userCommandLayouts,
  "count-files": {
    level: featureLevels.bucketUsage,
    fields: { since: logIndex, files: repeated(fileRefField), isLast: bool },
  },
  "set-store": {
    level: featureLevels.storeSettings,
    fields: {},
    extras: {
      ...storeSettingFields,
      storesResponse: { number: 2, level: featureLevels.storeSettings, ...flag },
      isByConfig: { number: 3, level: featureLevels.storeSettings, ...flag },
    },
  },
  "set-cluster-keys": { level: featureLevels.encryption, fields: clusterKeysFields },
  "request-encryption": { level: featureLevels.encryption, fields: { isRunning: bool } },
  "note-encryption": { level: featureLevels.encryption, fields: encryptionRunFields },
  "encrypt-blob": {
    level: featureLevels.encryption,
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
  "edit-key": editKeyLayout,
  ...mirrorCommandLayouts,
  "index-access": indexAccessLayout,
  ...moveCommandLayouts,
  ...lockCommandLayouts,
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
