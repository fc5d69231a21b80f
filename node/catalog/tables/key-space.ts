/**
 * The layout of all keys in the catalog. The first byte selects the table, and keys sort by bytes, so each table is one
 * range, in the order shown here.
 *
 *   key                                 value                          one row for
 *   10                                  members                        the cluster
 *   11                                  nothing                        an unfinished index of keys, groups and policies
 *   12                                  clusterId, changes …           the stores that this one was restored from
 *   13                                  period for idle uploads        the store's settings, from level 6
 *   14                                  level                          the cluster, from level 2 on
 *   15                                  revision, wrapped keys         the cluster's encryption keys, from level 6
 *   16                                  index that raised the level    an unfinished migration to level 4
 *   17                                  index, client, name            an unfinished count of buckets and folders
 *   18 node:ASCII                       membership epoch, position     a node's last report about its own replicas
 *   19                                  address, token, limit …        the webhooks, if there are any
 *   1A                                  keyId, secret hash, id …       the root keys that were replaced, from level 5
 *   1B                                  index, state, failures         the last request to encrypt plain files
 *   1C                                  expiry, joiner, node id …      the used invitations that have not been dropped
 *   1D                                  addresses, keys, backups …     the cluster's remotes, if it has any
 *   1E                                  index of the change            a due scan of the files for their remotes
 *   1F remoteId:6                       totals                         a remote with files, objects or rules
 *   20 clientId:16                      secret hash, label, counters   a client
 *   21                                  keyId                          the root key
 *   22 keyId:16                         client, secret hash, rights    an additional access key of a client
 *   23 chosen id:ASCII                  keyId                          an access key with a chosen id
 *   24 clientId:16 fingerprint:8        keyId                          an access key, by its secret's fingerprint
 *   25 clientId:16 name:ASCII           document, rights, users        a policy, from level 5
 *   26 clientId:16                      time                           a removed client or key; its id is never reused
 *   27 clientId:16 name:UTF-8           policies, state, member count  a group of users, from level 6
 *   28 clientId:16                      folders and their rules        a client with folder rules, up to level 3
 *   29 clientId:16                      index, buckets                 a client with bucket policies, from level 6
 *   2A clientId:16                      folders, public names …        a client with published folders, up to level 3
 *   2B clientId:16 fingerprint:8        keyId                          as 24, for a person from a provider or their key
 *   2C public name:ASCII                clientId, folder               a public name
 *   2D clientId:16 prefix:UTF-8         rules, publication, settings   a configured folder
 *   2E clientId:16 bucket:UTF-8         prefixes                       a bucket with configured folders
 *   2F clientId:16                      prefixes, periods, indexes     a client whose versions outlive their rules
 *   30 clientId:16 name:UTF-8           blob, count, version, holders  a file
 *   31 clientId:16 subject:UTF-8        texts with counts              a subject of bucket policies, from level 10
 *   32 clientId:16 name:UTF-8           version                        a name with a noncurrent S3 `null` version
 *   33 clientId:16 name:UTF-8           two positions                  a name with S3 delete markers
 *   34 clientId:16 endedAt:6 id:16      nothing, or name and position  a noncurrent history entry (the expiry index)
 *   35 clientId:16 id:16 name:UTF-8     kind, position                 an entry with an imported S3 version id
 *   36 clientId:16 name 00 position:7 kind:1    id, time, …            a delete marker or a move
 *   37 clientId:16 text:UTF-8           keyId, a count or nothing      an entry of `access-index.ts`, from level 10
 *   38 clientId:16 bucket:UTF-8         counts and sizes               a top-level folder with files, from level 6
 *   39 clientId:16 prefix:UTF-8         entries by initial             a folder with current files, from level 6
 *   3A depth:1 clientId:16 prefix:UTF-8 nothing                        the same folders, each next to its siblings
 *   3B clientId:16 bucket:UTF-8         its folders' rows              a deleted bucket with a trash, from level 11
 *   3C clientId:16 prefix:UTF-8         nothing                        a folder with an unconfirmed opt-out, from level 9
 *   3D clientId:16 name:UTF-8           tokens, holders, expiries      a name with WebDAV locks, from level 11
 *   3E clientId:16 prefix:UTF-8         new name, key, last name       a folder that is being moved, from level 11
 *   40 node:ASCII 00 blobId:16          blob info, task                a replica that its node must create or delete
 *   44 blobId:16                        info, file, present holders    a blob that belongs to a file
 *   45 blobId:16                        blobId                         a plain blob that an encrypted one replaced
 *   46 remoteId:6 state:1 blobId:16     size, since when               a replica to upload or to release
 *   48 remoteId:6 objectId:16           key number, state, live counts an object on a remote
 *   4A remoteId:6 objectId:16 offset:6  blobId, sealed size            a blob in an object that a file refers to
 *   4B remoteId:6                       counts by client and bucket    a remote's newest backup, from level 8
 *   4C webhookId:6                      counts, last sequence          a webhook that has had events
 *   4E webhookId:6 sequence:8           name, file, record, request    an event that awaits delivery (the outbox)
 *   50 part of commandId:2              index, id, …                   recent commands with that part, up to level 3
 *   52 slot:2                           index, id, …                   the commands of 64 recent entries (`journal/`)
 *   58 index:4                          index, outcome                 a long or level 3 response, by low index bits
 *   5A slot:2                           index, outcome, …              the stored responses of 16 recent entries
 *   F0                                  applied, digest, totals …      the catalog itself; last, and not in the digest
 *
 * Only `keys.ts`, `version-keys.ts`, `remote-keys.ts` and `event-keys.ts` build or parse keys.
 */
