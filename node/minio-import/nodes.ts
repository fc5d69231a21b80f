/**
 * Runs the node of every disk in this process, without client ports. So no client sees a part of the data, and all disks
 * take replicas from the first version on.
 */

import { systemClock } from "../base/clock.ts";
import { DepositoError, hasCode } from "../base/errors.ts";
import { sleep } from "../base/flow/abort.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import { createMetrics } from "../base/telemetry/metrics.ts";
import { choosePeerPort, founderId } from "../server/choose-manifest.ts";
import { inspectDirectory } from "../server/directory/inspect-directory.ts";
import type { ServerDirectory } from "../server/directory/server-directory.ts";
import { updateManifest } from "../server/directory/write-directory.ts";
import type { KnownDisk } from "../server/disks/messages.ts";
import { newDiskDirectory, withDisks, withPeerPort } from "../server/disks/new-disk.ts";
import { type AdjustDirectory, openServer } from "../server/open-server.ts";
import { refusal } from "../server/refusal.ts";
import { runServer } from "../server/run-server.ts";
import type { ServerSettings } from "../server/settings/server-settings.ts";
import type { Service } from "../service/service.ts";
import { type Environment, systemEnvironment } from "../startup/environment.ts";
import { createNetwork } from "../startup/network.ts";
import { isTemporary } from "../startup/prepare-service.ts";
import type { Job } from "./job.ts";

const pollMs = 50;
const warnAtAttempt = 400;
const smallBytes = 4 << 20;
const environment: Environment = {
  ...systemEnvironment,
  newMetrics: createMetrics,
  // The import reads nothing twice, so caches would only make its memory grow with the number of objects and disks.
  storage: {
    logWriteBufferBytes: smallBytes,
    logCacheBytes: smallBytes,
    catalogWriteBufferBytes: smallBytes,
    catalogCacheBytes: smallBytes,
  },
  blobCacheBytes: 0,
  network: createNetwork(async () => async () => undefined),
};

export class Nodes implements AsyncDisposable {
  readonly #job: Job;
  readonly #logger: Logger;
  readonly #die: (error: unknown) => void;
  readonly #stop = new AbortController();
  readonly #failure = new AbortController();
  readonly #running: Promise<void>[] = [];
  readonly #known: KnownDisk[] = [];
  /** Aborts when the job is stopped, or a node has ended by itself. */
  readonly signal: AbortSignal;

  constructor(job: Job, logger: Logger, die: (error: unknown) => void) {
    [this.#job, this.#logger, this.#die] = [job, logger, die];
    this.signal = AbortSignal.any([job.stop, this.#failure.signal]);
  }

  /** Founds the cluster, or continues it. Resolves to the founder's service once every disk is a member. */
  async start(digest: string): Promise<Service> {
    const { directories, stored, settings, network, config } = this.#job;
    const first = stored.find(({ manifest }) => manifest.nodeId === founderId)?.layout.root ?? directories[0];
    const listed = stored.flatMap(({ manifest }) => [founderId, ...manifest.disks.map(({ nodeId }) => nodeId)]);
    if (!listed.every((id) => stored.some(({ manifest }) => manifest.nodeId === id)))
      throw refusal("the import began with other directories: name the same ones, or run deposito reset on all");
    const minioImport = { isFinished: false, digest };
    const services = new Map<string, Service>();
    for (const { layout, manifest } of stored)
      await this.#run(layout.root, withPeerPort(settings, manifest.peerPort), services);
    const sibling =
      stored.find(({ layout }) => layout.root === first) ??
      (await this.#run(first as string, settings, services, async (planned) => ({
        ...planned,
        manifest: { ...planned.manifest, minioImport },
      })));
    const serviceOf = (id: string): Promise<Service> =>
      this.until(async () => services.get(id) ?? Promise.reject(new DepositoError("no-quorum", `${id} is starting`)));
    const service = await serviceOf(founderId);
    for (const path of directories.filter((each) => !this.#known.some((disk) => disk.path === each))) {
      const reserved = this.#known.map(({ peerPort }) => peerPort);
      const peerPort = await choosePeerPort(settings, network, reserved);
      const initial = newDiskDirectory({ path, peerPort }, { sibling, known: this.#known }, settings, network);
      await this.#run(path, withPeerPort(settings, peerPort), services, async (planned) => ({
        ...planned,
        ...initial,
      }));
      // One at a time, because the founder serves only a few snapshots at once.
      await serviceOf(initial.manifest.nodeId);
    }
    for (const path of directories) await updateManifest(path, (manifest) => withDisks(manifest, this.#known));
    await this.until(async () => {
      const { nodes } = await service.clusterStatus();
      const joined = nodes.filter(({ member, condition, status }) => {
        const isSettled = status !== undefined && (status.takesBytes || status.freeBytes < config.limits.minFreeBytes);
        return services.has(member.id) && !member.isStarting && condition === "up" && isSettled;
      });
      if (joined.length < directories.length)
        throw new DepositoError("not-enough-nodes", `${joined.length} of ${directories.length} disks have joined`);
      // An earlier release may have begun the import, at a level that lacks some of what is imported now.
      await service.raiseLevel();
    });
    return service;
  }

  /** Repeats `step` while the cluster is not ready for it. @throws the reason of `signal`, and any other error */
  async until<T>(step: () => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      try {
        this.signal.throwIfAborted();
        return await step();
      } catch (error) {
        this.signal.throwIfAborted();
        if (!isTemporary(error) && !hasCode(error, "not-enough-nodes")) throw error;
        if (attempt === warnAtAttempt) this.#logger.warn({ error: String(error) }, "the import is waiting");
        await sleep(systemClock, pollMs, this.signal);
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort(new DepositoError("no-quorum", "this node is stopping"));
    await Promise.all(this.#running);
  }

  async #run(
    path: string,
    settings: ServerSettings,
    services: Map<string, Service>,
    adjust?: AdjustDirectory,
  ): Promise<ServerDirectory> {
    // Only these nodes may run on an unfinished import. The ordinary start that follows gives the warnings.
    const inspection = { ...(await inspectDirectory(path, settings)), minio: undefined };
    const opened = await openServer({ ...settings, warnings: [] }, inspection, adjust);
    const { nodeId, peerPort } = opened.directory.manifest;
    this.#known.push({ nodeId, path, peerPort });
    const running = runServer(opened, {
      environment,
      logger: this.#logger.child({ node: nodeId }),
      stop: this.#stop.signal,
      die: this.#die,
      print: () => undefined,
      prepare: async (service) => void services.set(nodeId, service),
    });
    this.#running.push(running.catch((error: unknown) => this.#failure.abort(error)));
    return opened.directory;
  }
}
