/** Checks the replicas listed in file records against the placement rules and the actual content of the disks. */

import type { BlobId, NodeId } from "../../../node/base/ids.ts";
import { levelOfCommand } from "../../../node/catalog/commands/command-layouts.ts";
import type { Command, Proposal } from "../../../node/catalog/commands/command-types.ts";
import { decodeProposal } from "../../../node/catalog/commands/proposal-codec.ts";
import type { CatalogView, FileRecord, Outcome } from "../../../node/catalog/model/types.ts";
import { placementMembers, storingMembers } from "../../../node/catalog/placement/members.ts";
import {
  readFile,
  readFileByBlob,
  readLevel,
  readMembers,
  readReplica,
} from "../../../node/catalog/tables/read-rows.ts";
import { fileExtras } from "../../../node/catalog/tables/row-codec.ts";
import type { AppliedBatch } from "../../../node/consensus/log/applier.ts";
import type { Entry } from "../../../node/raft/types.ts";
import type { Coverage } from "../coverage.ts";
import { assertCheck } from "./violation.ts";

/** The changes made by one applied batch. */
interface BatchChanges {
  /** Blobs of which a replica was reported lost. */
  readonly lost: Set<BlobId>;
  /** The lowest replica count that each file was given. */
  readonly minCounts: Map<string, number>;
}

/** Direct access to the nodes' disks. */
export interface ReplicaDisks {
  /** Whether the blob would survive a power cut on this node. */
  isDurable(node: NodeId, blobId: BlobId): boolean;
  /** Whether a small blob is intact on the disk, but missing from the node's index. */
  isUnindexed(node: NodeId, blobId: BlobId): boolean;
}

/**
 * Checks each command when the first node applies it. At that point no node can have deleted anything because of a
 * later command.
 */
export class ReplicaChecks {
  readonly #coverage: Coverage;
  readonly #disks: ReplicaDisks;
  #checkedIndex = 0;
  /** Whether `#files` reflects `#checkedIndex`. False while no catalog could be read. */
  #isCurrent = true;
  #isRestored = false;
  /** Nodes whose disk was replaced. */
  readonly #replacedDisks = new Set<NodeId>();
  readonly #commands = new Set<string>();
  /** The log index at which each command was decided. */
  readonly #decidedAt = new Map<string, number>();
  /** The last seen record of each file, and its number of verified copies. */
  readonly #files = new Map<BlobId, { readonly record: FileRecord; readonly present: number }>();

  constructor(coverage: Coverage, disks: ReplicaDisks) {
    this.#coverage = coverage;
    this.#disks = disks;
  }

  /** Sets the initial files of a restored cluster, which has yet to locate their replicas. */
  adopt(files: readonly FileRecord[]): void {
    this.#isRestored = true;
    this.#checkedIndex = -1;
    for (const record of files) this.#files.set(record.blob.blobId, { record, present: 0 });
  }

  /** The file that has this blob in the newest catalog; undefined if there is none or no catalog is readable. */
  fileOf(blobId: BlobId): FileRecord | undefined {
    return this.#isCurrent ? this.#files.get(blobId)?.record : undefined;
  }

  /** The files in the newest catalog. */
  files(): readonly FileRecord[] {
    return this.#isCurrent ? [...this.#files.values()].map(({ record }) => record) : [];
  }

  /** Excludes a node whose disk was replaced from the durability and index checks. */
  forget(node: NodeId): void {
    this.#replacedDisks.add(node);
  }