import { DepositoError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import { uuidSizeBytes, writeUuid } from "../codec/uuid-bytes.ts";

/** The rows with `from` ≤ key < `before`. */
export interface KeyRange {
  readonly from: Uint8Array;
  readonly before: Uint8Array;
}

export const table = {
  members: 0x10,
  accessIndexing: 0x11,
  ancestors: 0x12,
  storeSettings: 0x13,
  level: 0x14,
  clusterKeys: 0x15,
  migration: 0x16,
  recount: 0x17,
  lastReport: 0x18,
  webhooks: 0x19,
  replacedRootKeys: 0x1a,
  encryptionRun: 0x1b,
  invitations: 0x1c,
  remotes: 0x1d,
  remoteScan: 0x1e,
  remoteTotals: 0x1f,
  client: 0x20,
  rootKey: 0x21,
  accessKey: 0x22,
  keyByName: 0x23,
  keyBySecret: 0x24,
  policy: 0x25,
  clientTombstone: 0x26,
  group: 0x27,
  rules: 0x28,
  bucketPolicies: 0x29,
  publications: 0x2a,
  externalKey: 0x2b,
  publicName: 0x2c,
  folder: 0x2d,
  folderIndex: 0x2e,
  keptPeriods: 0x2f,
  file: 0x30,
  policySubject: 0x31,
  nullVersion: 0x32,
  markers: 0x33,
  expiry: 0x34,
  importedId: 0x35,
  event: 0x36,
  accessIndex: 0x37,
  bucketTotals: 0x38,
  folderEntries: 0x39,
  subfolder: 0x3a,
  deletedBucket: 0x3b,
  unconfirmedOptOut: 0x3c,
  davLocks: 0x3d,
  folderMove: 0x3e,
  task: 0x40,
  blob: 0x44,
  successor: 0x45,
  remoteTask: 0x46,
  remoteObject: 0x48,
  objectEntry: 0x4a,
  backupContents: 0x4b,
  backlog: 0x4c,
  outbox: 0x4e,
  command: 0x50,
  commandJournal: 0x52,
  response: 0x58,
  responseJournal: 0x5a,
  meta: 0xf0,
};
/** The offsets of the client id and the name in a file's key. */
export const clientIdOffset = 1;
export const fileNameOffset = clientIdOffset + uuidSizeBytes;

export function uuidKey(tableByte: number, uuid: string): Buffer {
  const key = Buffer.allocUnsafe(1 + uuidSizeBytes);
  key[0] = tableByte;
  writeUuid(key, 1, uuid);
  return key;
}

export function textKey(tableByte: number, clientId: ClientId, name: string): Buffer {
  const key = Buffer.allocUnsafe(fileNameOffset + Buffer.byteLength(name, "utf8"));
  key[0] = tableByte;
  writeUuid(key, 1, clientId);
  key.write(name, fileNameOffset, "utf8");
  return key;
}

/** All keys that begin with `prefix`. */
export function prefixRange(prefix: Buffer): KeyRange {
  const before = Buffer.from(prefix);
  let last = before.length - 1;
  while (before[last] === 0xff) last--;
  before[last] = (before[last] ?? 0) + 1;
  return { from: prefix, before: before.subarray(0, last + 1) };
}

export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

export function damagedKey(key: Buffer, cause?: unknown): DepositoError {
  return new DepositoError("catalog-damaged", `invalid catalog key: ${key.toString("hex")}`, { cause });
}
