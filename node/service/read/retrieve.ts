/**
 * The read path of a GET. It looks up the file's record, and streams the bytes from the cache, the local disk, a
 * peer or a remote. If a replica fails or falls behind in mid-stream, the next one continues at the same offset.
 */

import { type BufferAccount, borrow, largeChunkBytes } from "../../base/buffer-pool.ts";
import type { Clock } from "../../base/clock.ts";
import { DepositoError, type ErrorCode } from "../../base/errors.ts";
import { asLong, maxShortBytes } from "../../base/flow/fair-share-pool.ts";
import type { BlobId, NodeId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { freeBuffer } from "../../base/transient-buffers.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { FileRecord, Seal } from "../../catalog/model/types.ts";
import { readRemote } from "../../catalog/remotes/read-remotes.ts";
import { readFile, readVersionByBlob } from "../../catalog/tables/read-rows.ts";
import { requireKey } from "../../encryption/digests.ts";
import type { FileKey } from "../../encryption/file-key.ts";
import { openRange, RangeOpener, sealedRange } from "../../encryption/sealed-file.ts";
import type { ClientTraffic } from "../../maintenance/client-traffic.ts";
import { reachabilityOf } from "../../maintenance/health/file-state.ts";
import { presentSources, sourcesOf } from "../../maintenance/read-sources.ts";
import { isRemoteLoss, type RemoteBlob, readRemoteReplica, remoteBlobOf } from "../../maintenance/remote-replicas.ts";
import { reportLoss } from "../../peers/rpc/serve-calls.ts";
import { blockBytes } from "../../storage/blobs/blob-format.ts";
import type { LostReplica } from "../../storage/local-holder.ts";
import { currentNodes, currentReplicaState } from "../file-health/file-health.ts";
import type { ServiceOptions } from "../options.ts";
import type { Grant } from "../request/grant.ts";
import { readRecord } from "../request/read-record.ts";
import type { OnRemoteRead, Retrieval } from "../types.ts";
import type { BlobCache } from "./blob-cache.ts";
import { LateReadError, readFromPeer } from "./read-from-peer.ts";

/** A shorter read from a remote is not worth a buffer from the pool. */
const minJoinedBytes = 4 * 1024 * 1024;

/** Bytes `[start, end)` of a file. */
type ByteRange = { readonly start: number; readonly end: number };

/** Why each source could not be read, in one pass over all of them. */
interface Failures {
  readonly nodes: { readonly node: NodeId; readonly error: DepositoError }[];
  remote?: { readonly name: string; readonly error: DepositoError };
}

export interface RetrieveOptions extends ServiceOptions {
  readonly blobCache: BlobCache;
  readonly buffers: BufferAccount;
  readonly reportLost: (lost: LostReplica) => void;
}

/** Looks up a file for reading. @throws {DepositoError} `file-not-found` */
export function retrieve(options: RetrieveOptions, grant: Grant, name: FileName): Retrieval {
  const record = readRecord(options.replication.catalog, grant, name);
  return retrievalOf(options, record, grant);
}

/**
 * Returns the record with functions that read its bytes from these sources, in order:
 *
 *   memory ──► local disk ──► first peer ──► next peer ──► … ──► remote
 *   (small     ✗ at byte k    ✗ at byte m
 *   blobs)     [start, k)     [k, m)         [m, end)      the reader gets one unbroken range
 *
 * Reads from a remote count towards the fair share of `reader` (`Grant.share`), or else of the file's client.
 */
export function retrievalOf(
  options: RetrieveOptions,
  record: FileRecord,
  reader?: Reader,
  customerKey?: FileKey,
): Retrieval {
  const { blobId, seal } = record.blob;
  const readBlob: Retrieval["read"] = (...request) => readReplicas(options, record, reader, undefined, ...request);
  const retrieval: Retrieval = {
    record,
    readCached: ({ start, end }) => options.blobCache.get(blobId)?.subarray(start, end),
    read: readBlob,
    readBlob,
    withKey: () => retrieval,
  };
  if (seal === undefined) return retrieval;
  return {
    ...retrieval,
    readCached: () => undefined,
    async *read(...request) {
      const key = requireKey(options.clusterKeys, seal, customerKey);
      yield* readReplicas(options, record, reader, { seal, key }, ...request);
    },
    withKey(key) {
      requireKey(options.clusterKeys, seal, key);
      return retrievalOf(options, record, reader, key);
    },
  };
}

type Reader = Pick<Grant, "share">;

/** What decrypts a blob. */
interface Opening {
  readonly seal: Seal;
  readonly key: FileKey;
}

/** A read in progress. The bytes before `at` have been returned. */
interface Read {
  record: FileRecord;
  readonly reader: Reader | undefined;
  readonly opening: Opening | undefined;
  at: number;
  readonly end: number;
  readonly signal: AbortSignal;
  readonly onRemoteRead: OnRemoteRead | undefined;
}

/**
 * Reads from the replicas, and caches a small file for the next reader. Each source is decrypted on its own, so a block
 * that fails authentication is read from the next one.
 */
async function* readReplicas(
  options: RetrieveOptions,
  requested: FileRecord,
  reader: Reader | undefined,
  opening: Opening | undefined,
  { start, end }: ByteRange,
  signal: AbortSignal,
  onRemoteRead: OnRemoteRead | undefined,
): AsyncGenerator<Uint8Array, void, undefined> {
  const { replication } = options;
  const { blobId } = requested.blob;
  const { sizeBytes } = opening?.seal ?? requested.blob;
  invariant(0 <= start && start <= end && end <= sizeBytes, () => `[${start}, ${end}) of ${requested.name}`);
  const read: Read = { record: requested, reader, opening, at: start, end, signal, onRemoteRead };
  while (read.at < end) {
    const passStart = read.at;
    const failures = yield* readFromEachSource(options, read);
    const { at, record } = read;
    // A long download can outlive many holder restarts, so all holders are tried again while a pass makes progress.
    if (at > passStart) continue;
    await replication.barrier();
    // The file may have been encrypted, or given up to a remote, since its record was read.
    const current = readVersionByBlob(replication.catalog, blobId);
    if (current?.blob.plainId === blobId)
      return yield* retrievalOf(options, current, reader).read({ start: at, end }, signal, onRemoteRead);
    if (current === undefined || failures.remote !== undefined || remoteBlobOf(current) === undefined)
      throw unreadableError(options, record, failures);
    read.record = current;
  }
}

/** One pass over the sources, until the read is complete. Returns why each source could not complete it. */
async function* readFromEachSource(options: RetrieveOptions, read: Read): AsyncGenerator<Uint8Array, Failures> {
  const { record, opening, end, signal } = read;
  const { blobId, sizeBytes } = record.blob;
  const failures: Failures = { nodes: [] };
  const sources = [...sourcesToRead(options, record)];
  let onAnswer: (() => void) | undefined;
  for (const [index, source] of sources.entries()) {
    if (typeof source !== "string") onAnswer = read.onRemoteRead?.();
    try {
      for await (const chunk of await open(options, read, source, sources[index + 1])) {
        onAnswer?.();
        read.at += chunk.length;
        invariant(read.at <= end, () => `a holder sent ${read.at - end} bytes beyond ${end} of ${record.name}`);
        if (chunk.length === sizeBytes && opening === undefined)
          options.blobCache.put(blobId, chunk, source === options.self);
        yield chunk;
      }
      if (read.at < end) throw new DepositoError("peer-unreachable", `the holder ended ${end - read.at} bytes early`);
    } catch (error) {
      if (signal.aborted || !(error instanceof DepositoError)) throw error;
      if (isRemoteLoss(error)) onAnswer?.();
      // A late peer is tried again after the next source. It has not failed, and may be the only one with the rest.
      if (error instanceof LateReadError) sources.splice(index + 2, 0, source);
      else noteFailure(options, failures, { source, blobId, at: read.at, error });
    }
    if (read.at === end) break;
  }
  return failures;
}

function decrypt(
  { buffers, clock }: RetrieveOptions,
  { key, seal }: Opening,
  range: ByteRange,
  chunks: AsyncIterable<Uint8Array>,
): AsyncIterable<Uint8Array> {
  if (range.end - range.start <= 2 * blockBytes) return openRange(key, seal, range, chunks);
  // `readReplicas` notices a source that ends early.
  const opener = new RangeOpener(key, seal, range);
  return joinChunks(chunks, buffers, clock, (chunk) => opener.update(chunk));
}

/** A remote comes after the reachable nodes with a replica, and before the nodes that are unlikely to help. */
function sourcesToRead(options: RetrieveOptions, record: FileRecord): readonly (NodeId | RemoteBlob)[] {
  const nodes = sourcesOf(options, record);
  const replica = remoteBlobOf(record);
  if (replica === undefined) return nodes;
  const first = presentSources(options, record).filter((node) => !options.gossip.isSilent(node));
  return [...first, replica, ...nodes.filter((node) => !first.includes(node))];
}

function readFromRemote(
  options: RetrieveOptions,
  { record, reader }: Read,
  replica: RemoteBlob,
  range: ByteRange,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  const blocks = readRemoteReplica(options, replica, range, signal);
  const isLarge = range.end - range.start >= minJoinedBytes;
  const chunks = isLarge ? joinChunks(blocks, options.buffers, options.clock) : blocks;
  const share = reader?.share ?? record.clientId;
  const owner = range.end - range.start > maxShortBytes ? asLong(share) : share;
  return options.clients.remoteReads.read(replica.remoteId, owner, chunks, signal);
}

function noteFailure(
  { self, replication, logger, reportLost }: RetrieveOptions,
  failures: Failures,
  failure: {
    readonly source: NodeId | RemoteBlob;
    readonly blobId: BlobId;
    readonly at: number;
    readonly error: DepositoError;
  },
): void {
  const { source, blobId, at, error } = failure;
  const holder =
    typeof source === "string"
      ? source
      : `remote ${readRemote(replication.catalog, source.remoteId)?.name ?? "(removed)"}`;
  // The nodes that are asked after a remote are not expected to have the bytes.
  const isExpected = failures.remote !== undefined && error.code === "blob-not-found";
  if (!isExpected) logger.warn({ holder, blob: blobId, at, err: error }, "reading a replica failed");
  if (typeof source === "string") failures.nodes.push({ node: source, error });
  else failures.remote = { name: holder, error };
  if (source === self) reportLoss({ reportLost }, blobId, error);
}

/** Opens the rest of the read at `source`. If `source` is a peer and is late, `next` may take over. */
async function open(
  options: RetrieveOptions,
  read: Read,
  source: NodeId | RemoteBlob,
  next: NodeId | RemoteBlob | undefined,
): Promise<AsyncIterable<Uint8Array>> {
  const { record, opening, at, end, signal } = read;
  signal.throwIfAborted();
  const wanted = { start: at, end };
  const range = opening === undefined ? wanted : sealedRange(opening.seal, wanted);
  let chunks: AsyncIterable<Uint8Array>;
  if (typeof source !== "string") chunks = readFromRemote(options, read, source, range, signal);
  // A peer always checks the CRCs, because only the holder can report its replica as damaged.
  else if (source !== options.self) chunks = readFromPeer(options, { node: source, record, range, signal, next });
  else {
    const isAuthenticated = opening !== undefined;
    chunks = await options.holder.read(record.blob.blobId, { ...range, isAuthenticated }, options.buffers);
  }
  return opening === undefined ? chunks : decrypt(options, opening, wanted, chunks);
}

/**
 * Explains why no replica could be read. Call it after the read barrier: the file may have been replaced, and its bytes
 * deleted, during the read.
 */
function unreadableError(options: ServiceOptions, record: FileRecord, failures: Failures): DepositoError {
  const current = readFile(options.replication.catalog, record.clientId, record.name);
  const { remote } = failures;
  const cause = (remote ?? failures.nodes[0])?.error;
  if (current?.blob.blobId !== record.blob.blobId) {
    return new DepositoError(
      "not-enough-nodes",
      "the file was replaced or removed during the read; retry the request",
      { cause },
    );
  }
  const nodes = currentNodes(options);
  const tried = failures.nodes.filter(({ node }) => reachabilityOf(nodes, node) !== "gone");
  const reasons = describeFailures(current, { ...failures, nodes: tried });
  if (remote !== undefined && !isRemoteLoss(remote.error)) {
    const when = `retry the request when ${remote.name} is readable again`;
    return new DepositoError("not-enough-nodes", `no replica can be read now (${reasons}): ${when}`, { cause });
  }
  const lostOn = tried.filter(({ error }) => isLost(error.code)).map(({ node }) => node);
  // A node that the record does not list may still have the bytes: they were moved there, or it has yet to delete them.
  const unknown = tried.map(({ node }) => node).filter((node) => !lostOn.includes(node));
  const holders = current.holders.filter(({ node }) => !lostOn.includes(node));
  const onNodes = { ...current, holders, remote: undefined };
  if (unknown.length === 0 && currentReplicaState(options, onNodes) === "lost")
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

/** Only codes are described: the remote's own message may contain its address, which is not for clients. */
function describeFailures({ holders }: FileRecord, { nodes, remote }: Failures): string {
  // A file on a remote is not gone from the nodes that were never meant to have it.
  const isExpected = ({ node, error }: Failures["nodes"][number]) =>
    remote !== undefined && error.code === "blob-not-found" && holders.every((holder) => holder.node !== node);
  const failed = nodes.filter((each) => !isExpected(each)).map(({ node, error }) => ({ name: node, error }));
  const all = remote === undefined ? failed : [...failed, remote];
  return (
    all.map(({ name, error }) => `${name}: ${failureTexts[error.code] ?? error.code}`).join(", ") || "no node has one"
  );
}

const failureTexts: Partial<Record<ErrorCode, string>> = {
  "blob-damaged": "damaged",
  "blob-not-found": "gone",
  "storage-unreadable": "its disk cannot be read now",
  "remote-damaged": "damaged",
  "remote-not-found": "gone",
  "remote-unreachable": "down or too slow",
  "remote-refused": "it refuses the cluster's requests",
  "node-busy": "too many reads are waiting for it",
};

/** Wraps a retrieval so that each chunk the client reads counts as client traffic. */
export function withTrafficTracking(clients: ClientTraffic, retrieval: Retrieval): Retrieval {
  return {
    record: retrieval.record,
    readCached: (range) => {
      clients.noteActivity();
      return retrieval.readCached(range);
    },
    read: (...request) => clients.trackChunks(retrieval.read(...request)),
    readBlob: (...request) => clients.trackChunks(retrieval.readBlob(...request)),
    withKey: (key) => withTrafficTracking(clients, retrieval.withKey(key)),
  };
}

/** The blocks of a slow remote are passed on as they arrive, so that the client sees progress. */
const maxHoldMs = 50;

/**
 * Joins the blocks of `source` into chunks that are valid until the next read, and frees each block. `blocksOf` turns
 * each item of `source` into blocks. After a failure, the bytes that were not yielded yet are dropped.
 */
export async function* joinChunks(
  source: AsyncIterable<Uint8Array>,
  buffers: BufferAccount,
  clock: Pick<Clock, "monotonicMs">,
  blocksOf: (item: Uint8Array) => Iterable<Uint8Array> = (block) => [block],
): AsyncGenerator<Uint8Array, void, undefined> {
  const loan = buffers.tryLend(largeChunkBytes) ?? borrow(blockBytes);
  const buffer = loan.bytes;
  let isComplete = false;
  try {
    let filled = 0;
    let yieldedMs = Number.NEGATIVE_INFINITY;
    for await (const item of source)
      for (const block of blocksOf(item)) {
        for (let offset = 0; offset < block.length;) {
          const piece = block.subarray(offset, offset + buffer.length - filled);
          buffer.set(piece, filled);
          filled += piece.length;
          offset += piece.length;
          if (filled < buffer.length && clock.monotonicMs() - yieldedMs < maxHoldMs) continue;
          yield buffer.subarray(0, filled);
          filled = 0;
          yieldedMs = clock.monotonicMs();
        }
        freeBuffer(block);
      }
    if (filled > 0) yield buffer.subarray(0, filled);
    isComplete = true;
  } finally {
    // A reader that stopped early may still be writing the last chunk to its socket.
    loan.end(isComplete);
  }
}
