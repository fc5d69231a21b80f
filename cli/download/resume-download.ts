/**
 * Resumes an interrupted download: hashes the partial file, requests the rest with a range request, and verifies the
 * digest of the whole file.
 */

import { createHash, type Hash } from "node:crypto";
import { createReadStream } from "node:fs";
import { rm } from "node:fs/promises";
import { addAbortSignal, Readable } from "node:stream";
import { sizeText } from "../../client/display/sizes.ts";
import { DepositoProblem, DigestMismatch, type Progress, type Retrieval } from "../../client/index.ts";
import { chunkBytes } from "../fs/local-files.ts";
import type { PartialFile } from "../fs/partial-files.ts";
import type { TransferProgress } from "../output/progress.ts";
import type { Session } from "../session.ts";
import type { DownloadWriter, WriteOptions } from "./download-writer.ts";

/** Returns the write options for downloading a complete file. */
export function writeOptionsFor(
  { output }: Session,
  { name, size, sha256 }: Pick<Retrieval, "name" | "size" | "sha256">,
): WriteOptions {
  const { texts } = output;
  const text = (bytes: number) => sizeText(bytes, texts.locale);
  return {
    sha256,
    onPartialKept: (keptBytes) => output.note(texts.partialDownloadKept(name, text(keptBytes), text(size))),
  };
}

interface ResumeTarget {
  readonly name: string;
  readonly path: string;
  readonly attributesOf: (file: Retrieval) => WriteOptions["attributes"];
  /** The digest of the file that already exists at `path`, if any. */
  readonly sha256: string | undefined;
}

/**
 * Downloads the rest of a partial file. Returns undefined and deletes the partial file if it cannot be used: the remote
 * file was replaced, the local file is already up to date (`sha256`), or the partial file is corrupt.
 */
export async function resumeDownload(
  session: Session,
  { name, path, attributesOf, sha256 = "" }: ResumeTarget,
  part: PartialFile,
  transfer: TransferProgress,
  writer: DownloadWriter,
): Promise<Retrieval | undefined> {
  const start = part.sizeBytes - 1; // request the last byte again, because the partial file may be complete
  const isResumable = start > 0 && !part.matchesDigest(sha256) && part.matchesDigest(await fetchDigest(session, name));
  if (isResumable) transfer.phase(session.output.texts.progress.reading);
  const hash = isResumable ? await hashPrefix(part, start, session.signal) : undefined;
  // Send the request only after hashing, because a node times out a response that is not being read.
  const retrieval = hash && (await requestRemainder(session, name, part, start, transfer));
  if (hash === undefined || retrieval === undefined) {
    await rm(part.path, { force: true });
    return undefined;
  }
  try {
    const remainder = Readable.from(session.rate.throttle(verifyRemainder(retrieval, hash), session.signal));
    await writer.write(path, remainder, {
      ...writeOptionsFor(session, retrieval),
      attributes: attributesOf(retrieval),
      resume: { part, start },
    });
    return retrieval;
  } catch (error) {
    if (error instanceof DigestMismatch) return undefined;
    throw error;
  }
}

async function fetchDigest(session: Session, name: string): Promise<string> {
  return (await session.client().stat(name, { signal: session.signal })).sha256;
}

/** Returns the hash state after the first `end` bytes of the partial file. */
async function hashPrefix({ path }: PartialFile, end: number, signal: AbortSignal): Promise<Hash> {
  const hash = createHash("sha256");
  const bytes = createReadStream(path, { end: end - 1, highWaterMark: chunkBytes });
  for await (const chunk of addAbortSignal(signal, bytes)) hash.update(chunk as Buffer);
  return hash;
}

async function requestRemainder(
  session: Session,
  name: string,
  part: PartialFile,
  start: number,
  transfer: TransferProgress,
): Promise<Retrieval | undefined> {
  const { signal } = session;
  const onProgress = ({ bytes, total = 0 }: Progress) => transfer.update(start + bytes, start + total);
  try {
    const retrieval = await session.client().get(name, { range: { start }, signal, onProgress });
    if (part.matchesDigest(retrieval.sha256)) return retrieval;
    await retrieval.stream.cancel();
  } catch (error) {
    if (!(error instanceof DepositoProblem && error.slug === "range-not-satisfiable")) throw error;
  }
  return undefined;
}

/** Yields the rest of the file and verifies the digest. `hash` already covers the start of the file. */
async function* verifyRemainder({ name, stream, sha256 }: Retrieval, hash: Hash): AsyncGenerator<Uint8Array> {
  for await (const chunk of stream) {
    hash.update(chunk);
    yield chunk;
  }
  const actual = hash.digest("hex");
  if (actual !== sha256) throw new DigestMismatch(`${name} was corrupted in transit`, { expected: sha256, actual });
}
