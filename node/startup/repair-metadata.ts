/**
 * What a node repairs from its own disk, where no peer can help. Each repair gives the node every log entry that it had
 * acknowledged, or changes nothing. An entry that was decided on damaged rows may now have another outcome.
 */

import { shellQuote } from "../../client/display/shell-quote.ts";
import type { SpareCatalog } from "../backup/spare-catalog.ts";
import { asExpectedError, DepositoError } from "../base/errors.ts";
import { unthrottled } from "../base/flow/background-throttle.ts";
import { logIndex, type NodeId } from "../base/ids.ts";
import { applyEntries, readMeta } from "../catalog/apply/apply.ts";
import { catalogReachesLog, readStartState } from "../consensus/log/start-state.ts";
import { checkCatalog } from "../maintenance/holder/scrub.ts";
import { decodeConfiguration, isSoleVoter } from "../raft/configuration.ts";
import type { CatalogStore, LogStore, OpenedStores } from "../storage/types.ts";
import type { NodeContext } from "./node-context.ts";

type Stores = OpenedStores & { readonly spare: SpareCatalog };

const replayBytes = 128 << 10;

/**
 * Gives the stores a catalog for their next opening. Returns why that is impossible, or undefined.
 * @throws {DepositoError} `storage-failed`; the reason of `stop`
 */
export async function repairCatalog(
  context: NodeContext,
  stores: Stores,
): Promise<readonly DepositoError[] | undefined> {
  const { carryOver, logger, stop } = context;
  const failures: DepositoError[] = [];
  // A catalog that fails again may have damage that the check cannot see.
  for (const repair of carryOver.damageCount > 1 ? [rebuild, recheck] : [recheck, rebuild]) {
    try {
      await repair(context, stores);
      return undefined;
    } catch (error) {
      stop.throwIfAborted();
      const failure = asExpectedError(error);
      if (failure.code === "storage-failed") throw failure;
      logger.warn({ error: failure.message }, "a copy of the catalog is unusable");
      failures.push(failure);
    }
  }
  return failures;
}

/** Faulty memory or a bad cable can garble one read of an intact catalog. */
async function recheck({ logger, stop }: NodeContext, stores: Stores): Promise<void> {
  await stores.recheckCatalog(async (catalog) => {
    if (!catalogReachesLog(catalog, stores.log))
      throw new DepositoError("catalog-damaged", "the catalog ends before the log begins");
    await checkCatalog(catalog, { throttle: unthrottled, signal: stop });
  });
  logger.warn("the catalog has been verified anew, and is intact");
}

async function rebuild(context: NodeContext, stores: Stores): Promise<void> {
  const { spare, log } = stores;
  // The damaged catalog may then be the only copy of some changes.
  if (!log.hasAckedEntries) throw new DepositoError("no-catalog", "the log is damaged too");
  if (spare.index === undefined) throw new DepositoError("no-catalog", `${spare.path} is missing, damaged or outdated`);
  const installer = await stores.installCatalog({ beforeSwitch: (catalog) => replay(context, log, catalog) });
  try {
    await spare.read({ throttle: unthrottled, signal: context.stop }, (rows) => installer.write(rows));
    await installer.complete();
  } finally {
    await installer.cancel();
  }
  context.logger.warn("the catalog has been rebuilt from its spare and the log");
}

/** Applies the committed entries in small steps. A start would hold them all in memory. */
async function replay({ environment, stop }: NodeContext, log: LogStore, catalog: CatalogStore): Promise<void> {
  const { commitIndex } = log.recovered;
  for (let meta = readMeta(catalog); meta.applied.index < commitIndex;) {
    stop.throwIfAborted();
    const read = await log.read(logIndex(meta.applied.index + 1), replayBytes);
    const committed = read.filter(({ index }) => index <= commitIndex);
    const applied = applyEntries(catalog, meta, committed, environment.tuning.commandWindowEntries);
    meta = applied.meta;
    await catalog.write(applied.writes, { sync: meta.applied.index === commitIndex });
  }
}

/**
 * A damaged hard state leaves open how far the node had acknowledged, and normally a leader settles that
 * (`raft/lost-acks.ts`). A sole voter is that leader: it synced each entry before it acknowledged it, so its intact log
 * has them all. Returns whether the position is settled for the next opening.
 */
export async function settleAcksOfSoleVoter(self: NodeId, catalog: CatalogStore, log: LogStore): Promise<boolean> {
  if (!log.hasAckedEntries) return false;
  const { configuration, entries } = await readStartState(catalog, log);
  const later = entries.filter(({ kind }) => kind === "configuration").map(({ data }) => decodeConfiguration(data));
  if (![configuration, ...later].every((each) => isSoleVoter(each, self))) return false;
  await log.markAcksRestored();
  return true;
}

/** For a node without peers, which would otherwise wait for ever. */
export function needsSalvageError(context: NodeContext, reason: string, advice = "Check the disk"): DepositoError {
  return new DepositoError(
    "storage-failed",
    `a start cannot repair the metadata in ${context.nodeConfig.dataDir}: ${reason}. ${advice}. To see what ` +
      `can be recovered, run: deposito salvage ${targetOf(context)} --dry-run`,
  );
}

/** The catalog is usable, so a restore can keep the access that a salvage would close. */
export function lacksChangesError(context: NodeContext): DepositoError {
  const target = targetOf(context);
  return needsSalvageError(
    context,
    "the log and its spare lack acknowledged changes",
    `If this directory was copied while its server ran, run: deposito backup ${target} --offline --out copy.backup && ` +
      `deposito restore ${target} --from copy.backup --replace (this keeps all keys and users, also any that the ` +
      "missing changes revoked). Otherwise check the disk",
  );
}

function targetOf({ commandArguments }: NodeContext): string {
  return commandArguments?.map(shellQuote).join(" ") ?? "DIR";
}
