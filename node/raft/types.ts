/**
 * The interface between the Raft core and its driver: log entries, messages, inputs and effects.
 *
 *   inputs ──► step(now, input) ──► Effects ──► driver: persist ─► send ─► apply ──► inputs
 *
 * The core never waits, reads a clock, generates randomness or does I/O. The driver supplies all of that.
 */

import type { LogIndex, NodeId, Term } from "../base/ids.ts";

/** A log entry. The log treats `data` as opaque; it is a catalog command or an encoded configuration. */
export interface Entry {
  readonly index: LogIndex;
  readonly term: Term;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}
export type EntryKind = "noop" | "command" | "configuration";

/** The index and term of one entry, as Raft §5.4.1 compares them. */
export interface LogPosition {
  readonly index: LogIndex;
  readonly term: Term;
}

/**
 * The members of the Raft group. While `outgoing` is not empty the configuration is joint (Raft §6): every decision
 * needs a majority of `voters` and a majority of `outgoing`. Learners receive the log but never count towards a quorum.
 * A voter that is being demoted is listed in `outgoing` and `learnersNext`, and becomes a learner when the joint phase
 * ends.
 */
export interface Configuration {
  readonly voters: readonly NodeId[];
  readonly outgoing: readonly NodeId[];
  readonly learners: readonly NodeId[];
  readonly learnersNext: readonly NodeId[];
}

/** What must survive a restart besides the log (Raft figure 2). */
export interface HardState {
  readonly term: Term;
  readonly votedFor: NodeId | undefined;
}

export type Role = "follower" | "pre-candidate" | "candidate" | "leader";

/**
 * The messages between cores. Each carries the sender's term, except that a `pre-vote-request` and a granting
 * `pre-vote-response` carry the proposed term.
 */
export type RaftMessage =
  | { readonly type: "pre-vote-request"; readonly term: Term; readonly last: LogPosition }
  | { readonly type: "pre-vote-response"; readonly term: Term; readonly granted: boolean }
  | {
      readonly type: "vote-request";
      readonly term: Term;
      readonly last: LogPosition;
      /** Set if the leader requested this election with `timeout-now`. Voters then grant it despite a live leader. */
      readonly transfer: boolean;
    }
  | { readonly type: "vote-response"; readonly term: Term; readonly granted: boolean }
  | {
      readonly type: "append-request";
      readonly term: Term;
      readonly previous: LogPosition;
      readonly entries: readonly Entry[];
      readonly commitIndex: LogIndex;
    }
  | {
      /** Sent only after the sender has synced everything up to `matchIndex`. */
      readonly type: "append-response";
      readonly term: Term;
      readonly result:
        | { readonly type: "matched"; readonly matchIndex: LogIndex }
        /** `previous` did not match. `hint` is the follower's best guess at a matching position (fast back-up). */
        | { readonly type: "rejected"; readonly previousIndex: LogIndex; readonly hint: LogPosition };
    }
  | {
      readonly type: "heartbeat-request";
      readonly term: Term;
      /** Never beyond what the follower is known to have: min(matchIndex, commitIndex). */
      readonly commitIndex: LogIndex;
      /** The term of the entry at `commitIndex`, in case the follower's disk lost the entry that it acknowledged. */
      readonly commitTerm: Term;
      /**
       * Increases with each read round, and after appends. A confirmed round confirms every read that was registered
       * before it was sent. It also shows that the follower has had time to receive every earlier append.
       */
      readonly round: number;
    }
  | { readonly type: "heartbeat-response"; readonly term: Term; readonly round: number }
  | {
      /** Sends the commit index to a follower that is waiting for it or is idle. Gets no response. */
      readonly type: "commit-notice";
      readonly term: Term;
      readonly commitIndex: LogIndex;
      readonly commitTerm: Term;
    }
  | {
      /**
       * The leader has trimmed entries that the follower needs. The follower must pull a snapshot at or after
       * `snapshot` from any member.
       */
      readonly type: "install-snapshot-request";
      readonly term: Term;
      readonly snapshot: LogPosition;
    }
  | {
      readonly type: "read-index-request";
      readonly term: Term;
      /** A sender never reuses a position, even across restarts. */
      readonly position: number;
    }
  | {
      readonly type: "read-index-response";
      readonly term: Term;
      readonly position: number;
      /** Undefined if the read is refused, as when the sender is not the leader. The requester must retry. */
      readonly readIndex: LogIndex | undefined;
      /** The end of the leader's log; meaningless in a refusal. */
      readonly lastIndex: LogIndex;
    }
  | { readonly type: "timeout-now"; readonly term: Term }
  | {
      /** A follower's `transfer-leadership` input, forwarded to its leader. */
      readonly type: "transfer-request";
      readonly term: Term;
      readonly to: NodeId | undefined;
    };

