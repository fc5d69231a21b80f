import { DepositoError } from "../base/errors.ts";
import type { Sha256 } from "../base/ids.ts";
import { hasTerms } from "../catalog/file-terms.ts";
import { fileTag } from "../catalog/preconditions.ts";
import { readFile, readLevel } from "../catalog/tables.ts";
import type { FileRecord, Preconditions } from "../catalog/types.ts";
import { type HolderOptions, isAtHand } from "./at-hand.ts";
import { type BodyReader, smallBytes } from "./body-reader.ts";
import { type Done, otherRequest, possibleTerms } from "./change.ts";
import type { DepotOptions } from "./options.ts";
import type { DepositAnswer, DepositRequest, Depot } from "./types.ts";

/** What is known of a body. */
interface Brought {
  readonly sha256: Sha256 | undefined;
  readonly sizeBytes: number | undefined;
}

/**
 * The former answer to a repeated deposit; undefined if its bytes are needed again because no node that is up has them. Without
 * a declared digest the body is read to see whether it is the same.
 * @throws {DepositoError} `digest-mismatch`, `precondition-failed`: the key came with other bytes, or another count or type.
 */
export async function repeatedDeposit(
  options: HolderOptions,
  request: DepositRequest,
  former: Done,
  body: BodyReader,
): Promise<DepositAnswer | undefined> {
  if (former.type !== "deposited") return undefined;
  const { how: outcome, record, first = record } = former;
  const { declaredSha256: sha256, declaredBytes: sizeBytes } = request;
  if (!hasTerms(first, possibleTerms(readLevel(options.replication.catalog), request.terms)))
    throw otherRequest("a deposit with another count or type, or other attributes, was made with it");
  refuseOtherBytes(record, { sha256, sizeBytes });
  if (await isNeededAgain(options, record)) return undefined;
  if (sha256 === undefined && request.commands?.meansSameBytes !== true) {
    request.wantBody();
    refuseOtherBytes(record, await body.skip());
  }
  return { outcome, record: withHoldersNow(options, record) };
}

/** As `Depot.formerDeposit`. */
export async function formerDeposit(
  options: HolderOptions,
  { commands }: Parameters<Depot["formerDeposit"]>[0],
): Promise<DepositAnswer | undefined> {
  const former = commands?.former(options.replication.catalog);
  if (former?.type !== "deposited" || (await isNeededAgain(options, former.record))) return undefined;
  return { outcome: former.how, record: withHoldersNow(options, former.record) };
}

/** @throws {DepositoError} `digest-mismatch`: a repeated deposit brought other bytes than those of its record. */
export function refuseOtherBytes({ blob }: FileRecord, brought: Brought): void {
  const { sha256 = blob.sha256, sizeBytes = blob.sizeBytes } = brought;
  if (blob.sha256 === sha256 && blob.sizeBytes === sizeBytes) return;
  throw new DepositoError(
    "digest-mismatch",
    "Idempotency-Key: other bytes were deposited with it; make a new key for these",
  );
}

/** Preconditions for restoring lost bytes: they may replace only themselves. */
export function onlyOver({ blob }: FileRecord): Preconditions {
  return { ifMatch: { type: "tags", tags: [fileTag(blob.sha256)] }, ifNoneMatch: undefined };
}

/** The request as it is done again where its bytes were lost: it changes nothing but them. */
export function restoringRequest(request: DepositRequest, lost: FileRecord, body: BodyReader): DepositRequest {
  body.mustPass((facts) => refuseOtherBytes(lost, facts));
  const preconditions = onlyOver(lost);
  return {
    ...request,
    terms: {},
    found: undefined,
    parts: undefined,
    isNewVersion: undefined,
    isRevert: undefined,
    preconditions,
  };
}

/** S3's retries are told apart by their bytes. This names them early, where their digest is declared or they are few. */
export async function identifyByBytes(request: DepositRequest, body: BodyReader): Promise<void> {
  const { commands, declaredSha256 } = request;
  if (declaredSha256 !== undefined) return commands?.bring(declaredSha256);
  if (commands === undefined || commands.isFirstAttempt || !body.isSmall) return;
  request.wantBody();
  if ((await body.whole(smallBytes)) !== undefined) commands.bring(body.facts.sha256);
}

/** What an earlier attempt has deposited, where this one was refused before its bytes could identify it. */
export async function depositedBefore(
  options: HolderOptions,
  request: DepositRequest,
  body: BodyReader,
): Promise<FileRecord | undefined> {
  const { commands } = request;
  if (commands?.awaitsBytes !== true || commands.isFirstAttempt) return undefined;
  request.wantBody();
  commands.bring((await body.skip()).sha256);
  return (await formerDeposit(options, request))?.record;
}

/** The record with its present holders, which change without a new version. */
export function withHoldersNow({ replication }: Pick<DepotOptions, "replication">, record: FileRecord): FileRecord {
  const standing = readFile(replication.catalog, record.clientId, record.name);
  return standing?.version === record.version ? standing : record;
}

/** Whether the file still has these bytes, and no node can show them. */
async function isNeededAgain(options: HolderOptions, { clientId, name, blob }: FileRecord): Promise<boolean> {
  const standing = readFile(options.replication.catalog, clientId, name);
  return standing?.blob.sha256 === blob.sha256 && !(await isAtHand(options, standing));
}
