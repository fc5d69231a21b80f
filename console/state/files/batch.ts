/**
 * Runs one action on many files and folders: delete, restore, move, copy, or change the replica count. It tracks the progress
 * for the batch tray, and offers undo where possible.
 */

import { batch, computed, effect, signal } from "@preact/signals";
import { toFileResult } from "../../../client/batch/results.ts";
import {
  type DepositoClient,
  DepositoProblem,
  type FileRecordJson,
  type FolderMove,
  type MovedFile,
  type RulesMoved,
} from "../../../client/index.ts";
import type { FileReverted, ReturnedBucket } from "../../../client/wire/versions.ts";
import { text } from "../../text/text.ts";
import { baseUrl } from "../base-url.ts";
import { ExplainedError } from "../explain-error.ts";
import { owner, refreshAccount, signOutIfUnauthenticated, transferClient } from "../session.ts";
import type { Entry, FolderEntry } from "./entries.ts";
import { createFolder } from "./folders.ts";
import { applyChange, refreshListing } from "./listing.ts";
import { lockEndMs } from "./lock-end.ts";
import { isTopFolder, parentOf } from "./names.ts";
import { PartialFolder } from "./partial-folder.ts";
import { deselectNames } from "./selection.ts";
import { deleteBuckets, endLinks, newTopFolders, remainingBuckets } from "./top-folders.ts";
import { type TrashChoice, turnOnTrash } from "./trash-period.ts";

/** The action to apply to each file. */
export type BatchTask =
  /** `canUndo`: the folder's rules retain deleted files, so they can be restored. */
  | { readonly type: "remove"; readonly canUndo: boolean }
  /** Restores deleted files to the version that was deleted. */
  | { readonly type: "restore" }
  | { readonly type: "keep"; readonly replicas: number }
  /**
   * `names` has the name of the copy of each selected file and folder. `trash` says whether new top-level folders get a
   * trash.
   */
  | { readonly type: "copy"; readonly names: ReadonlyMap<string, string>; readonly trash: TrashChoice }
  /**
   * `names` has the new name of each selected file and folder. `ruled` is set by an undo, and lists the folders whose
   * rules move back. `trash` says whether the subfolders that become top-level folders get a trash.
   */
  | {
      readonly type: "move";
      readonly names: ReadonlyMap<string, string>;
      readonly ruled?: readonly Rename[];
      readonly trash?: TrashChoice;
    };

export type Rename = readonly [from: string, to: string];

/** What became of the rules of a moved folder. */
interface FolderRulesMove extends RulesMoved {
  readonly from: string;
  readonly to: string;
}

/** A file, identified by the version that the user selected. */
export interface Target {
  readonly name: string;
  readonly version: number;
  readonly etag: string;
  readonly lockEndMs?: number;
}

/** The progress of a task. */
export interface BatchProgress {
  readonly task: BatchTask;
  readonly done: number;
  /** The number of files counted before the task started. */
  readonly total: number;
  /** The names of skipped files: the file was replaced after it was selected, or its new name is taken. */
  readonly refused: readonly string[];
  /** The names of the files whose lock forbids the task. */
  readonly locked: readonly string[];
  /** The top-level folders that were emptied, but that still exist. */
  readonly buckets: readonly string[];
  /** The buckets that had been deleted, and were restored together with their files. */
  readonly returned: readonly ReturnedBucket[];
  readonly rules: readonly FolderRulesMove[];
  /** The error that stopped the task. */
  readonly error: unknown;
  /** Reverses the finished task. Undefined if that is not possible. */
  readonly undo: (() => Promise<void>) | undefined;
  readonly isFinished: boolean;
}

/** The same limit as for deposits. */
const concurrency = 3;
/** Throttles progress updates, because a task can have a hundred thousand results. */
const reportIntervalMs = 50;

export const batchProgress = signal<BatchProgress | undefined>(undefined);
export const isBatchRunning = computed(() => batchProgress.value?.isFinished === false);

let controller = new AbortController();

effect(() => {
  void owner.value;
  stopBatch();
  batchProgress.value = undefined;
});

/** Stops the task after the requests in flight. The remaining files are left unchanged. */
export function stopBatch(): void {
  controller.abort();
}

/** Closes the report of a finished task. Call it also when files are restored otherwise, which outdates its undo. */
export function dismissBatch(): void {
  if (!isBatchRunning.peek()) batchProgress.value = undefined;
}

/**
 * Applies `task` to each selected file that was not replaced since it was listed, and to all files currently in the
 * selected folders. Stops at the first error that is not specific to one file.
 */
