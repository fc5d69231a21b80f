import { DepositoError } from "../../base/errors.ts";
import type { Sha256 } from "../../base/ids.ts";
import type { Preconditions } from "../../catalog/commands/command-types.ts";
import { matchesMetadata } from "../../catalog/model/file-metadata.ts";
import { fileTag } from "../../catalog/model/preconditions.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { readFile, readLevel } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import type { DepositRequest } from "../request/file-requests.ts";
import { idempotencyKeyReused } from "../request/idempotency.ts";
import { metadataForLevel, type StoredSuccess } from "../request/run-change.ts";
import type { Service } from "../service.ts";
import type { DepositResult } from "../types.ts";
import { type BodyReader, smallBytes } from "./body-reader.ts";
import { hasReadableReplica, type ProbeOptions } from "./replica-probe.ts";

/** What is known of a body. */
interface ReceivedBody {
  readonly sha256: Sha256 | undefined;
  readonly sizeBytes: number | undefined;
}

/**
 * The former answer to a repeated deposit; undefined if its bytes are needed again because no node that is up has them. Without
 * a declared digest the body is read to see whether it is the same.
 * @throws {DepositoError} `digest-mismatch`, `precondition-failed`: the key came with other bytes, or another count or type.
 */
export async function replayDeposit(
  options: ProbeOptions,
  request: DepositRequest,
  stored: StoredSuccess,
  body: BodyReader,
): Promise<DepositResult | undefined> {
  if (stored.type !== "deposited") return undefined;
  const { how: outcome, record, first = record } = stored;
  const { declaredSha256: sha256, declaredBytes: sizeBytes } = request;
  if (!matchesMetadata(first, metadataForLevel(readLevel(options.replication.catalog), request.metadata)))
    throw idempotencyKeyReused("a deposit with another count or type, or other attributes, was made with it");
  requireSameBytes(record, { sha256, sizeBytes });
  if (await needsBytesAgain(options, record)) return undefined;
  if (sha256 === undefined && request.idempotency?.impliesSameBytes !== true) {
    request.requestBody();
    requireSameBytes(record, await body.drain());
  }
  return { outcome, record: withCurrentHolders(options, record) };
}

/** As `Service.storedDeposit`. */
export async function storedDeposit(
  options: ProbeOptions,
  { idempotency }: Parameters<Service["storedDeposit"]>[0],
): Promise<DepositResult | undefined> {
  const stored = idempotency?.storedResponse(options.replication.catalog);
  if (stored?.type !== "deposited" || (await needsBytesAgain(options, stored.record))) return undefined;
  return { outcome: stored.how, record: withCurrentHolders(options, stored.record) };
}

/** @throws {DepositoError} `digest-mismatch`: a repeated deposit brought other bytes than those of its record. */
export function requireSameBytes({ blob }: FileRecord, received: ReceivedBody): void {
  const { sha256 = blob.sha256, sizeBytes = blob.sizeBytes } = received;
  if (blob.sha256 === sha256 && blob.sizeBytes === sizeBytes) return;
  throw new DepositoError(
    "digest-mismatch",
    "Idempotency-Key: other bytes were deposited with it; make a new key for these",
  );
}

/** Preconditions for restoring lost bytes: they may replace only themselves. */
export function ifSameBytes({ blob }: FileRecord): Preconditions {
  return { ifMatch: { type: "tags", tags: [fileTag(blob.sha256)] }, ifNoneMatch: undefined };
}

/** The request as it is done again where its bytes were lost: it changes nothing but them. */
export function restoringRequest(request: DepositRequest, lost: FileRecord, body: BodyReader): DepositRequest {
  body.validateWith((info) => requireSameBytes(lost, info));
  const preconditions = ifSameBytes(lost);
  return {
    ...request,
    metadata: {},
    computedAttributes: undefined,
    parts: undefined,
    isNewVersion: undefined,
    isRevert: undefined,
    preconditions,
  };
}

/** S3's retries are told apart by their bytes. This names them early, where their digest is declared or they are few. */
export async function identifyByBytes(request: DepositRequest, body: BodyReader): Promise<void> {
  const { idempotency, declaredSha256 } = request;
  if (declaredSha256 !== undefined) return idempotency?.setDigest(declaredSha256);
  if (idempotency === undefined || idempotency.isFirstAttempt || !body.isSmall) return;
  request.requestBody();
  if ((await body.readAll(smallBytes)) !== undefined) idempotency.setDigest(body.info.sha256);
}

/** What an earlier attempt has deposited, where this one was refused before its bytes could identify it. */
export async function findEarlierDeposit(
  options: ProbeOptions,
  request: DepositRequest,
  body: BodyReader,
): Promise<FileRecord | undefined> {
  const { idempotency } = request;
  if (idempotency?.needsDigest !== true || idempotency.isFirstAttempt) return undefined;
  request.requestBody();
  idempotency.setDigest((await body.drain()).sha256);
  return (await storedDeposit(options, request))?.record;
}

/** The record with its present holders, which change without a new version. */
export function withCurrentHolders(
  { replication }: Pick<ServiceOptions, "replication">,
  record: FileRecord,
): FileRecord {
  const existing = readFile(replication.catalog, record.clientId, record.name);
  return existing?.version === record.version ? existing : record;
}

/** Whether the file still has these bytes, and no node can show them. */
async function needsBytesAgain(options: ProbeOptions, { clientId, name, blob }: FileRecord): Promise<boolean> {
  const existing = readFile(options.replication.catalog, clientId, name);
  return existing?.blob.sha256 === blob.sha256 && !(await hasReadableReplica(options, existing));
}
