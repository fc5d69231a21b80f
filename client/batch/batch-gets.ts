/** Implements `getMany`: downloads many small files per request as a tar archive, and verifies each file's sha256. */

import { sha256Of } from "../base/sha256.ts";
import { type Connection, readChunks } from "../connection/connection.ts";
import { NodesUnreachable } from "../errors.ts";
import { sha256Keyword } from "../tar/digests.ts";
import { TarReader } from "../tar/read.ts";
import { inBatches, type Many, runBatches } from "./in-batches.ts";
import { type FailedFile, orFailed } from "./results.ts";

/** The name and size of a file to download. A record has both. */
export interface FileToGet {
  readonly name: string;
  readonly size: number;
}

/** The complete, verified content of a file. */
export interface DownloadedFile {
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly sha256: string;
}

export type GetResult = DownloadedFile | FailedFile;

const batchLimits = { maxItems: 1000, maxBytes: 4 * 1024 * 1024 };
const concurrentBatches = 2;
const fallbackConcurrency = 8;

/**
 * Downloads small files in batches. A file that is missing from the archive or corrupt is requested again on its own,
 * which yields the file or a specific error.
 */
export async function* getMany(
  connection: Connection,
  files: Many<FileToGet>,
  signal: AbortSignal | undefined,
  getOne: (name: string) => Promise<DownloadedFile>,
): AsyncGenerator<GetResult, void, undefined> {
  const batches = inBatches(files, { ...batchLimits, bytesOf: ({ size }) => size });
  yield* runBatches(batches, { concurrency: concurrentBatches }, async (batch) => {
    const names = batch.map(({ name }) => name);
    const fetched =
      names.length < 2 ? new Map() : await orFailed("", signal, () => getBatch(connection, names, signal));
    if ("error" in fetched) return names.map((name) => ({ name, error: fetched.error }));
    const found = new Map<string, GetResult>(fetched);
    const missing = names.filter((name) => !found.has(name));
    for (let index = 0; index < missing.length; index += fallbackConcurrency)
      await Promise.all(
        missing
          .slice(index, index + fallbackConcurrency)
          .map(async (name) => found.set(name, await orFailed(name, signal, () => getOne(name)))),
      );
    return names.flatMap((name) => found.get(name) ?? []);
  });
}

/** Returns the files that arrived intact, keyed by name. @throws {NodesUnreachable} if no node responded. */
export async function getBatch(
  connection: Connection,
  names: readonly string[],
  signal: AbortSignal | undefined,
): Promise<ReadonlyMap<string, DownloadedFile>> {
  let hasResponded = false;
  const onResponse = () => {
    hasResponded = true;
  };
  try {
    const files = await fetchArchive(connection, names, signal, onResponse);
    return new Map(files.map((file) => [file.name, file]));
  } catch (error) {
    signal?.throwIfAborted();
    if (error instanceof NodesUnreachable && !hasResponded) throw error;
    return new Map();
  }
}

function fetchArchive(
  connection: Connection,
  names: readonly string[],
  signal: AbortSignal | undefined,
  onResponse: () => void,
): Promise<readonly DownloadedFile[]> {
  const path = "/v1/archive/selection?checked=true";
  return connection.request({ method: "POST", path, json: { names }, signal }, async (open) => {
    onResponse();
    const reader = new TarReader(readChunks(open));
    const files: DownloadedFile[] = [];
    for (let entry = await reader.next(); entry !== undefined; entry = await reader.next()) {
      if (entry.sizeBytes > batchLimits.maxBytes) continue; // the file has grown since it was listed
      const bytes = await reader.readAll();
      const sha256 = sha256Of(bytes);
      if (entry.records.get(sha256Keyword) === sha256) files.push({ name: entry.name, bytes, sha256 });
    }
    return files;
  });
}
