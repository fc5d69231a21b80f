/**
 * Protects the last copy of a file: **no node deletes a copy of a blob that a record references until another holder,
 * which is not leaving, has just had every byte of its own copy verified.** That verification is called a proof. The
 * prover is another node, or the file's remote if no other node can be one.
 *
 *   copy to delete ──► does a record reference the blob? ──no──────────────────────────────────────────► deleted
 *                             └─yes─► a present holder's whole copy is read ──intact──► still present? ──► deleted
 *                                             └─ damaged, gone or unreachable: try the next; none left: keep the copy
 *
 * So `decide` may choose any holders: a wrong choice costs disk space, never a file.
 *
 * Why this suffices. Define the position of a deletion as the log index that its node had applied just before it. At
 * that position the node's own row was not present, the file had this blob, and the prover's row was present. A row
 * becomes present only through its own node's report, which the node sends after making a copy and never while deleting
 * one. Suppose that all copies were deleted, and take the deletion with the highest position. Its prover was present
 * there, so the prover deleted its own copy at a higher position, which is a contradiction.
 *
 * A remote fits into the same argument. Its row is the record's `remote`, which becomes present only after the upload
 * was read back. Its copy is deleted only once no record points to it, and that takes a proof too: a node's
 * (`whenProvenByNode`), or for a repack the read-back of the new object. A replica that is `leaving` proves nothing.
 *
 *   two holders delete at once  each needs a prover present at its position; the later one finds the other absent
 *   the row changes meanwhile   it is read again after the proof, in the same tick that starts the deletion
 *   count lowered, then raised  a row that is needed again is not pending deletion; a new deletion needs a new proof
 *   a restart in between        proofs are in memory only, and nothing is deleted until a report of this start is
 *                               applied, so a stale catalog causes no deletion
 *   a partition or a pause      a proof counts only after a read barrier that follows it
 *   the prover is leaving       it will lose its copy, so it is not asked and its proof does not count
 *   a silent node is removed    the leader gets the proof for it; the position is the leader's when it proposes
 *   the upload was read back    that is no proof: a node may get to its deletion days later, so it reads for itself
 */

import { DepositoError } from "../../base/errors.ts";
import type { BlobId, NodeId } from "../../base/ids.ts";
import type { RemoteId } from "../../catalog/model/remote-types.ts";
import type { BlobInfo, FileRecord, MemberRecord } from "../../catalog/model/types.ts";
import { stayingMembers } from "../../catalog/placement/members.ts";
import { countedReplica } from "../../catalog/placement/remote-replica.ts";
import { readRemote } from "../../catalog/remotes/read-remotes.ts";
import { readFileByBlob } from "../../catalog/tables/read-rows.ts";
import { maxBlobsPerRead } from "../../peers/types.ts";
import { inParallel } from "../../storage/blobs/in-parallel.ts";
import type { MaintenanceOptions } from "../options.ts";
import { presentSources } from "../read-sources.ts";
import { openOwned } from "../remote-ownership.ts";
import { checkRemoteReplicas, type RemoteBlob, type RemoteReplicaOptions, remoteBlobOf } from "../remote-replicas.ts";
import type { LocalProver } from "./local-prover.ts";

export interface ReplicaProofsOptions
  extends Pick<
    MaintenanceOptions,
    "self" | "replication" | "gossip" | "delays" | "peers" | "remotes" | "clock" | "logger"
  > {
  readonly localProver: Pick<LocalProver, "prove">;
}

type OnProved = (blobIds: readonly BlobId[]) => Promise<void>;

/** Replicas up to this size are proved in batches. Larger ones are proved singly, since each may take long. */
const smallBytes = 1024 * 1024;
/**
 * After a holder fails to read a replica, back off for this many times as long as the attempt took: it delayed clients
 * too.
 */
const unreadableBackoffFactor = 10;
const maxBackoffMs = 3_600_000;
const maxUnreadable = 65_536;

