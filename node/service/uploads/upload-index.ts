import { DepositoError } from "../../base/errors.ts";
import type { ClientId, UploadId } from "../../base/ids.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { UploadKey } from "../../storage/uploads/upload-holder.ts";
import { ownerOf, type UploadInfo, type UploadRecord } from "../../storage/uploads/upload-record.ts";

interface IndexEntry extends UploadKey {
  readonly owner: ClientId;
  /** The time of its last bytes, on the monotonic clock. */
  readonly touchedMs: number;
  /** For how long it had been idle when its record was written. */
  readonly recordedIdleMs: number;
  readonly isFinished: boolean;
  readonly keptBytes: number;
  readonly name: FileName;
  readonly sizeBytes: number;
}

/** The most uploads by one key, including those that have ended: a stolen one keeps no other from its own. */
const maxPerKey = 1000;

/** The uploads on this node's disk, and since when each is idle. The bytes of all keys of a client count together. */
export class UploadIndex {
  readonly #all = new Map<UploadId, IndexEntry>();
  readonly #byOwner = new Map<ClientId, Set<UploadId>>();

  /** Notes an upload by its record. */
  set(uploadId: UploadId, { facts, idleMs = 0, end, keptBytes }: UploadRecord, nowMs: number): void {
    const { clientId, name, sizeBytes } = facts;
    const owner = ownerOf(facts);
    const owned = this.#byOwner.get(owner) ?? new Set();
    this.#byOwner.set(owner, owned.add(uploadId));
    const times = { touchedMs: nowMs - idleMs, recordedIdleMs: idleMs, isFinished: end !== undefined };
    this.#all.set(uploadId, { clientId, uploadId, owner, ...times, keptBytes, name, sizeBytes });
  }

  has(key: UploadKey): boolean {
    return this.#find(key) !== undefined;
  }

  remove(key: UploadKey): void {
    const entry = this.#find(key);
    if (entry === undefined) return;
    this.#all.delete(entry.uploadId);
    const owned = this.#byOwner.get(entry.owner);
    owned?.delete(entry.uploadId);
    if (owned?.size === 0) this.#byOwner.delete(entry.owner);
  }

  /** The number of unfinished uploads, and their bytes here. */
  get unfinished(): { readonly uploads: number; readonly bytes: number } {
    const open = [...this.#all.values()].filter(({ isFinished }) => !isFinished);
    return { uploads: open.length, bytes: open.reduce((sum, { keptBytes }) => sum + keptBytes, 0) };
  }

  /** What other uploads of the same client take here; those that are growing count as whole. */
  otherUploadBytes(uploadId: UploadId, owner: ClientId, growing: ReadonlySet<UploadId>): number {
    const others = this.#ofOwner(owner).filter((entry) => entry.uploadId !== uploadId);
    return others.reduce((sum, entry) => sum + (growing.has(entry.uploadId) ? entry.sizeBytes : entry.keptBytes), 0);
  }

  /** The unfinished uploads of one file, by the same key. */
  ofFile(facts: Pick<UploadInfo, "clientId" | "owner" | "name">): readonly UploadKey[] {
    const matches = ({ clientId, name, isFinished }: IndexEntry) =>
      clientId === facts.clientId && name === facts.name && !isFinished;
    return this.#ofOwner(ownerOf(facts)).filter(matches).map(keyOf);
  }

  /** Those that other keys of the same client have begun. */
  ofOtherKeys(facts: Pick<UploadInfo, "clientId" | "owner">): readonly UploadKey[] {
    return this.#ofOwner(ownerOf(facts))
      .filter(({ clientId }) => clientId !== facts.clientId)
      .map(keyOf);
  }

  get all(): readonly UploadKey[] {
    return [...this.#all.values()].map(keyOf);
  }

  get isEmpty(): boolean {
    return this.#all.size === 0;
  }

  /**
   * The uploads by a key that must go before it begins another: the one that ended first, if there are too many.
   * @throws {DepositoError} `too-many-requests` when none has ended.
   */
  toEvict(facts: Pick<UploadInfo, "clientId" | "owner">): readonly UploadKey[] {
    const owned = this.#ofOwner(ownerOf(facts)).filter(({ clientId }) => clientId === facts.clientId);
    if (owned.length < maxPerKey) return [];
    const [oldest] = owned
      .filter(({ isFinished }) => isFinished)
      .toSorted((one, other) => one.touchedMs - other.touchedMs);
    if (oldest !== undefined) return [keyOf(oldest)];
    throw new DepositoError("too-many-requests", `${maxPerKey} uploads are begun already: finish or delete some`);
  }

  /** Since when it is idle. */
  touchedMs(key: UploadKey): number | undefined {
    return this.#find(key)?.touchedMs;
  }

  /** Those that have been idle since then; checked one by one, because others may be forgotten meanwhile. */
  *idleSince(atMs: number): Generator<UploadKey, void, void> {
    for (const entry of this.#all.values()) if (entry.touchedMs <= atMs) yield keyOf(entry);
  }

  /** Unfinished ones whose idle time is longer than their record says, by `byMs` or more. */
  *withUnrecordedIdle(nowMs: number, byMs: number): Generator<UploadKey, void, void> {
    for (const entry of this.#all.values())
      if (!entry.isFinished && nowMs - entry.touchedMs - entry.recordedIdleMs >= byMs) yield keyOf(entry);
  }

  #find({ clientId, uploadId }: UploadKey): IndexEntry | undefined {
    const entry = this.#all.get(uploadId);
    return entry?.clientId === clientId ? entry : undefined;
  }

  #ofOwner(owner: ClientId): readonly IndexEntry[] {
    return [...(this.#byOwner.get(owner) ?? [])].flatMap((uploadId) => this.#all.get(uploadId) ?? []);
  }
}

function keyOf({ clientId, uploadId }: UploadKey): UploadKey {
  return { clientId, uploadId };
}