/** A message with its recipient. */
export interface Envelope {
  readonly to: NodeId;
  readonly message: RaftMessage;
}

/** The events that the driver feeds into the core. */
export type Input =
  | { readonly type: "tick" }
  | { readonly type: "message"; readonly from: NodeId; readonly message: RaftMessage }
  /**
   * Appends commands if this node leads; otherwise `Effects.refusedProposals` gives the reason. `proposers` are the
   * nodes that wait for the commands; they are notified of the commit at once.
   */
  | { readonly type: "propose"; readonly commands: readonly Uint8Array[]; readonly proposers?: readonly NodeId[] }
  /** Requests a linearizable read. `position` must increase, even across restarts. */
  | { readonly type: "read"; readonly position: number }
  /**
   * The log is synced up to `last`, the last entry of an earlier `Effects.append`. The driver reports this in every
   * role, in the order of the appends. Ignored if the log has been rewritten since.
   */
  | { readonly type: "log-persisted"; readonly last: LogPosition }
  /** Committed entries up to `index` are applied, so the core may evict their payloads. */
  | { readonly type: "applied"; readonly index: LogIndex }
  /** Entries up to `through` have been trimmed from the log on disk. */
  | { readonly type: "trimmed"; readonly through: LogIndex }
  /** The result of one of `Effects.loads`: entries read from disk, in order, possibly fewer than requested. */
  | { readonly type: "entries-loaded"; readonly to: NodeId; readonly entries: readonly Entry[] }
  /** The connection to `peer` broke and a new one was refused, so its process is down. */
  | { readonly type: "peer-refused"; readonly peer: NodeId }
  /**
   * Transfers leadership to `to`, or by default to the most up-to-date voter. A follower forwards this to its leader.
   */
  | { readonly type: "transfer-leadership"; readonly to: NodeId | undefined }
  /** Asks the leader to change to these members. If it cannot, `Effects.refusedMembership` gives the reason. */
  | ({ readonly type: "change-membership" } & DesiredMembers);

/**
 * The target of a membership change: no duplicates, and at least one voter. The core computes the intermediate steps.
 */
export interface DesiredMembers {
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
}

/**
 * Why a membership change did not start.
 *
 *  - `change-under-way`: the current configuration is joint or not committed yet.
 *  - `too-early`: the leader has not committed an entry in its term yet, or is transferring leadership.
 *  - `learner-behind`: a new voter must be a responsive learner that is close to the end of the log.
 */
export type MembershipRefusal = "not-leader" | "change-under-way" | "too-early" | "learner-behind";

/**
 * The work that a step gives the driver. It must persist before it sends `messagesAfterSync`; the rest can run at once.
 */
export interface Effects {
  /** Set if term or vote changed. Must be synced before `messagesAfterSync` are sent. */
  readonly hardState: HardState | undefined;
  /** Replaces the log from the first entry's index on. Must be synced before `messagesAfterSync` are sent. */
  readonly append: readonly Entry[];
  /**
   * The commit index that holds once the writes of this and all earlier steps are done. The driver should persist it
   * with those writes or soon after. A restarted node can then protect its committed entries from a leader that was
   * elected by voters who lost them.
   */
  readonly commitIndex: LogIndex;
  /** Messages that do not depend on this node's disk. */
  readonly messages: readonly Envelope[];
  /**
   * Votes, acknowledgements and other messages that depend on writes. They are sent in order, after the writes of this
   * and all earlier steps are synced, even if this step wrote nothing.
   */
  readonly messagesAfterSync: readonly Envelope[];
  /**
   * Newly committed entries to apply: in order, without gaps, and each exactly once per start. Only entries reported by
   * `log-persisted` are included, so the applied index never passes this node's log on disk.
   */
  readonly committed: readonly Entry[];
  /** Reads that may be served once `readIndex` is applied. */
  readonly confirmedReads: readonly { readonly position: number; readonly readIndex: LogIndex }[];
  /** Reads that must be retried, because the leader changed or is unknown. */
  readonly refusedReads: readonly number[];
  /** Why the commands of this `propose` were not appended; undefined if they were, or if there were none. */
  readonly refusedProposals: "not-leader" | "too-many-uncommitted" | undefined;
  /** Why this `change-membership` was refused; undefined if it started, or if no change was needed. */
  readonly refusedMembership: MembershipRefusal | undefined;
  /** Entries to read from the log store, for a follower that is further behind than the in-memory cache reaches. */
  readonly loads: readonly { readonly to: NodeId; readonly from: LogIndex; readonly maxBytes: number }[];
  /** Set if this follower must pull a snapshot at or after `position`. `from` is the leader that asked for it. */
  readonly snapshotNeeded: { readonly from: NodeId; readonly position: LogPosition } | undefined;
  /**
   * The position of an entry that this node has committed but the leader lacks. Voters must have lost acknowledged
   * entries.
   */
  readonly committedConflict: LogPosition | undefined;
  /** Set when role, term or known leader changed. */
  readonly leadership: Leadership | undefined;
}

