/**
 * Brings files back from a recovery point, one page of names per request. Each file is deposited anew, so today's
 * rights, rules and quotas apply, and a repeated request skips what is back already.
 *
 * Unlike a revert from the history, this can destroy newer content and fill a folder that has been published since. It
 * does neither unless the request confirms a dry run.
 */

import { DepositoError } from "../../base/errors.ts";
import type { LogIndex } from "../../base/ids.ts";
import { refuseLossyRevert } from "../../catalog/apply/prechecks.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { exposes } from "../../catalog/folders/public-access.ts";
import { foldersAround } from "../../catalog/folders/read-folders.ts";
import { compareNames, type FileName, isFileName } from "../../catalog/model/names.ts";
import { modifiedAtOf } from "../../catalog/model/record-updates.ts";
import type { SavedCopy } from "../../catalog/model/remote-types.ts";
import { sizeOf } from "../../catalog/model/seal.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { intactLocation } from "../../catalog/placement/remote-replica.ts";
import type { DepositRequest } from "../request/file-requests.ts";
import type { Grant } from "../request/grant.ts";
import { checkCarriedTags } from "../request/implied-actions.ts";
import {
  type PointName,
  PointReader,
  type PointScope,
  pointStateOf,
  readSaved,
  storedVersion,
} from "./point-reader.ts";
import { type RestoreOptions, streamRecord } from "./restore.ts";
import { revertTargetOf } from "./revert.ts";
import { ifUnchanged, type Result, type RevertContext, RevertExecutor, type Step } from "./revert-steps.ts";
import { type ReturnedBucket, SavedBuckets } from "./saved-buckets.ts";

export interface PointRevertRequest extends PointScope, RevertContext {
  /** Replaces `folder` in the names of the restored files. */
  readonly into: string | undefined;
  /** Deleting the files that the point lacks is a step of its own, so that it can follow all restores. */
  readonly step: "restore" | "delete";
  /** The last name to handle. */
  readonly through: string | undefined;
  /** The names that a dry run has listed, and the log index at which it began. */
  readonly confirmed: Readonly<Record<"destroyed" | "published", ReadonlySet<string>>> & { readonly upTo: number };
}

export interface PointRevertPage extends Readonly<Record<Result | "destroyed" | "published", readonly FileName[]>> {
  readonly revertedBytes: number;
  /** Those reverted files of a dry run that may be damaged in the backup. */
  readonly doubtful: readonly FileName[];
  readonly buckets: readonly ReturnedBucket[];
  readonly unguardedBuckets: readonly string[];
  readonly upTo: LogIndex;
  readonly next: FileName | undefined;
}

interface Plan {
  readonly name: FileName;
  readonly step: Step;
  readonly destroys?: boolean;
  readonly publishes?: boolean;
}

/** So that the client sees progress. */
const pageMs = 3000;

/** @throws {DepositoError} as `revertFolder` and `PointReader.names` do */
export async function revertToPoint(options: RestoreOptions, request: PointRevertRequest): Promise<PointRevertPage> {
  const { replication, clock } = options;
  const { through, confirmed } = request;
  const deletes = request.step === "delete";
  if (deletes && request.into !== undefined)
    throw new DepositoError(
      "invalid-body",
      "a restore into another folder deletes nothing: leave out `into` or `step`",
    );
  const upTo = replication.applied;
  const executor = new RevertExecutor(options, request);
  const reader = new PointReader(options, request);
  const buckets = new SavedBuckets(options, request, reader);
  const plans = new Map<FileName, Plan>();
  const doubtful = new Set<FileName>();
  let next: FileName | undefined;
  let endMs: number | undefined;
  for await (const { name, saved } of reader.names({ withAdded: deletes })) {
    if (through !== undefined && compareNames(name, through) > 0) break;
    endMs ??= clock.monotonicMs() + pageMs;
    const plan =
      deletes === (saved === undefined) ? planOf(options, request, { name, saved }) : leave(name, "unchanged");
    if (plan.step.type !== "nothing") plans.set(plan.name, plan);
    if (plan.step.type === "copy") await buckets.prepare(name, plan.name);
    if (request.isDryRun && saved !== undefined && reader.mayBeDamaged(saved)) doubtful.add(plan.name);
    await executor.add(plan.name, plan.step);
    if (!executor.isFull && clock.monotonicMs() < endMs) continue;
    next = name;
    break;
  }
  const names = await executor.finish();
  const done = [...names.reverted, ...names.removed];
  const bytesOfStep = (step?: Step) => (step?.type === "copy" ? sizeOf(step.source) : 0);
  return {
    ...names,
    unchanged: deletes ? [] : names.unchanged,
    // A name without a plan was handled by an earlier attempt of this request.
    destroyed: done.filter((name) => plans.get(name)?.destroys ?? confirmed.destroyed.has(name)),
    published: done.filter((name) => plans.get(name)?.publishes ?? confirmed.published.has(name)),
    revertedBytes: done.reduce((sum, name) => sum + bytesOfStep(plans.get(name)?.step), 0),
    doubtful: names.reverted.filter((name) => doubtful.has(name)),
    buckets: buckets.returned,
    unguardedBuckets: buckets.unguarded,
    upTo,
    next,
  };
}

