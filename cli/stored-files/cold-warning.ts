/** Tells the user when the replica count that a command sets leaves the only copy of a file on a remote. */

import { remotesOf } from "../../client/display/folder-rules.ts";
import { activeRemotes } from "../../client/display/remote-status.ts";
import { rulesAround } from "../../client/operations/lists.ts";
import type { Session } from "../session.ts";

/** The remotes that the rules give to these files or folders (`remotesOf`), except those that are being removed. */
export async function readRemotesOf(session: Session, names: readonly string[]): Promise<readonly string[]> {
  const { signal } = session;
  const { remotes = [] } = await session.client().cluster({ signal });
  const active = activeRemotes(remotes);
  // Rules matter only if there is a remote.
  if (active.length === 0) return [];
  const { folders } = await rulesAround(session.client(), names, { signal });
  return remotesOf(folders, names).filter((name) => active.includes(name));
}

/** Prints one warning for each remote that would hold the only replica of these files or folders. */
export async function warnIfCold(session: Session, count: number | undefined, names: readonly string[]): Promise<void> {
  if (count !== 1 || names.length === 0) return;
  const { output } = session;
  for (const remote of await readRemotesOf(session, names))
    output.warning({ warning: "only-on-remote", remote }, output.texts.remotes.onlyCopy(remote));
}
