/**
 * Point-in-time restore: reverts a folder to its state at a given time, one page of names per request.
 *
 *   each name's history ──► its version at that time ──► follow moves ──► move back, copy back, or delete a newer file
 *
 * A revert loses no data and changes nothing outside the folder, so it can itself be reverted.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import type { LogIndex } from "../../base/ids.ts";
import { bucketGrowthOf, refuseOverQuota } from "../../catalog/apply/prechecks.ts";
import type { FileCommand, Preconditions } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { hasFolderAndVersionRows } from "../../catalog/model/level.ts";
import { type FileName, originalName } from "../../catalog/model/names.ts";
import { contentTag } from "../../catalog/model/preconditions.ts";
import { originOf } from "../../catalog/model/record-updates.ts";
import { sizeOf } from "../../catalog/model/seal.ts";
import type { FileRecord, WallMs } from "../../catalog/model/types.ts";
import { hasReplica } from "../../catalog/placement/remote-replica.ts";
import { readFile, readLevel, readVersionByBlob } from "../../catalog/tables/read-rows.ts";
import { addToClient, noClientTotals, TotalsDelta } from "../../catalog/tables/totals.ts";
import { PointInTimeFinder } from "../../catalog/versions/point-in-time.ts";
import type { BatchIdempotency } from "../request/batch-idempotency.ts";
import { BatchProposer } from "../request/batch-proposer.ts";
import { checkCarriedTags, checkNewBucket, losesGuardedTrash } from "../request/implied-actions.ts";
import { redactQuotaError, requireThroughout } from "../request/permissions.ts";
import { proposeAllAs } from "../request/propose.ts";
import type { RequestContext } from "../types.ts";
import { HistoryReader } from "./history-reader.ts";
import { historySourceOf } from "./options.ts";
import { completeSinceOf, namesPerPage, type PastName, PastReader, type PastScope, pastStateOf } from "./past-state.ts";
import { type RestoreOptions, restoreByCopy, restoreCommand } from "./restore.ts";
import { checkRevertLoss, revertTargetOf } from "./revert.ts";

export interface RevertFolderRequest extends PastScope, Pick<RequestContext, "isAborted" | "onAbort" | "onRemoteRead"> {
  /** Set if the request may be retried. Each file is then reverted only once, even if it has changed since. */
  readonly idempotency?: BatchIdempotency | undefined;
  /** Reports the result without changing anything. */
  readonly isDryRun: boolean;
}

/** The result for one page of names. Paging keeps each request short and lets an interrupted revert resume. */
export interface RevertFolderResult {
  /** Files restored to their content at the target time. */
  readonly reverted: readonly FileName[];
  /** Files created after the target time, which became noncurrent versions. */
  readonly removed: readonly FileName[];
  readonly unchanged: number;
  /** Names left as they are, because their old content is gone or their current content would not be retained. */
  readonly lost: readonly FileName[];
  /** Names left as they are, because another request changed them in the meantime. */
  readonly busy: readonly FileName[];
  /** Files that were deleted before this time may have left no trace in the history. */
  readonly completeSince: WallMs;
  readonly next: FileName | undefined;
}

type Result = "reverted" | "removed" | "unchanged" | "lost" | "busy";
interface CopyStep {
  readonly type: "copy";
  readonly source: FileRecord;
  readonly preconditions: Preconditions;
}
/**
 * The planned action for one name. `copy` is the fallback for a command that would take another name's current file.
 */
type Step =
  | { readonly type: "nothing"; readonly result: Result }
  | { readonly type: "command"; readonly result: Result; readonly command: FileCommand; readonly copy?: CopyStep }
  | CopyStep;

/** Each batch is one log entry. */
const commandsPerBatch = 256;
const maxConcurrentCopies = 8;
/** The most names changed or reported in one page. */
const resultsPerPage = 1024;

/** @throws {DepositoError} `forbidden`, `not-enough-nodes`, `not-enough-space`, `upload-aborted`, `no-quorum` */
export async function revertFolder(options: RestoreOptions, request: RevertFolderRequest): Promise<RevertFolderResult> {
  try {
    return await revertPage(options, request);
  } catch (error) {
    if (request.isDryRun || !hasCode(error, "not-enough-space")) throw error;
    const message = `${error.message}; other files may be reverted already, and repeating the revert does the rest`;
    throw new DepositoError("not-enough-space", message, { cause: error });
  }
}

