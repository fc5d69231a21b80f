/**
 * Brings a catalog from below `oldestServedLevel` up to date, before the node serves. Every node runs this job beside
 * Raft, and the leader does the work through the log:
 *
 *   save a backup ─► raise-level ─► folders and versions ─► count the files ─► index the keys ─► the node may serve
 *
 * The catalog shows which steps remain, so the next leader goes on where the last one has stopped.
 */

import type { Job, Jobs } from "../base/flow/job.ts";
import type { NodeId } from "../base/ids.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import { currentLevel, firstLevel, oldestServedLevel } from "../catalog/model/level.ts";
import { accessIndexingKey, migrationKey, recountKey } from "../catalog/tables/keys.ts";
import { readLevel } from "../catalog/tables/read-rows.ts";
import type { Replication } from "../consensus/types.ts";
import type { LevelBackup } from "../maintenance/disk/level-backup.ts";
import { indexAccess } from "./access-indexing.ts";
import { countFiles } from "./bucket-count.ts";
import { migrateFoldersAndVersions, type RowMigrationOptions } from "./folder-and-version-rows.ts";

export interface ConversionOptions extends RowMigrationOptions {
  readonly cluster: RowMigrationOptions["cluster"] &
    Pick<Replication, "barrier" | "configuration" | "raft" | "readiness" | "transferLeadership">;
  readonly levelBackup: Pick<LevelBackup, "failure" | "save" | "skipIfNoRoom">;
  readonly jobs: Jobs;
  readonly logger: Logger;
}

/**
 * The steps, in order. Raising the level writes the catalog key of each step that is due, and a step deletes its key
 * when it ends. `countFiles` needs the folders and versions to be migrated first.
 */
const steps = [
  { key: migrationKey, run: migrateFoldersAndVersions },
  { key: recountKey, run: countFiles },
  { key: accessIndexingKey, run: indexAccess },
] as const;

const pollMs = 100;
const logEveryMs = 5000;
/** The least time between two hand-overs. Each blocks the writes of the older nodes for up to an election timeout. */
const handOverEveryMs = 30_000;

export class Conversion {
  readonly #options: ConversionOptions;
  #job: Job | undefined;
  #onWait: ((reason: string) => void) | undefined;
  #loggedAtMs = 0;
  #nextHandOverMs = 0;
  /** What this node is doing as the leader. The node's status carries this text to the other nodes. */
  progress: string | undefined;

  constructor(options: ConversionOptions) {
    this.#options = options;
  }

  get isDone(): boolean {
    const { catalog } = this.#options.cluster;
    return readLevel(catalog) >= oldestServedLevel && steps.every(({ key }) => catalog.get(key) === undefined);
  }

  /**
   * Resolves once this node's catalog is converted, and never if the node stops first. Raft must be running.
   * `onWait` is told again and again what the node waits for.
   */
  run(onWait: (reason: string) => void): Promise<void> {
    this.#onWait = onWait;
    this.#loggedAtMs = this.#options.clock.wallMs();
    const { promise, resolve } = Promise.withResolvers<void>();
    const { jobs, logger } = this.#options;
    const step = async (signal: AbortSignal, job: Job): Promise<number | undefined> => {
      if (this.#isLeader) await this.#lead(signal);
      else this.#report(undefined);
      if (!this.isDone) return pollMs;
      this.progress = undefined;
      logger.info("the metadata is converted");
      void job.close();
      resolve();
      return undefined;
    };
    this.#job = jobs.add({ name: "conversion", step });
    this.#job.wake();
    return promise;
  }

  /** Stops the job, and resolves when no proposal is in flight. The caller must make sure that pending ones settle. */
  async stop(): Promise<void> {
    await this.#job?.close();
  }

  #state(): string {
    const { cluster, gossipOf } = this.#options;
    const { leader } = cluster.raft();
    // The connected nodes that hold up the conversion. The leader counts if its level is below this release's, because
    // such a leader raises the level late, and never while a member is absent.
    const old = this.#connectedBelow((id) => (id === leader ? currentLevel : oldestServedLevel));
    if (old.length > 0)
      return `waiting until the older release stops on ${old.join(", ")}; then only a backup leads back`;
    const progress = this.#isLeader ? this.progress : leader && gossipOf(leader)?.status.conversion;
    return progress ?? cluster.readiness().reasons[0] ?? "waiting for the leader";
  }

  get #isLeader(): boolean {
    return this.#options.cluster.raft().role === "leader";
  }

  /** The highest level that each connected member supports, including this node. */
  #connectedLevels(): ReadonlyMap<NodeId, number> {
    const { cluster, gossipOf } = this.#options;
    const connected = cluster.members().filter(({ id, state }) => state !== "lost" && gossipOf(id)?.alive === true);
    return new Map(connected.map(({ id }) => [id, gossipOf(id)?.status.build?.level ?? firstLevel]));
  }

  #connectedBelow(needed: (id: NodeId) => number): readonly NodeId[] {
    return [...this.#connectedLevels()].flatMap(([id, level]) => (level < needed(id) ? id : []));
  }

  /**
   * Hands the leadership to a node of the older release, which still serves. Repair, expiry and backups are the
   * leader's jobs, and this node does not start them before the conversion.
   */
  #handOver(): void {
    const { cluster, clock } = this.#options;
    const successor = this.#connectedBelow(() => oldestServedLevel).find((id) =>
      cluster.configuration().voters.includes(id),
    );
    if (successor === undefined || clock.wallMs() < this.#nextHandOverMs) return;
    this.#nextHandOverMs = clock.wallMs() + handOverEveryMs;
    cluster.transferLeadership(successor);
  }

  async #lead(signal: AbortSignal): Promise<void> {
    const { catalog } = this.#options.cluster;
    await this.#options.cluster.barrier();
    if (readLevel(catalog) < oldestServedLevel) return await this.#raiseLevel();
    for (const { key, run } of steps) {
      if (catalog.get(key) === undefined) continue;
      for await (const progress of run(this.#options)) {
        if (signal.aborted || !this.#isLeader) return;
        this.#report(progress);
      }
    }
  }

  /**
   * Saves a backup, and then raises the level to the highest that all connected members support. It goes that high
   * because a second raise would replace the backup that leads back to the older release.
   *
   * Absent members are not waited for, because one dead node would keep the store closed. If such a node returns with
   * an older release, it exits when it reaches the log entry of the raise.
   */
  async #raiseLevel(): Promise<void> {
    const { cluster, levelBackup, logger } = this.#options;
    const level = Math.min(currentLevel, ...this.#connectedLevels().values());
    if (level < oldestServedLevel) {
      this.#handOver();
      return this.#report(undefined);
    }
    if (!levelBackup.save()) {
      const { failure } = levelBackup;
      if (!levelBackup.skipIfNoRoom())
        return this.#report(failure ? `cannot save a backup: ${failure}` : "saving a backup");
      // Waiting for space would never end, because users can delete files only once the store serves.
      logger.warn("the disk is too full for a backup of the metadata: converting without one");
    }
    await cluster.propose({ type: "raise-level", level });
  }

  #report(progress: string | undefined): void {
    const { clock, logger } = this.#options;
    this.progress = progress;
    const reason = `converting the metadata of an older release: ${this.#state()}`;
    this.#onWait?.(reason);
    if (clock.wallMs() - this.#loggedAtMs < logEveryMs) return;
    this.#loggedAtMs = clock.wallMs();
    // Logged as a warning, because a server hides lower levels by default, and its operator is waiting for the start.
    logger.warn(reason);
  }
}
