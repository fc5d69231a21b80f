/**
 * Edits an existing file: changes its metadata or replica count, or moves it to a new name. `planEdit` is the dry run.
 * An edit is normally just one log command; only moving an S3 version copies bytes (`move-copy.ts`).
 */

import { DepositoError } from "../../base/errors.ts";
import { type NodeId, parseReplicaCount, type ReplicaCount } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { refuseByNewName, refuseMove, refuseWeakening, writeTargetOf } from "../../catalog/apply/prechecks.ts";
import type { CommandOf } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { rulesOf } from "../../catalog/folders/read-folders.ts";
import { matchesMetadata } from "../../catalog/model/file-metadata.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import { refuseByRecord } from "../../catalog/model/preconditions.ts";
import type { FileRecord, Outcome } from "../../catalog/model/types.ts";
import { readFile, readLevel } from "../../catalog/tables/read-rows.ts";
import { type CopyPlan, discardCopies } from "../deposit/copies.ts";
import { withCurrentHolders } from "../deposit/replay-deposit.ts";
import { currentReplicaState } from "../file-health/file-health.ts";
import { refuseUndecryptableSource } from "../file-health/undecryptable-source.ts";
import type { ServiceOptions } from "../options.ts";
import {
  type CountChange,
  countFromFolder,
  planCountChange,
  planMovedCount,
  unchangedCount,
} from "../placement/count-change.ts";
import { parseFileCount } from "../placement/replica-count.ts";
import type { SpaceLedger } from "../placement/space-ledger.ts";
import type { RetrieveOptions } from "../read/retrieve.ts";
import { losesExplicitCount } from "../request/count-floor.ts";
import type { EditRequest } from "../request/file-requests.ts";
import { idempotencyKeyReused } from "../request/idempotency.ts";
import { checkCarriedTags, checkMoveFromTrash, checkNewBucket, risksDeniedBucket } from "../request/implied-actions.ts";
import { withMaskedTags } from "../request/masked-tags.ts";
import { redactEntityTag, redactQuotaError, restrictEdit } from "../request/permissions.ts";
import { readRecord } from "../request/read-record.ts";
import { requireRetagging } from "../request/retagging.ts";
import { proposeChange, type ReadConsistency, runChange, type StoredSuccess } from "../request/run-change.ts";
import type { EditPlan } from "../types.ts";
import { fileToCopy, makeCopy, planCopy } from "./move-copy.ts";

interface PlannedEdit extends CountChange {
  /** Set when an S3 version is moved. */
  readonly copy?: { readonly source: FileRecord; readonly plan: CopyPlan };
}

/** A move starts again if the log finds that it needs a copy, or that the copied bytes are out of date. */
const maxAttempts = 4;

/**
 * Changes a file's metadata or name. Afterwards, holders first add and then drop replicas as needed. Moving an S3
 * version copies its bytes first, and can therefore fail like a deposit.
 * @throws {DepositoError} `file-not-found`, `replicas-out-of-range`, `precondition-failed`, `not-enough-space`,
 * `no-quorum`
 */
export async function edit(options: RetrieveOptions, ledger: SpaceLedger, given: EditRequest): Promise<FileRecord> {
  return withMaskedTags(options, restrictEdit(options.replication.catalog, given), (request) =>
    runChange(options.replication, request, {
      // A new count or name is checked against the folder's rule (`withinCountFloor`), unless the key has full access.
      // The log does not repeat that check, so it needs the latest rules.
      needsBarrier: (request.metadata.replicas ?? request.newName) !== undefined && !request.grant.hasFullAccess,
      replay: (stored) => replayEdit(options, request, stored),
      attempt: (consistency) => attemptEdit(options, ledger, request, consistency),
    }),
  ).catch((error: unknown) => {
    throw redactEntityTag(given.grant, given.name, error);
  });
}

function replayEdit(options: ServiceOptions, request: EditRequest, stored: StoredSuccess): FileRecord | undefined {
  if (stored.type !== "edited") return undefined;
  if (!matchesMetadata(stored.record, request.metadata) || (request.resetsCount && !stored.record.hasDefaultCount))
    throw idempotencyKeyReused("already used for a different change");
  const { newName: name = stored.record.name } = request;
  return withCurrentHolders(options, { ...stored.record, name });
}