async function revertPage(options: RestoreOptions, request: RevertFolderRequest): Promise<RevertFolderResult> {
  const { grant } = request;
  requireThroughout(grant, ["put", "delete", "get", "list"], request.folder);
  const seen = options.replication.applied;
  const executor = new RevertExecutor(options, request);
  const replay = request.isDryRun ? undefined : replayedSteps(options, request);
  let [names, results] = [0, 0];
  for await (const { name, past } of new PastReader(options, request).names()) {
    const planned = await copyIfSourceStays(options, request, planStep(options, request, { name, past, seen }), seen);
    const step = replay?.(name, planned) ?? planned;
    if (step.type !== "nothing") await checkNewBucket(options, grant, name);
    await executor.add(name, step);
    names += 1;
    results += step.type === "nothing" && step.result === "unchanged" ? 0 : 1;
    if (names === namesPerPage || results === resultsPerPage) return await executor.finish(name);
  }
  return await executor.finish(undefined);
}

function planStep(
  options: RestoreOptions,
  { grant, folder, isExact, to }: RevertFolderRequest,
  { name, past, seen }: PastName & { readonly seen: LogIndex },
): Step {
  const { catalog } = options.replication;
  const { clientId } = grant;
  const nothing = (result: Result): Step => ({ type: "nothing", result });
  const { type, source, current } = pastStateOf(options, { grant, folder, to }, { name, past }, "get");
  if (type === "same") return nothing("unchanged");
  if (type !== "differs" || checkRevertLoss(options, grant, name, source) !== undefined) return nothing("lost");
  const preconditions = ifUnchanged(current);
  if (source === undefined) {
    const keeps = hasFolderAndVersionRows(readLevel(catalog))
      ? ({ isRevert: true } as const)
      : ({ keepsNoncurrent: true } as const);
    return {
      type: "command",
      result: "removed",
      command: { type: "remove", clientId, name, preconditions, at: options.clock.wallMs(), ...keeps },
    };
  }
  if (!hasReplica(source)) return nothing("lost");
  checkCarriedTags(grant, source, name);
  const sourceName = originalName(source.name) ?? source.name;
  const mustStay = isExact === true || losesGuardedTrash(catalog, grant, source, name);
  const within = mustStay ? undefined : grant.narrowPrefix(folder).find((each) => sourceName.startsWith(each));
  const command = restoreCommand(options, source, { name, within, seen });
  const copy: CopyStep = { type: "copy", source, preconditions };
  if (command === undefined) return copy;
  return { type: "command", result: "reverted", command, ...(source.ended === undefined && { copy }) };
}

/**
 * Replaces a move with a copy if the source is the current file of a name that the revert leaves alone (unchanged or
 * lost).
 */
async function copyIfSourceStays(
  options: RestoreOptions,
  request: RevertFolderRequest,
  step: Step,
  seen: LogIndex,
): Promise<Step> {
  if (step.type !== "command" || step.copy === undefined) return step;
  const { name } = step.copy.source;
  const reader = new HistoryReader(historySourceOf(options), {
    clientId: request.grant.clientId,
    of: { name },
    sizeHint: 4,
  });
  const finder = new PointInTimeFinder(request.to);
  for (let entry = await reader.next(); entry !== undefined && finder.visit(entry); ) entry = await reader.next();
  return planStep(options, request, { name, past: finder.result, seen }).type === "nothing" ? step.copy : step;
}

function ifUnchanged(current: FileRecord | undefined): Preconditions {
  if (current === undefined) return { ifMatch: undefined, ifNoneMatch: { type: "any" } };
  return { ifMatch: { type: "tags", tags: [contentTag(current)] }, ifNoneMatch: undefined };
}

/**
 * On a retry, returns a function that overrides planned steps: work done by the earlier attempt is not repeated, and
 * files that others have changed since are left alone.
 */
function replayedSteps(
  { replication: { catalog } }: RestoreOptions,
  { grant, idempotency }: RevertFolderRequest,
): ((name: FileName, planned: Step) => Step) | undefined {
  const previous = idempotency?.previousAttempt(catalog);
  if (previous === undefined) return undefined;
  const results = new Map<FileName, Result>();
  for (const [name, effects] of previous.effects)
    results.set(originalName(name) ?? name, effects.includes("edited") ? "reverted" : "removed");
  return (name, planned) => {
    const current = readFile(catalog, grant.clientId, name);
    const isLater = planned.type !== "nothing" && current !== undefined && originOf(current).version > previous.since;
    const result = results.get(name) ?? (isLater ? "busy" : undefined);
    return result === undefined ? planned : { type: "nothing", result };
  };
}

