/**
 * The one rule about the last copy: **no node destroys a copy of bytes that a record names until another holder that stays has
 * just proved its own, from the first byte to the last.**
 *
 *   a copy is to go ──► does a record name its bytes? ──no─────────────────────────────────────► destroyed
 *                               └─yes─► a present holder reads all of its copy ──sound──► still so? ──► destroyed
 *                                               └─ damaged, gone or silent: the next one; none: the copy stays
 *
 * So `decide` may name whom it likes: a wrong guess costs room on a disk, not a file. Why this is enough:
 *
 * Call the place of a deletion what its node had applied right before it: there its own row was not present, the file had these
 * bytes, and the holder that had proved its copy was still present. A row becomes present only by a word of its own node, which it
 * gives after it has made a copy, and never while it deletes one. Now suppose that all copies were deleted, and take the deletion
 * whose place in the log is the last. Its prover was present there, so it deleted its own copy by a row that changed later: behind
 * the last place. That cannot be.
 *
 *   two holders at once         each needs a holder that is present where it stands; of two that rely on each other one stands behind the other
 *   the row changes meanwhile   it is read again after the proof, in the same turn of the event loop as the order to delete
 *   counts raised and lowered   a row that is wanted again is no pending deletion; a new one is asked about anew
 *   a restart in between        proofs are in memory only; and nothing is deleted before an own word of this start is applied, so not by an older catalog
 *   a partition, or a sleep     a proof counts only where a majority was heard after it, and all that it had decided by then is applied
 *   the prover leaves           a node that is being removed is not asked, and its proof counts for nothing: it is to lose its copy
 *   a silent node is forgotten  the leader asks in its place, and what stood when it ordered that counts as the place
 */
import { DepositoError } from "../../base/errors.ts";
import type { BlobId, NodeId } from "../../base/ids.ts";
import type { BlobInfo, FileRecord, MemberRecord } from "../../catalog/model/types.ts";
import { stayingMembers } from "../../catalog/placement/members.ts";
import { readFileByBlob } from "../../catalog/tables/read-rows.ts";
import { inParallel } from "../../storage/blobs/in-parallel.ts";
import type { MaintenanceOptions } from "../options.ts";
import { presentSources } from "../read-sources.ts";
import type { LocalProver } from "./local-prover.ts";

export interface ReplicaProofsOptions
  extends Pick<MaintenanceOptions, "self" | "replication" | "gossip" | "peers" | "clock" | "logger"> {
  readonly localProver: Pick<LocalProver, "prove">;
}

/** Replicas of up to this size are proved many at a time; a question about a larger one may last. */
const smallBytes = 1024 * 1024;
/** So many times as long as a disk tried in vain to show a replica, it is left alone with it: its clients waited, too. */
const unreadableBackoffFactor = 10;
const maxBackoffMs = 3_600_000;
const maxUnreadable = 65_536;

export class ReplicaProofs {
  readonly #options: ReplicaProofsOptions;
  readonly #closing = new AbortController();
  /** Until when a holder is not asked again about a replica that its disk did not show. */
  readonly #backoffUntilMs = new Map<string, number>();

  constructor(options: ReplicaProofsOptions) {
    this.#options = options;
  }

