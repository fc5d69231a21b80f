import { batch, computed, effect, signal } from "@preact/signals";
import { type DepositoClient, DepositoProblem, type FileRecordJson } from "../../../client/index.ts";
import { owner, refreshAccount, signOutIfUnauthenticated, transferClient } from "../session.ts";
import type { Entry, FolderEntry } from "./entries.ts";
import { applyChange, refreshListing } from "./listing.ts";
import { deselectNames } from "./selection.ts";

/** What is to happen to each of several files. */
export type BatchTask =
  /** `canUndo`: for a while they can be had back. */
  | { readonly type: "remove"; readonly canUndo: boolean }
  /** Gives files back that were removed, as they were then. */
  | { readonly type: "restore" }
  | { readonly type: "keep"; readonly replicas: number }
  /** All of them go from one folder, or from the beginning of their names, to another. */
  | { readonly type: "move"; readonly from: string; readonly to: string };

/** A file as it was chosen. */
export interface Target {
  readonly name: string;
  readonly version: number;
  readonly etag: string;
}

/** The progress of a task. */
export interface BatchProgress {
  readonly task: BatchTask;
  readonly done: number;
  /** As many as were counted before. */
  readonly total: number;
  /** Names of files that stay as they are: replaced after they had been chosen, or another one has the new name. */
  readonly refused: readonly string[];
  /** Why the rest was not tried. */
  readonly error: unknown;
  /** Undoes it, once it is over; undefined where that cannot be done. */
  readonly undo: (() => Promise<void>) | undefined;
  readonly isFinished: boolean;
}

/** As with deposits. */
const concurrency = 3;
/** A hundred thousand results are not shown one by one. */
const reportIntervalMs = 50;

export const batchProgress = signal<BatchProgress | undefined>(undefined);
export const isBatchRunning = computed(() => batchProgress.value?.isFinished === false);

let controller = new AbortController();

effect(() => {
  void owner.value;
  stopBatch();
  batchProgress.value = undefined;
});

/** Stops after what is under way; the other files stay. */
export function stopBatch(): void {
  controller.abort();
}

/**
 * Does it with all files that were not replaced since they were shown, and with all that are in the folders now. It stops at an error that
 * the others would have too.
 */
export async function runBatch(selection: readonly (Entry | Target)[], task: BatchTask, total: number): Promise<void> {
  const api = transferClient.value;
  const initialOwner = owner.value;
  if (api === undefined || isBatchRunning.value) return;
  const { signal: stopped } = (controller = new AbortController());
  const done: Target[] = [];
  const refused: string[] = [];
  /** Under the names that they had. */
  const gone = new Set<string>();
  let error: unknown;
  let reportedMs = 0;
  const report = (isFinished: boolean) => {
    if (owner.value !== initialOwner || (!isFinished && performance.now() < reportedMs + reportIntervalMs)) return;
    reportedMs = performance.now();
    const undo = isFinished && done.length > 0 ? undoOf(task, done) : undefined;
    const counts = { done: done.length, total: Math.max(total, done.length) };
    batchProgress.value = { task, ...counts, refused: [...refused], error, undo, isFinished };
  };
  report(false);
  try {
    for await (const { name, target, problem } of executeTask(api, task, expandTargets(selection, api, stopped))) {
      if (problem === undefined) {
        done.push(target);
        gone.add(name);
      } else if (isPerFileError(problem)) refused.push(name);
      else {
        error ??= problem;
        stopBatch();
      }
      report(false);
    }
  } catch (thrown) {
    error ??= thrown;
  }
  batch(() => {
    if (task.type === "remove" || task.type === "move") {
      const folders = refused.length > 0 || stopped.aborted ? [] : selection.filter(isFolder);
      for (const { name } of folders) {
        applyChange(name, undefined);
        gone.add(name);
      }
      deselectNames(gone); // what comes back later was not chosen again
    }
    report(true);
  });
  if (transferClient.value === api) signOutIfUnauthenticated(error);
  refreshListing();
  void refreshAccount().catch(() => undefined); // the header shows whether the node answers
}

function isFolder(item: Entry | Target): item is FolderEntry {
  return "type" in item && item.type === "folder";
}

function undoOf(task: BatchTask, done: readonly Target[]): BatchProgress["undo"] {
  if (task.type === "remove" && task.canUndo) return () => runBatch(done, { type: "restore" }, done.length);
  if (task.type !== "move") return undefined;
  return () => runBatch(done, { type: "move", from: task.to, to: task.from }, done.length);
}

/** Ends where it is stopped: what was taken from it before is still carried out. */
async function* expandTargets(
  selection: readonly (Entry | Target)[],
  api: DepositoClient,
  stopped: AbortSignal,
): AsyncGenerator<Target> {
  for (const item of selection)
    if (!("type" in item) || item.type === "file") {
      if (stopped.aborted) return;
      yield item;
    } else
      for await (const record of api.list({ prefix: item.name })) {
        if (stopped.aborted) return;
        yield record;
      }
}

interface Result {
  readonly name: string;
  /** As it is now. */
  readonly target: Target;
  readonly problem: Error | undefined;
}

/** Carries it out, and shows at once what has changed. */
async function* executeTask(
  api: DepositoClient,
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
    task.type === "remove"
      ? api.removeMany(changes())
      : task.type === "restore"
        ? mapInOrder(changes(), (file) => restore(api, file))
        : api.editMany(changes());
  // They come in the order in which they were asked for.
  let count = 0;
  for await (const result of results) {
    const target = submitted[count++] as Target;
    const problem = "error" in result ? result.error : undefined;
    const isGone = problem instanceof DepositoProblem && problem.slug === "file-not-found";
    const record = "etag" in result ? result : undefined;
    if (isGone || (problem === undefined && record?.name !== target.name)) applyChange(target.name, undefined);
    if (record !== undefined) applyChange(record.name, record);
    yield {
      name: target.name,
      target: record ?? target,
      problem: isGone && (task.type === "remove" || task.type === "keep") ? undefined : problem,
    };
  }
}

/** An edit gives a record another `version` than the one that its history knows it by; then its bytes identify it. */
async function restore(
  api: DepositoClient,
  { name, version, ifMatch }: Omit<Target, "etag"> & { readonly ifMatch: string },
): Promise<FileRecordJson> {
  try {
    return await api.versions.revert(name, version);
  } catch (error) {
    if (!(error instanceof DepositoProblem) || error.slug !== "file-not-found") throw error;
    for await (const item of api.versions.history(name))
      if (item.version < version && `"${item.sha256}"` === ifMatch)
        return await api.versions.revert(name, item.version);
    throw error;
  }
}

function changeOf(task: BatchTask, name: string) {
  if (task.type === "keep") return { replicas: task.replicas };
  return task.type === "move" ? { name: task.to + name.slice(task.from.length), overwrite: false } : {};
}

interface Failed {
  readonly name: string;
  readonly error: Error;
}

/** The results in the order of the files, some of which are under way at a time. */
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

/** Whether it says nothing of the others. */
function isPerFileError(problem: Error): boolean {
  return problem instanceof DepositoProblem && ["precondition-failed", "file-not-found"].includes(problem.slug);
}
