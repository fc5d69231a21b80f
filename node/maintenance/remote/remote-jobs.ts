/**
 * Starts the jobs for each remote while this node leads, and stops them when it does not. This is the only file of the
 * folder that a cluster without remotes loads, and it has no timer.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import type { RemoteId, RemoteRecord } from "../../catalog/model/remote-types.ts";
import { readRemotes } from "../../catalog/remotes/read-remotes.ts";
import type { RemoteJobOptions } from "./run-jobs.ts";

export class RemoteJobs {
  readonly #options: RemoteJobOptions;
  readonly #stoppers = new Map<RemoteId, AbortController>();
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
    const ids = records.map(({ id }) => id);
    const led = replication.raft().role === "leader" ? records.filter(({ state }) => state !== "lost") : [];
    this.#stopAllBut(led.map(({ id }) => id));
    for (const id of this.#known.filter((known) => !ids.includes(known))) {
      remotes.forget(id);
      backupMemory.forget(id);
    }
    this.#known = ids;
    for (const record of led) if (!this.#stoppers.has(record.id)) this.#startJobs(record);
  }

  #startJobs(record: RemoteRecord): void {
    const stopper = new AbortController();
    this.#stoppers.set(record.id, stopper);
    const run: Promise<void> = import("./run-jobs.ts")
      .then(({ runJobs }) => runJobs(this.#options, record, stopper.signal))
      .catch(this.#options.onFatal)
      .finally(() => this.#runs.delete(run));
    this.#runs.add(run);
  }

  #stopAllBut(kept: readonly RemoteId[]): void {
    for (const [id, stopper] of this.#stoppers) {
      if (kept.includes(id)) continue;
      this.#stoppers.delete(id);
      stopper.abort(new DepositoError("no-quorum", "this node has stopped working on the remote"));
    }
  }
}
