/**
 * An in-memory index of the resumable uploads on this node's disk. `local-uploads.ts` uses it for ownership checks,
 * quota accounting, the per-key limit and expiry.
 */

import { DepositoError } from "../../base/errors.ts";
import type { ClientId, UploadId } from "../../base/ids.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { UploadKey } from "../../storage/uploads/upload-holder.ts";
import { ownerOf, type UploadInfo, type UploadRecord } from "../../storage/uploads/upload-record.ts";

export interface StoredUpload extends UploadKey {
  readonly keptBytes: number;
  /** When the upload last received bytes, on the monotonic clock. */
  readonly touchedMs: number;
}

interface IndexEntry extends StoredUpload {
  readonly owner: ClientId;
  /** The idle time stored in the upload's record. */
  readonly recordedIdleMs: number;
  readonly isFinished: boolean;
  readonly name: FileName;
  readonly sizeBytes: number;
}

/**
 * The most uploads per access key, including finished ones. The limit is per key so that a stolen key cannot block
 * others.
 */
const maxPerKey = 1000;

/** Groups uploads by owning client, because the bytes of all of a client's keys count towards one quota. */
export class UploadIndex {
  readonly #all = new Map<UploadId, IndexEntry>();
  readonly #byOwner = new Map<ClientId, Set<UploadId>>();

  /** Adds or updates an upload from its record. */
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

  /** The number of unfinished uploads, and the bytes they have stored. */
  get unfinished(): { readonly uploads: number; readonly bytes: number } {
    const open = [...this.#all.values()].filter(({ isFinished }) => !isFinished);
    return { uploads: open.length, bytes: open.reduce((sum, { keptBytes }) => sum + keptBytes, 0) };
  }

  /** The bytes used by the client's other uploads. Those in `growing` count with their full size. */
  otherUploadBytes(uploadId: UploadId, owner: ClientId, growing: ReadonlySet<UploadId>): number {
    const others = this.#ofOwner(owner).filter((entry) => entry.uploadId !== uploadId);
    return others.reduce((sum, entry) => sum + (growing.has(entry.uploadId) ? entry.sizeBytes : entry.keptBytes), 0);
  }

  /** The unfinished uploads of the same file by the same key. */
  ofFile(facts: Pick<UploadInfo, "clientId" | "owner" | "name">): readonly UploadKey[] {
    const matches = ({ clientId, name, isFinished }: IndexEntry) =>
      clientId === facts.clientId && name === facts.name && !isFinished;
    return this.#ofOwner(ownerOf(facts)).filter(matches).map(keyOf);
  }

  /** The unfinished uploads of the same key, longest idle first. */
  unfinishedOfKey(facts: Pick<UploadInfo, "clientId" | "owner">): readonly StoredUpload[] {
    return this.#ofOwner(ownerOf(facts))
      .filter(({ clientId, isFinished }) => clientId === facts.clientId && !isFinished)
      .toSorted((one, other) => one.touchedMs - other.touchedMs);
  }

  /** The uploads started by other keys of the same client. */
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
   * The uploads to delete before the key starts another. At the limit, this is its oldest finished upload, or else
   * the first that is `abandoned`.
   * @throws {DepositoError} `too-many-requests` if the key is at the limit and has neither.
   */
  toEvict(
    facts: Pick<UploadInfo, "clientId" | "owner">,
    abandoned: () => readonly UploadKey[] = () => [],
  ): readonly UploadKey[] {
    const owned = this.#ofOwner(ownerOf(facts)).filter(({ clientId }) => clientId === facts.clientId);
    if (owned.length < maxPerKey) return [];
    const [oldest = abandoned()[0]] = owned
      .filter(({ isFinished }) => isFinished)
      .toSorted((one, other) => one.touchedMs - other.touchedMs);
    if (oldest !== undefined) return [keyOf(oldest)];
    throw new DepositoError("too-many-requests", `${maxPerKey} uploads are already in progress: finish or delete some`);
  }

  /** When the upload was last active, on the monotonic clock. */
  touchedMs(key: UploadKey): number | undefined {
    return this.#find(key)?.touchedMs;
  }

  /**
   * The uploads that have been idle since `atMs`. Evaluated lazily, because entries may be removed during iteration.
   */
  *idleSince(atMs: number): Generator<UploadKey, void, void> {
    for (const entry of this.#all.values()) if (entry.touchedMs <= atMs) yield keyOf(entry);
  }

  /** The unfinished uploads whose idle time exceeds the recorded one by at least `byMs`. */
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
