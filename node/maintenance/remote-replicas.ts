/**
 * Reads the replicas that lie on remotes, for client reads, pulls and proofs. Every block is authenticated before it is
 * returned. A wrong answer may be a passing fault, or come from an object that a repack has replaced, so a replica is
 * reported lost only if a second read of its current location fails too.
 */

import { asExpectedError, DepositoError, hasCode } from "../base/errors.ts";
import { DigestVerifier, matchesDigest, schemeOf } from "../base/hash/blob-digest.ts";
import type { BlobId } from "../base/ids.ts";
import type { RemoteId, RemoteLocation } from "../catalog/model/remote-types.ts";
import type { BlobInfo, FileRecord } from "../catalog/model/types.ts";
import { isDamagedOnRemote } from "../catalog/placement/remote-replica.ts";
import { readObject, readRemote } from "../catalog/remotes/read-remotes.ts";
import { readFileByBlob } from "../catalog/tables/read-rows.ts";
import type { SmallBlob } from "../storage/types.ts";
import type { MaintenanceOptions } from "./options.ts";

export type RemoteReplicaOptions = Pick<MaintenanceOptions, "replication" | "remotes" | "clock" | "logger">;

/** Where a remote has a blob. */
export interface RemoteBlob extends BlobInfo, RemoteLocation {
  readonly remoteId: RemoteId;
  /** It was reported lost, and is read only in the hope that the remote has recovered. */
  readonly isLost: boolean;
}

/** Replicas up to this size are read many at a time, each into memory. */
const maxPackedBytes = 4 * 1024 * 1024;
/** Skipping more of an object than this costs more than another request. */
const maxGapBytes = 4 * 1024 * 1024;
const maxBlobsPerReport = 256;

/** Undefined if the file has no bytes on a remote. */
export function remoteBlobOf(file: Pick<FileRecord, "blob" | "remote"> | undefined): RemoteBlob | undefined {
  if (file?.remote?.location === undefined) return undefined;
  const { id: remoteId, location } = file.remote;
  return { ...file.blob, remoteId, ...location, isLost: isDamagedOnRemote(file.remote) };
}

/** Whether the remote has answered that it lacks the bytes, or with other bytes. Any other failure proves nothing. */
export function isRemoteLoss(error: unknown): boolean {
  return hasCode(error, "remote-damaged") || hasCode(error, "remote-not-found");
}

/** Whether `readPackedReplicas` takes this replica. */
export function isPacked({ sizeBytes }: Pick<BlobInfo, "sizeBytes">): boolean {
  return sizeBytes <= maxPackedBytes;
}

/**
 * Yields bytes `[start, end)` of a replica. It follows the blob to a new location, and resumes after a failure as long
 * as that makes progress.
 * @throws {DepositoError} the errors of `RemoteStore`, `no-quorum`; the signal's reason
 */
