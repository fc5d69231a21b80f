/**
 * Makes a folder what it was at a time, a page of names for each request.
 *
 *   the history of each name ──► what it held then ──► follow its moves ──► move it back, copy it back, or delete what came later
 *
 * Nothing is lost by it, and nothing outside the folder changes: so a revert can be reverted.
 */
import { DepositoError, hasCode } from "../../base/errors.ts";
import type { LogIndex } from "../../base/ids.ts";
import type { FileCommand, Preconditions } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { historyCompleteSince } from "../../catalog/folders/history-completeness.ts";
import { allFolders, rulesOf, rulesOfClient } from "../../catalog/folders/read-folders.ts";
import { isSameForReaders } from "../../catalog/model/attributes.ts";
import { hasFolderAndVersionRows } from "../../catalog/model/level.ts";
import { type FileName, originalName } from "../../catalog/model/names.ts";
import { fileTag } from "../../catalog/model/preconditions.ts";
import { originOf } from "../../catalog/model/record-updates.ts";
import type { FileRecord, WallMs } from "../../catalog/model/types.ts";
import { countPresent } from "../../catalog/placement/holders.ts";
import { readClient, readFile, readLevel } from "../../catalog/tables/read-rows.ts";
import type { FileRules } from "../../catalog/tables/rules.ts";
import { historyRetentionMs } from "../../catalog/versions/history-entries.ts";
import { type PointInTimeEntry, PointInTimeFinder } from "../../catalog/versions/point-in-time.ts";
import { followMoves } from "../../catalog/versions/read-history.ts";
import type { BatchIdempotency } from "../request/batch-idempotency.ts";
import { BatchProposer } from "../request/batch-proposer.ts";
import { forbidden, redactQuotaError } from "../request/permissions.ts";
import { proposeAllAs } from "../request/propose.ts";
import type { RequestContext } from "../types.ts";
import { HistoryReader } from "./history-reader.ts";
import { historySourceOf } from "./options.ts";
import { type RestoreOptions, restoreByCopy, restoreCommand } from "./restore.ts";
import { checkRevertLoss } from "./revert.ts";

export interface RevertFolderRequest extends Pick<RequestContext, "grant" | "isAborted" | "onAbort"> {
  /** Where the request may be repeated: then each file goes back once, whatever has become of it since. */
  readonly idempotency?: BatchIdempotency | undefined;
  /** What the names begin with. */
  readonly folder: string;
  /** Only the file whose whole name is `folder`. */
  readonly isExact?: boolean | undefined;
  readonly to: WallMs;
  /** Only says what would come of it. */
  readonly isDryRun: boolean;
  /** The last name of the page before. */
  readonly after: FileName | undefined;
}

