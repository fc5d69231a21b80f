/**
 * Checks the requests of two clusters that use the same remotes. A mark is no lock, so each check has an allowance:
 *
 * - A cluster owns a remote while the newest mark there is in its catalog. Until one of the two advances the mark that
 *   they share, both do. So a copy that starts before the original has marked a change may become the owner.
 *   But while the original runs, no twin deletes what was there at the fork, until `remote set --take-over`.
 * - A cluster that is not the owner may write an objection, unless it was restored and never was the owner. If the
 *   remote is too full for that, it may delete the reserve, which holds no data.
 * - A process may delete for `workMs` after it has listed the marks as the owner, and write for 2 × `probeEveryMs` more.
 *   Requests count when they are sent, however late they arrive. A process that never was the owner has no allowance.
 * - A backup protects its objects from the deletions that are sent `workMs` after it was stored.
 * - A file that the owner has acknowledged since the fork is protected without any allowance.
 */

import type { BlobId } from "../../../node/base/ids.ts";
import { intactLocation } from "../../../node/catalog/placement/remote-replica.ts";
import { isFileKey } from "../../../node/catalog/tables/keys.ts";
import { fileOfRow } from "../../../node/catalog/tables/read-rows.ts";
import { isBackupDamage } from "../../../node/remote/backups/backup-object.ts";
import { openRemoteBackup } from "../../../node/remote/backups/open-backup.ts";
import { copiesOf } from "../../../node/remote/backups/runs.ts";
import type { Keyring } from "../../../node/remote/format/keyring.ts";
import { backupsPrefix, dataKey, dataPrefix, marksPrefix, reservePrefix } from "../../../node/remote/layout.ts";
import type { RemoteStore } from "../../../node/remote/types.ts";
import { isCollectable, type SimulatedBucket } from "../remote/simulated-bucket.ts";
import { effects, type RemoteRequest, type RequestWatcher } from "../remote/simulated-store.ts";
import type { SimulatedProcess } from "../runtime/simulated-process.ts";
import type { World } from "../world.ts";
import type { Checks } from "./checks.ts";
import { assertCheck, guard, violationOf } from "./violation.ts";

/** The longest that a job takes from its check to its last request. It holds because no remote is slow in a fork. */
const workMs = 5000;

/** One of the two clusters. */
export interface ForkSide {
  readonly name: string;
  readonly checks: Pick<Checks, "remotes" | "copies">;
  /** The deposits that it has acknowledged since the fork. */
  readonly acknowledged: ReadonlyMap<BlobId, unknown>;
  /** False for a restored cluster that nobody has told to take over, whatever the marks say. */
  mayOwn: boolean;
  /** The remotes that it has been told to take over, where it needs no check to write anything but data and backups. */
  readonly takingOver: Set<string>;
  /** The objects and backups that it shares with a running original, until it is told to take over. */
  readonly inherited: Set<string>;
}

type Surroundings = Pick<World, "plan" | "timeline" | "coverage" | "buckets" | "nodes" | "fail">;

export class ForkChecks {
  readonly #world: Surroundings;
  readonly #keys: ReadonlyMap<string, Keyring>;
  readonly #sides: ForkSide[] = [];
  /** When each process last listed a bucket's marks as the owner. */
  readonly #ownedAtMs = new Map<SimulatedProcess, Map<SimulatedBucket, number>>();
  /** The buckets in which each process has sent an objection. */
  readonly #objecting = new Map<SimulatedProcess, Set<SimulatedBucket>>();
  /** When each backup that was written since the fork last arrived. */
  readonly #storedAtMs = new Map<string, number>();
  readonly #listedObjects = new WeakMap<Buffer, Promise<ReadonlyMap<string, string>>>();

  /** `keys` has the keyring of each bucket. So far, the world's cluster is the only owner. */
  constructor(world: Surroundings, keys: ReadonlyMap<string, Keyring>) {
    this.#world = world;
    this.#keys = keys;
    for (const { process } of world.nodes)
      if (process !== undefined)
        this.#ownedAtMs.set(process, new Map(world.buckets.map((bucket) => [bucket, world.timeline.nowMs])));
  }

