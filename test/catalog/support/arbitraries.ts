/** fast-check generators of records and commands, for the catalog's property tests. */

import * as fc from "fast-check";
import {
  type BlobId,
  type ClientId,
  type CommandId,
  type Incarnation,
  logIndex,
  type NodeId,
  parseNodeId,
  parseReplicaCount,
  type ReplicaCount,
  type Sha256,
  version,
  type WriteSequence,
  writeSequence,
} from "../../../node/base/ids.ts";
import { fileCommandTypes, namesChangedBy } from "../../../node/catalog/commands/command-layouts.ts";
import type {
  Command,
  FileCommand,
  Match,
  Preconditions,
  Proposal,
  Reassignment,
  ReplicaMove,
  ReplicaReport,
} from "../../../node/catalog/commands/command-types.ts";
import { type BucketSettings, ownerships, publicBlocks } from "../../../node/catalog/folders/folder.ts";
import { historyParts } from "../../../node/catalog/folders/kept-periods.ts";
import type { KeyName } from "../../../node/catalog/model/key-names.ts";
import { type FileName, type PublicName, parseFileName } from "../../../node/catalog/model/names.ts";
import type { Person } from "../../../node/catalog/model/people.ts";
import { actions, permissions } from "../../../node/catalog/model/rights.ts";
import { keyIdBytes, saltBytes } from "../../../node/catalog/model/seal.ts";
import { secretFingerprint } from "../../../node/catalog/model/secret-fingerprint.ts";
import {
  type Author,
  type ClientRecord,
  type ClientSettings,
  type FileAttributes,
  type FileRecord,
  type Holder,
  type MemberRecord,
  type MemberState,
  type ReplicaLane,
  retentionModes,
  type Seal,
  sealKinds,
  type TaskRow,
} from "../../../node/catalog/model/types.ts";
import type { FolderRules, OwnRules, Rules, S3Versions } from "../../../node/catalog/tables/rules.ts";
import { entryTypes } from "../../../node/catalog/versions/history-entries.ts";
import { anyRemoteRule, anySavedCopy, remoteCommands } from "./remote-arbitraries.ts";

/** Like `fc.record`, but generates only plain objects, as the decoders do. */
function record<T>(fields: { [K in keyof T]: fc.Arbitrary<T[K]> }): fc.Arbitrary<T> {
  return fc.record(fields, { noNullPrototype: true }) as fc.Arbitrary<T>;
}

const uuid = fc.uuid({ version: 4 });
export const anyClientId = uuid as fc.Arbitrary<string> as fc.Arbitrary<ClientId>;
export const anyBlobId = uuid as fc.Arbitrary<string> as fc.Arbitrary<BlobId>;
const anyCommandId = uuid as fc.Arbitrary<string> as fc.Arbitrary<CommandId>;
const anyIncarnation = uuid as fc.Arbitrary<string> as fc.Arbitrary<Incarnation>;
export const anySha256 = fc
  .uint8Array({ minLength: 32, maxLength: 32 })
  .map((bytes) => Buffer.from(bytes).toString("hex") as Sha256);

/** Valid file names from all Unicode planes, including long ones. */
export const anyName: fc.Arbitrary<FileName> = fc
  .string({ unit: "binary", minLength: 1, maxLength: 40 })
  .map((text) => text.replaceAll(/^\u0001|\0/g, "~"))
  .map((text) => text.replaceAll(/(^|\/)(?=\/|$)/gu, "$1_").replaceAll(/(^|\/)(\.{1,2})(?=\/|$)/gu, "$1$2_"))
  .map(parseFileName);

export const anyNode: fc.Arbitrary<NodeId> = fc.stringMatching(/^[a-z0-9][a-z0-9-]{0,31}$/).map((text) => {
  const node = parseNodeId(text);
  if (node === undefined) throw new Error(`invalid node id: ${text}`);
  return node;
});