export async function runBatch(selection: readonly (Entry | Target)[], task: BatchTask, total: number): Promise<void> {
  const api = transferClient.value;
  const initialOwner = owner.value;
  if (api === undefined || isBatchRunning.value) return;
  const { signal: stopped } = (controller = new AbortController());
  const empties = task.type === "remove" || task.type === "move";
  const done: Target[] = [];
  const refused: string[] = [];
  const locked: string[] = [];
  let buckets: readonly string[] = [];
  const returned: ReturnedBucket[] = [];
  let emptied: readonly FolderEntry[] = [];
  const rules: FolderRulesMove[] = [];
  /** The original names of the files in `done`. */
  const doneNames: string[] = [];
  /** The files in `done` without the markers of folders, which `total` does not include either. */
  let fileCount = 0;
  /** The empty buckets that were deleted or moved. They have no marker in `done`. */
  let bucketCount = 0;
  let error: unknown;
  let reportedMs = 0;
  const report = (isFinished: boolean) => {
    if (owner.value !== initialOwner || (!isFinished && performance.now() < reportedMs + reportIntervalMs)) return;
    reportedMs = performance.now();
    const undo = isFinished && done.length > 0 ? undoOf(task, done, doneNames, rules) : undefined;
    // A task on empty folders has only their markers to count.
    const doneCount = total === 0 ? done.length + bucketCount : fileCount;
    const counts = { done: doneCount, total: Math.max(total || refused.length + doneCount, doneCount) };
    batchProgress.value = {
      task,
      ...counts,
      refused: [...refused],
      locked: [...locked],
      buckets,
      returned: [...returned],
      rules: isFinished ? rules : [],
      error,
      undo,
      isFinished,
    };
  };
  report(false);
  try {
    for (const [from, to] of task.type === "move" ? (task.ruled ?? []) : [])
      if (!stopped.aborted) rules.push({ from, to, ...(await api.rules.move(from, to)) });
    let partial: PartialFolder | undefined;
    const onPartial = (folder: string) => (partial ??= new PartialFolder(folder));
    const run = { api, stopped, onPartial, rules, returned };
    for await (const { name, target, problem } of resultsOf(selection, task, run)) {
      if (problem === undefined) {
        done.push(target);
        doneNames.push(name);
        if (!name.endsWith("/")) fileCount += 1;
      } else if (isPerFileError(problem)) refused.push(name);
      else if (isRefusedByLock(task, target, problem)) locked.push(name);
      else {
        error ??= problem;
        stopBatch();
      }
      report(false);
    }
    for (const [index, { from, to, reason }] of rules.entries())
      if (reason === "source-has-files" && error === undefined)
        rules[index] = { from, to, ...(await api.rules.move(from, to)) };
    error ??= partial;
    if (empties && refused.length + locked.length === 0 && partial === undefined && !stopped.aborted)
      emptied = selection.filter(isFolder);
    const emptiedNames = emptied.map(({ name }) => name);
    if (task.type === "remove") await endLinks(api, emptiedNames);
    buckets = await remainingBuckets(api, emptiedNames);
    if (task.type === "remove") buckets = await deleteBuckets(api, buckets);
    const unmarked = emptiedNames.filter(
      (name) => isTopFolder(name) && !doneNames.some((each) => each.startsWith(name)),
    );
    // An empty bucket has no file that would create it under its new name.
    if (task.type === "move") for (const name of unmarked) await createFolder(movedName(task.names, name), false);
    bucketCount = unmarked.filter((name) => task.type === "move" || !buckets.includes(name)).length;
  } catch (thrown) {
    error ??= thrown;
  }
  batch(() => {
    if (empties) {
      for (const { name } of emptied) if (!buckets.includes(name)) applyChange(name, undefined);
      // A file that is restored later must not be selected again.
      deselectNames(new Set([...doneNames, ...emptied.map(({ name }) => name)]));
    }
    report(true);
  });
  if (transferClient.value === api) signOutIfUnauthenticated(error);
  refreshListing();
  void refreshAccount().catch(() => undefined); // the header reports connection errors
}

function isFolder(item: Entry | Target): item is FolderEntry {
  return "type" in item && item.type === "folder";
}

/** The folders among the names of a move. */
export function foldersOf(names: ReadonlyMap<string, string>): readonly Rename[] {
  return [...names].filter(([from]) => from.endsWith("/"));
}

/** The new names of the subfolders that a move takes to the top level. */
export function promotedFolders(names: ReadonlyMap<string, string>): readonly string[] {
  return [...names].filter(([from, to]) => isTopFolder(to) && !isTopFolder(from)).map(([, to]) => to);
}

