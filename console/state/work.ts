import { batch, computed, effect, signal } from "@preact/signals";
import { type DepositoClient, DepositoProblem, type FileRecordJson } from "../../client/index.ts";
import { forget } from "./choice.ts";
import type { Entry, FolderEntry } from "./entries.ts";
import { noteChange, refreshListing } from "./listing.ts";
import { carrier, endIfRefused, owner, refreshAccount } from "./session.ts";

/** What is to happen to each of several files. */
export type Task =
  /** `isKept`: for a while they can be had back. */
  | { readonly type: "remove"; readonly isKept: boolean }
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
export interface Work {
  readonly task: Task;
  readonly done: number;
  /** As many as were counted before. */
  readonly all: number;
  /** Names of files that stay as they are: replaced after they had been chosen, or another one has the new name. */
  readonly refused: readonly string[];
  /** Why the rest was not tried. */
  readonly error: unknown;
  /** Undoes it, once it is over; undefined where that cannot be done. */
  readonly undo: (() => Promise<void>) | undefined;
  readonly isOver: boolean;
}

/** As with deposits. */
const atOnce = 3;
/** A hundred thousand results are not shown one by one. */
const tellEveryMs = 50;

export const work = signal<Work | undefined>(undefined);
export const isWorking = computed(() => work.value?.isOver === false);

let ending = new AbortController();

effect(() => {
  void owner.value;
  stopWork();
  work.value = undefined;
});

/** Stops after what is under way; the other files stay. */
export function stopWork(): void {
  ending.abort();
}

/**
 * Does it with all files that were not replaced since they were shown, and with all that are in the folders now. It stops at an error that
 * the others would have too.
 */
export async function doWork(chosen: readonly (Entry | Target)[], task: Task, all: number): Promise<void> {
  const by = carrier.value;
  const whose = owner.value;
  if (by === undefined || isWorking.value) return;
  const { signal: stopped } = (ending = new AbortController());
  const done: Target[] = [];
  const refused: string[] = [];
  /** Under the names that they had. */
  const gone = new Set<string>();
  let error: unknown;
  let toldMs = 0;
  const tell = (isOver: boolean) => {
    if (owner.value !== whose || (!isOver && performance.now() < toldMs + tellEveryMs)) return;
    toldMs = performance.now();
    const undo = isOver && done.length > 0 ? undoOf(task, done) : undefined;
    const counts = { done: done.length, all: Math.max(all, done.length) };
    work.value = { task, ...counts, refused: [...refused], error, undo, isOver };
  };
  tell(false);
  try {
    for await (const { name, target, problem } of resultsOf(by, task, targetsOf(chosen, by, stopped))) {
      if (problem === undefined) {
        done.push(target);
        gone.add(name);
      } else if (isOfOne(problem)) refused.push(name);
      else {
        error ??= problem;
        stopWork();
      }
      tell(false);
    }
  } catch (thrown) {
    error ??= thrown;
  }
  batch(() => {
    if (task.type === "remove" || task.type === "move") {
      const folders = refused.length > 0 || stopped.aborted ? [] : chosen.filter(isFolder);
      for (const { name } of folders) {
        noteChange(name, undefined);
        gone.add(name);
      }
      forget(gone); // what comes back later was not chosen again
    }
    tell(true);
  });
  if (carrier.value === by) endIfRefused(error);
  refreshListing();
  void refreshAccount().catch(() => undefined); // the header shows whether the node answers
}

function isFolder(each: Entry | Target): each is FolderEntry {
  return "type" in each && each.type === "folder";
}

function undoOf(task: Task, done: readonly Target[]): Work["undo"] {
  if (task.type === "remove" && task.isKept) return () => doWork(done, { type: "restore" }, done.length);
  if (task.type !== "move") return undefined;
  return () => doWork(done, { type: "move", from: task.to, to: task.from }, done.length);
}

/** Ends where it is stopped: what was taken from it before is still carried out. */
async function* targetsOf(
  chosen: readonly (Entry | Target)[],
  by: DepositoClient,
  stopped: AbortSignal,
): AsyncGenerator<Target> {
  for (const each of chosen)
    if (!("type" in each) || each.type === "file") {
      if (stopped.aborted) return;
      yield each;
    } else
      for await (const record of by.list({ prefix: each.name })) {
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
async function* resultsOf(by: DepositoClient, task: Task, targets: AsyncGenerator<Target>): AsyncGenerator<Result> {
  const asked: Target[] = [];
  const changes = async function* () {
    for await (const target of targets) {
      asked.push(target);
      yield { name: target.name, ifMatch: target.etag, change: changeOf(task, target.name), version: target.version };
    }
  };
  const results =
    task.type === "remove"
      ? by.removeMany(changes())
      : task.type === "restore"
        ? inTurn(changes(), (file) => restore(by, file))
        : by.editMany(changes());
  // They come in the order in which they were asked for.
  let count = 0;
  for await (const result of results) {
    const target = asked[count++] as Target;
    const problem = "error" in result ? result.error : undefined;
    const isGone = problem instanceof DepositoProblem && problem.slug === "file-not-found";
    const record = "etag" in result ? result : undefined;
    if (isGone || (problem === undefined && record?.name !== target.name)) noteChange(target.name, undefined);
    if (record !== undefined) noteChange(record.name, record);
    yield {
      name: target.name,
      target: record ?? target,
      problem: isGone && (task.type === "remove" || task.type === "keep") ? undefined : problem,
    };
  }
}

/** An edit gives a record another `version` than the one that its history knows it by; then its bytes identify it. */
async function restore(
  by: DepositoClient,
  { name, version, ifMatch }: Omit<Target, "etag"> & { readonly ifMatch: string },
): Promise<FileRecordJson> {
  try {
    return await by.versions.revert(name, version);
  } catch (error) {
    if (!(error instanceof DepositoProblem) || error.slug !== "file-not-found") throw error;
    for await (const each of by.versions.history(name))
      if (each.version < version && `"${each.sha256}"` === ifMatch) return await by.versions.revert(name, each.version);
    throw error;
  }
}

function changeOf(task: Task, name: string) {
  if (task.type === "keep") return { replicas: task.replicas };
  return task.type === "move" ? { name: task.to + name.slice(task.from.length), overwrite: false } : {};
}

interface Failed {
  readonly name: string;
  readonly error: Error;
}

/** The results in the order of the files, some of which are under way at a time. */
async function* inTurn<File extends { readonly name: string }, Done>(
  files: AsyncIterable<File>,
  act: (file: File) => Promise<Done>,
): AsyncGenerator<Done | Failed> {
  const underWay: Promise<Done | Failed>[] = [];
  for await (const file of files) {
    underWay.push(act(file).catch((error: Error) => ({ name: file.name, error })));
    if (underWay.length === atOnce) yield await (underWay.shift() as (typeof underWay)[0]);
  }
  for (const each of underWay) yield await each;
}

/** Whether it says nothing of the others. */
function isOfOne(problem: Error): boolean {
  return problem instanceof DepositoProblem && ["precondition-failed", "file-not-found"].includes(problem.slug);
}