const anyInteger = fc.maxSafeNat();
const anyEpoch = anyInteger.map(logIndex);
const anyWriteSequence: fc.Arbitrary<WriteSequence> = anyInteger.map(writeSequence);
const anyCount: fc.Arbitrary<ReplicaCount> = fc.integer({ min: 1, max: 2 ** 40 }).map((value) => {
  const count = parseReplicaCount(value);
  if (count === undefined) throw new Error(`invalid replica count: ${value}`);
  return count;
});
const anyText = fc.string({ unit: "binary", maxLength: 80 });
function optional<T>(arbitrary: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> {
  return fc.option(arbitrary, { nil: undefined });
}

const anyPublicName = fc.stringMatching(/^[a-z0-9]{3,63}$/).map((text) => text as PublicName);

const orNull = <T>(arbitrary: fc.Arbitrary<T>) => fc.option(arbitrary, { nil: null });

/** All of `fields` and any subset of `extras`. An absent extra is omitted, not set to undefined. */
function withOptional<T, E>(
  fields: { [K in keyof T]: fc.Arbitrary<T[K]> },
  extras: { [K in keyof E]-?: fc.Arbitrary<Exclude<E[K], undefined>> },
): fc.Arbitrary<T & E> {
  const requiredKeys = Object.keys(fields) as never[];
  return fc.record({ ...fields, ...extras }, { requiredKeys, noNullPrototype: true }) as fc.Arbitrary<T & E>;
}

const chosenKey = {
  name: fc.stringMatching(/^[a-z@.+]{3,20}$/).map((text) => text as KeyName),
  isSecretChosen: fc.constant(true as const),
};
const anySealed = fc.uint8Array({ maxLength: 100 }).map((bytes) => Buffer.from(bytes));
export const anyClient: fc.Arbitrary<ClientRecord> = withOptional<
  Omit<ClientRecord, keyof ClientSettings>,
  ClientSettings
>(
  {
    clientId: anyClientId,
    secretHash: anySha256,
    label: optional(anyText),
    files: anyInteger,
    bytes: anyInteger,
    replicaBytes: anyInteger,
    createdAt: anyInteger,
  },
  {
    isDisabled: fc.constant(true),
    quotaBytes: anyInteger,
    sealedSecret: anySealed,
    usedAt: anyInteger,
    sessionEpoch: anyInteger,
    linkEpoch: anyInteger,
    hasRules: fc.constant(true),
    evictedUpTo: anyInteger,
    versionBytes: anyInteger,
    folders: record({ count: anyInteger, changedBy: anyInteger.map(logIndex) }),
    noncurrent: record({ files: anyInteger, bytes: anyInteger }),
  },
);

const anyLockTokens: fc.Arbitrary<readonly string[]> = fc.array(anyBlobId, { maxLength: 2 });
const anyMode = fc.constantFrom(...retentionModes);
const anyStringMap = fc.dictionary(anyText, anyText, { maxKeys: 4, noNullPrototype: true });
export const anyAttributes: fc.Arbitrary<FileAttributes> = withOptional<object, FileAttributes>(
  {},
  {
    s3Tag: anyText,
    checksum: record({
      algorithm: fc.constantFrom("crc32", "crc32c", "crc64nvme", "sha1", "sha256"),
      value: anyText,
      of: fc.constantFrom("bytes", "parts"),
    }),
    partSizes: fc.array(fc.nat(3), { maxLength: 9 }),
    partChecksums: anyText,
    uploadId: anyText,
    davProperties: anyStringMap,
    isScratch: fc.boolean(),
    cacheControl: anyText,
    contentDisposition: anyText,
    contentEncoding: anyText,
    contentLanguage: anyText,
    expires: anyText,
    metadata: anyStringMap,
    tags: anyStringMap,
    sourceModifiedAt: fc.integer({ min: -62e12, max: 253e12 }).map((ms) => new Date(ms).toISOString()),
    sourceMode: fc.nat(0o7777).map((mode) => mode.toString(8).padStart(4, "0")),
    description: anyText,
    isPublic: fc.boolean(),
    retention: record({ mode: anyMode, until: fc.nat() }),
    isHeld: fc.boolean(),
  },
);

const anyLane = fc.constantFrom<ReplicaLane>("repair", "change", "rebalance");
const anyHolder: fc.Arbitrary<Holder> = fc.oneof(
  record({
    node: anyNode,
    state: fc.constant("present" as const),
    writeSequence: anyWriteSequence,
    yielding: fc.boolean(),
  }),
  record({ node: anyNode, state: fc.constant("missing" as const), lane: anyLane, damaged: fc.boolean() }),
);

const anyBlobInfo = record({ blobId: anyBlobId, sizeBytes: anyInteger, sha256: anySha256 });
const anySeal: fc.Arbitrary<Seal> = fc.array(anyInteger, { minLength: 1, maxLength: 3 }).chain((partSizes) =>
  record({
    kind: fc.constantFrom(...sealKinds),
    keyId: anySha256.map((hex) => hex.slice(0, 2 * keyIdBytes)),
    sizeBytes: anyInteger,
    sha256: anySha256,
    partSizes: fc.constant(partSizes),
    salts: fc.nat(255).map((byte) => Buffer.alloc(saltBytes * partSizes.length, byte)),
  }),
);
const anyFileBlob = fc.oneof(
  anyBlobInfo,
  fc.tuple(anyBlobInfo, anySeal).map(([blob, seal]) => ({ ...blob, seal })),
  fc.tuple(anyBlobInfo, anySeal, anyBlobId).map(([blob, seal, plainId]) => ({ ...blob, seal, plainId })),
);

const anyEndReason = fc.constantFrom("replaced" as const, "removed" as const);
const anyImportedId = fc.oneof(anyBlobId, fc.constant("null" as const));
const anyImported = record({ id: anyImportedId, at: anyInteger });

const anyKeyAuthor = (parent: fc.Arbitrary<Author | undefined>): fc.Arbitrary<Author> =>
  record({
    type: fc.constantFrom("key", "user", "person", "link"),
    keyId: anyClientId,
    name: fc.option(anyText, { nil: undefined }),
    label: fc.option(anyText, { nil: undefined }),
    parent,
  });
const anyAuthor: fc.Arbitrary<Author> = fc.oneof(
  record({ type: fc.constantFrom("client", "root", "anonymous") }),
  anyKeyAuthor(fc.option(anyKeyAuthor(fc.constant(undefined)), { nil: undefined })),
);

type FileExtras = Pick<
  FileRecord,
  | "modifiedAt"
  | "attributes"
  | "hasDefaultCount"
  | "origin"
  | "earlier"
  | "ended"
  | "renewedAt"
  | "staleUpTo"
  | "isBackdated"
  | "author"
  | "deletedBy"
  | "s3Version"
  | "namedAt"
  | "aclEpoch"
  | "endedBy"
  | "movedFrom"
  | "importedId"
  | "cappedFrom"
>;
export const anyFile: fc.Arbitrary<FileRecord> = withOptional<Omit<FileRecord, keyof FileExtras>, FileExtras>(
  {
    clientId: anyClientId,
    name: anyName,
    blob: anyFileBlob,
    contentType: anyText,
    replicas: anyCount,
    version: anyInteger.map(version),
    createdAt: anyInteger,
    updatedAt: anyInteger,
    holders: fc.uniqueArray(anyHolder, { selector: ({ node }) => node, maxLength: 5 }),
  },
  {
    modifiedAt: anyInteger,
    attributes: anyAttributes,
    hasDefaultCount: fc.constant(true),
    origin: record({ version: anyInteger.map(version), at: anyInteger }),
    renewedAt: anyInteger,
    staleUpTo: anyInteger,
    isBackdated: fc.constant(true),
    author: anyAuthor,
    deletedBy: anyAuthor,
    earlier: fc.array(record({ from: anyInteger, to: anyInteger, how: anyEndReason }), { maxLength: 3 }),
    ended: record({ how: anyEndReason, at: anyInteger }),
    s3Version: fc.constantFrom("own", "null", "displaced"),
    namedAt: anyInteger,
    aclEpoch: anyInteger,
    endedBy: anyInteger.map(logIndex),
    movedFrom: record({ name: anyName, position: anyInteger.map(version) }),
    importedId: anyImportedId,
    cappedFrom: anyCount,
  },
);

const taskFields = { node: anyNode, blob: anyBlobInfo, clientId: anyClientId, name: anyName };
export const anyTask: fc.Arbitrary<TaskRow> = fc.oneof(
  record({ ...taskFields, state: fc.constant("pendingDeletion" as const) }),
  record({ ...taskFields, state: fc.constant("missing" as const), lane: anyLane }),
);

const anyAddress = record({ host: fc.string({ maxLength: 40 }), port: fc.nat(65_535) });
const memberFields = {
  id: anyNode,
  incarnation: anyIncarnation,
  role: fc.constantFrom("voter" as const, "storage" as const),
  zone: fc.string({ maxLength: 20 }),
  api: anyAddress,
  peer: anyAddress,
};
export const anyMembers: fc.Arbitrary<readonly MemberRecord[]> = fc.uniqueArray(
  record({
    ...memberFields,
    state: fc.constantFrom<MemberState>("member", "draining", "leaving", "lost"),
    away: fc.boolean(),
    membershipEpoch: anyEpoch,
    collectionFence: anyWriteSequence,
  }),
  { selector: ({ id }) => id, maxLength: 5 },
);

const anyMatch: fc.Arbitrary<Match> = fc.oneof(
  record({ type: fc.constant("any" as const) }),
  record({ type: fc.constant("tags" as const), tags: fc.array(anyText, { maxLength: 4 }) }),
);
const anyPreconditions: fc.Arbitrary<Preconditions> = record({
  ifMatch: optional(anyMatch),
  ifNoneMatch: optional(anyMatch),
});
const anyRanking = fc.uniqueArray(anyNode, { maxLength: 5 });
const anyReassignment: fc.Arbitrary<Reassignment> = record({
  clientId: anyClientId,
  name: anyName,
  blobId: anyBlobId,
  ranking: anyRanking,
});
const anyMove: fc.Arbitrary<ReplicaMove> = record({
  clientId: anyClientId,
  name: anyName,
  blobId: anyBlobId,
  from: anyNode,
  to: anyNode,
});
const anyReport: fc.Arbitrary<ReplicaReport> = fc.oneof(
  record({ type: fc.constant("made" as const), blobId: anyBlobId, writeSequence: anyWriteSequence }),
  record({ type: fc.constant("lost" as const), blobId: anyBlobId }),
  record({ type: fc.constant("dropped" as const), blobId: anyBlobId }),
);

const anyFingerprint = anySha256.map(secretFingerprint);
const requestFields = { storesResponse: fc.constant(true as const), provenBy: anyFingerprint };
const operatorFields = { storesResponse: requestFields.storesResponse };

const anyRules = {
  encryption: fc.constantFrom("s3" as const, "kms" as const),
  replicas: anyCount,
  later: record({ afterMs: anyInteger, replicas: anyCount }),
  removeAfterMs: anyInteger,
  s3VersionsMs: anyInteger,
  s3Versions: fc.constantFrom<S3Versions>("enabled", "suspended"),
  hasLocks: fc.constant(true as const),
  retention: record({ mode: anyMode, forMs: anyInteger }),
  endUploadsMs: anyInteger,
  expiresLoneMarkers: fc.constant(true as const),
  lifecycle: anyText,
  remote: anyRemoteRule,
};

const anyTrue = fc.constant(true as const);
const anyEntry = record({ type: fc.constantFrom(...entryTypes), position: anyInteger.map(version) });
const anyOwnRules = withOptional<object, OwnRules>(
  {},
  {
    later: fc.option(anyRules.later),
    removeAfterMs: fc.option(anyInteger),
    s3VersionsMs: fc.option(anyInteger),
    endUploadsMs: fc.option(anyInteger),
  },
);
const anyKeptPeriod = record({
  prefix: anyText,
  part: fc.constantFrom(...historyParts),
  periodMs: anyInteger,
  upTo: anyInteger.map(logIndex),
});
const anyFilteredRule = record({
  id: anyText,
  deletes: fc.constantFrom("files" as const, "versions" as const),
  afterMs: anyInteger,
  onDate: fc.option(anyInteger, { nil: undefined }),
  keepsNewest: fc.option(anyInteger, { nil: undefined }),
  tags: fc.option(fc.array(record({ key: anyText, value: anyText }), { maxLength: 2 }), { nil: undefined }),
  largerThanBytes: fc.option(anyInteger, { nil: undefined }),
  smallerThanBytes: fc.option(anyInteger, { nil: undefined }),
});
const anyFolderRules = fc.array(
  withOptional<Pick<FolderRules, "folder">, Rules>(
    { folder: anyText },
    {
      ...anyRules,
      own: anyOwnRules,
      filtered: fc.array(anyFilteredRule, { maxLength: 2 }),
      trashMs: fc.oneof(anyInteger, fc.constant("inherited" as const)),
    },
  ),
  {
    maxLength: 3,
  },
);
const anySettings = {
  tags: anyStringMap,
  cors: anyText,
  ownership: fc.constantFrom(...ownerships),
  blocks: fc.subarray([...publicBlocks]),
  isSuspended: anyTrue,
  hasMinioKeys: anyTrue,
  idleUploadsMs: anyInteger,
  quotaBytes: anyInteger,
  subscriptions: fc.array(
    record({
      id: anyText,
      webhook: anyText,
      events: fc.array(anyText, { maxLength: 2 }),
      prefix: optional(anyText),
      suffix: optional(anyText),
    }),
    { maxLength: 2 },
  ),
};
const anyRequest = record({ id: optional(anyText), address: optional(anyText), userAgent: optional(anyText) });
const bucketFields = { clientId: anyClientId, folder: anyText };
const nameFields = { clientId: anyClientId, name: anyName, at: anyInteger };

const commandsFromLevel4: readonly fc.Arbitrary<Command>[] = [
  ...remoteCommands,
  withOptional(
    {
      type: fc.constant("restore" as const),
      ...nameFields,
      blobId: anyBlobId,
      ranking: anyRanking,
      defaultReplicas: anyCount,
    },
    { within: anyText, seen: anyInteger.map(logIndex), expiryAt: anyInteger, request: anyRequest, ...requestFields },
  ),
  withOptional(
    { type: fc.constant("remove-entry" as const), ...nameFields, entry: anyEntry },
    {
      next: anyEntry,
      wasLatest: anyTrue,
      bypassesGovernance: anyTrue,
      expiryAt: anyInteger,
      request: anyRequest,
      ...requestFields,
    },
  ),
  withOptional(
    { type: fc.constant("create-bucket" as const), ...bucketFields, at: anyInteger },
    {
      settings: withOptional<object, BucketSettings>({}, anySettings),
      hasLocks: anyTrue,
      listedAs: anyPublicName,
      rules: anyFolderRules,
      policy: fc.string(),
      ...requestFields,
    },
  ),
  withOptional(
    {
      type: fc.constant("set-bucket" as const),
      ...bucketFields,
      change: withOptional(
        {},
        { tags: orNull(anyStringMap), cors: orNull(anyText), blocks: orNull(anySettings.blocks) },
      ),
      at: anyInteger,
    },
    { ...requestFields, seenSubscriptions: anySha256 },
  ),
  withOptional(
    {
      type: fc.constant("set-bucket-rules" as const),
      ...bucketFields,
      at: anyInteger,
      seen: anySha256,
      rules: anyFolderRules,
    },
    { isLifecycle: anyTrue, confirmsOptOut: anyTrue, acceptsEarlierExpiry: anyTrue, ...requestFields },
  ),
  withOptional(
    { type: fc.constant("delete-bucket" as const), ...bucketFields, at: anyInteger },
    { emptyAt: anyInteger.map(logIndex), ...requestFields },
  ),
  record({
    type: fc.constant("migrate" as const),
    clientId: anyClientId,
    buckets: fc.array(anyText, { maxLength: 3 }),
    versions: fc.array(record({ name: anyName, isNewest: fc.boolean() }), { maxLength: 3 }),
  }),
  fc.constant({ type: "finish-migration" }),
  record({
    type: fc.constant("set-cluster-keys" as const),
    revision: anyInteger,
    keys: fc.subarray(
      ["0123456789abcdef", "fedcba9876543210"].map((id) => ({
        id,
        wraps: [{ name: "a-key", fingerprint: id, sealed: Buffer.from(id) }],
      })),
    ),
  }),
  withOptional(
    { type: fc.constant("set-store" as const) },
    {
      idleUploadsMs: anyInteger,
      encryption: orNull(anyRules.encryption),
      sealedTargets: orNull(fc.constant(Buffer.from("sealed"))),
      replacesTargets: fc.constantFrom(Buffer.alloc(0), Buffer.from("sealed")),
      heartbeatOwner: fc.constant("none"),
      isByConfig: fc.constant(true as const),
    },
  ),
  withOptional(
    { type: fc.constant("set-webhook" as const), name: anyText },
    {
      url: anyText,
      clientId: anyClientId,
      limit: anyInteger,
      replacesToken: fc.uint8Array().map((bytes) => Buffer.from(bytes)),
      sealedToken: orNull(fc.uint8Array().map((bytes) => Buffer.from(bytes))),
      isByConfig: orNull(anyTrue),
      isSwitchedOff: orNull(anyTrue),
      pausedFor: orNull(fc.constantFrom("operator" as const, "restored" as const, "copied" as const)),
    },
  ),
  withOptional({ type: fc.constant("remove-webhook" as const), name: anyText }, { discardsBacklog: anyTrue }),
  record({
    type: fc.constant("note-delivered" as const),
    webhookId: anyInteger.map(logIndex),
    delivered: fc.array(anyInteger),
    givenUp: fc.array(anyInteger),
  }),
  record({ type: fc.constant("request-encryption" as const), isRunning: fc.boolean() }),
  record({
    type: fc.constant("note-encryption" as const),
    since: anyInteger.map(logIndex),
    isRunning: fc.boolean(),
    failed: anyInteger,
    failures: fc.array(record({ clientId: anyClientId, blobId: anyBlobId, reason: anyText }), { maxLength: 2 }),
  }),
  withOptional(
    {
      type: fc.constant("encrypt-blob" as const),
      plainId: anyBlobId,
      blobId: anyBlobId,
      sizeBytes: anyInteger,
      sha256: anySha256,
      seal: anySeal,
      copies: fc.uniqueArray(record({ node: anyNode, membershipEpoch: anyEpoch, writeSequence: anyWriteSequence }), {
        selector: ({ node }) => node,
      }),
      ranking: fc.uniqueArray(anyNode),
      version: anyInteger.map(version),
    },
    { digests: anyAttributes },
  ),
  record({
    type: fc.constant("count-files" as const),
    since: anyInteger.map(logIndex),
    files: fc.array(record({ clientId: anyClientId, name: anyName }), { maxLength: 3 }),
    isLast: fc.boolean(),
  }),
  record({
    type: fc.constant("index-access" as const),
    keyIds: fc.array(anyClientId, { maxLength: 3 }),
    groups: fc.array(record({ clientId: anyClientId, name: fc.constant("équipe") }), { maxLength: 2 }),
    policies: fc.array(record({ clientId: anyClientId, name: fc.constant("read all") }), { maxLength: 2 }),
    isLast: fc.boolean(),
  }),
  record({
    type: fc.constant("start-move" as const),
    clientId: anyClientId,
    from: anyName,
    to: anyName,
    keyId: anyClientId,
    secret: fc.constant(undefined),
    sessionLimits: fc.constantFrom(undefined, "{}"),
    mayReplace: fc.boolean(),
    checkedAt: anyInteger.map(logIndex),
  }),
  record({
    type: fc.constant("advance-move" as const),
    clientId: anyClientId,
    from: anyName,
    since: anyInteger.map(logIndex),
    after: fc.option(anyName, { nil: undefined }),
  }),
  record({
    type: fc.constant("lock-name" as const),
    clientId: anyClientId,
    name: anyName,
    at: anyInteger,
    lock: record({
      token: anyBlobId,
      holder: anyClientId,
      isExclusive: fc.boolean(),
      isDeep: fc.boolean(),
      owner: anyText,
      expiresAt: anyInteger,
    }),
  }),
  record({
    type: fc.constant("unlock-name" as const),
    clientId: anyClientId,
    name: anyName,
    at: anyInteger,
    tokens: anyLockTokens,
  }),
  record({ type: fc.constant("forget-periods" as const), clientId: anyClientId, periods: fc.array(anyKeptPeriod) }),
  record({
    type: fc.constant("use-invitation" as const),
    invitation: anyBlobId,
    expiresAt: anyInteger,
    joiner: anyBlobId,
    at: anyInteger,
  }),
  withOptional(
    {
      type: fc.constant("raise-counts" as const),
      files: fc.array(
        anyReassignment.map(({ blobId, ranking }) => ({ blobId, ranking })),
        { maxLength: 4 },
      ),
      at: anyInteger,
    },
    { assumedDefault: anyCount },
  ),
];

const anyRights = fc.array(record({ prefix: anyText, actions: fc.subarray([...actions]) }), { maxLength: 3 });
const anyPolicyName = fc.stringMatching(/^[a-z-]{1,12}$/);
const anyPolicyNames = fc.array(anyPolicyName, { maxLength: 3 });
const userRequest = { provenBy: anyFingerprint, storesResponse: anyTrue };
export const anyPerson: fc.Arbitrary<Person> = fc.record(
  {
    issuer: anyText,
    subject: anyText,
    displayName: anyText,
    claims: fc.array(
      fc.record({ name: anyText, values: fc.array(anyText, { maxLength: 2 }) }, { noNullPrototype: true }),
      { maxLength: 2 },
    ),
  },
  { noNullPrototype: true },
);
const userCommands = [
  withOptional(
    { type: fc.constant("edit-key" as const), clientId: anyClientId, keyId: anyClientId },
    {
      ...userRequest,
      secretHash: anySha256,
      sealedSecret: anySealed,
      hasPublishedPassword: anyTrue,
      rights: anyRights,
      isDisabled: fc.boolean(),
      label: anyText,
      endsAt: anyInteger,
      removesPolicy: anyTrue,
      description: anyText,
      policyDocument: anyText,
    },
  ),
  withOptional(
    { type: fc.constant("edit-user" as const), clientId: anyClientId, keyId: anyClientId },
    {
      ...userRequest,
      secretHash: anySha256,
      sealedSecret: anySealed,
      hasPublishedPassword: anyTrue,
      rights: anyRights,
      isDisabled: fc.boolean(),
      policies: anyPolicyNames,
      attach: anyPolicyNames,
      detach: anyPolicyNames,
      ifRights: anyRights,
      ifPolicies: anyPolicyNames,
      endsSessions: anyTrue,
      isAdministrator: fc.boolean(),
    },
  ),
  withOptional(
    {
      type: fc.constant("set-policy" as const),
      clientId: anyClientId,
      policy: anyPolicyName,
      document: anyText,
      rights: anyRights,
      at: anyInteger,
    },
    { ...userRequest, isExact: anyTrue },
  ),
  withOptional(
    { type: fc.constant("remove-policy" as const), clientId: anyClientId, policy: anyPolicyName },
    userRequest,
  ),
  withOptional(
    { type: fc.constant("set-group" as const), clientId: anyClientId, group: anyPolicyName, at: anyInteger },
    {
      ...userRequest,
      ifExists: fc.boolean(),
      isDisabled: fc.boolean(),
      policies: anyPolicyNames,
      attach: anyPolicyNames,
      detach: anyPolicyNames,
      addMembers: fc.array(anyClientId, { maxLength: 3 }),
      endsPromotions: fc.array(anyClientId, { maxLength: 3 }),
      removeMembers: fc.array(anyClientId, { maxLength: 3 }),
    },
  ),
  withOptional(
    { type: fc.constant("remove-group" as const), clientId: anyClientId, group: anyPolicyName },
    userRequest,
  ),
  withOptional(
    { type: fc.constant("end-sessions" as const), clientId: anyClientId, keyId: anyClientId },
    { ...userRequest, ofLinks: fc.constant(true as const) },
  ),
  withOptional(
    {
      type: fc.constant("set-person" as const),
      clientId: anyClientId,
      keyId: anyClientId,
      secretHash: anySha256,
      person: anyPerson,
      policies: anyPolicyNames,
      endsAt: anyInteger,
      at: anyInteger,
    },
    { issuedAt: anyInteger, authority: anyText },
  ),
  withOptional(
    { type: fc.constant("remove-lapsed" as const), keyIds: fc.array(anyClientId, { maxLength: 3 }), at: anyInteger },
    {},
  ),
];
const userKey = {
  isUser: anyTrue,
  rights: anyRights,
  policies: anyPolicyNames,
  isDisabled: anyTrue,
  hasPublishedPassword: anyTrue,
  parent: anyClientId,
  description: anyText,
  policyDocument: anyText,
  isPolicyExact: anyTrue,
  isAdministrator: anyTrue,
  madeBy: record({ keyId: anyClientId, name: anyText }),
  promotedThrough: fc.constant(["staff"]),
  link: record({ kind: fc.constantFrom("view", "upload"), folder: anyText, limitBytes: optional(anyInteger) }),
};

export const anyCommand: fc.Arbitrary<Command> = fc.oneof(
  ...userCommands,
  ...commandsFromLevel4,
  withOptional(
    {
      type: fc.constant("register-client" as const),
      clientId: anyClientId,
      secretHash: anySha256,
      label: optional(anyText),
      at: anyInteger,
    },
    { sealedSecret: anySealed },
  ),
  withOptional(
    { type: fc.constant("rotate-secret" as const), clientId: anyClientId, secretHash: anySha256, at: anyInteger },
    { sealedSecret: anySealed, provenBy: anyFingerprint },
  ),
  record({
    type: fc.constant("seal-secret" as const),
    clientId: anyClientId,
    secretHash: anySha256,
    sealedSecret: anySealed,
  }),
  withOptional(
    {
      type: fc.constant("add-key" as const),
      keyId: anyClientId,
      clientId: anyClientId,
      secretHash: anySha256,
      label: optional(anyText),
      can: fc.constantFrom(...permissions),
      folder: anyText,
      endsAt: optional(anyInteger),
      at: anyInteger,
    },
    {
      sealedSecret: anySealed,
      ...userRequest,
      ...chosenKey,
      ...userKey,
      otherFolders: fc.array(anyText),
      isNotAdmin: anyTrue,
    },
  ),
  withOptional(
    {
      type: fc.constant("set-root-key" as const),
      keyId: anyClientId,
      secretHash: anySha256,
      replaces: optional(anyClientId),
      clientId: anyClientId,
      clientSecretHash: anySha256,
      newClientTrashMs: anyInteger,
      at: anyInteger,
    },
    { sealedSecret: anySealed, ...chosenKey },
  ),
  withOptional(
    { type: fc.constant("remove-key" as const), clientId: anyClientId, keyId: anyClientId },
    { provenBy: anyFingerprint, storesResponse: fc.constant(true as const) },
  ),
  record({ type: fc.constant("remove-client" as const), clientId: anyClientId, at: anyInteger }),
  record({
    type: fc.constant("note-uses" as const),
    uses: fc.array(record({ keyId: anyClientId, at: anyInteger }), { maxLength: 4 }),
  }),
  withOptional(
    { type: fc.constant("set-rules" as const), clientId: anyClientId, folder: anyText },
    {
      acceptsEarlierExpiry: anyTrue,
      confirmsOptOut: anyTrue,
      replicas: orNull(anyRules.replicas),
      later: orNull(anyRules.later),
      removeAfterMs: orNull(anyRules.removeAfterMs),
      restorableMs: orNull(anyRules.s3VersionsMs),
      s3Versions: orNull(anyRules.s3Versions),
      hasLocks: orNull(anyRules.hasLocks),
      retention: orNull(anyRules.retention),
      endUploadsMs: orNull(anyRules.endUploadsMs),
      lifecycle: orNull(anyRules.lifecycle),
      encryption: orNull(anyRules.encryption),
      provenBy: anyFingerprint,
      storesResponse: fc.constant(true as const),
    },
  ),
  withOptional(
    {
      type: fc.constant("replace-rules" as const),
      clientId: anyClientId,
      seen: anySha256,
      rules: anyFolderRules,
    },
    { provenBy: anyFingerprint, storesResponse: fc.constant(true as const) },
  ),
  withOptional(
    { type: fc.constant("set-publication" as const), clientId: anyClientId, folder: anyText },
    {
      name: orNull(anyPublicName),
      reads: orNull(fc.array(anyText, { maxLength: 3 })),
      lists: orNull(fc.array(anyText, { maxLength: 3 })),
      readsMarked: orNull(fc.constant(true as const)),
      isListedByAcl: orNull(fc.constant(true as const)),
      indexPage: orNull(anyText),
      errorPage: orNull(anyText),
      policy: orNull(anyText),
      blocks: orNull(fc.array(anyText, { maxLength: 3 })),
      hasNoAcls: anyTrue,
      byPolicy: orNull(fc.constantFrom("reads" as const, "writes" as const)),
      bucketPolicy: orNull(anyText),
      provenBy: anyFingerprint,
      storesResponse: fc.constant(true as const),
    },
  ),
  withOptional(
    { type: fc.constant("edit-client" as const), clientId: anyClientId },
    { label: anyText, quotaBytes: anyInteger, isDisabled: fc.boolean() },
  ),
  withOptional(
    {
      type: fc.constant("deposit" as const),
      clientId: anyClientId,
      name: anyName,
      blobId: optional(anyBlobId),
      sizeBytes: anyInteger,
      sha256: anySha256,
      contentType: optional(anyText),
      replicas: optional(anyCount),
      defaultReplicas: anyCount,
      copies: fc.uniqueArray(record({ node: anyNode, membershipEpoch: anyEpoch, writeSequence: anyWriteSequence }), {
        selector: ({ node }) => node,
        maxLength: 4,
      }),
      ranking: anyRanking,
      preconditions: anyPreconditions,
      at: anyInteger,
    },
    {
      renews: anyBlobId,
      attributes: anyAttributes,
      isNewVersion: fc.constant(true as const),
      isRevert: anyTrue,
      isAddOnly: anyTrue,
      isLimited: anyTrue,
      via: fc.constantFrom("copy" as const, "form" as const),
      request: anyRequest,
      seal: anySeal,
      aclAsOf: anyInteger.map(logIndex),
      aclOf: anyBlobId,
      dates: record({ createdAt: anyInteger, modifiedAt: anyInteger }),
      savedCopy: anySavedCopy,
      isAnonymous: fc.constant(true as const),
      lockTokens: anyLockTokens,
      imported: anyImported,
      completes: record({ name: anyName, partsBytes: anyInteger }),
      expiryAt: anyInteger,
      keepsNoncurrent: fc.constant(true as const),
      ...requestFields,
    },
  ),
  withOptional(
    {
      type: fc.constant("edit" as const),
      clientId: anyClientId,
      name: anyName,
      replicas: optional(anyCount),
      contentType: optional(anyText),
      ranking: anyRanking,
      preconditions: anyPreconditions,
      at: anyInteger,
    },
    {
      attributes: anyAttributes,
      isNewVersion: fc.constant(true as const),
      newName: anyName,
      noOverwrite: fc.constant(true as const),
      overwritesUpTo: anyInteger.map(logIndex),
      keepsNoncurrent: anyTrue,
      isLimited: anyTrue,
      request: anyRequest,
      isByRule: fc.constant(true as const),
      resetsCount: anyTrue,
      lockTokens: anyLockTokens,
      replaces: anyBlobId,
      countsAs: fc.constant("replaced" as const),
      seen: anyInteger.map(logIndex),
      defaultReplicas: anyCount,
      copy: record({
        blobId: anyBlobId,
        sizeBytes: anyInteger,
        sha256: anySha256,
        copies: fc.array(record({ node: anyNode, membershipEpoch: anyEpoch, writeSequence: anyWriteSequence }), {
          maxLength: 1,
        }),
      }),
      expiryAt: anyInteger,
      bypassesGovernance: fc.constant(true as const),
      ...requestFields,
    },
  ),
  withOptional(
    {
      type: fc.constant("remove" as const),
      clientId: anyClientId,
      name: anyName,
      preconditions: anyPreconditions,
      at: anyInteger,
    },
    {
      isPermanent: fc.constant(true as const),
      agesFrom: anyInteger,
      request: anyRequest,
      isRevert: anyTrue,
      isEviction: anyTrue,
      isExpiry: anyTrue,
      newer: fc.array(anyEntry, { maxLength: 3 }),
      imported: anyImported,
      isAnonymous: fc.constant(true as const),
      lockTokens: anyLockTokens,
      expiryAt: anyInteger,
      blobId: anyBlobId,
      bypassesGovernance: fc.constant(true as const),
      allowsMissing: fc.constant(true as const),
      keepsNoncurrent: fc.constant(true as const),
      ...requestFields,
    },
  ),
  record({
    type: fc.constant("report-replicas" as const),
    node: anyNode,
    membershipEpoch: anyEpoch,
    position: anyInteger,
    reports: fc.array(anyReport, { maxLength: 4 }),
  }),
  record({
    type: fc.constant("collection-fence" as const),
    node: anyNode,
    membershipEpoch: anyEpoch,
    upTo: anyWriteSequence,
  }),
  withOptional({ type: fc.constant("add-member" as const), member: record(memberFields) }, operatorFields),
  withOptional(
    { type: fc.constant("remove-member" as const), node: anyNode, acceptLoss: fc.boolean() },
    { ...operatorFields, others: fc.uniqueArray(anyNode, { maxLength: 3 }) },
  ),
  record({ type: fc.constant("reassign-replicas" as const), files: fc.array(anyReassignment, { maxLength: 4 }) }),
  record({
    type: fc.constant("forget-replicas" as const),
    node: anyNode,
    membershipEpoch: anyEpoch,
    blobIds: fc.array(anyBlobId, { maxLength: 4 }),
  }),
  record({ type: fc.constant("forget-member" as const), node: anyNode, membershipEpoch: anyEpoch }),
  withOptional(
    { type: fc.constant("drain-member" as const), node: anyNode, membershipEpoch: anyEpoch, cancel: fc.boolean() },
    operatorFields,
  ),
  withOptional(
    { type: fc.constant("set-member" as const), node: anyNode, membershipEpoch: anyEpoch },
    { ...operatorFields, role: fc.constantFrom("voter", "storage", "auto"), zone: fc.string(), machine: fc.string() },
  ),
  record({ type: fc.constant("note-away" as const), node: anyNode, membershipEpoch: anyEpoch, away: fc.boolean() }),
  record({ type: fc.constant("raise-level" as const), level: fc.constantFrom(1, 2) }),
  record({ type: fc.constant("move-replicas" as const), files: fc.array(anyMove, { maxLength: 4 }) }),
);

const anyBatch: fc.Arbitrary<Command> = fc
  .array(anyCommand, { minLength: 20, maxLength: 30, size: "max" })
  .map((all) => {
    const taken = new Set<string>();
    return all.filter((command): command is FileCommand => {
      if (!fileCommandTypes.some((type) => type === command.type)) return false;
      const names = namesChangedBy(command as FileCommand);
      const isDisjoint = names.every((name) => !taken.has(name));
      for (const name of names) taken.add(name);
      return isDisjoint;
    });
  })
  .filter((commands) => commands.length > 0)
  .map((commands) => ({ type: "batch", commands }));

export const anyProposal: fc.Arbitrary<Proposal> = record({
  id: anyCommandId,
  basis: anyInteger.map(logIndex),
  command: fc.oneof({ weight: 19, arbitrary: anyCommand }, { weight: 1, arbitrary: anyBatch }),
});
