/**
 * Pulls a newer catalog from a peer when a running node has fallen behind the leader's trimmed log. The new catalog
 * takes effect when the node restarts on it.
 */

import { hasCode } from "../../base/errors.ts";
import type { LogIndex, NodeId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { newestCommand } from "../../catalog/journal/recent-commands.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import type { Effects } from "../../raft/types.ts";
import type { Gossip } from "../types.ts";
import { pullSnapshot, type SnapshotPullOptions } from "./pull-snapshot.ts";

/**
 * What the node restarts on: a newer catalog stored next to the current one, or no catalog if the disk cannot hold
 * both.
 */
export interface CatalogReplacement {
  readonly meta: { readonly applied: { readonly index: LogIndex } };
  complete(): Promise<unknown>;
  cancel(): Promise<void>;
}

export interface CatalogFetchOptions
  extends Pick<SnapshotPullOptions, "self" | "peers" | "createInstaller" | "clock" | "logger" | "onTransfer"> {
  /** This node's current catalog. */
  readonly catalog: () => CatalogReader;
  readonly applied: () => LogIndex;
  /** A command's id is remembered for this many entries. */
  readonly commandWindowEntries: number;
  /** Nodes to pull from, best first. */
  readonly sources: (need: { readonly leader: NodeId; readonly minIndex: LogIndex }) => readonly NodeId[];
  /** The index up to which a majority has applied the log without counting this node; 0 if too few others are alive. */
  readonly appliedByOthers: () => LogIndex;
  /** Whether `node` is at its configured address, so that it can be reached without a catalog. */
  readonly isAtConfiguredAddress: (node: NodeId) => boolean;
  /** Durably discards this node's catalog. */
  readonly dropCatalog: () => Promise<void>;
  readonly onFetched: (replacement: CatalogReplacement) => void;
  readonly onFatal: (error: unknown) => void;
}

/**
 * Runs one pull at a time. If the disk cannot hold two catalogs, the current one is discarded first, but only after a
 * majority of other nodes has applied everything in it.
 */
export class CatalogFetch {
  readonly #options: CatalogFetchOptions;
  readonly #stopping = new AbortController();
  #inFlight: Promise<void> | undefined;
  #isFetched = false;
  /** The latest snapshot request from a leader. */
  #need: SnapshotNeed | undefined;

  constructor(options: CatalogFetchOptions) {
    this.#options = options;
  }

  /** True from the start of a pull until the node restarts. */
  get isInFlight(): boolean {
    return this.#inFlight !== undefined || this.#isFetched;
  }

  /**
   * Handles the leader's request to pull a snapshot. The leader repeats the request, and the required position may grow
   * until the snapshot being pulled is too old.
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

  /** Aborts the pull, and resolves when it has ended. */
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
    // The current catalog may have caught up from the log during the pull.
    if (pulled.meta.applied.index <= applied()) return await pulled.cancel();
    this.#announceReplacement(pulled);
  }

  /**
   * The source is known to have this catalog's last command, because the pull checks that before it writes anything.
   */
  #dropCatalogForSpace(source: NodeId): void {
    const { appliedByOthers, applied, isAtConfiguredAddress, dropCatalog, logger } = this.#options;
    const meta = { applied: { index: appliedByOthers() } };
    if (this.#isFetched || meta.applied.index <= applied() || !isAtConfiguredAddress(source)) return;
    logger.warn({ applied: applied() }, "not enough space for two catalogs: discarding the outdated one first");
    this.#announceReplacement({ meta, complete: dropCatalog, cancel: async () => undefined });
  }

  #announceReplacement(replacement: CatalogReplacement): void {
    this.#isFetched = true;
    this.#options.onFetched(replacement);
  }

  get #target(): { readonly leader: NodeId; readonly minIndex: LogIndex } {
    const need = this.#need;
    invariant(need !== undefined, () => "a snapshot pull is running without a request from a leader");
    return { leader: need.from, minIndex: need.position.index };
  }
}

/**
 * Installs the replacement in place of the current catalog, which is at `applied` and must not be in use. If the
 * current catalog has caught up in the meantime, cancels the replacement and returns false.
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
  /** The index that a source must have applied. */
  readonly minIndex: LogIndex;
  readonly gossipOf: Gossip["of"];
}

/**
 * Ranks the nodes to pull a snapshot from: first followers that have applied enough, then the leader, which is busier,
 * then nodes that may be down or behind. Each node starts with a different follower, so that two nodes do not choose
 * the same source.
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
