/** Watches the stores while several clusters use them. No cluster may cost another's point its objects. */

import { backupKey } from "../../../node/remote/backups/backup-object.ts";
import { assertCheck, guard, Violation } from "../checkers/violation.ts";
import { type BackedUpStore, findingsOf } from "../points/point-checks.ts";
import { restoreCatalog } from "../points/restore-point.ts";
import type { SimulatedBucket } from "../remote/simulated-bucket.ts";
import { effects } from "../remote/simulated-store.ts";
import { openStore } from "./open-store.ts";
import { coverIdOf, type Server } from "./server.ts";
import { StatusChecks } from "./status-checks.ts";

export class SharedStores {
  /** The server that the operator keeps. */
  kept: Server;
  /** Set while a clone of `kept` runs. */
  clone: Server | undefined;
  readonly #store: BackedUpStore;
  readonly #statuses = new Map<Server, StatusChecks>();
  readonly #running = new Set<Server>();
  /** The last server that wrote each cover. */
  readonly #writers = new Map<string, Server>();
  /** The objects that each cover was found to need. */
  readonly #neededKeys = new WeakMap<Buffer, readonly string[]>();

  constructor(store: BackedUpStore, first: Server) {
    this.#store = store;
    this.kept = first;
    this.add(first);
    this.start(first);
  }

  /** Call it as soon as the server's disks exist, because it misses all that happens until its start. */
  add(server: Server): void {
    const { world } = this.#store;
    this.#statuses.set(server, new StatusChecks(this.#store, server));
    server.cluster.watchRequest =
      ({ bucket, verb, keys }) =>
      () => {
        if (effects[verb] === "read") return;
        for (const [other, status] of this.#statuses)
          if (other !== server) status.noteForeignWrite(bucket, { isRunning: this.#running.has(other) });
        for (const key of keys.filter((each) => coverIdOf(each) !== undefined))
          if (effects[verb] === "write") this.#writers.set(key, server);
          else guard(world, () => this.#beforeDelete(server, bucket, key));
      };
  }

  start(server: Server): void {
    this.#running.add(server);
    server.start();
  }

  stop(server: Server): void {
    this.#running.delete(server);
    server.stop();
  }

  statusOf(server: Server): StatusChecks {
    const status = this.#statuses.get(server);
    if (status === undefined) throw new RangeError(`${server.name} was not added`);
    return status;
  }

  /** The ids of the covers in the bucket that another server has written, and that the kept one does not list. */
  unknownIn({ memory }: SimulatedBucket): readonly string[] {
    const ofOthers = [...memory.objects.keys()].filter((key) => (this.#writers.get(key) ?? this.kept) !== this.kept);
    const listed = this.kept.backup.backups.map(({ id }) => id);
    return ofOthers.flatMap((key) => coverIdOf(key) ?? []).filter((id) => !listed.includes(id));
  }

  /** Checks the status of each running server, and that each point in the kept one's stores has its objects. */
  async verify(): Promise<void> {
    for (const server of this.#running) await this.statusOf(server).verify();
    for (const bucket of this.kept.stores) await this.#verifyObjects(bucket);
  }

  #beforeDelete(server: Server, bucket: SimulatedBucket, key: string): void {
    if (server !== this.clone || !this.kept.stores.includes(bucket) || !bucket.memory.objects.has(key)) return;
    assertCheck("PointsKept", !this.kept.backup.backups.some(({ id }) => backupKey(id) === key), () => {
      return `a clone deletes ${key} on ${bucket.name}, which its running original keeps`;
    });
  }

  async #verifyObjects(bucket: SimulatedBucket): Promise<void> {
    const store = bucket.frozen();
    for (const [key, bytes] of store.objects) {
      const id = coverIdOf(key);
      if (id === undefined) continue;
      const restore = async () => {
        const { secrets, coverOf } = await openStore(this.#store, this.kept.backup, store);
        return findingsOf(id, await coverOf(id), (await restoreCatalog(store, secrets, id)).catalog).neededKeys;
      };
      const where = `${bucket.name} has ${key} of ${this.#writers.get(key)?.name}`;
      const needed =
        this.#neededKeys.get(bytes) ??
        (await restore().catch((cause: unknown) => {
          throw new Violation("PointsRestore", `${where}: ${String(cause)}`, { cause });
        }));
      this.#neededKeys.set(bytes, needed);
      const absent = needed.filter((each) => !store.objects.has(each));
      assertCheck("PointsKept", absent.length === 0, () => `${where}, but no longer ${absent.join()}`);
    }
  }
}
