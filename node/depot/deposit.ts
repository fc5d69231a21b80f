/**
 * The stages of a deposit:
 *
 *   admit ──► identical bytes? ──► copies on the chosen nodes, synced ──► one command ──► response
 *   (pending-deposit.ts)           (small: deposit-batches.ts,            (commit-deposit.ts)
 *                                   large: stream-copies.ts)
 *
 * The record comes last: until the command is decided, the copies are orphaned blobs that no client can see. Retries of a
 * request are recognised in `change.ts` and `repeated-deposit.ts`.
 */
import { DepositoError, hasCode } from "../base/errors.ts";
import { type NodeId, newBlobId, type Sha256 } from "../base/ids.ts";
import { type FileTerms, termsOf } from "../catalog/file-terms.ts";
import { BodyReader, smallBytes } from "./body-reader.ts";
import { change, Sight } from "./change.ts";
import { chooseNodes } from "./choose-nodes.ts";
import { commit, commitIdentical } from "./commit-deposit.ts";
import { copyReplicas } from "./copies.ts";
import type { DepositBatches } from "./deposit-batches.ts";
import { linkReplicas } from "./linked-copies.ts";
import type { DepotOptions } from "./options.ts";
import { type DepositHead, PendingDeposit } from "./pending-deposit.ts";
import { depositedBefore, identifyByBytes, repeatedDeposit, restoringRequest } from "./repeated-deposit.ts";
import type { RoomLedger } from "./room-ledger.ts";
import { streamCopies } from "./stream-copies.ts";
import type { DepositAnswer, DepositRequest } from "./types.ts";
import { reserveRefusal } from "./undo-reserve.ts";

type DepositOptions = DepotOptions & { readonly ledger: RoomLedger; readonly batches: DepositBatches };

/**
 * Deposits a body under a name. Identical bytes are not stored again, and not even asked for where the client waits.
 * @throws {DepositoError} `unauthenticated`, `replicas-out-of-range`, `file-too-large`, `precondition-failed`,
 *   `not-enough-nodes`, `not-enough-space`, `size-mismatch`, `digest-mismatch`, `no-quorum`, and what the body ends with.
 */
export async function deposit(options: DepositOptions, request: DepositRequest): Promise<DepositAnswer> {
  const body = new BodyReader(request, options.limits.maxFileBytes);
  try {
    if (request.commands?.awaitsBytes === true) await identifyByBytes(request, body);
    return await change(options.replication, request, {
      // A large body cannot be read a second time, and these tags leave no place for the precondition against a stale read.
      needsBarrier: !body.isSmall || request.preconditions.ifNoneMatch?.type === "tags",
      repeat: (stored) => repeatedDeposit(options, request, stored, body),
      act: (sight, stored) =>
        stored?.type === "deposited"
          ? store(options, restoringRequest(request, stored.record, body), body, sight).then(({ record }) => ({
              outcome: stored.how,
              record,
            }))
          : store(options, request, body, sight),
    });
  } catch (error) {
    const isRefused = hasCode(error, "precondition-failed") || hasCode(error, "not-enough-space");
    const record = isRefused ? await depositedBefore(options, request, body) : undefined;
    if (record === undefined) throw error;
    return { outcome: "unchanged", record };
  } finally {
    // Not awaited, because a body that pauses ends only with its next chunk.
    body.close().catch((error: unknown) => options.logger.debug({ err: error }, "the rest of a body was not wanted"));
  }
}

/** One attempt. */
async function store(
  options: DepositOptions,
  request: DepositRequest,
  body: BodyReader,
  sight: Sight,
): Promise<DepositAnswer> {
  const { declaredBytes, declaredSha256, copies: source, parts } = request;
  const pending = new PendingDeposit(options, request, sight);
  const { existing } = pending;
  // A body that is sent anyway is compared with its declared digest first, which may be wrong.
  const canSkipBody = (request.bodyAwaited || source !== undefined) && declaredSha256 !== undefined;
  if (canSkipBody && existing !== undefined && pending.isIdentical(declaredSha256, declaredBytes)) {
    const answer = await commitIdentical(options, pending, existing);
    if (answer !== undefined) return answer;
  }
  let blobId = request.blobId ?? newBlobId(options.chance);
  if (parts !== undefined) {
    const plan = pending.plan(blobId, 0);
    const made = await linkReplicas(options, plan, parts);
    if (made !== undefined) return await commit(options, { deposit: pending, plan, made });
  }
  if (source !== undefined) {
    const plan = pending.plan(blobId, source.blob.sizeBytes);
    const made = await copyReplicas(options, plan, source);
    if (made !== undefined) return await commit(options, { deposit: pending, plan, made });
    blobId = newBlobId(options.chance);
  }
  let bytes = body.arrived();
  if (bytes === undefined) {
    // Before the body is asked for, so that it is not sent in vain.
    const plan = pending.plan(blobId, declaredBytes ?? 0);
    if (plan.mostBytes !== undefined) body.limitTo(plan.mostBytes, reserveRefusal);
    request.wantBody();
    bytes = body.isSmall || declaredBytes === undefined ? await body.whole(smallBytes) : undefined;
    if (bytes === undefined) {
      const made = await streamCopies(options, plan, body, declaredBytes);
      pending.detectType(body.isText);
      return await commit(options, { deposit: pending, plan, made });
    }
  }
  const { sha256, sizeBytes } = body.facts;
  pending.detectType(body.isText);
  if (pending.needsBarrier) await sight.confirm();
  const isIdentical = existing !== undefined && pending.isIdentical(sha256, sizeBytes);
  const answer = isIdentical ? await commitIdentical(options, pending, existing) : undefined;
  return answer ?? (await options.batches.add(pending, { blobId, sizeBytes, sha256 }, bytes));
}

/**
 * The nodes that can keep the parts of a deposit now, best first. Call it behind the read barrier.
 * @throws {DepositoError} what a deposit would be refused with before its body is read.
 */
export function foreseeDeposit(
  options: DepotOptions,
  asked: Omit<DepositHead, "terms"> &
    FileTerms & { readonly declaredBytes: number; readonly sha256?: Sha256 | undefined },
): readonly NodeId[] {
  const { sha256, declaredBytes: sizeBytes } = asked;
  const pending = new PendingDeposit(options, { ...asked, terms: termsOf(asked) }, new Sight({}));
  const { blobId, takers, enough } = pending.plan(newBlobId(options.chance), sizeBytes);
  const isIdentical = sha256 !== undefined && pending.isIdentical(sha256, sizeBytes);
  if (takers.length > enough || isIdentical) return takers;
  // Each of them takes a copy, and one has the parts until then.
  const keepers = chooseNodes(options, blobId, 2 * sizeBytes).takers;
  if (keepers.length > 0) return keepers;
  throw new DepositoError(
    "not-enough-space",
    `no node has room for ${sizeBytes} bytes and their parts: send them in one request`,
  );
}
