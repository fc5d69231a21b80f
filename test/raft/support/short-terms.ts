/** Drives a random history through many short leader terms, to reach states that random walks seldom find. */

import type { NodeId } from "../../../node/base/ids.ts";
import { isVoter } from "../../../node/raft/configuration.ts";
import { n1 } from "./fixtures.ts";
import type { InFlightMessage } from "./raft-group.ts";
import type { RandomHistory } from "./random-history.ts";
import type { SimNode } from "./sim-node.ts";

/**
 * Runs `count` short terms. In each, a node campaigns among a random subset of reachable nodes and, if it wins,
 * performs a few actions. Unreachable nodes receive nothing, and undelivered messages may arrive much later. As a
 * result logs diverge, deposed leaders keep acting as leaders, and entries reach a majority without being committed.
 */
export function runShortTerms(history: RandomHistory, count: number): void {
  let phase = drawPhase(history);
  let previousCandidate: NodeId | undefined;
  for (let termNumber = 0; termNumber < count; termNumber += 1) {
    if (history.happens(0.1)) phase = drawPhase(history);
    previousCandidate = new ShortTerm(history, phase, previousCandidate).run();
    history.checker.checkLogs(history.group.running);
  }
}

/** Settings shared by several consecutive terms. */
interface Phase {
  /** The nodes that campaign most often. */
  readonly preferred: readonly NodeId[];
  /** A node whose disk hardly ever syncs. */
  readonly slowDisk: NodeId | undefined;
}

function drawPhase(history: RandomHistory): Phase {
  const preferred = Array.from({ length: 3 }, () => history.pick(history.ids) ?? n1);
  return { preferred, slowDisk: history.happens(0.3) ? history.pick(history.ids) : undefined };
}

/** The maximum number of undelivered messages kept for later terms. */
const maxBacklog = 200;

class ShortTerm {
  readonly #history: RandomHistory;
  readonly #phase: Phase;
  readonly #candidate: SimNode | undefined;
  readonly #reachable: ReadonlySet<NodeId>;
  /** Messages in flight before this term. They arrive late or never. */
  readonly #earlierMessages: ReadonlySet<InFlightMessage>;

  constructor(history: RandomHistory, phase: Phase, previousCandidate: NodeId | undefined) {
    this.#history = history;
    this.#phase = phase;
    for (const each of history.dead) if (history.happens(0.7)) history.group.restart(each.id);
    this.#earlierMessages = new Set(history.group.inFlight);
    this.#candidate = this.#drawCandidate();
    const presence = 0.5 + 0.5 * history.random();
    const absent = history.happens(0.5) ? previousCandidate : undefined;
    const isReachable = (id: NodeId) => id === phase.slowDisk || (id !== absent && history.happens(presence));
    this.#reachable = new Set(history.ids.filter((id) => id === this.#candidate?.id || isReachable(id)));
  }

  #drawCandidate(): SimNode | undefined {
    const history = this.#history;
    const { running } = history.group;
    if (history.happens(0.1)) return history.pick(running);
    const voters = running.filter(({ id, alive }) => isVoter(alive.status().configuration, id));
    const preferred = voters.filter(({ id }) => this.#phase.preferred.includes(id));
    const eligible = preferred.length > 0 && history.happens(0.8) ? preferred : voters;
    const electable = eligible.filter((each) => isElectable(each, running));
    return history.pick(electable.length > 0 && history.happens(0.7) ? electable : eligible);
  }

  /** Returns the candidate's id, whether or not it won. */
  run(): NodeId | undefined {
    const history = this.#history;
    const candidate = this.#candidate;
    if (candidate === undefined) return undefined;
    this.#campaign(candidate);
    const hasWon = candidate.alive.status().role === "leader";
    if (hasWon && history.happens(0.5)) this.#settle();
    const length = history.randomInt(hasWon ? 40 : 5);
    for (let iteration = 0; iteration < length; iteration += 1) this.#act(candidate);
    if (history.happens(0.4)) this.#readFromLeaders();
    for (const each of history.group.running) if (history.happens(history.faults.crash * 4)) history.crash(each);
    const { inFlight } = history.group;
    while (inFlight.length > maxBacklog) inFlight.splice(history.randomInt(inFlight.length), 1);
    return candidate.id;
  }

  /** Only the candidate gets ticks, so previous leaders do not step down. */
  #campaign(candidate: SimNode): void {
    const history = this.#history;
    const { group } = history;
    if (candidate.alive.status().role === "leader" && history.happens(0.7)) return;
    if (history.happens(0.7)) group.nowMs += 1100;
    for (let attempt = 0; attempt < 3; attempt += 1) {
      const { deadlineMs } = candidate.alive;
      // A leader without followers has no deadline.
      if (Number.isFinite(deadlineMs)) group.nowMs = Math.max(group.nowMs, deadlineMs);
      group.step(candidate.id, { type: "tick" });
      while (this.#deliver(isElection) || this.#syncAny());
      if (candidate.alive.status().role === "leader") return;
    }
  }

