/**
 * Checks Raft's safety properties (figure 3 of the paper) and this implementation's own guarantees after every step of
 * every consensus core.
 */

import { type LogIndex, logIndex, type NodeId, type Term, term as termOf } from "../../../node/base/ids.ts";
import { ConfigurationHistory } from "../../../node/raft/configuration-history.ts";
import { isUpToDateWith } from "../../../node/raft/log-position.ts";
import type {
  ConsensusCore,
  Effects,
  Entry,
  Input,
  LogPosition,
  RaftMessage,
  RaftOptions,
} from "../../../node/raft/types.ts";
import type { Coverage } from "../coverage.ts";
import { checkElected, checkVotes, type VotesReceived } from "./elections.ts";
import { LogView } from "./log-view.ts";
import { assertCheck } from "./violation.ts";

const emptyPosition: LogPosition = { index: logIndex(0), term: termOf(0) };

/** The votes and acknowledgements that a node has sent. They must survive restarts. */
interface NodeAcks {
  term: number;
  /** The highest index that was acknowledged and has not been overwritten since. */
  index: number;
  /**
   * The term in which `index` was acknowledged. An entry of a later term overwrites what was acknowledged beyond it,
   * although no truncation shows that after a snapshot or a lost log.
   */
  indexTerm: number;
  /** The last acknowledged entry. Every later leader must have the entries committed up to it. */
  last: LogPosition;
  readonly votes: Map<Term, NodeId>;
}

/** The Raft state on each disk that would survive a power cut; "unknown" if the disk was damaged. */
export interface DurableRaftState {
  termOf(node: NodeId, index: number): number | undefined | "unknown";
  voteOf(node: NodeId): { readonly term: number; readonly votedFor?: NodeId | undefined } | undefined | "unknown";
}

/** The observed state of one core, for the lifetime of its process. */
interface CoreState {
  readonly node: NodeId;
  readonly log: LogView;
  readonly configurations: ConfigurationHistory;
  term: Term;
  votedFor: NodeId | undefined;
  role: Effects["leadership"];
  /** The highest index that is synced to the node's disk. */
  persisted: number;
  committed: number;
  /** The commit index when the node was elected. */
  committedBefore: number;
  configurationEntries: number[];
  votesReceived: VotesReceived;
  hasLostAcks: boolean;
}

export class ConsensusChecks {
  readonly #coverage: Coverage;
  readonly #disks: DurableRaftState;
  readonly #cores = new Map<NodeId, CoreState>();
  readonly #acks = new Map<NodeId, NodeAcks>();
  readonly #leaders = new Map<Term, NodeId>();
  /** Every entry that any core has reported as committed, by index. */
  readonly committed: Entry[] = [];
  /** The term in which each entry was first seen committed. It was committed in that term or earlier. */
  readonly #committedIn: Term[] = [];
  /** Every entry that any node has appended, by index and term, with the term of the preceding entry. */
  readonly #appended = new Map<string, { readonly entry: Entry; readonly before: Term | undefined }>();
  readonly #readFloors = new Map<string, number>();
  /** The highest commit index that any core has claimed. */
  #maxCommitIndex = 0;

  constructor(coverage: Coverage, disks: DurableRaftState) {
    this.#coverage = coverage;
    this.#disks = disks;
  }

  get highestCommitted(): number {
    return this.committed.length - 1;
  }

  onStart(node: NodeId, from: RaftOptions): void {
    const { hardState, lostAcks, logBase, termRuns, lastIndex, applied } = from;
    const acks = this.#acksOf(node);
    assertCheck("PromisesSurvive", hardState.term >= acks.term, () => {
      return `${node} voted or acknowledged in term ${acks.term} but restarts in term ${hardState.term}`;
    });
    const vote = acks.votes.get(hardState.term);
    assertCheck("OneVotePerTerm", vote === undefined || hardState.votedFor === vote, () => {
      return `${node} voted for ${vote} in term ${hardState.term} and restarts with ${hardState.votedFor}`;
    });
    const lastTerm = (termRuns.at(-1) ?? logBase).term;
    const keepsAcks = lostAcks || lastIndex >= acks.index || lastTerm > acks.indexTerm;
    assertCheck("PromisesSurvive", keepsAcks, () => {
      return `${node} acknowledged ${acks.index} but restarts with ${lastIndex}, and does not detect the loss`;
    });
    if (lostAcks) this.#coverage.count("lost acks detected");
    const coreState: CoreState = {
      node,
      log: new LogView(logBase, termRuns, lastIndex),
      configurations: new ConfigurationHistory(applied, from.configuration),
      term: hardState.term,
      votedFor: hardState.votedFor,
      role: undefined,
      persisted: lastIndex,
      committed: applied,
      committedBefore: applied,
      configurationEntries: [],
      votesReceived: { term: hardState.term, voters: new Set() },
      hasLostAcks: lostAcks,
    };
    coreState.configurations.append(from.entries);
    for (const { kind, index } of from.entries)
      if (kind === "configuration") coreState.configurationEntries.push(index);
    this.#cores.set(node, coreState);
    this.#maxCommitIndex = Math.max(this.#maxCommitIndex, applied);
  }