function undoOf(
  task: BatchTask,
  done: readonly Target[],
  doneNames: readonly string[],
  rules: readonly FolderRulesMove[],
): BatchProgress["undo"] {
  const total = doneNames.filter((name) => !name.endsWith("/")).length;
  if (task.type === "remove" && task.canUndo) return () => runBatch(done, { type: "restore" }, total);
  if (task.type !== "move") return undefined;
  const names = new Map(done.map(({ name }, index) => [name, doneNames[index] as string]));
  // Rules that the destination had before are not taken back to the source.
  const ruled = rules
    .filter(({ outcome }) => outcome === "moved" || outcome === "copied")
    // Rules cannot move into a subfolder, which inherits them anyway.
    .filter(({ from, to }) => !from.startsWith(to))
    .map(({ from, to }): Rename => [to, from]);
  return () => runBatch(done, { type: "move", names, ruled }, total);
}

interface BatchRun {
  readonly api: DepositoClient;
  readonly stopped: AbortSignal;
  readonly onPartial: (folder: string) => void;
  /** Collects what becomes of the rules of moved folders. */
  readonly rules: FolderRulesMove[];
  /** Collects the deleted buckets that are restored together with their files. */
  readonly returned: ReturnedBucket[];
}

/**
 * Runs the task, and yields each file's result. Folders are moved by the cluster. Everything else is done file by file.
 */
async function* resultsOf(
  selection: readonly (Entry | Target)[],
  task: BatchTask,
  run: BatchRun,
): AsyncGenerator<Result> {
  const { api, stopped, onPartial } = run;
  // Create the destination first if it or its source is a bucket. A new bucket needs its trash before files arrive, and
  // an empty bucket has no marker (an empty file with the folder's name) that could be copied.
  if (task.type === "copy")
    for (const [from, to] of foldersOf(task.names))
      if (isTopFolder(from) || isTopFolder(to)) await createFolder(to, task.trash);
  const byFile = task.type === "move" ? selection.filter((item) => !isFolder(item)) : selection;
  yield* executeTask(run, task, expandTargets(byFile, api, stopped, onPartial));
  if (task.type !== "move") return;
  const created = await newTopFolders(api, promotedFolders(task.names));
  for (const { name: from } of selection.filter(isFolder)) {
    const to = movedName(task.names, from);
    const start = async () => {
      const move = await api.folders.move(from, to, { overwrite: false });
      // Turn on the trash only after the move has started: the folder may bring a trash period along, which must be
      // kept.
      if (created.includes(to)) await turnOnTrash(api, [to], task.trash);
      return move;
    };
    if (!stopped.aborted) yield* followMove([from, to], await start(), run);
  }
}

/**
 * Yields the results of a folder's move. Goes on even after a stop, because the cluster would finish the move anyway.
 */
async function* followMove([from, to]: Rename, move: FolderMove, run: BatchRun): AsyncGenerator<Result> {
  let hasRefusal = false;
  for await (const { files, end } of move.steps()) {
    hasRefusal ||= files.some(({ outcome }) => outcome === "refused");
    for (const file of files.map((each) => toFileResult<MovedFile>(each, baseUrl))) {
      const { name } = file;
      if ("error" in file) {
        const lockEndMs = /this version is (locked|under legal hold)/.test(file.error.message)
          ? Number.POSITIVE_INFINITY
          : 0;
        yield { name, target: { name, version: 0, etag: "", lockEndMs }, problem: file.error };
      } else {
        applyChange(name, undefined);
        yield { name, target: { name: file.to, version: file.version, etag: file.etag }, problem: undefined };
      }
    }
    if (end === undefined) continue;
    if (end.isPartial) run.onPartial(from);
    // Report files that stayed behind without a refusal that we saw. They were stored during the move, or were refused
    // in a step that the leader took.
    if (end.hasFilesLeft && !hasRefusal)
      yield {
        name: from,
        target: { name: from, version: 0, etag: "" },
        problem: new ExplainedError(text.peek().files.leftBehind(from)),
      };
    run.rules.push({ from, to, ...((move.rules.reason === "source-has-files" && end.rules) || move.rules) });
  }
}

/**
 * Yields the selected files and the files in the selected folders until `stopped` aborts. Files that were already
 * yielded are still processed.
 */
async function* expandTargets(
  selection: readonly (Entry | Target)[],
  api: DepositoClient,
  stopped: AbortSignal,
  onPartial: (folder: string) => void,
): AsyncGenerator<Target> {
  for (const item of selection)
    if (!("type" in item) || item.type === "file") {
      if (stopped.aborted) return;
      yield item;
    } else
      for await (const record of api.list({ prefix: item.name, onPartial: () => onPartial(item.name) })) {
        if (stopped.aborted) return;
        yield { name: record.name, version: record.version, etag: record.etag, lockEndMs: lockEndMs(record) };
      }
}

interface Result {
  readonly name: string;
  /** The file after the change. */
  readonly target: Target;
  readonly problem: Error | undefined;
}

