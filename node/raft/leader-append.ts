/**
 * Appends new entries to the Raft leader's own log. Used for commands, configuration changes and the no-op that starts
 * a term.
 */

import { logIndex } from "../base/ids.ts";
import { entryBytes } from "./log.ts";
import type { LeaderState, RaftState } from "./state.ts";
import type { Entry, EntryKind } from "./types.ts";

/** Appends one entry in the current term for each payload, and returns the entries. */
export function appendAsLeader(
  state: RaftState,
  leaderState: LeaderState,
  kind: EntryKind,
  payloads: readonly Uint8Array[],
): readonly Entry[] {
  const { log, term } = state;
  const first = log.last.index + 1;
  const entries: Entry[] = payloads.map((data, offset) => ({ index: logIndex(first + offset), term, kind, data }));
  log.append(entries);
  state.effects.append(entries);
  for (const entry of entries) leaderState.uncommittedBytes += entryBytes(entry);
  // Every follower should learn promptly that a new leader's no-op or a new configuration is committed.
  if (kind !== "command") for (const progress of leaderState.progress.values()) progress.awaitCommit(log.last.index);
  return entries;
}
