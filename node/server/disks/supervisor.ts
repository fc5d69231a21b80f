/**
 * `deposito server DIR1 DIR2 …`: runs one node for each disk, each in its own process, behind one pair of ports.
 *
 *   clients ─► supervisor ──socket──► disk-node.ts ─► DIR1     dispatcher.ts       who gets a connection
 *              (no disk I/O) ───────► disk-node.ts ─► DIR2     machine.ts          what each disk does
 *                                                              supervised-disk.ts  restarts
 */

import { resolve } from "node:path";
import { repeatEvery, systemClock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { sleep, waitForAbort } from "../../base/flow/abort.ts";
import { setMemoryLimit } from "../../base/memory-budgets.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { exitCodes } from "../../process/exit-codes.ts";
import { releaseMemoryWhenIdle } from "../../process/release-memory.ts";
import { logMinioReadyLine, readyLines } from "../announce.ts";
import type { Importer } from "../import-minio.ts";
import { type MachineNetwork, probeNetwork } from "../machine-network.ts";
import { refusal } from "../refusal.ts";
import { onStopSignal, serverLogger, setUpNodeProcess, type Terminal } from "../run-process.ts";
import { serverConfig } from "../server-config.ts";
import { shareOfMemory } from "../settings/memory-limit.ts";
import type { ServerSettings } from "../settings/server-settings.ts";
import type { DiskProcess } from "./disk-process.ts";
import { findRefusal, manifestOf } from "./disk-rules.ts";
import { Dispatcher } from "./dispatcher.ts";
import { Machine, type MachineOptions } from "./machine.ts";
import { type FromDisk, heartbeatMs } from "./messages.ts";
import { SupervisedDisk } from "./supervised-disk.ts";

/** In heartbeat intervals: how long a process may be silent before it is killed. */
const abandonTicks = 30;
/** In heartbeat intervals: how long the announcement waits for the other disks after the first serves. */
const announceTicks = 8;
const metricsTimeoutMs = 2000;
const drainTimeoutMs = 11_000;
/** Together with the drain, less than the 30 s after which a service manager kills the process. */
const exitTimeoutMs = 17_000;

/**
 * Runs until an exit signal arrives or no disk is left, and then exits the process.
 * @throws {DepositoError} `not-a-member` if every disk was removed from the cluster; any other code if none can run.
 */
export async function runDisks(
  given: ServerSettings,
  directories: readonly string[],
  terminal: Terminal,
  importer: Importer,
): Promise<void> {
  const settings = { ...given, memoryLimit: shareOfMemory(given.memoryLimit, directories.length) };
  setMemoryLimit(settings.memoryLimit);
  const logger = serverLogger(settings);
  const stop = new AbortController();
  onStopSignal(exitCodes.failed.code, (signal) => {
    logger.info({ signal }, "stopping");
    stop.abort(new DepositoError("no-quorum", "this server is stopping"));
  });
  const paths = directories.map((directory) => resolve(directory));
  const reason = findRefusal(
    paths.map((path) => ({ path, state: undefined })),
    [],
  );
  if (reason !== undefined) throw refusal(reason);
  const network = await probeNetwork();
  /** Returns whether every node stopped cleanly. */
  const supervise = async (until: AbortSignal, onMinio?: () => void): Promise<boolean> => {
    const supervisor = new Supervisor({ settings, network, logger, onMinio }, terminal);
    let isClean: boolean;
    try {
      await supervisor.start(paths);
      await Promise.race([waitForAbort(until), supervisor.failed]);
    } finally {
      isClean = await supervisor.stop();
    }
    return isClean;
  };
  const minio = new AbortController();
  let isClean = await supervise(AbortSignal.any([stop.signal, minio.signal]), () => minio.abort());
  if (!stop.signal.aborted)
    await importer.importMinio(settings, logger, setUpNodeProcess(logger, terminal, settings.memoryLimit, stop.signal));
  if (!stop.signal.aborted) isClean = await supervise(stop.signal);
  process.exit(isClean ? exitCodes.done.code : exitCodes.failed.code);
}

class Supervisor {
  readonly #settings: ServerSettings;
  readonly #network: MachineNetwork;
  readonly #logger: Logger;
  readonly #terminal: Terminal;
  readonly #disks: SupervisedDisk[] = [];
  readonly #machine: Machine;
  readonly #dispatcher: Dispatcher;
  readonly #failure = Promise.withResolvers<never>();
  #advancing = Promise.resolve();
  #metrics: Promise<string> | undefined;
  #stopTicking: (() => void) | undefined;
  #servingTicks = 0;
  #isAnnounced = false;
  #isStopping = false;

  constructor(options: Omit<MachineOptions, "disks">, terminal: Terminal) {
    const { settings, network, logger } = options;
    this.#terminal = terminal;
    this.#settings = settings;
    this.#network = network;
    this.#logger = logger;
    this.#machine = new Machine({ ...options, disks: this.#disks });
    const receivers = () => (this.#isHoldingClients ? [] : this.#disks.map(({ process }) => process));
    this.#dispatcher = new Dispatcher({ receivers, clock: systemClock, logger });
  }

  /** Rejects when the directories are refused, or no disk is left. */
  get failed(): Promise<never> {
    return this.#failure.promise;
  }

  /** A new machine serves once it has all its disks, so that the first files get all their replicas at once. */
  get #isHoldingClients(): boolean {
    return (
      this.#machine.isFirstStart && !this.#isAnnounced && this.#hasServingNode && this.#servingTicks < announceTicks
    );
  }

  get #hasServingNode(): boolean {
    return this.#disks.some(({ process }) => process.isServing);
  }

  async start(paths: readonly string[]): Promise<void> {
    for (const port of ["api", "s3"] as const) {
      const { host = this.#network.wildcard, port: number } = this.#settings[port];
      await this.#dispatcher.listen(port, { host, port: number });
    }
    for (const path of paths) {
      const onEvent = (message: FromDisk | undefined) => this.#onEvent(disk, message);
      const disk: SupervisedDisk = new SupervisedDisk({
        path,
        settings: this.#settings,
        logger: this.#logger,
        onEvent,
      });
      this.#disks.push(disk);
    }
    this.#stopTicking = repeatEvery(systemClock, heartbeatMs, () => this.#tick());
  }

  /**
   * Lets the requests in flight finish before any node stops, because they need the other disks. Returns whether every
   * running node stopped cleanly.
   */
  async stop(): Promise<boolean> {
    this.#isStopping = true;
    this.#stopTicking?.();
    this.#dispatcher.close();
    for (const disk of this.#disks) disk.stopRestarting();
    const running = this.#disks.filter(({ phase }) => phase === "running");
    const responsive = this.#disks.map(({ process }) => process).filter(({ isResponsive }) => isResponsive);
    const draining = running.filter(({ process }) => responsive.includes(process));
    await within(drainTimeoutMs, Promise.all(draining.map(({ process }) => process.ask({ type: "drain" }, "drained"))));
    for (const { process } of this.#disks) if (!responsive.includes(process)) process.child.signal("SIGKILL");
    // Limited here, because a process whose disk hangs may outlast even SIGKILL.
    await within(exitTimeoutMs, Promise.all(responsive.map(({ child }) => child.stop())));
    for (const { process } of this.#disks) process.child.signal("SIGKILL");
    const unclean = running.filter(({ process }) => process.exit?.code !== exitCodes.done.code);
    for (const { path, process } of unclean)
      this.#logger.error(`${path} did not stop cleanly: ${process.exit?.reason ?? "it does not respond"}`);
    return unclean.length === 0;
  }

  #onEvent(disk: SupervisedDisk, message: FromDisk | undefined): void {
    if (message?.type === "metrics-wanted") return void this.#sendMetrics(disk.process);
    if (message?.type === "opened") this.#machine.rememberDisks();
    if (message?.type !== "offer-answered") this.#advance();
  }

  #tick(): void {
    if (this.#isStopping) return;
    const isAnyHealthy = this.#machine.readyDirectory !== undefined;
    if (this.#hasServingNode) this.#servingTicks++;
    const alerts = this.#disks.flatMap(({ alert }) => alert ?? []);
    for (const disk of this.#disks) {
      disk.tick();
      const { process, phase } = disk;
      if (phase === "running") process.setShedding(isAnyHealthy && !process.isHealthy);
      if (phase === "running") process.setAlerts(alerts);
      // If no node responds, the machine is more likely overloaded than all its disks hung.
      const isReplaceable = isAnyHealthy || phase !== "running";
      if (phase !== "exited" && isReplaceable && process.silentTicks % abandonTicks === 0 && process.silentTicks > 0)
        disk.abandon();
    }
    this.#advance();
  }

  #advance(): void {
    const step = async (): Promise<void> => {
      if (this.#isStopping) return;
      await this.#machine.advance();
      if (this.#machine.hasFailed) throw this.#failureError();
      this.#announceIfReady();
      this.#dispatcher.dispatch();
    };
    this.#advancing = this.#advancing.then(step).catch((error: unknown) => {
      if (!this.#isStopping) this.#failure.reject(error);
      this.#isStopping = true;
    });
  }

  #failureError(): DepositoError {
    const failed = this.#disks.filter(({ problem }) => problem !== undefined);
    const reasons = [...Map.groupBy(failed, ({ problem }) => problem)].map(
      ([problem, disks]) => `${disks.map(({ path }) => path).join(", ")}: ${problem}`,
    );
    const code = this.#disks.every(({ isRemoved }) => isRemoved) ? "not-a-member" : "config-invalid";
    return new DepositoError(code, `no disk can run. ${reasons.join("; ")}`);
  }

  #announceIfReady(): void {
    const directory = this.#machine.readyDirectory;
    if (this.#isAnnounced || directory === undefined) return;
    const isSettled = ({ process, problem }: SupervisedDisk) => process.isHealthy || problem !== undefined;
    if (!this.#disks.every(isSettled) && this.#servingTicks < announceTicks) return;
    this.#isAnnounced = true;
    this.#machine.finishPreparation();
    releaseMemoryWhenIdle(systemClock);
    const settings = this.#settings;
    const roots = this.#disks.filter(({ phase }) => phase === "running").map(({ path }) => path);
    const lacksTrash = this.#disks.some(({ process }) => process.status.lacksTrash === true);
    const server = { ...serverConfig(settings, directory, this.#network), settings, directory };
    this.#terminal.print(readyLines(server, { lacksTrash }, roots));
    logMinioReadyLine(server, this.#logger);
  }

  /** Scrapes that overlap share one collection. */
  async #sendMetrics(asker: DiskProcess): Promise<void> {
    this.#metrics ??= this.#collectMetrics().finally(() => {
      this.#metrics = undefined;
    });
    asker.send({ type: "machine-metrics", text: await this.#metrics });
  }

  async #collectMetrics(): Promise<string> {
    const open = this.#disks.filter(({ process }) => process.status.openPorts.length > 0);
    const pages = await Promise.all(
      open.map(async (disk) => {
        const page = await within(metricsTimeoutMs, disk.process.ask({ type: "collect-metrics" }, "metrics"));
        return { nodeId: manifestOf(disk)?.nodeId ?? "", text: page?.text ?? "" };
      }),
    );
    return mergeMetrics(pages);
  }
}

/** Resolves to undefined if `work` takes longer than `timeoutMs`. */
async function within<T>(timeoutMs: number, work: Promise<T>): Promise<T | undefined> {
  const done = new AbortController();
  try {
    return await Promise.race([work, sleep(systemClock, timeoutMs, done.signal).then(() => undefined)]);
  } finally {
    done.abort();
  }
}

// Merges the Prometheus metrics of a machine's nodes into one page. The nodes share one address, so a scrape reaches any
// of them, and must get the same series whichever it is.

/** One node's metrics in the Prometheus text format. */
interface NodeMetrics {
  readonly nodeId: string;
  readonly text: string;
}

/** Adds the label `disk`, the node's id, to every sample. The format requires each metric's lines to be adjacent. */
export function mergeMetrics(pages: readonly NodeMetrics[]): string {
  const metrics = new Map<string, { readonly comments: Set<string>; readonly samples: string[] }>();
  for (const { nodeId, text } of pages) {
    let name = "";
    for (const line of text.split("\n")) {
      if (line === "") continue;
      name = /^# (?:HELP|TYPE) (\S+)/.exec(line)?.[1] ?? name;
      const metric = metrics.get(name) ?? { comments: new Set(), samples: [] };
      metrics.set(name, metric);
      if (line.startsWith("#")) metric.comments.add(line);
      else metric.samples.push(withLabel(line, `disk="${nodeId}"`));
    }
  }
  return [...metrics.values()].map(({ comments, samples }) => `${[...comments, ...samples].join("\n")}\n`).join("\n");
}

function withLabel(sample: string, label: string): string {
  return sample.replace(/[{ ]/, (start) => (start === "{" ? `{${label},` : `{${label}} `));
}
