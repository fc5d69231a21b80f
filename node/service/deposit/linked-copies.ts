/**
 * Creates the copies of a file that was uploaded in parts by linking the stored parts, without writing the bytes again.
 *
 *   each holder links its parts ──► one also reads them for the digest ──► all commit with that digest
 *
 * A holder that has followed the upload has its checksums already (`multipart/local-follower.ts`), and only the first
 * must have read every byte for them. On commit, each holder compares its own checksum with the first holder's.
 */

import type { NodeId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { isHidden } from "../../catalog/model/names.ts";
import type { BlobInfo, FileBlob, FileRecord } from "../../catalog/model/types.ts";
import { presentNodes } from "../../catalog/placement/holders.ts";
import { rankAdditional } from "../../catalog/placement/rank-nodes.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import { blockBytes } from "../../storage/blobs/blob-format.ts";
import type { LinkedParts } from "../../storage/local-holder.ts";
import type { ServiceOptions } from "../options.ts";
import type { DepositHead } from "../request/file-requests.ts";
import { linkedAlgorithm } from "./choose-digest.ts";
import { addCopies, type CopyPlan, copyOf, type DurableCopies, logFailures, tooFewCopies, tryEach } from "./copies.ts";

/**
 * Adapts a plan to the upload that the deposit belongs to. The parts of an S3 multipart upload, and the final object,
 * prefer the holders of the hidden file that represents the upload. That ranking is the same on every node, and does
 * not drift as the parts fill the disks. A holder that is only late keeps its place, because a single part elsewhere
 * makes the completion copy all bytes. A slow one loses it.
 */
export function planForUpload(
  options: ServiceOptions,
  plan: CopyPlan,
  { grant, name, completes, reusable, encryption, declaredBytes }: DepositHead,
): CopyPlan {
  const { replication, delays } = options;
  const spool = reusable?.spool;
  if (spool !== undefined) return { ...plan, spool };
  const upload = completes && readFile(replication.catalog, grant.clientId, completes.name);
  if (upload === undefined) return plan;
  const members = replication.members();
  const slow = delays.slowPeers().map(({ node }) => node);
  const isUsable = (node: NodeId) =>
    plan.candidates.includes(node) && !slow.includes(node) && members.some(({ id, away }) => id === node && !away);
  const first = upload.holders.map(({ node }) => node).filter(isUsable);
  const others = plan.candidates.filter((node) => !first.includes(node));
  const candidates = [...first, ...rankAdditional(members, others, first)];
  const ranking = [...new Set([...candidates, ...plan.ranking])];
  if (!isHidden(name)) return { ...plan, candidates, ranking, keepsNodes: true };
  // The first holder hashes each part. The others convert its checksums, unless the parts begin inside a block.
  const fillsBlocks = encryption === undefined && declaredBytes !== undefined && declaredBytes % blockBytes === 0;
  return { ...plan, candidates, ranking, keepsNodes: true, readers: fillsBlocks ? candidates.slice(0, 1) : candidates };
}

/** The holder that computes the digests of the file with this first part. */
export function hashingHolder({ holders }: FileRecord): NodeId | undefined {
  return presentNodes(holders)[0];
}

/**
 * Makes the holders of `parts` link them into one blob. Returns undefined if the coordinator must send the bytes
 * instead, because too few nodes have all parts intact. In that case no blob with the plan's id is visible on any node.
 * @throws {DepositoError} `not-enough-nodes`, `not-enough-space`; all copies are then discarded.
 */
export async function linkReplicas(
  options: ServiceOptions,
  plan: CopyPlan,
  parts: readonly FileRecord[],
): Promise<DurableCopies | undefined> {
  const complete = plan.candidates.filter((node) => parts.every(({ holders }) => presentNodes(holders).includes(node)));
  const hasher = parts[0] && hashingHolder(parts[0]);
  const ranked = [...complete.filter((node) => node === hasher), ...complete.filter((node) => node !== hasher)];
  const nodes = rankAdditional(options.replication.members(), ranked, []).slice(0, plan.count);
  if (nodes.length < Math.min(plan.count, plan.candidates.length)) return undefined;
  const partInfos = parts.map(({ blob }) => blob);
  const linked = await linkOnAll(options, plan, nodes, partInfos);
  if (linked === undefined) return undefined;
  const { sha256, checksum } = linked[0] ?? {};
  invariant(sha256 !== undefined, () => `no holder hashed blob ${plan.blobId}`);
  const sizeBytes = partInfos.reduce((sum, part) => sum + part.sizeBytes, 0);
  const blob: BlobInfo = { blobId: plan.blobId, sizeBytes, sha256 };
  const committed = await tryEach(linked, (each) => each.commit(blob, checksum));
  const copies = committed.succeeded.map(({ target, result }) =>
    copyOf(plan, { node: target.node, writeSequence: result }),
  );
  const failed = committed.failed.map(({ target, error }) => ({ node: target.node, error }));
  logFailures(options, failed);
  if (copies.length === 0) throw tooFewCopies(plan, 0, failed);
  return await addCopies(options, plan, { blob, copies, failed }, plan.minCopies);
}

/** Links the parts on all nodes; the first also hashes them. Returns undefined as soon as one fails. */
async function linkOnAll(
  options: ServiceOptions,
  { blobId }: CopyPlan,
  nodes: readonly NodeId[],
  parts: readonly FileBlob[],
): Promise<readonly LinkedParts[] | undefined> {
  const { self, holder, peers, logger } = options;
  const usesCrc = parts[0] !== undefined && linkedAlgorithm(parts[0]) === "crc64nvme";
  const failure = new AbortController();
  const { signal } = failure;
  const { succeeded, failed } = await tryEach(nodes, async (node) => {
    const request = { blobId, parts, hashes: node === nodes[0], usesCrc };
    try {
      return await (node === self ? holder.linkParts(request, signal) : peers.linkParts(node, request, signal));
    } catch (error) {
      if (!signal.aborted) logger.warn({ holder: node, blob: blobId, err: error }, "a holder could not link its parts");
      failure.abort(error);
      throw error;
    }
  });
  const linked = succeeded.map(({ result }) => result);
  if (failed.length === 0) return linked;
  await tryEach(linked, (each) => each.abort());
  return undefined;
}
