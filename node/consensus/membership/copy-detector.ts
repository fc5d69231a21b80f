/**
 * Finds out from the peers' statuses whether this node, or the voters that lead it, run on older copies of their data
 * directories.
 *
 *   a peer remembers a later start or more acknowledgements ──► this node is an older copy
 *   this node is the only voter, and a peer has applied more ──► likewise
 *   a leader contradicts what this node has committed ─────────► the history has forked
 *
 * After a fork, the side with more changes by clients stays, and the original if both have as many. Terms and indexes are
 * no measure: rolled-back voters elect a leader in a term that follows the clock, and add entries by themselves. The
 * contradicted node decides. It exits, or it refutes the leader's term, and every node with entries of that term exits.
 */

import type { NodeId, Term } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { NodeAlert } from "../../peers/streams/node-alert.ts";
import type { NodeStatus } from "../../peers/streams/node-status.ts";
import { isSoleVoter } from "../../raft/configuration.ts";
import { isQuorum } from "../../raft/quorum.ts";
import type { Outdated } from "../../storage/log/hard-state-slot.ts";
import type { ReplicatedCatalog } from "../replicated-catalog.ts";
import type { Gossip } from "../types.ts";
import type { AckWatermark } from "./ack-watermark.ts";
import { restoreAdvice } from "./outdated-directory.ts";
import { LastReports, peerLostReport } from "./start-counter.ts";

export interface CopyDetectorOptions {
  readonly self: NodeId;
  readonly replicated: Pick<ReplicatedCatalog, "raft" | "meta" | "startCounter" | "epoch" | "catalog" | "applied">;
  readonly acks: AckWatermark;
  readonly gossipOf: Gossip["of"];
  readonly logger: Logger;
  /** This node must exit. */
  readonly onOutdated: (reason: Outdated) => void;
  /** The peers must get a new status at once. */
  readonly onRefuted: () => void;
}

/** `peer` has entries of `term` in place of some that this node has committed. */
interface Fork {
  readonly peer: NodeId;
  readonly term: Term;
  isRefuted: boolean;
}

export class CopyDetector {
  readonly #options: CopyDetectorOptions;
  readonly #reports: LastReports;
  /** The peers whose memory of this node agrees with its directory. */
  readonly #checkedWith = new Set<NodeId>();
  #fork: Fork | undefined;

  constructor(options: CopyDetectorOptions) {
    this.#options = options;
    this.#reports = new LastReports(options.replicated);
  }

  hasCheckedWith(peer: NodeId): boolean {
    return this.#checkedWith.has(peer);
  }

  /** Whether Raft must not see messages of this term, because its leader would overwrite committed entries. */
  isForeignTerm(term: Term | undefined): boolean {
    return this.#fork !== undefined && this.#fork.term === term;
  }

  /** What the operator must do after this node has refuted a leader; undefined once it follows another. */
  get alert(): NodeAlert | undefined {
    const { term, leader } = this.#options.replicated.raft();
    const fork = this.#fork;
    if (fork?.isRefuted !== true || (leader !== undefined && term > fork.term)) return undefined;
    const message =
      `node ${fork.peer} runs on an older copy of its directory, which lacks changes that node ${this.#options.self} ` +
      `holds. Put its newest directory back. If that is gone, ${restoreAdvice}`;
    return { code: "node-rolled-back", node: fork.peer, message };
  }

  /** The fields of a status that concern its receiver. */
  fieldsFor(peer: NodeId): Pick<NodeStatus, "heardReport" | "heardPromises" | "promises" | "refutedTerm"> {
    const { acks, gossipOf } = this.#options;
    return {
      heardReport: this.#reports.of(peer),
      heardPromises: gossipOf(peer)?.status.promises,
      promises: this.hasCheckedWith(peer) ? acks.current : undefined,
      ...(this.#fork?.isRefuted === true && { refutedTerm: this.#fork.term }),
    };
  }

  /** Call it with every status, before the gossip table gets it. */
  check(peer: NodeId, status: NodeStatus): void {
    const { self, replicated, onOutdated } = this.#options;
    const reason = this.#whyOutdated(peer, status);
    if (reason !== undefined) return onOutdated(reason);
    this.#checkedWith.add(peer);
    const term = appliedTermOf(status);
    // Of two sides of a fork, the one with the later term was rolled back. Only the other side decides.
    if (term > replicated.meta.applied.term && peerLostReport(status.heardReport, this.#reports.of(self)))
      this.#noteFork(peer, term);
    if (this.#fork?.peer === peer) this.#decideFork(status);
  }

  /** Call it when the leader lacks an entry that this node has committed. */
  contradicted(): void {
    const { replicated, gossipOf } = this.#options;
    const { leader, term } = replicated.raft();
    if (leader === undefined) return; // the next leader repeats it
    this.#noteFork(leader, term);
    const status = gossipOf(leader)?.status;
    if (status !== undefined) this.#decideFork(status);
  }

  #whyOutdated(peer: NodeId, status: NodeStatus): Outdated | undefined {
    const { self, replicated, acks } = this.#options;
    const { configuration, last, lostAcks } = replicated.raft();
    if (status.refutedTerm === last.term) return "needed";
    // This node has gone on in a later term. If it was rolled back before that, the peer finds the fork.
    if (last.term > appliedTermOf(status)) return undefined;
    // Nothing is committed before the only voter has synced it.
    const lacksCommitted = isSoleVoter(configuration, self) && !lostAcks && status.applied > last.index;
    const hasForgotten = !this.hasCheckedWith(peer) && acks.isBehind(status.heardPromises);
    if (!lacksCommitted && !hasForgotten && !replicated.startCounter.isOlderThan(status.heardReport, replicated.epoch))
      return undefined;
    return isQuorum(configuration, (voter) => voter !== self) ? "older" : "needed";
  }

  #noteFork(peer: NodeId, term: Term): void {
    if (term > (this.#fork?.term ?? 0)) this.#fork = { peer, term, isRefuted: false };
  }

  #decideFork(status: NodeStatus): void {
    const { replicated, logger, onOutdated, onRefuted } = this.#options;
    const fork = this.#fork;
    if (fork === undefined || fork.isRefuted) return;
    // After a start, a node has counted its changes only when it has applied its log again.
    if (replicated.applied < replicated.raft().commitIndex || status.applied < status.consensus.commitIndex) return;
    if ((status.changes ?? 0) > (replicated.meta.changes ?? 0)) return onOutdated("forked");
    fork.isRefuted = true;
    logger.error(this.alert?.message);
    onRefuted();
  }
}

/** Older releases report only their current term. */
function appliedTermOf({ appliedTerm, term }: NodeStatus): Term {
  return appliedTerm ?? term;
}
