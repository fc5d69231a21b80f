/** Finds a mirror by its name, and follows the leader's work on it for the commands that wait. */

import { setTimeout as delay } from "node:timers/promises";
import { stateLabel } from "../../../client/display/remote-status.ts";
import { type ClusterStatusJson, type MirrorJson, type MirrorStatusJson } from "../../../client/index.ts";
import { CommandError } from "../../errors/command-error.ts";
import type { Session } from "../../session.ts";

const pollMs = 500;
/** Longer than the leader's longest pause between two attempts. */
const maxStaleMs = 90_000;

export async function findMirror(session: Session, name: string): Promise<MirrorJson | undefined> {
  const mirrors = await session.operator().mirrors.list({ signal: session.signal });
  return mirrors.find((each) => each.name.toLowerCase() === name.toLowerCase());
}

/**
 * Yields the mirror's status until it is no longer a mirror.
 * @throws {CommandError} `unavailable`, with `hint`, if the mirror or the backup fails
 */
export async function* watchMirror(
  session: Session,
  { name, mirrorOf }: MirrorJson,
  hint: string,
): AsyncGenerator<MirrorStatusJson> {
  const { output, signal } = session;
  const storesOf = ({ mirrors = [], remotes = [] }: ClusterStatusJson) =>
    [...mirrors, ...remotes].filter((each) => each.name === name || each.name === mirrorOf);
  const startedMs = performance.now();
  let first: ReturnType<typeof storesOf> | undefined;
  // The list passes the read barrier, so the status that follows it has the caller's change.
  for (; (await findMirror(session, name)) !== undefined; await delay(pollMs, undefined, { signal })) {
    const cluster = await session.operator().cluster({ signal });
    const status = cluster.mirrors?.find((each) => each.name === name);
    if (status !== undefined) yield status;
    first ??= storesOf(cluster);
    for (const { name: store, state, folder, lastError } of storesOf(cluster)) {
      if (state === "up" || state === "unknown") continue;
      // A disk that has just been connected is away until the leader's next look.
      const isStale = first.find((each) => each.name === store)?.lastError?.at === lastError?.at;
      if (isStale && performance.now() - startedMs < maxStaleMs) continue;
      const label = stateLabel(output.texts.remoteStatus, state, folder);
      throw new CommandError(
        "unavailable",
        output.texts.mirrors.failing(store, label, lastError?.message ?? "-"),
        hint,
      );
    }
  }
}