  onExit(node: NodeId): void {
    this.#cores.delete(node);
  }

  /** Forgets the acknowledgements and reads of the node's previous incarnation. */
  forget(node: NodeId): void {
    this.#acks.delete(node);
    for (const key of this.#readFloors.keys()) if (key.startsWith(`${node} `)) this.#readFloors.delete(key);
  }

  /** Records the commit index at the time of each read request. */
  beforeStep(node: NodeId, input: Input): void {
    if (input.type === "read") {
      const key = `${node} ${input.position}`;
      assertCheck("ReadPositions", !this.#readFloors.has(key), () => `read position ${key} is used twice`);
      this.#readFloors.set(key, this.#maxCommitIndex);
    }
  }

  afterStep(node: NodeId, input: Input, effects: Effects, core: ConsensusCore): void {
    const coreState = this.#cores.get(node);
    if (coreState === undefined) return;
    if (input.type === "log-persisted" && coreState.log.termAt(input.last.index) === input.last.term)
      coreState.persisted = Math.max(coreState.persisted, input.last.index);
    if (input.type === "trimmed") coreState.log.trim(input.through);
    if (input.type === "message") checkVotes(coreState, input.from, input.message, effects, this.#acksOf(node).last);
    const { committedConflict } = effects;
    assertCheck(
      "Invariant",
      committedConflict === undefined,
      () => `${node} has committed ${committedConflict?.index}, but its leader has a different entry there`,
    );
    this.#checkHardState(coreState, effects);
    // A leader that steps down may overwrite its log in the same step.
    if (effects.leadership !== undefined) {
      this.#checkLeadership(coreState, effects.leadership);
      if (effects.leadership.role !== "leader") coreState.committedBefore = core.status().commitIndex;
    }
    this.#checkLog(coreState, effects, core);
    this.#checkCommit(coreState, effects, core);
    this.#checkCommitted(coreState, effects.committed);
    this.#checkReads(coreState, effects);
    if (coreState.hasLostAcks && !core.status().lostAcks) {
      coreState.hasLostAcks = false;
      this.#coverage.count("lost acks recovered");
    }
  }

  /** Called when a message leaves its node. From then on, the vote or acknowledgement in it is binding. */
  onSent(from: NodeId, to: NodeId, message: RaftMessage): void {
    const acks = this.#acksOf(from);
    if (message.type === "vote-response" && message.granted) {
      const before = acks.votes.get(message.term) ?? to;
      assertCheck(
        "OneVotePerTerm",
        before === to,
        () => `${from} votes for ${before} and ${to} in term ${message.term}`,
      );
      acks.votes.set(message.term, to);
      this.#checkVoteIsDurable(from, message.term, to);
      acks.term = Math.max(acks.term, message.term);
    }
    if (message.type === "vote-request") {
      const before = acks.votes.get(message.term) ?? from;
      assertCheck(
        "OneVotePerTerm",
        before === from,
        () => `${from} is a candidate in term ${message.term} but voted for ${before}`,
      );
      acks.votes.set(message.term, from);
      this.#checkVoteIsDurable(from, message.term, from);
      acks.term = Math.max(acks.term, message.term);
    }
    if (message.type === "append-response" && message.result.type === "matched") {
      acks.term = Math.max(acks.term, message.term);
      const { matchIndex } = message.result;
      // A response from an older term may refer to entries that were on disk but are being overwritten. Skip those.
      const coreState = this.#cores.get(from);
      const term = coreState?.term === message.term ? coreState.log.termAt(matchIndex) : undefined;
      assertCheck("AckAfterSync", term === undefined || this.#isDurableOn(from, matchIndex, term), () => {
        return `${from} acknowledges ${matchIndex}, which its disk may lose`;
      });
      if (matchIndex >= acks.index || (term ?? 0) > acks.indexTerm) {
        acks.index = matchIndex;
        acks.indexTerm = Math.max(acks.indexTerm, message.term);
      }
      if (term === undefined) return;
      const last = { index: matchIndex, term };
      if (isUpToDateWith(last, acks.last)) acks.last = last;
    }
  }

  #checkVoteIsDurable(node: NodeId, term: Term, candidate: NodeId): void {
    const durable = this.#disks.voteOf(node);
    if (durable === "unknown" || (durable !== undefined && durable.term > term)) return;
    assertCheck("VoteAfterSync", durable?.term === term && durable.votedFor === candidate, () => {
      return `${node} votes for ${candidate} in term ${term}, but its disk has ${durable?.votedFor} in term ${durable?.term}`;
    });
  }

  #checkHardState(coreState: CoreState, { hardState }: Effects): void {
    if (hardState === undefined) return;
    const { node, term, votedFor } = coreState;
    assertCheck(
      "TermGrows",
      hardState.term >= term,
      () => `the term of ${node} goes back from ${term} to ${hardState.term}`,
    );
    const keepsVote = hardState.term > term || votedFor === undefined || hardState.votedFor === votedFor;
    assertCheck("OneVotePerTerm", keepsVote, () => `${node} changes its vote of term ${term} from ${votedFor}`);
    coreState.term = hardState.term;
    coreState.votedFor = hardState.votedFor;
  }

