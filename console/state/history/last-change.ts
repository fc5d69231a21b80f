/** Finds the time at which time travel opens: just before a folder's last change, so that the page shows that change. */

import type { DepositoClient } from "../../../client/index.ts";
import { take } from "../take.ts";

/** Changes that follow each other this closely are one action, such as the deletion of a folder. */
const pauseMs = 2000;
/** The most files, and the most versions, that the user waits for. */
const maxRead = 10_000;

/** Returns undefined if the folder has no history, or too many entries. */
export async function readBeforeLastChange(api: DepositoClient, prefix: string): Promise<number | undefined> {
  const [files, versions] = await Promise.all([
    take(api.list({ prefix }), maxRead),
    take(api.versions.list({ prefix }), maxRead),
  ]);
  if (files.length === maxRead || versions.length === maxRead) return undefined;
  const times = [...files.map(({ updatedAt }) => updatedAt), ...versions.flatMap(({ endedAt }) => endedAt ?? [])];
  return beforeLastChange(times.map(Date.parse));
}

export function beforeLastChange(timesMs: readonly number[]): number | undefined {
  const newestFirst = timesMs.toSorted((one, other) => other - one);
  const startMs = newestFirst.find(
    (timeMs, index) => timeMs - (newestFirst[index + 1] ?? Number.NEGATIVE_INFINITY) > pauseMs,
  );
  return startMs === undefined ? undefined : startMs - 1;
}
