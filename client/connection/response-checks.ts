/**
 * Checks that a response really comes from a deposito node. A login page, a proxy or another server at the same address
 * may return 200 for everything. The checks use only fields that every supported node sends, and allow extra fields from
 * newer nodes.
 */

import { parseDigestHeader } from "../base/sha256.ts";
import { unexpectedResponse } from "../errors.ts";
import type { IncomingResponse } from "../transport/request.ts";
import type { OnActivity } from "../upload/keep-alive-stream.ts";
import type { AccessAnswer } from "../wire/access-check.ts";
import type { Bucket, BucketPage, CleanupStep, SpacePage } from "../wire/bucket.ts";
import type { PublicFolderJson, PublicFolders } from "../wire/publish.ts";
import type { AllRules, FolderRulesJson, RulesMovedJson, RulesPlanJson } from "../wire/rules.ts";
import type { StoreSettingsJson } from "../wire/store-settings.ts";
import type { Group, GroupList, User, UserList } from "../wire/user.ts";
import type {
  FolderReverted,
  PastPage,
  PointList,
  PointReverted,
  PointSearchPage,
  Purged,
  VersionPage,
} from "../wire/versions.ts";
import type { WhatIfJson } from "../wire/what-if.ts";
import type {
  ClientAccount,
  ClientKeys,
  ClientPage,
  ClientRemoval,
  ClusterStatusJson,
  ClusterTrafficJson,
  DepositAnswerJson,
  EditPlanJson,
  FileRecordJson,
  GroupLevel,
  Leadership,
  MachineRemovalJson,
  MadeKey,
  NodeMembershipJson,
  RecordPage,
  RegisteredClient,
  RotatedSecret,
  UnsafeFilePage,
  UsagePage,
} from "../wire.ts";

/** The members that a JSON response must have, with their types. */
export type Shape<T> = { readonly [Member in keyof T]?: "string" | "number" | "list" };

export const accessAnswer: Shape<AccessAnswer> = { answer: "string", action: "string", path: "string" };
export const account: Shape<ClientAccount> = { clientId: "string" };
export const bucket: Shape<Bucket> = { name: "string", trashDays: "number" };
export const bucketPage: Shape<BucketPage> = { buckets: "list" };
export const clientRemoval: Shape<ClientRemoval> = { clientId: "string", files: "number" };
export const clientKeys: Shape<ClientKeys> = { keys: "list" };
export const createdKey: Shape<MadeKey> = { keyId: "string", secret: "string" };
export const clientPage: Shape<ClientPage> = { clients: "list" };
export const clusterStatus: Shape<ClusterStatusJson> = { nodes: "list" };
export const editPlan: Shape<EditPlanJson> = { copyTo: "list", freeOn: "list" };
export const clusterLevel: Shape<GroupLevel> = { level: "number" };
export const storeSettings: Shape<StoreSettingsJson> = { idleUploadsDays: "number" };
export const group: Shape<Group> = { name: "string", members: "list" };
export const groupList: Shape<GroupList> = { groups: "list" };
export const leadership: Shape<Leadership> = { term: "number" };
export const machineRemoval: Shape<MachineRemovalJson> = { membership: "string", nodes: "list" };
export const membership: Shape<NodeMembershipJson> = { id: "string", membership: "string" };
export const newSecret: Shape<RegisteredClient & RotatedSecret> = { clientId: "string", secret: "string" };
export const publicFolder: Shape<PublicFolderJson> = { folder: "string", name: "string" };
export const publicFolders: Shape<PublicFolders> = { folders: "list" };
export const record: Shape<FileRecordJson> = { name: "string", sha256: "string" };
export const deposited: Shape<DepositAnswerJson> = { ...record, outcome: "string" };
export const recordPage: Shape<RecordPage> = { records: "list", prefixes: "list" };
export const allRules: Shape<AllRules> = { folders: "list" };
export const folderRules: Shape<FolderRulesJson> = { folder: "string" };
export const rulesMoved: Shape<RulesMovedJson> = { outcome: "string" };
export const rulesPlan: Shape<RulesPlanJson> = { files: "number" };
export const versionPage: Shape<VersionPage> = { versions: "list" };
export const pastPage: Shape<PastPage> = { files: "list", prefixes: "list" };
export const folderReverted: Shape<FolderReverted> = { reverted: "number" };
export const pointList: Shape<PointList> = { points: "list" };
export const pointSearchPage: Shape<PointSearchPage> = { files: "list", points: "list", unknownPoints: "list" };
export const pointReverted: Shape<PointReverted> = { revertedNames: "list" };
export const spacePage: Shape<SpacePage> = { folders: "list" };
export const cleanupStep: Shape<CleanupStep> = { count: "number", asOf: "string" };
export const purged: Shape<Purged> = { versions: "number" };
export const traffic: Shape<ClusterTrafficJson> = { samples: "list" };
export const unsafeFilePage: Shape<UnsafeFilePage> = { files: "list" };
export const user: Shape<User> = { name: "string", rights: "list" };
export const userList: Shape<UserList> = { users: "list" };
export const whatIf: Shape<WhatIfJson> = { nodes: "list", folders: "list" };
export const usagePage: Shape<UsagePage> = { files: "number", folders: "list" };

