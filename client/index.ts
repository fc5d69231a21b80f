// The public API of the `deposito-client` package: typed clients that store files and operate a cluster, in Node and in
// browsers.

export { isBucketName, suggestBucketName } from "./base/bucket-names.ts";
export { type LinkKind, visitFolder } from "./base/folder-links.ts";
export type { RequestFilter } from "./base/request-filter.ts";
export type { Right } from "./base/rights.ts";
export { type Action, allows, presetActions } from "./base/rights.ts";
export type { Bytes, Source } from "./base/source.ts";
export type {
  EditOptions,
  EditResult,
  FileToEdit,
  FileToRemove,
  Moved,
  MoveOptions,
  RemovalResult,
} from "./batch/batch-changes.ts";
export type { FileToGet, GetResult } from "./batch/batch-gets.ts";
export type { PutManyOptions, PutResult } from "./batch/batch-puts.ts";
export type { BatchingClient } from "./batch/batching-client.ts";
export type { Many } from "./batch/in-batches.ts";
export type { FailedFile } from "./batch/results.ts";
export type { FileToPut } from "./batch/upload-archive.ts";
export type { UnsafeFilesOptions } from "./cluster-view.ts";
export type { Abortable, ConnectionOptions } from "./connection/connection.ts";
export type { Retry, RetryOptions } from "./connection/retry-policy.ts";
export {
  type ClientOptions,
  DepositoClient,
  type PageOptions,
  type RegisterOptions,
} from "./deposito-client.ts";
export type { ArchiveOptions } from "./download/archive.ts";
export type { ByteRange, GetOptions, Retrieval } from "./download/retrieval.ts";
export { ConsentRequired, DepositoProblem, DigestMismatch, type FailedAttempt, NodesUnreachable } from "./errors.ts";
export type { ClusterEvent, WatchEvent } from "./operations/cluster-events.ts";
export type { CopyOptions } from "./operations/copy.ts";
export type { FileFilter } from "./operations/file-filter.ts";
export type { FolderLinks } from "./operations/folder-links.ts";
export type { FolderMove, FolderMoveOptions, Folders } from "./operations/folder-moves.ts";
export type { CommonPrefix } from "./operations/listing.ts";
export type { Mirrors } from "./operations/mirrors.ts";
export type { Notifications } from "./operations/notifications.ts";
export type { Policies } from "./operations/policies.ts";
export type {
  BackupProgress,
  RemotePruning,
  Remotes,
  RemoteVerification,
  RemoveRemoteOptions,
} from "./operations/remotes.ts";
export type { PointRevertOptions, PointRevertResult } from "./operations/revert-to-point.ts";
export type { Rules, RulesMoved, RulesStayReason } from "./operations/rules.ts";
export type { LinkOptions } from "./operations/share-link.ts";
export type {
  CleanupOptions,
  CleanupPlan,
  CleanupSums,
  CleanupTarget,
  Space,
  SpaceReport,
} from "./operations/space.ts";
export type { Usage } from "./operations/usage.ts";
export type {
  FolderRevertOptions,
  FolderRevertResult,
  FolderRevertSums,
  PastOptions,
  PointSearchOptions,
  PurgeOptions,
  PurgeSums,
  Versions,
} from "./operations/versions.ts";
export type { Webhooks } from "./operations/webhooks.ts";
export { OperatorClient, type OperatorOptions, type RootKeyOptions } from "./operator-client.ts";
export type { PausedUpload, PutOptions } from "./upload/deposit.ts";
export type { Progress } from "./upload/upload-source.ts";
export type { AccessAnswer, AccessQuestion } from "./wire/access-check.ts";
export type { AuthorJson } from "./wire/author.ts";
export type {
  Bucket,
  BucketDetails,
  BucketEdit,
  BucketEditPlan,
  BucketLifecycle,
  BucketPage,
  BucketSubscriptions,
  BucketVersioning,
  FolderSpace,
  LifecycleRuleJson,
  NewBucket,
  SubscriptionJson,
  SubscriptionsEdit,
  VersioningEdit,
  VersioningPlan,
} from "./wire/bucket.ts";
export type { Consequence } from "./wire/consequence.ts";
export type { EncryptionKeyChangeJson, EncryptionKeysJson } from "./wire/encryption-keys.ts";
export type {
  CreatedFolderLink,
  FolderLinkJson,
  FolderLinkList,
  FolderLinkRequest,
  FolderLinksQuery,
  OwnLinkJson,
} from "./wire/folder-links.ts";
export type { MovedFile, MoveStep } from "./wire/folder-moves.ts";
export type {
  DomainCostJson,
  FailureCostJson,
  HealthProblemJson,
  HealthStepJson,
  NotifyTargetJson,
  NotifyTest,
} from "./wire/health.ts";
export type { InvitationJson, InvitationRequest } from "./wire/invitation.ts";
export type { ClusterJobsJson, JobJson } from "./wire/jobs.ts";
export type { FoldersQuery, PageRequest } from "./wire/list-page.ts";
export type {
  AddedMirror,
  AddMirrorRequest,
  MirrorEdit,
  MirrorJson,
  MirrorProgress,
  PromotionRequest,
} from "./wire/mirrors.ts";
export type { PlainCountJson, PlainFilesJson } from "./wire/plain-files.ts";
export type {
  BucketPolicy,
  BucketPolicyList,
  Policy,
  PolicyContent,
  PolicyDraft,
  PolicyFolders,
  PolicyList,
  PolicyPreview,
} from "./wire/policy.ts";
export type { PublicFolderJson, PublicFolders, Publishing as PublishOptions } from "./wire/publish.ts";
export type { BackupStatusJson, MirrorStatusJson, RemoteStatusJson } from "./wire/remote-status.ts";
export type {
  AddedRemote,
  AddRemoteRequest,
  BackupSelection,
  ChangedRemote,
  ListedBackup,
  RemoteBackup,
  RemoteEdit,
  RemoteJson,
  RemoteRemoval,
} from "./wire/remotes.ts";
export type {
  FailedRequestJson,
  LiveRequestsJson,
  RecentFailuresJson,
  RequestActivityJson,
  RequestRecordJson,
} from "./wire/requests.ts";
export type { RightExceptions } from "./wire/right.ts";
export type { FolderRulesJson, OptOutJson, RulesEdit, RulesPlanJson, RulesSummary } from "./wire/rules.ts";
export type { SessionJson, SessionRequest } from "./wire/session.ts";
export type { StoreSettingsEdit, StoreSettingsJson } from "./wire/store-settings.ts";
export type {
  Group,
  GroupEdit,
  GroupList,
  NewGroup,
  NewUser,
  PasswordChange,
  User,
  UserEdit,
  UserList,
} from "./wire/user.ts";
export type {
  FileVersion,
  HistoryEvent,
  PastFile,
  PastPage,
  PointSearchPage,
  RecoveryPoint,
  SavedFile,
} from "./wire/versions.ts";
export type { WebhookDefinition, WebhookJson, WebhookTest } from "./wire/webhook.ts";
export type { WhatIfJson } from "./wire/what-if.ts";
export type {
  AddNodeRequest,
  ClientAccount,
  ClientEdit,
  ClientEntry,
  ClientKey,
  ClientKeys,
  ClientRemoval,
  ClusterNodeJson,
  ClusterStatusJson,
  ClusterTrafficJson,
  DepositAnswerJson as DepositResult,
  EditPlanJson,
  EditRequest,
  EmptyingJson,
  FileProgress,
  FileRecordJson,
  FolderUsage,
  GroupLevel as ClusterLevel,
  KeyRequest,
  Leadership,
  MachineRemovalJson,
  MadeKey as CreatedKey,
  NewKey,
  NodeEdit,
  NodeMembershipJson,
  NodePruning,
  NodeStateJson,
  PartialMark,
  RecordPage,
  RegisteredClient,
  RepairProgress,
  RotatedSecret,
  UnsafeFileJson,
} from "./wire.ts";