export class ReplicaProofs {
  readonly #options: ReplicaProofsOptions;
  readonly #remoteProver: RemoteProver;
  readonly #closing = new AbortController();
  /** For each unreadable replica, the time until which its holder is not asked for another proof. */
  readonly #backoffUntilMs = new Map<string, number>();

  constructor(options: ReplicaProofsOptions) {
    this.#options = options;
    this.#remoteProver = new RemoteProver(options);
  }

  /**
   * Calls `destroy` for those of `node`'s copies that are safe to delete: immediately for blobs that no file
   * references, and for the others right after each proof, so that no proof goes stale.
   *
   * `destroy` is called in the same tick as the safety check, and calls may overlap. It must itself check, in that
   * tick, that the copies should still be deleted.
   */
  async deleteWhenProven(
    node: NodeId,
    blobIds: readonly BlobId[],
    destroy: (deletable: readonly BlobId[]) => Promise<void>,
  ): Promise<void> {
    const { replication } = this.#options;
    const files = blobIds.flatMap((blobId) => readFileByBlob(replication.catalog, blobId) ?? []);
    const referenced = new Set(files.map(({ blob }) => blob.blobId));
    const unreferenced = blobIds.filter((blobId) => !referenced.has(blobId));
    const onRemotes = files.flatMap((file) => this.remoteProverOf(file, node) ?? []);
    if (unreferenced.length > 0) await destroy(unreferenced);
    await this.#proveOnNodes(files, node, destroy);
    for (const [objectId, replicas] of Map.groupBy(onRemotes, ({ objectId }) => objectId)) {
      const proved = await this.#remoteProver.prove(replicas, this.#closing.signal);
      await this.#actIfKept(proved, (file) => this.#keptReplicaOf(file)?.objectId === objectId, destroy);
    }
  }

  /** The replica on a remote that must be read before `node` deletes its copy, if no other node can prove one. */
  remoteProverOf(file: FileRecord, node: NodeId): RemoteBlob | undefined {
    const replica = this.#keptReplicaOf(file);
    if (replica === undefined) return undefined;
    return file.holders.some((other) => other.node !== node && this.#isKeptBy(file, other.node)) ? undefined : replica;
  }

  /**
   * Calls `act` for those blobs that a node has just proved, in the same tick as the safety check. A remote's replica
   * may then be given up.
   */
  async whenProvenByNode(blobIds: readonly BlobId[], act: OnProved): Promise<void> {
    const { catalog } = this.#options.replication;
    const files = blobIds.flatMap((blobId) => readFileByBlob(catalog, blobId) ?? []);
    await this.#proveOnNodes(files, undefined, act);
  }

  /** Aborts the proofs in flight. */
  close(): void {
    this.#closing.abort(new DepositoError("no-quorum", "this node is stopping"));
  }

  /** Asks the eligible present holders of each file one after another, in batches, until one has proved its replica. */
  async #proveOnNodes(files: readonly FileRecord[], except: NodeId | undefined, onProved: OnProved): Promise<void> {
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
          await this.#actIfKept(blobIds, (file) => this.#isKeptBy(file, node), onProved);
        }
      });
    }
  }

  /** Reads the records again, since they may have changed during the proof. */
  async #actIfKept(proved: readonly BlobId[], isKept: (file: FileRecord) => boolean, act: OnProved): Promise<void> {
    const kept = proved.filter((blobId) => {
      const file = readFileByBlob(this.#options.replication.catalog, blobId);
      return file === undefined || isKept(file);
    });
    if (kept.length > 0) await act(kept);
  }

  /** Returns the blobs that `node` has read completely and found intact. */
  async #requestProof(node: NodeId, blobs: readonly BlobInfo[]): Promise<readonly BlobId[]> {
    const { self, localProver, peers, clock, logger, replication } = this.#options;
    const { signal } = this.#closing;
    try {
      signal.throwIfAborted();
      // Without a majority the proof cannot count, and the holder would reread everything on each retry for nothing.
      await replication.barrier();
      const startedMs = clock.monotonicMs();
      const verdicts = await (node === self ? localProver.prove(blobs, signal) : peers.verify(node, blobs, signal));
      const unreadable = blobs.filter((_, index) => verdicts[index] === null);
      this.#backOff(node, unreadable, clock.monotonicMs() - startedMs);
      // If this node was partitioned or paused, it must first learn what has happened to the holder since.
      await replication.barrier();
      return blobs.flatMap(({ blobId }, index) => (verdicts[index] === true ? blobId : []));
    } catch (error) {
      if (!(error instanceof DepositoError)) throw error;
      logger.debug({ holder: node, err: error }, "a holder could not verify its replicas");
      return [];
    }
  }

  #backOff(node: NodeId, blobs: readonly BlobInfo[], durationMs: number): void {
    const untilMs = this.#options.clock.monotonicMs() + Math.min(unreadableBackoffFactor * durationMs, maxBackoffMs);
    for (const { blobId } of blobs) {
      // Bound the map. Most entries probably belong to files that no longer need a proof.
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

  /** Whether `node`'s replica is still present, and the node is neither leaving nor away. */
  #isKeptBy({ holders }: FileRecord, node: NodeId): boolean {
    const isPresent = holders.some((holder) => holder.node === node && holder.state === "present");
    return isPresent && this.#eligibleProvers().some(({ id }) => id === node);
  }

  /** The file's replica on a remote, if it is present and the remote is not being drained. The backup replaces no node. */
  #keptReplicaOf(file: FileRecord): RemoteBlob | undefined {
    const remote = countedReplica(file);
    if (remote?.state !== "present") return undefined;
    const isActive = readRemote(this.#options.replication.catalog, remote.id)?.state === "active";
    return isActive ? remoteBlobOf(file) : undefined;
  }

  /** The nodes whose proof counts. */
  #eligibleProvers(): readonly MemberRecord[] {
    return stayingMembers(this.#options.replication.members()).filter(({ away }) => !away);
  }
}