/** Sends the changes, and applies each result to the listing immediately. */
async function* executeTask(
  { api, returned }: BatchRun,
  task: BatchTask,
  targets: AsyncGenerator<Target>,
): AsyncGenerator<Result> {
  const submitted: Target[] = [];
  const changes = async function* () {
    for await (const target of targets) {
      submitted.push(target);
      yield { name: target.name, ifMatch: target.etag, change: changeOf(task, target.name), version: target.version };
    }
  };
  const results =
    task.type === "copy"
      ? mapInOrder(changes(), ({ name, ifMatch }) => copy(api, name, movedName(task.names, name), ifMatch))
      : task.type === "remove"
        ? api.removeMany(changes())
        : task.type === "restore"
          ? mapInOrder(changes(), async (file) => {
              const { buckets = [], ...record } = await restore(api, file);
              returned.push(...buckets);
              return record;
            })
          : api.editMany(changes());
  // Results arrive in request order.
  let count = 0;
  for await (const result of results) {
    const target = submitted[count++] as Target;
    const problem = "error" in result ? result.error : undefined;
    const isGone = problem instanceof DepositoProblem && problem.slug === "file-not-found";
    const record = "etag" in result ? result : undefined;
    const hasLeft = task.type !== "copy" && problem === undefined && record?.name !== target.name;
    if (isGone || hasLeft) applyChange(target.name, undefined);
    if (record !== undefined) applyChange(record.name, record);
    yield {
      name: target.name,
      target: record ?? target,
      problem: isGone && (task.type === "remove" || task.type === "keep") ? undefined : problem,
    };
  }
}

/**
 * Restores a deleted file, unless another has its name now. After an edit, a record's `version` differs from the version
 * in its history, so the fallback finds the version by its SHA-256.
 */
async function restore(
  api: DepositoClient,
  { name, version, ifMatch }: Omit<Target, "etag"> & { readonly ifMatch: string },
): Promise<FileReverted> {
  // Accept the consequences without asking. This undoes a deletion, so whoever will see the file could see it until a
  // moment ago.
  const options = { overwrite: false, confirm: () => true };
  try {
    return await api.versions.revert(name, version, options);
  } catch (error) {
    if (!(error instanceof DepositoProblem) || error.slug !== "file-not-found") throw error;
    for await (const item of api.versions.history(name))
      if (item.version < version && `"${item.sha256}"` === ifMatch)
        return await api.versions.revert(name, item.version, options);
    throw error;
  }
}

/**
 * Copies one file, without replacing any. A folder's marker that already exists at the destination counts as copied.
 */
async function copy(api: DepositoClient, name: string, to: string, ifMatch: string): Promise<FileRecordJson> {
  try {
    return await api.copy(name, to, { ifMatch, overwrite: false });
  } catch (error) {
    if (!to.endsWith("/") || !isPerFileError(error as Error)) throw error;
    return await api.stat(to);
  }
}

function changeOf(task: BatchTask, name: string) {
  if (task.type === "keep") return { replicas: task.replicas };
  return task.type === "move" ? { name: movedName(task.names, name), overwrite: false } : {};
}

/** Returns the new name of a file that was selected itself, or that lies in a selected folder. */
function movedName(names: ReadonlyMap<string, string>, name: string): string {
  let selected = name;
  while (selected !== "" && !names.has(selected)) selected = parentOf(selected);
  return (names.get(selected) ?? "") + name.slice(selected.length);
}

interface Failed {
  readonly name: string;
  readonly error: Error;
}

/** Runs `action` on up to `concurrency` files at a time, and yields the results in input order. */
async function* mapInOrder<File extends { readonly name: string }, Done>(
  files: AsyncIterable<File>,
  action: (file: File) => Promise<Done>,
): AsyncGenerator<Done | Failed> {
  const inFlight: Promise<Done | Failed>[] = [];
  for await (const file of files) {
    inFlight.push(action(file).catch((error: Error) => ({ name: file.name, error })));
    if (inFlight.length === concurrency) yield await (inFlight.shift() as (typeof inFlight)[0]);
  }
  for (const item of inFlight) yield await item;
}

/** Whether the error concerns only one file, so that the task can continue. */
function isPerFileError(problem: Error): boolean {
  return problem instanceof DepositoProblem && ["precondition-failed", "file-not-found"].includes(problem.slug);
}

/** A lock and a key without the right are both `forbidden`. A lock does not prevent a deletion, which keeps the version. */
function isRefusedByLock({ type }: BatchTask, { lockEndMs: endMs = 0 }: Target, problem: Error): boolean {
  return (
    type !== "remove" &&
    type !== "copy" &&
    endMs > Date.now() &&
    problem instanceof DepositoProblem &&
    problem.slug === "forbidden"
  );
}
