/**
 * One attempt of a deposit. It takes the first of five paths that gives the file its replicas:
 *
 *   reuseIdentical   The file already has these bytes, so only its record changes.
 *   linkParts        The nodes join the uploaded parts that they hold.
 *   copyFile         The nodes copy the replicas of another file, unless it is small.
 *   streamLarge      The body goes to the nodes while it arrives.
 *   batchSmall       The whole body goes to the nodes together with other small ones.
 *
 * The first three need no body. Each returns undefined if it finds too few replicas, and the next path is tried.
 */

import { hash } from "node:crypto";
import { crcScheme } from "../../base/hash/blob-digest.ts";
import { type BlobId, newBlobId, type Sha256 } from "../../base/ids.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { PartSealer } from "../../encryption/sealed-file.ts";
import { reserveRefusal } from "../../maintenance/disk/capacity.ts";
import { sealedSize } from "../../remote/format/sealed-blob.ts";
import { refuseUndecryptableSource } from "../file-health/undecryptable-source.ts";
import type { ServiceOptions } from "../options.ts";
import type { SpaceLedger } from "../placement/space-ledger.ts";
import type { DepositRequest } from "../request/file-requests.ts";
import type { ReadConsistency } from "../request/run-change.ts";
import type { DepositResult } from "../types.ts";
import { type BodyReader, maxBufferedBodyBytes } from "./body-reader.ts";
import { hasUnseenDigest } from "./choose-digest.ts";
import { commitDeposit, commitIdentical } from "./commit-deposit.ts";
import { type CopyPlan, copyReplicas } from "./copies.ts";
import type { DepositBatcher } from "./deposit-batcher.ts";
import { linkReplicas } from "./linked-copies.ts";
import { PendingDeposit } from "./pending-deposit.ts";
import { streamCopies } from "./stream-copies.ts";

export type DepositOptions = ServiceOptions & { readonly ledger: SpaceLedger; readonly batcher: DepositBatcher };

interface Attempt {
  readonly options: DepositOptions;
  readonly request: DepositRequest;
  readonly body: BodyReader;
  readonly pending: PendingDeposit;
}

type Reusable = NonNullable<DepositRequest["reusable"]>;

/** Stores the file by the first path that works. `isRepeated`: an earlier attempt may have stored copies. */
export async function attemptDeposit(
  options: DepositOptions,
  request: DepositRequest,
  body: BodyReader,
  consistency: ReadConsistency,
  isRepeated: boolean,
): Promise<DepositResult> {
  for (;;) {
    const pending = checkRequest(options, request, consistency);
    const attempt = { options, request, body, pending };
    const { copySource, parts } = pending.request.reusable ?? {};

    const identical = identicalByDeclaration(attempt);
    let result = identical && (await reuseIdentical(attempt, identical));
    if (result !== undefined) return result;
    let blobId = blobIdOf(attempt, isRepeated);
    if (parts !== undefined) result = await linkParts(attempt, blobId, parts);
    // A small source is read and sent as a body. That costs less than a separate call and sync on each holder.
    if (copySource !== undefined && !body.isSmall) {
      result ??= await copyFile(attempt, blobId, copySource);
      if (result === undefined) blobId = newBlobId(options.random);
    }
    if (result !== undefined) return result;

    let bytes = body.readIfBuffered();
    if (bytes === undefined) {
      const plan = acceptBody(attempt, blobId);
      if (body.isSmall || request.declaredBytes === undefined) bytes = await body.readAll(maxBufferedBodyBytes);
      if (bytes === undefined) return await streamLarge(attempt, plan);
    }
    pending.setBody(body.info);
    pending.detectType(body.isText);
    // Known only now, because the content type is detected from the body.
    if (!pending.needsBarrier) return await batchSmall(attempt, blobId, bytes);
    // Pass the read barrier and start over. A refusal is final after the barrier, so it must rest on a fresh read of
    // the record and the rules.
    await consistency.confirm();
  }
}

/**
 * Checks the request against this node's catalog, before any bytes are stored.
 * @throws {DepositoError} the refusal that the command would get when it is applied
 */
function checkRequest(options: DepositOptions, request: DepositRequest, consistency: ReadConsistency): PendingDeposit {
  const pending = new PendingDeposit(options, request, consistency);
  const loss = refuseUndecryptableSource(options, pending.request.reusable?.copySource, pending.existing);
  if (loss?.type === "refused") throw refusalError(loss);
  return pending;
}

