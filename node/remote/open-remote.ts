/** A remote with its secrets unsealed: its store, and the operations that need its keys. */

import type { Chunks } from "../base/byte-reader.ts";
import type { Clock } from "../base/clock.ts";
import { asExpectedError, DepositoError, hasCode } from "../base/errors.ts";
import type { ClusterId } from "../base/ids.ts";
import type { RandomSource } from "../base/random-source.ts";
import { type Keyring, newestKey } from "./format/keyring.ts";
import {
  type BlobIdentity,
  type BlobLocation,
  type PackedBlob,
  readPacked,
  readSealed,
  sealBlob,
  type UnpackedBlob,
} from "./format/sealed-blob.ts";
import {
  advanceMark,
  hasCopysMark,
  hasOwnMark,
  type MarkCause,
  type MarkContext,
  type MarkLog,
  objectToCopy,
  readMarks,
  requireOwnMark,
  succeedMark,
  takeOverMark,
} from "./marks.ts";
import {
  type Claimant,
  claimOwner,
  findOwner,
  isCurrentOwner,
  noPreviousOwner,
  type Owner,
  relatedOwner,
  releaseOwner,
  unlessForeign,
} from "./owner.ts";
import type { RemoteError, RemoteTraffic } from "./traffic.ts";
import type { ByteSpan, RemoteStore } from "./types.ts";

export interface OpenRemoteOptions {
  readonly store: RemoteStore;
  readonly traffic: RemoteTraffic;
  readonly keys: Keyring;
  readonly clusterId: ClusterId;
  readonly takeOverFrom: ClusterId | undefined;
  readonly clock: Clock;
  readonly random: RandomSource;
}

/** A check that has taken longer lists the marks again before it deletes the old ones. */
const maxListingAgeMs = 4000;

export class OpenRemote {
  /** Applies the rate limit, and counts. */
  readonly store: RemoteStore;
  readonly keys: Keyring;
  readonly #options: OpenRemoteOptions;
  #ownedAtMs = Number.NEGATIVE_INFINITY;
  /** The last mark that this node has seen on the remote. */
  #seenMark: string | undefined;
  /** Whether the last check found no `owner`, and this cluster could not write it again. */
  isOwnerless = false;

  constructor(options: OpenRemoteOptions) {
    this.#options = options;
    this.store = options.traffic.meter(options.store);
    this.keys = options.keys;
  }

  /** The number of the key with which new objects are sealed. */
  get keyNumber(): number {
    return newestKey(this.keys).number;
  }