  /** Delivers messages and syncs disks among the reachable nodes. */
  #settle(): void {
    for (let iteration = 0; iteration < 100 && (this.#deliver() || this.#syncAny()); iteration += 1);
  }

  #act(candidate: SimNode): void {
    const history = this.#history;
    const { group, random, faults } = history;
    const participant = history.pick(group.running.filter(({ id }) => this.#reachable.has(id))) ?? candidate;
    const leads = candidate.core?.status().role === "leader";
    const kind = random();
    if (kind < 0.4) for (let count = history.randomInt(6); count >= 0 && this.#deliver(); count -= 1);
    else if (kind < 0.6) for (let count = history.randomInt(3); count >= 0 && this.#sync(participant); count -= 1);
    else if (kind < 0.65) participant.apply(random() * 8);
    else if (kind < 0.73 && leads) history.propose(candidate);
    else if (kind < 0.8 && leads) history.change(candidate);
    else if (kind < 0.82) this.#readFromLeaders();
    else if (kind < 0.86) this.#deliverLate();
    else if (kind < 0.88) this.#tick(participant);
    else if (kind < 0.9 && leads) this.#tick(candidate);
    else if (kind < 0.91) history.trim(participant);
    else if (kind < 0.92) history.installSnapshots();
    else if (kind < 0.93) group.step(participant.id, { type: "transfer-leadership", to: history.pick(history.ids) });
    else if (kind < 0.93 + faults.crash / 2) this.#restart(participant);
    else if (kind < 0.96 + faults.crash / 2 && faults.lossyNode !== undefined)
      this.#restart(group.at(faults.lossyNode));
    else if (kind > 0.99) group.step(participant.id, { type: "peer-refused", peer: history.pick(history.ids) ?? n1 });
  }

  /** Ticks the node, first advancing time to its deadline if that is near. */
  #tick(target: SimNode): void {
    const { group } = this.#history;
    const { deadlineMs } = target.alive;
    if (deadlineMs < group.nowMs + 60) group.nowMs = Math.max(group.nowMs, deadlineMs);
    group.step(target.id, { type: "tick" });
  }

  /** Starts a read on every node that considers itself leader. Deposed leaders may then receive stale responses. */
  #readFromLeaders(): void {
    const history = this.#history;
    for (const leader of history.leaders) {
      history.group.read(leader.id);
      if (history.happens(0.5)) continue;
      for (const envelope of history.group.inFlight.filter(({ to }) => to === leader.id))
        this.#deliverMessage(envelope);
    }
  }

  #restart(target: SimNode): void {
    if (target.core === undefined) return;
    this.#history.crash(target);
    this.#history.group.restart(target.id);
  }

  /** Delivers one message of this term between reachable nodes, usually the oldest. */
  #deliver(filter: (envelope: InFlightMessage) => boolean = () => true): boolean {
    const history = this.#history;
    const isDeliverable = (envelope: InFlightMessage) =>
      this.#reachable.has(envelope.from) && this.#reachable.has(envelope.to) && !this.#earlierMessages.has(envelope);
    const waiting = history.group.inFlight.filter((envelope) => isDeliverable(envelope) && filter(envelope));
    const envelope = history.happens(0.8) ? waiting[0] : history.pick(waiting);
    if (envelope !== undefined) this.#deliverMessage(envelope);
    return envelope !== undefined;
  }

  #deliverLate(): void {
    const envelope = this.#history.pick(this.#history.group.inFlight);
    if (envelope !== undefined) this.#deliverMessage(envelope);
  }

  #deliverMessage(envelope: InFlightMessage): void {
    const history = this.#history;
    const { inFlight } = history.group;
    if (!history.happens(history.faults.duplicate)) inFlight.splice(inFlight.indexOf(envelope), 1);
    if (!history.happens(history.faults.drop)) history.group.deliver(envelope);
  }

  #sync(target: SimNode): boolean {
    if (target.id === this.#phase.slowDisk && this.#history.happens(0.97)) return false;
    return target.sync();
  }

  #syncAny(): boolean {
    return this.#history.group.running.some((each) => this.#reachable.has(each.id) && this.#sync(each));
  }
}

/** Whether the candidate's log is up to date enough to get votes from a majority. */
function isElectable(candidate: SimNode, all: readonly SimNode[]): boolean {
  const { last, lostAcks } = candidate.alive.status();
  const behind = all.filter(({ alive }) => {
    const other = alive.status().last;
    return other.term < last.term || (other.term === last.term && other.index <= last.index);
  });
  return !lostAcks && behind.length * 2 > all.length;
}

function isElection({ message }: InFlightMessage): boolean {
  return message.type.includes("vote");
}
