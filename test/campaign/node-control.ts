import { setTimeout as delay } from "node:timers/promises";
import type { ClusterMember } from "../support/cluster-member.ts";

/** A node that ended although no fault held it down. */
export interface UnexpectedExit {
  readonly member: ClusterMember;
  /** How it ended, and the last it said. */
  readonly text: string;
}

const pollIntervalMs = 50;
/** As a service manager would wait. */
const restartAfterMs = 250;

/**
 * The hands of all faults on one node. Faults overlap: it is down while any of them holds it down, paused while any holds it
 * paused, and runs again when the last one lets go.
 */
export class NodeControl {
  readonly member: ClusterMember;
  #downCount = 0;
  #pauseCount = 0;
  #isStopping = false;
  /** When it was last let go of, or started. */
  #lastDisturbedMs = Number.NEGATIVE_INFINITY;

  constructor(member: ClusterMember) {
    this.member = member;
  }

  get id(): string {
    return this.member.id;
  }
  /** Some fault holds it down or paused. */
  get isHeld(): boolean {
    return this.#downCount + this.#pauseCount > 0;
  }

  /** Whether it has run without a break since then, awake and not held. */
  isUndisturbedSince(ms: number): boolean {
    return !this.isHeld && this.member.isRunning && this.#lastDisturbedMs <= ms;
  }

  /**
   * `kill -9`, or SIGTERM; resolves once it is gone. Every call needs its own `bringUp`.
   * @throws when it did not obey SIGTERM in time; then it is not held down.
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

  /** SIGSTOP. Every call needs its own `resume`. */
  pause(): void {
    this.#pauseCount++;
    // A node that is asked to stop is measured by how long that takes.
    if (this.member.isRunning && !this.#isStopping) this.member.pause();
  }

  resume(): void {
    this.#pauseCount--;
    this.#lastDisturbedMs = performance.now();
    if (this.#pauseCount === 0) this.member.resume();
  }

  /** Starts it unless it runs or is held down. */
  start(): void {
    if (this.member.isRunning || this.#downCount > 0) return;
    this.#lastDisturbedMs = performance.now();
    this.member.start();
    if (this.#pauseCount > 0) this.member.pause();
  }
}

/**
 * Starts nodes again that ended although no fault holds them down, until `end`; hands each such end to `onExit`.
 */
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