/** Of a part of the folder, so that each request ends soon, and an interrupted one goes on where it was. */
export interface RevertFolderResult {
  /** Files that have their content of then again. */
  readonly reverted: readonly FileName[];
  /** Files that came later, and are noncurrent versions now. */
  readonly removed: readonly FileName[];
  readonly unchanged: number;
  /** Names whose content of then is not kept any more, or whose current one would not be: they stay as they are. */
  readonly lost: readonly FileName[];
  /** Names that were changed meanwhile, and stay. */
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
/** What is to be done for a name. `copy`: the alternative to a command that takes the current file of another name. */
type Step =
  | { readonly type: "nothing"; readonly result: Result }
  | { readonly type: "command"; readonly result: Result; readonly command: FileCommand; readonly copy?: CopyStep }
  | CopyStep;

/** In one entry of the log. */
const commandsPerBatch = 256;
const maxConcurrentCopies = 8;
/** Names that are changed or reported. */
const resultsPerPage = 1024;
const namesPerPage = 20_000;

/** @throws {DepositoError} `forbidden`, `not-enough-space`, `upload-aborted`, `no-quorum` */
export async function revertFolder(options: RestoreOptions, request: RevertFolderRequest): Promise<RevertFolderResult> {
  const { grant } = request;
  if (!grant.may("write")) throw forbidden(grant.may("add") ? "only add new files" : "only read");
  const seen = options.replication.applied;
  const executor = new RevertExecutor(options, request);
  const replay = request.isDryRun ? undefined : replayedSteps(options, request);
  let [names, results] = [0, 0];
  for await (const { name, past } of statesAtTime(options, request)) {
    const planned = await copyIfSourceStays(options, request, planStep(options, request, { name, past, seen }), seen);
    const step = replay?.(name, planned) ?? planned;
    await executor.add(name, step);
    names += 1;
    results += step.type === "nothing" && step.result === "unchanged" ? 0 : 1;
    if (names === namesPerPage || results === resultsPerPage) return await executor.finish(name);
  }
  return await executor.finish(undefined);
}

/** All names behind `after` that have a file or a history, in their order. */
async function* statesAtTime(
  options: RestoreOptions,
  { grant, folder, isExact, to, after }: RevertFolderRequest,
): AsyncGenerator<{ readonly name: FileName; readonly past: PointInTimeEntry }> {
  const prefix = grant.narrowPrefix(folder);
  if (prefix === undefined) return;
  const scope = { clientId: grant.clientId, of: { prefix }, after: after && { name: after }, sizeHint: resultsPerPage };
  const reader = new HistoryReader(historySourceOf(options), scope);
  for (let entry = await reader.next(); entry !== undefined; ) {
    const { name } = entry;
    // A name sorts before all others that begin with it.
    if (isExact === true && name !== folder) return;
    const finder = new PointInTimeFinder(to);
    for (; entry?.name === name; entry = await reader.next()) if (!finder.visit(entry)) reader.skipName(name);
    yield { name, past: finder.result };
  }
}

function planStep(
  options: RestoreOptions,
  { grant, folder, isExact, to }: RevertFolderRequest,
  { name, past, seen }: { readonly name: FileName; readonly past: PointInTimeEntry; readonly seen: LogIndex },
): Step {
  const { catalog } = options.replication;
  const { clientId } = grant;
  const nothing = (result: Result): Step => ({ type: "nothing", result });
  if (past === "lost") return nothing("lost");
  // Earlier steps may have moved the versions that were read.
  const current = readFile(catalog, clientId, name);
  const source = past === "none" ? undefined : followMoves(catalog, clientId, past, (each) => grant.covers(each));
  if (past !== "none" && source === undefined) return nothing("lost");
  if (isSameContent(source, current)) return nothing("unchanged");
  if (checkRevertLoss(options, grant, name) !== undefined) return nothing("lost");
  const preconditions = ifUnchanged(current);
  if (source === undefined) {
    const nowMs = options.clock.wallMs();
    const { evictedUpTo = 0 } = readClient(catalog, clientId) ?? {};
    if (evictedUpTo > to || nowMs - to >= historyMs(rulesOf(catalog, { clientId, name }))) return nothing("lost");
    const keeps = hasFolderAndVersionRows(readLevel(catalog))
      ? ({ isRevert: true } as const)
      : ({ sparesFormer: true } as const);
    return {
      type: "command",
      result: "removed",
      command: { type: "remove", clientId, name, preconditions, at: nowMs, ...keeps },
    };
  }
  if (countPresent(source.holders) === 0) return nothing("lost");
  const command = restoreCommand(options, source, {
    name,
    within: isExact === true ? undefined : grant.narrowPrefix(folder),
    seen,
  });
  const copy: CopyStep = { type: "copy", source, preconditions };
  if (command === undefined) return copy;
  return { type: "command", result: "reverted", command, ...(source.ended === undefined && { copy }) };
}

/** A name that the revert leaves as it is, because it is unchanged or lost, keeps its file: other names get a copy. */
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

/** A copy that an earlier revert has made is as good as its source. */
function isSameContent(one: FileRecord | undefined, other: FileRecord | undefined): boolean {
  if (one === undefined || other === undefined) return one === other;
  return (
    one.blob.sha256 === other.blob.sha256 &&
    one.contentType === other.contentType &&
    isSameForReaders(one.attributes, other.attributes)
  );
}

function ifUnchanged(current: FileRecord | undefined): Preconditions {
  if (current === undefined) return { ifMatch: undefined, ifNoneMatch: { type: "any" } };
  return { ifMatch: { type: "tags", tags: [fileTag(current.blob.sha256)] }, ifNoneMatch: undefined };
}

/** How far back a name's history is complete. While versioning is suspended, replaced delete markers expire with the undo history. */
function historyMs(rules: FileRules): number {
  const undoMs = historyRetentionMs(rules, {});
  const isUndoOnly = rules.s3Versions === undefined || (rules.s3Versions === "suspended" && undoMs > 0);
  return isUndoOnly ? undoMs : historyRetentionMs(rules, { s3Version: "own" });
}

/** Where the same request was carried out before: what it did stays done, and what others have changed since stays as it is. */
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

/** Carries the steps out some at a time, and counts what came of them. */
class RevertExecutor {
  readonly #options: RestoreOptions;
  readonly #request: RevertFolderRequest;
  readonly #proposer: BatchProposer;
  readonly #names: Record<Result, FileName[]> = { reverted: [], removed: [], unchanged: [], lost: [], busy: [] };
  #commands: (Extract<Step, { type: "command" }> & { readonly name: FileName })[] = [];
  #copies: (CopyStep & { readonly name: FileName })[] = [];

