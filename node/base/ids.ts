/**
 * Branded types for identifiers and counters, with their parsers and generators. The brands let the compiler reject one
 * kind of id where another is expected.
 */

import { InvariantError } from "./invariant.ts";
import { type RandomSource, systemRandom } from "./random-source.ts";

/** A node's name in the configuration: 1 to 32 of `a-z`, `0-9` and `-`, not starting with `-`. */
export type NodeId = Brand<string, "NodeId">;
/** A client (an account): UUID v4. */
export type ClientId = Brand<string, "ClientId">;
/** The bytes of one version of one file: UUID v4, never used twice. */
export type BlobId = Brand<string, "BlobId">;
/** An upload in parts: the id of the node that stores it, a dot, and a UUID v4. */
export type UploadId = Brand<string, "UploadId">;
/** A proposal, with the same id in every retry: UUID v4. */
export type CommandId = Brand<string, "CommandId">;
/** One data directory of a node: UUID v4, generated when the directory is initialised. */
export type Incarnation = Brand<string, "Incarnation">;
/** The cluster that a data directory belongs to: a digest of the founding members, formatted as a UUID. */
export type ClusterId = Brand<string, "ClusterId">;
/** Identifies the catalog state in a backup: 32 hexadecimal digits. */
export type BackupId = Brand<string, "BackupId">;

/** A Raft term. Starts at 0 and increases with every election. */
export type Term = Brand<number, "Term">;
/** The position of an entry in the replicated log, from 1; 0 stands for "before the first". */
export type LogIndex = Brand<number, "LogIndex">;
/** The version of a file: the index of the log entry that last changed it. Increases cluster-wide. */
export type Version = Brand<number, "Version">;
/**
 * The sequence number that a node assigns to a blob that it stores. Stored fields call it `writeSequence`. The number is
 * assigned after the bytes are verified and before they are synced, so blobs can become durable out of order. The
 * numbers increase across restarts, and begin again only in a new data directory.
 */
export type WriteSequence = Brand<number, "WriteSequence">;
/** How many replicas a file should have: an integer ≥ 1. */
export type ReplicaCount = Brand<number, "ReplicaCount">;
/** A SHA-256 digest as 64 lower-case hexadecimal digits. A blob may have a CRC in this form (`hash/blob-digest.ts`). */
export type Sha256 = Brand<string, "Sha256">;

const uuidV4 = /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/;

/** Each parser returns the branded value, or undefined if the input is invalid. */
export const parseNodeId = parserOf<NodeId>(/^[a-z0-9][a-z0-9-]{0,31}$/);
export const parseClientId = parserOf<ClientId>(uuidV4);
export const parseBlobId = parserOf<BlobId>(uuidV4);
export const parseIncarnation = parserOf<Incarnation>(uuidV4);
export const parseClusterId = parserOf<ClusterId>(/^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/);
export const parseLockToken = parserOf<string>(/^[0-9a-f]{20}$/);
export const parseSha256 = parserOf<Sha256>(/^[0-9a-f]{64}$/);
export const parseBackupId = parserOf<BackupId>(/^[0-9a-f]{32}$/);
export function parseUploadId(text: string): UploadId | undefined {
  const dot = text.indexOf(".");
  const isValid = parseNodeId(text.slice(0, dot)) !== undefined && uuidV4.test(text.slice(dot + 1));
  return isValid ? (text as UploadId) : undefined;
}
export function parseReplicaCount(value: number): ReplicaCount | undefined {
  return Number.isSafeInteger(value) && value >= 1 ? (value as ReplicaCount) : undefined;
}

function parserOf<Id extends string>(pattern: RegExp): (text: string) => Id | undefined {
  return (text) => (pattern.test(text) ? (text as Id) : undefined);
}

/** Returns the node that stores the upload. */
export function nodeOfUpload(uploadId: UploadId): NodeId {
  return uploadId.slice(0, uploadId.indexOf(".")) as NodeId;
}

/** Each function brands an integer ≥ 0. They are for internal values only: an invalid value is a bug. */
export const term = brandedInteger<Term>;
export const logIndex = brandedInteger<LogIndex>;
export const version = brandedInteger<Version>;
export const writeSequence = brandedInteger<WriteSequence>;

function brandedInteger<Branded extends number>(value: number): Branded {
  if (Number.isSafeInteger(value) && value >= 0) return value as Branded;
  throw new InvariantError(`expected a non-negative integer, got ${value}`);
}

export const newClientId = newUuid<ClientId>;
export const newBlobId = newUuid<BlobId>;
export const newCommandId = newUuid<CommandId>;
export const newIncarnation = newUuid<Incarnation>;
/** Shorter than a UUID, because a client may cut its `If` header at 200 characters, which two entity tags nearly fill. */
export function newLockToken(random?: RandomSource): string {
  return newUuid(random).replaceAll("-", "").slice(-20);
}
export function newUploadId(node: NodeId, random?: RandomSource): UploadId {
  return `${node}.${newUuid(random)}` as UploadId;
}

function newUuid<Id extends string>(random: RandomSource = systemRandom): Id {
  return random.uuid() as Id;
}

declare const brand: unique symbol;

/** A `T` that only its own parser can create, so that different kinds of `T` cannot be mixed up. */
export type Brand<T, Name extends string> = T & { readonly [brand]: Name };