export async function* readRemoteReplica(
  options: RemoteReplicaOptions,
  requested: RemoteBlob,
  { start, end }: { readonly start: number; readonly end: number },
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void, undefined> {
  const { replication } = options;
  let replica = requested;
  let suspectAt: number | undefined;
  for (let at = start; ;) {
    const resumedAt = at;
    try {
      const { remote, keyNumber } = await openObject(options, replica);
      for await (const chunk of remote.readBlob(
        replica,
        keyNumber,
        replica,
        { offset: at, length: end - at },
        signal,
      )) {
        at += chunk.length;
        yield chunk;
      }
      return;
    } catch (error) {
      if (signal.aborted || !(error instanceof DepositoError)) throw error;
      if (!isRemoteLoss(error)) {
        if (at === resumedAt) throw error;
        continue;
      }
      await replication.barrier();
      const current = remoteBlobOf(readFileByBlob(replication.catalog, replica.blobId));
      if (current === undefined) throw error;
      const hasMoved = current.objectId !== replica.objectId;
      if (!hasMoved && suspectAt === at) {
        await reportLost(options, [current]);
        throw error;
      }
      suspectAt = hasMoved ? undefined : at;
      replica = current;
    }
  }
}

/**
 * Reads small replicas of one object with as few requests as possible. Yields those that have their digest, and reports
 * the others lost.
 * @throws {DepositoError} the errors of `RemoteStore` that prove nothing; the signal's reason
 */
export async function* readPackedReplicas(
  options: RemoteReplicaOptions,
  replicas: readonly RemoteBlob[],
  signal: AbortSignal,
): AsyncGenerator<SmallBlob, void, undefined> {
  const unread = new Set(replicas);
  for (let attempt = 0; attempt < 2; attempt++)
    for (const { first, run } of runsOf(unread)) {
      try {
        const { remote, keyNumber } = await openObject(options, first);
        for await (const { entry, chunks } of remote.readMany(first.objectId, keyNumber, run, signal)) {
          const { blobId, sizeBytes, sha256 } = entry;
          const bytes = chunks && Buffer.concat(chunks);
          if (bytes === undefined || !matchesDigest(bytes, sha256)) continue;
          unread.delete(entry);
          yield { info: { blobId, sizeBytes, sha256 }, bytes };
        }
      } catch (error) {
        if (signal.aborted || !isRemoteLoss(error)) throw error;
      }
    }
  await reportLost(options, [...unread]);
}

/**
 * Reads replicas of one object in full, and returns the blobs that are intact. It reports each replica whose condition
 * differs from the catalog's.
 * @throws like `readPackedReplicas`
 */
export async function checkRemoteReplicas(
  options: RemoteReplicaOptions,
  replicas: readonly RemoteBlob[],
  signal: AbortSignal,
): Promise<readonly BlobId[]> {
  const intact: BlobId[] = [];
  for await (const { info } of readPackedReplicas(options, replicas.filter(isPacked), signal)) intact.push(info.blobId);
  for (const replica of replicas.filter((each) => !isPacked(each))) {
    const digest = new DigestVerifier(schemeOf(replica.sha256));
    try {
      for await (const chunk of readRemoteReplica(options, replica, { start: 0, end: replica.sizeBytes }, signal))
        digest.update(chunk);
    } catch (error) {
      if (signal.aborted || !isRemoteLoss(error)) throw error;
      continue;
    }
    if (digest.matches(replica.sha256)) intact.push(replica.blobId);
    else await reportLost(options, [replica]);
  }
  const recovered = replicas.filter(({ blobId, isLost }) => isLost && intact.includes(blobId));
  await report(options, "found", recovered);
  return intact;
}

async function openObject({ replication, remotes }: RemoteReplicaOptions, { remoteId, objectId }: RemoteBlob) {
  const record = readRemote(replication.catalog, remoteId);
  const object = readObject(replication.catalog, remoteId, objectId);
  if (record === undefined || object === undefined)
    throw new DepositoError("remote-not-found", `the remote's object ${objectId} was deleted`);
  return { remote: await remotes.open(record), keyNumber: object.keyNumber };
}

/** Splits replicas of one object into runs that lie close together. */
export function runsOf(replicas: Iterable<RemoteBlob>) {
  const runs: { readonly first: RemoteBlob; readonly run: RemoteBlob[] }[] = [];
  let end = Number.NEGATIVE_INFINITY;
  for (const replica of [...replicas].sort((one, other) => one.offset - other.offset)) {
    if (replica.offset - end > maxGapBytes) runs.push({ first: replica, run: [] });
    runs.at(-1)?.run.push(replica);
    end = replica.offset + replica.sizeBytes;
  }
  return runs;
}

function reportLost(options: RemoteReplicaOptions, replicas: readonly RemoteBlob[]): Promise<void> {
  return report(
    options,
    "lost",
    replicas.filter(({ isLost }) => !isLost),
  );
}

/** `decide` ignores a replica that has moved to another object. If the report fails, the next read repeats it. */
async function report(
  { replication, clock, logger }: RemoteReplicaOptions,
  finding: "lost" | "found",
  replicas: readonly RemoteBlob[],
): Promise<void> {
  if (replicas[0] === undefined) return;
  const { remoteId, objectId } = replicas[0];
  const fields = { remote: readRemote(replication.catalog, remoteId)?.name, object: objectId };
  if (finding === "lost")
    logger.warn({ ...fields, replicas: replicas.length }, "replicas on a remote are damaged or gone");
  try {
    for (let start = 0; start < replicas.length; start += maxBlobsPerReport) {
      const blobs = replicas.slice(start, start + maxBlobsPerReport).map(({ blobId }) => ({ blobId, objectId }));
      const at = clock.wallMs();
      await replication.propose({ type: "report-remote", remoteId, lost: [], verified: [], at, [finding]: blobs });
    }
  } catch (error) {
    logger.info({ ...fields, err: asExpectedError(error) }, "could not report on replicas on a remote");
  }
}
