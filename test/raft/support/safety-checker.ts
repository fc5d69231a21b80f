/** Checks Raft's safety properties against the steps of a simulated group. */

import assert from "node:assert/strict";
import type { LogIndex, NodeId, Term } from "../../../node/base/ids.ts";
import type { ConsensusCore, Effects, Entry, Input } from "../../../node/raft/types.ts";
import { assertQuorum, configurationBefore } from "./quorum-checks.ts";
import type { InFlightMessage } from "./raft-group.ts";
import type { SimNode } from "./sim-node.ts";

/** What has been observed of one core since it started. */
interface CoreHistory {
  term: Term | undefined;
  commitIndex: LogIndex | undefined;
  /** Its log when it was last seen as leader. Within one term, that log only grows. */
  led: { readonly term: Term; readonly entries: readonly Entry[] } | undefined;
}

/** Asserts the invariants that must hold after every step: Raft figure 3, and this core's own guarantees. */
export class SafetyChecker {
  readonly #leaders = new Map<Term, NodeId>();
  readonly #votes = new Map<string, NodeId>();
  /** Every entry that any node has considered committed, and the earliest term in which one did. */
  readonly #committed = new Map<number, { readonly entry: Entry; readonly term: Term }>();
  #highestCommitted = 0;
  readonly #histories = new WeakMap<ConsensusCore, CoreHistory>();
  readonly #reads = new Map<string, number>();
  /** All nodes. If set, quorums are checked against their disks. */
  nodes: ReadonlyMap<NodeId, SimNode> | undefined;
  confirmedReads = 0;
  elections = 0;
  changes = 0;

  get highestCommitted(): number {
    return this.#highestCommitted;
  }

  stepped(node: SimNode, input: Input, effects: Effects): void {
    const { role } = node.alive.status();
    const history = this.#historyOf(node.alive);
    assert.equal(effects.committedConflict, undefined, `${node.id} has committed what its leader lacks`);
    if (input.type === "read") this.#reads.set(`${node.id} ${input.position}`, this.#highestCommitted);
    this.#checkTerm(node, history);
    this.#checkCommit(node, history, effects);
    this.#checkDelivered(node, effects);
    if (role === "leader") this.#checkLeader(node, history, effects);
    else history.led = undefined;
    for (const { position, readIndex } of effects.confirmedReads) {
      const floor = this.#reads.get(`${node.id} ${position}`);
      assert.ok(floor !== undefined, `read ${position} of ${node.id} was never requested`);
      assert.ok(
        readIndex >= floor,
        `Linearizable: read at ${readIndex}, ${floor} was committed before it was requested`,
      );
      this.confirmedReads += 1;
    }
  }

  /** Records a sent message. A vote is binding from the moment it is sent. */
  sent({ from, to, message }: InFlightMessage): void {
    if (message.type !== "vote-response" || !message.granted) return;
    const key = `${from} ${message.term}`;
    const before = this.#votes.get(key) ?? to;
    assert.equal(before, to, `${from} votes for ${before} and ${to} in term ${message.term}`);
    this.#votes.set(key, to);
  }

