/** Takes the steps that a folder revert has planned for its names, from the history or from a recovery point. */

import { DepositoError, hasCode } from "../../base/errors.ts";
import { bucketGrowthOf, refuseLossyRevert, refuseOverQuota } from "../../catalog/apply/prechecks.ts";
import type { FileCommand, Preconditions } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { type FileName, originalName } from "../../catalog/model/names.ts";
import { contentTag } from "../../catalog/model/preconditions.ts";
import { originOf } from "../../catalog/model/record-updates.ts";
import { sizeOf } from "../../catalog/model/seal.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { readFile, readVersionByBlob } from "../../catalog/tables/read-rows.ts";
import { addToClient, noClientTotals, TotalsDelta } from "../../catalog/tables/totals.ts";
import type { BatchIdempotency } from "../request/batch-idempotency.ts";
import { BatchProposer } from "../request/batch-proposer.ts";
import type { DepositRequest } from "../request/file-requests.ts";
import { checkNewBucket } from "../request/implied-actions.ts";
import { redactQuotaError } from "../request/permissions.ts";
import { proposeAllAs } from "../request/propose.ts";
import type { RequestContext } from "../types.ts";
import { namesPerPage } from "./past-state.ts";
import { type RestoreOptions, restoreByCopy } from "./restore.ts";
import { revertTargetOf } from "./revert.ts";

export interface RevertContext extends Pick<RequestContext, "grant" | "isAborted" | "onAbort" | "onRemoteRead"> {
  /** Set if the request may be retried. Each file is then reverted only once, even if it has changed since. */
  readonly idempotency?: BatchIdempotency | undefined;
  /** Reports the result without changing anything. */
  readonly isDryRun: boolean;
}

export type Result = "reverted" | "removed" | "unchanged" | "lost" | "busy" | "refused" | "unconfirmed";
export interface CopyStep {
  readonly type: "copy";
  readonly source: FileRecord;
  readonly preconditions: Preconditions;
  /** What differs from the copy of a version in the history. */
  readonly deposit?: Partial<DepositRequest>;
}
/**
 * The planned action for one name. `copy` is the fallback for a command that would take another name's current file.
 */
export type Step =
  | { readonly type: "nothing"; readonly result: Result }
  | { readonly type: "command"; readonly result: Result; readonly command: FileCommand; readonly copy?: CopyStep }
  | CopyStep;

/** Each batch is one log entry. */
const commandsPerBatch = 256;
/** Small copies mostly wait, for a remote or for the log, so more of them run at once. */
const concurrentCopies = { any: 64, large: 8 };
const largeCopyBytes = 64 << 10;
/** The most names changed or reported in one page. */
const resultsPerPage = 1024;

export function ifUnchanged(current: FileRecord | undefined): Preconditions {
  if (current === undefined) return { ifMatch: undefined, ifNoneMatch: { type: "any" } };
  return { ifMatch: { type: "tags", tags: [contentTag(current)] }, ifNoneMatch: undefined };
}

/**
 * On a retry, returns a function that overrides planned steps: work done by the earlier attempt is not repeated, and
 * files that others have changed since are left alone.
 */
function replayedSteps(
  { replication: { catalog } }: RestoreOptions,
  { grant, idempotency }: RevertContext,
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
export class RevertExecutor {
  readonly #options: RestoreOptions;
  readonly #request: RevertContext;
  readonly #proposer: BatchProposer;
  readonly #names: Record<Result, FileName[]> = {
    reverted: [],
    removed: [],
    unchanged: [],
    lost: [],
    busy: [],
    refused: [],
    unconfirmed: [],
  };
  readonly #replay: ReturnType<typeof replayedSteps>;
  #added = 0;
  #commands: (Extract<Step, { type: "command" }> & { readonly name: FileName })[] = [];
  #copies: (CopyStep & { readonly name: FileName })[] = [];
  /** What a dry run would have added to the totals so far. */
  readonly #pending = new TotalsDelta();

  constructor(options: RestoreOptions, request: RevertContext) {
    this.#options = options;
    this.#request = request;
    this.#proposer = new BatchProposer(options.replication, request.idempotency);
    this.#replay = request.isDryRun ? undefined : replayedSteps(options, request);
  }

  /** Whether the page should end. */
  get isFull(): boolean {
    return this.#added >= namesPerPage || this.#added - this.#names.unchanged.length >= resultsPerPage;
  }

  async add(name: FileName, planned: Step): Promise<void> {
    const idempotency = this.#request.idempotency?.forFile({ name, operation: "deposit" });
    const wasCopied = idempotency?.storedResponse(this.#options.replication.catalog)?.type === "deposited";
    const step: Step = wasCopied ? { type: "nothing", result: "reverted" } : (this.#replay?.(name, planned) ?? planned);
    if (step.type !== "nothing") await checkNewBucket(this.#options, this.#request.grant, name);
    this.#added += 1;
    if (this.#request.isDryRun) this.#checkQuota(name, step);
    if (step.type === "nothing" || this.#request.isDryRun)
      this.#names[step.type === "copy" ? "reverted" : step.result].push(name);
    else if (step.type === "command") this.#commands.push({ ...step, name });
    else this.#copies.push({ ...step, name, deposit: { ...step.deposit, idempotency } });
    const large = this.#copies.filter(({ source }) => source.blob.sizeBytes > largeCopyBytes);
    if (
      this.#commands.length === commandsPerBatch ||
      this.#copies.length === concurrentCopies.any ||
      large.length === concurrentCopies.large
    )
      await this.#flush();
  }

  async finish(): Promise<Readonly<Record<Result, readonly FileName[]>>> {
    await this.#flush();
    return this.#names;
  }

  /** Makes a dry run fail where the revert would. */
  #checkQuota(name: FileName, step: Step): void {
    const { grant } = this.#request;
    const { catalog } = this.#options.replication;
    if (step.type === "nothing") return;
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
    const destroyedBytes = target.current && refuseLossyRevert(target) ? sizeOf(target.current) : 0;
    const copied = { ...noClientTotals, bytes: (step.type === "copy" ? sizeBytes : 0) - destroyedBytes };
    pending.clients.set(clientId, addToClient(pending.clients.get(clientId), copied, 1));
  }

  async #flush(): Promise<void> {
    try {
      await this.#takeSteps();
    } catch (error) {
      if (!hasCode(error, "not-enough-space")) throw error;
      const message = `${error.message}; other files may be reverted already, and repeating the revert does the rest`;
      throw new DepositoError("not-enough-space", message, { cause: error });
    }
  }

  async #takeSteps(): Promise<void> {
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

  async #copy({ name, source, preconditions, deposit }: CopyStep & { readonly name: FileName }): Promise<Result> {
    const { grant, isAborted, onAbort, onRemoteRead } = this.#request;
    try {
      await restoreByCopy(this.#options, source, {
        grant,
        isAborted,
        onAbort,
        onRemoteRead,
        name,
        preconditions,
        ...deposit,
      });
      return "reverted";
    } catch (error) {
      if (hasCode(error, "precondition-failed")) return "busy";
      if (hasCode(error, "file-lost")) return "lost";
      throw error;
    }
  }
}
