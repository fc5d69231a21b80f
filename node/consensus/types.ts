import type { DepositoError } from "../base/errors.ts";
import type { CommandId, LogIndex, NodeId } from "../base/ids.ts";
import type { Command } from "../catalog/commands/command-types.ts";
import type { CatalogReader, CatalogTotals, MemberRecord, Outcome, TaskRow } from "../catalog/model/types.ts";
import type { NodeStatus } from "../peers/streams/node-status.ts";
import type { Configuration, RaftStatus } from "../raft/types.ts";
import type { FileWatch } from "./file-watch.ts";
import type { StartCounter } from "./membership/start-counter.ts";

/** The request that a command is for. */
export interface Requester {
  /**
   * Whether its client has left. A command that was not sent by then is dropped: the client may have asked another node
   * since.
   */
  readonly isAborted?: (() => boolean) | undefined;
  /** The same for every repetition of a request, which counts once; left out: it is not repeated. */
  readonly id?: CommandId | undefined;
}

/** A command with its request, which is not written into the log. */
export type ProposalRequest = Command & { readonly requester?: Requester | undefined };

/** The outcome of a command, or the error that `propose` would throw. */
export type ProposalResult = Outcome | DepositoError;

/** The replicated catalog, as the depot uses it. */
export interface Replication {
  /**
   * Orders a command, and returns its outcome once it is applied here. It counts once, however often it is sent to leaders.
   * @throws {DepositoError} `no-quorum` when no majority answered in time: the command may still happen, or never;
   *   `too-many-requests` when too many wait already: it never happens; `upload-aborted` when the asker went away first: likewise;
   *   `invalid-request` when the command is beyond the limits of the codec.
   */
  propose(proposal: ProposalRequest): Promise<Outcome>;
  /** The same for independent commands, each an entry of its own, with one promise for all. The results are in their order. */
  proposeAll(proposals: readonly ProposalRequest[]): Promise<readonly ProposalResult[]>;
  /**
   * After it resolves, `catalog` shows every write acknowledged before it was called (ReadIndex, Raft §6.4).
   * @throws {DepositoError} `no-quorum`, `too-many-requests`
   */
  barrier(): Promise<void>;
  /** The applied catalog of this node. Reading it fails with `no-quorum` once the node has stopped. */
  readonly catalog: CatalogReader;
  readonly applied: LogIndex;
  /** Names this node's present membership in commands: the log entry that added it. */
  readonly epoch: LogIndex;
  readonly startCounter: StartCounter;
  /** Reports changed records after each apply. */
  readonly files: Pick<FileWatch, "watch" | "watchAll">;
  totals(): CatalogTotals;
  members(): readonly MemberRecord[];
  /** The Raft configuration as of `applied`. */
  configuration(): Configuration;
  raft(): RaftStatus;
  /** Asks the leader to hand leadership to `to`; the request may be lost. */
  transferLeadership(to: NodeId): void;
  /** Calls `listener` after leadership, members or configuration changed here; the result stops it. */
  onClusterChange(listener: () => void): () => void;
  /** Resolves once this node has applied what the leader had committed when it joined. */
  readonly caughtUp: Promise<void>;
  /** Whether this node has applied what the leader had committed when it joined; the reasons when not. */
  readiness(): { readonly ready: boolean; readonly reasons: readonly string[] };
  /** What only an operator can mend in this group, and how; undefined where no such thing is known. */
  operatorAlert(): string | undefined;
  /** Calls `listener` after each apply with this node's new tasks, if there are any. The result stops it. */
  onLocalTasks(listener: (rows: readonly TaskRow[]) => void): () => void;
}

/** The last status of every node. */
export interface Gossip {
  /** Undefined: it has sent nothing since this process started. */
  of(
    node: NodeId,
  ): { readonly status: NodeStatus; readonly lastSeenWallMs: number; readonly alive: boolean } | undefined;
  /** Whether a node is down. One that has never sent anything counts as down once it has had the time to. */
  isSilent(node: NodeId): boolean;
}
