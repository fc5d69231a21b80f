/**
 * Downloads one file from the cluster to a local path or to standard output, for `deposito get`, `cat` and `sync`.
 * Skips a file that is already up to date and resumes an interrupted download.
 */

import { createWriteStream, fstatSync, type Stats } from "node:fs";
import { resolve } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { ByteRange, GetOptions, Progress, Retrieval } from "../../client/index.ts";
import { attributesFromStats, attributesOfCopy, type DatedFile, type FsAttributes } from "../fs/fs-attributes.ts";
import { hashFile } from "../fs/local-files.ts";
import type { TransferProgress } from "../output/progress.ts";
import type { Session } from "../session.ts";
import { type Destination, makeFolder, statTargetFile } from "./destination.ts";
import { type DownloadTarget, requireWritable } from "./download-target.ts";
import { applyFsAttributes, DownloadWriter } from "./download-writer.ts";
import { resumeDownload, writeOptionsFor } from "./resume-download.ts";

export interface Retrieved {
  /** The number of bytes retrieved: the length of the range, if one was given. */
  readonly size: number;
  /** The digest of the whole file. */
  readonly sha256: string;
  /** False if the local file already had the same bytes. */
  readonly isNew: boolean;
  /** The local file has different bytes and was not overwritten. */
  readonly isSkipped?: true;
}

/**
 * Retrieves one file atomically: its path has either the old bytes or all of the new ones. All downloads of one command
 * must share one `writer`.
 */
export async function retrieveFile(
  session: Session,
  destination: Destination,
  range: ByteRange | undefined,
  transfer: TransferProgress,
  writer = new DownloadWriter(),
): Promise<Retrieved> {
  const { name, path, version, target = currentFolder } = destination;
  const { signal } = session;
  const client = session.client();
  const onProgress = ({ bytes, total }: Progress) => transfer.update(bytes, total);
  const request = { range, version, signal, onProgress };
  if (path === undefined) return await toStandardOutput(session, await client.get(name, request));
  requireWritable(target, path);
  if (!name.endsWith("/")) return await toFile({ ...destination, path, session, request, transfer, writer });
  const marker = await client.stat(name, { signal });
  return { size: marker.size, sha256: marker.sha256, isNew: await makeFolder(path, marker) };
}

const currentFolder: DownloadTarget = { folder: ".", links: "inside" };

/** A download to a local file. */
interface Download extends Destination {
  readonly path: string;
  readonly session: Session;
  readonly request: GetOptions;
  readonly transfer: TransferProgress;
  readonly writer: DownloadWriter;
}

type Content = Pick<Retrieved, "size" | "sha256">;

/** Takes the first way that applies: resume a partial file, keep the local file, join a batch, send a request. */
async function toFile(download: Download): Promise<Retrieved> {
  const { session, path, listed, version, request } = download;
  const stats = await statTargetFile(path);
  const local =
    request.range === undefined && stats?.isFile() === true
      ? { size: stats.size, sha256: await hashFile(resolve(path), session.signal, stats.size) } // `-` alone is standard input
      : undefined;
  const mustKeepLocal = local !== undefined && stats !== undefined && (await isProtectedFromOverwrite(download, stats));
  // A partial file and a batch hold only the whole current version, and overwrite the local file.
  const mayTakeShortcut = request.range === undefined && version === undefined && !mustKeepLocal;

  const resumed = mayTakeShortcut ? await resumePartial(download, stats, local) : undefined;
  if (resumed !== undefined) return resumed;
  // The listing is recent enough to trust without a request, because this same command fetched it.
  if (local !== undefined && listed?.sha256 === local.sha256) return await keepLocal(download, local, listed);
  const batched = mayTakeShortcut ? await retrieveInBatch(download, local) : undefined;
  return batched ?? (await retrieveAlone(download, local, mustKeepLocal));
}

/** Whether the local file stays if its bytes differ. An empty one, as from `mktemp`, holds no edit. */
async function isProtectedFromOverwrite(download: Download, stats: Stats): Promise<boolean> {
  if (download.keeps !== "newer") return download.keeps === "all";
  if (stats.size === 0) return false;
  const { modifiedMs: storedMs = 0 } = attributesOfCopy(download.listed ?? (await readDates(download)));
  return (attributesFromStats(stats).modifiedMs ?? 0) > storedMs;
}

/** Prefers the record, because a header has the time only in seconds. */
async function readDates({ session, name, version }: Download): Promise<DatedFile> {
  const { signal } = session;
  if (version === undefined) return await session.client().stat(name, { signal });
  const retrieval = await session.client().get(name, { version, signal });
  await retrieval.stream.cancel();
  return retrieval;
}