export interface Leadership {
  readonly role: Role;
  readonly term: Term;
  readonly leader: NodeId | undefined;
}

/** The state from which a core starts, read from this node's disk. */
export interface RaftOptions {
  readonly id: NodeId;
  readonly hardState: HardState;
  /** The configuration at `applied`, from the catalog. Later configurations are in `entries`. */
  readonly configuration: Configuration;
  /** The position before the first entry that the log still holds. */
  readonly logBase: LogPosition;
  /** The terms of the whole log: the first position of each run of entries with the same term. */
  readonly termRuns: readonly LogPosition[];
  /** Every entry after `applied`, with its payload. */
  readonly entries: readonly Entry[];
  readonly lastIndex: LogIndex;
  readonly applied: LogIndex;
  /** At least `applied`. A lower bound: this node may not have persisted, or learned of, later commits. */
  readonly commitIndex: LogIndex;
  /**
   * The lowest term in which this node campaigns. It grows with the node's start time, so that a Raft group that runs
   * on older copies of its disks does not reuse a term. Otherwise entries from the two histories would be
   * indistinguishable.
   */
  readonly termFloor: Term;
  /** Whether the log may have lost entries that this node acknowledged. */
  readonly lostAcks: boolean;
  /** An upper bound on the positions that this node has acknowledged. Used only if `lostAcks` is set. */
  readonly acknowledged: LogPosition;
  readonly electionTimeoutMs: number;
  readonly heartbeatMs: number;
  /** Maximum entry bytes in one append-request. A single entry may exceed it. */
  readonly maxAppendBytes: number;
  /** Maximum append-requests in flight to one follower. */
  readonly maxInflightAppends: number;
  /** Proposals are refused beyond this many uncommitted bytes. */
  readonly maxUncommittedBytes: number;
  /** Bytes of applied entries to keep in memory for followers that lag slightly. */
  readonly maxCachedBytes: number;
  /** Uniform in [0, 1). */
  readonly random: () => number;
}

/** A copy of a core's state, for status and metrics. */
export interface RaftStatus extends Leadership {
  readonly commitIndex: LogIndex;
  readonly applied: LogIndex;
  readonly last: LogPosition;
  readonly configuration: Configuration;
  /**
   * Whether the log lacks acknowledged entries. If so, the node cannot lead, and votes only for candidates that have
   * them.
   */
  readonly lostAcks: boolean;
  /** On the leader: the progress of every other member, including those being removed. Empty on other nodes. */
  readonly progress: ReadonlyMap<NodeId, ProgressStatus>;
}

export interface ProgressStatus {
  readonly matchIndex: LogIndex;
  readonly state: "probe" | "replicate" | "snapshot";
  /** Whether the follower has been silent for less than an election timeout. */
  readonly isActive: boolean;
  /** Whether it is active and close enough to the end of the log to become a voter. */
  readonly isCaughtUp: boolean;
}

/** The pure consensus core, as its driver sees it. */
export interface ConsensusCore {
  /** `nowMs` is monotonic. Throws only `InvariantError`. */
  step(nowMs: number, input: Input): Effects;
  /**
   * When the next `tick` is due, on the clock of `nowMs`. The driver may tick later, and never needs to tick earlier.
   */
  readonly deadlineMs: number;
  status(): RaftStatus;
}
