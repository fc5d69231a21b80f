/** Restores the points in each bucket from that bucket alone, and compares them with the model. */

import type { MirrorRecord, RemoteBackup, RemoteRecord } from "../../../node/catalog/model/remote-types.ts";
import { isFinished, isPoint } from "../../../node/catalog/remotes/backups.ts";
import { backupKey } from "../../../node/remote/backups/backup-object.ts";
import { backupsPrefix, ownerKey } from "../../../node/remote/layout.ts";
import type { MemoryRemote } from "../../remote/support/memory-remote.ts";
import { assertCheck, Violation } from "../checkers/violation.ts";
import { type Files, leftOut } from "../points/file-history.ts";
import { type BackedUpStore, findingsOf } from "../points/point-checks.ts";
import { restoreCatalog, restorePoint } from "../points/restore-point.ts";
import { isCollectable, type SimulatedBucket } from "../remote/simulated-bucket.ts";
import { effects } from "../remote/simulated-store.ts";
import { openStore } from "./open-store.ts";

/** A bucket at one moment. */
interface Moment {
  readonly name: string;
  readonly store: MemoryRemote;
  readonly isMirror: boolean;
}

export class MirrorChecks {
  readonly #store: BackedUpStore;
  readonly #files = new Map<string, Files>();
  /** The objects that each cover was found to need. */
  #neededKeys = new WeakMap<Buffer, readonly string[]>();
  /** The buckets right after each write of a cover and each deletion, until they are checked. */
  readonly #moments: Moment[] = [];
  /** The covers that arrived after their deletion. They may lack objects, and only a prune removes them. */
  readonly #strays = new Set<string>();
  /** The buckets whose `owner` an earlier request has overwritten. No key opens all there until it is written again. */
  readonly #outdatedOwners = new Set<SimulatedBucket>();
  #backupName: string;

  constructor(store: BackedUpStore) {
    this.#store = store;
    this.#backupName = this.backup.name;
    const { world } = store;
    const lastOwners = new Map<SimulatedBucket, number>();
    let requests = 0;
    world.watchRequest = ({ bucket, verb, keys: [key = ""] }) => {
      const number = requests++;
      return () => {
        const writesCover = effects[verb] === "write" && key.startsWith(backupsPrefix);
        if (writesCover && bucket.isLate(key)) this.#strays.add(`${bucket.name} ${key}`);
        if (writesCover || (verb === "delete" && isCollectable(key)))
          world.timeline.after(0, () => this.#freeze(bucket));
        if (verb !== "put" || key !== ownerKey) return;
        if (number < (lastOwners.get(bucket) ?? 0)) return void this.#outdatedOwners.add(bucket);
        lastOwners.set(bucket, number);
        this.#outdatedOwners.delete(bucket);
      };
    };
  }

  get backup(): RemoteRecord {
    const [record] = this.#store.world.checks.remotes.records;
    assertCheck("PointsKept", record !== undefined, () => "the remote is gone");
    return record;
  }

  get mirrors(): readonly MirrorRecord[] {
    return this.backup.mirrors ?? [];
  }

  get listed(): readonly RemoteBackup[] {
    return this.backup.backups.filter(isFinished).filter(isPoint);
  }

  /** Empty until the point has been restored. */
  filesOf(id: string): Files {
    return this.#files.get(id) ?? new Map();
  }

  hasStrayCover({ name, memory }: SimulatedBucket): boolean {
    return memory.objects.keys().some((key) => this.#strays.has(`${name} ${key}`));
  }

  /** Restores each new point, and checks that the others have kept their objects. Takes no virtual time. */
  async verifyChanges(): Promise<void> {
    const { world } = this.#store;
    for (const moment of this.#moments.splice(0)) await this.#verify(moment);
    if (this.backup.name !== this.#backupName) world.coverage.count("mirrors promoted");
    this.#backupName = this.backup.name;
    for (const { bucket: name, backups } of [this.backup, ...this.mirrors]) {
      const bucket = world.bucket(name);
      // A cover leaves the bucket before it leaves the catalog.
      for (const key of backups.filter(isFinished).map(({ id }) => backupKey(id)))
        assertCheck("PointsKept", bucket.memory.objects.has(key) || bucket.isLate(key), () => {
          return `the catalog says that ${name} has ${key}, which has never arrived there`;
        });
    }
  }

  /** Restores every point in every bucket again. */
  verifyAll(): Promise<void> {
    this.#neededKeys = new WeakMap();
    for (const bucket of this.#store.world.buckets) this.#freeze(bucket);
    return this.verifyChanges();
  }

  /** A copy of the bucket without its stray covers. Undefined while no key opens all of it. */
  frozen(bucket: SimulatedBucket): MemoryRemote | undefined {
    if (this.#outdatedOwners.has(bucket)) return undefined;
    const store = bucket.frozen();
    for (const key of store.objects.keys()) if (this.#strays.has(`${bucket.name} ${key}`)) store.objects.delete(key);
    return store;
  }

  #freeze(bucket: SimulatedBucket): void {
    const [{ name }, store] = [bucket, this.frozen(bucket)];
    if (store !== undefined) this.#moments.push({ name, store, isMirror: name !== this.backup.bucket });
  }

  async #verify(moment: Moment): Promise<void> {
    const { name, store } = moment;
    for (const [key, bytes] of store.objects) {
      if (!key.startsWith(backupsPrefix)) continue;
      const needed =
        this.#neededKeys.get(bytes) ??
        (await this.#restore(moment, key.slice(backupsPrefix.length)).catch((cause: unknown) => {
          const check = cause instanceof Violation ? cause.check : "PointsRestore";
          throw new Violation(check, `${key} on ${name}: ${String(cause)}`, { cause });
        }));
      this.#neededKeys.set(bytes, needed);
      const absent = needed.filter((each) => !store.objects.has(each));
      assertCheck("PointsKept", absent.length === 0, () => `${name} has ${key}, but no longer ${absent.join()}`);
    }
  }

  /** Returns the objects that the backup needs. */
  async #restore({ store, isMirror }: Moment, id: string): Promise<readonly string[]> {
    const { world, history } = this.#store;
    const { secrets, coverOf } = await openStore(this.#store, this.backup, store);
    const cover = await coverOf(id);
    if (!isPoint(cover)) return findingsOf(id, cover, (await restoreCatalog(store, secrets, id)).catalog).neededKeys;
    const { catalog, files } = await restorePoint(store, secrets, id);
    // A point leaves out, and names, a file that a full backup refuses.
    const allowsGaps = world.plan.faults.includes("fill a remote");
    history.verify(`the point of entry ${cover.index}`, files, cover, { allowsGaps });
    this.#files.set(id, new Map([...files].filter(([, sum]) => sum !== leftOut)));
    if (isMirror) world.coverage.count("points restored from a mirror");
    return findingsOf(id, cover, catalog).neededKeys;
  }
}