  /**
   * Has `destroy` do away with the copies that `node` has of some of these blobs: at once with those that no file has, and with others
   * as soon as another holder has proved its own, so that no proof grows old while more are made. It is called in the turn in which
   * that was looked up, perhaps again before it has ended, and must itself look up there whether the copies are still to go. At most
   * `maxBlobsPerRead` at a time.
   */
  async deleteWhenProven(
    node: NodeId,
    blobIds: readonly BlobId[],
    destroy: (deletable: readonly BlobId[]) => Promise<void>,
  ): Promise<void> {
    const { replication } = this.#options;
    const files = blobIds.flatMap((blobId) => readFileByBlob(replication.catalog, blobId) ?? []);
    const unreferenced = blobIds.filter((blobId) => !files.some(({ blob }) => blob.blobId === blobId));
    if (unreferenced.length > 0) await destroy(unreferenced);
    await this.#prove(files, node, async (blobs, prover) => {
      const deletable = blobs.filter((blobId) => {
        const file = readFileByBlob(replication.catalog, blobId);
        return file === undefined || this.#isKeptBy(file, prover);
      });
      if (deletable.length > 0) await destroy(deletable);
    });
  }

  /** Proofs under way come to nothing. */
  close(): void {
    this.#closing.abort(new DepositoError("no-quorum", "this node is stopping"));
  }

  /** Holders that are present and stay are asked in turn, each about many at a time, until one has proved its replica. */
  async #prove(
    files: readonly FileRecord[],
    except: NodeId,
    onProved: (blobIds: readonly BlobId[], prover: NodeId) => Promise<void>,
  ): Promise<void> {
    const eligible = this.#eligibleProvers().map(({ id }) => id);
    const proved = new Set<BlobId>();
    let unproven = files.map((file) => ({
      blob: file.blob,
      holders: presentSources(this.#options, file).filter(
        (node) => node !== except && eligible.includes(node) && !this.#isBackingOff(node, file.blob),
      ),
    }));
    for (let attempt = 0; unproven.length > 0; attempt += 1) {
      unproven = unproven.filter(({ blob, holders }) => !proved.has(blob.blobId) && holders.length > attempt);
      const byHolder = Map.groupBy(unproven, ({ holders }) => holders[attempt] as NodeId);
      await inParallel([...byHolder], byHolder.size, async ([node, assigned]) => {
        for (const blobs of proofBatchesOf(assigned.map(({ blob }) => blob))) {
          const blobIds = await this.#requestProof(node, blobs);
          for (const blobId of blobIds) proved.add(blobId);
          await onProved(blobIds, node);
        }
      });
    }
  }

  /** Those of which the node has read every byte. */
  async #requestProof(node: NodeId, blobs: readonly BlobInfo[]): Promise<readonly BlobId[]> {
    const { self, localProver, peers, clock, logger, replication } = this.#options;
    const { signal } = this.#closing;
    try {
      signal.throwIfAborted();
      // Else the holder would read all of it again and again, in vain.
      await replication.barrier();
      const startedMs = clock.monotonicMs();
      const verdicts = await (node === self ? localProver.prove(blobs, signal) : peers.verify(node, blobs, signal));
      const unreadable = blobs.filter((_, index) => verdicts[index] === null);
      this.#backOff(node, unreadable, clock.monotonicMs() - startedMs);
      // A node that was cut off, or slept, does not know yet what became of the holder since.
      await replication.barrier();
      return blobs.flatMap(({ blobId }, index) => (verdicts[index] === true ? blobId : []));
    } catch (error) {
      if (!(error instanceof DepositoError)) throw error;
      logger.debug({ holder: node, err: error }, "a holder could not prove its replicas");
      return [];
    }
  }

  #backOff(node: NodeId, blobs: readonly BlobInfo[], durationMs: number): void {
    const untilMs = this.#options.clock.monotonicMs() + Math.min(unreadableBackoffFactor * durationMs, maxBackoffMs);
    for (const { blobId } of blobs) {
      // Most may be of files that are not asked about any more.
      if (this.#backoffUntilMs.size >= maxUnreadable) this.#backoffUntilMs.clear();
      this.#backoffUntilMs.set(`${node} ${blobId}`, untilMs);
    }
  }

  #isBackingOff(node: NodeId, { blobId }: BlobInfo): boolean {
    const replica = `${node} ${blobId}`;
    const untilMs = this.#backoffUntilMs.get(replica) ?? Number.NEGATIVE_INFINITY;
    if (this.#options.clock.monotonicMs() < untilMs) return true;
    this.#backoffUntilMs.delete(replica);
    return false;
  }

  /** Whether that node's replica still counts, and it is not about to lose it. */
  #isKeptBy({ holders }: FileRecord, node: NodeId): boolean {
    const isPresent = holders.some((holder) => holder.node === node && holder.state === "present");
    return isPresent && this.#eligibleProvers().some(({ id }) => id === node);
  }

  /** The nodes whose proof counts. */
  #eligibleProvers(): readonly MemberRecord[] {
    return stayingMembers(this.#options.replication.members()).filter(({ away }) => !away);
  }
}

/** Small replicas together, each large one alone. */
function proofBatchesOf(blobs: readonly BlobInfo[]): readonly (readonly BlobInfo[])[] {
  const small = blobs.filter(({ sizeBytes }) => sizeBytes <= smallBytes);
  const large = blobs.filter(({ sizeBytes }) => sizeBytes > smallBytes);
  return [...(small.length > 0 ? [small] : []), ...large.map((blob) => [blob])];
}
