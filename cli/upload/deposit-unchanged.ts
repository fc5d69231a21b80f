import { createReadStream } from "node:fs";
import { type FileMetadata, hasMetadata, pickMetadata } from "../../client/base/file-metadata.ts";
import { isUnknownRoute } from "../../client/batch/results.ts";
import type { DepositAnswerJson, FileRecordJson } from "../../client/index.ts";
import type * as MediaTypes from "../../node/base/media-type.ts";
import { chunkBytes, type LocalFile } from "../fs/local-files.ts";
import { isPreconditionFailure, unlessNotFound } from "../remote/resolve-name.ts";
import type { Session } from "../session.ts";
import { compareBytes, type FileWithRecord } from "./remote-records.ts";

/** How files shall be deposited. */
export interface DepositSettings extends FileMetadata {
  readonly ifMatch?: string | undefined;
  readonly ifNoneMatch?: string | undefined;
  /** So long for replicas that are missing, once there are as many as make it safe; not at all if left out. */
  readonly waitMs?: number | undefined;
}

/** Deposits a file without sending it, where the cluster has its bytes; undefined where they must be sent. */
export async function depositIfUnchanged(
  session: Session,
  entry: FileWithRecord,
  { ifMatch, ifNoneMatch, ...settings }: DepositSettings,
): Promise<DepositAnswerJson | undefined> {
  if (ifMatch !== undefined || ifNoneMatch !== undefined) return undefined; // for the cluster to decide
  if (isUnreadable(entry.record)) return undefined;
  const { signal } = session;
  const { file } = entry;
  const { record, isSame, bytes } = await compareBytes(session, entry);
  if (record === undefined || !isSame || isUnreadable(record)) return undefined;
  const contentType = settings.contentType ?? (await detectContentType(file, record, bytes, signal));
  // The type is sent only to change it: another program may have chosen one since the record was read.
  const isTypeKept = settings.contentType === undefined && contentType === record.contentType;
  return await depositByDigest(session, record, {
    ...pickMetadata(settings),
    contentType: isTypeKept ? undefined : contentType,
  });
}

/**
 * Deposits the bytes of `record` by their digest; undefined where they must be sent. The cluster has to see the deposit even if
 * nothing differs: it renews the file's age, and turns a default replica count into a chosen one.
 */
export async function depositByDigest(
  session: Session,
  record: FileRecordJson,
  metadata: FileMetadata,
): Promise<DepositAnswerJson | undefined> {
  const { name, sha256, size } = record;
  const isUnchanged = hasMetadata(record, withoutSourceMetadata(metadata));
  try {
    const result = await session.batch().putByDigest({ ...metadata, name, sha256, size });
    return result !== undefined && isUnchanged ? { ...result, outcome: "unchanged" } : result;
  } catch (error) {
    // No condition was sent, so this one is that of an add-only key. Nodes without the route have no rules, and so no ages.
    const isAddOnly = isPreconditionFailure(error);
    if (!isAddOnly && !isUnknownRoute(error)) throw error;
    if (!isUnchanged) return undefined;
    if (isAddOnly) warnNotRenewed(session);
    return { ...record, outcome: "unchanged" };
  }
}

const warned = new WeakSet<Session>();

function warnNotRenewed(session: Session): void {
  if (!warned.has(session)) session.output.note(session.output.texts.notRenewed);
  warned.add(session);
}

/**
 * What stands there after a condition has failed, if it is what was wished: a command that is repeated has nothing left to do
 * (RFC 9110 §13.1.1).
 */
export async function findMatchingDeposit(
  session: Session,
  { file }: FileWithRecord,
  settings: DepositSettings,
): Promise<DepositAnswerJson | undefined> {
  const current = await unlessNotFound(session.client().stat(file.name, { signal: session.signal }));
  const { record, isSame } = await compareBytes(session, { file, record: current, fetchedAtMs: performance.now() });
  // Empty files are deposited as locks: there another program has won.
  if (record === undefined || !isSame || isUnreadable(record) || record.size === 0) return undefined;
  return hasMetadata(record, withoutSourceMetadata(settings)) ? { ...record, outcome: "unchanged" } : undefined;
}

/** Without what is said of the file here, which may be touched or copied, and has the same bytes. */
function withoutSourceMetadata(metadata: FileMetadata): FileMetadata {
  return { ...metadata, sourceModifiedAt: undefined, sourceMode: undefined };
}

/** The record outlives its last replica: only the bytes bring the file back. */
export function isUnreadable(record: Pick<FileRecordJson, "state"> | undefined): boolean {
  return record?.state === "lost" || record?.state === "unreachable";
}

/** Loaded once, when a file needs it: its list of types is long. */
let mediaTypes: Promise<typeof MediaTypes> | undefined;

/** The content type of the record; where that is the unknown one, what the name and the bytes say. */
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