  /** Every replica that the records list as present on the node must be durable there. */
  keeps(node: NodeId): void {
    if (this.#isRestored || !this.#isCurrent || this.#replacedDisks.has(node)) return;
    for (const [blobId, { record }] of this.#files) if (isPresentOn(record, node)) this.#assertDurable(node, blobId);
  }

  /** A restarted node must find every intact blob, even next to damaged ones. */
  checkIndexed(node: NodeId): void {
    if (this.#isRestored || !this.#isCurrent || this.#replacedDisks.has(node)) return;
    for (const [blobId, { record }] of this.#files)
      if (isPresentOn(record, node))
        assertCheck(
          "FoundAgain",
          !this.#disks.isUnindexed(node, blobId),
          () => `${node} has blob ${blobId} on disk, but not in its index`,
        );
  }

  onApplied(batch: AppliedBatch, committed: readonly (Entry | undefined)[], catalog: CatalogView | undefined): void {
    if (batch.applied <= this.#checkedIndex) return;
    // The log of a restored cluster starts at a much higher index than the previous cluster reached.
    if (this.#checkedIndex < 0) this.#checkedIndex = batch.applied - 1;
    const expired = batch.results.filter(({ outcome }) => outcome.type === "refused" && outcome.code === "expired");
    if (expired.length > 0) this.#coverage.count("commands expired", expired.length);
    this.#checkDecidedOnce(batch, committed);
    this.#isCurrent = catalog !== undefined;
    if (catalog === undefined) {
      this.#checkedIndex = batch.applied;
      return;
    }
    const outcomes = new Map(batch.results.map(({ id, outcome }) => [id, outcome]));
    const commands: Command[] = [];
    for (let index = this.#checkedIndex + 1; index <= batch.applied; index += 1) {
      const entry = committed[index];
      if (entry?.kind !== "command") continue;
      const { id, command } = this.#proposalOf(entry);
      commands.push(command);
      this.#checkCount(command, outcomes.get(id), catalog);
    }
    this.#checkedIndex = batch.applied;
    const changes: BatchChanges = { lost: new Set(), minCounts: new Map() };
    for (const command of commands) this.#checkCommand(command, catalog, changes);
    this.#checkCopies(catalog, changes);
  }

  /** A proposal that has not expired must not repeat a decision made after its basis. */
  #checkDecidedOnce({ results }: AppliedBatch, committed: readonly (Entry | undefined)[]): void {
    for (const { index, id, outcome } of results) {
      const entry = committed[index];
      if (index <= this.#checkedIndex || entry === undefined) continue;
      if (outcome.type === "refused" && outcome.code === "expired") continue;
      const first = this.#decidedAt.get(id);
      assertCheck("DecidedOnce", first === undefined || first <= decodeProposal(entry.data).basis, () => {
        return `command ${id} is decided at ${first} and again at ${index}`;
      });
      this.#decidedAt.set(id, index);
    }
  }

  #proposalOf(entry: Entry): Proposal {
    const proposal = decodeProposal(entry.data);
    if (this.#commands.has(proposal.id)) this.#coverage.count("retries deduplicated");
    this.#commands.add(proposal.id);
    return proposal;
  }

  /** A deposit is accepted only if more than half of its intended holders have a copy. */
  #checkCount(command: Command, outcome: Outcome | undefined, catalog: CatalogView): void {
    if (command.type !== "deposit" || outcome?.type !== "deposited") return;
    const { record } = outcome;
    if (record.blob.blobId !== command.blobId) return;
    const possible = Math.min(record.replicas, storingMembers(readMembers(catalog)).length);
    assertCheck("EnoughCopies", 2 * presentCount(record) > possible, () => {
      return `${record.name}, blob ${command.blobId}, is accepted with ${presentCount(record)} copies of ${record.replicas}`;
    });
  }

  #checkCommand(command: Command, catalog: CatalogView, { lost, minCounts }: BatchChanges): void {
    assertCheck("KnownLevel", levelOfCommand(command) <= readLevel(catalog), () => {
      return `${command.type} is proposed before the cluster has reached its level`;
    });
    if (command.type === "raise-level") this.#coverage.count("levels raised");
    if (command.type === "deposit" || command.type === "edit") {
      this.#track(readFile(catalog, command.clientId, command.name));
      const { name, replicas } = command;
      if (replicas !== undefined) minCounts.set(name, Math.min(minCounts.get(name) ?? replicas, replicas));
    }
    const encrypted = command.type === "encrypt-blob" ? readFileByBlob(catalog, command.blobId) : undefined;
    if (encrypted !== undefined) this.#coverage.count("existing files encrypted");
    this.#track(encrypted);
    if ((command.type === "deposit" || command.type === "encrypt-blob") && command.blobId !== undefined)
      for (const { node } of command.copies) this.#checkPresent(catalog, node, command.blobId);
    if (command.type === "note-away") this.#coverage.count(command.away ? "nodes away" : "nodes back");
    if (command.type === "move-replicas") this.#coverage.count("replicas moved to emptier disks", command.files.length);
    if (command.type === "reassign-replicas") this.#coverage.count("replicas reassigned", command.files.length);
    if (command.type !== "report-replicas") return;
    for (const { type, blobId } of command.reports) {
      if (type === "made") this.#checkPresent(catalog, command.node, blobId);
      if (type === "made") this.#coverage.count("replicas repaired");
      if (type === "dropped") this.#coverage.count("replicas dropped");
      if (type === "lost") {
        this.#coverage.count("damaged replicas detected");
        lost.add(blobId);
      }
    }
  }

  #track(record: FileRecord | undefined): void {
    if (record === undefined || this.#files.has(record.blob.blobId)) return;
    this.#files.set(record.blob.blobId, { record, present: presentCount(record) });
  }

  /**
   * Add before drop: unless a replica was lost, a file's verified copies must not decrease to below its replica count.
   */
  #checkCopies(catalog: CatalogView, { lost, minCounts }: BatchChanges): void {
    const level = readLevel(catalog);
    const members = readMembers(catalog);
    // Removing a node does not wait for replicas that no other node can take.
    const isLeaving = members.some(({ state }) => state === "leaving");
    const maxReplicas = isLeaving ? Math.max(1, placementMembers(members).length) : Number.POSITIVE_INFINITY;
    // Replicas on nodes that an operator has declared lost do not count.
    const lostNodes = members.filter(({ state }) => state === "lost").map(({ id }) => id);
    for (const [blobId, { record, present: before }] of this.#files) {
      const present = Math.min(before, presentCount(record, lostNodes));
      const current = readFile(catalog, record.clientId, record.name);
      if (current?.blob.blobId !== blobId) {
        this.#files.delete(blobId);
        continue;
      }
      assertCheck(
        "KnownLevel",
        fileExtras.levelOf(current) <= level,
        () => `${current.name} has fields that level ${level} lacks`,
      );
      const currentPresent = presentCount(current);
      // A remote replica that has a location may have been present at some point of this batch.
      const onRemote = [record, current].some(({ remote }) => remote?.location !== undefined && !remote.isBackup)
        ? 1
        : 0;
      // An upload may have finished, and made a node's replica surplus, before an edit in this batch raised the count.
      const atUpload = onRemote === 1 && record.remote?.state !== "present" ? record.replicas : current.replicas;
      const count = Math.min(current.replicas, atUpload, minCounts.get(current.name) ?? current.replicas);
      const wanted = Math.min(present, maxReplicas, count - onRemote);
      const keeps = currentPresent >= wanted || lost.has(blobId);
      assertCheck(
        "AddBeforeDrop",
        keeps,
        () => `${current.name}, blob ${blobId}, had ${present} copies and has ${currentPresent} of ${current.replicas}`,
      );
      this.#files.set(blobId, { record: current, present: currentPresent });
    }
  }

  /** Skips a replica that a later command in the same batch has changed again. */
  #checkPresent(catalog: CatalogView, node: NodeId, blobId: BlobId): void {
    if (readReplica(catalog, node, blobId)?.state === "present") this.#assertDurable(node, blobId);
  }

  #assertDurable(node: NodeId, blobId: BlobId): void {
    assertCheck("OnlySyncedReplicas", this.#disks.isDurable(node, blobId), () => {
      return `a record lists blob ${blobId} as present on ${node}, where it is missing or not durable`;
    });
  }
}

function isPresentOn({ holders }: FileRecord, node: NodeId): boolean {
  return holders.some((holder) => holder.node === node && holder.state === "present");
}

function presentCount({ holders }: FileRecord, excluded: readonly NodeId[] = []): number {
  return holders.filter(({ node, state }) => state === "present" && !excluded.includes(node)).length;
}
