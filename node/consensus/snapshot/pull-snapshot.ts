/**
 * The receiving side of a snapshot transfer: downloads a peer's catalog in chunks and verifies its digest. Used at
 * startup and by a running node that has fallen too far behind the log.
 */

import type { Clock } from "../../base/clock.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { sleep, unlessAborted } from "../../base/flow/abort.ts";
import type { CommandId, LogIndex, NodeId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { type CatalogMeta, readMeta } from "../../catalog/apply/apply.ts";
import { fetchIndexOfCommand } from "../../catalog/journal/recent-commands.ts";
import type { CatalogReader, MemberInfo } from "../../catalog/model/types.ts";
import { DigestAccumulator, digestHex, emptyDigest } from "../../catalog/tables/digest.ts";
import { allRowsRange, keyText, membersKey } from "../../catalog/tables/keys.ts";
import { decodeMembers } from "../../catalog/tables/member-codec.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import type { PeerClient, SnapshotChunk, SnapshotCursor } from "../../peers/types.ts";
import type { CatalogInstaller, CatalogStore } from "../../storage/types.ts";
import { OutdatedDirectoryError } from "../membership/outdated-directory.ts";
import { addDigests, CatalogDraft } from "./catalog-draft.ts";

export interface SnapshotPullOptions {
  readonly peers: Pick<PeerClient, "snapshotChunk">;
  /** Nodes to pull from, best first; read again after each failure. */
  readonly sources: () => readonly NodeId[];
  readonly createInstaller: () => Promise<CatalogInstaller>;
  /** This node's current catalog. Rows that it shares with the source need not be sent. */
  readonly currentCatalog?: Pick<CatalogReader, "range"> | undefined;
  /**
   * The lowest useful applied index. If it grows past the snapshot being pulled, a newer snapshot is pulled instead.
   */
  readonly minIndex: () => LogIndex;
  /** This node, which the snapshot must list in this incarnation. A lagging source may not list it yet. */
  readonly self: Pick<MemberInfo, "id" | "incarnation">;
  /**
   * The last command that this node knows to be committed. A source whose command window reaches that far back must
   * have it too.
   */
  readonly lastCommand?: KnownCommand | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
  /** Called at the end of each transfer. */
  readonly onTransfer?: ((transfer: SnapshotTransfer) => void) | undefined;
  /** Called with the reason of each failed attempt. */
  readonly onRefusal?: ((source: NodeId, error: DepositoError) => void) | undefined;
}

/** A committed command whose log index is between `from` and `through`. */
export interface KnownCommand {
  readonly id: CommandId;
  readonly from: LogIndex;
  readonly through: LogIndex;
  /** A command's id is remembered for this many entries. */
  readonly windowEntries: number;
}

export interface SnapshotTransfer {
  readonly result: "complete" | "failed";
  /** Bytes of the keys and values that arrived. */
  readonly sizeBytes: number;
  readonly durationMs: number;
}

/** A complete, verified catalog on disk that is not in use yet. */
export interface PulledSnapshot {
  readonly meta: CatalogMeta;
  /** Atomically makes it this node's catalog. Neither the current catalog nor the log may be in use. */
  complete(): Promise<CatalogStore>;
  /** Deletes the pulled catalog. */
  cancel(): Promise<void>;
}

/** The source has not applied a command that this node knows to be committed. */
export class SourceBehindError extends DepositoError {
  readonly applied: LogIndex;

  constructor(source: NodeId, applied: LogIndex, needed: LogIndex) {
    super("peer-refused", `the catalog of ${source} is at index ${applied}, but ${needed} is needed`);
    this.applied = applied;
  }
}

const retryMs = 200;
const maxRetryMs = 5000;
/** A source is abandoned after this many consecutive disconnects, once `reconnectTimeoutMs` has also passed. */
const maxDisconnects = 5;
const reconnectTimeoutMs = 10_000;

/**
 * Pulls from the peers until a complete, sufficiently recent catalog with the right digest is on disk. If a source
 * fails, the next source sends only the rows that differ from those already received. On abort, rejects with the
 * signal's reason and leaves nothing on disk.
 * @throws {DepositoError} `data-directory-foreign` if the cluster is at a level that this build does not support, or
 * has lost changes that this node has.
 */
export async function pullSnapshot(options: SnapshotPullOptions): Promise<PulledSnapshot> {
  const draft = new CatalogDraft(options.createInstaller, options.currentCatalog);
  try {
    for (let attempt = 0; ; attempt++) {
      const sources = options.sources();
      const source = sources[attempt % Math.max(1, sources.length)];
      if (source !== undefined) {
        const pulled = await tryPull(options, draft, source);
        if (pulled !== undefined) return pulled;
      }
      const rounds = Math.floor(attempt / Math.max(1, sources.length));
      await sleep(options.clock, Math.min(retryMs * 2 ** rounds, maxRetryMs), options.signal);
      options.signal.throwIfAborted();
    }
  } catch (error) {
    await draft.discard();
    throw error;
  }
}

/** Like `pullSnapshot`, but asks each source only once. */
export async function tryEachSource(options: SnapshotPullOptions): Promise<PulledSnapshot | undefined> {
  const draft = new CatalogDraft(options.createInstaller, options.currentCatalog);
  let pulled: PulledSnapshot | undefined;
  try {
    for (const source of options.sources()) pulled ??= await tryPull(options, draft, source);
    return pulled;
  } finally {
    if (pulled === undefined) await draft.discard();
  }
}

async function tryPull(
  options: SnapshotPullOptions,
  draft: CatalogDraft,
  source: NodeId,
): Promise<PulledSnapshot | undefined> {
  const transfer = new Transfer(options, draft, source);
  try {
    return await transfer.run();
  } catch (error) {
    transfer.reportFailure();
    const isSourceFailure = hasOneOf(error, ["peer-unreachable", "peer-refused", "no-catalog", "not-a-member"]);
    if (!isSourceFailure && !hasOneOf(error, ["catalog-damaged", "not-enough-space", "storage-unreadable"]))
      throw error;
    if (!isSourceFailure) await draft.discard();
    options.onRefusal?.(source, error);
    options.logger.warn({ source, error: error.message }, "snapshot transfer failed, trying again");
    return undefined;
  }
}

function hasOneOf(error: unknown, codes: readonly DepositoError["code"][]): error is DepositoError {
  return codes.some((code) => hasCode(error, code));
}

/** One attempt with one source. */
class Transfer {
  readonly #options: SnapshotPullOptions;
  readonly #draft: CatalogDraft;
  readonly #source: NodeId;
  /** The digest of the rows that the source sent. */
  readonly #digest = new DigestAccumulator();
  /** The digest of the rows that the source skipped because this node already had them. */
  #reusedDigest = emptyDigest;
  /** Rows outside the digest: the meta row. */
  readonly #undigestedRows = new Map<string, Uint8Array>();
  #sizeBytes = 0;
  #startedMs: number | undefined;

  constructor(options: SnapshotPullOptions, draft: CatalogDraft, source: NodeId) {
    this.#options = options;
    this.#draft = draft;
    this.#source = source;
  }

  async run(): Promise<PulledSnapshot> {
    const { clock, logger } = this.#options;
    // Fetched before anything is created on disk, because often there is no source yet.
    const first = await this.#fetchChunk(undefined);
    // Check the level before reading any other row, because a newer release may use a different row format.
    readLevel({ get: (wanted) => first.rows.find(({ key }) => keyText(key) === keyText(wanted))?.value });
    this.#checkMembership(first);
    await this.#checkLastCommand(first);
    // An older release ignores the range digests and sends all rows. A small catalog fits into the first chunk.
    const isFullTransfer = first.through === undefined || first.last;
    if (isFullTransfer) await this.#draft.discard();
    const installer = await this.#draft.open();
    this.#startedMs = clock.monotonicMs();
    await this.#receiveAll(first, isFullTransfer ? async () => [] : (after) => this.#draft.localRanges(after));
    const meta = this.#verifyDigest();
    logger.info({ source: this.#source, index: meta.applied.index, bytes: this.#sizeBytes }, "snapshot received");
    this.#reportTransfer("complete");
    // No entry in the snapshot was committed in a later term than the source's.
    return { meta, complete: () => installer.complete(first.term), cancel: () => installer.cancel() };
  }

  reportFailure(): void {
    if (this.#startedMs !== undefined) this.#reportTransfer("failed");
  }

  /**
   * Receives all chunks. Rows arrive in key order, so after a broken connection the transfer resumes from the last key.
   */
  async #receiveAll(first: SnapshotChunk, localRangesAfter: CatalogDraft["localRanges"]): Promise<void> {
    const { session } = first;
    let after: Uint8Array = allRowsRange.from;
    let held = await localRangesAfter(after);
    for (let chunk = held.length === 0 ? first : await this.#fetchChunk({ session, after, held }); ;) {
      for (const { key, value } of chunk.rows) {
        this.#sizeBytes += key.byteLength + value.byteLength;
        if (!this.#digest.add(key, value)) this.#undigestedRows.set(keyText(key), value);
      }
      this.#reusedDigest = addDigests(this.#reusedDigest, await this.#draft.applyChunk(chunk, held));
      if (chunk.last) return;
      const through = chunk.through ?? chunk.rows.at(-1)?.key;
      if (through === undefined || Buffer.compare(through, after) <= 0)
        throw new DepositoError("peer-refused", `${this.#source} sent an empty chunk`);
      after = through;
      held = await localRangesAfter(after);
      chunk = await this.#fetchChunk({ session, after, held });
    }
  }

  #verifyDigest(): CatalogMeta {
    const meta = readMeta({ get: (key) => this.#undigestedRows.get(keyText(key)) });
    if (digestHex(addDigests(this.#digest.value, this.#reusedDigest)) === digestHex(meta.digest)) return meta;
    throw new DepositoError("catalog-damaged", `the snapshot from ${this.#source} does not match its digest`);
  }

  async #fetchChunk(cursor: SnapshotCursor | undefined): Promise<SnapshotChunk> {
    const { peers, clock, signal } = this.#options;
    const requestedMs = clock.monotonicMs();
    for (let disconnects = 0; ; disconnects++) {
      try {
        const chunk = await unlessAborted(signal, peers.snapshotChunk(this.#source, cursor));
        this.#checkChunk(chunk, cursor);
        return chunk;
      } catch (error) {
        if (cursor === undefined || !hasCode(error, "peer-unreachable")) throw error;
        if (disconnects >= maxDisconnects && clock.monotonicMs() - requestedMs >= reconnectTimeoutMs) throw error;
      }
      await sleep(clock, retryMs, signal);
    }
  }

  #checkChunk({ session, applied }: SnapshotChunk, cursor: SnapshotCursor | undefined): void {
    const minIndex = this.#options.minIndex();
    if (applied < minIndex)
      throw new DepositoError(
        "no-catalog",
        `the catalog of ${this.#source} is at index ${applied}, but ${minIndex} is needed`,
      );
    if (cursor !== undefined && session !== cursor.session)
      throw new DepositoError("peer-refused", `${this.#source} started a different snapshot during the transfer`);
  }

  /** Checks that the snapshot lists this node. The member list is the first row of every catalog. */
  #checkMembership({ rows }: SnapshotChunk): void {
    const row = rows.find(({ key }) => keyText(key) === keyText(membersKey));
    const { id, incarnation } = this.#options.self;
    const members = row === undefined ? [] : decodeMembers(row.value);
    if (members.some((member) => member.id === id && member.incarnation === incarnation)) return;
    throw new DepositoError("peer-refused", `${this.#source} does not list this node as a member of the cluster`);
  }

  /**
   * Checks that the source has this node's last known command. If not, the cluster has lost that command, and this node
   * may hold the only copy.
   */
  async #checkLastCommand({ session, applied }: SnapshotChunk): Promise<void> {
    const { lastCommand, self } = this.#options;
    if (lastCommand === undefined || applied - lastCommand.from >= lastCommand.windowEntries) return;
    const { from, through } = lastCommand;
    // A source that has just started may not have applied the command yet.
    if (applied < through) throw new SourceBehindError(this.#source, applied, through);
    const index = await fetchIndexOfCommand(lastCommand, async (wanted) => {
      const { rows } = await this.#fetchChunk({ session, after: keyBefore(wanted) });
      return rows.find(({ key }) => keyText(key) === keyText(wanted))?.value;
    });
    if (index === undefined || index < from || index > through) throw new OutdatedDirectoryError(self.id, "forked");
  }

  #reportTransfer(result: SnapshotTransfer["result"]): void {
    const nowMs = this.#options.clock.monotonicMs();
    const durationMs = nowMs - (this.#startedMs ?? nowMs);
    this.#options.onTransfer?.({ result, sizeBytes: this.#sizeBytes, durationMs });
  }
}

/**
 * A key that sorts just before `key`: its last byte is decremented, or dropped if it is 0. No row lies between the two,
 * as long as neighboring keys differ only in their last byte.
 */
function keyBefore(key: Uint8Array): Uint8Array {
  const before = Uint8Array.from(key);
  const last = before.length - 1;
  const lowest = before[last] ?? 0;
  if (lowest === 0) return before.subarray(0, last);
  before[last] = lowest - 1;
  return before;
}
