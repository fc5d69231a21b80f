/**
 * The process of one disk. It inspects its directory until the supervisor tells it to run, and then runs an ordinary
 * node there. All access to the disk happens here, so a disk that hangs blocks no other process.
 */

import { stat } from "node:fs/promises";
import type { Socket } from "node:net";
import { repeatEvery, systemClock } from "../../base/clock.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { sleep } from "../../base/flow/abort.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { version } from "../../base/version.ts";
import { machineOf } from "../../catalog/placement/machines.ts";
import type { NodeAlert } from "../../peers/streams/node-alert.ts";
import { exitCodes } from "../../process/exit-codes.ts";
import { forceExit } from "../../process/force-exit.ts";
import { releaseMemoryWhenIdle } from "../../process/release-memory.ts";
import { systemEnvironment } from "../../startup/environment.ts";
import { type Inspection, inspectDirectory } from "../directory/inspect-directory.ts";
import { serverLayout } from "../directory/server-directory.ts";
import { updateManifest } from "../directory/write-directory.ts";
import { type OpenServer, openServer } from "../open-server.ts";
import { openWithPeers } from "../peer-list/find-cluster.ts";
import { runWithPeers } from "../peer-list/rejoin.ts";
import type { WaitOptions } from "../peer-list/waiting-port.ts";
import { refusal } from "../refusal.ts";
import { type ProcessControl, runNodeProcess, serverLogger, type Terminal } from "../run-process.ts";
import type { ServerSettings } from "../settings/server-settings.ts";
import { inspectDisk } from "./inspect-disk.ts";
import {
  diskProcessVariable,
  type FromDisk,
  heartbeatMs,
  type NodeStatus,
  type RunMessage,
  type ToDisk,
} from "./messages.ts";
import { withDisks } from "./new-disk.ts";
import { SharedPorts } from "./shared-ports.ts";

const drainMs = 10_000;
/** A node that is not ready is asked this often, so that it gets connections soon after it is. */
const readinessPollMs = 200;

/** Runs until the supervisor stops this process or disappears. */
export async function runDiskNode(path: string, terminal: Terminal): Promise<void> {
  if (process.env[diskProcessVariable] !== version)
    throw refusal(`deposito ${version} was installed while another release was running: restart the server`);
  if (process.send === undefined) throw refusal(`${diskProcessVariable} is set, but no server supervises this process`);
  const node = new DiskNode(path);
  process.on("message", (message: ToDisk, socket) => node.receive(message, socket as Socket | undefined));
  const settings = await node.settings;
  const logger = serverLogger(settings).child({ directory: path });
  await runNodeProcess(logger, terminal, settings.memoryLimit, (control) =>
    node.run(settings, logger, control).catch(reportAndExit),
  );
}

function send(message: FromDisk): Promise<unknown> {
  // A message fails only if the supervisor is gone, and then this process is already stopping.
  return new Promise((resolve) => process.send?.(message, resolve));
}

/** Leaves the reporting of expected errors to the supervisor, which does not repeat them at each restart. */
async function reportAndExit(error: unknown): Promise<never> {
  if (!(error instanceof DepositoError || (error instanceof Error && "syscall" in error))) throw error;
  await send({ type: "failed", reason: error.message });
  forceExit(hasCode(error, "not-a-member") ? exitCodes.removed.code : exitCodes.failed.code);
}

