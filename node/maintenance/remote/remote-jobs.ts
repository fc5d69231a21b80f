/**
 * Starts the jobs for each remote and mirror while this node leads, and stops them when it does not. This is the only file of the
 * folder that a cluster without remotes loads, and it has no timer.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import type { RemoteId, RemoteRecord } from "../../catalog/model/remote-types.ts";
import { isSwitching, readMirrors } from "../../catalog/remotes/mirrors.ts";
import { readRemotes } from "../../catalog/remotes/read-remotes.ts";
import type { RemoteJobOptions } from "./run-jobs.ts";

type Run = (signal: AbortSignal) => Promise<void>;

export class RemoteJobs {
  readonly #options: RemoteJobOptions;
  readonly #stoppers = new Map<string, AbortController>();
  /** Includes the runs that were stopped and have not ended yet. */
  readonly #runs = new Set<Promise<void>>();
  #known: readonly RemoteId[] = [];
  #unsubscribe: (() => void) | undefined;

  constructor(options: RemoteJobOptions) {
    this.#options = options;
  }

  start(): void {
    this.#unsubscribe ??= this.#options.replication.onClusterChange(() => this.#update());
    this.#update();
  }

  async close(): Promise<void> {
    this.#unsubscribe?.();
    this.#stopAllBut([]);
    await Promise.all(this.#runs);
  }

  #update(): void {
    const { replication, remotes, backupMemory, onFatal } = this.#options;
    let records: readonly RemoteRecord[];
    try {
      records = readRemotes(replication.catalog);
    } catch (error) {
      // The catalog closes before this does when the node stops.
      if (!hasCode(error, "no-quorum")) onFatal(error);
      return this.#stopAllBut([]);
    }
    const mirrors = readMirrors(replication.catalog);
    const ids = [...records, ...mirrors.map(({ mirror }) => mirror)].map(({ id }) => id);
    // The key changes with whatever the jobs take for fixed. A backup gets another name when a mirror takes its place.
    const wanted = new Map<string, Run>();
    if (replication.raft().role === "leader") {
      for (const record of records.filter((each) => each.state !== "lost" && !isSwitching(each)))
        wanted.set(`${record.id} ${record.name}`, async (signal) =>
          (await import("./run-jobs.ts")).runJobs(this.#options, record, signal),
        );
      for (const found of mirrors) {
        // A round opens its mirror once, which sets the rate limit, and may then take days.
        const { id, url, bucket, prefix, settings } = found.mirror;
        wanted.set(JSON.stringify([id, url, bucket, prefix, settings.maxBytesPerSecond]), async (signal) =>
          (await import("../mirror/mirror-job.ts")).runMirror(this.#options, found, signal),
        );
      }
    }
    this.#stopAllBut([...wanted.keys()]);
    for (const id of this.#known.filter((known) => !ids.includes(known))) {
      remotes.forget(id);
      backupMemory.forget(id);
    }
    this.#known = ids;
    for (const [key, run] of wanted) if (!this.#stoppers.has(key)) this.#start(key, run);
  }

  #start(key: string, run: Run): void {
    const stopper = new AbortController();
    this.#stoppers.set(key, stopper);
    const running: Promise<void> = run(stopper.signal)
      .catch(this.#options.onFatal)
      .finally(() => this.#runs.delete(running));
    this.#runs.add(running);
  }

  #stopAllBut(kept: readonly string[]): void {
    for (const [key, stopper] of this.#stoppers) {
      if (kept.includes(key)) continue;
      this.#stoppers.delete(key);
      stopper.abort(new DepositoError("no-quorum", "this node has stopped working on the remote"));
    }
  }
}