async function attemptEdit(
  options: RetrieveOptions,
  ledger: SpaceLedger,
  request: EditRequest,
  consistency: ReadConsistency,
): Promise<FileRecord> {
  const { replication, clock } = options;
  const { grant, newName } = request;
  if (newName !== undefined && risksDeniedBucket(options, grant, newName))
    await checkNewBucket(options, grant, newName);
  for (let attempt = 1; attempt <= maxAttempts; attempt++) {
    // Do not copy bytes, or refuse to, based on a stale catalog.
    if (!consistency.isFresh && fileToCopy(replication.catalog, request.grant, request, clock.wallMs()) !== undefined)
      await consistency.confirm();
    const outcome = await planAndPropose(options, ledger, withinCountFloor(options, request), consistency);
    if (outcome.type === "refused") throw redactQuotaError(request.grant, refusalError(outcome));
    if (outcome.type === "edited") return outcome.record;
    invariant(outcome.type === "bytes-needed", () => `editing ${request.name}: ${outcome.type}`);
  }
  throw new DepositoError(
    "no-quorum",
    "concurrent requests kept replacing the file while it was copied for this move; retry the request",
  );
}

async function planAndPropose(
  options: RetrieveOptions,
  ledger: SpaceLedger,
  request: EditRequest,
  consistency: ReadConsistency,
): Promise<Outcome> {
  const { replication } = options;
  const { ranking, copy, release } = await ledger.runPlan(() => {
    const { copyTo, sizeBytes, ranking, copy } = prepareEdit(options, ledger, request);
    return { ranking, copy, release: ledger.reserve({ nodes: copyTo, sizeBytes, grant: request.grant }) };
  });
  try {
    if (copy === undefined)
      return await proposeChange(replication, commandFor(options, request, ranking), request, consistency);
    request.onCopy?.();
    const durable = await makeCopy(options, request, copy.source, copy.plan);
    const command = { ...commandFor(options, request, ranking), copy: { ...durable.blob, copies: durable.copies } };
    const outcome = await proposeChange(replication, command, request, consistency);
    // Copies that the edit did not use are discarded. But the command may have been proposed twice, and these two
    // refusals do not rule out that the first proposal uses the copies. Garbage collection then decides.
    const isUncertain = outcome.type === "refused" && (outcome.code === "behind-fence" || outcome.code === "expired");
    const isUsed = outcome.type === "edited" && outcome.record.blob.blobId === durable.blob.blobId;
    if (!isUncertain && !isUsed) await discardCopies(options, durable);
    return outcome;
  } finally {
    release();
  }
}

/**
 * Keeps a move from undercutting the replica rule of its new folder (`request/count-floor.ts`). For example, a file
 * with an explicit count of 1 moves into a folder whose rule says 3. Unless the key may change that rule, the file
 * drops its own count and gets 3.
 */
function withinCountFloor({ replication: { catalog } }: ServiceOptions, request: EditRequest): EditRequest {
  const { grant, name, newName = name, metadata } = request;
  // The log refuses `resetsCount` until the cluster has the feature `countResets`. Until then the file keeps its count,
  // as it does when a node of the previous release coordinates the move.
  if (newName === name || metadata.replicas !== undefined || !hasFeature(readLevel(catalog), "countResets"))
    return request;
  const source = readFile(catalog, grant.clientId, name);
  const target = { grant, name: newName, rules: rulesOf(catalog, { clientId: grant.clientId, name: newName }) };
  return source !== undefined && losesExplicitCount(source, target) ? { ...request, resetsCount: true } : request;
}

/** The log refuses a lower count for a locked file, but a dry run never gets there. */
function requireLockAllows(record: FileRecord, replicas: ReplicaCount, at: number, isDryRun: boolean): void {
  const refusal = isDryRun ? refuseWeakening(record, { ...record, replicas }, { at }) : undefined;
  if (refusal?.type === "refused") throw refusalError(refusal);
}

function requestedCount({ replication }: ServiceOptions, request: EditRequest): ReplicaCount | undefined {
  const { grant, name, newName = name, metadata } = request;
  return parseFileCount(metadata.replicas, replication, { grant, name: newName });
}

function commandFor(options: ServiceOptions, request: EditRequest, ranking: readonly NodeId[]): CommandOf<"edit"> {
  const { grant, name, metadata, isNewVersion, newName, noOverwrite, preconditions, resetsCount } = request;
  const isMove = newName !== undefined;
  return {
    type: "edit",
    clientId: grant.clientId,
    name,
    contentType: undefined,
    ...metadata,
    replicas: requestedCount(options, request),
    resetsCount,
    isNewVersion,
    newName,
    noOverwrite,
    overwritesUpTo: request.overwritesUpTo,
    keepsNoncurrent: (isMove && grant.hasDocuments && grant.actorFor(newName).mayOnlyAdd) || undefined,
    isLimited: grant.sessionLimits && true,
    defaultReplicas: isMove || resetsCount ? parseReplicaCount(options.defaultReplicas) : undefined,
    ranking,
    preconditions,
    at: options.clock.wallMs(),
  };
}

