/** The supervisor's handle on the process of one disk: exchanges messages with it, and tracks how well it responds. */

import type { Socket } from "node:net";
import { version } from "../../base/version.ts";
import type { NodeAlert } from "../../peers/streams/node-alert.ts";
import type { ClientPort } from "../../startup/listen.ts";
import { type Exit, exitText, NodeProcess } from "../node-process.ts";
import type { Receiver } from "./dispatcher.ts";
import type { FromDisk, NodeStatus, ToDisk } from "./messages.ts";
import { diskProcessVariable } from "./messages.ts";

export interface DiskExit extends Exit {
  readonly reason: string;
}

/** After this many heartbeat intervals without one, a process counts as unresponsive. */
const unresponsiveTicks = 3;

export class DiskProcess implements Receiver {
  readonly exited: Promise<DiskExit>;
  /** Set once it has exited. */
  exit: DiskExit | undefined;
  status: NodeStatus = { openPorts: [], isReady: false, isStalled: false };
  /** Counted instead of measured, so that a pause of the whole machine is not taken for silence. */
  silentTicks = 0;
  readonly child: NodeProcess;
  #hasStarted = false;
  #isShedding = false;
  #hasAlerts = false;
  #failure: string | undefined;
  readonly #awaited = new Map<FromDisk["type"], PromiseWithResolvers<FromDisk | undefined>>();

  constructor(path: string, onMessage: (message: FromDisk) => void) {
    this.child = new NodeProcess({
      id: path,
      // This program again, so that the node gets the same tuning as a single one.
      program: [...process.execArgv, process.argv[1] as string],
      args: ["server", path],
      stdout: "inherit",
      environment: { [diskProcessVariable]: version },
      onMessage: (message) => {
        this.#receive(message as FromDisk);
        onMessage(message as FromDisk);
      },
    });
    this.child.start();
    this.exited = this.child.exited.then((exit) => {
      this.status = { openPorts: [], isReady: false, isStalled: false };
      for (const { resolve } of this.#awaited.values()) resolve(undefined);
      if (this.child.pid === undefined) this.#failure = `its process cannot be started: ${this.child.stderr}`;
      this.exit = { ...exit, reason: this.#failure ?? `its node exited with ${exitText(exit)}` };
      return this.exit;
    });
  }

  get isResponsive(): boolean {
    return this.silentTicks < unresponsiveTicks;
  }

  /** Whether the node has started, although it may lack a quorum. */
  get isServing(): boolean {
    return this.status.openPorts.includes("s3") && this.isResponsive;
  }

  get isHealthy(): boolean {
    return this.status.isReady && this.isResponsive && !this.status.isStalled;
  }

  /** Call it once per heartbeat interval. Loading the program takes long on a busy machine, and does not count. */
  tick(): void {
    if (this.#hasStarted) this.silentTicks++;
  }

  /** A node that is not ready still ranks above none, because it tells clients why. */
  rank(port: ClientPort): number {
    const { openPorts, isReady } = this.status;
    if (!openPorts.includes(port) || !this.child.isConnected) return 0;
    if (isReady) return this.isHealthy ? 5 : 4;
    if (!this.isResponsive) return 1;
    return this.isServing ? 3 : 2;
  }

  async offer(port: ClientPort, socket: Socket): Promise<boolean> {
    return (await this.ask({ type: "connection", port }, "offer-answered", socket))?.isTaken === true;
  }

  send(message: ToDisk, socket?: Socket): void {
    this.child.send(message, socket);
  }

  /** Resolves to the next message of the type `answer`, or to undefined if the process exits first. */
  async ask<Type extends FromDisk["type"]>(
    message: ToDisk,
    answer: Type,
    socket?: Socket,
  ): Promise<Extract<FromDisk, { type: Type }> | undefined> {
    if (!this.child.isConnected) return undefined;
    const awaited = this.#awaited.get(answer) ?? Promise.withResolvers();
    this.#awaited.set(answer, awaited);
    this.send(message, socket);
    return (await awaited.promise) as Extract<FromDisk, { type: Type }> | undefined;
  }

  /** Call it once per heartbeat interval. See `SharedPorts.shed`. */
  setShedding(isShedding: boolean): void {
    if (isShedding || this.#isShedding) this.send({ type: "shed", isShedding });
    this.#isShedding = isShedding;
  }

  /** Call it once per heartbeat interval. */
  setAlerts(alerts: readonly NodeAlert[]): void {
    if (alerts.length > 0 || this.#hasAlerts) this.send({ type: "alerts", alerts });
    this.#hasAlerts = alerts.length > 0;
  }

  kill(reason: string): void {
    this.#failure ??= reason;
    this.child.signal("SIGKILL");
  }

  #receive(message: FromDisk): void {
    this.#hasStarted = true;
    if (message.type === "heartbeat" || message.type === "inspected") this.silentTicks = 0;
    if (message.type === "status") this.status = message.status;
    if (message.type === "failed") this.#failure ??= message.reason;
    this.#awaited.get(message.type)?.resolve(message);
    this.#awaited.delete(message.type);
  }
}
