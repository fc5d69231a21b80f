/** Lets overlapping faults stop, pause and restart nodes, and restarts nodes that exit on their own. */

import { setTimeout as delay } from "node:timers/promises";
import type { ClusterMember } from "../support/cluster-member.ts";

/** A node that exited although no fault stopped it. */
export interface UnexpectedExit {
  readonly member: ClusterMember;
  /** The exit status and the node's last output. */
  readonly text: string;
}

const pollIntervalMs = 50;
/** Mimics a service manager's restart delay. */
const restartAfterMs = 250;

/**
 * Controls one node for all faults. Faults overlap, so they are reference-counted: the node is down or paused while any
 * fault holds it so, and runs again when the last one is undone.
 */
export class NodeControl {
  readonly member: ClusterMember;
  #downCount = 0;
  #pauseCount = 0;
  #isStopping = false;
  /** When the node was last resumed or started. */
  #lastDisturbedMs = Number.NEGATIVE_INFINITY;

  constructor(member: ClusterMember) {
    this.member = member;
  }

  get id(): string {
    return this.member.id;
  }
  /** Whether a fault is holding the node down or paused. */
  get isHeld(): boolean {
    return this.#downCount + this.#pauseCount > 0;
  }

  /** Whether the node has been running since `ms` without being stopped or paused. */
  isUndisturbedSince(ms: number): boolean {
    return !this.isHeld && this.member.isRunning && this.#lastDisturbedMs <= ms;
  }

  /**
   * Sends SIGKILL or SIGTERM, and resolves once the node has exited. Every call needs a matching `bringUp`.
   * @throws if the node does not exit in time after SIGTERM; it is then not held down.
   */
  async takeDown(how: "kill" | "stop"): Promise<void> {
    this.#downCount++;
    if (how === "kill") return await this.member.kill();
    this.#isStopping = true;
    try {
      await this.member.stop();
    } catch (error) {
      this.bringUp();
      throw error;
    } finally {
      this.#isStopping = false;
    }
  }

  bringUp(): void {
    this.#downCount--;
    if (this.#downCount === 0) this.start();
  }

  /** Sends SIGSTOP. Every call needs a matching `resume`. */
  pause(): void {
    this.#pauseCount++;
    // Do not pause a node that is stopping, because its shutdown is timed.
    if (this.member.isRunning && !this.#isStopping) this.member.pause();
  }

  resume(): void {
    this.#pauseCount--;
    this.#lastDisturbedMs = performance.now();
    if (this.#pauseCount === 0) this.member.resume();
  }

  /** Starts the node unless it is running or held down. */
  start(): void {
    if (this.member.isRunning || this.#downCount > 0) return;
    this.#lastDisturbedMs = performance.now();
    this.member.start();
    if (this.#pauseCount > 0) this.member.pause();
  }
}

/** Restarts nodes that exit on their own, until `signal` is aborted. Reports each such exit to `onExit`. */
export async function supervise(
  controls: readonly NodeControl[],
  onExit: (exit: UnexpectedExit) => void,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    for (const control of controls) {
      for (const text of control.member.takeCrashes()) {
        onExit({ member: control.member, text });
        await delay(restartAfterMs);
        control.start();
      }
    }
    await delay(pollIntervalMs);
  }
}
