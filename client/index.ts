// The library, for depositing files and operating a cluster, in Node and in browsers.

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
export type { Together } from "./batch/batching-client.ts";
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
export { type BrokenAttempt, DepositoProblem, DigestMismatch, NodesUnreachable } from "./errors.ts";
export type { ClusterEvent } from "./operations/cluster-events.ts";
export type { CopyOptions } from "./operations/copy.ts";
export type { CommonPrefix } from "./operations/listing.ts";
export type { Rules } from "./operations/rules.ts";
export type { Usage } from "./operations/usage.ts";
export type {
  FolderRevertOptions,
  FolderRevertResult,
  FolderRevertSums,
  PurgeSums,
  Versions,
} from "./operations/versions.ts";
export { OperatorClient, type OperatorOptions } from "./operator-client.ts";
export type { PublicFolderJson, Publishing } from "./publish-wire.ts";
export type { FolderRulesJson, RulesEdit, RulesPlanJson } from "./rules-wire.ts";
export type { PausedUpload, PutOptions } from "./upload/deposit.ts";
export type { Progress } from "./upload/upload-source.ts";
export type { FileVersion, HistoryEvent } from "./versions-wire.ts";
export type { WhatIfJson } from "./what-if-wire.ts";
export type {
  AddNodeRequest,
  ClientAccount,
  ClientEdit,
  ClientEntry,
  ClientKey,
  ClientRemoval,
  ClusterNodeJson,
  ClusterStatusJson,
  ClusterTrafficJson,
  DepositAnswerJson,
  EditPlanJson,
  EditRequest,
  EmptyingJson,
  FileProgress,
  FileRecordJson,
  FolderUsage,
  GroupLevel,
  Leadership,
  MadeKey,
  NewKey,
  NodeMembershipJson,
  NodeStateJson,
  RecordPage,
  RegisteredClient,
  RepairProgress,
  RotatedSecret,
  UnsafeFileJson,
} from "./wire.ts";
