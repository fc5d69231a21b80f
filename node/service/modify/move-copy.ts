/**
 * Copies a file's bytes for a move in a bucket with S3 versioning. The old version stays in the history of the old
 * name, so the new name needs its own blob:
 *
 *   choose nodes ──► holders copy and sync their replicas ──► one `edit`: delete marker at the old name,
 *                                                                         new version at the new name
 *
 * Until that command is decided the copies are orphaned blobs, so a failed move changes neither name.
 */
import { schemeOf } from "../../base/hash/blob-digest.ts";
import { newBlobId, type ReplicaCount } from "../../base/ids.ts";
import { rulesOfClient } from "../../catalog/folders/read-folders.ts";
import type { CatalogView, FileRecord, WallMs } from "../../catalog/model/types.ts";
import { storingMembers } from "../../catalog/placement/members.ts";
import { writeQuorum } from "../../catalog/placement/replica-count.ts";
import { readClient, readFile } from "../../catalog/tables/read-rows.ts";
import { staysInHistory } from "../../catalog/versions/write-history.ts";
import { BodyReader } from "../deposit/body-reader.ts";
import { type CopyPlan, copyReplicas, type DurableCopies } from "../deposit/copies.ts";
import { streamCopies } from "../deposit/stream-copies.ts";
import type { ServiceOptions } from "../options.ts";
import { chooseNodesFor, requireCandidates, requireReserve } from "../placement/choose-nodes.ts";
import type { RetrieveOptions } from "../read/retrieve.ts";
import type { EditRequest } from "../request/file-requests.ts";
import type { Grant } from "../request/grant.ts";
import type { RequestContext } from "../types.ts";
import { streamRecord } from "../versions/restore.ts";

/** The file that an edit must copy, according to this node's catalog; undefined if no copy is needed. */
export function fileToCopy(
  catalog: CatalogView,
  { clientId }: Grant,
  { name, newName = name }: Pick<EditRequest, "name" | "newName">,
  at: WallMs,
): FileRecord | undefined {
  if (newName === name) return undefined;
  const rules = rulesOfClient(catalog, readClient(catalog, clientId), name);
  const file = rules.s3Versions === undefined ? undefined : readFile(catalog, clientId, name);
  return file !== undefined && staysInHistory(file, rules, { at }) ? file : undefined;
}

/** @throws {DepositoError} `not-enough-nodes`, `not-enough-space` */
export function planCopy(
  options: ServiceOptions,
  { grant, onAbort }: RequestContext,
  { blob: { sizeBytes } }: FileRecord,
  replicas: ReplicaCount,
): CopyPlan {
  const members = options.replication.members();
  const count = Math.min(replicas, storingMembers(members).length);
  const minCopies = writeQuorum(count, members);
  const blobId = newBlobId(options.random);
  const chosen = chooseNodesFor(options, grant, blobId, sizeBytes);
  const sparesUndo = requireReserve(chosen, count) !== undefined;
  requireCandidates(options, chosen, minCopies, sizeBytes);
  const { candidates, ranking, epochs } = chosen;
  return { share: grant.party, onAbort, blobId, candidates, ranking, epochs, count, minCopies, sparesUndo };
}

/**
 * @throws {DepositoError} `file-lost`, `not-enough-nodes`, `not-enough-space`, `upload-aborted`; all copies are then
 * discarded.
 */
export async function makeCopy(
  options: RetrieveOptions,
  request: RequestContext,
  source: FileRecord,
  plan: CopyPlan,
): Promise<DurableCopies> {
  const durable = await copyReplicas(options, plan, source);
  if (durable !== undefined) return durable;
  const { sizeBytes, sha256 } = source.blob;
  const declared = { declaredBytes: sizeBytes, declaredSha256: sha256, metadata: { contentType: source.contentType } };
  const body = new BodyReader({ ...declared, body: streamRecord(options, source, request) }, sizeBytes);
  body.digestBy(schemeOf(sha256));
  try {
    return await streamCopies(options, plan, body, sizeBytes);
  } finally {
    body
      .close()
      .catch((error: unknown) => options.logger.debug({ err: error }, "could not close the source of a move"));
  }
}
