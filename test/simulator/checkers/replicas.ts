import type { BlobId, NodeId } from "../../../node/base/ids.ts";
import { levelOfCommand } from "../../../node/catalog/commands/command-layouts.ts";
import type { Command, Proposal } from "../../../node/catalog/commands/command-types.ts";
import { decodeProposal } from "../../../node/catalog/commands/proposal-codec.ts";
import type { CatalogView, FileRecord, Outcome } from "../../../node/catalog/model/types.ts";
import { placementMembers, storingMembers } from "../../../node/catalog/placement/members.ts";
import { readFile, readLevel, readMembers, readReplica } from "../../../node/catalog/tables/read-rows.ts";
import { fileExtras } from "../../../node/catalog/tables/row-codec.ts";
import type { AppliedBatch } from "../../../node/consensus/log/applier.ts";
import type { Entry } from "../../../node/raft/types.ts";
import type { Coverage } from "../coverage.ts";
import { assertCheck } from "./violation.ts";

/** What happened between two looks. */
interface BatchChanges {
  /** Blobs of which a replica was reported lost. */
  readonly lost: Set<BlobId>;
  /** The smallest count that a file was given. */
  readonly minCounts: Map<string, number>;
}

/** What lies on the disks of the nodes. */
export interface ReplicaDisks {
  /** Whether a blob outlives a power cut there. */
  isDurable(node: NodeId, blobId: BlobId): boolean;
  /** Whether a small blob is intact on the disk, but missing from the node's index. */
  isUnindexed(node: NodeId, blobId: BlobId): boolean;
}

/**
 * What the records may say. Checked when the first node applies the commands: until then no node can have deleted anything
 * because of a later one.
 */
export class ReplicaChecks {
  readonly #coverage: Coverage;
  readonly #disks: ReplicaDisks;
  #checkedIndex = 0;
  /** Whether `#files` is still that of index `#checkedIndex`; it is not while no catalog could be read. */
  #isCurrent = true;
  #isRestored = false;
  /** Nodes that had another disk before. */
  readonly #replacedDisks = new Set<NodeId>();
  readonly #commands = new Set<string>();
  /** The entry that decided each command. */
  readonly #decidedAt = new Map<string, number>();
  /** Where each file was last seen, and with how many verified copies. */
  readonly #files = new Map<BlobId, { readonly record: FileRecord; readonly present: number }>();

  constructor(coverage: Coverage, disks: ReplicaDisks) {
    this.#coverage = coverage;
    this.#disks = disks;
  }

  /** The files that a restored group begins with. Where their replicas are it has yet to find out. */
  adopt(files: readonly FileRecord[]): void {
    this.#isRestored = true;
    this.#checkedIndex = -1;
    for (const record of files) this.#files.set(record.blob.blobId, { record, present: 0 });
  }

  /** The file that has these bytes, by the newest catalog; undefined: none, or it cannot be told now. */
  fileOf(blobId: BlobId): FileRecord | undefined {
    return this.#isCurrent ? this.#files.get(blobId)?.record : undefined;
  }

  /** By the newest catalog. */
  files(): readonly FileRecord[] {
    return this.#isCurrent ? [...this.#files.values()].map(({ record }) => record) : [];
  }

  /** Another disk is in the node: what lay on the former one does not count. */
  forget(node: NodeId): void {
    this.#replacedDisks.add(node);
  }

