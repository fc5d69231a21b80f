/** Follows the leader's work on a mirror, for the commands that wait. */

import { setTimeout as delay } from "node:timers/promises";
import { stateLabel } from "../../../client/display/remote-status.ts";
import type { ClusterStatusJson, MirrorJson, MirrorStatusJson } from "../../../client/index.ts";
import { CommandError } from "../../errors/command-error.ts";
import type { Session } from "../../session.ts";
import { findMirror } from "./find-store.ts";

const pollMs = 500;
/** Longer than the leader's longest pause between two attempts. */
const maxStaleMs = 90_000;
const mirrorLevel = 11;

/** Says so if the mirrors wait for the end of an upgrade. */
export function noteLevel({ output }: Session, { level, leader, nodes }: ClusterStatusJson): void {
  const leadersLevel = nodes.find(({ id }) => id === leader)?.level ?? 0;
  if (level < mirrorLevel && leadersLevel >= mirrorLevel) output.note(output.texts.mirrors.waitsForLevel(mirrorLevel));
}

/**
 * Yields the mirror's status until it is no longer a mirror.
 * @throws {CommandError} `unavailable`, with `hint` for that store, if the mirror fails or the backup cannot be read
 */
export async function* watchMirror(
  session: Session,
  { name, mirrorOf }: MirrorJson,
  hint: (failingStore: string) => string,
): AsyncGenerator<MirrorStatusJson> {
  const { output, signal } = session;
  const storesOf = ({ mirrors = [], remotes = [] }: ClusterStatusJson) =>
    [...mirrors, ...remotes].filter((each) => each.name === name || each.name === mirrorOf);
  const hintFor = (store: string, state: string) =>
    state === "foreign" ? output.texts.remotes.otherPointHint(store) : hint(store);
  const startedMs = performance.now();
  let isBackupNoted = false;
  let first: ReturnType<typeof storesOf> | undefined;
  // The list passes the read barrier, so the status that follows it has the caller's change.
  for (; (await findMirror(session, name)) !== undefined; await delay(pollMs, undefined, { signal })) {
    const cluster = await session.operator().cluster({ signal });
    const status = cluster.mirrors?.find((each) => each.name === name);
    if (status !== undefined) yield status;
    if (first === undefined) noteLevel(session, cluster);
    first ??= storesOf(cluster);
    for (const { name: store, state, folder, lastError } of storesOf(cluster)) {
      if (state === "up" || state === "unknown") continue;
      const label = stateLabel(output.texts.remoteStatus, state, folder);
      const failure = output.texts.mirrors.failing(store, label, lastError?.message ?? "-");
      // Copying only reads the backup, and a refusal may be that of a write.
      if (store === mirrorOf && (state === "full" || state === "refused")) {
        if (!isBackupNoted) output.note(output.texts.mirrors.readsOn(failure));
        isBackupNoted = true;
        continue;
      }
      // A disk that has just been connected is away until the leader's next look.
      const isStale = first.find((each) => each.name === store)?.lastError?.at === lastError?.at;
      if (!isStale || performance.now() - startedMs >= maxStaleMs)
        throw new CommandError("unavailable", failure, hintFor(store, state));
    }
  }
}
