/**
 * Downloads one file from the cluster to a local path or to standard output, for `deposito get`, `cat` and `sync`.
 * Skips a file that is already up to date and resumes an interrupted download.
 */

import { createWriteStream, fstatSync, type Stats } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { shellQuote } from "../../client/display/shell-quote.ts";
import type { ByteRange, FileRecordJson, Progress } from "../../client/index.ts";
import { CommandError } from "../errors/command-error.ts";
import { statIfExists } from "../fs/adaptive-io.ts";
import { type FsAttributes, fromSourceMetadata } from "../fs/fs-attributes.ts";
import { hashFile } from "../fs/local-files.ts";
import { localPath } from "../fs/local-path.ts";
import type { TransferProgress } from "../output/progress.ts";
import type { Session } from "../session.ts";
import { type DownloadTarget, requireWritable } from "./download-target.ts";
import { applyFsAttributes, DownloadWriter, makeFolders } from "./download-writer.ts";
import { resumeDownload, writeOptionsFor } from "./resume-download.ts";

type SourceMetadata = Pick<FileRecordJson, "sourceModifiedAt" | "sourceMode">;

/** Where to save a remote file. Without a `path`, the file is written to standard output. */
export interface Destination {
  readonly name: string;
  readonly path: string | undefined;
  /** The folder that `path` must stay inside. Default: the current folder. */
  readonly target?: DownloadTarget | undefined;
  /**
   * Returns the time and permissions to set, even if the local bytes are already up to date. By default only a
   * downloaded file gets its modification time.
   */
  readonly attributesOf?: ((file: SourceMetadata) => FsAttributes) | undefined;
  /** Never overwrite an existing local file whose bytes differ. */
  readonly keepsExisting?: boolean | undefined;
  /** The version to retrieve. Default: the current one. */
  readonly version?: number | undefined;
  /** The file's entry in a listing, which lets small files be downloaded in batches. */
  readonly listed?: (Pick<FileRecordJson, "size" | "sha256"> & SourceMetadata) | undefined;
}

/**
 * Chooses the local path for the file `name`. `requestedName` is what the user typed: the file's name, or a prefix of
 * it. `output` is the value of `--output`.
 * @throws {CommandError} see `localPath`
 */
export async function destinationFor(
  name: string,
  requestedName: string,
  output: string | undefined,
  isMultiple: boolean,
  copyLinks = false,
): Promise<Destination> {
  if (output === "-") return { name, path: undefined };
  const isFolder = async (path: string) => path.endsWith("/") || (await statIfExists(path))?.isDirectory() === true;
  if (output !== undefined && !isMultiple && !(await isFolder(output))) return { name, path: output, target: "named" };
  // Files under `photos/` are saved in the folder `photos`; `photos/cat.jpg` alone is saved as `cat.jpg`.
  const typed = requestedName.replace(/(?<!\/)\/+$/, "");
  const start = typed.lastIndexOf("/") + 1;
  const local = localPath(name, name.slice(start));
  const folder = join(output ?? ".", requestedName.endsWith("/") ? typed.slice(start) : "");
  const path = output === undefined ? local : join(output, local);
  return { name, path, target: { folder, links: copyLinks ? "all" : "inside" } };
}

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
  const {
    name,
    path,
    target = currentFolder,
    attributesOf = modifiedTimeOnly,
    keepsExisting = false,
    version,
    listed,
  } = destination;
  const { signal } = session;
  const client = session.client();
  if (path !== undefined) requireWritable(target, path);
  if (path !== undefined && name.endsWith("/")) return await makeFolder(path, await client.stat(name, { signal }));
  const stats = path === undefined ? undefined : await statTargetFile(path);
  const existing =
    path !== undefined && range === undefined && stats?.isFile() === true
      ? { size: stats.size, sha256: await hashFile(resolve(path), signal, stats.size) } // `-` alone is standard input
      : undefined;
  const keepsLocal = keepsExisting && existing !== undefined;
  const isWhole = range === undefined && version === undefined && !keepsLocal;
  const partial = path === undefined || !isWhole ? undefined : await writer.claimPartial(path, stats);
  if (partial !== undefined && path !== undefined) {
    const resumed = await resumeDownload(
      session,
      { name, path, attributesOf, sha256: existing?.sha256 },
      partial,
      transfer,
      writer,
    );
    if (resumed !== undefined) return { size: resumed.size, sha256: resumed.sha256, isNew: true };
  }
  // This command fetched the listing, so the entry was current at some point during the command.
  if (existing !== undefined && listed?.sha256 === existing.sha256)
    return await keepExisting(destination, existing, listed, writer);
  const small =
    path === undefined || !isWhole ? undefined : await getSmall(session, { name, listed }, existing?.sha256);
  if (path !== undefined && small !== undefined) {
    transfer.update(small.size, small.size);
    await writer.write(path, small.bytes, { ...writeOptionsFor(session, small), attributes: attributesOf(small) });
    return { size: small.size, sha256: small.sha256, isNew: true };
  }
  const onProgress = ({ bytes, total }: Progress) => transfer.update(bytes, total);
  const retrieval = await client.get(name, {
    range,
    version,
    signal,
    onProgress,
    // A 304 response lacks the time and permissions, so match no digest if they are needed.
    ifNoneMatch: `"${destination.attributesOf === undefined ? (existing?.sha256 ?? "") : ""}"`,
  });
  if (retrieval === undefined || retrieval.sha256 === existing?.sha256) {
    await retrieval?.stream.cancel();
    return await keepExisting(destination, existing ?? { size: 0, sha256: "" }, retrieval ?? {}, writer);
  }
  if (keepsLocal) {
    await retrieval.stream.cancel();
    return { size: existing.size, sha256: existing.sha256, isNew: false, isSkipped: true };
  }
  const isRange = range !== undefined;
  const bytes = Readable.from(session.rate.throttle(retrieval.stream, signal));
  if (path === undefined) await writeToStdout(bytes);
  else
    await writer.write(
      path,
      bytes,
      isRange ? undefined : { ...writeOptionsFor(session, retrieval), attributes: attributesOf(retrieval) },
    );
  return { size: retrieval.range.end - retrieval.range.start, sha256: retrieval.sha256, isNew: true };
}

