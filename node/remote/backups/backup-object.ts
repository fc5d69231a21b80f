/**
 * Writes and reads one backup on a remote. The object `backups/<id>` is a sealed stream (`remote/format/`) of
 *
 *   u32 length │ cover, in JSON │ a backup file (`backup/format.ts`)
 *
 * From level 9, the cover lists the runs with the catalog's rows (`runs.ts`), and the file has only the rows to lay
 * over them: the locations of late uploads, and the level, from which an older release sees that it is too old.
 *
 * The cover orders the backups, and holds the keys that open the catalog's sealed rows. They are derived from the
 * cluster's secret and do not reveal it, so a backup lets nobody speak to the cluster as a node.
 */

import { z } from "zod";
import { damagedBackupError } from "../../backup/format.ts";
import { ByteReader } from "../../base/byte-reader.ts";
import { type DepositoError, hasCode } from "../../base/errors.ts";
import { idSchema } from "../../base/id-schema.ts";
import { parseClusterId } from "../../base/ids.ts";
import type { RandomSource } from "../../base/random-source.ts";
import type { Keyring } from "../format/keyring.ts";
import { openStream, sealStream } from "../format/sealed-stream.ts";
import { backupsPrefix, listObjects } from "../layout.ts";
import type { ObjectPage, RemoteStore } from "../types.ts";
import { uploadStream } from "../upload-stream.ts";

const sealingKeys = z.array(z.base64());
const coverSchema = z.object({
  clusterId: idSchema(parseClusterId),
  /** The remote that the backup was written to. */
  remoteId: z.int(),
  /** The last log entry in the backup. */
  index: z.int(),
  at: z.int(),
  /** See `rankOf`. It orders backups across take-overs and rollbacks. Absent before level 5. */
  mark: z.int().optional(),
  /** The newest point that the cluster listed, which may be its predecessor's. Absent before level 11. */
  lastPointId: z.string().optional(),
  /** The remotes whose objects are about to be deleted, although older backups refer to them. */
  drainedRemotes: z.array(z.int()).optional(),
  /** Two of each while the cluster's secret is being rotated. */
  sealingKeys: z.object({ clients: sealingKeys, remotes: sealingKeys }),
  /** The keys that the encryption key gives for the remotes' secrets, the current one first. They open no file. */
  encryptedRemoteKeys: sealingKeys.optional(),
  /** The base first. Absent if the file has all rows. */
  runs: z
    .array(z.object({ id: z.uuid(), sizeBytes: z.int(), index: z.object({ offset: z.int(), length: z.int() }) }))
    .readonly()
    .optional(),
  summary: z
    .object({
      isPoint: z.boolean(),
      hasGaps: z.boolean().optional(),
      files: z.int(),
      missingFiles: z.int(),
      keyNames: z.array(z.string()).readonly(),
      keyFingerprints: z.array(z.string()).readonly().optional(),
    })
    .optional(),
  /** All remotes of the cluster. Older backups may refer to one that has been removed since. */
  remoteIds: z.array(z.int()).optional(),
});

export type BackupCover = z.infer<typeof coverSchema>;

/** One backup's object, and what is needed to reach it. */
export interface BackupObject<Store = RemoteStore> {
  readonly store: Store;
  readonly keys: Keyring;
  readonly id: string;
}

export type ReadableBackup = BackupObject<Pick<RemoteStore, "get">>;

/** Precedes the keys of the late rows. Release 0.8.0 would otherwise fail to decode them before it checks the level. */
export const lateRowPrefix = 0xfe;
const lengthBytes = 4;
const chunkBytes = 1 << 20;
const maxListedPages = 1000;

export function backupKey(id: string): string {
  return backupsPrefix + id;
}

export type StoredBackup = ObjectPage["objects"][number] & { readonly id: string };

/** A remote that is down or refuses says nothing about a backup. */
export function isBackupDamage(error: unknown): error is DepositoError {
  return hasCode(error, "remote-damaged") || hasCode(error, "backup-damaged") || hasCode(error, "remote-not-found");
}

/** Repeats a read that found damage: one wrong response does not prove a wrong backup. */
export async function readTwice<Result>(read: () => Promise<Result>): Promise<Result> {
  try {
    return await read();
  } catch (error) {
    if (!isBackupDamage(error)) throw error;
    return await read();
  }
}

/** Leaves out names that no cluster can have chosen. @throws the errors of `RemoteStore`. */
export async function listBackupObjects(store: RemoteStore, signal: AbortSignal): Promise<readonly StoredBackup[]> {
  const pages = await Array.fromAsync(listObjects(store, backupsPrefix, signal, maxListedPages));
  const objects = pages.flat().map((object) => ({ ...object, id: object.key.slice(backupsPrefix.length) }));
  return objects.filter(({ id }) => /^[0-9a-f-]{36}$/.test(id));
}

/** Holds one part in memory. Returns the object's size. @throws the errors of `RemoteStore` and of `file`. */
export async function writeBackupObject(
  { store, keys, id }: BackupObject,
  content: { readonly cover: BackupCover; readonly file: AsyncIterable<Uint8Array> },
  random: Pick<RandomSource, "secret">,
  signal: AbortSignal,
): Promise<number> {
  async function* plain(): AsyncGenerator<Uint8Array> {
    const cover = Buffer.from(JSON.stringify(content.cover));
    const length = Buffer.alloc(lengthBytes);
    length.writeUInt32BE(cover.length);
    yield Buffer.concat([length, cover]);
    yield* content.file;
  }
  const key = backupKey(id);
  return await uploadStream(store, [key], sealStream(keys, key, plain(), random), signal);
}

/**
 * Calls `consume` with the cover and the backup file, which it need not read.
 * @throws {DepositoError} `remote-damaged`, `backup-damaged`, and the errors of `RemoteStore`.
 */
export async function readBackupObject<Result>(
  object: ReadableBackup,
  signal: AbortSignal,
  consume: (cover: BackupCover, file: AsyncIterable<Uint8Array>) => Promise<Result>,
): Promise<Result> {
  await using reader = backupObjectReader(object, signal);
  const cover = await readCover(reader);
  async function* file(): AsyncGenerator<Uint8Array> {
    // Copied, because the reader reuses its buffer.
    while (!(await reader.isAtEnd())) yield Buffer.from(await reader.take(chunkBytes));
  }
  return await consume(cover, file());
}

export function backupObjectReader({ store, keys, id }: ReadableBackup, signal: AbortSignal): ByteReader {
  return new ByteReader(openStream(keys, backupKey(id), store.get(backupKey(id), undefined, signal)));
}

/** Leaves the reader at the start of the backup file. */
export async function readCover(reader: ByteReader): Promise<BackupCover> {
  // These bytes are authentic, so only another release can have written something else here.
  const length = Buffer.from(await reader.take(lengthBytes)).readUInt32BE();
  const cover = coverSchema.safeParse(JSON.parse(Buffer.from(await reader.take(length)).toString())).data;
  if (cover === undefined) throw damagedBackupError("its cover has an unknown format");
  return cover;
}

/** Undefined if `read` finds damage twice. @throws its other errors */
export async function unlessDamaged<Result>(read: () => Promise<Result>): Promise<Result | undefined> {
  try {
    return await readTwice(read);
  } catch (error) {
    if (!isBackupDamage(error)) throw error;
    return undefined;
  }
}

/** Like `unlessDamaged`, for a read without a result. */
export async function isReadable(read: () => Promise<unknown>): Promise<boolean> {
  return (await unlessDamaged(() => read().then(() => true))) ?? false;
}
