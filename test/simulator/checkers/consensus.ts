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
import { must } from "../violation.ts";
import { checkElected, checkVotes, type VotesHeard } from "./elections.ts";
import { LogView } from "./log-view.ts";

const nothing: LogPosition = { index: logIndex(0), term: termOf(0) };

/** What one node promised to others; it holds across restarts. */
interface Promises {
  term: number;
  /** Up to here its log was acknowledged, and not overwritten since. */
  index: number;
  /** The last acknowledged entry: no later leader may lack what was committed up to there. */
  last: LogPosition;
  readonly votes: Map<Term, NodeId>;
}

/** What outlives a power cut on each disk; unknown where the disk was damaged. */
export interface Disks {
  termOf(node: NodeId, index: number): number | undefined | "unknown";
  voteOf(node: NodeId): { readonly term: number; readonly votedFor?: NodeId | undefined } | undefined | "unknown";
}

/** One core, from its start to the end of its process. */
interface Watched {
  readonly node: NodeId;
  readonly log: LogView;
  readonly configurations: ConfigurationHistory;
  term: Term;
  votedFor: NodeId | undefined;
  role: Effects["leadership"];
  /** Its own disk has everything up to here. */
  persisted: number;
  committed: number;
  /** What it knew to be committed when it was elected. */
  committedBefore: number;
  configurationEntries: number[];
  votesHeard: VotesHeard;
  isRefilling: boolean;
}

/** Raft's safety properties (figure 3) and this implementation's own promises, checked after every step of every core. */
export class ConsensusChecks {
  readonly #coverage: Coverage;
  /** Asks the disk itself. */
  readonly #disks: Disks;
  readonly #watched = new Map<NodeId, Watched>();
  readonly #promises = new Map<NodeId, Promises>();
  readonly #leaders = new Map<Term, NodeId>();
  /** Every entry that any node was ever told is committed, by index. */
  readonly committed: Entry[] = [];
  /** The term in which that was first known of each; it was committed then or before. */
  readonly #committedIn: Term[] = [];
  /** Every entry that was ever appended anywhere, by index and term: its bytes, and the term before it. */
  readonly #appended = new Map<string, { readonly entry: Entry; readonly before: Term | undefined }>();
  readonly #readFloors = new Map<string, number>();
  /** The highest commit index that any core has claimed. */
  #claimed = 0;

  constructor(coverage: Coverage, disks: Disks) {
    this.#coverage = coverage;
    this.#disks = disks;
  }

  get highestCommitted(): number {
    return this.committed.length - 1;
  }

  started(node: NodeId, from: RaftOptions): void {
    const { hardState, lostAcks, logBase, termRuns, lastIndex, applied } = from;
    const promises = this.#promisesOf(node);
    must("PromisesSurvive", hardState.term >= promises.term, () => {
      return `${node} promised in term ${promises.term} and restarts in ${hardState.term}`;
    });
    const vote = promises.votes.get(hardState.term);
    must("OneVotePerTerm", vote === undefined || hardState.votedFor === vote, () => {
      return `${node} voted for ${vote} in term ${hardState.term} and restarts with ${hardState.votedFor}`;
    });
    const keeps = lostAcks || lastIndex >= promises.index || logBase.index >= promises.index;
    must("PromisesSurvive", keeps, () => {
      return `${node} acknowledged ${promises.index} and restarts with ${lastIndex}, without a doubt`;
    });
    if (lostAcks) this.#coverage.count("lost promises found");
    const watched: Watched = {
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
      votesHeard: { term: hardState.term, voters: new Set() },
      isRefilling: lostAcks,
    };
    watched.configurations.append(from.entries);
    for (const { kind, index } of from.entries) if (kind === "configuration") watched.configurationEntries.push(index);
    this.#watched.set(node, watched);
    this.#claimed = Math.max(this.#claimed, applied);
  }

  ended(node: NodeId): void {
    this.#watched.delete(node);
  }

