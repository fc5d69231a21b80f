/**
 * The entry point of a deposit (a PUT). The coordinator, the node that received the request, runs these stages:
 *
 *   1. Check the request against the local catalog (`pending-deposit.ts`).
 *   2. Read and hash the body (`body-reader.ts`), and encrypt it if the request or a rule asks for that.
 *   3. Write copies to the chosen nodes, and wait until each write has succeeded or failed. More than half of the
 *      copies must be synced. A body of up to 64 KiB uses `deposit-batcher.ts`, and a larger one `stream-copies.ts`.
 *   4. Propose one command to the Raft log, and respond once it is applied (`commit-deposit.ts`). When a node
 *      applies the command, `catalog/apply/decide-deposit.ts` repeats the checks and writes the file's record.
 *
 * A small body is read completely, and its batch then chooses the nodes. For a larger body the nodes are chosen first,
 * and stages 2 and 3 overlap. The 64 KiB limit concerns only the coordinator: each node stores a blob of up to 256 KiB
 * in a shared segment, and a larger one in a file of its own (`storage/blobs/blob-store.ts`).
 *
 * The bytes never pass through the log, and the record comes last: until the command is applied, the copies are
 * orphaned blobs that no client can see. `attempt-deposit.ts` has the five paths through these stages. Retries are
 * recognised in `request/run-change.ts` and `replay-deposit.ts`.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import { schemeOf } from "../../base/hash/blob-digest.ts";
import { type NodeId, newBlobId, type Sha256 } from "../../base/ids.ts";
import { type FileMetadata, pickMetadata } from "../../catalog/model/file-metadata.ts";
import type { ServiceOptions } from "../options.ts";
import { chooseNodes } from "../placement/choose-nodes.ts";
import { noteRefusal } from "../placement/refused-deposits.ts";
import type { DepositHead, DepositRequest } from "../request/file-requests.ts";
import { ReadConsistency, runChange } from "../request/run-change.ts";
import type { DepositResult } from "../types.ts";
import { attemptDeposit, type DepositOptions } from "./attempt-deposit.ts";
import { BodyReader } from "./body-reader.ts";
import { PendingDeposit } from "./pending-deposit.ts";
import { findEarlierDeposit, identifyByBytes, replayDeposit, restoringRequest } from "./replay-deposit.ts";

/**
 * Stores a body under a name. If the file already has the same bytes, a client that declares their digest and waits for
 * `100 Continue` need not send them.
 * @throws {DepositoError} `unauthenticated`, `replicas-out-of-range`, `file-too-large`, `precondition-failed`,
 * `not-enough-nodes`, `not-enough-space`, `size-mismatch`, `digest-mismatch`, `no-quorum`, and errors of the body.
 */
export async function deposit(options: DepositOptions, given: DepositRequest): Promise<DepositResult> {
  const isPublic = given.metadata.attributes?.isPublic === true;
  const request = isPublic ? { ...given, version: { ...given.version, aclAsOf: options.replication.applied } } : given;
  const body = new BodyReader(
    request,
    request.seal === undefined ? options.limits.maxFileBytes : Number.POSITIVE_INFINITY,
  );
  // The digest of a sealed body comes from the blob that it copies, not from a client.
  if (request.seal !== undefined && request.declaredSha256 !== undefined)
    body.digestBy(schemeOf(request.declaredSha256));
  let attempts = 0;
  const attempt = (each: DepositRequest, consistency: ReadConsistency) =>
    attemptDeposit(options, each, body, consistency, attempts++ > 0);
  try {
    if (request.idempotency?.needsDigest === true) await identifyByBytes(request, body);
    return await runChange(options.replication, request, {
      // Without the read barrier, an attempt may use a stale record. `pending-deposit.ts` therefore adds a precondition
      // to the command. If that precondition fails, the attempt is repeated. `run-change.ts` lists the exceptions.
      needsBarrier:
        !body.isSmall ||
        request.preconditions.ifNoneMatch?.type === "tags" ||
        (request.metadata.replicas !== undefined && !request.grant.hasFullAccess),
      replay: (stored) => replayDeposit(options, request, stored, body),
      // `stored` is set for a retry whose first attempt succeeded, but whose replicas are no longer readable. The retry
      // stores the bytes again, and reports the first attempt's outcome.
      attempt: (consistency, stored) =>
        stored?.type === "deposited"
          ? attempt(restoringRequest(options, request, stored.record, body), consistency).then(({ record }) => ({
              outcome: stored.how,
              record,
            }))
          : attempt(request, consistency),
    });
  } catch (error) {
    // The cause of the refusal may be an earlier attempt of this request, which created the file or used up the space.
    // If the body's digest identifies such an attempt, the request has succeeded.
    const isRefused = hasCode(error, "precondition-failed") || hasCode(error, "not-enough-space");
    const record = isRefused ? await findEarlierDeposit(options, request, body) : undefined;
    if (record !== undefined) return { outcome: "unchanged", record };
    const { grant, name, metadata, declaredBytes: sizeBytes = body.receivedBytes } = request;
    if (hasCode(error, "not-enough-space"))
      noteRefusal(options, grant, { name, sizeBytes, replicas: metadata.replicas });
    throw error;
  } finally {
    // Not awaited, because a stalled body closes only when its next chunk arrives.
    body.close().catch((error: unknown) => options.logger.debug({ err: error }, "could not close a request body"));
  }
}

/**
 * Checks a resumable upload before its first byte, and returns the nodes that can store its parts, best first. Call it
 * after the read barrier.
 * @throws {DepositoError} any refusal that the deposit would get before its body is read.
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
  // Every candidate must store a copy, so the node that also holds the parts needs twice the space.
  const roomy = chooseNodes(options, blobId, 2 * sizeBytes).candidates;
  // Any other node would refuse a restricted key's parts, to keep its undo reserve.
  const spoolNodes = roomy.filter((node) => candidates.includes(node));
  if (spoolNodes.length > 0) return spoolNodes;
  throw new DepositoError(
    "not-enough-space",
    `no node has space for both the ${sizeBytes} bytes and their parts; send the file in one request`,
  );
}
