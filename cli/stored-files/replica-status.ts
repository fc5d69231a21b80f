/** Describes a file's replica health for CLI output, and implements `--wait` by polling until all replicas exist. */

import { setTimeout as delay } from "node:timers/promises";
import { countedReplicas, fileLabelKey, type RemedyKey, remedyKey } from "../../client/display/state-labels.ts";
import type { FileRecordJson } from "../../client/index.ts";
import { CommandError } from "../errors/command-error.ts";
import type { WaitOptions } from "../options/common-options.ts";
import type { TransferProgress } from "../output/progress.ts";
import type { Session } from "../session.ts";
import type { Texts } from "../texts/texts.ts";
import { isForbidden } from "./resolve-name.ts";

const pollMs = 250;

/** Returns the number of a file's replicas that are currently readable. */
export function presentReplicas({ placement }: Pick<FileRecordJson, "placement">): number {
  return countedReplicas(placement).filter(({ state }) => state === "present").length;
}

export type Remedy = RemedyKey;

/** Returns the file's health, followed by the remedy if there is one. */
export function stateText(
  file: Pick<FileRecordJson, "state" | "colocated" | "remedy" | "placement">,
  texts: Texts,
): string {
  const label = texts.fileStates[fileLabelKey(file)];
  const remedy = remedyKey(file);
  return remedy === undefined ? label : `${label}: ${texts.remedies[remedy]}`;
}

/**
 * Prints a hint for each remedy and sets the exit reason: `unsafe` if the user must act, otherwise `unavailable`,
 * because a later retry may succeed.
 */
export function reportRemedies(session: Session, remedies: ReadonlySet<Remedy>): void {
  const { labels, remedies: words } = session.output.texts;
  for (const remedy of remedies) session.output.note(`${labels.hint} ${words[remedy]}`);
  if (remedies.has("deposit") || remedies.has("add-node") || remedies.has("refill")) session.setExitReason("unsafe");
  else if (remedies.size > 0) session.setExitReason("unavailable");
}

/** Returns `3 replicas`, or the present and wanted counts if some are missing. */
export function replicasText(record: FileRecordJson, texts: Texts): string {
  const present = presentReplicas(record);
  return present < record.replicas ? texts.partialReplicas(present, record.replicas) : texts.replicas(record.replicas);
}

/** Polls and shows progress until all replicas of a file exist or `timeoutMs` has passed. Returns the latest record. */
export async function waitForReplicas<T extends FileRecordJson>(
  session: Session,
  record: T,
  transfer: TransferProgress,
  timeoutMs: number,
): Promise<T> {
  const client = session.client();
  const deadlineMs = performance.now() + timeoutMs;
  let current = record;
  while (presentReplicas(current) < current.replicas && performance.now() < deadlineMs) {
    transfer.phase(session.output.texts.progress.replicating(presentReplicas(current), current.replicas));
    await delay(pollMs, undefined, { signal: session.signal });
    const latest = await client.stat(record.name, { signal: session.signal }).catch((error: unknown) => {
      const { waitForbidden, waitForbiddenHint } = session.output.texts;
      throw isForbidden(error) ? new CommandError("refused", waitForbidden(record.name), waitForbiddenHint) : error;
    });
    // The record of a safe file lacks these fields, so clear their previous values.
    current = { ...current, colocated: undefined, remedy: undefined, ...latest };
  }
  return current;
}

/** The error for a `--wait` that timed out. */
export function waitTimeoutError({ output }: Session, subject: string, { waitLimit }: WaitOptions): CommandError {
  const { waitTimedOut, waitTimedOutHint } = output.texts;
  return new CommandError("unavailable", waitTimedOut(subject, waitLimit), waitTimedOutHint);
}

/** @throws {CommandError} `unavailable` if `--wait` timed out before all replicas existed */
export function requireAllReplicas(session: Session, record: FileRecordJson, options: WaitOptions): void {
  if (options.wait === true && presentReplicas(record) < record.replicas)
    throw waitTimeoutError(session, record.name, options);
}
