/**
 * Avoids uploading a file whose bytes the cluster already has: deposits it by digest, which sends only the metadata.
 */

import { createReadStream } from "node:fs";
import { type FileMetadata, hasMetadata, pickMetadata } from "../../client/base/file-metadata.ts";
import type { DepositResult, FileRecordJson } from "../../client/index.ts";
import type * as MediaTypes from "../../node/base/media-type.ts";
import { chunkBytes, type LocalFile } from "../fs/local-files.ts";
import type { Session } from "../session.ts";
import { isPreconditionFailure, unlessNotFound } from "../stored-files/resolve-name.ts";
import { compareBytes, type FileWithRecord } from "./remote-records.ts";

/** The metadata, conditions and wait time of a deposit. */
export interface DepositSettings extends FileMetadata {
  readonly ifMatch?: string | undefined;
  readonly ifNoneMatch?: string | undefined;
  /** How long to wait for the remaining replicas after the deposit is acknowledged. Default: do not wait. */
  readonly waitMs?: number | undefined;
}

/** Deposits a file by digest if the cluster has its bytes. Returns undefined if the bytes must be uploaded. */
export async function depositIfUnchanged(
  session: Session,
  entry: FileWithRecord,
  { ifMatch, ifNoneMatch, ...settings }: DepositSettings,
): Promise<DepositResult | undefined> {
  if (ifMatch !== undefined || ifNoneMatch !== undefined) return undefined; // only the cluster can evaluate a condition
  if (isUnreadable(entry.record)) return undefined;
  const { signal } = session;
  const { file } = entry;
  const { record, finding, bytes } = await compareBytes(session, entry);
  if (record === undefined || finding !== "same" || isUnreadable(record)) return undefined;
  const contentType = settings.contentType ?? (await detectContentType(file, record, bytes, signal));
  // Send the content type only to change it, because another program may have set one since the record was read.
  const isTypeKept = settings.contentType === undefined && contentType === record.contentType;
  return await depositByDigest(session, record, {
    ...pickMetadata(settings),
    contentType: isTypeKept ? undefined : contentType,
  });
}

/**
 * Deposits the bytes of `record` by their digest. Returns undefined if the bytes must be uploaded. The request is
 * needed even if nothing differs: it resets the file's age, and makes a default replica count explicit.
 */
export async function depositByDigest(
  session: Session,
  record: FileRecordJson,
  metadata: FileMetadata,
): Promise<DepositResult | undefined> {
  const { name, sha256, size } = record;
  const isUnchanged = hasMetadata(record, withoutSourceMetadata(metadata));
  try {
    const result = await session.batch().putByDigest({ ...metadata, name, sha256, size });
    return result !== undefined && isUnchanged ? { ...result, outcome: "unchanged" } : result;
  } catch (error) {
    // No condition was sent, so a failed precondition means an add-only key.
    if (!isPreconditionFailure(error)) throw error;
    if (!isUnchanged) return undefined;
    warnNotRenewed(session);
    return { ...record, outcome: "unchanged" };
  }
}

const warned = new WeakSet<Session>();

function warnNotRenewed(session: Session): void {
  if (!warned.has(session)) session.output.note(session.output.texts.notRenewed);
  warned.add(session);
}

/**
 * After a failed precondition, returns the existing record if it already matches the requested deposit. This makes a
 * repeated command idempotent (RFC 9110 §13.1.1).
 */
export async function findMatchingDeposit(
  session: Session,
  { file }: FileWithRecord,
  settings: DepositSettings,
): Promise<DepositResult | undefined> {
  const current = await unlessNotFound(session.client().stat(file.name, { signal: session.signal }));
  const { record, finding } = await compareBytes(session, { file, record: current, fetchedAtMs: performance.now() });
  // Empty files are used as locks, so a matching empty file means that another program holds the lock.
  if (record === undefined || finding !== "same" || isUnreadable(record) || record.size === 0) return undefined;
  return hasMetadata(record, withoutSourceMetadata(settings)) ? { ...record, outcome: "unchanged" } : undefined;
}

/** Drops the source time and permissions, which `touch` or a copy changes without changing the bytes. */
function withoutSourceMetadata(metadata: FileMetadata): FileMetadata {
  return { ...metadata, sourceModifiedAt: undefined, sourceMode: undefined };
}

/** Whether no replica of the file is readable. The record still exists, but only a new upload restores the bytes. */
export function isUnreadable(record: Pick<FileRecordJson, "state"> | undefined): boolean {
  return record?.state === "lost" || record?.state === "unreachable";
}

/** Loaded on first use, because the list of media types is large. */
let mediaTypes: Promise<typeof MediaTypes> | undefined;

/** Returns the record's content type. If that is the generic default, detects the type from the name and the bytes. */
async function detectContentType(
  { path, name }: LocalFile,
  { contentType }: FileRecordJson,
  bytes: Uint8Array | undefined,
  signal: AbortSignal,
): Promise<string> {
  mediaTypes ??= import("../../node/base/media-type.ts");
  const { mediaTypeOf, TextDetector, defaultMediaType } = await mediaTypes;
  if (contentType !== defaultMediaType) return contentType;
  const check = new TextDetector();
  for await (const chunk of bytes === undefined
    ? createReadStream(path, { highWaterMark: chunkBytes, signal })
    : [bytes]) {
    check.update(chunk as Buffer);
    if (!check.mayBeText) break;
  }
  return mediaTypeOf(name, check.isText);
}
