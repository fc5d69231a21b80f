import type { DepositoError } from "../../base/errors.ts";
import { logIndex, type NodeId } from "../../base/ids.ts";
import { decodeProposal } from "../../catalog/commands/proposal-codec.ts";
import { refuseExpired } from "../../catalog/journal/recent-commands.ts";
import type { MemberInfo } from "../../catalog/model/types.ts";
import type { LogStore } from "../../storage/types.ts";
import { addNodeHint } from "../membership/founding.ts";
import { disasterRecoveryHint } from "../membership/quorum-monitor.ts";
import { type KnownCommand, type PulledSnapshot, pullSnapshot, type SnapshotPullOptions } from "./pull-snapshot.ts";

export interface InitialCatalogPullOptions extends Omit<SnapshotPullOptions, "onRefusal" | "onTransfer"> {
  readonly self: MemberInfo;
}

const logIntervalMs = 60_000;

/**
 * Gets a catalog for a node that has no usable one, before it takes part in the group. It waits as long as another node may
 * have one. When all have answered that they have none, an operator must act, and it says so.
 */
export class InitialCatalogPull {
  readonly #options: InitialCatalogPullOptions;
  /** The last refusal of each source. */
  readonly #refusals = new Map<NodeId, DepositoError>();
  #lastLoggedMs: number | undefined;

  constructor(options: InitialCatalogPullOptions) {
    this.#options = options;
  }

  pull(): Promise<PulledSnapshot> {
    this.#logIfStuck();
    return pullSnapshot({
      ...this.#options,
      onRefusal: (source, error) => {
        this.#refusals.set(source, error);
        this.#logIfStuck();
      },
    });
  }

  /** Why this node does not serve yet. */
  get reasons(): readonly string[] {
    const answers = [...this.#refusals.values()].map(({ message }) => message);
    if (this.#noPeerHasCatalog)
      return [`no node of the group has a usable catalog. ${disasterRecoveryHint}`, ...answers];
    if (this.#wasRemoved) return [`not in the group any more: ${addNodeHint(this.#options.self)}`, ...answers];
    return ["this node has no usable catalog and waits for one from a peer", ...answers];
  }

  get #noPeerHasCatalog(): boolean {
    return this.#options.sources().every((source) => this.#refusals.get(source)?.code === "no-catalog");
  }

  /** This node was removed before it ever had a catalog: no node that answers knows it, until it is added again. */
  get #wasRemoved(): boolean {
    const answers = [...this.#refusals.values()].filter(({ code }) => code !== "peer-unreachable");
    return this.#options.minIndex() === 0 && answers.length > 0 && answers.every(({ code }) => code === "not-a-member");
  }

  #logIfStuck(): void {
    if (!this.#noPeerHasCatalog && !this.#wasRemoved) return;
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#lastLoggedMs !== undefined && nowMs - this.#lastLoggedMs < logIntervalMs) return;
    this.#lastLoggedMs = nowMs;
    const [summary, ...answers] = this.reasons;
    if (this.#wasRemoved) this.#options.logger.info({ answers }, summary);
    else this.#options.logger.error({ answers }, summary);
  }
}

const maxScannedEntries = 256;
const maxScannedBytes = 16 << 20;

/** The last command that the log of a node without a catalog is sure of; undefined where there is none near its committed end. */
export async function lastCommittedCommand(
  log: {
    readonly recovered: Pick<LogStore["recovered"], "base" | "commitIndex">;
    readonly read: LogStore["read"];
  },
  windowEntries: number,
): Promise<KnownCommand | undefined> {
  const { base, commitIndex } = log.recovered;
  const first = logIndex(Math.max(base.index, commitIndex - maxScannedEntries) + 1);
  const entries = first > commitIndex ? [] : await log.read(first, maxScannedBytes);
  const last = entries.findLast(({ kind, index }) => kind === "command" && index <= commitIndex);
  if (last === undefined) return undefined;
  const proposal = decodeProposal(last.data);
  if (refuseExpired(proposal, last.index, windowEntries) !== undefined) return undefined;
  // It may stand in the log before, too, where it counts; but not before its door made it.
  const from = logIndex(proposal.basis + 1);
  return { id: proposal.id, from, through: last.index, windowEntries };
}
