/**
 * Pulls a catalog from a peer at startup, for a node that has no usable one and so cannot take part in Raft yet. It
 * keeps trying while any peer may have a catalog, and alerts the operator if none has one that is recent enough.
 */

import type { DepositoError } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import type { MemberInfo } from "../../catalog/model/types.ts";
import { addNodeHint } from "../membership/founding.ts";
import { disasterRecoveryHint } from "../membership/quorum-monitor.ts";
import {
  type PulledSnapshot,
  pullSnapshot,
  type SnapshotPullOptions,
  SourceBehindError,
  tryEachSource,
} from "./pull-snapshot.ts";

export interface InitialCatalogPullOptions extends Omit<SnapshotPullOptions, "onRefusal" | "onTransfer"> {
  readonly self: MemberInfo;
}

const logIntervalMs = 60_000;
/** A source that has just started catches up by itself. One that stays at its index has no leader that could help it. */
const behindGraceMs = 15_000;

export class InitialCatalogPull {
  readonly #options: InitialCatalogPullOptions;
  /** The last refusal of each source. */
  readonly #refusals = new Map<NodeId, DepositoError>();
  /** For each source that was behind at its last answer: its index, and when it first and last had that one. */
  readonly #behind = new Map<NodeId, { readonly applied: number; readonly sinceMs: number; readonly atMs: number }>();
  #lastLoggedMs: number | undefined;

  constructor(options: InitialCatalogPullOptions) {
    this.#options = options;
  }

  /** Asks each peer once. */
  tryOnce(): Promise<PulledSnapshot | undefined> {
    return tryEachSource(this.#options);
  }

  pull(): Promise<PulledSnapshot> {
    this.#logIfStuck();
    return pullSnapshot({
      ...this.#options,
      onRefusal: (source, error) => {
        this.#refusals.set(source, error);
        this.#noteProgress(source, error);
        this.#logIfStuck();
      },
    });
  }

  /** Why this node is not ready yet. */
  get reasons(): readonly string[] {
    const answers = [...this.#refusals.values()].map(({ message }) => message);
    if (this.#noPeerHasCatalog)
      return [`no node of the cluster has a usable catalog. ${disasterRecoveryHint}`, ...answers];
    if (this.#wasRemoved) return [`not in the cluster any more: ${addNodeHint(this.#options.self)}`, ...answers];
    return ["this node has no usable catalog and is waiting for one from a peer", ...answers];
  }

  #noteProgress(source: NodeId, error: DepositoError): void {
    if (!(error instanceof SourceBehindError)) return void this.#behind.delete(source);
    const atMs = this.#options.clock.monotonicMs();
    const before = this.#behind.get(source);
    const sinceMs = before?.applied === error.applied ? before.sinceMs : atMs;
    this.#behind.set(source, { applied: error.applied, sinceMs, atMs });
  }

  get #noPeerHasCatalog(): boolean {
    return this.#options.sources().every((source) => {
      const behind = this.#behind.get(source);
      return behind ? behind.atMs - behind.sinceMs >= behindGraceMs : this.#refusals.get(source)?.code === "no-catalog";
    });
  }

  /**
   * Whether this node was removed before it ever had a catalog. Every reachable node then refuses it until it is added
   * again.
   */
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