  /** What the node promised in a former incarnation does not bind, and its reads were never those of the next one. */
  forget(node: NodeId): void {
    this.#promises.delete(node);
    for (const key of this.#readFloors.keys()) if (key.startsWith(`${node} `)) this.#readFloors.delete(key);
  }

  /** Before the step: what it is asked. */
  asked(node: NodeId, input: Input): void {
    if (input.type === "read") {
      const key = `${node} ${input.position}`;
      must("ReadPositions", !this.#readFloors.has(key), () => `read position ${key} is used twice`);
      this.#readFloors.set(key, this.#claimed);
    }
  }

  stepped(node: NodeId, input: Input, effects: Effects, core: ConsensusCore): void {
    const watched = this.#watched.get(node);
    if (watched === undefined) return;
    if (input.type === "log-persisted" && watched.log.termAt(input.last.index) === input.last.term)
      watched.persisted = Math.max(watched.persisted, input.last.index);
    if (input.type === "trimmed") watched.log.trim(input.through);
    if (input.type === "message") checkVotes(watched, input.from, input.message, effects, this.#promisesOf(node).last);
    const { committedConflict } = effects;
    must(
      "Invariant",
      committedConflict === undefined,
      () => `${node} has committed ${committedConflict?.index}, and its leader something else`,
    );
    this.#checkHardState(watched, effects);
    // A leader that steps down may overwrite its log in the same step.
    if (effects.leadership !== undefined) {
      this.#checkLeadership(watched, effects.leadership);
      if (effects.leadership.role !== "leader") watched.committedBefore = core.status().commitIndex;
    }
    this.#checkLog(watched, effects, core);
    this.#checkCommit(watched, effects, core);
    this.#checkCommitted(watched, effects.committed);
    this.#checkReads(watched, effects);
    if (watched.isRefilling && !core.status().lostAcks) {
      watched.isRefilling = false;
      this.#coverage.count("lost promises refilled");
    }
  }

  /** A message leaves its node: whatever it promises is promised now. */
  sent(from: NodeId, to: NodeId, message: RaftMessage): void {
    const promises = this.#promisesOf(from);
    if (message.type === "vote-response" && message.granted) {
      const before = promises.votes.get(message.term) ?? to;
      must("OneVotePerTerm", before === to, () => `${from} votes for ${before} and ${to} in term ${message.term}`);
      promises.votes.set(message.term, to);
      this.#checkVoteIsDurable(from, message.term, to);
      promises.term = Math.max(promises.term, message.term);
    }
    if (message.type === "vote-request") {
      const before = promises.votes.get(message.term) ?? from;
      must("OneVotePerTerm", before === from, () => `${from} stands in term ${message.term} and voted for ${before}`);
      promises.votes.set(message.term, from);
      this.#checkVoteIsDurable(from, message.term, from);
      promises.term = Math.max(promises.term, message.term);
    }
    if (message.type === "append-response" && message.result.type === "matched") {
      promises.term = Math.max(promises.term, message.term);
      const { matchIndex } = message.result;
      promises.index = Math.max(promises.index, matchIndex);
      // A response of an older term may name entries that are being overwritten: they were on the disk, and are not counted.
      const watched = this.#watched.get(from);
      const term = watched?.term === message.term ? watched.log.termAt(matchIndex) : undefined;
      must("AckAfterSync", term === undefined || this.#isDurableOn(from, matchIndex, term), () => {
        return `${from} acknowledges ${matchIndex}, which its disk may lose`;
      });
      if (term === undefined) return;
      const last = { index: matchIndex, term };
      if (isUpToDateWith(last, promises.last)) promises.last = last;
    }
  }

  #checkVoteIsDurable(node: NodeId, term: Term, candidate: NodeId): void {
    const durable = this.#disks.voteOf(node);
    if (durable === "unknown" || (durable !== undefined && durable.term > term)) return;
    must("VoteAfterSync", durable?.term === term && durable.votedFor === candidate, () => {
      return `${node} votes for ${candidate} in ${term}; its disk has ${durable?.votedFor} in ${durable?.term}`;
    });
  }

  #checkHardState(watched: Watched, { hardState }: Effects): void {
    if (hardState === undefined) return;
    const { node, term, votedFor } = watched;
    must("TermGrows", hardState.term >= term, () => `the term of ${node} goes back from ${term} to ${hardState.term}`);
    const keepsVote = hardState.term > term || votedFor === undefined || hardState.votedFor === votedFor;
    must("OneVotePerTerm", keepsVote, () => `${node} changes its vote of term ${term} from ${votedFor}`);
    watched.term = hardState.term;
    watched.votedFor = hardState.votedFor;
  }

