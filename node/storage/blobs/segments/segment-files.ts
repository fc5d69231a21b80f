import { join } from "node:path";
import { DepositoError, hasCode } from "../../../base/errors.ts";
import { invariant } from "../../../base/invariant.ts";
import { listDirectory } from "../../disk/directories.ts";
import { readFailure } from "../../disk/disk-errors.ts";
import type { FailStop } from "../../disk/fail-stop.ts";
import { guardStaging } from "../../disk/guard-staging.ts";
import { type StorageDisk, systemErrorCode } from "../../disk/storage-disk.ts";
import { type SegmentFooter, saltFromFooter } from "./segment-footer.ts";
import {
  aligned,
  decodeSegmentHeader,
  encodeSegmentHeader,
  firstRecordAt,
  type SegmentBytes,
} from "./segment-format.ts";

export interface SegmentFilesOptions {
  readonly path: string;
  readonly disk: StorageDisk;
  readonly failStop: FailStop;
}

interface OpenedFile {
  readonly fd: number;
  readonly salt: Uint8Array | undefined;
}

interface SegmentFile {
  readonly number: number;
  opening: Promise<OpenedFile> | undefined;
  opened: OpenedFile | undefined;
  /** Reads under way. */
  readers: number;
}

/** So many segments at most are kept open for reading. */
const maxOpen = 64;
/** What a disk fails to read is a sector, and what the system reads at once is a page of them. */
const pageBytes = 4096;

/**
 * The files of the segments, by number. Their names are durable before a record in them is. Descriptors for reading are
 * shared; the one that was not used for longest is closed when there are too many.
 */
export class SegmentFiles {
  readonly #options: SegmentFilesOptions;
  /** Held open for the life of the store, like that of a shelf. */
  readonly #directory: number;
  readonly #files = new Map<number, SegmentFile>();
  /** Those that were there and are not: they may be put back. */
  readonly #missingNumbers = new Set<number>();
  /** Those that are open, the one that was not used for longest first. */
  readonly #open = new Set<SegmentFile>();
  #hasMountMarker: boolean;

  private constructor(options: SegmentFilesOptions, directory: number, names: readonly string[]) {
    this.#options = options;
    this.#directory = directory;
    this.#hasMountMarker = names.includes(mountMarker);
    const numbers = names.filter((name) => segmentName.test(name)).map(Number);
    for (const number of numbers.toSorted((one, other) => one - other)) this.#add(number);
  }

  /** Makes the directory, unless it is there, and the names in it durable. */
  static async open(options: SegmentFilesOptions): Promise<SegmentFiles> {
    const { path, disk } = options;
    await disk.makeDirectory(path);
    const directory = await disk.open(path, "read");
    // Names that an earlier run has made, but not synced, are built upon from now on.
    await disk.syncDirectory(directory);
    return new SegmentFiles(options, directory, await listDirectory(disk, path));
  }

  /** Whether nothing here tells that this is the folder, and not an empty mount point in its place. */
  get mayBeUnmounted(): boolean {
    return !this.#hasMountMarker && this.#files.size === 0;
  }

