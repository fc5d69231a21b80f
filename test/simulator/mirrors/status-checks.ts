/**
 * Reads the status, and restores from each store alone. The restore must give the state at the time that the status
 * names for that store, or that of a newer point of the same server.
 *
 * A server learns only from a probe what another cluster has written to a store. So after such a write, the status may
 * repeat its last answer while the store is silent, and until the next probe has ended. The first probe is at the start.
 */

import type { Service } from "../../../node/service/service.ts";
import type { MemoryRemote } from "../../remote/support/memory-remote.ts";
import { assertCheck, Violation } from "../checkers/violation.ts";
import type { Files } from "../points/file-history.ts";
import type { BackedUpStore } from "../points/point-checks.ts";
import { restorePoint } from "../points/restore-point.ts";
import type { SimulatedBucket } from "../remote/simulated-bucket.ts";
import { openStore } from "./open-store.ts";
import type { Server } from "./server.ts";

/** What the status says about one store, and what the store holds at that instant. */
interface Claim {
  readonly bucket: SimulatedBucket;
  readonly store: MemoryRemote | undefined;
  readonly condition: string;
  readonly until: number | undefined;
}

type Freeze = (bucket: SimulatedBucket) => MemoryRemote | undefined;

/** For a probe's own requests, and for the gossip that brings its result to the other nodes. */
const probeMs = 2500;

export class StatusChecks {
  readonly #store: BackedUpStore;
  readonly #server: Server;
  readonly #freeze: Freeze;
  /** The stores to which another cluster has written, with the time that this server may need to find out. */
  readonly #foreignWrites = new Map<SimulatedBucket, number>();
  readonly #wrongSince = new Map<SimulatedBucket, number>();
  /** What the last restore from each store gave, if the status named a time. */
  readonly #restored = new Map<SimulatedBucket, Files>();
  #last = "";

  constructor(store: BackedUpStore, server: Server, freeze: Freeze = (bucket) => bucket.frozen()) {
    this.#store = store;
    this.#server = server;
    this.#freeze = freeze;
  }

  noteForeignWrite(bucket: SimulatedBucket, { isRunning }: { readonly isRunning: boolean }): void {
    this.#foreignWrites.set(bucket, probeMs + (isRunning ? this.#store.world.plan.remoteTuning.probeEveryMs : 0));
  }

  /** From here on, the server has no excuse for what was written before. */
  noteTakeOver(bucket: SimulatedBucket): void {
    this.#foreignWrites.delete(bucket);
  }

  /** Whether the last status named a time for each store, and each restore had the last change. */
  get hasCaughtUp(): boolean {
    const { stores, history } = this.#server;
    return stores.every((bucket) => history.isPresent(this.#restored.get(bucket) ?? new Map()));
  }

  describe(): string {
    return `The status of ${this.#server.name} says ${this.#last}. ${this.#server.describe()}`;
  }

  async verify(): Promise<void> {
    const response = await this.#server.call((service) => this.#read(service));
    if (response.type !== "done") return;
    this.#last = response.value.map(({ bucket, condition, until }) => `${bucket.name} ${condition} ${until}`).join();
    for (const claim of response.value) {
      this.#restored.delete(claim.bucket);
      try {
        await this.#restore(claim);
        this.#wrongSince.delete(claim.bucket);
      } catch (cause) {
        if (!(cause instanceof Violation)) throw cause;
        const { bucket, condition, until } = claim;
        assertCheck("StatusIsTrue", this.#mayNotKnow(claim), () => {
          return `${this.#server.name} says that ${bucket.name} is ${condition}, and backed up until ${until}: ${cause.message}`;
        });
      }
    }
  }

  async #read(service: Service): Promise<readonly Claim[]> {
    const { remotes } = await service.clusterStatus();
    const { until } = service.backupStatus() ?? {};
    const stores = remotes.flatMap((backup) => [{ ...backup, until }, ...(backup.mirrors ?? [])]);
    return stores.map(({ record, condition, until }) => {
      const bucket = this.#server.bucket(record.name);
      return { bucket, store: this.#freeze(bucket), condition, until };
    });
  }

  async #restore({ bucket, store, until }: Claim): Promise<void> {
    if (until === undefined || store === undefined) return;
    const { world } = this.#store;
    const { secrets, coverOf } = await openStore(this.#store, this.#server.backup, store);
    const { id, files } = await restorePoint(store, secrets);
    const { at, index } = await coverOf(id);
    const allowsGaps = world.plan.faults.includes("fill a remote") && world.plan.mishaps?.length === 0;
    this.#server.history.verify(`point ${id} of ${at}`, files, { at: Math.max(at, until), index }, { allowsGaps });
    this.#restored.set(bucket, files);
    world.coverage.count("times in the status restored");
  }

  #mayNotKnow({ bucket, condition }: Claim): boolean {
    const { nowMs } = this.#store.world.timeline;
    const allowedMs = this.#foreignWrites.get(bucket);
    if (condition === "unknown" || condition === "unreachable") this.#wrongSince.delete(bucket);
    else if (!this.#wrongSince.has(bucket)) this.#wrongSince.set(bucket, nowMs);
    return allowedMs !== undefined && nowMs - (this.#wrongSince.get(bucket) ?? nowMs) < allowedMs;
  }
}
