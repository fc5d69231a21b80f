/**
 * Deposits, copies, edits or removes many files in one request. Each file runs through the single-file operation, but
 * the commands share log entries (`request/batch-proposer.ts`). A retry replays the result of each file that an earlier
 * attempt has changed.
 */

import { hash } from "node:crypto";
import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import type { TickLimiter } from "../../base/flow/tick-limiter.ts";
import type { BatchEffect } from "../../catalog/journal/batch-responses.ts";
import { matchesMetadata } from "../../catalog/model/file-metadata.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { CatalogView, FileRecord } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import type { Replication } from "../../consensus/types.ts";
import { shownSha256 } from "../../encryption/digests.ts";
import type { ClusterKeys } from "../../encryption/types.ts";
import { maxBufferedBodyBytes } from "../deposit/body-reader.ts";
import { fileToCopy } from "../modify/move-copy.ts";
import type { PreviousAttempt } from "../request/batch-idempotency.ts";
import { BatchProposer } from "../request/batch-proposer.ts";
import type { FileOperations } from "../request/file-requests.ts";
import type { RequestContext } from "../types.ts";
import { changeOne, depositOne, settleEach } from "./items.ts";
import type { BatchContext, BatchOperations, ChangeResult, FileChange, ItemResult, SmallDeposit } from "./types.ts";

/**
 * Limits on the files that one batch copies, for a copy or for the move of an S3 version. They copy concurrently, and
 * each copy is an orphaned blob until the last ends.
 */
const maxCopies = 64;
const maxCopiedBytes = 256 * 1024 * 1024;
/**
 * A small copy counts as a fraction of one of `maxCopies`, by its size, but at least as this much. Small copies are
 * cheap because they share calls and syncs, but their bytes are held in memory. So a batch takes 256 copies of up to 16
 * KiB, or 64 copies of 64 KiB.
 */
const minSmallShare = 1 / 4;

export interface BatchOptions {
  readonly replication: Pick<Replication, "catalog" | "propose">;
  readonly clock: Pick<Clock, "wallMs">;
  readonly clusterKeys: ClusterKeys;
  /** Starts each batch in its own event loop tick. */
  readonly ticks: TickLimiter;
}

export function batchOperations(options: BatchOptions, service: FileOperations): BatchOperations {
  const { replication, clock, clusterKeys, ticks } = options;
  const { catalog } = replication;

  /**
   * Runs the items concurrently. `replay` returns an item's result if an earlier attempt did it, and `run` is skipped.
   */
  async function runBatch<Item extends Pick<FileChange, "name">, Value>(
    { idempotency, ...context }: BatchContext,
    items: readonly Item[],
    run: (item: Item, itemContext: RequestContext) => Promise<Value>,
    replay: (item: Item) => Value | undefined,
  ): Promise<readonly ItemResult<Value>[]> {
    await ticks.acquire();
    const batch = new BatchProposer(replication, idempotency);
    return await settleEach(items, (item) =>
      batch.track(async () => {
        if (context.grant.pacer) await context.grant.pacer.next();
        return replay(item) ?? (await run(item, { ...context, batch }));
      }),
    );
  }

  return {
    async depositBatch(context, files) {
      const replay = ({ name, bytes, declaredSha256 }: SmallDeposit) => {
        const { clientId } = context.grant;
        const hasBytes = (record: FileRecord | undefined) =>
          record !== undefined &&
          shownSha256(clusterKeys, record.blob) === (declaredSha256 ?? hash("sha256", bytes)) &&
          mayReplay(context, record);
        const effect = context.idempotency?.storedDeposit(catalog, name, () =>
          hasBytes(readFile(catalog, clientId, name)),
        );
        return effect && { outcome: outcomeOf(effect), record: requireUnchanged(catalog, context, name, hasBytes) };
      };
      return await runBatch(context, files, (file, itemContext) => depositOne(service, itemContext, file), replay);
    },
    async changeBatch(context, changes) {
      const results: ItemResult<ChangeResult>[] = [];
      const known = storedEffects(changes, context.idempotency?.previousAttempt(catalog)?.effects);
      const replay = (change: FileChange) => {
        const effect = known.get(change);
        return effect && replayChange(options, context, change, effect);
      };
      const run = (change: FileChange, itemContext: RequestContext) => changeOne(service, itemContext, change);
      const copied = (change: FileChange) => {
        if (change.type === "copy") return readFile(catalog, context.grant.clientId, change.from);
        return change.type === "edit" ? fileToCopy(catalog, context.grant, change, clock.wallMs()) : undefined;
      };
      for (const chunk of splitIndependent(changes, copied))
        results.push(...(await runBatch(context, chunk, run, replay)));
      return results;
    },
  };
}

/**
 * Splits the changes into consecutive chunks in which none conflicts with another. Only such changes may be decided
 * concurrently. A chunk also ends at the limits on copies; `copied` returns the file that a change must copy, if any.
 */
function* splitIndependent(
  changes: readonly FileChange[],
  copied: (change: FileChange) => FileRecord | undefined,
): Generator<readonly FileChange[]> {
  let chunk: FileChange[] = [];
  let [copies, copiedBytes] = [0, 0];
  let used = new UsedNames();
  for (const change of changes) {
    if (copies >= maxCopies || copiedBytes >= maxCopiedBytes || used.conflictsWith(change)) {
      yield chunk;
      chunk = [];
      [copies, copiedBytes] = [0, 0];
      used = new UsedNames();
    }
    const file = copied(change);
    if (file !== undefined) [copies, copiedBytes] = [copies + shareOf(change, file), copiedBytes + file.blob.sizeBytes];
    chunk.push(change);
    used.add(change);
  }
  if (chunk.length > 0) yield chunk;
}

