/**
 * The last step of a resumable upload: once all bytes have arrived, it stores them with an ordinary deposit. It also
 * recognises when an earlier attempt has already succeeded but its response was lost.
 */

import { createHash } from "node:crypto";
import { DepositoError } from "../../base/errors.ts";
import { type BlobId, newBlobId } from "../../base/ids.ts";
import { pickMetadata } from "../../catalog/model/file-metadata.ts";
import type { SecretFingerprint } from "../../catalog/model/secret-fingerprint.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { shownSha256 } from "../../encryption/digests.ts";
import type { ClusterKeys } from "../../encryption/types.ts";
import type { OpenUpload } from "../../storage/uploads/upload-file.ts";
import type { UploadPart } from "../../storage/uploads/upload-holder.ts";
import type { UploadInfo, UploadResult } from "../../storage/uploads/upload-record.ts";
import { ifSameBytes } from "../deposit/replay-deposit.ts";
import type { ServiceOptions } from "../options.ts";
import type { DepositRequest } from "../request/file-requests.ts";
import type { Grant } from "../request/grant.ts";
import { RequestIdempotency } from "../request/idempotency.ts";
import type { DepositResult } from "../types.ts";
import type { UploadLease } from "./upload-locks.ts";

export interface DepositUploadOptions extends Pick<ServiceOptions, "clock" | "random" | "clusterKeys"> {
  readonly deposit: (request: DepositRequest) => Promise<DepositResult>;
  /** Returns the client's current grant, after passing the read barrier. */
  readonly grantOf: (
    facts: Pick<UploadInfo, "clientId">,
    provenBy: SecretFingerprint | undefined,
    sessionLimits?: string,
  ) => Promise<Grant>;
  /** Looks up the upload's target file in this node's catalog. */
  readonly existingFile: (facts: Pick<UploadInfo, "clientId" | "owner" | "name">) => FileRecord | undefined;
  /** Looks up the file that uses a blob, whatever its current name. */
  readonly fileOf: (blobId: BlobId) => FileRecord | undefined;
  /** Whether a reachable node has the file's bytes. */
  readonly hasReadableReplica: (record: FileRecord) => Promise<boolean>;
}

/** How many attempts' blob ids are remembered. Only the most recent attempts can still be undecided. */
const maxBlobIds = 16;
const maxDetailLength = 500;
const transientCodes: ReadonlySet<string> = new Set([
  "no-quorum",
  "not-enough-nodes",
  "not-enough-space",
  "too-many-requests",
]);
const permanentCodes: ReadonlySet<string> = new Set([
  "precondition-failed",
  "digest-mismatch",
  "size-mismatch",
  "replicas-out-of-range",
  "file-too-large",
]);

/** Whether the same deposit may succeed later. */
export function isRetryable(end: UploadResult): boolean {
  return end.type === "refused" && transientCodes.has(end.code);
}

/**
 * Deposits the upload's stored bytes followed by `last`, its last byte (empty for an empty file). The result ends the
 * upload unless it `isRetryable`.
 * @throws {DepositoError} `blob-damaged`: the stored bytes are damaged; `upload-aborted`: no client is waiting any
 * more, but a deposit that was already proposed may still take effect; `storage-failed`
 */
export async function depositUpload(
  { clock, random, clusterKeys, deposit, grantOf, existingFile, fileOf, hasReadableReplica }: DepositUploadOptions,
  file: OpenUpload,
  last: Uint8Array,
  {
    hasNoClient,
    provenBy,
    sessionLimits,
    signal,
  }: Pick<UploadLease, "hasNoClient"> &
    Pick<UploadPart, "provenBy" | "sessionLimits"> & { readonly signal: AbortSignal },
): Promise<UploadResult> {
  const { facts, blobIds, seal } = file.record;
  const { key } = facts;
  const blobId = newBlobId(random);
  // The blob id is made durable before the deposit is proposed, so that the node recognises its own file after a crash.
  await file.commit({ touchedAt: clock.wallMs(), blobIds: [...blobIds, blobId].slice(-maxBlobIds) });
  /** Finds the file deposited by an earlier attempt whose response was lost. */
  const findOwnDeposit = () => blobIds.map(fileOf).find((record) => record !== undefined);
  let lost: FileRecord | undefined;
  try {
    // Identical bytes need not be stored again, but the uploaded bytes must really match the declared digest.
    const existing = existingFile(facts);
    const exists = existing !== undefined && shownSha256(clusterKeys, existing.blob) === facts.sha256;
    const isKnown = exists && (await digestOf(readAll(file, last, signal))) === facts.sha256;
    const grant = await grantOf(facts, provenBy, sessionLimits);
    const previous = findOwnDeposit();
    const isNoncurrent = previous?.ended !== undefined; // it was replaced or removed since
    if (previous !== undefined && (isNoncurrent || (await hasReadableReplica(previous))))
      return resultOfEarlierAttempt(clusterKeys, previous);
    lost = previous; // the bytes of this upload may be the only ones left
    const { outcome, record } = await deposit({
      name: lost?.name ?? facts.name,
      metadata: pickMetadata(facts),
      grant,
      preconditions: lost === undefined ? facts.preconditions : ifSameBytes(lost),
      restoresLostBytes: lost !== undefined,
      declaredBytes: facts.sizeBytes,
      declaredSha256: facts.sha256,
      blobId,
      body: readAll(file, last, signal),
      reusable: { spool: file.extent },
      encryption: seal && { kind: seal.kind, key: clusterKeys.current() },
      expectsContinue: isKnown,
      isAborted: hasNoClient,
      idempotency:
        key === undefined
          ? undefined
          : new RequestIdempotency({
              ...facts,
              grant,
              operation: "deposit",
              key,
              fingerprint: JSON.stringify(facts.preconditions),
            }),
      sendContinue: () => undefined,
    });
    return { type: "deposited", outcome, version: record.version, sha256: shownSha256(clusterKeys, record.blob) };
  } catch (error) {
    if (!(error instanceof DepositoError) || !(transientCodes.has(error.code) || permanentCodes.has(error.code)))
      throw error;
    const deposited = lost === undefined ? findOwnDeposit() : undefined;
    if (deposited !== undefined) return resultOfEarlierAttempt(clusterKeys, deposited);
    return { type: "refused", code: error.code, detail: error.message.slice(0, maxDetailLength) };
  }
}

async function* readAll(file: OpenUpload, last: Uint8Array, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  for await (const chunk of file.read()) {
    signal.throwIfAborted();
    yield chunk;
  }
  yield last;
}

async function digestOf(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const digest = createHash("sha256");
  for await (const chunk of chunks) digest.update(chunk);
  return digest.digest("hex");
}

/** Reconstructs the result of an earlier attempt whose response was lost. */
function resultOfEarlierAttempt(keys: ClusterKeys, { version, blob, createdAt, updatedAt }: FileRecord): UploadResult {
  const outcome = createdAt === updatedAt ? "created" : "replaced";
  return { type: "deposited", outcome, version, sha256: shownSha256(keys, blob) };
}
