/** Implements `--wait` for a folder: the server counts the files that lack replicas, until none is left. */

import { setTimeout as delay } from "node:timers/promises";
import type { Session } from "../session.ts";

const minPauseMs = 250;
/**
 * The pause between two polls, as a multiple of the time that the last one took. The server reads the whole folder for
 * each answer, so a large folder is polled less often.
 */
const pausePerAnswerTime = 4;

/**
 * Shows progress until every file under `prefix` has all its replicas, or until `deadlineMs` on the clock of
 * `performance.now`. Asks at least once. Returns how many files still lack replicas.
 */
export async function waitForFolder(session: Session, prefix: string, deadlineMs: number): Promise<number> {
  const { output, signal } = session;
  const ask = async () => {
    const startMs = performance.now();
    const { files, bytes } = await session.client().usage({ prefix, lacksReplicas: true, signal });
    return { files, bytes, pauseMs: Math.max(minPauseMs, pausePerAnswerTime * (performance.now() - startMs)) };
  };
  const first = await ask();
  if (first.files === 0) return 0;
  // Without bytes to copy, the bar counts files.
  const progress = await output.openProgress(first.files, first.bytes || undefined);
  const transfer = progress.start(prefix);
  let [left, shownFiles] = [first, 0];
  while (left.files > 0 && performance.now() < deadlineMs) {
    await delay(Math.max(0, Math.min(left.pauseMs, deadlineMs - performance.now())), undefined, { signal });
    left = await ask();
    transfer.update(Math.max(0, first.bytes - left.bytes));
    for (; shownFiles < first.files - left.files; shownFiles += 1) progress.start(prefix).end();
  }
  output.closeProgress();
  return left.files;
}
