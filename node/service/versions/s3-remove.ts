/**
 * Permanently deletes versions and delete markers by S3 version id. If the latest entry of a name is deleted, the
 * previous entry becomes the latest.
 */

import { DepositoError } from "../../base/errors.ts";
import { filterPaced } from "../../base/flow/pacer.ts";
import type { FileCommand } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { Outcome } from "../../catalog/model/types.ts";
import type { S3Entry } from "../../catalog/versions/history-entries.ts";
import type { VersionId } from "../../catalog/versions/s3-version-id.ts";
import { BatchProposer } from "../request/batch-proposer.ts";
import { mayBypassGovernance, redactQuotaError, requireAction } from "../request/permissions.ts";
import { proposeAllAs, proposeAs } from "../request/propose.ts";
import type { RequestContext } from "../types.ts";
import { compareEntries, refOf } from "./history-reader.ts";
import { historySourceOf, type VersionOptions } from "./options.ts";
import { findS3Entry, firstS3Entry } from "./s3-find.ts";

export interface VersionRemoval extends Pick<RequestContext, "idempotency"> {
  readonly name: FileName;
  readonly id: VersionId;
}

export interface RemoveVersionsRequest extends Pick<RequestContext, "grant" | "isAborted"> {
  readonly removals: readonly VersionRemoval[];
  /** Deletes versions despite a retention in `governance` mode, where the key has the action `lock`. */
  readonly mayShorten?: true | undefined;
}

interface Step {
  readonly removal: VersionRemoval;
  readonly entry: S3Entry;
}

/** Limits the retries when concurrent requests keep changing the history. */
const maxAttempts = 32;
const commandsPerBatch = 256;

/**
 * Removes the entries, and returns an error for each refused removal. An entry that does not exist counts as removed.
 * @throws {DepositoError} `no-quorum`, `upload-aborted`
 */
export async function removeS3Versions(
  options: VersionOptions,
  request: RemoveVersionsRequest,
): Promise<ReadonlyMap<VersionRemoval, DepositoError>> {
  const refusals = new Map<VersionRemoval, DepositoError>();
  let remaining = await filterPaced(request.grant.pacer, request.removals, (removal) =>
    needsRemoval(options, request, removal, refusals),
  );
  for (let attempt = 1; remaining.length > 0; attempt++) {
    if (attempt > maxAttempts)
      throw new DepositoError("no-quorum", "concurrent requests keep changing this file; retry the request");
    const steps = await planSteps(options, request, remaining);
    const outcomes = await executeSteps(options, request, steps);
    remaining = [];
    for (const [at, { removal }] of steps.entries()) {
      const outcome = outcomes[at];
      if (outcome?.type !== "refused") continue;
      const isStale = ["precondition-failed", "file-not-found", "no-quorum"].includes(outcome.code);
      if (isStale) remaining.push(removal);
      else refusals.set(removal, redactQuotaError(request.grant, refusalError(outcome)) as DepositoError);
    }
  }
  return refusals;
}

function needsRemoval(
  { replication }: VersionOptions,
  { grant }: RemoveVersionsRequest,
  removal: VersionRemoval,
  refusals: Map<VersionRemoval, DepositoError>,
): boolean {
  try {
    requireAction(grant, "delete", removal.name, { isVersion: true });
  } catch (error) {
    if (!(error instanceof DepositoError)) throw error;
    refusals.set(removal, error);
    return false;
  }
  // A retry must not remove again, because the id `null` may refer to another entry by now.
  const stored = removal.idempotency?.storedResponse(replication.catalog);
  return stored === undefined || stored.type === "refused";
}

/**
 * Finds the entries and sorts them newest first, so that the entry that replaces each one still exists when it is
 * needed.
 */
async function planSteps(
  options: VersionOptions,
  { grant: { clientId } }: RemoveVersionsRequest,
  removals: readonly VersionRemoval[],
): Promise<readonly Step[]> {
  const steps: Step[] = [];
  for (const removal of removals) {
    const entry = await findS3Entry(historySourceOf(options), { clientId, name: removal.name }, removal.id);
    if (entry !== undefined) steps.push({ removal, entry });
  }
  return steps.toSorted((one, other) => compareEntries(one.entry, other.entry));
}

/** Returns one outcome per step. */
async function executeSteps(
  options: VersionOptions,
  request: RemoveVersionsRequest,
  steps: readonly Step[],
): Promise<readonly Outcome[]> {
  const { replication } = options;
  const { grant, isAborted } = request;
  const outcomes: Outcome[] = [];
  let batch: FileCommand[] = [];
  const flush = async () => {
    const proposals = batch.map((command) => ({ ...command, requester: { isAborted } }));
    batch = [];
    if (proposals.length > 0)
      outcomes.push(...(await proposeAllAs(grant, new BatchProposer(replication, undefined), proposals)));
  };
  for (const step of steps) {
    const allowed = mayBypassGovernance(grant, step.removal.name) ? request : { ...request, mayShorten: undefined };
    const command = await commandFor(options, allowed, step.entry);
    const id = step.removal.idempotency?.next();
    if (id === undefined) {
      if (batch.push(command) === commandsPerBatch) await flush();
      continue;
    }
    await flush();
    const requester = { isAborted, id };
    outcomes.push(await proposeAs(grant, replication, { ...command, storesResponse: true, requester }));
  }
  await flush();
  return outcomes;
}

async function commandFor(
  options: VersionOptions,
  { grant: { clientId }, mayShorten: bypassesGovernance }: RemoveVersionsRequest,
  entry: S3Entry,
): Promise<FileCommand> {
  const { name } = entry;
  const source = historySourceOf(options);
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
    bypassesGovernance,
    at,
  };
}
