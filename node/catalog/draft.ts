import type { BlobId, ClientId, NodeId } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { type AccessKey, encodeAccessKey, encodeKeyId } from "./access-keys.ts";
import { encodeFields } from "./fields.ts";
import { originOf } from "./file-changes.ts";
import { endingKey, formerNullKey } from "./history/keys.ts";
import { presentNodes } from "./holders.ts";
import {
  accessKeyKey,
  blobKey,
  clientKey,
  fileKey,
  formerClientKey,
  lastReportKey,
  levelKey,
  membersKey,
  provingKeyKey,
  publicationsKey,
  publicNameKey,
  rulesKey,
  taskKey,
} from "./keys.ts";
import { encodeMembers } from "./member-codec.ts";
import { type FileName, nameBefore } from "./names.ts";
import { Overlay } from "./overlay.ts";
import { encodePublications, type Publication, readPublications } from "./publications.ts";
import {
  encodeBlob,
  encodeClient,
  encodeFile,
  encodeFormerClient,
  encodeFormerNull,
  encodeLastReport,
  encodeLevel,
  encodeTask,
} from "./row-codec.ts";
import { encodeRules, type FolderRules } from "./rules.ts";
import { secretMark } from "./secret-mark.ts";
import { readFormerNull, readGroup, readTask } from "./tables.ts";
import { Counts } from "./totals.ts";
import type {
  ClientRecord,
  Ending,
  FileRecord,
  Group,
  Holder,
  LastReport,
  MemberRecord,
  Replica,
  TaskRow,
  WallMs,
} from "./types.ts";

/** The value of a row that says all by its key. */
const nothing = encodeFields([]);

/**
 * The changes of commands while they are decided; reads see them. Files change only through `changeFile`, which keeps
 * the invariants: the row of a file's blob has its present holders, each missing one has a task, a task without a
 * holder is a pending deletion, and counters and totals are the sums over the records.
 */
export class Draft extends Overlay {
  readonly #tasks = new Map<string, TaskRow>();
  /** Totals and counters change with every file, so their rows are written once, at the end. */
  readonly counts = new Counts();

  #group: Group | undefined;
  #lastFile: { readonly record: FileRecord; readonly row: Uint8Array } | undefined;

  /** As it is at this command. */
  get group(): Group {
    this.#group ??= readGroup(this);
    return this.#group;
  }

  /** `encodeFile`; the record that a command has just written is not encoded again for its answer. */
  fileRow(record: FileRecord): Uint8Array {
    if (this.#lastFile?.record !== record) this.#lastFile = { record, row: encodeFile(record) };
    return this.#lastFile.row;
  }

  /** New tasks of nodes that are not done yet. */
  get tasks(): readonly TaskRow[] {
    return [...this.#tasks.values()];
  }

  putClient(client: ClientRecord): void {
    this.write(clientKey(client.clientId), encodeClient(client));
  }

  /** The client must have no files left. */
  removeClient({ clientId }: ClientRecord, at: WallMs): void {
    this.write(clientKey(clientId), undefined);
    this.write(rulesKey(clientId), undefined);
    this.putPublications(clientId, []);
    this.write(formerClientKey(clientId), encodeFormerClient(at));
    // They would be written into its row after the batch.
    this.counts.clients.delete(clientId);
  }

  putAccessKey(key: AccessKey): void {
    this.write(accessKeyKey(key.keyId), encodeAccessKey(key));
    this.write(provingKeyKey(key.clientId, secretMark(key.secretHash)), encodeKeyId(key.keyId));
  }

  removeAccessKey({ keyId, clientId, secretHash, createdAt }: AccessKey): void {
    this.write(accessKeyKey(keyId), undefined);
    this.write(provingKeyKey(clientId, secretMark(secretHash)), undefined);
    this.write(formerClientKey(keyId), encodeFormerClient(createdAt));
  }

  /** Those of all its folders. */
  putRules(client: ClientRecord, rules: readonly FolderRules[]): void {
    const hasRules = rules.length > 0 ? true : undefined;
    this.write(rulesKey(client.clientId), hasRules && encodeRules(rules));
    if (hasRules !== client.hasRules) this.putClient({ ...client, hasRules });
  }

  /** Those of all its folders. */
  putPublications(clientId: ClientId, publications: readonly Publication[]): void {
    for (const { name } of readPublications(this, clientId)) this.write(publicNameKey(name), undefined);
    for (const { name } of publications) this.write(publicNameKey(name), encodeKeyId(clientId));
    this.write(publicationsKey(clientId), publications.length === 0 ? undefined : encodePublications(publications));
  }

  putMembers(members: readonly MemberRecord[]): void {
    this.#group = undefined;
    this.write(membersKey, encodeMembers(members));
  }

  putLevel(level: number): void {
    this.#group = undefined;
    this.write(levelKey, encodeLevel(level));
  }

  /** Writes `members` with `change` applied to one of them. */
  changeMember(members: readonly MemberRecord[], member: MemberRecord, change: Partial<MemberRecord>): void {
    this.putMembers(members.map((each) => (each === member ? { ...each, ...change } : each)));
  }

  /** Undefined removes the report. */
  putLastReport(node: NodeId, report: LastReport | undefined): void {
    this.write(lastReportKey(node), report === undefined ? undefined : encodeLastReport(report));
  }

  /** Sets a node's task for a replica, in place of a former one. */
  putTask(task: TaskRow): void {
    this.#changeReplica(readTask(this, task.node, task.blob.blobId), task);
  }

  removeTask(task: TaskRow): void {
    this.counts.countReplica(task, -1);
    this.#endTask(task.node, task.blob.blobId);
  }

  /** Replaces `before` by `after`, which may have another name; undefined is no file. Replicas that are not wanted any more become pending deletions. */
  changeFile(before: FileRecord | undefined, after: FileRecord | undefined): void {
    const { clientId, name } = ownerOf(before, after);
    this.#changeFormerNull(before, after);
    if (before !== undefined && before.name !== name) this.write(fileKey(clientId, before.name), undefined);
    this.write(fileKey(clientId, name), after === undefined ? undefined : this.fileRow(after));
    this.#changeBlob(before, after);
    this.#changeEnding(before, after);
    if (before !== undefined) this.#orderDeletions(before, after);
    if (after !== undefined) this.#putWanted(before, after);
    this.counts.countFile(after, 1);
    this.counts.countFile(before, -1);
  }

  #changeBlob(before: FileRecord | undefined, after: FileRecord | undefined): void {
    const standing = before?.blob.blobId === after?.blob.blobId ? before : undefined;
    if (before !== undefined && standing === undefined) this.write(blobKey(before.blob.blobId), undefined);
    if (after === undefined || (standing?.name === after.name && haveSamePresent(standing, after))) return;
    this.write(blobKey(after.blob.blobId), encodeBlob(after), standing === undefined);
  }

  #changeFormerNull(before: FileRecord | undefined, after: FileRecord | undefined): void {
    if (isFormerNull(after)) {
      if (!isFormerNull(before)) this.write(formerNullKeyOf(after), encodeFormerNull(originOf(after).version));
    } else if (isFormerNull(before)) {
      // Another one may have taken its place by this very command.
      const known = readFormerNull(this, before.clientId, nameThen(before));
      if (known?.name === before.name) this.write(formerNullKeyOf(before), undefined);
    }
  }

