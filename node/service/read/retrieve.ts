/**
 * The read path of a GET. It looks up the file's record, and streams the bytes from the cache, the local disk or a
 * peer. If a replica fails in mid-stream, the next one continues at the same offset.
 */

import { DepositoError, type ErrorCode, hasCode } from "../../base/errors.ts";
import type { BlobId, NodeId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import type { ClientTraffic } from "../../maintenance/client-traffic.ts";
import { reachabilityOf } from "../../maintenance/health/file-state.ts";
import { sourcesOf } from "../../maintenance/read-sources.ts";
import type { ReadBufferPool } from "../../storage/blobs/read-buffer-pool.ts";
import type { LostReplica } from "../../storage/local-holder.ts";
import { currentFileState, currentNodes } from "../health/file-health.ts";
import type { ServiceOptions } from "../options.ts";
import type { Grant } from "../request/grant.ts";
import { readRecord } from "../request/read-record.ts";
import type { Retrieval } from "../types.ts";
import type { BlobCache } from "./blob-cache.ts";

/** Bytes `[start, end)` of a file. */
type ByteRange = { readonly start: number; readonly end: number };

export interface RetrieveOptions extends ServiceOptions {
  readonly blobCache: BlobCache;
  readonly buffers: ReadBufferPool;
  readonly reportLost: (lost: LostReplica) => void;
}

/** Looks up a file for reading. @throws {DepositoError} `file-not-found` */
export function retrieve(options: RetrieveOptions, grant: Grant, name: FileName): Retrieval {
  const record = readRecord(options.replication.catalog, grant, name);
  return retrievalOf(options, record);
}

/**
 * Returns the record with functions that read its bytes from these sources, in order:
 *
 *   memory ──► local disk ──► first peer ──► next peer ──► …
 *   (small     ✗ at byte k    ✗ at byte m
 *   blobs)     [start, k)     [k, m)         [m, end)      the reader gets one unbroken range
 */
export function retrievalOf(options: RetrieveOptions, record: FileRecord): Retrieval {
  return {
    record,
    readCached: ({ start, end }) => options.blobCache.get(record.blob.blobId)?.subarray(start, end),
    read: (range, signal) => readAndCache(options, record, range, signal),
  };
}

/** Reads from the replicas, and caches a small file for the next reader. */
async function* readAndCache(
  options: RetrieveOptions,
  record: FileRecord,
  range: ByteRange,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void, undefined> {
  const { blobId, sizeBytes } = record.blob;
  for await (const chunk of readReplicas(options, record, range, signal)) {
    if (chunk.length === sizeBytes) options.blobCache.put(blobId, chunk);
    yield chunk;
  }
}

async function* readReplicas(
  options: RetrieveOptions,
  record: FileRecord,
  { start, end }: ByteRange,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void, undefined> {
  invariant(0 <= start && start <= end && end <= record.blob.sizeBytes, () => `[${start}, ${end}) of ${record.name}`);
  let failures: { readonly node: NodeId; readonly error: DepositoError }[] = [];
  let at = start;
  // A long download can outlive many holder restarts, so all holders are tried again as long as a pass makes progress.
  for (let passStart = -1; passStart < at && at < end; ) {
    passStart = at;
    failures = [];
    for (const node of sourcesOf(options, record)) {
      if (at === end) return;
      try {
        for await (const chunk of await open(options, node, record, { start: at, end }, signal)) {
          at += chunk.length;
          invariant(at <= end, () => `${node} sent ${at - end} bytes beyond [${start}, ${end}) of ${record.name}`);
          yield chunk;
        }
        if (at < end) throw new DepositoError("peer-unreachable", `${node} ended ${end - at} bytes early`);
      } catch (error) {
        if (signal.aborted || !(error instanceof DepositoError)) throw error;
        failures.push({ node, error });
        const { blobId } = record.blob;
        options.logger.warn({ holder: node, blob: blobId, at, err: error }, "reading a replica failed");
        if (node === options.self) reportLocalLoss(options.reportLost, blobId, error);
      }
    }
  }
  if (at < end) throw await unreadableError(options, record, failures);
}

function open(options: RetrieveOptions, node: NodeId, record: FileRecord, range: ByteRange, signal: AbortSignal) {
  signal.throwIfAborted();
  const { blobId } = record.blob;
  return node === options.self
    ? options.holder.read(blobId, range, options.buffers)
    : options.peers.readBlob(node, blobId, range, signal);
}

function reportLocalLoss(reportLost: (lost: LostReplica) => void, blobId: BlobId, error: DepositoError): void {
  if (hasCode(error, "blob-damaged")) reportLost({ blobId, how: "damaged" });
  if (hasCode(error, "blob-not-found")) reportLost({ blobId, how: "gone" });
}

/** Explains why no replica could be read. The file may have been replaced, and its bytes deleted, during the read. */
async function unreadableError(
  options: ServiceOptions,
  record: FileRecord,
  failures: readonly { readonly node: NodeId; readonly error: DepositoError }[],
): Promise<DepositoError> {
  const { replication } = options;
  await replication.barrier();
  const current = readFile(replication.catalog, record.clientId, record.name);
  const cause = failures[0]?.error;
  if (current?.blob.blobId !== record.blob.blobId) {
    return new DepositoError(
      "not-enough-nodes",
      "the file was replaced or removed during the read; retry the request",
      { cause },
    );
  }
  const nodes = currentNodes(options);
  const tried = failures.filter(({ node }) => reachabilityOf(nodes, node) !== "gone");
  const reasons =
    tried.map(({ node, error }) => `${node}: ${describeFailure(error.code)}`).join(", ") || "no node has one";
  const lostOn = tried.filter(({ error }) => isLost(error.code)).map(({ node }) => node);
  // A node that the record does not list may still have the bytes: they were moved there, or it has yet to delete them.
  const unknown = tried.map(({ node }) => node).filter((node) => !lostOn.includes(node));
  const holders = current.holders.filter(({ node }) => !lostOn.includes(node));
  if (unknown.length === 0 && currentFileState(options, { ...current, holders }) === "lost")
    return new DepositoError("file-lost", `every replica is damaged or gone (${reasons}): deposit the file again`, {
      cause,
    });
  const present = holders.filter(({ state }) => state === "present").map(({ node }) => node);
  const silent = present.length > 0 ? present : unknown;
  const when = `retry the request when ${silent.join(" or ")} is readable again`;
  return new DepositoError("not-enough-nodes", `no replica can be read now (${reasons}): ${when}`, { cause });
}

function isLost(code: ErrorCode): boolean {
  return code === "blob-damaged" || code === "blob-not-found";
}

function describeFailure(code: ErrorCode): string {
  if (code === "blob-damaged") return "damaged";
  if (code === "storage-unreadable") return "its disk cannot be read now";
  return code === "blob-not-found" ? "gone" : code;
}

/** Wraps a retrieval so that each chunk the client reads counts as client traffic. */
export function withTrafficTracking(clients: ClientTraffic, retrieval: Retrieval): Retrieval {
  return {
    record: retrieval.record,
    readCached: (range) => {
      clients.noteActivity();
      return retrieval.readCached(range);
    },
    read: (range, signal) => clients.trackChunks(retrieval.read(range, signal)),
  };
}
