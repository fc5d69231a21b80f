/** Moves entries of the list into another folder, for the folder picker and for drag and drop. */

import type { RulesStayReason } from "../../../client/index.ts";
import {
  isBucketFolder,
  type MovedBucket,
  type RightHolders,
  readMovedBucket,
  readRightHolders,
} from "../../../client/operations/bucket-move.ts";
import { client } from "../session.ts";
import { foldersOf, isBatchRunning, type Rename, runBatch } from "./batch.ts";
import type { Entry } from "./entries.ts";
import { type MoveWarning, moveWarnings } from "./move-warnings.ts";
import { parentOf } from "./names.ts";
import { mayAddTo, mayMoveAway } from "./own-folders.ts";
import { publicFolders } from "./public-folders.ts";
import { totalsOf } from "./totals.ts";
import type { TrashChoice } from "./trash-period.ts";

/** Whether `folder` is one of these entries, or lies inside one. */
export function isWithin(entries: readonly Entry[], folder: string): boolean {
  return entries.some(({ type, name }) => type === "folder" && folder.startsWith(name));
}

/** Whether `moveEntries` would move anything. A folder cannot be moved into itself. */
export function canMoveTo(entries: readonly Entry[], folder: string): boolean {
  return (
    mayAddTo(folder) &&
    entries.every(({ name }) => mayMoveAway(name)) &&
    !isBatchRunning.value &&
    !isWithin(entries, folder) &&
    entries.some(({ name }) => parentOf(name) !== folder)
  );
}

/**
 * Moves each entry directly into `folder`, which is empty or ends with `/`. The batch tray shows the progress, lists the
 * files whose new name is taken, and offers undo.
 */
export async function moveEntries(entries: readonly Entry[], folder: string, trash?: TrashChoice): Promise<void> {
  if (!canMoveTo(entries, folder)) return;
  const names = newNames(entries, folder);
  const moving = entries.filter(({ name }) => names.has(name));
  await runBatch(moving, { type: "move", names, trash }, totalsOf(moving).files);
}

/** Returns the new name of each entry that a move into `folder` renames. */
export function newNames(entries: readonly Entry[], folder: string): ReadonlyMap<string, string> {
  const moving = entries.filter(({ name }) => parentOf(name) !== folder);
  return new Map(moving.map(({ name }) => [name, folder + name.slice(parentOf(name).length)]));
}

/** Judges by the settings that were read last. A restricted key cannot see which folders are public. */
export function warningsOf(names: ReadonlyMap<string, string>): readonly MoveWarning[] {
  return moveWarnings(names, publicFolders.value ?? []);
}

/** What a move would do with the rules of its folders. */
export interface RulesMovePlan {
  /** The folders whose rules would arrive under the new name. */
  readonly arriving: readonly Rename[];
  /** Why rules would stay behind. */
  readonly reasons: readonly RulesStayReason[];
}

export async function planRulesMove(names: ReadonlyMap<string, string>, signal?: AbortSignal): Promise<RulesMovePlan> {
  const arriving: Rename[] = [];
  const reasons = new Set<RulesStayReason>();
  const api = client.peek();
  for (const [from, to] of foldersOf(names)) {
    const plan = await api?.rules.move(from, to, { dryRun: true, signal });
    if (plan?.outcome === "moved" || plan?.outcome === "copied") arriving.push([from, to]);
    if (plan?.reason !== undefined && plan.reason !== "source-has-files") reasons.add(plan.reason);
  }
  return { arriving, reasons: [...reasons] };
}

/** The buckets among the moved entries, and who has rights. Neither depends on the new names. */
export interface MovedBuckets {
  readonly buckets: readonly MovedBucket[];
  readonly holders: RightHolders;
}

/** Undefined if none of the names is a bucket. */
export async function readMovedBuckets(
  names: readonly string[],
  signal?: AbortSignal,
): Promise<MovedBuckets | undefined> {
  const api = client.peek();
  if (api === undefined || !names.some(isBucketFolder)) return undefined;
  const holders = await readRightHolders(api, { signal });
  const buckets: MovedBucket[] = [];
  for (const name of names) {
    const bucket = await readMovedBucket(api, name, { signal });
    if (bucket !== undefined) buckets.push(bucket);
  }
  return { buckets, holders };
}
