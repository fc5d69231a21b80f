/**
 * Reads blobs from data directories without opening their stores, which would write there. Small blobs are found by
 * scanning the segments, so a damaged segment index costs nothing.
 */

import { stat } from "node:fs/promises";
import { join } from "node:path";
import { matchesDigest } from "../../../base/hash/blob-digest.ts";
import type { BlobId } from "../../../base/ids.ts";
import { freeBuffer } from "../../../base/transient-buffers.ts";
import type { BlobInfo, CatalogReader, FileRecord } from "../../../catalog/model/types.ts";
import { asBuffer } from "../../../catalog/tables/key-space.ts";
import { damagedError } from "../../../storage/blobs/blob-file.ts";
import { findHeader, headerBytes } from "../../../storage/blobs/blob-format.ts";
import { openBlobContent, VerifyingReader } from "../../../storage/blobs/blob-reader.ts";
import { folderSuffix } from "../../../storage/blobs/linked-format.ts";
import { isUnreadable } from "../../../storage/blobs/segments/segment-files.ts";
import { scanSegment } from "../../../storage/blobs/segments/segment-footer.ts";
import { aligned, decodeSegmentHeader, firstRecordAt } from "../../../storage/blobs/segments/segment-format.ts";
import { listDirectory } from "../../../storage/disk/directories.ts";
import { readFailure } from "../../../storage/disk/disk-errors.ts";
import type { Layout } from "../../../storage/disk/layout.ts";
import { readPages } from "../../../storage/system/leveldb-remains.ts";
import { systemDisk as disk } from "../../../storage/system/system-disk.ts";
import type { BlobRange } from "../../../storage/types.ts";
import { remoteAdvice } from "./elsewhere.ts";
import type { Copies, DirectorySource, ExportContext } from "./types.ts";

/** Where a small blob's payload starts. */
type Location = readonly [path: string, offset: number];

/** The blobs that start within one such window of a segment are read together. */
const windowBytes = 1 << 20;
/** The salt's place in a record's header (`blob-format.ts`). */
const [saltAt, saltEnd] = [84, 92];

export async function openBlobs(
  context: ExportContext,
  layouts: readonly Layout[],
  catalog: CatalogReader,
): Promise<DirectorySource> {
  const locate = await indexSegments(context, layouts);
  // A power cut can leave an acknowledged blob there (`stage-recovery.ts`).
  const staged = await Promise.all(layouts.map(({ stage }) => namesIn(context, stage)));
  const ownFiles = (blob: BlobInfo, range: BlobRange) =>
    layouts.flatMap(({ blobs, stage }, number) => {
      const published = join(blobs, blob.blobId.slice(0, 2), blob.blobId);
      const others = staged[number]?.filter((name) => name.startsWith(blob.blobId)) ?? [];
      const paths = [published, ...others.map((name) => join(stage, name))];
      return paths.map((path) => readOwnFile(blob, range, path, published + folderSuffix, context.stop));
    });
  async function* read(files: readonly FileRecord[], wanted?: BlobRange): AsyncGenerator<Copies> {
    const window = new Window(files.reduce((most, { blob }) => Math.max(most, blob.sizeBytes), 0));
    for (const file of files) {
      const range = wanted ?? { start: 0, end: file.blob.sizeBytes };
      const records = locate(file.blob.blobId).map((location) => window.read(file.blob, range, location));
      const holders = file.holders.map(({ node }) => node).join(", ") || "no node";
      const absence = remoteAdvice(catalog, file) ?? `no intact replica was found; it was stored on ${holders}`;
      yield { file, copies: [...records, ...ownFiles(file.blob, range)], absence };
    }
  }
  const placeOf = ({ blob: { blobId } }: FileRecord) => {
    const [location] = locate(blobId);
    return location === undefined ? blobId : windowOf(location).join();
  };
  return { catalog, placeOf, read };
}

function windowOf([path, offset]: Location): Location {
  return [path, offset - (offset % windowBytes)];
}