  /** Each node has the replicas that the records name on it. */
  keeps(node: NodeId): void {
    if (this.#isRestored || !this.#isCurrent || this.#replacedDisks.has(node)) return;
    for (const [blobId, { record }] of this.#files) if (isPresentOn(record, node)) this.#assertDurable(node, blobId);
  }

  /** A node that was started again finds everything that is whole, whatever is damaged beside it. */
  checkIndexed(node: NodeId): void {
    if (this.#isRestored || !this.#isCurrent || this.#replacedDisks.has(node)) return;
    for (const [blobId, { record }] of this.#files)
      if (isPresentOn(record, node))
        assertCheck(
          "FoundAgain",
          !this.#disks.isUnindexed(node, blobId),
          () => `${node} has blob ${blobId}, and does not know`,
        );
  }

  onApplied(batch: AppliedBatch, committed: readonly (Entry | undefined)[], catalog: CatalogView | undefined): void {
    if (batch.applied <= this.#checkedIndex) return;
    // The index of a restored group begins far behind that of the former one.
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

  /** A proposal that has not expired knows of all decisions after its basis. */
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

  /** Bytes are only accepted that more than half of the nodes have that shall have them. */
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
      return `${command.type} is ordered before the group has its level`;
    });
    if (command.type === "raise-level") this.#coverage.count("levels raised");
    if (command.type === "migrate") this.#coverage.count("versions migrated", command.versions.length);
    if (command.type === "deposit" || command.type === "edit") {
      this.#track(readFile(catalog, command.clientId, command.name));
      const { name, replicas } = command;
      if (replicas !== undefined) minCounts.set(name, Math.min(minCounts.get(name) ?? replicas, replicas));
    }
    if (command.type === "deposit" && command.blobId !== undefined)
      for (const { node } of command.copies) this.#checkPresent(catalog, node, command.blobId);
    if (command.type === "note-away") this.#coverage.count(command.away ? "nodes away" : "nodes back");
    if (command.type === "move-replicas") this.#coverage.count("replicas moved to emptier disks", command.files.length);
    if (command.type === "reassign-replicas") this.#coverage.count("replicas named elsewhere", command.files.length);
    if (command.type !== "report-replicas") return;
    for (const { type, blobId } of command.reports) {
      if (type === "made") this.#checkPresent(catalog, command.node, blobId);
      if (type === "made") this.#coverage.count("replicas repaired");
      if (type === "dropped") this.#coverage.count("replicas dropped");
      if (type === "lost") {
        this.#coverage.count("damaged replicas met");
        lost.add(blobId);
      }
    }
  }

  #track(record: FileRecord | undefined): void {
    if (record === undefined || this.#files.has(record.blob.blobId)) return;
    this.#files.set(record.blob.blobId, { record, present: presentCount(record) });
  }

  /** Add before drop: no file has fewer verified copies than before, and fewer than are wanted, unless one was lost. */
  #checkCopies(catalog: CatalogView, { lost, minCounts }: BatchChanges): void {
    const level = readLevel(catalog);
    const members = readMembers(catalog);
    // Where no other node can take the replicas of a removed one, its removal does not wait for them.
    const isLeaving = members.some(({ state }) => state === "leaving");
    const maxReplicas = isLeaving ? Math.max(1, placementMembers(members).length) : Number.POSITIVE_INFINITY;
    // Replicas on nodes that an operator has given up do not count.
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
      const wanted = Math.min(present, maxReplicas, current.replicas, minCounts.get(current.name) ?? current.replicas);
      const keeps = currentPresent >= wanted || lost.has(blobId);
      assertCheck(
        "AddBeforeDrop",
        keeps,
        () => `${current.name}, blob ${blobId}, had ${present} copies and has ${currentPresent} of ${current.replicas}`,
      );
      this.#files.set(blobId, { record: current, present: currentPresent });
    }
  }

  /** A record that a later command of the same batch changes again is skipped. */
  #checkPresent(catalog: CatalogView, node: NodeId, blobId: BlobId): void {
    if (readReplica(catalog, node, blobId)?.state === "present") this.#assertDurable(node, blobId);
  }

  #assertDurable(node: NodeId, blobId: BlobId): void {
    assertCheck("OnlySyncedReplicas", this.#disks.isDurable(node, blobId), () => {
      return `a record names blob ${blobId} as present on ${node}, whose disk may lose it, or has`;
    });
  }
}

function isPresentOn({ holders }: FileRecord, node: NodeId): boolean {
  return holders.some((holder) => holder.node === node && holder.state === "present");
}

function presentCount({ holders }: FileRecord, excluded: readonly NodeId[] = []): number {
  return holders.filter(({ node, state }) => state === "present" && !excluded.includes(node)).length;
}
