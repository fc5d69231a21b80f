/**
 * The interfaces that the consensus layer offers to the layers above: `Replication` to change and read the replicated
 * catalog, and `Gossip` for the status of other nodes.
 */

import type { DepositoError } from "../base/errors.ts";
import type { CommandId, LogIndex, NodeId } from "../base/ids.ts";
import type { Command } from "../catalog/commands/command-types.ts";
import type { CatalogReader, CatalogTotals, MemberRecord, Outcome, TaskRow } from "../catalog/model/types.ts";
import type { NodeStatus } from "../peers/streams/node-status.ts";
import type { Configuration, RaftStatus } from "../raft/types.ts";
import type { ChangeFeed } from "./change-feed.ts";
import type { EventFeed } from "./event-feed.ts";
import type { FileWatch } from "./file-watch.ts";
import type { StartCounter } from "./membership/start-counter.ts";

/** The client request on whose behalf a command is proposed. */
export interface Requester {
  /**
   * Whether the client has disconnected. If so, the command is not sent or resent, because the client may have retried
   * on another node. A command that was already sent may still take effect.
   */
  readonly isAborted?: (() => boolean) | undefined;
  /** The same for every retry of a request, which makes the request idempotent. Omitted if it is never retried. */
  readonly id?: CommandId | undefined;
}

/** A command with its requester. The requester is not written to the log. */
export type ProposalRequest = Command & { readonly requester?: Requester | undefined };

/** The outcome of a command, or the error that `propose` would throw. */
export type ProposalResult = Outcome | DepositoError;

/** The replicated catalog, as the service layer uses it. */
export interface Replication {
  /**
   * Proposes a command, and returns its outcome once this node has applied it. The command takes effect only once,
   * however often it is sent to leaders.
   * @throws {DepositoError} `no-quorum` (no majority responded in time) or `upload-aborted` (the requester
   * disconnected): the command may or may not take effect, so keep whatever it refers to. It never takes effect after
   * `too-many-requests` (too many proposals are pending) or `invalid-request` (the command exceeds the codec's limits).
   */
  propose(proposal: ProposalRequest): Promise<Outcome>;
  /** Proposes several independent commands, each as its own entry. The results are in the same order. */
  proposeAll(proposals: readonly ProposalRequest[]): Promise<readonly ProposalResult[]>;
  /**
   * After it resolves, `catalog` shows every write acknowledged before it was called (ReadIndex, Raft §6.4).
   * @throws {DepositoError} `no-quorum`, `too-many-requests`
   */
  barrier(): Promise<void>;
  /** The applied catalog of this node. Reading it fails with `no-quorum` once the node has stopped. */
  readonly catalog: CatalogReader;
  readonly applied: LogIndex;
  /** This node's membership epoch, which its commands carry: the index of the log entry that added the node. */
  readonly epoch: LogIndex;
  readonly startCounter: StartCounter;
  /** Reports changed records after each apply. */
  readonly files: Pick<FileWatch, "watch" | "watchAll">;
  readonly events: Pick<EventFeed, "listen">;
  readonly changes: Readonly<Pick<ChangeFeed, "listen" | "changedAt">>;
  readonly history: { readonly isErasingCatalog: boolean };
  totals(): CatalogTotals;
  members(): readonly MemberRecord[];
  /** The Raft configuration as of `applied`. */
  configuration(): Configuration;
  raft(): RaftStatus;
  /** Asks the leader to transfer leadership to `to`. The request may be lost. */
  transferLeadership(to: NodeId): void;
  /**
   * Calls `listener` when this node sees leadership, members, configuration, remotes, webhooks or encryption keys change. Call the result to unsubscribe.
   */
  onClusterChange(listener: () => void): () => void;
  /** Resolves once this node has applied what the leader had committed when it joined. */
  readonly caughtUp: Promise<void>;
  /** Whether this node has caught up and is ready for requests, with the reasons if it is not. */
  readiness(): { readonly ready: boolean; readonly reasons: readonly string[] };
  /** Calls `listener` after each apply that creates tasks for this node. Call the result to unsubscribe. */
  onLocalTasks(listener: (rows: readonly TaskRow[]) => void): () => void;
}

/** The last status of every node. */
export interface Gossip {
  /** Undefined if the node has sent no status since this process started. */
  of(
    node: NodeId,
  ): { readonly status: NodeStatus; readonly lastSeenWallMs: number; readonly alive: boolean } | undefined;
  /**
   * Whether a node is down. A node that has never sent anything counts as down once the liveness timeout has passed.
   */
  isSilent(node: NodeId): boolean;
  /** This node's own status is cached briefly. After this call, it includes everything that has happened so far. */
  refreshLocal(): void;
}
