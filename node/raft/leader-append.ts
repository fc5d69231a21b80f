import { logIndex } from "../base/ids.ts";
import { entryBytes } from "./log.ts";
import type { LeaderState, RaftState } from "./state.ts";
import type { Entry, EntryKind } from "./types.ts";

/** Appends entries of the own term to the leader's log, one for each payload. */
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
  // A new leader and a new configuration concern every node.
  if (kind !== "command") for (const progress of leaderState.progress.values()) progress.awaitCommit(log.last.index);
  return entries;
}
