/** Drives a random history with independent, randomly chosen actions. */

import type { NodeId } from "../../../node/base/ids.ts";
import { n1 } from "./fixtures.ts";
import type { RandomHistory } from "./random-history.ts";

/**
 * Performs `steps` random actions. Messages are lost, duplicated, delayed and reordered. Disks sync late and lose
 * unsynced writes. There are also crashes, restarts, cuts, pauses, trims, snapshots, transfers, membership changes and
 * refused connections.
 */
export function randomWalk(history: RandomHistory, steps: number): void {
  const walker = new RandomWalker(history);
  for (let step = 0; step < steps; step += 1) {
    walker.act();
    if (step % 64 === 0) history.checker.checkLogs(history.group.running);
  }
}

class RandomWalker {
  readonly #history: RandomHistory;
  /** Paused nodes get neither messages nor ticks. */
  readonly #paused = new Set<NodeId>();

  constructor(history: RandomHistory) {
    this.#history = history;
  }

  act(): void {
    const { random, faults, group } = this.#history;
    const kind = random();
    const { crash, rare, change } = faults;
    if (kind < crash) this.#crash();
    else if (kind < crash + rare) this.#injectRareFault();
    else if (kind < crash + rare + change) this.#change();
    else if (kind < 0.15) this.#restart();
    else if (kind < 0.2) this.#propose();
    else if (kind < 0.26) this.#read();
    else if (kind < 0.4) this.#advanceTime();
    else if (kind < 0.45) this.#history.pick(group.running)?.apply(random() * 8);
    else if (kind < 0.6) this.#history.pick(group.running)?.sync();
    else for (let count = random() * 8; count > 0; count -= 1) this.#deliver();
  }

  #deliver(): void {
    const history = this.#history;
    const { inFlight } = history.group;
    if (inFlight.length === 0) return;
    // Usually the oldest message, sometimes any message in flight.
    const index = history.happens(0.7) ? 0 : history.randomInt(inFlight.length);
    const [envelope] = history.happens(history.faults.duplicate) ? [inFlight[index]] : inFlight.splice(index, 1);
    if (envelope === undefined || history.happens(history.faults.drop)) return;
    if (this.#paused.has(envelope.to)) inFlight.push(envelope);
    else history.group.deliver(envelope);
  }

  #advanceTime(): void {
    const { group, random } = this.#history;
    group.nowMs += Math.floor(random() ** 3 * 200);
    for (const each of group.running)
      if (each.alive.deadlineMs <= group.nowMs && !this.#paused.has(each.id)) group.step(each.id, { type: "tick" });
  }

  #propose(): void {
    const history = this.#history;
    const target = history.happens(0.9) ? history.group.leader : history.pick(history.group.running);
    if (target !== undefined) history.propose(target);
  }

  #read(): void {
    const target = this.#history.pick(this.#history.group.running);
    if (target !== undefined) this.#history.group.read(target.id);
  }

  #change(): void {
    const history = this.#history;
    const target = history.happens(0.8) ? history.group.leader : history.pick(history.group.running);
    if (target !== undefined) history.change(target);
  }

  #crash(): void {
    const history = this.#history;
    const victim = history.happens(0.5) ? history.group.leader : history.pick(history.group.running);
    if (victim === undefined) return;
    history.crash(victim);
    for (const each of history.group.running)
      if (history.happens(0.5)) history.group.step(each.id, { type: "peer-refused", peer: victim.id });
  }

  #restart(): void {
    const dead = this.#history.pick(this.#history.dead);
    if (dead !== undefined) this.#history.group.restart(dead.id);
  }

  #injectRareFault(): void {
    const history = this.#history;
    const { group, random } = history;
    const target = history.pick(group.running);
    if (target === undefined) return;
    const peer = history.pick(history.ids) ?? n1;
    const kind = random();
    if (kind < 0.12) group.heal();
    else if (kind < 0.2) group.cut(target.id);
    else if (kind < 0.28) group.cut(group.leader?.id ?? target.id);
    else if (kind < 0.32) this.#paused.add(group.leader?.id ?? target.id);
    else if (kind < 0.35) this.#paused.clear();
    else if (kind < 0.38) group.cutOneWay(target.id, peer);
    else if (kind < 0.45) group.step(target.id, { type: "transfer-leadership", to: peer });
    else if (kind < 0.6) group.step(target.id, { type: "peer-refused", peer });
    else if (kind < 0.75) history.installSnapshots();
    else if (kind < 0.8) history.toggleBackpressure();
    else history.trim(target);
  }
}