function leave(name: FileName, result: Result): Plan {
  return { name, step: { type: "nothing", result } };
}

function planOf(options: RestoreOptions, request: PointRevertRequest, found: PointName): Plan {
  const { grant, folder, into = folder, isDryRun, confirmed } = request;
  const { clientId } = grant;
  const { catalog } = options.replication;
  const name = into + found.name.slice(folder.length);
  if (!isFileName(name)) return leave(found.name, "refused");
  const target = revertTargetOf(options, grant, name);
  const { type, source, current } = pointStateOf(options, found.saved, target.current);
  if (type !== "differs") return leave(name, type === "same" ? "unchanged" : "lost");
  const isAllowed = source === undefined ? grant.may("delete", name) : mayRestore(grant, source, name);
  if (!isAllowed) return leave(name, "refused");
  const destroys = refuseLossyRevert(target) !== undefined;
  const publishes =
    source !== undefined && foldersAround(catalog, clientId, bucketOf(name)).some((each) => exposes(each, name));
  // The point may need those bytes for the file's old name, in a later step.
  if (destroys && source && current?.movedFrom && !intactLocation(current)) return leave(name, "refused");
  const mayDestroy = confirmed.destroyed.has(name) && (current?.version ?? 0) <= confirmed.upTo;
  const isUnconfirmed = (destroys && !mayDestroy) || (publishes && !confirmed.published.has(name));
  if (isUnconfirmed && !isDryRun) return leave(name, "unconfirmed");
  const preconditions = ifUnchanged(current);
  // The log refuses a revert that destroys its file. With either field, no other file is evicted.
  const [isRevert, keepsNoncurrent] = [!destroys || undefined, destroys || undefined];
  if (source === undefined) {
    const at = options.clock.wallMs();
    const command = { type: "remove", clientId, name, preconditions, at, isRevert, keepsNoncurrent } as const;
    return { name, destroys, step: { type: "command", result: "removed", command } };
  }
  const deposit = {
    ...bytesOf(options, request, source),
    version: { isNew: true, isRevert, dates: { createdAt: source.createdAt, modifiedAt: modifiedAtOf(source) } },
    keepsNoncurrent,
  } as const;
  const withoutAcl = { ...source, attributes: { ...source.attributes, isPublic: undefined } };
  return { name, destroys, publishes, step: { type: "copy", source: withoutAcl, preconditions, deposit } };
}

function mayRestore(grant: Grant, source: FileRecord, name: FileName): boolean {
  checkCarriedTags(grant, source, name);
  return grant.may("get", source.name) && grant.may("get", source.name, { isVersion: true }) && grant.may("put", name);
}

/** Bytes that the nodes still have are not downloaded. An earlier step may delete them before they are read. */
function bytesOf(
  options: RestoreOptions,
  { grant, isAborted, onAbort, signal }: PointRevertRequest,
  saved: FileRecord,
): Pick<DepositRequest, "body" | "reusable"> {
  const stored = storedVersion(options, saved);
  let savedCopy: SavedCopy | undefined;
  async function* body(): AsyncGenerator<Uint8Array, void> {
    const now = storedVersion(options, saved);
    if (now !== undefined) yield* streamRecord(options, now, { grant, isAborted, onAbort });
    else savedCopy = yield* readSaved(options, saved, signal);
  }
  return { reusable: { copySource: stored, savedCopy: () => savedCopy }, body: body() };
}
