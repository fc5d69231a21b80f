// The library, for depositing files and operating a cluster, in Node and in browsers.
export type { ArchiveOptions } from "./archive.ts";
export type { ClusterEvent } from "./cluster-events.ts";
export type { UnsafeFilesOptions } from "./cluster-view.ts";
export type { Abortable, ConnectionOptions } from "./connection.ts";
export type { CopyOptions } from "./copy.ts";
export type { PausedUpload, PutOptions } from "./deposit.ts";
export {
  type ClientOptions,
  DepositoClient,
  type PageOptions,
  type RegisterOptions,
} from "./deposito-client.ts";
export { type BrokenAttempt, DepositoProblem, DigestMismatch, NodesUnreachable } from "./errors.ts";
export type { FolderRulesJson, RulesEdit, RulesPlanJson } from "./folder-rules.ts";
export type { FileVersion, HistoryEvent } from "./former-versions.ts";
export type { CommonPrefix } from "./listing.ts";
export type { FileToPut } from "./many/archive-of.ts";
export type {
  EditOptions,
  EditResult,
  FileToEdit,
  FileToRemove,
  Moved,
  MoveOptions,
  RemovalResult,
} from "./many/change-many.ts";
export type { FileToGet, GetResult } from "./many/get-many.ts";
export type { Many } from "./many/in-groups.ts";
export type { PutManyOptions, PutResult } from "./many/put-many.ts";
export type { FailedFile } from "./many/results.ts";
export type { Together } from "./many/together.ts";
export { OperatorClient, type OperatorOptions } from "./operator-client.ts";
export type { Retry, RetryOptions } from "./patience.ts";
export type { PublicFolderJson, Publishing } from "./public-folders.ts";
export type { ByteRange, GetOptions, Retrieval } from "./retrieval.ts";
export type { Rules } from "./rules.ts";
export type { Progress } from "./sent-source.ts";
export type { Bytes, Source } from "./source.ts";
export type { Usage } from "./usage.ts";
export type { FolderRevertOptions, FolderRevertResult, FolderRevertSums, PurgeSums, Versions } from "./versions.ts";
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
