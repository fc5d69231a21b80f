/**
 * Recovers the Raft log at startup: reads the log and its spare, asks `recovery-plan.ts` what to do, and does it.
 *
 * A new generation is synced before the hard state points to it. A crash before that write leaves the old generation
 * current, and the next start plans again.
 */

import { invariant } from "../../base/invariant.ts";
import type { LogPosition } from "../../raft/types.ts";
import type { StorageContext } from "../disk/storage-context.ts";
import { EntrySizes } from "./entry-sizes.ts";
import type { HardStateFile } from "./hard-state-file.ts";
import { copyLog, copySpare, createLog, type LogContent, readLog } from "./log-generations.ts";
import { LogStoreOnDisk } from "./log-store.ts";
import { planRecovery, type RecoveryFacts, type Replacement, replacingSpare } from "./recovery-plan.ts";
import { readSpareLog } from "./spare-log.ts";
import { tailAfter } from "./spare-log-format.ts";

/** The log with its open LevelDB, or the reason why it cannot be opened. */
type FoundLog = LogContent | string;

/** Opens the log. `applied` is the catalog's last applied entry, or undefined if there is no catalog. */
export async function openLog(
  context: StorageContext,
  hardState: HardStateFile,
  applied: LogPosition | undefined,
): Promise<LogStoreOnDisk> {
  const stored = hardState.state;
  const facts = await gatherFacts(context, stored, applied);
  const { finding, spareCopy, replacement, ...plan } = planRecovery(facts);
  if (finding !== undefined)
    context.logger.error(
      { generation: stored.logGeneration, promised: stored.promised, finding },
      "the log is damaged",
    );

  let source = facts.log;
  if (spareCopy !== undefined) {
    await close(source);
    source = await copySpare(context, spareCopy.content, spareCopy.generation, stored.promised);
  }
  const { db, base, last, termRuns, sizes } = await replace(context, source, replacement);
  await hardState.update(plan.hardState);
  if (replacement !== undefined) await close(source);
  if (plan.isRepair) context.repairs?.record(context.layout.log(stored.logGeneration));

  const { term, votedFor, commitIndex } = plan.hardState;
  return new LogStoreOnDisk(context, hardState, db, {
    hardState: { term, votedFor },
    base,
    last,
    termRuns,
    sizes,
    commitIndex,
    promised: plan.promised,
  });
}

/** Not only reads: `readLog` also appends the entries that a power cut has left only in the spare. */
async function gatherFacts(
  context: StorageContext,
  hardState: RecoveryFacts["hardState"],
  applied: LogPosition | undefined,
): Promise<RecoveryFacts & { readonly log: FoundLog }> {
  const { promised, logGeneration } = hardState;
  const spare = await readSpareLog(context, promised);
  const facts = { hardState, applied, spare: spare.content, ackedInSpare: tailAfter(spare, promised).at(-1)?.at };
  const isReplaceable = replacingSpare(facts) !== undefined;
  return { ...facts, log: await readLog(context, logGeneration, promised, { isReplaceable, spare }) };
}

/** Returns the log to run on: the replacement if there is one, or else `source`. */
async function replace(
  context: StorageContext,
  source: FoundLog,
  replacement: Replacement | undefined,
): Promise<Omit<LogContent, "damage">> {
  if (replacement?.type === "empty") {
    const { generation, base } = replacement;
    return { db: await createLog(context, generation, base), base, last: base, termRuns: [], sizes: new EntrySizes() };
  }
  invariant(typeof source !== "string", () => "the plan keeps entries of a log that cannot be opened");
  if (replacement === undefined) return source;
  return { ...source, db: await copyLog(context, source, replacement.generation) };
}

async function close(log: FoundLog): Promise<void> {
  if (typeof log !== "string") await log.db.close();
}