class DiskNode {
  readonly #path: string;
  readonly #settings = Promise.withResolvers<ServerSettings>();
  readonly #run = Promise.withResolvers<RunMessage>();
  readonly #ports = new SharedPorts({
    onChange: () => this.#reportStatus(),
    machineMetrics: () => {
      void send({ type: "metrics-wanted" });
      return this.#machineMetrics.promise;
    },
  });
  #machineMetrics = Promise.withResolvers<string>();
  #isPrepared = false;
  #isStalled = false;
  #domains: NodeStatus["domains"];
  #lacksTrash: boolean | undefined;
  #reported = "";
  #alerts: readonly NodeAlert[] = [];

  constructor(path: string) {
    this.#path = path;
  }

  get settings(): Promise<ServerSettings> {
    return this.#settings.promise;
  }

  receive(message: ToDisk, socket: Socket | undefined): void {
    switch (message.type) {
      case "inspect":
        return this.#settings.resolve(message.settings);
      case "run":
        return this.#run.resolve(message);
      case "remember":
        return void updateManifest(this.#path, (manifest) => withDisks(manifest, message.disks)).catch(reportAndExit);
      case "connection": {
        const isTaken = socket !== undefined && this.#ports.openPorts.includes(message.port);
        // Sent before the first read: if this process dies without an answer, another node gets the connection.
        void send({ type: "offer-answered", isTaken });
        return isTaken ? this.#ports.accept(message.port, socket) : void socket?.destroy();
      }
      case "alerts":
        this.#alerts = message.alerts;
        return;
      case "shed":
        return this.#ports.shed(message.isShedding);
      case "collect-metrics":
        return void this.#ports.metrics?.metrics().then((text) => send({ type: "metrics", text }));
      case "machine-metrics":
        this.#machineMetrics.resolve(message.text);
        this.#machineMetrics = Promise.withResolvers();
        return;
      case "drain":
        return void this.#ports.drain(drainMs).then(() => send({ type: "drained" }));
    }
  }

  async run(inspectSettings: ServerSettings, logger: Logger, control: ProcessControl): Promise<void> {
    void send({ type: "started" });
    const run = await this.#inspectUntilRun(inspectSettings, control.stop);
    if (run === undefined) return;
    const options = { ...control, logger, environment: { ...systemEnvironment, network: this.#ports.network } };
    let isOpen = false;
    const open = async (): Promise<OpenServer> => {
      const inspection = await inspectDirectory(this.#path, run.settings);
      // Without this, a member that was unmounted just now would found a cluster of its own.
      if (isOpen ? inspection.stored === undefined : inspection.stored?.manifest.nodeId !== run.nodeId)
        throw refusal("it changed while its node was starting");
      const opened = await this.#open(inspection, isOpen ? { settings: run.settings, disks: run.disks } : run, options);
      void send({ type: "opened", directory: opened.directory });
      if (!isOpen) {
        releaseMemoryWhenIdle(systemClock);
        this.#watch(control.stop).catch(reportAndExit);
      }
      isOpen = true;
      return opened;
    };
    await runWithPeers(open, {
      ...options,
      machineAlerts: () => this.#alerts,
      onOwnRecord: (record) => {
        this.#domains = { zone: record.zone, machine: machineOf(record) };
      },
      onReady: ({ lacksTrash }) => {
        this.#lacksTrash = lacksTrash;
        this.#isPrepared = true;
        this.#reportStatus();
      },
    });
  }

  async #open(
    inspection: Inspection,
    { settings, initial, disks }: Pick<RunMessage, "settings" | "initial" | "disks">,
    options: WaitOptions,
  ): Promise<OpenServer> {
    const open = (found: ServerSettings) =>
      openServer(found, inspection, async (planned) => {
        const directory = { ...planned, ...initial };
        return { ...directory, manifest: withDisks(directory.manifest, disks) };
      });
    if (initial !== undefined || inspection.stored !== undefined || settings.peerList === undefined)
      return await open(settings);
    // The wait for the other machines has no limit, and the supervisor kills a silent process.
    const stopBeating = repeatEvery(systemClock, heartbeatMs, () => void send({ type: "heartbeat" }));
    return await openWithPeers(settings, inspection, open, options).finally(stopBeating);
  }

  async #inspectUntilRun(settings: ServerSettings, stop: AbortSignal): Promise<RunMessage | undefined> {
    while (!stop.aborted) {
      void send({ type: "inspected", state: await inspectDisk(this.#path, settings) });
      const run = await Promise.race([this.#run.promise, sleep(systemClock, heartbeatMs, stop)]);
      if (run !== undefined) return run;
    }
    return undefined;
  }

  /**
   * Sends a heartbeat after each look at the disk, so the heartbeats cease if the disk, the thread pool or the event loop
   * hangs. Rejects if the directory is gone: the node's open files would hide that.
   */
  async #watch(stop: AbortSignal): Promise<void> {
    const { manifest } = serverLayout(this.#path);
    /** The applied index at the previous heartbeat, if entries were waiting then. */
    let waitingAt: number | undefined;
    for (;;) {
      await stat(manifest);
      void send({ type: "heartbeat" });
      const raft = this.#ports.node?.replication.raft();
      this.#isStalled = raft !== undefined && raft.applied === waitingAt;
      waitingAt = raft !== undefined && raft.last.index > raft.applied ? raft.applied : undefined;
      for (let leftMs = heartbeatMs; leftMs > 0;) {
        const pauseMs = this.#reportStatus() ? leftMs : readinessPollMs;
        await sleep(systemClock, pauseMs, stop);
        if (stop.aborted) return;
        leftMs -= pauseMs;
      }
    }
  }

  /** Returns whether the node is ready. */
  #reportStatus(): boolean {
    const isReady = this.#isPrepared && this.#ports.node?.readiness().ready === true;
    const status = {
      openPorts: this.#ports.openPorts,
      isReady,
      isStalled: this.#isStalled,
      domains: this.#domains,
      lacksTrash: this.#lacksTrash,
    };
    if (JSON.stringify(status) !== this.#reported) void send({ type: "status", status });
    this.#reported = JSON.stringify(status);
    return isReady;
  }
}