  /** See `sealBlob` in `format/sealed-blob.ts`. */
  sealBlob(objectId: string, keyNumber: number, blob: BlobIdentity, chunks: Chunks, fromBlock = 0) {
    return sealBlob(this.#key(keyNumber), objectId, blob, chunks, fromBlock);
  }

  /** See `readSealed`. */
  async *readBlob(
    location: BlobLocation,
    keyNumber: number,
    blob: BlobIdentity,
    range: ByteSpan | undefined,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    try {
      yield* readSealed(this.store, this.#key(keyNumber), location, blob, range, signal);
    } catch (error) {
      if (hasCode(error, "remote-damaged")) this.#options.traffic.noteError("read", error);
      throw error;
    }
  }

  /** See `readPacked`. */
  readMany<Entry extends PackedBlob>(
    objectId: string,
    keyNumber: number,
    entries: readonly Entry[],
    signal: AbortSignal,
  ): AsyncGenerator<UnpackedBlob<Entry>> {
    return readPacked(this.store, this.#key(keyNumber), objectId, entries, signal);
  }

  /** Returns the entries that fail authentication in `bytes`, which are a whole object. */
  async findDamageIn<Entry extends PackedBlob>(
    bytes: Uint8Array,
    objectId: string,
    keyNumber: number,
    entries: readonly Entry[],
    pace: (sizeBytes: number) => Promise<void>,
  ): Promise<readonly Entry[]> {
    const get: RemoteStore["get"] = async function* (_, { offset, length } = { offset: 0, length: bytes.length }) {
      yield bytes.subarray(offset, offset + length);
    };
    const damaged: Entry[] = [];
    const never = new AbortController().signal;
    for await (const { entry, chunks } of readPacked({ get }, this.#key(keyNumber), objectId, entries, never)) {
      if (chunks === undefined) damaged.push(entry);
      await pace(entry.sizeBytes);
    }
    return damaged;
  }

  get lastError(): RemoteError | undefined {
    return this.#options.traffic.lastError;
  }

  /** Notes that the newest backup there lacks nothing at this moment. */
  noteBackupCurrent(at: number): void {
    this.#options.traffic.backupCurrentAt = at;
  }

  /**
   * Call this before writing or deleting. A check that began less than `maxAgeMs` ago is not repeated.
   * @throws {DepositoError} `remote-foreign`, and the errors of `RemoteStore` and of `log`.
   */
  async requireOwner(log: MarkLog, signal: AbortSignal, maxAgeMs = 0): Promise<void> {
    const isRecent = this.#options.clock.monotonicMs() - this.#ownedAtMs < maxAgeMs;
    if (isRecent) return;
    await this.#checkOwner(log, signal, { listsOnce: false });
  }

  /** Like `requireOwner`, but usually with one listing, which is enough only for writing under new names. */
  probeOwner(log: MarkLog, signal: AbortSignal): Promise<void> {
    return this.#checkOwner(log, signal, { listsOnce: true });
  }

  #checkOwner(log: MarkLog, signal: AbortSignal, { listsOnce }: { readonly listsOnce: boolean }): Promise<void> {
    return this.#check(log, signal, async (context) => {
      const found = await this.#findOwnerOrObject(context);
      const owner = found === "damaged" ? undefined : found;
      const keepsOwner = owner !== undefined && isCurrentOwner(owner, this.#claimant(log));
      // The mark comes first. Once `owner` names this cluster, a foreign mark is that of a copy.
      if (this.#isSuccessor(log, owner)) await succeedMark(context);
      else await this.#advanceMark(context, found, listsOnce && keepsOwner);
      await this.#claim(context, found);
    });
  }

  #isSuccessor(log: MarkLog, owner: Owner | undefined): boolean {
    const { clusterId, takeOverFrom = noPreviousOwner } = this.#options;
    if (owner?.clusterId === clusterId) return false;
    // Only once, or a predecessor that has taken its mirror back would lose it again.
    if (log.mirror !== undefined) return owner !== undefined && log.current()?.clusterId !== clusterId;
    return takeOverFrom !== noPreviousOwner;
  }

  /** Like `requireOwner`, but also replaces a copy of this cluster as the owner. */
  takeOver(log: MarkLog, signal: AbortSignal, cause?: MarkCause): Promise<void> {
    return this.#check(log, signal, async (context) => {
      const found = await this.findOwner(signal, log).catch((error: unknown) => {
        if (log.mirror === undefined || !hasCode(error, "remote-damaged")) throw error;
        return "damaged" as const;
      });
      await this.#claim(context, found);
      await takeOverMark(context, cause);
    });
  }

  /** Only reads. @throws {DepositoError} like `findOwner` in `owner.ts` */
  async findOwner(signal: AbortSignal, log?: MarkLog): Promise<Owner | undefined> {
    const found = await findOwner(this.store, this.#claimant(log), signal);
    this.isOwnerless = found === undefined;
    return found;
  }

  async #findOwnerOrObject(context: MarkContext): Promise<Owner | "damaged" | undefined> {
    try {
      return await this.findOwner(context.signal, context.log);
    } catch (error) {
      // A cluster that was restored from this one's backup has taken it for dead.
      if (
        hasCode(error, "remote-foreign") &&
        context.log.current() !== undefined &&
        !context.log.isStandby() &&
        ![undefined, context.clusterId].includes((await relatedOwner(this.store, this.keys, context.signal))?.clusterId)
      )
        await objectToCopy(context, await readMarks(context));
      // A damaged `owner` may be another cluster's, unless the newest mark says otherwise.
      if (hasCode(error, "remote-damaged") && hasOwnMark(context, await readMarks(context))) return "damaged";
      throw error;
    }
  }

