/**
 * The cluster level is a feature version: it selects the rules by which log entries are applied. It is stored in the
 * catalog and raised by a command.
 *
 *   level   used by                               rules
 *   1       the first release (stores no level)   the original rules
 *   2 to 10 releases 0.2.0 to 0.10.0              plus those that `featureLevels` lists for the level
 *   11      not released yet                      likewise
 *
 * A node applies each entry by the cluster's level at that entry, never by its own build. Nodes that are upgraded at
 * different positions in the log therefore still reach the same catalog. The rules of a released level never change; a
 * new rule gets a name here and a new level.
 */
import { DepositoError } from "../../base/errors.ts";

export const firstLevel = 1;
/**
 * The highest level that this build supports. A new cluster starts at this level if all its seeds support it, and the
 * leader raises older clusters to it.
 */
export const currentLevel = 11;
/**
 * A node serves only at this level or above, and first converts an older catalog (`node/migrations/`). So code outside
 * the catalog checks only for the features of later levels.
 */
export const oldestServedLevel = 10;

/**
 * The level at which each rule or feature takes effect. Code asks `hasFeature`, and the layouts of commands and rows
 * take their levels from here.
 */
export const featureLevels = {
  /** Each secret is also stored sealed, so that S3's signatures can be verified. */
  sealedSecrets: 2,
  /** Files have S3's attributes, such as tags and checksums, and may be made by multipart uploads. */
  s3Objects: 2,
  /** Names may be hidden or long, end in a slash, and have empty segments. */
  s3Names: 2,
  /** A client can be relabelled, disabled, and given a quota. */
  clientSettings: 2,
  /** A node that is being removed keeps its replicas until the nodes that are marked `away` also have theirs. */
  silentNodesKeepReplicas: 2,
  /** A precondition may match a file's S3 ETag as well as its content tag (the SHA-256). */
  s3TagInPreconditions: 2,
  /** `Last-Modified` is unchanged when only the replica count changes. */
  separateModifiedTime: 2,
  /** A file whose only replica is on a lost node keeps that holder until another one can be assigned. */
  keepLastHolder: 2,
  /**
   * When surplus replicas are dropped, those on reachable nodes are kept first, spread over as many zones as possible.
   */
  zoneAwareTrimming: 3,
  /** A node can be added while another one is being removed. */
  addDuringRemoval: 3,
  /** An edit's precondition may match the file's content tag as well as its record tag. */
  contentTagInEdits: 3,
  /**
   * A deposit of identical bytes keeps the attributes that it does not set. An S3 upload still replaces them all,
   * because it describes the whole object.
   */
  redepositKeepsAttributes: 3,
  /**
   * A deposit keeps the copies that it has just written, even if a concurrent deposit stored the same bytes first. The
   * nodes with the other deposit's copies may be down.
   */
  keepFreshCopies: 3,
  /**
   * If a request with an idempotency key is refused only because its coordinator read stale state, the coordinator
   * proposes it again. Older releases return the stored refusal instead.
   */
  retryStaleRefusals: 3,
  /** One log entry can hold a batch of changes to many files. */
  batchCommands: 3,
  /** A request's command ids include a fingerprint of its other fields, such as its preconditions. */
  requestFingerprints: 3,
  /** Responses to an operator's membership changes can be stored, which makes retries idempotent. */
  idempotentMemberChanges: 3,
  /** A record notes whether its replica count is a default, so that folder rules leave a requested count alone. */
  defaultCountFlag: 3,
  /** A record notes when identical bytes were last deposited again. Folder rules count the file's age from then. */
  renewalTime: 3,
  /** A record keeps the version and time at which its bytes were deposited (`origin`) when its other fields change. */
  versionOrigin: 3,
  /** Clients have access keys and can be removed, and the last use of each secret is recorded. */
  accessKeys: 3,
  /** Folders have rules, by which files expire. */
  folderRules: 3,
  /** Folders and files can be public. */
  publications: 3,
  /** Replaced and removed files can be kept as noncurrent versions. */
  versions: 3,
  /** Object Lock: retentions and legal holds. */
  locks: 3,
  /** An edit can rename a file. */
  moves: 3,
  /** A file may have a description, and the time and mode of its source. */
  recordAttributes: 3,
  /** S3's checksums include SHA-512 and MD5. */
  moreChecksums: 3,
  /** Names may contain control characters. */
  controlCharacters: 3,
  /** No node seals cursors with a fast hash of the admin token any more. */
  derivedCursorKey: 3,
  /**
   * Each configured folder has its own row, and each name has a version history with delete markers and moves. The
   * earlier rules are in `apply/legacy/`.
   */
  folderAndVersionRows: 4,
  /** A holder may store a blob as hard links to the files of its parts. Older releases cannot read such blobs. */
  linkedBlobs: 4,
  /** A command on a file may carry a second, earlier time, which decides whether locks and ages have expired. */
  expiryTime: 4,
  /** Recent commands and their responses are stored in log order, many to a row (`journal/`). */
  commandJournal: 4,
  /** Surplus replicas that share a machine are dropped first, and a move to one more machine has a repair's priority. */
  machineAwarePlacement: 4,
  /** The catalog records which invitations have been used, and which members are still starting. */
  invitations: 4,
  /** One of a file's replicas may lie on a remote (`remote-types.ts`). */
  remotes: 4,
  /** The root key, and keys with a chosen name or secret, or with several folders. */
  chosenKeys: 4,
  /** Every node accepts the console's session tokens. */
  sessions: 4,
  /** A member has a machine, and its role, zone and machine can be changed. */
  memberSettings: 4,
  /** A default replica count that the cluster was too small for is raised when it grows. */
  cappedCounts: 4,
  /** Every change of rules passes `folders/periods.ts`, and a folder's own rules are stored apart from S3's settings. */
  guardedPeriods: 5,
  /** A public ACL counts only if it was asked for since its folder was last unpublished (`folders/public-access.ts`). */
  datedAcls: 5,
  /** Neither a revert nor a restricted key's completed upload causes an eviction. */
  strictEviction: 5,
  /** A deposit of identical bytes gets the default retention, and is a new version if it makes the file public. */
  redepositProtections: 5,
  /** A move leaves a trace while versioning is suspended, even without an undo history. */
  suspendedMoveTraces: 5,
  /** A multipart upload records that it was completed or aborted, and can end only once (`multipart-names.ts`). */
  uploadOutcomes: 5,
  /** A moved version records the name that it came from, so that its history can be followed back. */
  moveOrigins: 5,
  /** A remote's row has its mark, what is unknown there, and the scrub's position (`RemoteEvidence`). */
  remoteEvidence: 5,
  /** A node that is away and being removed does not keep its replicas for the sake of other nodes that are away. */
  awayNodesLeaveAlone: 5,
  /** One command can remove all nodes of a machine. */
  machineRemoval: 5,
  /** The refusal of a membership change names a command, not a route. */
  commandInBusyRefusal: 5,
  /** The meta row counts the changes that clients and operators have made. */
  changeCount: 5,
  /** The catalog keeps the hashes of the root keys that were replaced. */
  replacedRootKeys: 5,
  /** Users, their policies and service accounts, and sessions that can be ended. */
  users: 5,
  /** Versions and delete markers from MinIO keep their ids and times. */
  imports: 5,
  /** The trash and S3's noncurrent versions each have their own period, and a rename passes the gate for periods. */
  separatePeriods: 6,
  /** A remote's `owner` has a form that earlier releases refuse, and deleting in bulk needs proof of sole ownership. */
  provenOwner: 6,
  /** A restored store records its ancestors, if the releases of all its seeds have this level (`tables/lineage.ts`). */
  lineage: 6,
  /** Policies count as written, a bucket policy binds signed requests, and the coordinator alone judges a user's rights. */
  exactPolicies: 6,
  /** Groups, keys without the right to administer, and service accounts that users make or that belong to a key. */
  accounts: 6,
  /** A deposit says itself that its key may not replace a file. */
  addOnlyDeposits: 6,
  /** A bucket may treat keys as MinIO does, end idle uploads, and have a quota (`BucketSettings`). */
  bucketOptions: 6,
  /** Multipart uploads are sorted by their target and have no limit. They note their activity, and expire by the log's check. */
  uploadsByBucket: 6,
  /** Lifecycle rules may select by tag and size, name a date, and keep the newest noncurrent versions. */
  filteredLifecycle: 6,
  /** Each bucket's size and count are stored, and each folder has rows for listings (`tables/folder-entries.ts`). */
  bucketUsage: 6,
  /** Files may be encrypted, and a folder or the store may demand that (`seal.ts`). */
  encryption: 6,
  /** A link is signed with a temporary key, and a key's links can be ended. */
  temporaryKeys: 6,
  /** People who sign in through an identity provider. */
  people: 6,
  /** The store has settings of its own (`tables/store-settings.ts`). */
  storeSettings: 6,
  /** Webhooks, subscriptions and the outbox (`events/`). File commands say how their request came. */
  events: 6,
  /** A policy's name may be long, and have spaces and characters beyond ASCII. */
  freePolicyNames: 7,
  /** A person's row says when its token was issued and under which settings, and an older token does not replace it. */
  datedSignIns: 7,
  /** A webhook records that its variables have switched it off, apart from any other pause. */
  webhookSwitch: 7,
  /** A service account can be edited and disabled. */
  keyEdits: 7,
  /** A policy may name `admin:CreateServiceAccount`, which earlier releases cannot parse. */
  createKeyAction: 7,
  /** A webhook's backlog takes some events above its limit, so that failing ones can be given up in their place. */
  backlogReserve: 7,
  /** A part or an encrypted blob may have a CRC as its digest, which earlier releases would take for damage. */
  crcDigests: 7,
  /** An edit of a bucket's subscriptions may demand that they are still those that its author read. */
  seenSubscriptions: 7,
  /** A user or a person can be an administrator. */
  administrators: 7,
  /** A person can be edited even if a policy of the last sign-in has been removed, or there are very many. */
  personEdits: 7,
  /** An imported administrator's row names the groups that gave the promotion, which ends with the last of them. */
  groupPromotions: 8,
  /** A metadata backup records which files a restore brings back, and a remote when it last lost a replica. */
  backupContents: 8,
  /** A key records who made it. */
  keyMakers: 8,
  /** A bucket's quota never refuses a part that replaces one of the same size. */
  resentParts: 8,
  /** The node that stores a resumable upload applies the limits of the session that ends it. */
  uploadSessionLimits: 8,
  /** A change has the present time even if its name's last change has a later one (`change-times.ts`). */
  presentTimes: 8,
  /** A remote can be the backup, which holds a copy of each file on top of its count (`countedReplica`). */
  backupRemote: 8,
  /** Backups on remotes share runs of rows, wait for their uploads, and may have a history (`remotes/backups.ts`). */
  recoveryPoints: 9,
  /** A remote rule leaves locked versions in the backup, and awaits an administrator (`remotes/opt-outs.ts`). */
  optOuts: 9,
  /** The backup can be a folder, which an older node could not open. */
  folderRemotes: 9,
  /** The store's settings have the targets of notifications. */
  notifications: 9,
  /** An entry is acknowledged once the log's spare has synced it. After a power cut, earlier releases would miss it. */
  oneFlush: 9,
  /** A backup can be a standby. While the store hands over to it, requested changes are refused. */
  standby: 9,
  /** A public statement may name actions that have no effect on a bucket. Earlier releases fail to read such a policy. */
  idleActions: 9,
  /** A remote records how long the cluster has run, and which of its points are being read. */
  historyEvidence: 10,
  /** A check marks only the backups that damage costs a file, and a later check ends those marks. */
  checkedHistory: 10,
  /** What returns from a recovery point keeps its dates, its place on the remote, and its bucket's protections. */
  faithfulReverts: 10,
  /** The backup can have mirrors, and change places with one (`remotes/mirrors.ts`). */
  mirrors: 10,
  /** The backup can be protected (`remotes/protection.ts`). */
  protection: 10,
  /** More than 100 buckets can have a policy (`folders/bucket-policies.ts`). */
  manyBucketPolicies: 10,
  /** A client can have more keys, people, groups and policies, which have indexes and counts. */
  manyKeys: 10,
  /** A service account can be a link to a folder, which counts the bytes that it receives (`access/folder-links.ts`). */
  folderLinks: 10,
  /** Versions, delete markers and moves record who made them (`apply/access/resolve-author.ts`). */
  authors: 10,
  /** A move stores the time of a file that has no `sourceModifiedAt` as that attribute (`apply/decide-edit.ts`). */
  datedMoves: 10,
  /** A remote can be removed without deleting its objects, and the folder rules that name it are removed too. */
  harmlessRemovals: 11,
  /** A backup for which nobody has chosen a history gets one when the cluster reaches this level. */
  historyForOldBackups: 11,
  /** The cluster records a folder's move, and finishes it (`folders/folder-moves.ts`). */
  folderMoves: 11,
  /** A move that copies an S3 version sets `isMove` on its delete marker. A purge of the old name stops there. */
  copiedMoves: 11,
  /** A deleted bucket's settings last as long as its trash (`folders/deleted-buckets.ts`). */
  deletedBuckets: 11,
  /** After a take-over on a remote's own machine, the remote keeps its address for other machines (`networkUrl`). */
  networkUrls: 11,
  /** An edit can drop a file's explicit replica count. */
  countResets: 11,
  /** A remote remembers lost history until an operator acknowledges it (`remotes/lost-history.ts`). */
  acknowledgedLosses: 11,
  /** A mirror's row says whether the mirror has objects in an archive storage class. */
  archivedMirrors: 11,
  /** A rule lowers the replica count of noncurrent versions too (`dueVersionCount`). */
  versionCounts: 11,
  /** A mirror has ownership marks and a scrub, as the backup does. The backup has `RemoteRecord.minRank`. */
  oneKindOfStore: 11,
  /** WebDAV's locks, properties, scratch files and saves by renaming (`webdav/`). */
  webdav: 11,
  /** When the index of denials is full, a new denial is counted in a wider form (`folders/bucket-policies.ts`). */
  widenedDenials: 11,
} as const satisfies Readonly<Record<string, number>>;

export type Feature = keyof typeof featureLevels;

/**
 * Returns `level` if this build supports it.
 * @throws {DepositoError} `data-directory-foreign` if the level needs a newer build.
 */
export function requireKnownLevel(level: number): number {
  if (level <= currentLevel) return level;
  throw new DepositoError(
    "data-directory-foreign",
    `the data was written by a newer deposito: it has level ${level}, and this build supports levels up to ${currentLevel}; start a newer release`,
  );
}

/** Whether `feature` is enabled in a cluster at this level. */
export function hasFeature(level: number, feature: Feature): boolean {
  return level >= featureLevels[feature];
}

export function hasFolderAndVersionRows(level: number): boolean {
  return hasFeature(level, "folderAndVersionRows");
}

export function hasJournal(level: number): boolean {
  return hasFeature(level, "commandJournal");
}