  constructor(options: RestoreOptions, request: RevertFolderRequest) {
    this.#options = options;
    this.#request = request;
    this.#proposer = new BatchProposer(options.replication, request.idempotency);
  }

  async add(name: FileName, step: Step): Promise<void> {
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
      completeSince: await this.#completeSince(),
      next,
    };
  }

  /** By the shortest history that the folder or any below it keeps. */
  async #completeSince(): Promise<WallMs> {
    const { replication, clock } = this.#options;
    const { grant, folder, isExact } = this.#request;
    const prefix = grant.narrowPrefix(folder) ?? folder;
    const all = await allFolders(replication.catalog, grant.clientId);
    const below = isExact === true ? [] : all.filter((each) => each.prefix.startsWith(prefix));
    const nowMs = clock.wallMs();
    const client = readClient(replication.catalog, grant.clientId);
    const ruled = below
      .filter(({ rules }) => rules?.keepFormerMs !== undefined)
      .map((each) => historyCompleteSince([each], each.prefix, nowMs));
    const buckets = below.filter(({ rules }) => rules?.s3Versions === "suspended");
    const suspended = [prefix, ...buckets.map((each) => each.prefix)]
      .map((name) => rulesOfClient(replication.catalog, client, name))
      .filter(({ s3Versions }) => s3Versions === "suspended")
      .map((rules) => nowMs - historyMs(rules));
    return [...ruled, ...suspended].reduce(
      (latest, each) => Math.max(latest, each),
      Math.max(client?.evictedUpTo ?? 0, historyCompleteSince(all, prefix, nowMs)),
    );
  }

  async #flush(): Promise<void> {
    const { grant, isAborted } = this.#request;
    if (isAborted?.() === true) throw new DepositoError("upload-aborted", "the client went away");
    const [copies, steps] = [this.#copies, this.#commands];
    [this.#copies, this.#commands] = [[], []];
    await Promise.all(copies.map(async (copy) => this.#names[await this.#copy(copy)].push(copy.name)));
    const proposals = steps.map(({ command }) => ({ ...command, requester: { isAborted } }));
    const outcomes = proposals.length === 0 ? [] : await proposeAllAs(grant, this.#proposer, proposals);
    for (const [at, { name, result }] of steps.entries()) {
      const outcome = outcomes[at];
      // A file that is to be deleted may have been moved back to its name of then.
      const isDone = outcome?.type !== "refused" || (result === "removed" && outcome.code === "file-not-found");
      if (!isDone && outcome.code !== "precondition-failed" && outcome.code !== "file-not-found")
        throw redactQuotaError(grant, refusalError(outcome));
      this.#names[isDone ? result : "busy"].push(name);
    }
  }

  async #copy({ name, source, preconditions }: CopyStep & { readonly name: FileName }): Promise<Result> {
    const { grant, isAborted, onAbort } = this.#request;
    const idempotency = this.#request.idempotency?.forFile({ name, operation: "deposit" });
    try {
      await restoreByCopy(this.#options, source, { grant, isAborted, onAbort, idempotency, name, preconditions });
      return "reverted";
    } catch (error) {
      if (hasCode(error, "precondition-failed")) return "busy";
      if (hasCode(error, "file-lost")) return "lost";
      throw error;
    }
  }
}
