import { DepositoError } from "../../base/errors.ts";
import { type NodeId, parseReplicaCount } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { refuseByNewName, refuseMove } from "../../catalog/apply/decide-edit.ts";
import { writeTargetOf } from "../../catalog/apply/make-current.ts";
import type { CommandOf } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { matchesMetadata } from "../../catalog/model/file-metadata.ts";
import { hasFolderAndVersionRows } from "../../catalog/model/level.ts";
import { refuseByRecord } from "../../catalog/model/preconditions.ts";
import type { FileRecord, Outcome } from "../../catalog/model/types.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import { type CopyPlan, discardCopies } from "../deposit/copies.ts";
import { withCurrentHolders } from "../deposit/replay-deposit.ts";
import type { ServiceOptions } from "../options.ts";
import { type CountChange, countAfterMove, planCountChange, unchangedCount } from "../placement/count-change.ts";
import { parseCount } from "../placement/replica-count.ts";
import type { SpaceLedger } from "../placement/space-ledger.ts";
import type { RetrieveOptions } from "../read/retrieve.ts";
import type { EditRequest } from "../request/file-requests.ts";
import { actorOf } from "../request/grant.ts";
import { idempotencyKeyReused } from "../request/idempotency.ts";
import { redactQuotaError, requireEdit } from "../request/permissions.ts";
import { readRecord } from "../request/read-record.ts";
import {
  metadataForLevel,
  proposeChange,
  type ReadConsistency,
  runChange,
  type StoredSuccess,
} from "../request/run-change.ts";
import type { EditPlan } from "../types.ts";
import { fileToCopy, makeCopy, planCopy } from "./move-copy.ts";

interface PlannedEdit extends CountChange {
  /** For a move of an S3 version. */
  readonly copy?: { readonly source: FileRecord; readonly plan: CopyPlan };
}

/** A move starts again when the log finds that it needs a copy, or a copy of other bytes. */
const maxAttempts = 4;

/**
 * Changes a file's terms, or its name; holders add and drop replicas afterwards, in this order. A move of an S3 version copies
 * its bytes first, and can fail as a deposit does.
 * @throws {DepositoError} `file-not-found`, `replicas-out-of-range`, `precondition-failed`, `not-enough-space`, `no-quorum`
 */
export async function edit(options: RetrieveOptions, ledger: SpaceLedger, request: EditRequest): Promise<FileRecord> {
  requireEdit(request);
  return runChange(options.replication, request, {
    replay: (stored) => replayEdit(options, request, stored),
    attempt: (consistency) => attemptEdit(options, ledger, request, consistency),
  });
}

function replayEdit(options: ServiceOptions, request: EditRequest, stored: StoredSuccess): FileRecord | undefined {
  if (stored.type !== "edited") return undefined;
  const terms = metadataForLevel(readLevel(options.replication.catalog), request.metadata);
  if (!matchesMetadata(stored.record, terms)) throw idempotencyKeyReused("another change was made with it");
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
  for (let attempt = 1; attempt <= maxAttempts; attempt++) {
    // No bytes are copied, or refused, on the strength of an outdated catalog.
    if (!consistency.isFresh && fileToCopy(replication.catalog, request.grant, request, clock.wallMs()) !== undefined)
      await consistency.confirm();
    const outcome = await planAndPropose(options, ledger, request, consistency);
    if (outcome.type === "refused") throw redactQuotaError(request.grant, refusalError(outcome));
    if (outcome.type === "edited") return outcome.record;
    invariant(outcome.type === "bytes-needed", () => `editing ${request.name}: ${outcome.type}`);
  }
  throw new DepositoError("no-quorum", "the file was replaced each time that it was copied for this move: ask again");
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
    // After these refusals an earlier proposal of the command may have named the copies, so garbage collection decides.
    const isUncertain = outcome.type === "refused" && (outcome.code === "behind-fence" || outcome.code === "expired");
    const isUsed = outcome.type === "edited" && outcome.record.blob.blobId === durable.blob.blobId;
    if (!isUncertain && !isUsed) await discardCopies(options, durable);
    return outcome;
  } finally {
    release();
  }
}

function commandFor(options: ServiceOptions, request: EditRequest, ranking: readonly NodeId[]): CommandOf<"edit"> {
  const { grant, name, metadata, isNewVersion, newName, noOverwrite, preconditions } = request;
  const isMove = newName !== undefined && hasFolderAndVersionRows(readLevel(options.replication.catalog));
  return {
    type: "edit",
    clientId: grant.clientId,
    name,
    contentType: undefined,
    ...metadata,
    replicas: parseCount(metadata.replicas, options.replication.members()),
    isNewVersion,
    newName,
    noOverwrite,
    defaultReplicas: isMove ? parseReplicaCount(options.defaultReplicas) : undefined,
    ranking,
    preconditions,
    at: options.clock.wallMs(),
  };
}

/**
 * What an edit would bring about now, without doing it.
 * @throws {DepositoError} what the edit itself would be refused with.
 */
export async function planEdit(options: ServiceOptions, ledger: SpaceLedger, request: EditRequest): Promise<EditPlan> {
  requireEdit(request);
  return ledger.runPlan(() => buildEditPlan(options, ledger, request));
}

function buildEditPlan(options: ServiceOptions, ledger: SpaceLedger, request: EditRequest): EditPlan {
  const { replicas, copyTo, freeOn, sizeBytes } = prepareEdit(options, ledger, request);
  ledger.require({ nodes: copyTo, sizeBytes, grant: request.grant });
  const after = (changeBytes: number) => (node: CountChange["copyTo"][number]) => {
    const availableBytes = ledger.availableBytes(node);
    return { node, roomAfterBytes: availableBytes === undefined ? undefined : availableBytes + changeBytes };
  };
  return {
    replicas,
    bytesToCopy: copyTo.length * sizeBytes,
    bytesToFree: freeOn.length * sizeBytes,
    copyTo: copyTo.map(after(-sizeBytes)),
    freeOn: freeOn.map(after(sizeBytes)),
  };
}

/** Refuses what can be refused before anything is done; `decide` checks the same in the log's order. */
function prepareEdit(options: ServiceOptions, ledger: SpaceLedger, request: EditRequest): PlannedEdit {
  const { replication } = options;
  const record = readRecord(replication.catalog, request.grant, request.name);
  const count = parseCount(request.metadata.replicas, replication.members());
  const refusal =
    refuseByRecord(request.preconditions, record, readLevel(replication.catalog)) ??
    refuseByNewName(replication.catalog, { ...request, clientId: record.clientId });
  if (refusal?.type === "refused") throw refusalError(refusal);
  const replicas = count ?? countAfterMove(options, record, request.newName);
  const at = options.clock.wallMs();
  const { grant, newName } = request;
  if (newName === undefined || fileToCopy(replication.catalog, grant, request, at) === undefined)
    return replicas === undefined ? unchangedCount(record) : planCountChange(options, ledger, record, replicas);
  const context = { index: replication.applied, actor: actorOf(grant) };
  const arrival = writeTargetOf(replication.catalog, context, { clientId: grant.clientId, at }, newName);
  const refused = refuseMove(arrival, record, { isCopied: true });
  if (refused?.type === "refused") throw redactQuotaError(grant, refusalError(refused));
  const plan = planCopy(options, request, record, replicas ?? record.replicas);
  return {
    ...unchangedCount(record),
    replicas: replicas ?? record.replicas,
    copyTo: plan.candidates.slice(0, plan.count),
    ranking: plan.ranking,
    copy: { source: record, plan },
  };
}