  #changeEnding(before: FileRecord | undefined, after: FileRecord | undefined): void {
    if (before?.ended !== undefined && after?.ended === undefined)
      this.write(endingKeyOf(before, before.ended), undefined);
    if (after?.ended !== undefined && before?.ended === undefined)
      this.write(endingKeyOf(after, after.ended), nothing, true);
  }

  #orderDeletions(before: FileRecord, after: FileRecord | undefined): void {
    const kept = after?.blob.blobId === before.blob.blobId ? after.holders : [];
    let row: Uint8Array | undefined;
    for (const former of before.holders) {
      const { node } = former;
      if (kept.some((holder) => holder.node === node)) continue;
      // Even a missing one, because its node may be fetching the bytes now.
      const task: TaskRow = { ...factsOf(before), node, state: "doomed" };
      row ??= encodeTask(task); // the key alone names the node
      this.#changeReplica(replicaOf(before, former), task, row);
    }
  }

  #putWanted(before: FileRecord | undefined, after: FileRecord): void {
    // A new blob comes with this command alone, so no node has a task for it yet.
    const isNewBlob = before?.blob.blobId !== after.blob.blobId;
    const known = isNewBlob ? [] : before.holders;
    for (const holder of after.holders) {
      const former = known.find(({ node }) => node === holder.node);
      if (former !== undefined && before?.name === after.name && isSameWork(former, holder)) continue;
      const isUnknown = former === undefined && !isNewBlob;
      const standing = isUnknown ? readTask(this, holder.node, after.blob.blobId) : former && replicaOf(after, former);
      this.#changeReplica(standing, replicaOf(after, holder));
    }
  }

  /** Updates the task of a replica, which exists unless the replica is present. */
  #changeReplica(before: Replica | undefined, after: Replica, row?: Uint8Array): void {
    this.counts.countReplica(after, 1);
    this.counts.countReplica(before, -1);
    const hadTask = before !== undefined && before.state !== "present";
    if (after.state !== "present")
      this.#tasks.set(this.write(taskKey(after.node, after.blob.blobId), row ?? encodeTask(after), !hadTask), after);
    else if (hadTask) this.#endTask(after.node, after.blob.blobId);
  }

  #endTask(node: NodeId, blobId: BlobId): void {
    this.#tasks.delete(this.write(taskKey(node, blobId), undefined));
  }
}

function ownerOf(before: FileRecord | undefined, after: FileRecord | undefined): FileRecord {
  const record = after ?? before;
  invariant(record !== undefined, () => "a change from no file to no file");
  return record;
}

/** Whether it is a former version that S3 calls `null`. */
function isFormerNull(record: FileRecord | undefined): record is FileRecord {
  return record?.ended !== undefined && record.s3Version === "null";
}

function formerNullKeyOf(record: FileRecord): Uint8Array {
  return formerNullKey(record.clientId, nameThen(record));
}

function nameThen({ name }: FileRecord): FileName {
  return nameBefore(name) ?? name;
}

function endingKeyOf({ clientId, blob }: FileRecord, { at }: Ending): Uint8Array {
  return endingKey(clientId, at, blob.blobId);
}

function factsOf({ blob, clientId, name }: FileRecord): Pick<Replica, "blob" | "clientId" | "name"> {
  return { blob, clientId, name };
}

function replicaOf({ blob, clientId, name }: FileRecord, holder: Holder): Replica {
  const { node } = holder;
  return holder.state === "present"
    ? { blob, clientId, name, node, state: "present" }
    : { blob, clientId, name, node, state: "missing", lane: holder.lane };
}

function haveSamePresent(one: FileRecord, other: FileRecord): boolean {
  return presentNodes(one.holders).join() === presentNodes(other.holders).join();
}

function isSameWork(one: Holder, other: Holder): boolean {
  if (one.state === "present" || other.state === "present") return one.state === other.state;
  return one.lane === other.lane;
}
