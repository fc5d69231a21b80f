import { createWriteStream, fstatSync, type Stats } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { ByteRange, FileRecordJson, Progress } from "../../client/index.ts";
import { CommandError } from "../errors/command-error.ts";
import { statIfExists } from "../fs/adaptive-io.ts";
import { type FsAttributes, fromSourceMetadata } from "../fs/fs-attributes.ts";
import { hashFile } from "../fs/local-files.ts";
import { localPath } from "../fs/local-path.ts";
import type { TransferProgress } from "../output/progress.ts";
import { shellQuote } from "../output/shell-quote.ts";
import type { Session } from "../session.ts";
import { type DownloadTarget, requireWritable } from "./download-target.ts";
import { applyFsAttributes, DownloadWriter, makeFolders } from "./download-writer.ts";
import { resumeDownload, writeOptionsFor } from "./resume-download.ts";

type SourceMetadata = Pick<FileRecordJson, "sourceModifiedAt" | "sourceMode">;

/** Where a file of the cluster goes; standard output if there is no path. */
export interface Destination {
  readonly name: string;
  readonly path: string | undefined;
  /** What `path` must not lead out of; left out: the current folder. */
  readonly target?: DownloadTarget | undefined;
  /** What the file is to have here besides its bytes, even if those are here already. Left out: new bytes get the file's own time. */
  readonly attributesOf?: ((file: SourceMetadata) => FsAttributes) | undefined;
  /** A file that is here with other bytes stays. */
  readonly keepsExisting?: boolean | undefined;
  /** As the file was; left out: as it is now. */
  readonly version?: number | undefined;
  /** As a list had it: small files come together. */
  readonly listed?: (Pick<FileRecordJson, "size" | "sha256"> & SourceMetadata) | undefined;
}

/**
 * `requestedName` is what the person typed: the file's name, or a prefix that it was found under. `output` is `--output`.
 * @throws {CommandError} as `localPath`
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
  // What lies under `photos/` comes as the folder `photos`, and `photos/cat.jpg` as `cat.jpg`.
  const typed = requestedName.replace(/\/+$/, "");
  const start = typed.lastIndexOf("/") + 1;
  const local = localPath(name, name.slice(start));
  const folder = join(output ?? ".", requestedName.endsWith("/") ? typed.slice(start) : "");
  const path = output === undefined ? local : join(output, local);
  return { name, path, target: { folder, links: copyLinks ? "all" : "inside" } };
}

export interface Retrieved {
  /** Of what was retrieved: the range, if one was given. */
  readonly size: number;
  /** Of the whole file. */
  readonly sha256: string;
  /** False where the same bytes were here already. */
  readonly isNew: boolean;
  /** Other bytes are here, and were spared. */
  readonly isSkipped?: true;
}

/** Retrieves one file. Under its path there are either the old bytes or all of the new ones. `writer` is for all that one command retrieves. */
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
  // The list was read by this command: what it says held at a moment of it.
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
    // A 304 lacks the time and the permissions.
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

/** Completes a download whose bytes are here already. */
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

/** A file that comes with others. Undefined where it is to be asked for by itself, as one that is `existing` since it was listed. */
async function getSmall(session: Session, { name, listed }: Pick<Destination, "name" | "listed">, existing = "") {
  if (listed === undefined || session.rate.isSet) return undefined;
  const small = await session.batch().getSmall({ name, size: listed.size });
  if (small === undefined || small.sha256 === existing) return undefined;
  const sourceMetadata: SourceMetadata = small.sha256 === listed.sha256 ? listed : {}; // it was replaced since
  return { ...small, ...sourceMetadata, size: small.bytes.length };
}

function modifiedTimeOnly(file: SourceMetadata): FsAttributes {
  return { ...fromSourceMetadata(file), mode: undefined };
}

/** S3 has no folders: its programs deposit a file without bytes whose name ends with `/`. */
async function makeFolder(path: string, { name, size, sha256 }: FileRecordJson): Promise<Retrieved> {
  if (size > 0)
    throw new CommandError(
      "failed",
      `${name} has bytes, and can only be a folder here`,
      `deposito cat ${shellQuote(name)} writes them to standard output`,
    );
  await statCheckingParents(path);
  return { size, sha256, isNew: (await makeFolders(path)) !== undefined };
}

/** @throws {CommandError} where there can be no file */
async function statTargetFile(path: string): Promise<Stats | undefined> {
  const stats = await statCheckingParents(path);
  if (stats?.isDirectory() === true) throw new CommandError("failed", `${path} is a folder here`, outputHint);
  return stats;
}

async function statCheckingParents(path: string): Promise<Stats | undefined> {
  const stats = await statIfExists(path);
  if (stats !== undefined) return stats;
  for (let [child, parent] = [path, dirname(path)]; child !== parent; [child, parent] = [parent, dirname(parent)]) {
    const folder = await statIfExists(parent);
    if (folder?.isDirectory() === true) break;
    if (folder !== undefined)
      throw new CommandError("failed", `${path} needs a folder where a file is here`, outputHint);
  }
  return undefined;
}

const outputHint = "choose another place with --output";

/** The reader may have read enough (`deposito cat large | head`). */
function ignoreBrokenPipe(error: NodeJS.ErrnoException): void {
  if (error.code !== "EPIPE") throw error;
}

/** To standard output, which stays open. */
async function writeToStdout(bytes: Readable): Promise<void> {
  const { fd } = process.stdout;
  // Of a piece for which a disk has only half the room, `process.stdout` loses the rest without a word.
  if (fstatSync(fd).isFile()) await pipeline(bytes, createWriteStream("", { fd, autoClose: false }));
  else await pipeline(bytes, process.stdout, { end: false }).catch(ignoreBrokenPipe);
}