/** How much of `maxCopies` the change takes. */
function shareOf({ type }: FileChange, { blob }: FileRecord): number {
  return type === "copy" ? Math.min(1, Math.max(minSmallShare, blob.sizeBytes / maxBufferedBodyBytes)) : 1;
}

/**
 * Rebuilds the result of a change that an earlier attempt made. The log stores only the change's `effect`, so the
 * record is read from the catalog.
 * @throws {DepositoError} `precondition-failed` if the earlier attempt refused the change, or the file has changed
 * since
 */
function replayChange(
  { replication: { catalog }, clusterKeys }: BatchOptions,
  context: BatchContext,
  change: FileChange,
  effect: BatchEffect | "refused",
): ChangeResult {
  if (effect === "refused")
    throw new DepositoError("precondition-failed", "an earlier attempt refused this change and applied a later one");
  if (change.type === "remove") return { type: "removed" };
  if (change.type === "deposit") {
    const hasBytes = ({ blob }: FileRecord) => shownSha256(clusterKeys, blob) === change.sha256;
    const record = requireUnchanged(catalog, context, change.name, hasBytes);
    return { type: "deposited", outcome: outcomeOf(effect), record };
  }
  if (change.type === "copy") {
    // Comparing with the source proves nothing, because the source may have changed. So the file counts as this
    // request's copy if nothing has written it since the earlier attempt.
    const isOwn = (record: FileRecord) => context.idempotency?.isLater(record) === false;
    return {
      type: "deposited",
      outcome: outcomeOf(effect),
      record: requireUnchanged(catalog, context, change.name, isOwn),
    };
  }
  const { name, newName = name, metadata } = change;
  return {
    type: "edited",
    record: requireUnchanged(catalog, context, newName, (record) => matchesMetadata(record, metadata)),
  };
}

function outcomeOf(effect: BatchEffect) {
  return effect === "edited" || effect === "done" ? "unchanged" : effect;
}

/**
 * Whether a retry may respond with the file's current record. A key that may not read the file must not learn what
 * somebody else wrote, so it gets the record only if nothing has written the file since the earlier attempt.
 */
function mayReplay({ grant, idempotency }: BatchContext, record: FileRecord): boolean {
  return grant.mayAlso("get", record.name) || idempotency?.isLater(record) === false;
}

/** @throws {DepositoError} `precondition-failed`: another request has changed the file since */
function requireUnchanged(
  catalog: CatalogView,
  context: BatchContext,
  name: FileRecord["name"],
  isSame: (record: FileRecord) => boolean,
): FileRecord {
  const record = readFile(catalog, context.grant.clientId, name);
  if (record !== undefined && mayReplay(context, record) && isSame(record)) return record;
  throw new DepositoError(
    "precondition-failed",
    "this request changed the file, but another request has changed it since",
  );
}

function writtenNames(change: FileChange): readonly FileName[] {
  return change.type === "edit" && change.newName !== undefined ? [change.name, change.newName] : [change.name];
}

/** The files that some changes write, and those that they copy. Two changes conflict if one writes a file of the other. */
class UsedNames {
  readonly #written = new Set<FileName>();
  readonly #read = new Set<FileName>();

  add(change: FileChange): void {
    for (const name of writtenNames(change)) this.#written.add(name);
    if (change.type === "copy") this.#read.add(change.from);
  }

  conflictsWith(change: FileChange): boolean {
    if (change.type === "copy" && this.#written.has(change.from)) return true;
    return writtenNames(change).some((name) => this.#written.has(name) || this.#read.has(name));
  }
}

/**
 * Matches the per-file effects of an earlier attempt to the request's changes. Conflicting changes run in order, so one
 * without an effect was refused if it conflicts with a later one that took effect. Otherwise it is still to be done.
 */
function storedEffects(
  changes: readonly FileChange[],
  effects: PreviousAttempt["effects"] = new Map(),
): ReadonlyMap<FileChange, BatchEffect | "refused"> {
  const known = new Map<FileChange, BatchEffect | "refused">();
  const remaining = new Map<FileName, readonly BatchEffect[]>();
  const removed = new Set<FileName>();
  for (const change of changes) {
    const { type, name } = change;
    const all = remaining.get(name) ?? effects.get(name) ?? [];
    const at = all.findIndex((effect) => matchesEffect(change, effect));
    // A second removal of the same file has nothing to remove, even if another request has recreated the file since.
    const effect = type === "remove" && removed.has(name) ? "done" : all[at];
    if (at >= 0) remaining.set(name, all.slice(at + 1));
    if (effect !== undefined) known.set(change, effect);
    if (effect === "done") removed.add(name);
    else for (const each of writtenNames(change)) removed.delete(each);
  }
  const applied = new UsedNames();
  for (const change of known.size === 0 ? [] : changes.toReversed()) {
    if (known.has(change)) applied.add(change);
    else if (applied.conflictsWith(change)) known.set(change, "refused");
  }
  return known;
}

/**
 * Whether this kind of change can have this effect. A removal's is `done`, an edit's `edited`, and the rest are
 * deposits'.
 */
function matchesEffect({ type }: FileChange, effect: BatchEffect): boolean {
  if (type === "remove") return effect === "done";
  return (type === "edit") === (effect === "edited") && effect !== "done";
}
