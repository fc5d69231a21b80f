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

/** Whether the log continues the catalog without a gap; otherwise the catalog must be installed from a peer first. */
export function catalogReachesLog(catalog: CatalogStore, log: LogStore): boolean {
  return readMeta(catalog).applied.index >= log.recovered.base.index;
}

/** Reads the state on disk, and resets a log that ends before the catalog's last entry, or contradicts it. */
export async function readStartState(catalog: CatalogStore, log: LogStore): Promise<StartState> {
  const { applied, configuration } = readMeta(catalog);
  const { lostAcks, promised: acknowledged, base, termRuns, lastIndex, commitIndex } = log.recovered;
  // Otherwise the entries between them are lost.
  invariant(base.index <= applied.index, () => `log base ${base.index} after applied ${applied.index}`);
  const hardState = await raiseTermTo(applied, log);
  if (!logContains(log, applied)) {
    // Applied entries are committed, so a log without them is older or damaged, and the catalog covers all of it.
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
 * A log may not end in a later term than its node's, but a catalog that a peer has just sent may: then the term is
 * raised.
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
  for (let next = from; next <= through; ) {
    const read = await log.read(next, readBytes);
    const last = read.at(-1);
    invariant(last !== undefined && read[0]?.index === next, () => `log ends at ${next}, ${through} expected`);
    for (const entry of read) entries.push(entry);
    next = logIndex(last.index + 1);
  }
  return entries;
}
