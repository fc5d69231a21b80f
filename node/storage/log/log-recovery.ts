import { type LogIndex, logIndex, type Term, term } from "../../base/ids.ts";
import { isUpToDateWith } from "../../raft/log-position.ts";
import type { LogPosition } from "../../raft/types.ts";
import type { StorageContext } from "../disk/storage-context.ts";
import { newLogBase } from "./entry-codec.ts";
import { EntrySizes } from "./entry-sizes.ts";
import type { HardStateFile } from "./hard-state-file.ts";
import { copyLog, createLog, type LogContent, readLog } from "./log-generations.ts";
import { ackedPosition, LogStoreOnDisk, toAckedEntry } from "./log-store.ts";

/**
 * Opening the log: it is read in full and compared with the promise in the hard-state file.
 *
 *   whole, and the promise is in it                                → used as it is
 *   shorter than the promise, contradicts it, or damaged somewhere → the good part before that is copied into a new generation
 *   cannot be opened                                               → a new, empty generation after the last applied entry
 *   ends before the last applied entry, or contradicts it          → the same: a snapshot was installed, and the log was not
 *                                                                    reset yet
 *
 * If the log then ends before the promise, the promise stays, and still binds the node: see `raft/lost-acks.ts`.
 * A damaged log is never repaired in place: LevelDB would have to read the damaged blocks to delete them.
 */
interface RecoveryPlan {
  /** Whether the log reaches the promise. */
  readonly hasAckedEntries: boolean;
  /** Undefined: the files can be used as they are. */
  readonly replaceWith: "valid-prefix" | "nothing" | undefined;
}

/** Opens the log; `applied` is where the catalog stands, undefined when there is no catalog. */
export async function openLog(
  context: StorageContext,
  hardState: HardStateFile,
  applied: LogPosition | undefined,
): Promise<LogStoreOnDisk> {
  const { promised: stored, lost, logGeneration, votedFor, term: currentTerm } = hardState.state;
  const found = await readLog(context, logGeneration, stored);
  const finding = typeof found === "string" ? found : found.damage;
  if (finding !== undefined)
    context.logger.error({ generation: logGeneration, promised: stored, finding }, "the log is damaged");

  const plan = planRecovery(found, applied);
  const generation = plan.replaceWith === undefined ? logGeneration : logGeneration + 1;
  const log = await executePlan(context, plan, found, { generation, applied });
  const { db, base, last, termRuns, sizes } = log;
  const before = ackedPosition(hardState.state);
  // Entries after the promise were synced before a crash. They may be acknowledged from now on, so the promise must cover them.
  const promised = plan.hasAckedEntries || isUpToDateWith(last, before) ? last : before;
  // Every vote was in both slots before it was sent; only the term of an entry can be newer than a surviving slot.
  const vote = last.term > currentTerm ? { term: last.term, votedFor: undefined } : { term: currentTerm, votedFor };
  // The commit index holds only for the entries that the promise's chain hash covers; without it, these may be others.
  const commitIndex = logIndex(
    plan.hasAckedEntries ? Math.min(hardState.state.commitIndex ?? 0, stored.index, last.index) : 0,
  );
  await hardState.update({
    ...vote,
    commitIndex,
    logGeneration: generation,
    lost: lost === "claim" ? "claim" : "nothing",
    promised: promised === last ? toAckedEntry(last) : { ...stored, term: promised.term },
  });
  if (plan.replaceWith !== undefined) {
    if (typeof found !== "string") await found.db.close();
    await context.disk.removeTree(context.layout.log(logGeneration));
  }
  return new LogStoreOnDisk(context, hardState, db, {
    hardState: vote,
    base,
    last,
    termRuns,
    sizes,
    commitIndex,
    promised: lost === "claim" ? { term: vote.term, index: maxIndex } : promised,
  });
}

/** Where an index may be any. */
const maxIndex = logIndex(Number.MAX_SAFE_INTEGER);

function planRecovery(found: LogContent | string, applied: LogPosition | undefined): RecoveryPlan {
  if (typeof found === "string") return { hasAckedEntries: false, replaceWith: "nothing" };
  const hasAckedEntries = found.damage === undefined;
  if (applied !== undefined && applied.index >= found.base.index && termAt(found, applied.index) !== applied.term) {
    return { hasAckedEntries, replaceWith: "nothing" };
  }
  return { hasAckedEntries, replaceWith: hasAckedEntries ? undefined : "valid-prefix" };
}

async function executePlan(
  context: StorageContext,
  plan: RecoveryPlan,
  found: LogContent | string,
  to: { readonly generation: number; readonly applied: LogPosition | undefined },
): Promise<Pick<LogContent, "db" | "base" | "last" | "termRuns" | "sizes">> {
  if (typeof found === "string" || plan.replaceWith === "nothing") {
    const base = newLogBase(to.applied ?? { index: logIndex(0), term: term(0) });
    return {
      db: await createLog(context, to.generation, base),
      base,
      last: base,
      termRuns: [],
      sizes: new EntrySizes(),
    };
  }
  if (plan.replaceWith === undefined) return found;
  return { ...found, db: await copyLog(context, found, to.generation) };
}

/** The term at `index`; undefined when the log ends before it. */
function termAt(log: LogContent, index: LogIndex): Term | undefined {
  if (index > log.last.index) return undefined;
  if (index === log.base.index) return log.base.term;
  return log.termRuns.findLast((run) => run.index <= index)?.term;
}
