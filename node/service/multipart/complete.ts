/**
 * Completes a multipart upload: joins the listed parts into one file with a single deposit, and removes the upload.
 *
 *   stored response? ── no ──► read the upload and its parts ──► `plan` ──► deposit ──► `confirm` ──► remove the upload
 *          │ yes                             │ any of these is refused                      ▲
 *          │                                 ▼                                              │
 *          └───────────────────► has another request completed it? ── yes ──────────────────┘
 *
 * The deposit's log entry also ends the upload, so at most one completion or abort succeeds. A retry that arrives
 * during the deposit waits for it, and then starts over (`running-completions.ts`).
 */

import { hash } from "node:crypto";
import { type ErrorCode, hasCode } from "../../base/errors.ts";
import type { CompletedUpload, Preconditions } from "../../catalog/commands/command-types.ts";
import { pickMetadata } from "../../catalog/model/file-metadata.ts";
import { uploadName } from "../../catalog/model/multipart-names.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { FileAttributes, FileRecord } from "../../catalog/model/types.ts";
import { hideDigests } from "../../encryption/digests.ts";
import type { FileEncryption } from "../../encryption/types.ts";
import { unauthenticated } from "../access/authentication.ts";
import { RequestIdempotency } from "../request/idempotency.ts";
import { type Joining, joinParts } from "./joined-parts.ts";
import { NoSuchUploadError } from "./no-such-upload.ts";
import type { Attempt } from "./running-completions.ts";
import {
  type ClientUploads,
  completedUpload,
  listParts,
  readUploadToWrite,
  removeUpload,
  type Upload,
} from "./upload-store.ts";

export interface CompletionRequest extends Pick<Attempt, "blobId" | "onAttempt"> {
  /** The file that the upload creates. */
  readonly name: FileName;
  readonly id: string;
  /**
   * Checks the request against the upload, and picks the listed parts.
   * @throws {DepositoError} `digest-mismatch` if the stored parts are not the listed ones; any other refusal
   */
  plan(upload: Upload, storedParts: readonly FileRecord[]): Promise<CompletionPlan>;
  /** Throws unless the upload's result is the file that this request asks for. Another request may have made it. */
  confirm(completed: Completed): Promise<void>;
}

export interface CompletionPlan extends Pick<Joining, "parts" | "inspector"> {
  /** Undefined also if the request lacks the customer's key. */
  readonly encryption: FileEncryption | undefined;
  /** Each one replaces the condition with which the upload was created. */
  readonly preconditions: Preconditions;
  /** The file's ETag and checksums, as readers see them. Called after the inspector has ended. */
  readonly attributes: () => FileAttributes;
}

interface Completed {
  readonly record: FileRecord;
  /** The request has found the file, and deposited nothing. */
  readonly isRetry: boolean;
}

interface Completion extends CompletionRequest {
  readonly uploads: ClientUploads;
  readonly uploadFile: FileName;
  readonly idempotency: RequestIdempotency;
}

/** The codes with which a completion fails when another request has completed the upload. */
const overtakenCodes: readonly ErrorCode[] = [
  "upload-not-found",
  "file-not-found",
  "digest-mismatch",
  "precondition-failed",
];

/**
 * Returns the file's record. A retry gets the same one.
 * @throws {NoSuchUploadError}; the errors of `plan`, of `confirm` and of a deposit
 */
export async function completeAndRemove(uploads: ClientUploads, request: CompletionRequest): Promise<FileRecord> {
  const { name, id } = request;
  const idempotency = new RequestIdempotency({
    grant: uploads.context.grant,
    name,
    operation: "deposit",
    key: `upload ${id}`,
    retriesRefusals: true,
    impliesSameBytes: true,
  });
  const uploadFile = uploadName({ id, target: name });
  const completed = await complete({ ...request, uploads, uploadFile, idempotency });
  await request.confirm(completed);
  await removeUpload(uploads, uploadFile);
  return completed.record;
}

async function complete(completion: Completion): Promise<Completed> {
  const stored = await storedResult(completion);
  if (stored !== undefined) return { record: stored, isRetry: true };
  try {
    const record = await attempt(completion);
    if (record !== undefined) return { record, isRetry: false };
  } catch (error) {
    if (!overtakenCodes.some((code) => hasCode(error, code))) throw error;
    const record = (await storedResult(completion)) ?? (await findCompletedFile(completion));
    if (record !== undefined) return { record, isRetry: true };
    throw hasCode(error, "file-not-found") ? new NoSuchUploadError(completion.id) : error;
  }
  const { service, context } = completion.uploads;
  if (!service.isValid(context.grant)) throw unauthenticated();
  return await complete(completion);
}

async function storedResult({ uploads, name, idempotency }: Completion): Promise<FileRecord | undefined> {
  return (await uploads.service.storedDeposit({ grant: uploads.context.grant, name, idempotency }))?.record;
}

/** The current file, if this upload made it. The log forgets its stored responses, and has them by access key. */
async function findCompletedFile({ uploads, name, id }: Completion): Promise<FileRecord | undefined> {
  try {
    const record = await uploads.service.record(uploads.context.grant, name, "add");
    return record.attributes?.uploadId === id ? record : undefined;
  } catch (error) {
    if (hasCode(error, "file-not-found")) return undefined;
    throw error;
  }
}

/** Returns undefined if it has only waited for an equal attempt. */
async function attempt(completion: Completion): Promise<FileRecord | undefined> {
  const { uploads, uploadFile, name, id, blobId, onAttempt } = completion;
  const upload = await readUploadToWrite(uploads, { id, target: name });
  const storedParts = await listParts(uploads, uploadFile);
  const plan = await completion.plan(upload, storedParts);
  const { grant, onAbort } = uploads.context;
  const { multipart } = uploads.service;
  const blobs = plan.parts.map(({ blob }) => blob.blobId);
  const identity = hash(
    "sha256",
    JSON.stringify([grant.keyId, uploadFile, blobs, plan.preconditions, plan.encryption?.key.id]),
  );
  return await multipart.completions.runOrWait({ identity, blobId, onAttempt, onAbort }, () =>
    multipart.keepActive(grant, uploadFile, () =>
      depositParts(completion, upload, plan, completedUpload(uploadFile, storedParts)),
    ),
  );
}

async function depositParts(
  { uploads, name, id, blobId, idempotency }: Completion,
  upload: Upload,
  { parts, inspector, encryption, preconditions, attributes }: CompletionPlan,
  completes: CompletedUpload,
): Promise<FileRecord> {
  const { service, context } = uploads;
  const bytes = await joinParts({
    uploads,
    parts,
    key: encryption?.key,
    inspector,
  });
  const { record } = await service.deposit({
    name,
    ...bytes,
    declaredSha256: undefined,
    metadata: pickMetadata(upload),
    computedAttributes: () => {
      const shown = { ...attributes(), uploadId: id };
      return encryption === undefined ? shown : hideDigests(encryption, shown);
    },
    preconditions: {
      ifMatch: preconditions.ifMatch ?? upload.preconditions?.ifMatch,
      ifNoneMatch: preconditions.ifNoneMatch ?? upload.preconditions?.ifNoneMatch,
    },
    version: { isNew: true },
    blobId,
    completes,
    expectsContinue: false,
    ...context,
    idempotency,
    // A disconnect does not abort the completion: the client will retry and expects to find the file.
    isAborted: () => !service.isValid(context.grant),
    onAbort: undefined,
    sendContinue: () => undefined,
  });
  return record;
}
