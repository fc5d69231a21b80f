/**
 * Reads the Raft core's initial state from the log and the catalog at startup, and reconciles the two if they disagree.
 */

import { type LogIndex, logIndex } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { readMeta } from "../../catalog/apply/apply.ts";
import type { Entry, HardState, LogPosition, RaftOptions } from "../../raft/types.ts";
import type { CatalogStore, LogStore } from "../../storage/types.ts";

const readBytes = 4 << 20;

/** What the consensus core starts from. */
export type StartState = Pick<
  RaftOptions,
  | "hardState"
  | "configuration"
  | "logBase"
  | "termRuns"
  | "entries"
  | "lastIndex"
  | "applied"
  | "commitIndex"
  | "lostAcks"
  | "acknowledged"
>;

/** Whether the log continues the catalog without a gap. If not, a catalog must first be installed from a peer. */
export function catalogReachesLog(catalog: CatalogStore, log: LogStore): boolean {
  return readMeta(catalog).applied.index >= log.recovered.base.index;
}

/**
 * Reads the state on disk. Resets the log if it ends before the catalog's last applied entry or contradicts that entry.
 */
export async function readStartState(catalog: CatalogStore, log: LogStore): Promise<StartState> {
  const { applied, configuration } = readMeta(catalog);
  const { lostAcks, promised: acknowledged, base, termRuns, lastIndex, commitIndex } = log.recovered;
  // Otherwise the entries between the catalog and the log would be missing.
  invariant(base.index <= applied.index, () => `log base ${base.index} after applied ${applied.index}`);
  const hardState = await raiseTermTo(applied, log);
  if (!logContains(log, applied)) {
    // Applied entries are committed, so a log that lacks them is outdated or damaged, and the catalog supersedes it.
    await log.reset(applied);
    const empty = { logBase: applied, termRuns: [], entries: [], lastIndex: applied.index, commitIndex: applied.index };
    return { hardState, configuration, applied: applied.index, lostAcks, acknowledged, ...empty };
  }
  const entries = await readEntries(log, logIndex(applied.index + 1), lastIndex);
  return {
    hardState,
    configuration,
    applied: applied.index,
    lostAcks,
    acknowledged,
    logBase: base,
    termRuns,
    entries,
    lastIndex,
    commitIndex: logIndex(Math.max(commitIndex, applied.index)),
  };
}

/**
 * Raises the node's term to that of the last applied entry. A catalog that was just pulled from a peer can be in a
 * later term than the node, but the log must not be.
 */
async function raiseTermTo({ term }: LogPosition, log: LogStore): Promise<HardState> {
  const { hardState } = log.recovered;
  if (term <= hardState.term) return hardState;
  const raised = { term, votedFor: undefined };
  await log.persist({ hardState: raised, append: [] });
  return raised;
}

function logContains(log: LogStore, position: LogPosition): boolean {
  const { base, termRuns, lastIndex } = log.recovered;
  if (position.index === base.index) return position.term === base.term;
  if (position.index > lastIndex) return false;
  return termRuns.findLast(({ index }) => index <= position.index)?.term === position.term;
}

async function readEntries(log: LogStore, from: LogIndex, through: LogIndex): Promise<Entry[]> {
  const entries: Entry[] = [];
  for (let next = from; next <= through;) {
    const read = await log.read(next, readBytes);
    const last = read.at(-1);
    invariant(last !== undefined && read[0]?.index === next, () => `log ends at ${next}, ${through} expected`);
    for (const entry of read) entries.push(entry);
    next = logIndex(last.index + 1);
  }
  return entries;
}
