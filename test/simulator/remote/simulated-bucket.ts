/** The bucket behind a simulated remote: its objects, the faults in force, and what the nodes meant to store. */

import { DepositoError } from "../../../node/base/errors.ts";
import { backupsPrefix, dataPrefix, keyChainKey, ownerKey } from "../../../node/remote/layout.ts";
import type { ByteSpan } from "../../../node/remote/types.ts";
import { MemoryRemote } from "../../remote/support/memory-remote.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";

/** Small, so that files of a few blocks are sent in parts. */
export const minPartBytes = 1 << 16;

/** Ways in which a stored object goes bad for good. A bucket that is rolled back lacks its newer objects. */
export const damages = ["flipped", "truncated", "swapped", "rolled back"] as const;
export type Damage = (typeof damages)[number];

/** Ways in which a single read goes wrong, while the stored object stays intact. */
export const wrongResponses = ["wrong", "old", "swapped", "truncated"] as const;

/** Sees everything that reaches a bucket. */
export interface BucketObserver {
  onReceived(key: string, bytes: Uint8Array): void;
  /** An object of blobs was written again with other bytes. */
  onRewritten(key: string): void;
  beforeDelete(bucket: SimulatedBucket, key: string): void;
}

/** Leaves out the owner, and the test object of a few bytes that stays if `remote add` breaks off. */
export function isCollectable(key: string): boolean {
  return key.startsWith(dataPrefix) || key.startsWith(backupsPrefix);
}

export class SimulatedBucket {
  readonly name: string;
  readonly random: SeededRandom;
  /** The objects, and the faults that strike single requests. */
  readonly memory: MemoryRemote;
  /** The typical time that a request or a response travels. Infinite while the remote hangs. */
  delayMs: number;
  /** The share of requests that arrive long after their sender has given up. */
  lateShare = 0;
  /** The share of new objects that are damaged as they are stored. */
  damageShare = 0;
  /** The size of the largest object that it takes, and its error for a larger one. */
  limit: { readonly bytes: number; readonly code: "remote-full" | "remote-refused" } | undefined;
  /** The room for all objects and uploads. An empty object always fits. */
  capacityBytes = Number.POSITIVE_INFINITY;
  /** Its removal has begun at some time. From then on, backups on other remotes may lack its objects. */
  wasDrained = false;
  /** When the last of the requests that have been sent so far arrives. */
  lastArrivalMs = 0;
  readonly #damaged = new Set<string>();
  readonly #deleted = new Set<string>();
  readonly #usualDelayMs: number;
  /** Each object of blobs as it was sent. */
  readonly #sent = new Map<string, Buffer>();

  constructor(seed: number, name: string) {
    const random = new SeededRandom(seed, `bucket ${name}`);
    this.name = name;
    this.random = random;
    this.memory = new MemoryRemote({ random: () => random.next(), minPartBytes, pageSize: random.pick([3, 1000]) });
    this.#usualDelayMs = random.pick([1, 5, 40]);
    this.delayMs = this.#usualDelayMs;
  }

  /** Ends all faults. Damaged objects stay damaged. */
  heal(): void {
    this.memory.faults.clear();
    this.restoreSpeed();
    this.lateShare = 0;
    this.damageShare = 0;
  }

  /** A copy of the objects, which no later request changes. */
  frozen(): MemoryRemote {
    const copy = new MemoryRemote();
    for (const [key, bytes] of this.memory.objects) copy.objects.set(key, bytes);
    return copy;
  }