export function hasShape<T>(value: unknown, shape: Shape<T>): value is T {
  if (typeof value !== "object" || value === null) return false;
  const members = new Map(Object.entries(value));
  return Object.entries(shape).every(([name, kind]) => {
    const member: unknown = members.get(name);
    return kind === "list" ? Array.isArray(member) : typeof member === kind;
  });
}

/** Whether a response has the headers that nodes always send. Used for responses without a body. */
export function hasNodeHeaders({ headers }: IncomingResponse): boolean {
  return (
    headers.has("x-request-id") &&
    headers.get("referrer-policy")?.includes("no-referrer") === true &&
    headers.get("content-security-policy")?.includes("default-src 'none'; frame-ancestors 'none'") === true
  );
}

/**
 * Checks that a response carries file content, or is a node's 304 Not Modified.
 * @throws {DepositoProblem} `unexpected-answer`
 */
export function requireFile({ response, endpoint }: OpenResponse): void {
  const { status, headers } = response;
  const field = (name: string) => headers.get(name) ?? "";
  const isFile =
    status === 304
      ? /^(W\/)?"[0-9a-f]{64}/.test(field("etag"))
      : /^\d+$/.test(field("deposito-version")) && parseDigestHeader(field("repr-digest")) !== undefined;
  if (!isFile) throw unexpectedResponse(response, endpoint, "without a file");
}

/** The state of a resumable upload. */
export interface UploadStatus {
  readonly offset: number;
  /** Set once the file is deposited. */
  readonly outcome: string | null;
  readonly etag: string | null;
  readonly version: number;
  /** False if the node says that the caller may not read the deposited file. */
  readonly mayRead: boolean;
}

/** @throws {DepositoProblem} `unexpected-answer` */
export function readUploadStatus({ response, endpoint }: OpenResponse): UploadStatus {
  const { headers } = response;
  const [offset, outcome, etag] = ["upload-offset", "deposito-outcome", "etag"].map((name) => headers.get(name));
  if (!headers.has("tus-resumable") || !/^\d+$/.test(offset ?? ""))
    throw unexpectedResponse(response, endpoint, "without the upload offset");
  return {
    offset: Number(offset),
    outcome: outcome ?? null,
    etag: etag ?? null,
    version: Number(headers.get("deposito-version")),
    mayRead: headers.get("deposito-may-read") !== "false",
  };
}

/** Returns the path of a newly created upload. @throws {DepositoProblem} `unexpected-answer` */
export function readUploadPath({ response, endpoint }: OpenResponse): string {
  const [path] = /\/v1\/uploads\/[^/?#]+$/.exec(response.headers.get("location") ?? "") ?? [];
  if (response.status !== 201 || path === undefined)
    throw unexpectedResponse(response, endpoint, "without creating an upload");
  return path;
}

/** A response whose body has not been read yet, and the endpoint that sent it. */
export interface OpenResponse {
  readonly response: IncomingResponse;
  readonly endpoint: string;
  /** Resets the idle timer. The `read` callback of `Connection.request` must call this for each chunk of the body. */
  readonly onActivity: OnActivity;
}
