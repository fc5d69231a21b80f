/**
 * Point-in-time restore: reverts a folder to its state at a given time, one page of names per request.
 *
 *   each name's history ──► its version at that time ──► follow moves ──► move back, copy back, or delete a newer file
 *
 * A revert loses no data and changes nothing outside the folder, so it can itself be reverted.
 */

import type { LogIndex } from "../../base/ids.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { type FileName, originalName } from "../../catalog/model/names.ts";
import type { WallMs } from "../../catalog/model/types.ts";
import { hasReplica } from "../../catalog/placement/remote-replica.ts";
import { PointInTimeFinder } from "../../catalog/versions/point-in-time.ts";
import { checkCarriedTags, losesGuardedTrash } from "../request/implied-actions.ts";
import { requireThroughout } from "../request/permissions.ts";
import { HistoryReader } from "./history-reader.ts";
import { historySourceOf } from "./options.ts";
import { completeSinceOf, type PastName, PastReader, type PastScope, pastStateOf } from "./past-state.ts";
import { type RestoreOptions, restoreCommand } from "./restore.ts";
import { checkRevertLoss } from "./revert.ts";
import {
  type CopyStep,
  ifUnchanged,
  type Result,
  type RevertContext,
  RevertExecutor,
  type Step,
} from "./revert-steps.ts";
import { type ReturnedBucket, returnBucketOf } from "./saved-buckets.ts";

export interface RevertFolderRequest extends PastScope, RevertContext {}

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
  readonly buckets: readonly ReturnedBucket[];
  /** Files that were deleted before this time may have left no trace in the history. */
  readonly completeSince: WallMs;
  readonly next: FileName | undefined;
}

/** @throws {DepositoError} `forbidden`, `not-enough-nodes`, `not-enough-space`, `upload-aborted`, `no-quorum` */
export async function revertFolder(options: RestoreOptions, request: RevertFolderRequest): Promise<RevertFolderResult> {
  const { grant } = request;
  requireThroughout(grant, ["put", "delete", "get", "list"], request.folder);
  const seen = options.replication.applied;
  const executor = new RevertExecutor(options, request);
  const buckets = new Map<string, readonly ReturnedBucket[]>();
  let next: FileName | undefined;
  for await (const { name, past } of new PastReader(options, request).names()) {
    const planned = await copyIfSourceStays(options, request, planStep(options, request, { name, past, seen }), seen);
    if (planned.type !== "nothing" && !buckets.has(bucketOf(name)))
      buckets.set(bucketOf(name), await returnBucketOf(options, request, name));
    await executor.add(name, planned);
    if (!executor.isFull) continue;
    next = name;
    break;
  }
  const { reverted, removed, unchanged, lost, busy } = await executor.finish();
  const completeSince = await completeSinceOf(options, request);
  return {
    reverted,
    removed,
    unchanged: unchanged.length,
    lost,
    busy,
    buckets: [...buckets.values()].flat(),
    completeSince,
    next,
  };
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
    return {
      type: "command",
      result: "removed",
      command: { type: "remove", clientId, name, preconditions, at: options.clock.wallMs(), isRevert: true },
    };
  }
  if (!hasReplica(source)) return nothing("lost");
  checkCarriedTags(grant, source, name);
  const sourceName = originalName(source.name) ?? source.name;
  const mustStay = isExact === true || losesGuardedTrash(catalog, grant, source, name);
  const within = mustStay ? undefined : grant.narrowPrefix(folder).find((each) => sourceName.startsWith(each));
  const command = restoreCommand(options, source, { grant, name, within, seen });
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
  for (let entry = await reader.next(); entry !== undefined && finder.visit(entry);) entry = await reader.next();
  return planStep(options, request, { name, past: finder.result, seen }).type === "nothing" ? step.copy : step;
}