/** Undefined if no interrupted command has left a partial file that can be completed. */
async function resumePartial(
  { session, name, path, attributesOf = modifiedTimeOnly, transfer, writer }: Download,
  stats: Stats | undefined,
  local: Content | undefined,
): Promise<Retrieved | undefined> {
  const partial = await writer.claimPartial(path, stats);
  if (partial === undefined) return undefined;
  const target = { name, path, attributesOf, sha256: local?.sha256 };
  const resumed = await resumeDownload(session, target, partial, transfer, writer);
  return resumed && { size: resumed.size, sha256: resumed.sha256, isNew: true };
}

/**
 * Downloads a small file as part of a batch. Returns undefined if the file needs its own request, for example because
 * it has changed since the listing to match the local file.
 */
async function retrieveInBatch(download: Download, local: Content | undefined): Promise<Retrieved | undefined> {
  const { session, name, path, listed, attributesOf = modifiedTimeOnly, transfer, writer } = download;
  if (listed === undefined || session.rate.isSet) return undefined;
  const small = await session.batch().getSmall({ name, size: listed.size });
  if (small === undefined || small.sha256 === local?.sha256) return undefined;
  const { bytes, sha256 } = small;
  const size = bytes.length;
  // A different digest means that the file was replaced after the listing.
  const attributes = attributesOf(sha256 === listed.sha256 ? listed : {});
  transfer.update(size, size);
  await writer.write(path, bytes, { ...writeOptionsFor(session, { name, size, sha256 }), attributes });
  return { size, sha256, isNew: true };
}

async function retrieveAlone(
  download: Download,
  local: Content | undefined,
  mustKeepLocal: boolean,
): Promise<Retrieved> {
  const { session, name, path, request, attributesOf = modifiedTimeOnly, writer } = download;
  // A 304 response lacks the file's time and permissions. If they are needed, send an empty tag, which never matches.
  const known = download.attributesOf === undefined ? local?.sha256 : undefined;
  const retrieval = await session.client().get(name, { ...request, ifNoneMatch: `"${known ?? ""}"` });
  if (retrieval === undefined || retrieval.sha256 === local?.sha256) {
    await retrieval?.stream.cancel();
    return await keepLocal(download, local ?? { size: 0, sha256: "" }, retrieval ?? {});
  }
  if (local !== undefined && mustKeepLocal) {
    await retrieval.stream.cancel();
    return { ...local, isNew: false, isSkipped: true };
  }
  // A listing has the time in milliseconds, and a header only in seconds.
  const attributes = attributesOf(download.listed?.sha256 === retrieval.sha256 ? download.listed : retrieval);
  const wholeFile = { ...writeOptionsFor(session, retrieval), attributes };
  await writer.write(path, bytesOf(session, retrieval), request.range === undefined ? wholeFile : undefined);
  return resultOf(retrieval);
}

/** Completes a download for which the local file already has the right bytes. */
async function keepLocal(download: Download, local: Content, source: DatedFile): Promise<Retrieved> {
  const { path, attributesOf, writer } = download;
  writer.markWritten(path);
  if (attributesOf !== undefined) await applyFsAttributes(path, attributesOf(source));
  return { ...local, isNew: false };
}

/** Leaves standard output open. */
async function toStandardOutput(session: Session, retrieval: Retrieval): Promise<Retrieved> {
  const bytes = bytesOf(session, retrieval);
  const { fd } = process.stdout;
  // When the disk fills up in the middle of a chunk, `process.stdout` silently drops the rest of the chunk.
  if (fstatSync(fd).isFile()) await pipeline(bytes, createWriteStream("", { fd, autoClose: false }));
  else await pipeline(bytes, process.stdout, { end: false }).catch(ignoreBrokenPipe);
  return resultOf(retrieval);
}

/** The reader may close the pipe early (`deposito cat large | head`). */
function ignoreBrokenPipe(error: NodeJS.ErrnoException): void {
  if (error.code !== "EPIPE") throw error;
}

function bytesOf({ rate, signal }: Session, { stream }: Retrieval): Readable {
  return Readable.from(rate.throttle(stream, signal));
}

function resultOf({ range, sha256 }: Retrieval): Retrieved {
  return { size: range.end - range.start, sha256, isNew: true };
}

function modifiedTimeOnly(file: DatedFile): FsAttributes {
  return { ...attributesOfCopy(file), mode: undefined };
}