  #checkLog(watched: Watched, { append }: Effects, core: ConsensusCore): void {
    const { node, log, configurations, role } = watched;
    const [first] = append;
    if (first === undefined) return;
    if (first.index <= log.lastIndex) {
      must("LeaderAppendOnly", role?.role !== "leader", () => `${node} leads and overwrites ${first.index}`);
      must("OnlyConflictsTruncate", log.termAt(first.index) !== first.term, () => {
        return `${node} overwrites ${first.index} of term ${first.term} with itself`;
      });
      must("CommittedStays", first.index > watched.committed, () => `${node} overwrites the committed ${first.index}`);
      this.#coverage.count("entries truncated", log.lastIndex - first.index + 1);
      watched.persisted = Math.min(watched.persisted, first.index - 1);
      const promises = this.#promisesOf(node);
      promises.index = Math.min(promises.index, first.index - 1);
      const before = logIndex(first.index - 1);
      if (!watched.isRefilling && promises.last.index > before)
        promises.last = { index: before, term: log.termAt(before) ?? log.base.term };
      configurations.truncateFrom(first.index);
      watched.configurationEntries = watched.configurationEntries.filter((index) => index < first.index);
    }
    must("NoGaps", first.index <= log.lastIndex + 1, () => `${node} appends ${first.index} after ${log.lastIndex}`);
    let before = log.termAt(first.index - 1);
    for (const entry of append) {
      this.#checkMatching(node, entry, before);
      before = entry.term;
    }
    log.append(append);
    for (const { kind, index } of append) if (kind === "configuration") watched.configurationEntries.push(index);
    if (append.some(({ kind }) => kind === "configuration")) {
      configurations.append(append);
      if (configurations.current.outgoing.length > 0 && role?.role === "leader")
        this.#coverage.count("joint configurations");
      const open = watched.configurationEntries.filter((index) => index > core.status().commitIndex);
      must("OneConfigurationAtATime", role?.role !== "leader" || open.length <= 1, () => {
        return `${node} has uncommitted configurations at ${open.join(", ")}`;
      });
    }
  }

  /** LogMatching, by induction: an entry of one index and term has the same bytes everywhere, and follows the same term. */
  #checkMatching(node: NodeId, entry: Entry, before: Term | undefined): void {
    const key = `${entry.index} ${entry.term}`;
    const known = this.#appended.get(key);
    if (known === undefined) {
      this.#appended.set(key, { entry, before });
      return;
    }
    const isSame = known.entry.kind === entry.kind && Buffer.compare(known.entry.data, entry.data) === 0;
    must("LogMatching", isSame, () => `${node} has another entry ${entry.index} of term ${entry.term}`);
    const follows = before === undefined || known.before === undefined || before === known.before;
    must(
      "LogMatching",
      follows,
      () => `${node}: entry ${entry.index} follows term ${before}, elsewhere ${known.before}`,
    );
  }

  #checkLeadership(watched: Watched, role: NonNullable<Effects["leadership"]>): void {
    const { node, log } = watched;
    must(
      "TermGrows",
      role.term >= (watched.role?.term ?? 0),
      () => `${node} is in term ${role.term} after a later one`,
    );
    watched.role = role;
    if (role.role !== "leader") return;
    const leader = this.#leaders.get(role.term) ?? node;
    must("ElectionSafety", leader === node, () => `${leader} and ${node} lead term ${role.term}`);
    must("NoDoubtfulLeader", !watched.isRefilling, () => `${node} leads, though its log lost promises`);
    if (this.#leaders.has(role.term)) return;
    this.#leaders.set(role.term, node);
    checkElected(watched, role.term);
    for (let index = log.base.index + 1; index < this.committed.length; index += 1) {
      const entry = this.committed[index];
      // Votes of an old term may come so late that its leader has successors already, whose entries it need not have.
      if (entry === undefined || (this.#committedIn[index] ?? 0) >= role.term) continue;
      must("LeaderCompleteness", log.termAt(index) === entry.term, () => {
        return `${node} leads term ${role.term} without the committed ${index} of term ${entry.term}`;
      });
    }
  }

  /** Checked whenever a core shows a higher commit index than any before it: what it tells others, or hands out. */
  #checkCommit(watched: Watched, { messages, committed }: Effects, core: ConsensusCore): void {
    const told = (message: RaftMessage) => ("commitIndex" in message ? message.commitIndex : 0);
    const shown = messages.reduce((most, { message }) => Math.max(most, told(message)), committed.at(-1)?.index ?? 0);
    if (shown <= this.#claimed) return;
    const { commitIndex, role, term: currentTerm } = core.status();
    const term = watched.log.termAt(commitIndex);
    if (term === undefined) return;
    this.#claimed = commitIndex;
    // An entry of an older term may sit on a majority and still be overwritten (Raft §5.4.2, figure 8).
    const isOwn = role !== "leader" || commitIndex <= watched.committedBefore || term === currentTerm;
    must("CommitOwnTerm", isOwn, () => `${watched.node} commits ${commitIndex} of term ${term} in ${currentTerm}`);
    this.#checkMajority(watched, { index: commitIndex, term });
  }

  #checkCommitted(watched: Watched, entries: readonly Entry[]): void {
    for (const entry of entries) {
      const { node } = watched;
      const { index, term, kind, data } = entry;
      must(
        "CommitGrows",
        index === watched.committed + 1,
        () => `${node} is handed ${index} after ${watched.committed}`,
      );
      watched.committed = index;
      must("ApplyAfterSync", index <= watched.persisted, () => `${node} applies ${index} before it is on its disk`);
      const known = this.committed[index];
      if (known === undefined) {
        this.committed[index] = entry;
        this.#committedIn[index] = watched.term;
      } else {
        const isSame = known.term === term && known.kind === kind && Buffer.compare(known.data, data) === 0;
        must("StateMachineSafety", isSame, () => `${node} is handed another entry ${index} than others`);
      }
    }
    if (entries.length > 0) watched.configurations.compactThrough(watched.committed as LogIndex);
  }

  /** What is committed is on the disks of a majority; of both majorities while the configuration is joint. */
  #checkMajority(watched: Watched, { index, term }: LogPosition): void {
    const { voters, outgoing } = watched.configurations.current;
    for (const group of [voters, outgoing]) {
      if (group.length === 0) continue;
      const holders = group.filter((node) => this.#isDurableOn(node, index, term));
      must("DurableMajority", 2 * holders.length > group.length, () => {
        return `${watched.node} commits ${index} of term ${term}, which is on the disks of ${holders.join(", ") || "no node"} only`;
      });
    }
  }

  #isDurableOn(node: NodeId, index: number, term: Term): boolean {
    const durable = this.#disks.termOf(node, index);
    return durable === "unknown" || durable === term || index <= (this.#watched.get(node)?.log.base.index ?? 0);
  }

  #checkReads({ node }: Watched, { confirmedReads, refusedReads }: Effects): void {
    for (const { position, readIndex } of confirmedReads) {
      const floor = this.#readFloors.get(`${node} ${position}`);
      must("LinearizableReads", floor !== undefined, () => `read ${position} of ${node} was never asked`);
      must("LinearizableReads", readIndex >= floor, () => {
        return `${node} reads at ${readIndex}, ${floor} was committed before it asked`;
      });
    }
    if (confirmedReads.length > 0) this.#coverage.count("reads confirmed", confirmedReads.length);
    if (refusedReads.length > 0) this.#coverage.count("reads refused", refusedReads.length);
  }

  #promisesOf(node: NodeId): Promises {
    let promises = this.#promises.get(node);
    if (promises === undefined) {
      promises = { term: 0, index: 0, last: nothing, votes: new Map() };
      this.#promises.set(node, promises);
    }
    return promises;
  }
}
