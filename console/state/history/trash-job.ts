/** Restores files from the trash, or deletes them permanently, and tracks the progress. */

import { computed, effect, signal } from "@preact/signals";
import { askOnce } from "../../../client/connection/ask-once.ts";
import type { Confirm } from "../../../client/connection/connection.ts";
import { type DepositoClient, DepositoProblem, type FileVersion } from "../../../client/index.ts";
import type { ReturnedBucket } from "../../../client/wire/versions.ts";
import { confirm } from "../consent.ts";
import { dismissBatch } from "../files/batch.ts";
import { lockEndMs } from "../files/lock-end.ts";
import { withSuffix } from "../files/names.ts";
import { route } from "../route.ts";
import { owner, transferClient } from "../session.ts";
import { take } from "../take.ts";
import { localTimeValue } from "./past.ts";
import { fileCount } from "./trash.ts";

/**
 * `restore` and `purge` act on a deleted file with its history. `restoreCopy` and `purgeVersion` act on one earlier
 * version of a name that is in use.
 */
export type TrashAction = "restore" | "purge" | "restoreCopy" | "purgeVersion";

/** Why a file was left in the trash, or was not in it any more. */
export type Skipped = { readonly name: string } & (
  | { readonly reason: "taken" | "gone" }
  | { readonly reason: "locked"; readonly untilMs: number }
);

export interface TrashJob {
  readonly action: TrashAction;
  readonly done: number;
  readonly total: number;
  readonly skipped: readonly Skipped[];
  /** The buckets that had been deleted, and were restored together with their files. */
  readonly returned: readonly ReturnedBucket[];
  /** The names that restored copies have got. */
  readonly copies: readonly string[];
  /** The error that stopped the job. */
  readonly error: unknown;
  readonly isFinished: boolean;
}

const concurrency = 4;
/** How many versions of a name are searched for the lock that refused its deletion. */
const maxVersionsRead = 1000;

export const trashJob = signal<TrashJob | undefined>(undefined);
/** Changes whenever a job has finished, so that the trash is read again. */
export const finishedJobs = signal(0);

const trashFolder = computed(() => (route.value.view === "trash" ? route.value.folder : undefined));
let controller = new AbortController();

effect(() => {
  void owner.value;
  stopTrashJob();
  trashJob.value = undefined;
});

// The report of a finished job belongs to the page on which it ran.
effect(() => {
  void trashFolder.value;
  if (trashJob.peek()?.isFinished === true) trashJob.value = undefined;
});

/** Stops the job after the requests in flight. */
export function stopTrashJob(): void {
  controller.abort();
}

/** Stops at the first error that is not specific to one file, such as a key that may only read. */
export async function runTrashJob(action: TrashAction, files: readonly FileVersion[]): Promise<void> {
  const [api, initialOwner] = [transferClient.value, owner.value];
  if (api === undefined || trashJob.value?.isFinished === false) return;
  const { signal: stopped } = (controller = new AbortController());
  const skipped: Skipped[] = [];
  const returned: ReturnedBucket[] = [];
  const copies: string[] = [];
  const job = { returned, copies, confirm: askOnce(confirm) };
  const hasFiles = fileCount(files) > 0;
  let [done, error] = [0, undefined as unknown];
  // A job on empty folders has only their markers to count.
  const countOf = (entries: readonly FileVersion[]) => (hasFiles ? fileCount(entries) : entries.length);
  const total = countOf(files);
  const report = (isFinished: boolean) => {
    if (owner.value === initialOwner)
      trashJob.value = { action, done, total, skipped, returned, copies, error, isFinished };
  };
  const queue = files.values();
  const work = async () => {
    for (const file of queue) {
      if (stopped.aborted || error !== undefined) return;
      try {
        const isVersion = action === "restoreCopy" || action === "purgeVersion";
        const refusal = await (isVersion ? applyToVersion : applyTo)(api, action, file, job);
        if (refusal === undefined) done += countOf([file]);
        else skipped.push(refusal);
      } catch (thrown) {
        error ??= thrown;
      }
      report(false);
    }
  };
  dismissBatch();
  report(false);
  await Promise.all(Array.from({ length: concurrency }, work));
  report(true);
  finishedJobs.value += 1;
}

interface RunningJob {
  readonly returned: ReturnedBucket[];
  readonly copies: string[];
  readonly confirm: Confirm;
}

/** Bounds the search for a free name, because a revert has other reasons for `precondition-failed` too. */
const maxCopies = 100;

async function applyToVersion(
  api: DepositoClient,
  action: TrashAction,
  file: FileVersion,
  job: RunningJob,
): Promise<Skipped | undefined> {
  const { name, version } = file;
  try {
    if (action === "purgeVersion") await api.versions.remove(name, { version });
    else await restoreCopy(api, file, job);
    return undefined;
  } catch (error) {
    const slug = error instanceof DepositoProblem ? error.slug : undefined;
    // `invalid-query`: the version is the current one again.
    if (slug === "file-not-found" || slug === "invalid-query") return { name, reason: "gone" };
    if (slug !== "forbidden" || action !== "purgeVersion" || lockEndMs(file) <= Date.now()) throw error;
    return { name, reason: "locked", untilMs: lockEndMs(file) };
  }
}

/**
 * Restores the version under a free name in the same folder, made of the file's name and the version's time. The
 * current file stays as it is.
 */
async function restoreCopy(api: DepositoClient, { name, version, since }: FileVersion, job: RunningJob): Promise<void> {
  const time = localTimeValue(Date.parse(since)).slice(0, 16).replace("T", " ").replace(":", ".");
  for (let number = 1; ; number++) {
    const copy = withSuffix(name, number === 1 ? time : `${time}, ${number}`);
    try {
      const options = { from: name, overwrite: false, confirm: job.confirm };
      const { buckets = [] } = await api.versions.revert(copy, version, options);
      job.returned.push(...buckets);
      job.copies.push(copy);
      return;
    } catch (error) {
      const isTaken = error instanceof DepositoProblem && error.slug === "precondition-failed";
      if (!isTaken || number === maxCopies) throw error;
    }
  }
}

/** Returns the name's newest version. Versions of files that were moved away from this name do not count. */
async function newestVersion(versions: DepositoClient["versions"], name: string): Promise<FileVersion | undefined> {
  for await (const entry of versions.entries(name, { followMoves: true })) if (!("type" in entry)) return entry;
  return undefined;
}

async function applyTo(
  { versions }: DepositoClient,
  action: TrashAction,
  { name, version }: FileVersion,
  job: RunningJob,
): Promise<Skipped | undefined> {
  // The name may have been used again since it was listed. Neither that file nor its history may be touched.
  const newest = await newestVersion(versions, name);
  if (newest !== undefined && (newest.ended === null || newest.version > version)) return { name, reason: "taken" };
  if (newest?.version !== version) return { name, reason: "gone" };
  try {
    if (action === "purge") await versions.remove(name, { upTo: version });
    else {
      const { buckets = [] } = await versions.revert(name, version, { overwrite: false, confirm: job.confirm });
      job.returned.push(...buckets);
    }
    return undefined;
  } catch (error) {
    const slug = error instanceof DepositoProblem ? error.slug : undefined;
    if (slug === "file-not-found") return { name, reason: "gone" };
    if (slug === "precondition-failed" && action === "restore") return { name, reason: "taken" };
    if (slug !== "forbidden" || action !== "purge") throw error;
    const untilMs = Math.max(0, ...(await take(versions.history(name), maxVersionsRead)).map(lockEndMs));
    if (untilMs <= Date.now()) throw error;
    return { name, reason: "locked", untilMs };
  }
}
