/** S3's deletion of versions and delete markers by their ids. */
import { DepositoError } from "../../base/errors.ts";
import { hasStoredModel } from "../../catalog/level.ts";
import type { FileName } from "../../catalog/names.ts";
import { refusalError } from "../../catalog/refusal-error.ts";
import { readLevel } from "../../catalog/tables.ts";
import type { FileCommand, Outcome } from "../../catalog/types.ts";
import { requireWrite, withoutCounts } from "../allowed.ts";
import { BatchOrders } from "../many/batch-orders.ts";
import { proposeAllAs, proposeAs } from "../propose.ts";
import { migrateName, releasedRemoval } from "../released/versions.ts";
import type { Asked } from "../types.ts";
import { type HistoryOptions, sourceOf } from "./options.ts";
import { compareEntries, refOf } from "./reader.ts";
import { findS3Entry, firstS3Entry, type S3Entry } from "./s3-find.ts";
import type { VersionId } from "./version-id.ts";

export interface VersionRemoval extends Pick<Asked, "commands"> {
  readonly name: FileName;
  readonly id: VersionId;
}

export interface VersionsRemoval extends Pick<Asked, "grant" | "hasLeft"> {
  readonly removals: readonly VersionRemoval[];
  /** Who asks may delete a version in spite of a retention of the mode `governance`. */
  readonly mayShorten?: true | undefined;
}

interface Step {
  readonly removal: VersionRemoval;
  readonly entry: S3Entry;
}

/** Other requests change the history meanwhile, each time. */
const mostAttempts = 32;
const commandsAtOnce = 256;

/**
 * Removes entries for good. Where the latest goes, the one before it takes its place. What does not exist is removed already.
 * Returns what was refused. @throws {DepositoError} `no-quorum`, `upload-aborted`
 */
export async function removeS3Versions(
  options: HistoryOptions,
  request: VersionsRemoval,
): Promise<ReadonlyMap<VersionRemoval, DepositoError>> {
  const refusals = new Map<VersionRemoval, DepositoError>();
  let left = request.removals.filter((removal) => isToDo(options, request, removal, refusals));
  for (let attempt = 1; left.length > 0; attempt++) {
    if (attempt > mostAttempts)
      throw new DepositoError("no-quorum", "other requests change this file all the time: ask again");
    const steps = await stepsFor(options, request, left);
    const outcomes = await carryOut(options, request, steps);
    left = [];
    for (const [at, { removal }] of steps.entries()) {
      const outcome = outcomes[at];
      if (outcome?.type !== "refused") continue;
      const isOutdated = ["precondition-failed", "file-not-found", "no-quorum"].includes(outcome.code);
      if (isOutdated) left.push(removal);
      else refusals.set(removal, withoutCounts(request.grant, refusalError(outcome)) as DepositoError);
    }
  }
  return refusals;
}

function isToDo(
  { replication }: HistoryOptions,
  { grant }: VersionsRemoval,
  removal: VersionRemoval,
  refusals: Map<VersionRemoval, DepositoError>,
): boolean {
  try {
    requireWrite(grant, removal.name);
  } catch (error) {
    if (!(error instanceof DepositoError)) throw error;
    refusals.set(removal, error);
    return false;
  }
  // When the request is repeated, another entry may be `null`.
  const before = removal.commands?.former(replication.catalog);
  return before === undefined || before.type === "refused";
}

/** The newest first: the entry that takes the place of each is still there then. */
async function stepsFor(
  options: HistoryOptions,
  { grant: { clientId } }: VersionsRemoval,
  removals: readonly VersionRemoval[],
): Promise<readonly Step[]> {
  for (const name of new Set(removals.map(({ name }) => name))) await migrateName(options, { clientId, name });
  const steps: Step[] = [];
  for (const removal of removals) {
    const entry = await findS3Entry(sourceOf(options), { clientId, name: removal.name }, removal.id);
    if (entry !== undefined) steps.push({ removal, entry });
  }
  return steps.toSorted((one, other) => compareEntries(one.entry, other.entry));
}

/** An outcome for each step; undefined where nothing was to be done. */
async function carryOut(
  options: HistoryOptions,
  request: VersionsRemoval,
  steps: readonly Step[],
): Promise<readonly (Outcome | undefined)[]> {
  const { replication } = options;
  const { grant, hasLeft } = request;
  const outcomes: (Outcome | undefined)[] = [];
  let batch: FileCommand[] = [];
  const flush = async () => {
    const orders = batch.map((command) => ({ ...command, asker: { hasLeft } }));
    batch = [];
    if (orders.length > 0)
      outcomes.push(...(await proposeAllAs(grant, new BatchOrders(replication, undefined), orders)));
  };
  for (const step of steps) {
    const isStored = hasStoredModel(readLevel(replication.catalog));
    const command = isStored
      ? await commandFor(options, request, step.entry)
      : await releasedRemoval(options, request, step.removal);
    const id = step.removal.commands?.next();
    if (isStored && id === undefined && command !== undefined) {
      if (batch.push(command) === commandsAtOnce) await flush();
      continue;
    }
    await flush();
    const kept = id === undefined ? {} : { keepsAnswer: true as const };
    outcomes.push(command && (await proposeAs(grant, replication, { ...command, ...kept, asker: { hasLeft, id } })));
  }
  await flush();
  return outcomes;
}

async function commandFor(
  options: HistoryOptions,
  { grant: { clientId }, mayShorten }: VersionsRemoval,
  entry: S3Entry,
): Promise<FileCommand> {
  const { name } = entry;
  const source = sourceOf(options);
  const next = await firstS3Entry(source, { clientId, name }, entry);
  const latest = entry.type === "marker" ? await firstS3Entry(source, { clientId, name }) : undefined;
  const wasLatest = latest !== undefined && compareEntries(latest, entry) === 0 ? true : undefined;
  const at = options.clock.wallMs();
  return {
    type: "remove-entry",
    clientId,
    name,
    entry: refOf(entry),
    next: next && refOf(next),
    wasLatest,
    mayShorten,
    at,
  };
}
