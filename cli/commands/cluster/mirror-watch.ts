/**
 * Polls a mirror's status for the commands that wait for the leader's copying: `remote backup` and `remote promote`.
 */

import { setTimeout as delay } from "node:timers/promises";
import { stateLabel } from "../../../client/display/remote-status.ts";
import type { ClusterStatusJson, MirrorJson, MirrorStatusJson } from "../../../client/index.ts";
import { CommandError } from "../../errors/command-error.ts";
import type { Session } from "../../session.ts";
import { findMirror } from "./find-store.ts";

const pollMs = 500;
/** How long a failure from before the command is tolerated. The leader tries again at least once in this time. */
const maxStaleMs = 90_000;
/** The feature level from which the leader copies to mirrors (`whyNoCopying`). */
const mirrorLevel = 11;

/** Prints a note if the mirrors get nothing because an upgrade is unfinished: the cluster's level is not raised yet. */
export function noteLevel({ output }: Session, { level, leader, nodes }: ClusterStatusJson): void {
  const leadersLevel = nodes.find(({ id }) => id === leader)?.level ?? 0;
  if (level < mirrorLevel && leadersLevel >= mirrorLevel) output.note(output.texts.mirrors.waitsForLevel(mirrorLevel));
}

/**
 * Yields the mirror's status twice a second. Ends when no mirror has that name, as after a promotion or a removal.
 * @throws {CommandError} `unavailable` if the mirror fails or the backup cannot be read. `hint` gets the name of the
 * one that fails, and returns the next step for the user.
 */
export async function* watchMirror(
  session: Session,
  { name, mirrorOf }: MirrorJson,
  hint: (failingStore: string) => string,
): AsyncGenerator<MirrorStatusJson> {
  const { output, signal } = session;
  const storesOf = ({ mirrors = [], remotes = [] }: ClusterStatusJson) =>
    [...mirrors, ...remotes].filter((each) => each.name === name || each.name === mirrorOf);
  // The state `foreign` means that another cluster owns the mirror or the backup, so waiting does not help.
  const hintFor = (store: string, state: string) =>
    state === "foreign" ? output.texts.remotes.otherPointHint(store) : hint(store);
  const startedMs = performance.now();
  let isBackupNoted = false;
  let storesAtStart: ReturnType<typeof storesOf> | undefined;
  // `findMirror` passes the read barrier. So the status that is read after it shows what the command has just changed.
  for (; (await findMirror(session, name)) !== undefined; await delay(pollMs, undefined, { signal })) {
    const cluster = await session.operator().cluster({ signal });
    const status = cluster.mirrors?.find((each) => each.name === name);
    if (status !== undefined) yield status;
    if (storesAtStart === undefined) noteLevel(session, cluster);
    storesAtStart ??= storesOf(cluster);
    for (const { name: store, state, folder, lastError } of storesOf(cluster)) {
      if (state === "up" || state === "unknown") continue;
      const label = stateLabel(output.texts.remoteStatus, state, folder);
      const failure = output.texts.mirrors.failing(store, label, lastError?.message ?? "-");
      // A backup that is full or refuses requests may refuse only writes. Copying just reads it, so keep waiting.
      if (store === mirrorOf && (state === "full" || state === "refused")) {
        if (!isBackupNoted) output.note(output.texts.mirrors.readsOn(failure));
        isBackupNoted = true;
        continue;
      }
      // An error that was there when the command began may be out of date. For example, a disk that has just been
      // connected counts as failing until the leader tries it again. So wait for a new error, or for `maxStaleMs`.
      const isStale = storesAtStart.find((each) => each.name === store)?.lastError?.at === lastError?.at;
      if (!isStale || performance.now() - startedMs >= maxStaleMs)
        throw new CommandError("unavailable", failure, hintFor(store, state));
    }
  }
}
