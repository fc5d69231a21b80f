/**
 * Builds a consistent catalog from rows that may contradict each other. Each record is added as a command would add it,
 * which yields the indexes, the totals and the digest. Pending deletions are left out, so their blobs are set aside.
 */

import type { ClientId } from "../../base/ids.ts";
import { putGroup, putPolicy } from "../access/access-index.ts";
import { applyChange } from "../apply/apply.ts";
import { putBacklog, readBacklog } from "../events/backlog.ts";
import { readWebhooks } from "../events/webhooks.ts";
import { decodeFolder } from "../folders/folder.ts";
import { putFolder } from "../folders/write-folders.ts";
import { originalName } from "../model/names.ts";
import type { CatalogReader, CatalogView, FileRecord } from "../model/types.ts";
import { targetOf } from "../placement/remote-replica.ts";
import { objectOfRow, readObject, readObjectEntry, readRemote } from "../remotes/read-remotes.ts";
import { changeObject, putObjectEntry, putRemoteScanDue } from "../remotes/write-remotes.ts";
import { decodeAccessKey } from "../tables/access-keys.ts";
import { DigestAccumulator } from "../tables/digest.ts";
import type { Draft } from "../tables/draft.ts";
import { parseOutboxKey } from "../tables/event-keys.ts";
import { decodeGroup } from "../tables/groups.ts";
import { table } from "../tables/key-space.ts";
import { parseAccessKeyKey, parseBucketKey } from "../tables/keys.ts";
import { readMeta } from "../tables/meta.ts";
import { decodePolicy } from "../tables/policies.ts";
import { rangePages } from "../tables/range-pages.ts";
import {
  clientOfRow,
  fileOfRow,
  type Row,
  readBlob,
  readClient,
  readFileByBlob,
  readMember,
  readNoncurrentNull,
} from "../tables/read-rows.ts";
import { noClientTotals, noTotals } from "../tables/totals.ts";
import { markersKey } from "../tables/version-keys.ts";
import { eventOfRow, isS3Version, readMarkerPositions } from "../versions/history-entries.ts";
import { changeEvent, makeLatest } from "../versions/write-history.ts";
import { type Randomness, salvagedLabel } from "./close-access.ts";
import { tablesRange, type WritableCatalog } from "./remains.ts";

type TableName = keyof typeof table;
type AddRow = (draft: Draft, row: Row, context: Context) => void;

interface Context extends Randomness {
  readonly source: CatalogView;
}

const copy: AddRow = (draft, { key, value }) => void draft.write(key, value);

/** How the rows of each table are added, in this order. The others are derived, or not needed by a new cluster. */
const steps: Readonly<Record<TableName, AddRow | undefined>> = {
  members: copy,
  ancestors: copy,
  storeSettings: copy,
  level: copy,
  clusterKeys: copy,
  webhooks: copy,
  replacedRootKeys: copy,
  encryptionRun: copy,
  invitations: copy,
  remotes: addRemotes,
  policy: addPolicy,
  clientTombstone: copy,
  group: addGroup,
  keptPeriods: copy,
  folderMove: copy,
  davLocks: undefined,
  deletedBucket: copy,
  lastReport: copy,
  client: addClient,
  accessKey: addKey,
  folder: addFolder,
  remoteObject: addObject,
  file: addFile,
  event: addEvent,
  outbox: addToOutbox,
  command: copy,
  commandJournal: copy,
  response: copy,
  responseJournal: copy,
  accessIndexing: undefined,
  accessIndex: undefined,
  migration: undefined,
  recount: undefined,
  remoteScan: undefined,
  remoteTotals: undefined,
  rootKey: undefined,
  keyByName: undefined,
  keyBySecret: undefined,
  rules: undefined,
  bucketPolicies: undefined,
  policySubject: undefined,
  publications: undefined,
  externalKey: undefined,
  publicName: undefined,
  folderIndex: undefined,
  unconfirmedOptOut: undefined,
  nullVersion: undefined,
  markers: undefined,
  expiry: undefined,
  importedId: undefined,
  bucketTotals: undefined,
  folderEntries: undefined,
  subfolder: undefined,
  task: undefined,
  blob: undefined,
  successor: undefined,
  remoteTask: undefined,
  objectEntry: undefined,
  backupContents: undefined,
  backlog: undefined,
  meta: undefined,
};

/** `source` must have members and a meta row, and be migrated to level 4 or later. `target` must be empty. */
export async function rebuildCatalog(
  source: CatalogReader,
  target: WritableCatalog,
  random: Randomness,
): Promise<void> {
  // Every change reads the members, even the first.
  const members = await source.range({ ...tablesRange(table.members), limit: 1 });
  const digest = new DigestAccumulator();
  for (const { key, value } of members) digest.add(key, value);
  await target.write(members);
  let meta = { ...readMeta(source), digest: digest.value, totals: noTotals };
  const context = { ...random, source };
  for (const [name, add] of Object.entries(steps)) {
    if (add === undefined) continue;
    for await (const rows of rangePages({ catalog: source }, tablesRange(table[name as TableName]))) {
      const applied = applyChange(target, meta, (draft) => {
        for (const row of rows) add(draft, row, context);
      });
      await target.write(applied.writes);
      meta = applied.meta;
    }
  }
}

