/** A cluster with a backup and mirrors, as its operator sees it. It is the world's own, or a copy or successor of that. */

import type { MirrorRecord, RemoteRecord } from "../../../node/catalog/model/remote-types.ts";
import { backupsPrefix } from "../../../node/remote/layout.ts";
import type { Service } from "../../../node/service/service.ts";
import { assertCheck } from "../checkers/violation.ts";
import { type CallResult, callNode } from "../clients/call-node.ts";
import { remoteCredentials } from "../clients/remote-operator.ts";
import type { FileHistory } from "../points/file-history.ts";
import type { BackedUpStore } from "../points/point-checks.ts";
import { restorePoint } from "../points/restore-point.ts";
import { isCollectable, type SimulatedBucket } from "../remote/simulated-bucket.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { restoreDirectories } from "../scenarios/backup-restore.ts";
import { copyDisks } from "../scenarios/directory-copy.ts";
import { planRestoreFrom } from "../scenarios/remote-restore.ts";
import { settleTimeoutMs, waitUntil } from "../scenarios/wait-until.ts";
import { createTwin, soleMember, type Twin } from "../twin.ts";
import type { World } from "../world.ts";
import { openStore } from "./open-store.ts";

export class Server {
  readonly name: string;
  readonly cluster: World | Twin;
  readonly history: FileHistory;
  readonly buckets: readonly SimulatedBucket[];
  readonly #store: BackedUpStore;
  readonly #random: SeededRandom;

  constructor(store: BackedUpStore, twin?: Twin & Pick<Server, "history" | "buckets">) {
    this.name = `${twin?.label ?? ""}server`;
    this.cluster = twin ?? store.world;
    this.history = twin?.history ?? store.history;
    this.buckets = twin?.buckets ?? store.world.buckets;
    this.#store = store;
    this.#random = new SeededRandom(store.world.plan.seed, this.name);
  }

  get backup(): RemoteRecord {
    const [record] = this.cluster.checks.remotes.records;
    assertCheck("PointsKept", record !== undefined, () => `the remote of ${this.name} is gone`);
    return record;
  }

  get mirrors(): readonly MirrorRecord[] {
    return this.backup.mirrors ?? [];
  }

  /** The buckets of the backup and of the mirrors. Each store has the name of its bucket. */
  get stores(): readonly SimulatedBucket[] {
    return [this.backup, ...this.mirrors].map(({ name }) => this.bucket(name));
  }

  bucket(name: string): SimulatedBucket {
    return this.buckets.find((each) => each.name === name) ?? this.#store.world.bucket(name);
  }

  call<Result>(action: (service: Service) => Promise<Result>): Promise<CallResult<Result>> {
    return callNode(this.cluster, this.#random.pick(this.cluster.nodes).id, action);
  }

  start(): void {
    for (const node of this.cluster.nodes) node.start();
  }

  /** For good. */
  stop(): void {
    for (const node of this.cluster.nodes) {
      node.isKeptDown = true;
      node.crash("kill");
    }
  }

  /** Empties each bucket that is not among the stores, and makes it a mirror. */
  async addMirrors(): Promise<void> {
    for (const bucket of this.buckets.filter((each) => !this.stores.includes(each))) {
      const { name } = bucket;
      const address = { url: "https://remote.example", bucket: name, prefix: "", region: "simulated" };
      // With the longer time, the mirror skips points, as that of a standby does.
      const settings = { copyEveryMs: this.#random.pick([500, 4000]) };
      bucket.empty();
      await waitUntil(this.#store.world, `${name} is a mirror`, settleTimeoutMs, async () => {
        await this.call(({ remotes }) =>
          remotes.mirrors.add({ name, ...address, credentials: remoteCredentials, settings }),
        );
        return this.stores.includes(bucket);
      });
    }
  }

  /** A stopped copy of the machine, with the backup's disk and without the mirrors. No change may be under way. */
  async copy(label: string): Promise<Server> {
    const { world } = this.#store;
    const { cluster, backup } = this;
    const buckets = this.buckets.map((each) => (each.name === backup.name ? each.copy(this.#random.int(1e9)) : each));
    const twin = createTwin(world, cluster.nodes, 0, { label, buckets });
    const history = this.history.fork(twin);
    await copyDisks(cluster.nodes, twin.nodes);
    return this.#serverOf(twin, { history, buckets });
  }

  /** A stopped cluster of one node, as `deposito restore --from-remote --take-over` leaves it. */
  async restoreFrom(bucket: SimulatedBucket, label: string): Promise<Server> {
    const { world } = this.#store;
    const { buckets, backup } = this;
    const twin = createTwin(world, [soleMember(this.#random.pick(this.cluster.nodes))], 0, { label, buckets });
    const store = bucket.frozen();
    const plan = await planRestoreFrom(world, bucket, backup, "take", this.#random);
    const { secrets, coverOf } = await openStore(this.#store, backup, store);
    const [{ files }, { index }] = [await restorePoint(store, secrets, plan.id), await coverOf(plan.id)];
    await restoreDirectories(twin.nodes, plan, this.#random);
    return this.#serverOf(twin, { history: this.history.fork(twin, { files, index }), buckets });
  }

  #serverOf(twin: Twin, parts: Pick<Server, "history" | "buckets">): Server {
    this.#store.clock.add(twin.nodes);
    // Until the twin has applied an entry.
    twin.checks.remotes.records = [this.backup];
    return new Server(this.#store, Object.assign(twin, parts));
  }

  /** What a mirror has beyond the backup, and the covers that it lacks. */
  differences(): readonly string[] {
    const original = this.bucket(this.backup.name).memory.objects;
    const covers = [...original.keys()].filter((key) => key.startsWith(backupsPrefix));
    return this.mirrors.flatMap(({ name }) => {
      const { objects, uploads } = this.bucket(name).memory;
      return [
        ...objects
          .keys()
          .filter((key) => isCollectable(key) && !original.has(key))
          .map((key) => `${name} keeps ${key}`),
        ...uploads.values().map(({ key }) => `${name} keeps an upload of ${key}`),
        ...covers.filter((key) => !objects.has(key)).map((key) => `${name} lacks ${key}`),
      ];
    });
  }

  describe(): string {
    const rows = this.mirrors.map(({ sealedCredentials: _, backups, ...row }) => ({ ...row, backups: backups.length }));
    return `${this.backup.name} has ${this.backup.backups.length} backups, and the mirrors ${JSON.stringify(rows)}`;
  }
}

export function coverIdOf(key: string): string | undefined {
  return key.startsWith(backupsPrefix) ? key.slice(backupsPrefix.length) : undefined;
}