  #checkLog(coreState: CoreState, { append }: Effects, core: ConsensusCore): void {
    const { node, log, configurations, role } = coreState;
    const [first] = append;
    if (first === undefined) return;
    if (first.index <= log.lastIndex) {
      assertCheck("LeaderAppendOnly", role?.role !== "leader", () => `leader ${node} overwrites ${first.index}`);
      assertCheck("OnlyConflictsTruncate", log.termAt(first.index) !== first.term, () => {
        return `${node} overwrites ${first.index} of term ${first.term} with itself`;
      });
      assertCheck(
        "CommittedStays",
        first.index > coreState.committed,
        () => `${node} overwrites the committed ${first.index}`,
      );
      this.#coverage.count("entries truncated", log.lastIndex - first.index + 1);
      coreState.persisted = Math.min(coreState.persisted, first.index - 1);
      const acks = this.#acksOf(node);
      acks.index = Math.min(acks.index, first.index - 1);
      const before = logIndex(first.index - 1);
      if (!coreState.hasLostAcks && acks.last.index > before)
        acks.last = { index: before, term: log.termAt(before) ?? log.base.term };
      configurations.truncateFrom(first.index);
      coreState.configurationEntries = coreState.configurationEntries.filter((index) => index < first.index);
    }
    assertCheck(
      "NoGaps",
      first.index <= log.lastIndex + 1,
      () => `${node} appends ${first.index} after ${log.lastIndex}`,
    );
    let before = log.termAt(first.index - 1);
    for (const entry of append) {
      this.#checkMatching(node, entry, before);
      before = entry.term;
    }
    log.append(append);
    for (const { kind, index } of append) if (kind === "configuration") coreState.configurationEntries.push(index);
    if (append.some(({ kind }) => kind === "configuration")) {
      configurations.append(append);
      if (configurations.current.outgoing.length > 0 && role?.role === "leader")
        this.#coverage.count("joint configurations");
      const uncommitted = coreState.configurationEntries.filter((index) => index > core.status().commitIndex);
      assertCheck("OneConfigurationAtATime", role?.role !== "leader" || uncommitted.length <= 1, () => {
        return `${node} has uncommitted configurations at ${uncommitted.join(", ")}`;
      });
    }
  }

  /** Checks LogMatching by induction: entries with the same index and term have the same bytes and preceding term. */
  #checkMatching(node: NodeId, entry: Entry, before: Term | undefined): void {
    const key = `${entry.index} ${entry.term}`;
    const known = this.#appended.get(key);
    if (known === undefined) {
      this.#appended.set(key, { entry, before });
      return;
    }
    const isSame = known.entry.kind === entry.kind && Buffer.compare(known.entry.data, entry.data) === 0;
    assertCheck("LogMatching", isSame, () => `${node} has a different entry ${entry.index} of term ${entry.term}`);
    const follows = before === undefined || known.before === undefined || before === known.before;
    assertCheck(
      "LogMatching",
      follows,
      () => `${node}: entry ${entry.index} follows term ${before}, elsewhere ${known.before}`,
    );
  }

  #checkLeadership(coreState: CoreState, role: NonNullable<Effects["leadership"]>): void {
    const { node, log } = coreState;
    assertCheck(
      "TermGrows",
      role.term >= (coreState.role?.term ?? 0),
      () => `${node} is in term ${role.term} after a later one`,
    );
    coreState.role = role;
    if (role.role !== "leader") return;
    const leader = this.#leaders.get(role.term) ?? node;
    assertCheck("ElectionSafety", leader === node, () => `${leader} and ${node} lead term ${role.term}`);
    assertCheck(
      "NoDoubtfulLeader",
      !coreState.hasLostAcks,
      () => `${node} leads, although its log lost acknowledged entries`,
    );
    if (this.#leaders.has(role.term)) return;
    this.#leaders.set(role.term, node);
    checkElected(coreState, role.term);
    for (let index = log.base.index + 1; index < this.committed.length; index += 1) {
      const entry = this.committed[index];
      // Votes may arrive so late that later leaders exist already. This leader need not have their entries.
      if (entry === undefined || (this.#committedIn[index] ?? 0) >= role.term) continue;
      assertCheck("LeaderCompleteness", log.termAt(index) === entry.term, () => {
        return `${node} leads term ${role.term} without the committed ${index} of term ${entry.term}`;
      });
    }
  }

  /** Checks each new highest commit index, as soon as a core sends it in a message or emits the committed entries. */
  #checkCommit(coreState: CoreState, { messages, committed }: Effects, core: ConsensusCore): void {
    const commitIndexIn = (message: RaftMessage) => ("commitIndex" in message ? message.commitIndex : 0);
    const reported = messages.reduce(
      (max, { message }) => Math.max(max, commitIndexIn(message)),
      committed.at(-1)?.index ?? 0,
    );
    if (reported <= this.#maxCommitIndex) return;
    const { commitIndex, role, term: currentTerm } = core.status();
    const term = coreState.log.termAt(commitIndex);
    if (term === undefined) return;
    this.#maxCommitIndex = commitIndex;
    // An entry of an older term may sit on a majority and still be overwritten (Raft §5.4.2, figure 8).
    const isOwnTerm = role !== "leader" || commitIndex <= coreState.committedBefore || term === currentTerm;
    assertCheck(
      "CommitOwnTerm",
      isOwnTerm,
      () => `${coreState.node} commits ${commitIndex} of term ${term} in ${currentTerm}`,
    );
    this.#checkMajority(coreState, { index: commitIndex, term });
  }

  #checkCommitted(coreState: CoreState, entries: readonly Entry[]): void {
    for (const entry of entries) {
      const { node } = coreState;
      const { index, term, kind, data } = entry;
      assertCheck(
        "CommitGrows",
        index === coreState.committed + 1,
        () => `${node} applies ${index} after ${coreState.committed}`,
      );
      coreState.committed = index;
      assertCheck(
        "ApplyAfterSync",
        index <= coreState.persisted,
        () => `${node} applies ${index} before it is on its disk`,
      );
      const known = this.committed[index];
      if (known === undefined) {
        this.committed[index] = entry;
        this.#committedIn[index] = coreState.term;
      } else {
        const isSame = known.term === term && known.kind === kind && Buffer.compare(known.data, data) === 0;
        assertCheck("StateMachineSafety", isSame, () => `${node} applies a different entry ${index} than other nodes`);
      }
    }
    if (entries.length > 0) coreState.configurations.compactThrough(coreState.committed as LogIndex);
  }

  /** A committed entry must be durable on a majority, and on both majorities of a joint configuration. */
  #checkMajority(coreState: CoreState, { index, term }: LogPosition): void {
    const { voters, outgoing } = coreState.configurations.current;
    for (const voterSet of [voters, outgoing]) {
      if (voterSet.length === 0) continue;
      const holders = voterSet.filter((node) => this.#isDurableOn(node, index, term));
      assertCheck("DurableMajority", 2 * holders.length > voterSet.length, () => {
        return `${coreState.node} commits ${index} of term ${term}, which is on the disks of ${holders.join(", ") || "no node"} only`;
      });
    }
  }

  #isDurableOn(node: NodeId, index: number, term: Term): boolean {
    const durable = this.#disks.termOf(node, index);
    return durable === "unknown" || durable === term || index <= (this.#cores.get(node)?.log.base.index ?? 0);
  }

  #checkReads({ node }: CoreState, { confirmedReads, refusedReads }: Effects): void {
    for (const { position, readIndex } of confirmedReads) {
      const floor = this.#readFloors.get(`${node} ${position}`);
      assertCheck("LinearizableReads", floor !== undefined, () => `read ${position} of ${node} was never requested`);
      assertCheck("LinearizableReads", readIndex >= floor, () => {
        return `${node} reads at ${readIndex}, but ${floor} was committed before the request`;
      });
    }
    if (confirmedReads.length > 0) this.#coverage.count("reads confirmed", confirmedReads.length);
    if (refusedReads.length > 0) this.#coverage.count("reads refused", refusedReads.length);
  }

  #acksOf(node: NodeId): NodeAcks {
    let acks = this.#acks.get(node);
    if (acks === undefined) {
      acks = { term: 0, index: 0, indexTerm: 0, last: emptyPosition, votes: new Map() };
      this.#acks.set(node, acks);
    }
    return acks;
  }
}