  /** Returns the watcher for the requests of that cluster. */
  add(side: ForkSide): RequestWatcher {
    this.#sides.push(side);
    return (request) => {
      const sentAtMs = this.#world.timeline.nowMs;
      guard(this.#world, () => this.#checkSent(side, request));
      return () => guard(this.#world, () => this.#checkArrived(side, request, sentAtMs));
    };
  }

  #checkSent(side: ForkSide, { bucket, process, verb, keys }: RemoteRequest): void {
    const { plan, timeline } = this.#world;
    if (effects[verb] === "read" || keys.length === 0) return;
    const inherited = verb === "delete" ? keys.find((key) => side.inherited.has(key)) : undefined;
    assertCheck("OnlyOwnerWrites", inherited === undefined, () => {
      return `${process.node} of ${side.name} deletes ${inherited}, which it shares with its original`;
    });
    const objecting = this.#objecting.get(process) ?? new Set();
    if (verb === "put" && side.mayOwn && keys.every(isObjection))
      return void this.#objecting.set(process, objecting.add(bucket));
    if (verb === "delete" && objecting.has(bucket) && keys.every((key) => key.startsWith(reservePrefix))) return;
    if (side.takingOver.has(bucket.name) && !keys.some(isCollectable)) return;
    const ageMs = timeline.nowMs - (this.#ownedAtMs.get(process)?.get(bucket) ?? Number.NEGATIVE_INFINITY);
    const maxAgeMs = workMs + (effects[verb] === "write" ? 2 * plan.remoteTuning.probeEveryMs : 0);
    assertCheck("OnlyOwnerWrites", ageMs <= maxAgeMs, () => {
      const when = Number.isFinite(ageMs) ? `last found itself the owner ${ageMs} ms ago` : "never was the owner";
      return `${process.node} of ${side.name} sends "${verb} ${keys.join()}" to ${bucket.name}, but ${when}`;
    });
  }

  #checkArrived(side: ForkSide, { bucket, process, verb, keys }: RemoteRequest, sentAtMs: number): void {
    const { timeline, coverage } = this.#world;
    const [key = ""] = keys;
    if (verb === "list" && key === marksPrefix) {
      const times = this.#ownedAtMs.get(process) ?? new Map<SimulatedBucket, number>();
      if (isOwner(side, bucket)) this.#ownedAtMs.set(process, times.set(bucket, timeline.nowMs));
      else coverage.count("checks by a cluster that is not the owner");
    }
    if (effects[verb] === "write" && key.startsWith(backupsPrefix)) this.#storedAtMs.set(key, timeline.nowMs);
    if (verb !== "delete") return;
    for (const deleted of keys.filter((each) => each.startsWith(dataPrefix) && bucket.memory.objects.has(each))) {
      this.#checkFiles(side, bucket, deleted);
      this.#checkBackups(side, deleted, sentAtMs);
      coverage.count("objects collected beside a fork");
    }
  }

  /** `RemoteChecks` compares a cluster's deletions with its own catalog. */
  #checkFiles(deleter: ForkSide, bucket: SimulatedBucket, key: string): void {
    for (const owner of this.#sides.filter((side) => side !== deleter && isOwner(side, bucket)))
      for (const { name, blob } of owner.checks.remotes.filesIn(key)) {
        const isLast = owner.acknowledged.has(blob.blobId) && owner.checks.copies.holdersOf(blob.blobId).length === 0;
        assertCheck("LastCopy", !isLast, () => {
          return `${deleter.name} deletes ${key}, the last copy of ${name}, which ${owner.name} has acknowledged`;
        });
      }
  }

  /** Reads the backups themselves, because neither catalog need know them. */
  #checkBackups(deleter: ForkSide, key: string, sentAtMs: number): void {
    const world = this.#world;
    for (const bucket of world.buckets)
      for (const [backup, bytes] of bucket.memory.objects) {
        // One that arrived after its own deletion has expired.
        if (!backup.startsWith(backupsPrefix) || bucket.isLate(backup)) continue;
        if (sentAtMs - (this.#storedAtMs.get(backup) ?? Number.NEGATIVE_INFINITY) <= workMs) continue;
        const listed =
          this.#listedObjects.get(bytes) ?? objectsIn(backup, bucket.frozen(), this.#keys.get(bucket.name) ?? []);
        this.#listedObjects.set(bytes, listed);
        listed
          .then((names) =>
            assertCheck("BackupsComplete", !names.has(key), () => {
              return `${deleter.name} deletes ${key}, although ${backup} on ${bucket.name} has ${names.get(key)} there`;
            }),
          )
          .catch((error: unknown) => world.fail(violationOf(`reading ${backup}`, error)));
      }
  }
}

function isObjection(key: string): boolean {
  return key.startsWith(`${marksPrefix}objection-`);
}

function isOwner({ mayOwn, checks }: ForkSide, bucket: SimulatedBucket): boolean {
  const { mark } = checks.remotes.records.find((record) => record.bucket === bucket.name) ?? {};
  const marks = [...bucket.memory.objects.keys()].filter((key) => key.startsWith(marksPrefix) && !isObjection(key));
  const newest = marks.sort().at(-1)?.slice(marksPrefix.length);
  return mayOwn && (newest === undefined || newest === mark?.name || newest === mark?.previous);
}

/** The keys of the objects that a backup needs, each with the name of a file in it. A damaged backup has none. */
async function objectsIn(key: string, store: RemoteStore, keys: Keyring): Promise<ReadonlyMap<string, string>> {
  const names = new Map<string, string>();
  try {
    const object = { store, keys, id: key.slice(backupsPrefix.length) };
    const { cover, read } = await openRemoteBackup(object, new AbortController().signal);
    for (const id of cover.runs?.flatMap((run) => copiesOf(run.id)) ?? []) names.set(dataKey(id), "its metadata");
    await read(async (rows) => {
      for (const record of rows.filter((row) => isFileKey(row.key)).map(fileOfRow)) {
        const location = intactLocation(record);
        if (location !== undefined) names.set(dataKey(location.objectId), record.name);
      }
    });
  } catch (error) {
    if (!isBackupDamage(error)) throw error;
    names.clear();
  }
  return names;
}