/** Executes the planned steps in batches and collects their results. */
class RevertExecutor {
  readonly #options: RestoreOptions;
  readonly #request: RevertFolderRequest;
  readonly #proposer: BatchProposer;
  readonly #names: Record<Result, FileName[]> = { reverted: [], removed: [], unchanged: [], lost: [], busy: [] };
  #commands: (Extract<Step, { type: "command" }> & { readonly name: FileName })[] = [];
  #copies: (CopyStep & { readonly name: FileName })[] = [];
  /** What a dry run would have added to the totals so far. */
  readonly #pending = new TotalsDelta();

  constructor(options: RestoreOptions, request: RevertFolderRequest) {
    this.#options = options;
    this.#request = request;
    this.#proposer = new BatchProposer(options.replication, request.idempotency);
  }

  async add(name: FileName, step: Step): Promise<void> {
    if (this.#request.isDryRun) this.#checkQuota(name, step);
    if (step.type === "nothing" || this.#request.isDryRun)
      this.#names[step.type === "copy" ? "reverted" : step.result].push(name);
    else if (step.type === "command") this.#commands.push({ ...step, name });
    else this.#copies.push({ ...step, name });
    if (this.#commands.length === commandsPerBatch || this.#copies.length === maxConcurrentCopies) await this.#flush();
  }

  async finish(next: FileName | undefined): Promise<RevertFolderResult> {
    await this.#flush();
    return {
      ...this.#names,
      unchanged: this.#names.unchanged.length,
      completeSince: await completeSinceOf(this.#options, this.#request),
      next,
    };
  }

  /** Makes a dry run fail where the revert would. */
  #checkQuota(name: FileName, step: Step): void {
    const { grant } = this.#request;
    const { catalog } = this.#options.replication;
    if (step.type === "nothing" || !hasFolderAndVersionRows(readLevel(catalog))) return;
    const moved = step.type === "command" && step.command.type === "restore" ? step.command.blobId : undefined;
    const source = moved && readVersionByBlob(catalog, moved);
    const restored = step.type === "copy" ? step.source : source;
    const sizeBytes = restored === undefined ? 0 : sizeOf(restored);
    const target = revertTargetOf(this.#options, grant, name);
    const pending = this.#pending;
    const refusal = refuseOverQuota(catalog, target, { sizeBytes, source }, pending);
    if (refusal?.type === "refused") throw redactQuotaError(grant, refusalError(refusal));
    const { clientId } = grant;
    pending.bucketSumsOf(clientId, bucketOf(name)).current.bytes += bucketGrowthOf(target, { sizeBytes, source });
    const copied = { ...noClientTotals, bytes: step.type === "copy" ? sizeBytes : 0 };
    pending.clients.set(clientId, addToClient(pending.clients.get(clientId), copied, 1));
  }

  async #flush(): Promise<void> {
    const { grant, isAborted } = this.#request;
    if (isAborted?.() === true) throw new DepositoError("upload-aborted", "the client disconnected");
    const [copies, steps] = [this.#copies, this.#commands];
    [this.#copies, this.#commands] = [[], []];
    await Promise.all(copies.map(async (copy) => this.#names[await this.#copy(copy)].push(copy.name)));
    const proposals = steps.map(({ command }) => ({ ...command, requester: { isAborted } }));
    const outcomes = proposals.length === 0 ? [] : await proposeAllAs(grant, this.#proposer, proposals);
    for (const [at, { name, result }] of steps.entries()) {
      const outcome = outcomes[at];
      // A file to be deleted may already be gone, because another step moved it back to its old name.
      const isDone = outcome?.type !== "refused" || (result === "removed" && outcome.code === "file-not-found");
      if (!isDone && outcome.code !== "precondition-failed" && outcome.code !== "file-not-found")
        throw redactQuotaError(grant, refusalError(outcome));
      this.#names[isDone ? result : "busy"].push(name);
    }
  }

  async #copy({ name, source, preconditions }: CopyStep & { readonly name: FileName }): Promise<Result> {
    const { grant, isAborted, onAbort, onRemoteRead } = this.#request;
    const idempotency = this.#request.idempotency?.forFile({ name, operation: "deposit" });
    try {
      await restoreByCopy(this.#options, source, {
        grant,
        isAborted,
        onAbort,
        onRemoteRead,
        idempotency,
        name,
        preconditions,
      });
      return "reverted";
    } catch (error) {
      if (hasCode(error, "precondition-failed")) return "busy";
      if (hasCode(error, "file-lost")) return "lost";
      throw error;
    }
  }
}