/** As few batches as possible for the small replicas, and one for each large replica. */
function proofBatchesOf(blobs: readonly BlobInfo[]): readonly (readonly BlobInfo[])[] {
  const small = blobs.filter(({ sizeBytes }) => sizeBytes <= smallBytes);
  const large = blobs.filter(({ sizeBytes }) => sizeBytes > smallBytes);
  const smallBatches = Map.groupBy(small, (_, at) => Math.floor(at / maxBlobsPerRead)).values();
  return [...smallBatches, ...large.map((blob) => [blob])];
}

/** After a failure the remote is left alone for this long, so that a batch of many objects waits for it only once. */
const backoffMs = 5000;

/**
 * Verifies replicas on a remote in full, for a node that is about to delete its own copy of the same blobs
 * (`replica-proofs.ts`). A remote cannot be trusted with a verdict, so the bytes are downloaded.
 */
class RemoteProver {
  readonly #options: RemoteReplicaOptions;
  readonly #backoffUntilMs = new Map<RemoteId, number>();

  constructor(options: RemoteReplicaOptions) {
    this.#options = options;
  }

  /** Returns the blobs among these replicas of one object that were read completely and found intact. */
  async prove(replicas: readonly RemoteBlob[], signal: AbortSignal): Promise<readonly BlobId[]> {
    const { replication, clock, logger } = this.#options;
    const record = replicas[0] && readRemote(replication.catalog, replicas[0].remoteId);
    if (record === undefined || clock.monotonicMs() < (this.#backoffUntilMs.get(record.id) ?? 0)) return [];
    try {
      signal.throwIfAborted();
      // Without a majority the proof cannot count, and each retry would download everything for nothing.
      await replication.barrier();
      // The owner decides how long an object stays, so no copy from before this moment may become the owner.
      await openOwned(this.#options, record.id, signal);
      const intact = await checkRemoteReplicas(this.#options, replicas, signal);
      await replication.barrier();
      return intact;
    } catch (error) {
      if (!(error instanceof DepositoError)) throw error;
      this.#backoffUntilMs.set(record.id, clock.monotonicMs() + backoffMs);
      logger.debug({ remote: record.name, err: error }, "could not verify replicas on a remote");
      return [];
    }
  }
}
