/**
 * A `RemoteStore` in a folder. Each object is a file with the name of its key, so a plain copy to or from a bucket works.
 *
 *   owner, data/…, backups/…      the objects (`layout.ts`), which are synced and then renamed into place
 *   .deposito-remote-<id>/        the marker (`storage/system/folder-marker.ts`)
 *     put-<random>                a file that is being written
 *     <random>-<key in hex>/      a multipart upload
 *       object                    its parts, each at its final offset
 *       <number>-<size>-<offset>  empty: says that this part is synced in `object`
 *       <number>-<size>           a part that came before the first, when its offset was unknown
 */

import { dirname } from "node:path";
import { DepositoError } from "../../base/errors.ts";
import { partitionPoint } from "../../base/partition-point.ts";
import { markTransient } from "../../base/transient-buffers.ts";
import { diskNameOf } from "../../storage/system/disk-name.ts";
import { errnoOf, folderFiles as files, ignoring } from "../../storage/system/folder-files.ts";
import { ownerKey } from "../layout.ts";
import {
  type ByteSpan,
  type DiskSpace,
  type FolderPlace,
  noRateLimit,
  type ObjectPage,
  type RateLimit,
  type RemoteStore,
  type RemoteStoreSettings,
  type UploadedPart,
} from "../types.ts";
import { Folder } from "./folder.ts";

const chunkBytes = 1024 ** 2;
const pageKeys = 1000;
const maxFatBytes = 2 ** 32 - 1;
/** A listing that pauses for longer reads the names again. */
const maxPauseMs = 60_000;
/** A younger file may be one that another node of this machine is writing. */
const leftoverAgeMs = 3_600_000;
const noBytes = new Uint8Array();
/** The marker, and what operating systems put on a disk. */
const noObject = /^(\.|(lost\+found|System Volume Information|\$RECYCLE\.BIN)$)|\\/;
/** One of these is in a server's directory, and in a node's. */
const signsOfData = [".deposito/server.json", "hard-state"];

interface Piece {
  readonly bytes: Uint8Array;
  readonly at: number;
  readonly isLast: boolean;
}

export class FolderStore implements RemoteStore {
  diskName: string | undefined;
  space: DiskSpace | undefined;
  readonly #settings: RemoteStoreSettings;
  readonly #folder: Folder;
  readonly #limit: RateLimit;
  /** The size of each upload's first part, which gives the offsets of the others. */
  readonly #partBytes = new Map<string, number>();
  /** The uploads that cannot fit. They fail at their first part, instead of wearing the disk at each retry. */
  readonly #tooLarge = new Map<string, DepositoError>();
  /** The sorted keys of an unfinished listing, so that its pages do not each read the whole folder. */
  #listing: { readonly prefix: string; readonly keys: readonly string[]; readonly atMs: number } | undefined;
  #cleanedAtMs = Number.NEGATIVE_INFINITY;

  constructor(settings: RemoteStoreSettings) {
    this.#settings = settings;
    this.#folder = new Folder(settings);
    this.#limit = settings.rateLimit ?? noRateLimit;
  }

  put(key: string, bytes: Uint8Array, outer: AbortSignal, options?: { readonly ifAbsent?: boolean }) {
    const folder = this.#folder;
    const stagedName = this.#randomName();
    const write = (piece: Piece) =>
      folder.run(outer, async (signal) => {
        if (options?.ifAbsent && (await folder.ifPresent(() => files.stat(folder.pathOf(key))))) return false;
        await this.#removeOldLeftovers();
        await this.#stage(stagedName, piece, signal, (staged) => this.#publish(staged, key));
        return true;
      });
    // No other call may come between the check and the write.
    return options?.ifAbsent ? write({ bytes, at: 0, isLast: true }) : this.#inPieces(bytes, outer, write);
  }

