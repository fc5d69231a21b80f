/**
 * `Draft` collects the catalog writes of a batch of log entries before they are stored. Commands make their changes
 * through it, and it keeps the derived rows (blobs, tasks, indexes) and the totals consistent with the file records.
 */

import { type BlobId, type ClientId, logIndex, type NodeId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { changeEntries, entriesOfKey } from "../access/access-index.ts";
import { emptyValue } from "../codec/fields.ts";
import type { DecidedChange } from "../events/file-events.ts";
import { hasFeature } from "../model/level.ts";
import { type FileName, originalName } from "../model/names.ts";
import { originOf } from "../model/record-updates.ts";
import { secretFingerprint } from "../model/secret-fingerprint.ts";
import type {
  ClientRecord,
  ClusterState,
  FileRecord,
  Holder,
  LastReport,
  MemberRecord,
  Replica,
  TaskRow,
  VersionEnd,
  WallMs,
} from "../model/types.ts";
import { presentNodes } from "../placement/holders.ts";
import { readWaitingSince } from "../remotes/read-remotes.ts";
import { changeRemoteReplica } from "../remotes/write-remotes.ts";
import { indexImportedId } from "../versions/imported-entries.ts";
import { entryOf } from "../versions/read-history.ts";
import { type AccessKey, encodeAccessKey, encodeKeyId, readAccessKey } from "./access-keys.ts";
import { isCounted, readRecount } from "./bucket-totals.ts";
import {
  accessKeyKey,
  blobKey,
  bucketPoliciesKey,
  clientKey,
  clientTombstoneKey,
  externalKeyKey,
  fileKey,
  keptPeriodsKey,
  keyByNameKey,
  keyBySecretKey,
  lastReportKey,
  levelKey,
  membersKey,
  publicationsKey,
  publicNameKey,
  rootKeyKey,
  rulesKey,
  successorKey,
  taskKey,
} from "./keys.ts";
import { encodeMembers } from "./member-codec.ts";
import { Overlay } from "./overlay.ts";
import { encodePublications, type Publication, readPublications } from "./publications.ts";
import { readCluster, readNoncurrentNull, readTask } from "./read-rows.ts";
import {
  encodeBlob,
  encodeClient,
  encodeClientTombstone,
  encodeFile,
  encodeLastReport,
  encodeLevel,
  encodeNullVersionRow,
  encodeSuccessor,
  encodeTask,
} from "./row-codec.ts";
import { encodeRules, type FolderRules } from "./rules.ts";
import { TotalsDelta } from "./totals.ts";
import { expiryKey, nullVersionKey } from "./version-keys.ts";

/**
 * Pending changes, which reads already see. Files change only through `changeFile`, which maintains these invariants: a
 * blob's row lists the file's present holders, each missing holder has a task, a task without a holder is a pending
 * deletion, and counters and totals are the sums over the records.
 */
export class Draft extends Overlay {
  readonly #tasks = new Map<string, TaskRow>();
  /** Totals and counters change with every file, so their rows are written once, at the end. */
  readonly totalsDelta = new TotalsDelta();
  /** The log index of the command that is being decided. */
  index = logIndex(0);
  /** What the file command that is being decided has changed so far. */
  change: DecidedChange | undefined;
  /** The file commands that were not refused, in log order. */
  readonly decided: DecidedChange[] = [];

  #cluster: ClusterState | undefined;
  #lastFile: { readonly record: FileRecord; readonly row: Uint8Array } | undefined;

  /** The members and level as of the current command. */
  get cluster(): ClusterState {
    this.#cluster ??= readCluster(this);
    return this.#cluster;
  }

  /**
   * `encodeFile` with a one-entry cache, so that a record just written is not encoded again for its stored response.
   */
  fileRow(record: FileRecord): Uint8Array {
    if (this.#lastFile?.record !== record) this.#lastFile = { record, row: encodeFile(record) };
    return this.#lastFile.row;
  }

  /** The replica tasks that this draft created and that are still open. */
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
    for (const key of [keptPeriodsKey(clientId), bucketPoliciesKey(clientId)])
      if (this.get(key) !== undefined) this.write(key, undefined);
    this.putPublications(clientId, []);
    this.write(clientTombstoneKey(clientId), encodeClientTombstone(at));
    // Otherwise the end of the batch would write these totals to the deleted row.
    this.totalsDelta.clients.delete(clientId);
  }

  putAccessKey(key: AccessKey): void {
    changeEntries(this, key.clientId, entriesOfKey(readAccessKey(this, key.keyId)), entriesOfKey(key));
    this.write(accessKeyKey(key.keyId), encodeAccessKey(key));
    this.#indexAccessKey(key, encodeKeyId(key.keyId));
  }

  /** For a change that may include the secret, by whose fingerprint the key is indexed. */
  replaceAccessKey(before: AccessKey, after: AccessKey): void {
    this.#indexAccessKey(before, undefined);
    this.putAccessKey(after);
  }

  removeAccessKey(key: AccessKey): void {
    changeEntries(this, key.clientId, entriesOfKey(key), []);
    this.write(accessKeyKey(key.keyId), undefined);
    this.#indexAccessKey(key, undefined);
    // A person comes back under the same id, with another secret.
    if (key.person === undefined) this.write(clientTombstoneKey(key.keyId), encodeClientTombstone(key.createdAt));
  }

  #indexAccessKey({ clientId, secretHash, name, isRoot, isExternal }: AccessKey, value: Uint8Array | undefined): void {
    this.write((isExternal ? externalKeyKey : keyBySecretKey)(clientId, secretFingerprint(secretHash)), value);
    if (name !== undefined) this.write(keyByNameKey(name), value);
    if (isRoot) this.write(rootKeyKey, value);
  }

  /** Replaces the rules of all of the client's folders. */
  putRules(client: ClientRecord, rules: readonly FolderRules[]): void {
    const hasRules = rules.length > 0 ? true : undefined;
    this.write(rulesKey(client.clientId), hasRules && encodeRules(rules));
    if (hasRules !== client.hasRules) this.putClient({ ...client, hasRules });
  }

  /** Replaces the publications of all of the client's folders. */
  putPublications(clientId: ClientId, publications: readonly Publication[]): void {
    for (const { name } of readPublications(this, clientId)) this.write(publicNameKey(name), undefined);
    for (const { name } of publications) this.write(publicNameKey(name), encodeKeyId(clientId));
    this.write(publicationsKey(clientId), publications.length === 0 ? undefined : encodePublications(publications));
  }

  putMembers(members: readonly MemberRecord[]): void {
    this.#cluster = undefined;
    this.write(membersKey, encodeMembers(members));
  }

  putLevel(level: number): void {
    this.#cluster = undefined;
    this.write(levelKey, encodeLevel(level));
  }

  /** Writes `members` with `change` applied to one of them. */
  changeMember(members: readonly MemberRecord[], member: MemberRecord, change: Partial<MemberRecord>): void {
    this.putMembers(members.map((candidate) => (candidate === member ? { ...candidate, ...change } : candidate)));
  }

  /** Stores the node's last report, or removes it if `report` is undefined. */
  putLastReport(node: NodeId, report: LastReport | undefined): void {
    this.write(lastReportKey(node), report === undefined ? undefined : encodeLastReport(report));
  }

  /** Sets a node's task for a replica, replacing any existing task. */
  putTask(task: TaskRow): void {
    this.#changeReplica(readTask(this, task.node, task.blob.blobId), task);
  }

  removeTask(task: TaskRow): void {
    this.totalsDelta.countReplica(task, -1);
    this.#deleteTask(task.node, task.blob.blobId);
  }

  /**
   * Replaces `before` with `after`, which may have another name; undefined means no file. Replicas that are not needed
   * any more become pending deletions.
   */
  changeFile(before: FileRecord | undefined, after: FileRecord | undefined): void {
    const { clientId, name } = eitherRecord(before, after);
    this.change?.records.push({ before, after });
    this.#updateNullVersionIndex(before, after);
    if (before !== undefined && before.name !== name) this.write(fileKey(clientId, before.name), undefined);
    this.write(fileKey(clientId, name), after === undefined ? undefined : this.fileRow(after));
    this.#changeBlob(before, after);
    this.#updateExpiryIndex(before, after);
    this.#updateSuccessor(before, after);
    if (before?.importedId !== after?.importedId)
      indexImportedId(this, before && entryOf(before), after && entryOf(after));
    if (before !== undefined) this.#scheduleDeletions(before, after);
    if (after !== undefined) this.#scheduleReplicas(before, after);
    if ((before?.remote ?? after?.remote) !== undefined) changeRemoteReplica(this, this.index, before, after);
    this.#count(after, 1);
    this.#count(before, -1);
  }

  #count(record: FileRecord | undefined, sign: 1 | -1): void {
    if (record === undefined) return;
    this.totalsDelta.countFile(record, sign);
    if (hasFeature(this.cluster.level, "bucketUsage") && isCounted(record, readRecount(this)))
      this.totalsDelta.countInFolders(record, sign);
  }

  #changeBlob(before: FileRecord | undefined, after: FileRecord | undefined): void {
    const existing = before?.blob.blobId === after?.blob.blobId ? before : undefined;
    if (before !== undefined && existing === undefined) this.write(blobKey(before.blob.blobId), undefined);
    if (after === undefined || (existing?.name === after.name && haveSamePresentNodes(existing, after))) return;
    this.write(blobKey(after.blob.blobId), encodeBlob(after), existing === undefined);
  }

  #updateNullVersionIndex(before: FileRecord | undefined, after: FileRecord | undefined): void {
    if (isNoncurrentNull(after)) {
      if (!isNoncurrentNull(before)) this.write(nullVersionKeyOf(after), encodeNullVersionRow(originOf(after).version));
    } else if (isNoncurrentNull(before)) {
      // The same command may already have made another version the `null` version.
      const known = readNoncurrentNull(this, before.clientId, originalNameOf(before));
      if (known?.name === before.name) this.write(nullVersionKeyOf(before), undefined);
    }
  }

  #updateExpiryIndex(before: FileRecord | undefined, after: FileRecord | undefined): void {
    const isNewBlob = before?.blob.blobId !== after?.blob.blobId;
    if (before?.ended !== undefined && (after?.ended === undefined || isNewBlob))
      this.write(expiryKeyOf(before, before.ended), undefined);
    if (after?.ended !== undefined && (before?.ended === undefined || isNewBlob))
      this.write(expiryKeyOf(after, after.ended), emptyValue, true);
  }

  #updateSuccessor(before: FileRecord | undefined, after: FileRecord | undefined): void {
    if (before?.blob.plainId === after?.blob.plainId) return;
    if (before?.blob.plainId !== undefined) this.write(successorKey(before.blob.plainId), undefined);
    if (after?.blob.plainId !== undefined)
      this.write(successorKey(after.blob.plainId), encodeSuccessor(after.blob.blobId));
  }

  #scheduleDeletions(before: FileRecord, after: FileRecord | undefined): void {
    const isSameBlob = after?.blob.blobId === before.blob.blobId;
    const kept = isSameBlob ? after.holders : [];
    const from = isSameBlob ? undefined : readWaitingSince(this, before);
    const unsaved = from === undefined ? undefined : { unsaved: { from, before: this.index } };
    let row: Uint8Array | undefined;
    for (const previous of before.holders) {
      const { node } = previous;
      if (kept.some((holder) => holder.node === node)) continue;
      // A missing replica is deleted too, because its node may be fetching the bytes right now.
      const task: TaskRow = { ...blobRefOf(before), node, state: "pendingDeletion", ...unsaved };
      row ??= encodeTask(task); // the node is only in the key, so all tasks share the value
      this.#changeReplica(replicaOf(before, previous), task, row);
    }
  }

  #scheduleReplicas(before: FileRecord | undefined, after: FileRecord): void {
    // Only this command knows a new blob, so no node has a task for it yet.
    const isNewBlob = before?.blob.blobId !== after.blob.blobId;
    const known = isNewBlob ? [] : before.holders;
    for (const holder of after.holders) {
      const previous = known.find(({ node }) => node === holder.node);
      if (previous !== undefined && before?.name === after.name && needsSameTask(previous, holder)) continue;
      const isUnknown = previous === undefined && !isNewBlob;
      const existing = isUnknown
        ? readTask(this, holder.node, after.blob.blobId)
        : previous && replicaOf(after, previous);
      this.#changeReplica(existing, replicaOf(after, holder));
    }
  }

  /** Updates a replica's task and totals. Every replica that is not present has a task. */
  #changeReplica(before: Replica | undefined, after: Replica, row?: Uint8Array): void {
    this.totalsDelta.countReplica(after, 1);
    this.totalsDelta.countReplica(before, -1);
    const hadTask = before !== undefined && before.state !== "present";
    if (after.state !== "present")
      this.#tasks.set(this.write(taskKey(after.node, after.blob.blobId), row ?? encodeTask(after), !hadTask), after);
    else if (hadTask) this.#deleteTask(after.node, after.blob.blobId);
  }

  #deleteTask(node: NodeId, blobId: BlobId): void {
    this.#tasks.delete(this.write(taskKey(node, blobId), undefined));
  }
}

