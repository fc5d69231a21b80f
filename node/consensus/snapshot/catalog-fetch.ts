import { hasCode } from "../../base/errors.ts";
import type { LogIndex, NodeId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { newestCommand } from "../../catalog/journal/recent-commands.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import type { Effects } from "../../raft/types.ts";
import type { Gossip } from "../types.ts";
import { pullSnapshot, type SnapshotPullOptions } from "./pull-snapshot.ts";

/** What a node begins anew on: a newer catalog beside the present one, or none, where that leaves no room for another. */
export interface CatalogReplacement {
  readonly meta: { readonly applied: { readonly index: LogIndex } };
  complete(): Promise<unknown>;
  cancel(): Promise<void>;
}

export interface CatalogFetchOptions
  extends Pick<SnapshotPullOptions, "self" | "peers" | "createInstaller" | "clock" | "logger" | "onTransfer"> {
  /** What this node has applied. */
  readonly catalog: () => CatalogReader;
  readonly applied: () => LogIndex;
  /** Each command is remembered for so many entries. */
  readonly commandWindowEntries: number;
  /** Nodes to pull from, best first. */
  readonly sources: (need: { readonly leader: NodeId; readonly minIndex: LogIndex }) => readonly NodeId[];
  /** Up to where a majority has applied the log without this node; 0: too few others are there. */
  readonly appliedByOthers: () => LogIndex;
  /** Whether this node finds that one without a catalog too. */
  readonly isAtConfiguredAddress: (node: NodeId) => boolean;
  /** Makes this a node without a catalog, durably. */
  readonly dropCatalog: () => Promise<void>;
  readonly onFetched: (replacement: CatalogReplacement) => void;
  readonly onFatal: (error: unknown) => void;
}

/**
 * Gets a newer catalog from a peer while the node runs. It takes effect when the node begins anew. Where there is no room for it beside the
 * present one, that goes first, once nothing in it depends on this node.
 */
export class CatalogFetch {
  readonly #options: CatalogFetchOptions;
  readonly #stopping = new AbortController();
  #inFlight: Promise<void> | undefined;
  #isFetched = false;
  /** The latest snapshot request of a leader. */
  #need: SnapshotNeed | undefined;

  constructor(options: CatalogFetchOptions) {
    this.#options = options;
  }

  /** Until the node begins anew. */
  get isInFlight(): boolean {
    return this.#inFlight !== undefined || this.#isFetched;
  }

  /**
   * The leader's log begins after what this node has, so it asks this node to pull a snapshot. It repeats that, and the
   * wanted position may grow until the snapshot that is being pulled is too old.
   */
  request(need: SnapshotNeed): void {
    if (this.#stopping.signal.aborted) return;
    this.#need = need;
    if (this.isInFlight) return;
    const { logger, onFatal } = this.#options;
    logger.info({ leader: need.from, index: need.position.index }, "too far behind the log: pulling a snapshot");
    this.#inFlight = this.#fetch().then(
      () => {
        this.#inFlight = undefined;
      },
      (error: unknown) => {
        this.#inFlight = undefined;
        if (!this.#stopping.signal.aborted) onFatal(error);
      },
    );
  }

  /** Resolves once nothing is pulled any more. */
  async stop(reason: Error): Promise<void> {
    this.#stopping.abort(reason);
    await this.#inFlight;
  }

  async #fetch(): Promise<void> {
    const { sources, catalog, applied, commandWindowEntries: windowEntries, ...pull } = this.#options;
    const command = await newestCommand(catalog());
    const pulled = await pullSnapshot({
      ...pull,
      lastCommand: command && { id: command.id, from: command.index, through: command.index, windowEntries },
      currentCatalog: catalog(),
      sources: () => sources(this.#target),
      minIndex: () => this.#target.minIndex,
      signal: this.#stopping.signal,
      onRefusal: (source, error) => {
        if (hasCode(error, "not-enough-space")) this.#dropCatalogForSpace(source);
      },
    });
    // The log may have brought the present one as far meanwhile.
    if (pulled.meta.applied.index <= applied()) return await pulled.cancel();
    this.#announceReplacement(pulled);
  }

  /** The source has this catalog's last command: it was asked for that before anything was written. */
  #dropCatalogForSpace(source: NodeId): void {
    const { appliedByOthers, applied, isAtConfiguredAddress, dropCatalog, logger } = this.#options;
    const meta = { applied: { index: appliedByOthers() } };
    if (this.#isFetched || meta.applied.index <= applied() || !isAtConfiguredAddress(source)) return;
    logger.warn({ applied: applied() }, "no room for two catalogs: the outdated one goes first");
    this.#announceReplacement({ meta, complete: dropCatalog, cancel: async () => undefined });
  }

  #announceReplacement(replacement: CatalogReplacement): void {
    this.#isFetched = true;
    this.#options.onFetched(replacement);
  }

  get #target(): { readonly leader: NodeId; readonly minIndex: LogIndex } {
    const need = this.#need;
    invariant(need !== undefined, () => "a snapshot is pulled that is not needed");
    return { leader: need.from, minIndex: need.position.index };
  }
}

/**
 * Puts a successor in the place of the present one, which has `applied` and is not used any more. False where the log has brought that as
 * far meanwhile.
 */
export async function installIfNewer(replacement: CatalogReplacement, applied: LogIndex | undefined): Promise<boolean> {
  const isNewer = applied === undefined || replacement.meta.applied.index > applied;
  await (isNewer ? replacement.complete() : replacement.cancel());
  return isNewer;
}

type SnapshotNeed = NonNullable<Effects["snapshotNeeded"]>;

interface SourceRankingOptions {
  readonly self: NodeId;
  readonly leader: NodeId | undefined;
  readonly members: readonly NodeId[];
  /** What a source must have applied. */
  readonly minIndex: LogIndex;
  readonly gossipOf: Gossip["of"];
}

/**
 * Nodes to pull a snapshot from, best first: followers that have applied enough, then the leader, which is busier, then
 * nodes that may be down or behind. Each node begins with another follower, so that two do not choose the same source.
 */
export function rankSnapshotSources({
  self,
  leader,
  members,
  minIndex,
  gossipOf,
}: SourceRankingOptions): readonly NodeId[] {
  const peers = [...members.filter((id) => id > self), ...members.filter((id) => id < self)];
  const isReady = (node: NodeId): boolean => {
    const peer = gossipOf(node);
    return peer?.alive === true && peer.status.applied >= minIndex;
  };
  const rank = (node: NodeId): number => (node === leader ? 1 : isReady(node) ? 0 : 2);
  return peers.sort((one, other) => rank(one) - rank(other));
}
