import { parseDigestHeader } from "../base/sha256.ts";
import { unexpectedResponse } from "../errors.ts";
import type { PublicFolderJson, PublicFolders } from "../publish-wire.ts";
import type { AllRules, FolderRulesJson, RulesPlanJson } from "../rules-wire.ts";
import type { OnActivity } from "../upload/keep-alive-stream.ts";
import type { FolderReverted, Purged, VersionPage } from "../versions-wire.ts";
import type { WhatIfJson } from "../what-if-wire.ts";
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
  MadeKey,
  NodeMembershipJson,
  RecordPage,
  RegisteredClient,
  RotatedSecret,
  UnsafeFilePage,
  UsagePage,
} from "../wire.ts";

// How an answer is known to be a node's: a login page, a proxy or another server at the same address may say 200 to
// everything. Only what all released nodes send is looked at, because newer ones may send more.

/** Some members of a JSON answer, and what they are. */
export type Shape<T> = { readonly [Member in keyof T]?: "string" | "number" | "list" };

export const account: Shape<ClientAccount> = { clientId: "string" };
export const clientRemoval: Shape<ClientRemoval> = { clientId: "string", files: "number" };
export const clientKeys: Shape<ClientKeys> = { keys: "list" };
export const createdKey: Shape<MadeKey> = { keyId: "string", secret: "string" };
export const clientPage: Shape<ClientPage> = { clients: "list" };
export const clusterStatus: Shape<ClusterStatusJson> = { nodes: "list" };
export const editPlan: Shape<EditPlanJson> = { copyTo: "list", freeOn: "list" };
export const clusterLevel: Shape<GroupLevel> = { level: "number" };
export const leadership: Shape<Leadership> = { term: "number" };
export const membership: Shape<NodeMembershipJson> = { id: "string", membership: "string" };
export const newSecret: Shape<RegisteredClient & RotatedSecret> = { clientId: "string", secret: "string" };
export const publicFolder: Shape<PublicFolderJson> = { folder: "string", name: "string" };
export const publicFolders: Shape<PublicFolders> = { folders: "list" };
export const record: Shape<FileRecordJson> = { name: "string", sha256: "string" };
export const deposited: Shape<DepositAnswerJson> = { ...record, outcome: "string" };
export const recordPage: Shape<RecordPage> = { records: "list", prefixes: "list" };
export const allRules: Shape<AllRules> = { folders: "list" };
export const folderRules: Shape<FolderRulesJson> = { folder: "string" };
export const rulesPlan: Shape<RulesPlanJson> = { files: "number" };
export const versionPage: Shape<VersionPage> = { versions: "list" };
export const folderReverted: Shape<FolderReverted> = { reverted: "number" };
export const purged: Shape<Purged> = { versions: "number" };
export const traffic: Shape<ClusterTrafficJson> = { samples: "list" };
export const unsafeFilePage: Shape<UnsafeFilePage> = { files: "list" };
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

/** Whether an answer without a body has the header fields that nodes give each of theirs. */
export function hasNodeHeaders({ headers }: Response): boolean {
  return (
    headers.has("x-request-id") &&
    headers.get("referrer-policy")?.includes("no-referrer") === true &&
    headers.get("content-security-policy")?.includes("default-src 'none'; frame-ancestors 'none'") === true
  );
}

/** Checks an answer with bytes of a file, or that these are unchanged. @throws {DepositoProblem} `unexpected-answer` */
export function requireFile({ response, endpoint }: OpenResponse): void {
  const { status, headers } = response;
  const field = (name: string) => headers.get(name) ?? "";
  const isFile =
    status === 304
      ? /^(W\/)?"[0-9a-f]{64}/.test(field("etag"))
      : /^\d+$/.test(field("deposito-version")) && parseDigestHeader(field("repr-digest")) !== undefined;
  if (!isFile) throw unexpectedResponse(response, endpoint, "and no file");
}

/** The state of an upload in parts. */
export interface UploadStatus {
  readonly offset: number;
  /** Set once the file is deposited. */
  readonly outcome: string | null;
  readonly etag: string | null;
  readonly version: number;
}

/** @throws {DepositoProblem} `unexpected-answer` */
export function readUploadStatus({ response, endpoint }: OpenResponse): UploadStatus {
  const { headers } = response;
  const [offset, outcome, etag] = ["upload-offset", "deposito-outcome", "etag"].map((name) => headers.get(name));
  if (!headers.has("tus-resumable") || !/^\d+$/.test(offset ?? ""))
    throw unexpectedResponse(response, endpoint, "and not how far the upload is");
  return {
    offset: Number(offset),
    outcome: outcome ?? null,
    etag: etag ?? null,
    version: Number(headers.get("deposito-version")),
  };
}

/** The path of an upload that was begun. @throws {DepositoProblem} `unexpected-answer` */
export function readUploadPath({ response, endpoint }: OpenResponse): string {
  const [path] = /\/v1\/uploads\/[^/?#]+$/.exec(response.headers.get("location") ?? "") ?? [];
  if (response.status !== 201 || path === undefined) throw unexpectedResponse(response, endpoint, "and no upload");
  return path;
}

/** An answer whose body is still to be read, and its node. */
export interface OpenResponse {
  readonly response: Response;
  readonly endpoint: string;
  /** The reader must call this within `request` when a part of the body has arrived. */
  readonly onActivity: OnActivity;
}
