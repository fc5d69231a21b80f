import { DepositoError } from "../base/errors.ts";
import { type NodeId, parseReplicaCount } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { arrivalAt } from "../catalog/arrival.ts";
import { refuseByNewName, refuseMove } from "../catalog/decide-edit.ts";
import { hasTerms } from "../catalog/file-terms.ts";
import { hasStoredModel } from "../catalog/level.ts";
import { refuseByRecord } from "../catalog/preconditions.ts";
import { refusalError } from "../catalog/refusal-error.ts";
import { readLevel } from "../catalog/tables.ts";
import type { CommandOf, FileRecord, Outcome } from "../catalog/types.ts";
import { requireEdit, withoutCounts } from "./allowed.ts";
import { change, type Done, order, otherRequest, possibleTerms, type Sight } from "./change.ts";
import { type CopyPlan, discardCopies } from "./copies.ts";
import { type CountChange, countAfterMove, keptCount, planCount } from "./count-change.ts";
import { actorOf } from "./grant.ts";
import { fileToCopy, makeCopy, planCopy } from "./history/move-copy.ts";
import type { DepotOptions } from "./options.ts";
import { readRecord } from "./record.ts";
import { withHoldersNow } from "./repeated-deposit.ts";
import { parseCount } from "./replica-count.ts";
import type { RetrieveOptions } from "./retrieve.ts";
import type { RoomLedger } from "./room-ledger.ts";
import type { EditPlan, EditRequest } from "./types.ts";

interface PlannedEdit extends CountChange {
  /** For a move of an S3 version. */
  readonly copy?: { readonly source: FileRecord; readonly plan: CopyPlan };
}

/** A move starts again when the log finds that it needs a copy, or a copy of other bytes. */
const mostAttempts = 4;

/**
 * Changes a file's terms, or its name; holders add and drop replicas afterwards, in this order. A move of an S3 version copies
 * its bytes first, and can fail as a deposit does.
 * @throws {DepositoError} `file-not-found`, `replicas-out-of-range`, `precondition-failed`, `not-enough-space`, `no-quorum`
 */
export async function edit(options: RetrieveOptions, ledger: RoomLedger, request: EditRequest): Promise<FileRecord> {
  requireEdit(request);
  return change(options.replication, request, {
    repeat: (former) => repeatedEdit(options, request, former),
    act: (sight) => orderEdit(options, ledger, request, sight),
  });
}

function repeatedEdit(options: DepotOptions, request: EditRequest, former: Done): FileRecord | undefined {
  if (former.type !== "edited") return undefined;
  const terms = possibleTerms(readLevel(options.replication.catalog), request.terms);
  if (!hasTerms(former.record, terms)) throw otherRequest("another change was made with it");
  const { newName: name = former.record.name } = request;
  return withHoldersNow(options, { ...former.record, name });
}

async function orderEdit(
  options: RetrieveOptions,
  ledger: RoomLedger,
  request: EditRequest,
  sight: Sight,
): Promise<FileRecord> {
  const { replication, clock } = options;
  for (let attempt = 1; attempt <= mostAttempts; attempt++) {
    // No bytes are copied, or refused, on the strength of an outdated catalog.
    if (!sight.isCertain && fileToCopy(replication.catalog, request.grant, request, clock.wallMs()) !== undefined)
      await sight.confirm();
    const outcome = await orderPlanned(options, ledger, request, sight);
    if (outcome.type === "refused") throw withoutCounts(request.grant, refusalError(outcome));
    if (outcome.type === "edited") return outcome.record;
    invariant(outcome.type === "bytes-needed", () => `editing ${request.name}: ${outcome.type}`);
  }
  throw new DepositoError("no-quorum", "the file was replaced each time that it was copied for this move: ask again");
}

async function orderPlanned(
  options: RetrieveOptions,
  ledger: RoomLedger,
  request: EditRequest,
  sight: Sight,
): Promise<Outcome> {
  const { replication } = options;
  const { ranking, copy, release } = await ledger.planned(() => {
    const { copyTo, sizeBytes, ranking, copy } = plan(options, ledger, request);
    return { ranking, copy, release: ledger.hold({ nodes: copyTo, sizeBytes, grant: request.grant }) };
  });
  try {
    if (copy === undefined) return await order(replication, commandFor(options, request, ranking), request, sight);
    request.onCopy?.();
    const made = await makeCopy(options, request, copy.source, copy.plan);
    const command = { ...commandFor(options, request, ranking), copy: { ...made.blob, copies: made.copies } };
    const outcome = await order(replication, command, request, sight);
    // After these refusals an earlier proposal of the command may have named the copies, so garbage collection decides.
    const isUncertain = outcome.type === "refused" && (outcome.code === "behind-fence" || outcome.code === "expired");
    const isUsed = outcome.type === "edited" && outcome.record.blob.blobId === made.blob.blobId;
    if (!isUncertain && !isUsed) await discardCopies(options, made);
    return outcome;
  } finally {
    release();
  }
}

function commandFor(options: DepotOptions, request: EditRequest, ranking: readonly NodeId[]): CommandOf<"edit"> {
  const { grant, name, terms, isNewVersion, newName, replacesNone, preconditions } = request;
  const isMove = newName !== undefined && hasStoredModel(readLevel(options.replication.catalog));
  return {
    type: "edit",
    clientId: grant.clientId,
    name,
    contentType: undefined,
    ...terms,
    replicas: parseCount(terms.replicas, options.replication.members()),
    isNewVersion,
    newName,
    replacesNone,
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
export async function planEdit(options: DepotOptions, ledger: RoomLedger, request: EditRequest): Promise<EditPlan> {
  requireEdit(request);
  return ledger.planned(() => foreseen(options, ledger, request));
}

function foreseen(options: DepotOptions, ledger: RoomLedger, request: EditRequest): EditPlan {
  const { replicas, copyTo, freeOn, sizeBytes } = plan(options, ledger, request);
  ledger.require({ nodes: copyTo, sizeBytes, grant: request.grant });
  const after = (changeBytes: number) => (node: CountChange["copyTo"][number]) => {
    const roomBytes = ledger.roomBytes(node);
    return { node, roomAfterBytes: roomBytes === undefined ? undefined : roomBytes + changeBytes };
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
function plan(options: DepotOptions, ledger: RoomLedger, request: EditRequest): PlannedEdit {
  const { replication } = options;
  const record = readRecord(replication.catalog, request.grant, request.name);
  const count = parseCount(request.terms.replicas, replication.members());
  const refusal =
    refuseByRecord(request.preconditions, record, readLevel(replication.catalog)) ??
    refuseByNewName(replication.catalog, { ...request, clientId: record.clientId });
  if (refusal?.type === "refused") throw refusalError(refusal);
  const replicas = count ?? countAfterMove(options, record, request.newName);
  const at = options.clock.wallMs();
  const { grant, newName } = request;
  if (newName === undefined || fileToCopy(replication.catalog, grant, request, at) === undefined)
    return replicas === undefined ? keptCount(record) : planCount(options, ledger, record, replicas);
  const context = { index: replication.applied, actor: actorOf(grant) };
  const arrival = arrivalAt(replication.catalog, context, { clientId: grant.clientId, at }, newName);
  const refused = refuseMove(arrival, record, { isCopied: true });
  if (refused?.type === "refused") throw withoutCounts(grant, refusalError(refused));
  const plan = planCopy(options, request, record, replicas ?? record.replicas);
  return {
    ...keptCount(record),
    replicas: replicas ?? record.replicas,
    copyTo: plan.takers.slice(0, plan.count),
    ranking: plan.ranking,
    copy: { source: record, plan },
  };
}