  async *get(key: string, range: ByteSpan | undefined, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    let at = range?.offset ?? 0;
    let end = range && range.offset + range.length;
    while (end === undefined || at < end) {
      const length = Math.min(chunkBytes, this.#limit.pieceBytes, (end ?? Number.POSITIVE_INFINITY) - at);
      const { bytes, sizeBytes } = await this.#folder.run(signal, () => this.#read(key, at, length));
      end ??= sizeBytes;
      if (end === 0) return;
      if (sizeBytes < end || bytes.length === 0)
        throw new DepositoError("remote-damaged", `${key} in ${this.#folder.path} is too short`);
      at += bytes.length;
      yield markTransient(bytes);
    }
  }

  async delete(keys: readonly string[], signal: AbortSignal) {
    const folder = this.#folder;
    folder.requireMarker();
    const paths = keys.map((key) => folder.pathOf(key));
    // Without an owner nothing writes here, so nothing would remove them later.
    if (keys.includes(ownerKey)) await folder.run(signal, () => this.#removeLeftovers(Number.POSITIVE_INFINITY));
    for (const path of paths) await folder.run(signal, () => folder.ifPresent(() => files.unlink(path)));
    for (const parent of new Set(paths.map((path) => dirname(path))))
      await folder.run(signal, () => folder.ifPresent(() => files.syncFolder(parent)));
    return { keepsVersions: false };
  }

  list(prefix: string, after: string | undefined, signal: AbortSignal): Promise<ObjectPage> {
    const folder = this.#folder;
    return folder.run(signal, async () => {
      const atMs = this.#settings.clock.monotonicMs();
      const begun = this.#listing?.prefix === prefix ? this.#listing : undefined;
      const goesOn = after !== undefined && begun !== undefined && atMs - begun.atMs < maxPauseMs;
      const keys = goesOn ? begun.keys : await this.#keys(prefix);
      const objects: ObjectPage["objects"][number][] = [];
      let at = partitionPoint(keys, (key) => after !== undefined && key <= after);
      for (; at < keys.length && objects.length < pageKeys; at++) {
        const key = keys[at] as string;
        const stats = await folder.ifPresent(() => files.stat(folder.pathOf(key)));
        if (stats !== undefined) objects.push({ key, sizeBytes: stats.size });
      }
      await folder.requireDisk();
      const isTruncated = at < keys.length;
      if (isTruncated) this.#listing = { prefix, keys, atMs };
      else if (begun !== undefined) this.#listing = undefined;
      return { objects, isTruncated };
    });
  }

  beginUpload(key: string, outer: AbortSignal, sizeBytes = 0): Promise<string> {
    return this.#folder.run(outer, async (signal) => {
      const uploadId = this.#randomName();
      const upload = this.#uploadPath(key, uploadId);
      await files.makeFolder(upload);
      await files.write(`${upload}/object`, noBytes, signal);
      if (sizeBytes > maxFatBytes && (await files.isFat(upload))) this.#tooLarge.set(uploadId, this.#folder.tooLarge());
      else if (sizeBytes > ((await files.space(upload))?.freeBytes ?? sizeBytes))
        this.#tooLarge.set(
          uploadId,
          new DepositoError("remote-full", `the disk of ${this.#folder.path} has too little free space for a file`),
        );
      return uploadId;
    });
  }

  putPart(key: string, uploadId: string, number: number, bytes: Uint8Array, outer: AbortSignal): Promise<string> {
    if (number === 1) this.#partBytes.set(uploadId, bytes.length);
    const [name, stagedName] = [`${number}-${bytes.length}`, this.#randomName()];
    let partBytes: number | undefined;
    return this.#inPieces(bytes, outer, (piece) =>
      this.#inUpload(key, uploadId, outer, async (upload, signal) => {
        const refusal = this.#tooLarge.get(uploadId);
        if (refusal !== undefined) throw refusal;
        if (piece.at === 0) partBytes = this.#partBytes.get(uploadId);
        if (partBytes === undefined) {
          await this.#stage(stagedName, piece, signal, (staged) => files.rename(staged, `${upload}/${name}`));
          return name;
        }
        const offset = (number - 1) * partBytes;
        await files.write(`${upload}/object`, piece.bytes, signal, offset + piece.at);
        if (piece.isLast) await files.write(`${upload}/${name}-${offset}`, noBytes, signal).catch(ignoring("EEXIST"));
        return `${name}-${offset}`;
      }),
    );
  }

  listParts(key: string, uploadId: string, signal: AbortSignal) {
    return this.#inUpload(key, uploadId, signal, async (upload) => {
      const all = (await files.names(upload)).sort().flatMap((name) => partOf(name) ?? []);
      const parts = new Map(all.map(({ number, sizeBytes, etag }) => [number, { number, sizeBytes, etag }]));
      const first = parts.get(1);
      if (first !== undefined) this.#partBytes.set(uploadId, first.sizeBytes);
      return [...parts.values()].sort((one, other) => one.number - other.number);
    });
  }

  completeUpload(key: string, uploadId: string, parts: readonly UploadedPart[], outer: AbortSignal): Promise<void> {
    return this.#inUpload(key, uploadId, outer, async (upload, signal) => {
      const object = `${upload}/object`;
      const names = new Set(await files.names(upload));
      let offset = 0;
      for (const { etag } of parts) {
        const part = names.has(etag) ? partOf(etag) : undefined;
        if (part === undefined || (part.offset ?? offset) !== offset)
          throw new DepositoError("remote-damaged", `the parts of ${key} are not those that were uploaded`);
        if (part.offset === undefined)
          await files.write(object, (await files.read(`${upload}/${etag}`)).bytes, signal, offset);
        offset += part.sizeBytes;
      }
      await files.truncate(object, offset);
      // Syncs the size.
      await files.write(object, noBytes, signal, offset);
      await this.#publish(object, key);
      await this.#removeUpload(key, uploadId);
    });
  }

  abortUpload(key: string, uploadId: string, signal: AbortSignal): Promise<void> {
    return this.#folder.run(signal, () => this.#removeUpload(key, uploadId));
  }

  listUploads(prefix: string, signal: AbortSignal) {
    const folder = this.#folder;
    return folder.run(signal, async () => {
      await folder.requireDisk();
      const uploads = (folder.isMarked ? await files.names(folder.requireMarker()) : []).flatMap((name) => {
        const [, uploadId, hex = ""] = /^([0-9a-f]+)-([0-9a-f]+)$/.exec(name) ?? [];
        return uploadId === undefined ? [] : { uploadId, key: Buffer.from(hex, "hex").toString() };
      });
      return uploads.filter(({ key }) => key.startsWith(prefix)).slice(0, pageKeys);
    });
  }

  locate(signal: AbortSignal): Promise<FolderPlace> {
    return this.#folder.run(signal, async () => {
      const path = await files.realPath(this.#folder.requireMarker());
      const diskName = await diskNameOf(path);
      for (let above = dirname(path); above !== dirname(above); above = dirname(above))
        for (const sign of signsOfData)
          if (await files.stat(`${above}/${sign}`).catch(ignoring("ENOENT", "ENOTDIR", "EACCES")))
            return { diskName, dataDirectory: above };
      return { diskName };
    });
  }

  /** No file is open between calls. */
  async close(): Promise<void> {
    this.#listing = undefined;
  }

  async #read(key: string, offset: number, length: number) {
    const folder = this.#folder;
    const path = folder.pathOf(key);
    const read = await folder
      .ifPresent(() => files.read(path, offset, length))
      .catch(async (error: unknown) => {
        if (errnoOf(error) !== "EIO") throw error;
        // A bad sector costs one object. A disk that was pulled out gives the same error, but for every file.
        if (key !== ownerKey) await folder.ifPresent(() => files.read(folder.pathOf(ownerKey)));
        await files.syncFolder(folder.pathOf(""));
        throw new DepositoError("remote-damaged", `${key} in ${folder.path} cannot be read (EIO): check its disk`);
      });
    if (read === undefined) throw new DepositoError("remote-not-found", `${folder.path} has no ${key}`);
    // The leader reads this object regularly, and a disk may return under another name.
    if (key === ownerKey) [this.diskName, this.space] = [await diskNameOf(path), await files.space(path)];
    return read;
  }

  /** Keys have at most one slash. Anything deeper is somebody else's, and is listed by the name of its folder. */
  async #keys(prefix: string): Promise<readonly string[]> {
    const folder = this.#folder;
    const namesIn = async (key: string) =>
      (await folder.ifPresent(() => files.names(folder.pathOf(key))))?.filter((name) => !noObject.test(name));
    const groups: string[][] = [];
    for (const top of (await namesIn("")) ?? [])
      if (top.startsWith(prefix) || prefix.startsWith(`${top}/`))
        groups.push((await namesIn(top))?.map((name) => `${top}/${name}`) ?? [top]);
    return groups.flatMap((keys) => keys.filter((key) => key.startsWith(prefix))).sort();
  }

  /** Each piece is a call of its own, so a wait for the limit uses up no deadline and holds up no other call. */
  async #inPieces<Result>(
    all: Uint8Array,
    signal: AbortSignal,
    write: (piece: Piece) => Promise<Result>,
  ): Promise<Result> {
    for (let at = 0; ;) {
      const bytes = all.subarray(at, at + this.#limit.pieceBytes);
      const isLast = at + bytes.length === all.length;
      await this.#limit.admitPiece(bytes.length, signal);
      const result = await write({ bytes, at, isLast });
      if (isLast) return result;
      at += bytes.length;
    }
  }

  /** Adds a piece to a staged file, and moves the file after the last. */
  async #stage(
    name: string,
    { bytes, at, isLast }: Piece,
    signal: AbortSignal,
    move: (staged: string) => Promise<void>,
  ): Promise<void> {
    const staged = `${this.#folder.requireMarker()}/put-${name}`;
    try {
      await files.write(staged, bytes, signal, at === 0 ? undefined : at);
      if (isLast) await move(staged);
    } catch (error) {
      await files.unlink(staged).catch(() => undefined);
      throw error;
    }
  }

  async #publish(staged: string, key: string): Promise<void> {
    const path = this.#folder.pathOf(key);
    await files.rename(staged, path).catch(async (error: unknown) => {
      ignoring("ENOENT")(error);
      await files.makeFolder(dirname(path)).catch(ignoring("EEXIST"));
      await files.syncFolder(this.#folder.pathOf(""));
      await files.rename(staged, path);
    });
    await files.syncFolder(dirname(path));
    // Without a journal, the old name could outlast a power cut, and removing it would free the object's blocks.
    await files.syncFolder(dirname(staged));
    this.space = await files.space(path);
  }

  async #removeOldLeftovers(): Promise<void> {
    const { clock } = this.#settings;
    if (clock.monotonicMs() - this.#cleanedAtMs < leftoverAgeMs) return;
    this.#cleanedAtMs = clock.monotonicMs();
    await this.#removeLeftovers(clock.wallMs() - leftoverAgeMs);
  }

  /** Removes what a crash or an unplugged disk has left of `#stage`, if it was last written before `beforeMs`. */
  async #removeLeftovers(beforeMs: number): Promise<void> {
    const marker = this.#folder.requireMarker();
    for (const name of (await files.names(marker)).filter((each) => each.startsWith("put-"))) {
      const stats = await files.stat(`${marker}/${name}`).catch(ignoring("ENOENT"));
      if (stats && stats.mtimeMs < beforeMs) await files.removeTree(`${marker}/${name}`);
    }
  }

  #inUpload<Result>(
    key: string,
    uploadId: string,
    outer: AbortSignal,
    work: (upload: string, signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    return this.#folder.run(outer, async (signal) => {
      const upload = this.#uploadPath(key, uploadId);
      if (await this.#folder.ifPresent(() => files.stat(`${upload}/object`))) return await work(upload, signal);
      await this.#removeUpload(key, uploadId);
      throw new DepositoError("remote-not-found", `${this.#folder.path} has no such upload of ${key}`);
    });
  }

  async #removeUpload(key: string, uploadId: string): Promise<void> {
    this.#partBytes.delete(uploadId);
    this.#tooLarge.delete(uploadId);
    await files.removeTree(this.#uploadPath(key, uploadId));
    await this.#folder.requireDisk();
  }

  /** After a move from a bucket, the catalog may still have that store's ids, which can be any text. */
  #uploadPath(key: string, uploadId: string): string {
    const name = /^[0-9a-f]{1,16}$/.test(uploadId) ? uploadId : "unknown";
    return `${this.#folder.requireMarker()}/${name}-${Buffer.from(key).toString("hex")}`;
  }

  #randomName(): string {
    return Math.floor(this.#settings.random() * 2 ** 52).toString(16);
  }
}

/** A part's ETag is the name of its file. */
function partOf(etag: string) {
  if (!/^\d+-\d+(-\d+)?$/.test(etag)) return undefined;
  const [number = 0, sizeBytes = 0, offset] = etag.split("-").map(Number);
  return { etag, number, sizeBytes, offset };
}