  async #advanceMark(context: MarkContext, found: Owner | "damaged" | undefined, listsOnce: boolean): Promise<void> {
    const { log } = context;
    const { clock } = this.#options;
    const startedMs = clock.monotonicMs();
    const isListingEnough = () => listsOnce && clock.monotonicMs() - startedMs < maxListingAgeMs;
    const seenMark = this.#seenMark;
    const marks = await readMarks(context);
    if (log.wasForeign() && (found === undefined || marks.listed.length === 0))
      throw new DepositoError(
        "remote-foreign",
        "another cluster owned the remote last, and may have removed it: to use it again, run deposito remote set NAME --take-over",
      );
    if (log.isOriginal?.() && hasCopysMark(context, marks)) return await takeOverMark(context);
    await objectToCopy(context, marks);
    requireOwnMark(context, marks);
    if (marks.hasObjection) await log.noteObjection(marks.own);
    // A bucket that was rolled back by one mark looks like one whose mark is not written yet.
    const isRolledBack = marks.own !== undefined && marks.own.name === seenMark && !marks.listed.includes(seenMark);
    this.#seenMark = await advanceMark(context, marks, typeof found !== "object" || isRolledBack, isListingEnough);
  }

  async #claim(context: MarkContext, found: Owner | "damaged" | undefined): Promise<void> {
    await claimOwner(this.store, { self: this.#claimant(context.log), found }, context.random, context.signal);
    this.isOwnerless = false;
  }

  async #check(log: MarkLog, signal: AbortSignal, claim: (context: MarkContext) => Promise<void>): Promise<void> {
    const { clock, random, traffic, clusterId } = this.#options;
    const nowMs = clock.monotonicMs();
    try {
      if (log.isReadOnly()) {
        // Its status shows whether the remote answers.
        await unlessForeign(this.findOwner(signal));
        throw new DepositoError(
          "remote-foreign",
          "this cluster was restored with --read-only, and does not write or delete there: it is a rehearsal, so use the original server for that",
        );
      }
      await claim({ store: this.store, log, clusterId, random, signal });
      await log.noteForeign(false);
      this.#ownedAtMs = nowMs;
      traffic.noteSuccess("own");
    } catch (error) {
      this.#ownedAtMs = Number.NEGATIVE_INFINITY;
      // The call has noted an outage, which says nothing about the owner.
      if (!hasCode(error, "remote-unreachable")) traffic.noteError("own", error);
      // The next check tries again, and the caller needs the first error.
      if (hasCode(error, "remote-foreign")) await log.noteForeign(true).catch(asExpectedError);
      throw error;
    }
  }

  /** Makes the status show a refusal that no check of the marks has found. */
  noteForeign(error: DepositoError): DepositoError {
    this.#options.traffic.noteError("own", error);
    return error;
  }

  /** Deletes `owner` and the marks, unless it names another cluster. */
  releaseOwner(signal: AbortSignal): Promise<void> {
    this.#ownedAtMs = Number.NEGATIVE_INFINITY;
    return releaseOwner(this.store, this.#claimant(), signal);
  }

  #claimant(log?: MarkLog): Claimant {
    const { clusterId, keys, takeOverFrom } = this.#options;
    return { clusterId, keys, takeOverFrom, ...log?.mirror?.() };
  }

  #key(keyNumber: number): Uint8Array {
    const master = this.keys.find(({ number }) => number === keyNumber);
    if (master !== undefined) return master.key;
    // The key was rotated after the remote was opened. That says nothing about the object.
    throw new DepositoError(
      "remote-unreachable",
      `this node does not have the remote's key ${keyNumber} yet: try again`,
    );
  }
}