function addRemotes(draft: Draft, { key, value }: Row): void {
  draft.write(key, value);
  putRemoteScanDue(draft, draft.index);
}

function addClient(draft: Draft, row: Row): void {
  const client = clientOfRow(row);
  const folders = client.folders && { ...client.folders, count: 0 };
  draft.putClient({ ...client, ...noClientTotals, noncurrent: undefined, versionBytes: undefined, folders });
}

function ensureClient(draft: Draft, clientId: ClientId, { newHash }: Context): void {
  if (readClient(draft, clientId) !== undefined) return;
  draft.putClient({ clientId, secretHash: newHash(), label: salvagedLabel, createdAt: 0, ...noClientTotals });
}

function addKey(draft: Draft, row: Row, context: Context): void {
  const key = decodeAccessKey(parseAccessKeyKey(row.key), row.value);
  if (key.isRoot) ensureClient(draft, key.clientId, context);
  draft.putAccessKey(key);
}

function addGroup(draft: Draft, { key, value }: Row): void {
  const { clientId, bucket: name } = parseBucketKey(key);
  putGroup(draft, clientId, name, decodeGroup(value));
}

function addPolicy(draft: Draft, { key, value }: Row): void {
  const { clientId, bucket: name } = parseBucketKey(key);
  putPolicy(draft, clientId, name, decodePolicy(value));
}

function addFolder(draft: Draft, { key, value }: Row, context: Context): void {
  const { clientId, bucket: prefix } = parseBucketKey(key);
  ensureClient(draft, clientId, context);
  // A subfolder's higher count may be among the lost rows.
  putFolder(draft, draft.index, clientId, { ...decodeFolder(prefix, value), countsVersions: undefined });
}

/** The object is dead until a file refers to it. */
function addObject(draft: Draft, row: Row): void {
  const object = objectOfRow(row);
  if (readRemote(draft, object.remoteId) === undefined) return;
  const deadAtIndex = object.liveBlobs > 0 ? draft.index : object.deadAtIndex;
  changeObject(draft, undefined, { ...object, liveBlobs: 0, liveBytes: 0, deadAtIndex });
}

function addFile(draft: Draft, row: Row, context: Context): void {
  const file = fileOfRow(row);
  const { clientId, name, blob } = file;
  // A blob has one file. Of the rows from before and after a move, the blob's own row names the right one.
  const named = readFileByBlob(context.source, blob.blobId);
  if ((named?.blob.blobId === blob.blobId && named.name !== name) || readBlob(draft, blob.blobId) !== undefined) return;
  ensureClient(draft, clientId, context);
  const original = originalName(name);
  const isSecondNull = file.s3Version === "null" && original && readNoncurrentNull(draft, clientId, original);
  draft.changeFile(undefined, {
    ...file,
    ...(isSecondNull && { s3Version: "own" }),
    holders: file.holders.filter(({ node }) => readMember(draft, node) !== undefined),
    remote: addRemoteReplica(draft, file, context),
  });
}

/** A replica whose object or entry is lost will be uploaded again. */
function addRemoteReplica(draft: Draft, { remote, blob }: FileRecord, { source }: Context): FileRecord["remote"] {
  if (remote === undefined || readRemote(draft, remote.id) === undefined) return undefined;
  if (remote.location === undefined) return remote;
  const object = readObject(draft, remote.id, remote.location.objectId);
  const entry = readObjectEntry(source, remote.id, remote.location);
  if (object?.state !== "stored" || entry?.blobId !== blob.blobId)
    return remote.state === "leaving" ? undefined : { ...targetOf(remote), state: "missing", damaged: false };
  putObjectEntry(draft, object, entry);
  const live = { liveBlobs: object.liveBlobs + 1, liveBytes: object.liveBytes + entry.sealedBytes };
  // The object's row can be older than the entry that it regained.
  const revival = entry.sealedId !== undefined && ({ isRevived: true } as const);
  changeObject(draft, object, { ...object, ...live, ...revival, deadAtIndex: undefined });
  return remote;
}

function addEvent(draft: Draft, row: Row, context: Context): void {
  const event = eventOfRow(row);
  const { clientId, name, position } = event;
  const known = readMarkerPositions(draft, clientId, name);
  if (event.s3Version === "null" && (known.null ?? readNoncurrentNull(draft, clientId, name)) !== undefined) return;
  ensureClient(draft, clientId, context);
  changeEvent(draft, undefined, event);
  if (event.type !== "marker" || !isS3Version(event)) return;
  const isLatest =
    context.source.get(markersKey(clientId, name)) === undefined
      ? position > (known.latest ?? 0)
      : position === readMarkerPositions(context.source, clientId, name).latest;
  if (isLatest) makeLatest(draft, event);
}

function addToOutbox(draft: Draft, { key, value }: Row, { source }: Context): void {
  const { webhookId, sequence } = parseOutboxKey(key);
  if (!readWebhooks(draft).some(({ id }) => id === webhookId)) return;
  draft.write(key, value);
  const before = readBacklog(source, webhookId);
  const count = readBacklog(draft, webhookId).count + 1;
  putBacklog(draft, webhookId, { ...before, count, lastSequence: Math.max(before.lastSequence, sequence) });
}