/** Keeps the window that was read last. */
class Window {
  readonly #lengthBytes: number;
  #name = "";
  #bytes: Buffer = Buffer.alloc(0);

  constructor(maxBlobBytes: number) {
    this.#lengthBytes = windowBytes + maxBlobBytes;
  }

  async *read(
    { blobId, sizeBytes, sha256 }: BlobInfo,
    range: BlobRange,
    location: Location,
  ): AsyncGenerator<Uint8Array> {
    const window = windowOf(location);
    const [path, start] = window;
    if (this.#name !== window.join())
      this.#bytes = await readPages(path, start, this.#lengthBytes).catch((error: unknown) => {
        throw readFailure(path, error, "blob-damaged");
      });
    this.#name = window.join();
    const bytes = this.#bytes.subarray(location[1] - start).subarray(0, sizeBytes);
    if (!matchesDigest(bytes, sha256)) throw damagedError(blobId, `its bytes in ${path} are damaged or unreadable`);
    yield bytes.subarray(range.start, range.end);
  }
}

async function* readOwnFile(
  { blobId }: BlobInfo,
  range: BlobRange,
  path: string,
  linksPath: string,
  stop: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const content = await openBlobContent({ blobId, path, linksPath, disk, onFailure: () => undefined });
  for await (const chunk of new VerifyingReader(content, () => undefined).read(range)) {
    stop.throwIfAborted();
    yield chunk;
    freeBuffer(chunk);
  }
}

async function indexSegments(
  context: ExportContext,
  layouts: readonly Layout[],
): Promise<(blobId: BlobId) => readonly Location[]> {
  const index = await context.scratch.rows();
  const locate = (blobId: BlobId): readonly Location[] => {
    const value = index.get(Buffer.from(blobId));
    return value === undefined ? [] : JSON.parse(asBuffer(value).toString());
  };
  for (const { segments } of layouts)
    for (const name of (await namesIn(context, segments)).filter((each) => /^\d+$/.test(each))) {
      const path = join(segments, name);
      for await (const records of recordsOf(context, path))
        await index.write(
          records.map(({ blob: { blobId }, offset }) => ({
            key: Buffer.from(blobId),
            value: Buffer.from(JSON.stringify([...locate(blobId), [path, offset + headerBytes]])),
          })),
        );
    }
  return locate;
}

async function* recordsOf(context: ExportContext, path: string) {
  try {
    const salt = await readSalt(path);
    const segment = {
      read: async (_: number, offset: number, length: number) => ({
        salt,
        bytes: await readPages(path, offset, length),
      }),
      sizeOf: async () => (await stat(path)).size,
    };
    for await (const events of scanSegment(segment, 0))
      yield events.flatMap((event) => (event.type === "stored" ? event.row : []));
  } catch (error) {
    noteUnreadable(context, error);
  }
}

/** If the first page is lost, a later record tells the salt. A payload that imitates a record fails its file's digest. */
async function readSalt(path: string): Promise<Uint8Array | undefined> {
  const header = decodeSegmentHeader(await readPages(path, 0, firstRecordAt));
  if (header !== undefined) return header.salt;
  const bytes = await readPages(path, 0, windowBytes);
  for (let offset = firstRecordAt; offset < bytes.length; offset = aligned(offset + 1)) {
    const salt = bytes.subarray(offset + saltAt, offset + saltEnd);
    if (findHeader(bytes.subarray(offset), { salt, offset }) !== undefined) return salt;
  }
  return undefined;
}

async function namesIn(context: ExportContext, folder: string): Promise<readonly string[]> {
  return (await listDirectory(disk, folder).catch((error: unknown) => noteUnreadable(context, error))) ?? [];
}

/** The files that this costs are named later. */
function noteUnreadable({ report }: ExportContext, error: unknown): undefined {
  if (!isUnreadable(error)) throw error;
  report.note(`unreadable: ${(error as Error).message}`);
  return undefined;
}
