/**
 * The stages of a deposit:
 *
 *   admit ──► identical bytes? ──► copies on the chosen nodes, synced ──► one command ──► response
 *   (pending-deposit.ts)           (small: deposit-batcher.ts,            (commit-deposit.ts)
 *                                   large: stream-copies.ts)
 *
 * The record comes last: until the command is decided, the copies are orphaned blobs that no client can see. Retries of a
 * request are recognised in `run-change.ts` and `replay-deposit.ts`.
 */
import { DepositoError, hasCode } from "../../base/errors.ts";
import { type NodeId, newBlobId, type Sha256 } from "../../base/ids.ts";
import { type FileMetadata, pickMetadata } from "../../catalog/model/file-metadata.ts";
import type { ServiceOptions } from "../options.ts";
import { chooseNodes } from "../placement/choose-nodes.ts";
import type { SpaceLedger } from "../placement/space-ledger.ts";
import { reserveRefusal } from "../placement/undo-reserve.ts";
import type { DepositRequest } from "../request/file-requests.ts";
import { ReadConsistency, runChange } from "../request/run-change.ts";
import type { DepositResult } from "../types.ts";
import { BodyReader, smallBytes } from "./body-reader.ts";
import { commitDeposit, commitIdentical } from "./commit-deposit.ts";
import { copyReplicas } from "./copies.ts";
import type { DepositBatcher } from "./deposit-batcher.ts";
import { linkReplicas } from "./linked-copies.ts";
import { type DepositHead, PendingDeposit } from "./pending-deposit.ts";
import { findEarlierDeposit, identifyByBytes, replayDeposit, restoringRequest } from "./replay-deposit.ts";
import { streamCopies } from "./stream-copies.ts";

type DepositOptions = ServiceOptions & { readonly ledger: SpaceLedger; readonly batcher: DepositBatcher };

/**
 * Deposits a body under a name. Identical bytes are not stored again, and not even asked for where the client waits.
 * @throws {DepositoError} `unauthenticated`, `replicas-out-of-range`, `file-too-large`, `precondition-failed`,
 *   `not-enough-nodes`, `not-enough-space`, `size-mismatch`, `digest-mismatch`, `no-quorum`, and what the body ends with.
 */
export async function deposit(options: DepositOptions, request: DepositRequest): Promise<DepositResult> {
  const body = new BodyReader(request, options.limits.maxFileBytes);
  try {
    if (request.idempotency?.needsDigest === true) await identifyByBytes(request, body);
    return await runChange(options.replication, request, {
      // A large body cannot be read a second time, and these tags leave no place for the precondition against a stale read.
      needsBarrier: !body.isSmall || request.preconditions.ifNoneMatch?.type === "tags",
      replay: (stored) => replayDeposit(options, request, stored, body),
      attempt: (consistency, stored) =>
        stored?.type === "deposited"
          ? attemptDeposit(options, restoringRequest(request, stored.record, body), body, consistency).then(
              ({ record }) => ({
                outcome: stored.how,
                record,
              }),
            )
          : attemptDeposit(options, request, body, consistency),
    });
  } catch (error) {
    const isRefused = hasCode(error, "precondition-failed") || hasCode(error, "not-enough-space");
    const record = isRefused ? await findEarlierDeposit(options, request, body) : undefined;
    if (record === undefined) throw error;
    return { outcome: "unchanged", record };
  } finally {
    // Not awaited, because a body that pauses ends only with its next chunk.
    body.close().catch((error: unknown) => options.logger.debug({ err: error }, "the rest of a body was not wanted"));
  }
}

/** One attempt. */
async function attemptDeposit(
  options: DepositOptions,
  request: DepositRequest,
  body: BodyReader,
  consistency: ReadConsistency,
): Promise<DepositResult> {
  const { declaredBytes, declaredSha256, copySource: source, parts } = request;
  const pending = new PendingDeposit(options, request, consistency);
  const { existing } = pending;
  // A body that is sent anyway is compared with its declared digest first, which may be wrong.
  const canSkipBody = (request.expectsContinue || source !== undefined) && declaredSha256 !== undefined;
  if (canSkipBody && existing !== undefined && pending.isIdentical(declaredSha256, declaredBytes)) {
    const result = await commitIdentical(options, pending, existing);
    if (result !== undefined) return result;
  }
  let blobId = request.blobId ?? newBlobId(options.random);
  if (parts !== undefined) {
    const plan = pending.plan(blobId, 0);
    const durable = await linkReplicas(options, plan, parts);
    if (durable !== undefined) return await commitDeposit(options, { deposit: pending, plan, durable });
  }
  if (source !== undefined) {
    const plan = pending.plan(blobId, source.blob.sizeBytes);
    const durable = await copyReplicas(options, plan, source);
    if (durable !== undefined) return await commitDeposit(options, { deposit: pending, plan, durable });
    blobId = newBlobId(options.random);
  }
  let bytes = body.readIfBuffered();
  if (bytes === undefined) {
    // Before the body is asked for, so that it is not sent in vain.
    const plan = pending.plan(blobId, declaredBytes ?? 0);
    if (plan.maxBytes !== undefined) body.limitTo(plan.maxBytes, reserveRefusal);
    request.requestBody();
    bytes = body.isSmall || declaredBytes === undefined ? await body.readAll(smallBytes) : undefined;
    if (bytes === undefined) {
      const durable = await streamCopies(options, plan, body, declaredBytes);
      pending.detectType(body.isText);
      return await commitDeposit(options, { deposit: pending, plan, durable });
    }
  }
  const { sha256, sizeBytes } = body.info;
  pending.detectType(body.isText);
  if (pending.needsBarrier) await consistency.confirm();
  const isIdentical = existing !== undefined && pending.isIdentical(sha256, sizeBytes);
  const result = isIdentical ? await commitIdentical(options, pending, existing) : undefined;
  return result ?? (await options.batcher.add(pending, { blobId, sizeBytes, sha256 }, bytes));
}

/**
 * The nodes that can keep the parts of a deposit now, best first. Call it behind the read barrier.
 * @throws {DepositoError} what a deposit would be refused with before its body is read.
 */
export function precheckDeposit(
  options: ServiceOptions,
  request: Omit<DepositHead, "metadata"> &
    FileMetadata & { readonly declaredBytes: number; readonly sha256?: Sha256 | undefined },
): readonly NodeId[] {
  const { sha256, declaredBytes: sizeBytes } = request;
  const pending = new PendingDeposit(options, { ...request, metadata: pickMetadata(request) }, new ReadConsistency({}));
  const { blobId, candidates, minCopies } = pending.plan(newBlobId(options.random), sizeBytes);
  const isIdentical = sha256 !== undefined && pending.isIdentical(sha256, sizeBytes);
  if (candidates.length > minCopies || isIdentical) return candidates;
  // Each of them takes a copy, and one has the parts until then.
  const spoolNodes = chooseNodes(options, blobId, 2 * sizeBytes).candidates;
  if (spoolNodes.length > 0) return spoolNodes;
  throw new DepositoError(
    "not-enough-space",
    `no node has room for ${sizeBytes} bytes and their parts: send them in one request`,
  );
}