  /** Ascending. */
  get numbers(): readonly number[] {
    return [...this.#files.keys()];
  }

  has(number: number): boolean {
    return this.#files.has(number);
  }

  pathOf(number: number): string {
    return join(this.#options.path, nameOf(number));
  }

  /**
   * A new segment, open for writing behind its header in two ways; its name is durable.
   * @throws {DepositoError} `not-enough-space`, `internal-error` (no descriptor left); no such file is left then.
   */
  async create(number: number, salt: Uint8Array): Promise<{ readonly fd: number; readonly syncedFd: number }> {
    const { disk, failStop } = this.#options;
    const path = this.pathOf(number);
    // What is stored below the mount point of a volume that went away would be hidden once that is back.
    if (this.#hasMountMarker)
      await guardStaging(failStop, "looking for the folder of segments", () => this.#requireMountMarker());
    else
      await guardStaging(failStop, "marking the folder of segments", () =>
        disk.makeDirectory(join(this.#options.path, mountMarker)),
      );
    this.#hasMountMarker = true;
    const fd = await guardStaging(failStop, "making a segment", () => disk.create(path));
    let syncedFd: number;
    try {
      const header = encodeSegmentHeader(number, salt);
      await guardStaging(failStop, "beginning a segment", () => disk.write(fd, [header], 0));
      await failStop.guard("syncing the names of segments", () => disk.syncDirectory(this.#directory));
      syncedFd = await guardStaging(failStop, "opening a segment", () => disk.open(path, "synced"));
    } catch (error) {
      disk.close(fd);
      // The next store makes it again, under the same name.
      if (!hasCode(error, "storage-failed")) await failStop.guard("removing a segment", () => disk.unlink(path));
      throw error;
    }
    invariant(!this.#files.has(number), () => `segment ${number} is there already`);
    this.#add(number);
    return { fd, syncedFd };
  }

  /** At most `length` bytes from `offset` on; undefined when there is no such segment now. @throws what the disk says */
  async read(number: number, offset: number, length: number): Promise<SegmentBytes | undefined> {
    const file = this.#files.get(number);
    if (file === undefined) return undefined;
    file.readers += 1;
    try {
      const opened = file.opened ?? (await this.#ensureOpen(file));
      if (opened === undefined) return undefined;
      this.#open.delete(file);
      this.#open.add(file);
      const bytes = Buffer.allocUnsafe(length);
      const bytesRead = await this.#options.disk.read(opened.fd, bytes, offset);
      return { bytes: bytes.subarray(0, bytesRead), salt: opened.salt };
    } finally {
      file.readers -= 1;
      this.#evictDescriptors(file);
    }
  }

  /**
   * As `read`, with zeros for the pages that the disk cannot read any more: one of them must not hide the records behind it.
   * @throws what the disk says of the segment's first page: without its header no record is known.
   */
  async readSkippingBadPages(number: number, offset: number, length: number): Promise<SegmentBytes | undefined> {
    try {
      return await this.read(number, offset, length);
    } catch (error) {
      if (!isUnreadable(error)) throw error;
    }
    const header = await this.read(number, 0, 0);
    const sizeBytes = await this.sizeOf(number);
    if (header === undefined || sizeBytes === undefined) return undefined;
    let hasGaps = false;
    const bytes = Buffer.alloc(Math.max(0, Math.min(length, sizeBytes - offset)));
    for (let at = 0, until = 0; at < bytes.length; at = until) {
      until = Math.min(bytes.length, at + pageBytes - ((offset + at) % pageBytes));
      try {
        (await this.read(number, offset + at, until - at))?.bytes.copy(bytes, at);
      } catch (error) {
        if (!isUnreadable(error)) throw error;
        hasGaps = true;
      }
    }
    return { bytes, salt: header.salt, hasGaps };
  }

  /** Sees which segments were taken away or put back; the latter are told. @throws {DepositoError} `storage-unreadable` */
  async rescan(): Promise<readonly number[]> {
    const { path, disk } = this.#options;
    // Before the names: a segment that is made meanwhile is not among them.
    const known = this.numbers;
    const names = await listDirectory(disk, path).catch((error: unknown) => {
      throw readFailure(path, error, "storage-unreadable");
    });
    if (this.#hasMountMarker && !names.includes(mountMarker))
      throw new DepositoError("storage-unreadable", `${path} is away`);
    const present = new Set(names);
    for (const number of known) if (!present.has(nameOf(number))) this.#markMissing(number);
    const returned = [...this.#missingNumbers].filter((number) => present.has(nameOf(number)));
    for (const number of returned) {
      this.#missingNumbers.delete(number);
      this.#add(number);
    }
    return returned;
  }

  /** Length of the file; undefined when it is not there. @throws what the disk says */
  sizeOf(number: number): Promise<number | undefined> {
    return this.#options.disk.sizeAt(this.pathOf(number));
  }

  /** Makes durable what a killed process wrote and did not sync. @throws what the disk says when it does not open the file */
  async sync(number: number): Promise<void> {
    const { disk, failStop } = this.#options;
    const fd = await disk.open(this.pathOf(number), "read");
    try {
      await failStop.guard("syncing a segment", () => disk.syncFile(fd));
    } finally {
      disk.close(fd);
    }
  }

  /** Has a segment that a killed process has left say what is in it, so that its records do not hang on its first page alone. */
  async seal(number: number, footer: SegmentFooter): Promise<void> {
    const { disk } = this.#options;
    const salt = (await this.read(number, 0, 0))?.salt;
    if (salt === undefined) return;
    // Nothing was written: as it is, its records are read.
    const fd = await disk.open(this.pathOf(number), "update").catch(() => undefined);
    if (fd === undefined) return;
    try {
      const sizeBytes = disk.sizeOf(fd);
      await this.writeFooter(fd, footer.finish(salt, aligned(sizeBytes), sizeBytes));
    } finally {
      disk.close(fd);
    }
  }

  /** Durable when it resolves, unless the disk is full: without it, the records are read. */
  async writeFooter(fd: number, { bytes, offset }: ReturnType<SegmentFooter["finish"]>): Promise<void> {
    const { disk, failStop } = this.#options;
    try {
      await guardStaging(failStop, "sealing a segment", () => disk.write(fd, [bytes], offset));
    } catch (error) {
      if (!hasCode(error, "not-enough-space")) throw error;
      return;
    }
    await failStop.guard("syncing a segment", () => disk.syncFile(fd));
  }

  /** Removes a segment; `SegmentCompactor` alone may, and says when. */
  async remove(number: number): Promise<void> {
    const { disk, failStop } = this.#options;
    const file = this.#files.get(number);
    this.#files.delete(number);
    if (file !== undefined) this.#evictDescriptors(file);
    await failStop.guard("removing a segment", async () => {
      await disk.unlink(this.pathOf(number));
      // What is known of its records is forgotten next: a power cut must not bring them back.
      await disk.syncDirectory(this.#directory);
    });
  }

  close(): void {
    for (const file of this.#open) this.#close(file);
    this.#options.disk.close(this.#directory);
  }

  /** @throws what the disk says where the path does not lead to this folder any more */
  async #requireMountMarker(): Promise<void> {
    await this.#options.disk.names(join(this.#options.path, mountMarker));
  }

  #markMissing(number: number): void {
    this.#files.delete(number);
    this.#missingNumbers.add(number);
  }

  #add(number: number): void {
    this.#files.set(number, { number, opening: undefined, opened: undefined, readers: 0 });
  }

  async #ensureOpen(file: SegmentFile): Promise<OpenedFile | undefined> {
    try {
      file.opening ??= this.#openFile(file).finally(() => {
        file.opening = undefined;
      });
      return await file.opening;
    } catch (error) {
      if (systemErrorCode(error) !== "ENOENT") throw error;
      if (this.#hasMountMarker) await this.#requireMountMarker();
      this.#markMissing(file.number);
      return undefined;
    }
  }

  async #openFile(file: SegmentFile): Promise<OpenedFile> {
    const { disk } = this.#options;
    const fd = await disk.open(this.pathOf(file.number), "read");
    try {
      file.opened = { fd, salt: await this.#readSalt(fd, file.number) };
      this.#open.add(file);
      return file.opened;
    } catch (error) {
      disk.close(fd);
      throw error;
    }
  }

  /** Undefined when nothing tells it, or the file is that of another segment. @throws what the disk says where it shows none */
  async #readSalt(fd: number, number: number): Promise<Uint8Array | undefined> {
    const { disk } = this.#options;
    const read = async (offset: number, length: number) => {
      const bytes = Buffer.alloc(length);
      return bytes.subarray(0, await disk.read(fd, bytes, offset));
    };
    const fromFooter = () => saltFromFooter(disk.sizeOf(fd), read);
    try {
      const header = decodeSegmentHeader(await read(0, firstRecordAt));
      if (header === undefined) return await fromFooter();
      return header.number === number ? header.salt : undefined;
    } catch (error) {
      const salt = isUnreadable(error) ? await fromFooter().catch(() => undefined) : undefined;
      if (salt === undefined) throw error;
      return salt;
    }
  }

  /** Closes `file` if it was removed, and what was not used for longest if there are too many. */
  #evictDescriptors(file: SegmentFile): void {
    if (!this.#files.has(file.number) && file.readers === 0) this.#close(file);
    for (const oldest of this.#open) {
      if (this.#open.size <= maxOpen) return;
      if (oldest.readers === 0) this.#close(oldest);
    }
  }

  #close(file: SegmentFile): void {
    this.#open.delete(file);
    if (file.opened !== undefined) this.#options.disk.close(file.opened.fd);
    file.opened = undefined;
  }
}

/** Whether that is what the disk says, and not what became of it here. */
export function isUnreadable(error: unknown): boolean {
  return !(error instanceof DepositoError) && systemErrorCode(error) !== undefined;
}

function nameOf(number: number): string {
  return String(number).padStart(8, "0");
}

/** Made with the first segment. */
const mountMarker = "mounted";
const segmentName = /^[0-9]{8,15}$/;