function eitherRecord(before: FileRecord | undefined, after: FileRecord | undefined): FileRecord {
  const record = after ?? before;
  invariant(record !== undefined, () => "changeFile was called with neither an old nor a new record");
  return record;
}

/** Whether the record is a noncurrent version whose S3 version id is `null`. */
function isNoncurrentNull(record: FileRecord | undefined): record is FileRecord {
  return record?.ended !== undefined && record.s3Version === "null";
}

function nullVersionKeyOf(record: FileRecord): Uint8Array {
  return nullVersionKey(record.clientId, originalNameOf(record));
}

function originalNameOf({ name }: FileRecord): FileName {
  return originalName(name) ?? name;
}

function expiryKeyOf({ clientId, blob }: FileRecord, { at }: VersionEnd): Uint8Array {
  return expiryKey(clientId, at, blob.blobId);
}

function blobRefOf({ blob, clientId, name }: FileRecord): Pick<Replica, "blob" | "clientId" | "name"> {
  return { blob, clientId, name };
}

function replicaOf({ blob, clientId, name }: FileRecord, holder: Holder): Replica {
  const { node } = holder;
  return holder.state === "present"
    ? { blob, clientId, name, node, state: "present" }
    : { blob, clientId, name, node, state: "missing", lane: holder.lane };
}

function haveSamePresentNodes(one: FileRecord, other: FileRecord): boolean {
  return presentNodes(one.holders).join() === presentNodes(other.holders).join();
}

function needsSameTask(one: Holder, other: Holder): boolean {
  if (one.state === "present" || other.state === "present") return one.state === other.state;
  return one.lane === other.lane;
}
