/** Keeps a process running for one directory: restarts it with back-off, and reports each problem of the disk once. */

import { systemClock } from "../../base/clock.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { NodeAlert } from "../../peers/streams/node-alert.ts";
import { exitCodes } from "../../process/exit-codes.ts";
import type { ServerSettings } from "../settings/server-settings.ts";
import { type DiskExit, DiskProcess } from "./disk-process.ts";
import { type InspectedDisk, manifestOf } from "./disk-rules.ts";
import type { DiskState } from "./inspect-disk.ts";
import { type FromDisk, heartbeatMs, type RunMessage } from "./messages.ts";

export interface SupervisedDiskOptions {
  readonly path: string;
  readonly settings: ServerSettings;
  readonly logger: Logger;
  /** Called after each message of the process, and with undefined after its exit. */
  readonly onEvent: (message: FromDisk | undefined) => void;
}

/**
 *   inspecting ──► idle ──run──► opening ──► running
 *        ▲                                      │ exit, as from any phase
 *        └─────────── back-off ◄── exited ◄─────┘
 */
export type DiskPhase = "inspecting" | "idle" | "opening" | "running" | "exited";

const firstRestartMs = 1000;
const maxRestartMs = 60_000;
/** After this many heartbeat intervals of serving, a crash is not taken for a repetition of the last one. */
const stableTicks = 60;

export class SupervisedDisk implements InspectedDisk {
  readonly path: string;
  process: DiskProcess;
  phase: DiskPhase = "inspecting";
  /** The latest knowledge of the directory, also from an earlier process. */
  state: DiskState | undefined;
  /** Whether the node in `state` has been told to run. */
  isAccepted = false;
  /** Why the disk is not in use. It stays set across restarts, until the node serves. */
  problem: string | undefined;
  readonly #options: SupervisedDiskOptions;
  #removedNodeId: string | undefined;
  #restartMs = firstRestartMs;
  #healthyTicks = 0;
  #cancelRestart: (() => void) | undefined;
  #isStopping = false;

  constructor(options: SupervisedDiskOptions) {
    this.path = options.path;
    this.#options = options;
    this.process = this.#spawn();
  }

  /** Whether the directory holds a node that the cluster has removed. */
  get isRemoved(): boolean {
    return this.#removedNodeId !== undefined && this.#removedNodeId === manifestOf(this)?.nodeId;
  }

  /** The machine's other nodes report it. A removal is the operator's own choice, and raises none. */
  get alert(): NodeAlert | undefined {
    if (this.problem === undefined || this.isRemoved || this.process.isServing) return undefined;
    return { code: "disk-unused", path: this.path, message: this.problem };
  }

  run(message: Omit<RunMessage, "type" | "nodeId">): void {
    this.phase = "opening";
    this.isAccepted = true;
    this.process.send({ type: "run", nodeId: manifestOf(this)?.nodeId, ...message });
  }

  /** Logs the problem unless it is the current one. */
  report(problem: string): void {
    if (problem !== this.problem) this.#options.logger.warn(`${this.path} is not in use: ${problem}`);
    this.problem = problem;
  }

  /** Call it once per heartbeat interval. */
  tick(): void {
    if (this.phase === "exited") return;
    this.process.tick();
    this.#healthyTicks = this.process.isHealthy ? this.#healthyTicks + 1 : 0;
    if (this.#healthyTicks === stableTicks) this.#restartMs = firstRestartMs;
  }

  /** Kills the process, which resets its clients' connections. The next one starts when the kernel lets this one exit. */
  abandon(): void {
    const reason = `it has not responded for ${(this.process.silentTicks * heartbeatMs) / 1000} s`;
    this.state ??= { type: "unreadable", reason };
    this.report(reason);
    this.process.kill(reason);
  }

  stopRestarting(): void {
    this.#isStopping = true;
    this.#cancelRestart?.();
  }

  #spawn(): DiskProcess {
    const { settings, logger, onEvent } = this.#options;
    const process = new DiskProcess(this.path, (message) => {
      this.#receive(message);
      onEvent(message);
    });
    logger.info({ directory: this.path, pid: process.child.pid }, "started the process of a disk");
    this.phase = "inspecting";
    process.send({ type: "inspect", settings });
    void process.exited.then((exit) => {
      this.phase = "exited";
      if (!this.#isStopping) this.#restartAfter(exit);
      onEvent(undefined);
    });
    return process;
  }

  #receive(message: FromDisk): void {
    // An inspection can cross the order to run.
    if (message.type === "inspected" && (this.phase === "inspecting" || this.phase === "idle")) {
      const before = manifestOf(this)?.nodeId;
      this.state = message.state;
      this.isAccepted &&= manifestOf(this)?.nodeId === before;
      this.phase = "idle";
    }
    if (message.type === "opened" && this.state !== undefined && "location" in this.state) {
      this.state = { type: "member", location: this.state.location, directory: message.directory };
      this.phase = "running";
    }
    if (this.problem !== undefined && this.process.isHealthy) {
      this.#options.logger.warn(`${this.path} is in use again`);
      this.problem = undefined;
    }
  }

  /** The process of a removed node is restarted too, but only to notice a new disk. */
  #restartAfter({ code, reason }: DiskExit): void {
    if (code === exitCodes.removed.code) this.#removedNodeId = manifestOf(this)?.nodeId;
    this.state ??= { type: "unreadable", reason };
    this.report(
      this.isRemoved
        ? `its node ${this.#removedNodeId} was removed from the cluster. Take the directory out of the command, or put a new disk there`
        : reason,
    );
    this.#cancelRestart = systemClock.after(this.#restartMs, () => {
      this.process = this.#spawn();
    });
    this.#restartMs = Math.min(2 * this.#restartMs, maxRestartMs);
  }
}
