import { parseReplicaCount } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { refuseByNewName } from "../catalog/decide-edit.ts";
import { hasTerms } from "../catalog/file-terms.ts";
import { hasStoredModel } from "../catalog/level.ts";
import { refuseByRecord } from "../catalog/preconditions.ts";
import { refusalError } from "../catalog/refusal-error.ts";
import { readLevel } from "../catalog/tables.ts";
import type { FileRecord } from "../catalog/types.ts";
import { requireEdit } from "./allowed.ts";
import { change, type Done, order, otherRequest, possibleTerms, type Sight } from "./change.ts";
import { type CountChange, countAfterMove, keptCount, planCount } from "./count-change.ts";
import type { DepotOptions } from "./options.ts";
import { readRecord } from "./record.ts";
import { withHoldersNow } from "./repeated-deposit.ts";
import { parseCount } from "./replica-count.ts";
import type { RoomLedger } from "./room-ledger.ts";
import type { EditPlan, EditRequest } from "./types.ts";

/**
 * Changes a file's terms, or its name; holders add and drop replicas afterwards, in this order.
 * @throws {DepositoError} `file-not-found`, `replicas-out-of-range`, `precondition-failed`, `not-enough-space`, `no-quorum`
 */
export async function edit(options: DepotOptions, ledger: RoomLedger, request: EditRequest): Promise<FileRecord> {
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
  options: DepotOptions,
  ledger: RoomLedger,
  request: EditRequest,
  sight: Sight,
): Promise<FileRecord> {
  const { grant, name, terms, isNewVersion, newName, replacesNone, preconditions } = request;
  const { clientId } = grant;
  const { ranking, release } = await ledger.planned(() => {
    const { copyTo, sizeBytes, ranking } = plan(options, ledger, request);
    return { ranking, release: ledger.hold({ nodes: copyTo, sizeBytes, grant }) };
  });
  try {
    const replicas = parseCount(terms.replicas, options.replication.members());
    const said = { contentType: undefined, ...terms, replicas };
    const at = options.clock.wallMs();
    const isMove = newName !== undefined && hasStoredModel(readLevel(options.replication.catalog));
    const move = {
      newName,
      replacesNone,
      defaultReplicas: isMove ? parseReplicaCount(options.defaultReplicas) : undefined,
    };
    const outcome = await order(
      options.replication,
      { type: "edit", clientId, name, ...said, isNewVersion, ...move, ranking, preconditions, at },
      request,
      sight,
    );
    if (outcome.type === "refused") throw refusalError(outcome);
    invariant(outcome.type === "edited", () => `editing ${name}: ${outcome.type}`);
    return outcome.record;
  } finally {
    release();
  }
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
function plan(options: DepotOptions, ledger: RoomLedger, request: EditRequest): CountChange {
  const { replication } = options;
  const record = readRecord(replication.catalog, request.grant, request.name);
  const count = parseCount(request.terms.replicas, replication.members());
  const refusal =
    refuseByRecord(request.preconditions, record, readLevel(replication.catalog)) ??
    refuseByNewName(replication.catalog, { ...request, clientId: record.clientId });
  if (refusal?.type === "refused") throw refusalError(refusal);
  const replicas = count ?? countAfterMove(options, record, request.newName);
  return replicas === undefined ? keptCount(record) : planCount(options, ledger, record, replicas);
}
