import { setTimeout as delay } from "node:timers/promises";
import type { FileRecordJson } from "../../client/index.ts";
import { CommandError } from "../errors/command-error.ts";
import type { WaitOptions } from "../options/common-options.ts";
import type { TransferProgress } from "../output/progress.ts";
import type { Session } from "../session.ts";
import type { Texts } from "../texts/texts.ts";

const pollMs = 250;

/** How many replicas of a file can be read now. */
export function presentReplicas({ placement }: Pick<FileRecordJson, "placement">): number {
  return placement.filter(({ state }) => state === "present").length;
}

export type Remedy = NonNullable<FileRecordJson["remedy"]>;

/** In one word how safe a file is, and what makes it safer. */
export function stateText({ state, remedy }: Pick<FileRecordJson, "state" | "remedy">, texts: Texts): string {
  return remedy === undefined ? texts.fileStates[state] : `${texts.fileStates[state]}: ${texts.remedies[remedy]}`;
}

/** Ends a command that found files that are not safe, and says what helps. Who only has to wait may ask again. */
export function reportRemedies(session: Session, remedies: ReadonlySet<Remedy>): void {
  const { labels, remedies: words } = session.output.texts;
  for (const remedy of remedies) session.output.note(`${labels.hint} ${words[remedy]}`);
  if (remedies.has("deposit") || remedies.has("add-node")) session.setExitReason("unsafe");
  else if (remedies.size > 0) session.setExitReason("unavailable");
}

/** `3 replicas`, or how many of them there are yet. */
export function replicasText(record: FileRecordJson, texts: Texts): string {
  const present = presentReplicas(record);
  return present < record.replicas ? texts.partialReplicas(present, record.replicas) : texts.replicas(record.replicas);
}

/** Shows how the replicas of a file come, and resolves when they are all there, or after `timeoutMs`; with the record as it is then. */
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
    // A safe file has no remedy, and must not keep the former one.
    current = { ...current, remedy: undefined, ...(await client.stat(record.name, { signal: session.signal })) };
  }
  return current;
}

/** What was waited for in vain. */
export function waitTimeoutError({ output }: Session, subject: string, { waitLimit }: WaitOptions): CommandError {
  const { waitTimedOut, waitTimedOutHint } = output.texts;
  return new CommandError("unavailable", waitTimedOut(subject, waitLimit), waitTimedOutHint);
}

/** @throws {CommandError} `unavailable` where `--wait` ended before every replica was there */
export function requireAllReplicas(session: Session, record: FileRecordJson, options: WaitOptions): void {
  if (options.wait === true && presentReplicas(record) < record.replicas)
    throw waitTimeoutError(session, record.name, options);
}