/**
 * Returns what an edit would do now, without changing anything.
 * @throws {DepositoError} the refusal that the edit itself would get.
 */
export async function planEdit(options: ServiceOptions, ledger: SpaceLedger, given: EditRequest): Promise<EditPlan> {
  return withMaskedTags(options, restrictEdit(options.replication.catalog, given), async (request) => {
    if (request.newName !== undefined) await checkNewBucket(options, request.grant, request.newName);
    return await ledger.runPlan(() => buildEditPlan(options, ledger, withinCountFloor(options, request)));
  });
}

function buildEditPlan(options: ServiceOptions, ledger: SpaceLedger, request: EditRequest): EditPlan {
  const { replicas, copyTo, freeOn, sizeBytes } = prepareEdit(options, ledger, request, { isDryRun: true });
  ledger.require({ nodes: copyTo, sizeBytes, grant: request.grant });
  const after = (changeBytes: number) => (node: CountChange["copyTo"][number]) => {
    const availableBytes = ledger.availableBytes(node);
    return { node, roomAfterBytes: availableBytes === undefined ? undefined : availableBytes + changeBytes };
  };
  const { self, gossip, replication } = options;
  const state = currentReplicaState(options, readRecord(replication.catalog, request.grant, request.name, "put"));
  return {
    replicas,
    bytesToCopy: copyTo.length * sizeBytes,
    bytesToFree: freeOn.length * sizeBytes,
    copyTo: copyTo.map(after(-sizeBytes)),
    freeOn: freeOn.map(after(sizeBytes)),
    waitsFor: copyTo.filter((node) => node !== self && gossip.of(node)?.alive !== true),
    lacksSource: copyTo.length > 0 && (state === "unreachable" || state === "lost"),
  };
}

/** Checks and plans an edit before any work starts. The catalog's `decide` repeats the checks in log order. */
function prepareEdit(
  options: ServiceOptions,
  ledger: SpaceLedger,
  request: EditRequest,
  { isDryRun = false } = {},
): PlannedEdit {
  const { replication } = options;
  const record = readRecord(replication.catalog, request.grant, request.name, "put");
  requireRetagging(replication.catalog, request.grant, record, request.metadata.attributes ?? {});
  const count = requestedCount(options, request);
  const refusal =
    refuseByRecord(request.preconditions, record, readLevel(replication.catalog)) ??
    refuseByNewName(replication.catalog, { ...request, clientId: record.clientId });
  if (refusal?.type === "refused") throw refusalError(refusal);
  const stored = count === undefined ? countFromFolder(options, record, request) : { replicas: count };
  const { replicas } = stored ?? record;
  const at = options.clock.wallMs();
  const { grant, newName } = request;
  requireLockAllows(record, replicas, at, isDryRun);
  if (newName === undefined || newName === record.name)
    return stored === undefined ? unchangedCount(record) : planCountChange(options, ledger, record, replicas);
  const loss = refuseUndecryptableSource(options, record, readFile(replication.catalog, record.clientId, newName));
  if (loss?.type === "refused") throw refusalError(loss);
  const isCopied = fileToCopy(replication.catalog, grant, request, at) !== undefined;
  checkCarriedTags(grant, record, newName);
  if (!isCopied) checkMoveFromTrash(replication.catalog, grant, record, newName);
  // A move without a copy may start from a stale catalog, and so leaves these checks to the log.
  if (isCopied || isDryRun) {
    const context = { index: replication.applied, actor: grant.actorFor(newName) };
    const writeTarget = writeTargetOf(replication.catalog, context, { clientId: grant.clientId, at }, newName);
    const refused = refuseMove(replication.catalog, writeTarget, record, { isCopied });
    if (refused?.type === "refused") throw redactQuotaError(grant, refusalError(refused));
  }
  if (!isCopied) return planMovedCount(options, ledger, record, { newName, count: stored });
  const plan = planCopy(options, request, record, replicas);
  return {
    ...unchangedCount(record),
    replicas,
    copyTo: plan.candidates.slice(0, plan.count),
    ranking: plan.ranking,
    copy: { source: record, plan },
  };
}