/**
 * The existing file, if it has the declared digest and size, and the body can be skipped. A body that the client sends
 * without waiting for `100 Continue` cannot: it must be verified first.
 */
function identicalByDeclaration({ request, pending }: Attempt): FileRecord | undefined {
  const { expectsContinue, declaredSha256, declaredBytes } = request;
  const canSkipBody = expectsContinue || pending.request.reusable?.copySource !== undefined;
  const isIdentical = canSkipBody && declaredSha256 !== undefined && pending.isIdentical(declaredSha256, declaredBytes);
  return isIdentical ? pending.existing : undefined;
}

/**
 * The blob id for this attempt. A repeated attempt at an encrypted file gets a new id: each attempt encrypts to other
 * bytes, an earlier attempt's copies may still exist, and a blob id must never name different bytes.
 */
function blobIdOf({ options, request, pending }: Attempt, isRepeated: boolean): BlobId {
  const sealsAgain = isRepeated && pending.encryption !== undefined;
  return (sealsAgain ? undefined : request.blobId) ?? newBlobId(options.random);
}

/**
 * Chooses the nodes, and then sends `100 Continue`. In this order, the client sends no body for which there is no
 * space. Only a streamed body uses the returned plan. For a small one, the batcher chooses the nodes again.
 */
function acceptBody({ request, body, pending }: Attempt, blobId: BlobId): CopyPlan {
  const plan = pending.plan(blobId, request.declaredBytes ?? 0);
  if (plan.maxBytes !== undefined) body.limitTo(plan.maxBytes, reserveRefusal);
  request.sendContinue();
  return plan;
}

function reuseIdentical({ options, pending }: Attempt, existing: FileRecord): Promise<DepositResult | undefined> {
  return commitIdentical(options, pending, existing);
}

async function linkParts(
  { options, pending }: Attempt,
  blobId: BlobId,
  parts: NonNullable<Reusable["parts"]>,
): Promise<DepositResult | undefined> {
  const plan = pending.plan(blobId, 0);
  const durable = await linkReplicas(options, plan, parts);
  return durable && (await commitDeposit(options, { deposit: pending, plan, durable }));
}

async function copyFile(
  { options, pending }: Attempt,
  blobId: BlobId,
  source: NonNullable<Reusable["copySource"]>,
): Promise<DepositResult | undefined> {
  const plan = pending.plan(blobId, source.blob.sizeBytes);
  const durable = await copyReplicas(options, plan, source);
  return durable && (await commitDeposit(options, { deposit: pending, plan, durable }));
}

async function streamLarge({ options, request, body, pending }: Attempt, plan: CopyPlan): Promise<DepositResult> {
  const { declaredBytes } = request;
  const scheme = crcScheme(plan.blobId);
  if (hasUnseenDigest(request)) body.digestBy(scheme);
  const sealer = pending.encryption && new PartSealer(pending.encryption, options.random);
  const durable = await (sealer === undefined
    ? streamCopies(options, plan, body, declaredBytes)
    : streamCopies(options, plan, body.sealedBy(sealer, scheme), declaredBytes && sealedSize(declaredBytes)));
  pending.setBody(body.info, sealer);
  pending.detectType(body.isText);
  return await commitDeposit(options, { deposit: pending, plan, durable });
}

async function batchSmall(attempt: Attempt, blobId: BlobId, bytes: Uint8Array): Promise<DepositResult> {
  const { options, body, pending } = attempt;
  const { existing, encryption } = pending;
  const { sha256, sizeBytes } = body.info;
  const isIdentical = existing !== undefined && pending.isIdentical(sha256, sizeBytes);
  const result = isIdentical ? await reuseIdentical(attempt, existing) : undefined;
  if (result !== undefined) return result;
  if (encryption === undefined) return await options.batcher.add(pending, { blobId, sizeBytes, sha256 }, bytes);
  const sealer = new PartSealer(encryption, options.random);
  const sealed = sealer.end(bytes);
  pending.setBody(body.info, sealer);
  const blob = { blobId, sizeBytes: sealed.length, sha256: hash("sha256", sealed) as Sha256 };
  return await options.batcher.add(pending, blob, sealed);
}