  /** Another disk with the same objects, which its cluster knows by the same name. */
  copy(seed: number): SimulatedBucket {
    const copy = new SimulatedBucket(seed, this.name);
    for (const [key, bytes] of this.memory.objects) copy.memory.objects.set(key, bytes);
    for (const [key, bytes] of this.#sent) copy.#sent.set(key, bytes);
    return copy;
  }

  get usedBytes(): number {
    const { objects, uploads } = this.memory;
    const all = [...objects.values(), ...uploads.values().flatMap(({ parts }) => parts.values())];
    return all.reduce((sum, { length }) => sum + length, 0);
  }

  /** What an operator does before a bucket is used again. */
  empty(): void {
    this.memory.objects.clear();
    this.memory.uploads.clear();
  }

  restoreSpeed(): void {
    this.delayMs = this.#usualDelayMs;
  }

  /** Whether these bytes of the object are stored as they were sent. `stored` stands in for the object's content. */
  isIntact(key: string, { offset, length }: ByteSpan, stored = this.memory.objects.get(key)): boolean {
    const sent = this.#sent.get(key)?.subarray(offset, offset + length);
    return sent?.length === length && stored?.subarray(offset, offset + length).equals(sent) === true;
  }

  /** @throws {DepositoError} if these bytes and the other parts of their upload exceed the limit, or find no room */
  requireFit(bytes: Uint8Array, part?: { readonly uploadId: string; readonly number: number }): void {
    if (Number.isFinite(this.capacityBytes) && bytes.length > 0 && this.usedBytes + bytes.length > this.capacityBytes)
      throw new DepositoError("remote-full", "the bucket is full");
    if (this.limit === undefined) return;
    let sizeBytes = bytes.length;
    if (part !== undefined)
      for (const [number, { length }] of this.memory.uploads.get(part.uploadId)?.parts ?? [])
        if (number !== part.number) sizeBytes += length;
    if (sizeBytes > this.limit.bytes) throw new DepositoError(this.limit.code, "the object does not fit");
  }

  /** Runs a request that may create the object `key`, even if it fails. */
  async write<Result>(key: string, observer: BucketObserver, request: () => Promise<Result>): Promise<Result> {
    const before = this.memory.objects.get(key);
    try {
      return await request();
    } finally {
      const after = this.memory.objects.get(key);
      if (after !== undefined && after !== before) this.#onStored(key, after, observer);
    }
  }

  /** The content that the object would have after the damage. */
  damaged(key: string, damage: Damage): Buffer {
    const bytes = Buffer.from(this.memory.objects.get(key) ?? []);
    const at = this.random.int(bytes.length);
    switch (damage) {
      case "flipped":
        return this.flipped(key, at);
      case "truncated":
        return bytes.subarray(0, at);
      case "swapped":
        return this.random.pick([...this.memory.objects.values()]);
      case "rolled back":
        return Buffer.alloc(0);
    }
  }

  /** The object's content with one wrong bit in the byte at `offset`. */
  flipped(key: string, offset: number): Buffer {
    const bit = 1 << this.random.int(8);
    const bytes = Buffer.from(this.memory.objects.get(key) ?? []);
    return bytes.fill((bytes[offset] ?? 0) ^ bit, offset, Math.min(offset + 1, bytes.length));
  }

  /** Replaces an object's content behind the cluster's back. An object without bytes is gone. */
  tamper(key: string, bytes: Buffer): void {
    this.#damaged.add(key);
    if (bytes.length === 0) this.memory.objects.delete(key);
    else this.memory.objects.set(key, bytes);
  }

  /** Records that the cluster has asked to delete the object, whether or not it was there. */
  onDeleted(key: string): void {
    this.#deleted.add(key);
  }

  /** Whether a request created the object or upload after its deletion. */
  isLate(key: string): boolean {
    return this.#deleted.has(key);
  }

  wasDamaged(key: string): boolean {
    return this.#damaged.has(key);
  }

  #onStored(key: string, bytes: Buffer, observer: BucketObserver): void {
    const earlier = this.#sent.get(key);
    if (key === ownerKey || key === keyChainKey) return;
    if (key.startsWith(dataPrefix) && earlier?.equals(bytes) === false) observer.onRewritten(key);
    this.#sent.set(key, bytes);
    // A repeated request may arrive after the object was verified, and then hold the last good copy.
    if (earlier === undefined && this.random.happens(this.damageShare))
      this.tamper(key, this.damaged(key, this.random.pick(damages)));
  }
}