const currentFolder: DownloadTarget = { folder: ".", links: "inside" };

/** Completes a download for which the local file already has the right bytes. */
async function keepExisting(
  { path, attributesOf }: Destination,
  existing: Pick<Retrieved, "size" | "sha256">,
  source: SourceMetadata,
  writer: DownloadWriter,
): Promise<Retrieved> {
  if (path !== undefined) writer.markWritten(path);
  if (path !== undefined && attributesOf !== undefined) await applyFsAttributes(path, attributesOf(source));
  return { ...existing, isNew: false };
}

/**
 * Downloads a small file as part of a batch. Returns undefined if the file needs its own request, for example because
 * it has changed since the listing to match the local digest `existing`.
 */
async function getSmall(session: Session, { name, listed }: Pick<Destination, "name" | "listed">, existing = "") {
  if (listed === undefined || session.rate.isSet) return undefined;
  const small = await session.batch().getSmall({ name, size: listed.size });
  if (small === undefined || small.sha256 === existing) return undefined;
  // A different digest means that the file was replaced after the listing.
  const sourceMetadata: SourceMetadata = small.sha256 === listed.sha256 ? listed : {};
  return { ...small, ...sourceMetadata, size: small.bytes.length };
}

function modifiedTimeOnly(file: SourceMetadata): FsAttributes {
  return { ...fromSourceMetadata(file), mode: undefined };
}

/**
 * Creates the folder for a folder marker. S3 has no folders, so S3 tools store an empty file whose name ends with `/`.
 */
async function makeFolder(path: string, { name, size, sha256 }: FileRecordJson): Promise<Retrieved> {
  if (size > 0)
    throw new CommandError(
      "failed",
      `cannot save ${name}: its name ends with /, but it is not empty`,
      `deposito cat ${shellQuote(name)} writes its contents to standard output`,
    );
  await statCheckingParents(path);
  return { size, sha256, isNew: (await makeFolders(path)) !== undefined };
}

/** @throws {CommandError} if `path` is a folder, or one of its parents is a file */
async function statTargetFile(path: string): Promise<Stats | undefined> {
  const stats = await statCheckingParents(path);
  if (stats?.isDirectory() === true)
    throw new CommandError("failed", `cannot save ${path}: it is a folder`, outputHint);
  return stats;
}

async function statCheckingParents(path: string): Promise<Stats | undefined> {
  const stats = await statIfExists(path);
  if (stats !== undefined) return stats;
  for (let [child, parent] = [path, dirname(path)]; child !== parent; [child, parent] = [parent, dirname(parent)]) {
    const folder = await statIfExists(parent);
    if (folder?.isDirectory() === true) break;
    if (folder !== undefined)
      throw new CommandError("failed", `cannot save ${path}: one of its parent folders is a file`, outputHint);
  }
  return undefined;
}

const outputHint = "choose another path with --output";

/** The reader may close the pipe early (`deposito cat large | head`). */
function ignoreBrokenPipe(error: NodeJS.ErrnoException): void {
  if (error.code !== "EPIPE") throw error;
}

/** Writes the stream to standard output without closing it. */
async function writeToStdout(bytes: Readable): Promise<void> {
  const { fd } = process.stdout;
  // When the disk fills up in the middle of a chunk, `process.stdout` silently drops the rest of the chunk.
  if (fstatSync(fd).isFile()) await pipeline(bytes, createWriteStream("", { fd, autoClose: false }));
  else await pipeline(bytes, process.stdout, { end: false }).catch(ignoreBrokenPipe);
}