  #historyOf(core: ConsensusCore): CoreHistory {
    const known = this.#histories.get(core);
    if (known !== undefined) return known;
    const history: CoreHistory = { term: undefined, commitIndex: undefined, led: undefined };
    this.#histories.set(core, history);
    return history;
  }

  #checkTerm(node: SimNode, history: CoreHistory): void {
    const { term } = node.alive.status();
    const before = Math.max(history.term ?? 0, node.disk.hardState.term);
    assert.ok(term >= before, `the term of ${node.id} went back from ${before} to ${term}`);
    history.term = term;
  }

  /**
   * Committed entries never change, the commit index never decreases, and a leader commits only what a quorum has on
   * disk.
   */
  #checkCommit(node: SimNode, history: CoreHistory, effects: Effects): void {
    const { commitIndex, role } = node.alive.status();
    const before = history.commitIndex ?? 0;
    assert.ok(commitIndex >= before, `the commit index of ${node.id} went back from ${before} to ${commitIndex}`);
    if (commitIndex === before) return;
    history.commitIndex = commitIndex;
    for (let index = before + 1; index <= commitIndex; index += 1) {
      const entry = node.memoryAt(index);
      if (entry !== undefined) this.#recordCommitted(node, entry);
    }
    this.#highestCommitted = Math.max(this.#highestCommitted, commitIndex);
    const last = node.memoryAt(commitIndex);
    if (role !== "leader" || last === undefined || this.nodes === undefined) return;
    const holders = [...this.nodes.values()].filter((each) => each.hasOnDisk(last)).map(({ id }) => id);
    assertQuorum(configurationBefore(node, effects), holders, `${node.id} commits ${commitIndex}`);
  }

  #recordCommitted(node: SimNode, entry: Entry): void {
    const { term } = node.alive.status();
    const known = this.#committed.get(entry.index);
    assert.ok(known === undefined || isSame(known.entry, entry), `StateMachineSafety: two entries at ${entry.index}`);
    if (known === undefined || term < known.term) this.#committed.set(entry.index, { entry, term });
  }

  /** Delivered entries must be synced locally, and no in-flight write may overwrite them. */
  #checkDelivered(node: SimNode, effects: Effects): void {
    let expected = node.alive.status().applied + 1;
    for (const each of effects.committed) {
      assert.ok(each.index >= expected, `${node.id} is delivered ${each.index}, ${expected} expected`);
      expected = each.index + 1;
      assert.equal(node.diskTermAt(each.index), each.term, `${node.id} applies ${each.index} before it is synced`);
      assert.ok(
        each.index < node.writesFrom,
        `${node.id} applies ${each.index}, and writes from ${node.writesFrom} on`,
      );
      this.#recordCommitted(node, each);
    }
  }

  #checkLeader(node: SimNode, history: CoreHistory, effects: Effects): void {
    const { term } = node.alive.status();
    const leader = this.#leaders.get(term) ?? node.id;
    assert.equal(leader, node.id, `ElectionSafety: ${leader} and ${node.id} lead term ${term}`);
    if (!this.#leaders.has(term)) this.#checkElected(node, term, effects);
    if (history.led?.term === term) {
      const last = history.led.entries.at(-1);
      const held = last && node.memoryAt(last.index);
      const isKept = last === undefined || last.index <= node.memoryBase.index || (held && isSame(held, last));
      assert.ok(isKept, `LeaderAppendOnly: ${node.id} rewrote its log`);
    }
    history.led = { term, entries: node.memory };
    for (const { kind, index } of effects.append) if (kind === "configuration") this.#checkChange(node, index);
  }

  #checkElected(node: SimNode, term: Term, effects: Effects): void {
    this.elections += 1;
    this.#leaders.set(term, node.id);
    for (const [index, { entry, term: committedIn }] of this.#committed) {
      // A vote may arrive so late that the winner leads a term that has long been superseded.
      if (index <= node.memoryBase.index || committedIn >= term) continue;
      const held = node.memoryAt(index);
      if (held === undefined || !isSame(held, entry))
        assert.fail(`LeaderCompleteness: ${node.id} leads without ${index}`);
    }
    if (this.nodes === undefined) return;
    const voters = [...this.nodes.keys()].filter((id) => this.#votes.get(`${id} ${term}`) === node.id);
    assertQuorum(configurationBefore(node, effects), [...voters, node.id], `${node.id} leads term ${term}`);
  }

  /** A leader appends a configuration only when all earlier configurations are committed. */
  #checkChange(node: SimNode, index: LogIndex): void {
    this.changes += 1;
    for (const entry of node.memory) {
      if (entry.kind !== "configuration" || entry.index >= index) continue;
      const known = this.#committed.get(entry.index);
      const isCommitted = known !== undefined && isSame(known.entry, entry);
      assert.ok(isCommitted, `${node.id} changes members at ${index} while ${entry.index} is not committed`);
    }
  }

  /** Log Matching: two logs that share an entry's index and term are identical up to that entry. */
  checkLogs(nodes: readonly SimNode[]): void {
    for (const [index, one] of nodes.entries())
      for (const other of nodes.slice(index + 1)) {
        let mustMatch = false;
        const last = Math.min(one.memory.at(-1)?.index ?? 0, other.memory.at(-1)?.index ?? 0);
        for (let index = last; index > Math.max(one.memoryBase.index, other.memoryBase.index); index -= 1) {
          const [a, b] = [one.memoryAt(index), other.memoryAt(index)];
          if (a === undefined || b === undefined) continue;
          mustMatch ||= a.term === b.term;
          if (mustMatch && !isSame(a, b)) assert.fail(`LogMatching: ${one.id} and ${other.id} differ at ${index}`);
        }
      }
  }
}

function isSame(a: Entry, b: Entry): boolean {
  if (a === b) return true; // the usual case, because messages carry the same objects
  return a.index === b.index && a.term === b.term && a.kind === b.kind && Buffer.compare(a.data, b.data) === 0;
}
