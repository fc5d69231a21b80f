/** Counts elections and membership changes for the coverage report. It checks nothing. */

import type { NodeId } from "../../../node/base/ids.ts";
import { decodeConfiguration, isJoint } from "../../../node/raft/configuration.ts";
import type { Configuration, Effects, Entry, Leadership } from "../../../node/raft/types.ts";
import type { Coverage } from "../coverage.ts";

export class RaftCoverage {
  readonly #coverage: Coverage;
  /** The newest term in which a node was candidate or leader. */
  #election: { readonly term: number; readonly candidates: Set<NodeId>; leader: NodeId | undefined } = {
    term: 0,
    candidates: new Set(),
    leader: undefined,
  };
  #newestLeader: NodeId | undefined;
  /** The newest committed configuration that is not joint. */
  #configuration: { readonly index: number; readonly value: Configuration } | undefined;

  constructor(coverage: Coverage) {
    this.#coverage = coverage;
  }

  /** Every core starts from a committed configuration. */
  onStart(index: number, configuration: Configuration): void {
    this.#setConfiguration(index, configuration);
  }

  afterStep(node: NodeId, { leadership, committed }: Effects): void {
    if (leadership !== undefined) this.#recordRole(node, leadership);
    for (const entry of committed) if (entry.kind === "configuration") this.#recordConfiguration(entry);
  }

  #recordRole(node: NodeId, { role, term }: Leadership): void {
    if (role === "candidate") this.#coverage.count("elections");
    if (term < this.#election.term || (role !== "candidate" && role !== "leader")) return;
    if (term > this.#election.term) {
      const { candidates, leader } = this.#election;
      if (candidates.size > 1 && leader === undefined) this.#coverage.count("votes split");
      this.#election = { term, candidates: new Set(), leader: undefined };
    }
    if (role === "candidate") this.#election.candidates.add(node);
    else this.#recordLeader(node);
  }

  #recordLeader(node: NodeId): void {
    this.#election.leader = node;
    if (this.#newestLeader !== node) this.#coverage.count("leader changes");
    this.#newestLeader = node;
  }

  #recordConfiguration({ index, data }: Entry): void {
    if (index <= (this.#configuration?.index ?? 0)) return;
    const next = decodeConfiguration(data);
    if (isJoint(next)) return;
    const before = this.#configuration?.value;
    const promoted = next.voters.filter((voter) => before?.learners.includes(voter));
    if (promoted.length > 0) this.#coverage.count("learners promoted");
    const { leader } = this.#election;
    if (leader !== undefined && before?.voters.includes(leader) && !next.voters.includes(leader))
      this.#coverage.count("leaders that removed themselves");
    this.#setConfiguration(index, next);
  }

  #setConfiguration(index: number, value: Configuration): void {
    if (isJoint(value) || index <= (this.#configuration?.index ?? 0)) return;
    this.#configuration = { index, value };
  }
}
