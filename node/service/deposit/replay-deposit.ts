/**
 * Handles the retry of a deposit that has already succeeded, for example after the response was lost. A retry never
 * overwrites what was written since. There are three cases:
 *
 * - The retry has other bytes or metadata. It is refused, because the client has reused its idempotency key.
 * - The file still has the deposited content, but no replica is readable. The retry's body then replaces the lost bytes
 *   (`restoringRequest`).
 * - Otherwise the retry gets the stored response (`replayDeposit`).
 *
 * An S3 request is identified by the digest of its body too, so its stored response can be found only once that digest
 * is known (`identifyByBytes`, `findEarlierDeposit`).
 */

import { DepositoError } from "../../base/errors.ts";
import type { Sha256 } from "../../base/ids.ts";
import type { Preconditions } from "../../catalog/commands/command-types.ts";
import { matchesMetadata } from "../../catalog/model/file-metadata.ts";
import { contentTag } from "../../catalog/model/preconditions.ts";
import { contentOf, hasSameContent } from "../../catalog/model/seal.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import type { DepositRequest } from "../request/file-requests.ts";
import { idempotencyKeyReused } from "../request/idempotency.ts";
import { type StoredSuccess } from "../request/run-change.ts";
import type { DepositResult } from "../types.ts";
import { type BodyReader, maxBufferedBodyBytes } from "./body-reader.ts";
import { encryptionOf } from "./choose-encryption.ts";
import { hasReadableReplica, type ProbeOptions } from "./replica-probe.ts";

type KeyOptions = Pick<ServiceOptions, "clusterKeys">;

/** What is known about a body so far. */
interface ReceivedBody {
  readonly sha256: Sha256 | undefined;
  readonly sizeBytes: number | undefined;
}

/**
 * Returns the stored response to a retried deposit, or undefined if the bytes are needed again because no live node has
 * them. If no digest was declared, it reads the body to check that the bytes are the same.
 * @throws {DepositoError} `digest-mismatch`, `precondition-failed`: the idempotency key was used with different bytes
 * or metadata.
 */
export async function replayDeposit(
  options: ProbeOptions & KeyOptions,
  request: DepositRequest,
  stored: StoredSuccess,
  body: BodyReader,
): Promise<DepositResult | undefined> {
  if (stored.type !== "deposited") return undefined;
  const { how: outcome, record, first = record } = stored;
  const { declaredSha256: sha256, declaredBytes: sizeBytes } = request;
  if (!matchesMetadata(first, request.metadata))
    throw idempotencyKeyReused("already used for a deposit with a different replica count, content type or attributes");
  requireSameBytes(options, request, record, { sha256, sizeBytes });
  if (await needsBytesAgain(options, record)) return undefined;
  if (sha256 === undefined && request.idempotency?.impliesSameBytes !== true) {
    request.sendContinue();
    requireSameBytes(options, request, record, await body.drain());
  }
  return { outcome, record: withCurrentHolders(options, record) };
}

/** Implements `Service.storedDeposit`. */
export async function storedDeposit(
  options: ProbeOptions,
  { idempotency }: Pick<DepositRequest, "idempotency">,
): Promise<DepositResult | undefined> {
  const stored = idempotency?.storedResponse(options.replication.catalog);
  if (stored?.type !== "deposited" || (await needsBytesAgain(options, stored.record))) return undefined;
  return { outcome: stored.how, record: withCurrentHolders(options, stored.record) };
}

/** @throws {DepositoError} `digest-mismatch`: the retry's bytes differ from those of the original deposit. */
function requireSameBytes(
  options: KeyOptions,
  request: DepositRequest,
  { blob }: FileRecord,
  received: ReceivedBody,
): void {
  // The catalog has the digest of an encrypted file only in masked form. A request with a seal copies encrypted bytes
  // and brings the masked digest. The digest of any other body is masked here.
  const { sha256, sizeBytes } = request.seal ?? received;
  const key = request.seal === undefined ? encryptionOf(options, blob, request)?.key : undefined;
  const content = contentOf(blob);
  const hasSameDigest = sha256 === undefined || (key?.mask(sha256) ?? sha256) === content.sha256;
  if (hasSameDigest && (sizeBytes ?? content.sizeBytes) === content.sizeBytes) return;
  throw new DepositoError(
    "digest-mismatch",
    "Idempotency-Key: already used for a deposit with different bytes; use a new key for this request",
  );
}

/** The preconditions for restoring lost bytes: the file must still have the same digest. */
export function ifSameBytes(record: FileRecord): Preconditions {
  return { ifMatch: { type: "tags", tags: [contentTag(record)] }, ifNoneMatch: undefined };
}

/** Turns a retry into a request that restores the file's lost bytes and changes nothing else. */
export function restoringRequest(
  options: KeyOptions,
  request: DepositRequest,
  lost: FileRecord,
  body: BodyReader,
): DepositRequest {
  body.validateWith((info) => requireSameBytes(options, request, lost, info));
  const preconditions = ifSameBytes(lost);
  return {
    ...request,
    metadata: {},
    encryption: request.seal === undefined ? encryptionOf(options, lost.blob, request) : undefined,
    computedAttributes: undefined,
    reusable: { ...request.reusable, parts: undefined },
    version: { ...request.version, isNew: undefined, isRevert: undefined },
    isAddOnly: undefined,
    preconditions,
  };
}

/**
 * Tells the request's idempotency the body's digest before any bytes are stored, where that is cheap: if the client has
 * declared the digest, or if the request may be a retry and its body is small enough to buffer.
 */
export async function identifyByBytes(request: DepositRequest, body: BodyReader): Promise<void> {
  const { idempotency, declaredSha256 } = request;
  if (declaredSha256 !== undefined) return idempotency?.setDigest(declaredSha256);
  if (idempotency === undefined || idempotency.isFirstAttempt || !body.isSmall) return;
  request.sendContinue();
  if ((await body.readAll(maxBufferedBodyBytes)) !== undefined) idempotency.setDigest(body.info.sha256);
}

/**
 * Returns the record that an earlier attempt deposited, for a retry that was refused before its digest was known. For
 * example, a retry with `If-None-Match: *` is refused because its own first attempt has created the file. This reads
 * the rest of the body to get the digest.
 */
export async function findEarlierDeposit(
  options: ProbeOptions,
  request: DepositRequest,
  body: BodyReader,
): Promise<FileRecord | undefined> {
  const { idempotency } = request;
  if (idempotency?.needsDigest !== true || idempotency.isFirstAttempt) return undefined;
  request.sendContinue();
  idempotency.setDigest((await body.drain()).sha256);
  return (await storedDeposit(options, request))?.record;
}

/** Returns the record with its current holders, which can change without a new version. */
export function withCurrentHolders(
  { replication }: Pick<ServiceOptions, "replication">,
  record: FileRecord,
): FileRecord {
  const existing = readFile(replication.catalog, record.clientId, record.name);
  return existing?.version === record.version ? existing : record;
}

/** Whether the file still has these bytes according to the catalog, but no replica is readable. */
async function needsBytesAgain(options: ProbeOptions, { clientId, name, blob }: FileRecord): Promise<boolean> {
  const existing = readFile(options.replication.catalog, clientId, name);
  return (
    existing !== undefined && hasSameContent(existing.blob, blob) && !(await hasReadableReplica(options, existing))
  );
}
