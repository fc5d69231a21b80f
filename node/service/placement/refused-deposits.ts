/**
 * Finds the deposits for which the disks have no room. A program stops as soon as its own files no longer fit, and the
 * disk then fills no further, so no threshold can tell. Each node therefore remembers what it has refused, and the
 * status asks the placement whether it would still refuse that.
 */

import { asExpectedError } from "../../base/errors.ts";
import type { BlobId, ClientId, NodeId } from "../../base/ids.ts";
import { refuseOverLinkLimit } from "../../catalog/apply/prechecks.ts";
import { rulesOf } from "../../catalog/folders/read-folders.ts";
import { type FileName, isHidden } from "../../catalog/model/names.ts";
import { maxDefaultCount, writeQuorum } from "../../catalog/placement/replica-count.ts";
import { readAccessKey } from "../../catalog/tables/access-keys.ts";
import { bucketOfFile, readBucketTotals } from "../../catalog/tables/bucket-totals.ts";
import { defaultReplicaCount } from "../../catalog/tables/rules.ts";
import { headroomBytes } from "../../maintenance/disk/capacity.ts";
import type { RefusedDeposit } from "../../storage/incidents.ts";
import type { ServiceOptions } from "../options.ts";
import type { Grant } from "../request/grant.ts";
import { chooseNodesFor, requireCandidates, requireReserve } from "./choose-nodes.ts";
import { diskOf, reserveFor } from "./undo-reserve.ts";

type Probe = Pick<RefusedDeposit, "clientId" | "isRestricted" | "replicas" | "sizeBytes">;

/** A deposit that would be refused now. */
export interface Shortage {
  readonly sizeBytes: number;
  /** The running nodes that have no room for it. */
  readonly nodes: readonly NodeId[];
  /** Whether it would fit if there were no undo history to protect. */
  readonly isForUndo: boolean;
  /** Whether it exceeds the reserve of each of those nodes. Their disks may then be far from full. */
  readonly isHuge: boolean;
}

/** Only decides the order of the candidates. */
const anyBlob = "00000000-0000-4000-8000-000000000000" as BlobId;

/** Call it when a deposit has failed with `not-enough-space`. */
export function noteRefusal(
  { replication: { catalog }, defaultReplicas, incidents }: ServiceOptions,
  { clientId, keyId, hasFullAccess }: Grant,
  {
    name,
    sizeBytes,
    replicas,
  }: { readonly name: FileName; readonly sizeBytes: number; readonly replicas?: number | undefined },
): void {
  // More disk space would not help, and a guest must neither raise the problem nor replace a program's refusal.
  if (refuseOverLinkLimit(readAccessKey(catalog, keyId), sizeBytes) !== undefined) return;
  const bucket = bucketOfFile({ name });
  incidents.addRefusal({
    clientId,
    bucket,
    isRestricted: !hasFullAccess,
    replicas: replicas ?? defaultReplicaCount(rulesOf(catalog, { clientId, name }), undefined, defaultReplicas),
    sizeBytes,
    partsBytes: isHidden(name) ? readBucketTotals(catalog, clientId, bucket).uploads.bytes : 0,
  });
}

/**
 * What any node has lately refused, with the sizes that another try needs now. A program aborts a failed multipart
 * upload, so the parts that are gone count towards `sizeBytes`, and no longer towards `partsBytes`.
 */
export function recentRefusals({ replication, gossip }: ServiceOptions): readonly RefusedDeposit[] {
  return replication
    .members()
    .flatMap(({ id }) => gossip.of(id)?.status.incidents?.refusals ?? [])
    .map((refusal) => {
      if (refusal.partsBytes === 0) return refusal;
      const { uploads } = readBucketTotals(replication.catalog, refusal.clientId, refusal.bucket);
      const partsBytes = Math.min(refusal.partsBytes, uploads.bytes);
      return { ...refusal, partsBytes, sizeBytes: refusal.sizeBytes + refusal.partsBytes - partsBytes };
    });
}

/**
 * Tries the refused deposits, and an empty file of a restricted key. `needsMargin` asks for a twelfth of the smallest
 * reserve on top, so that a problem does not come and go with each file.
 */
export function findShortages(
  options: ServiceOptions,
  refusals: readonly RefusedDeposit[],
  restrictedClients: readonly ClientId[],
  needsMargin: boolean,
): readonly Shortage[] {
  const { replication, gossip, defaultReplicas: replicas } = options;
  // Saves reading every client. With history, at most one of them is exempt from the reserve.
  const hasHistory = (replication.totals().noncurrent?.bytes ?? 0) > 0;
  const clientId = restrictedClients.find(
    (id) => hasHistory && reserveFor(options, { clientId: id, hasFullAccess: false }),
  );
  const empty = clientId === undefined ? [] : [{ clientId, isRestricted: true, replicas, sizeBytes: 0 }];
  const reserveOn = (node: NodeId) => headroomBytes(diskOf(options, node));
  const heard = replication.members().filter(({ id }) => id === options.self || gossip.of(id) !== undefined);
  const marginBytes = needsMargin ? Math.min(...heard.map(({ id }) => reserveOn(id))) / 12 : 0;
  return [...empty, ...refusals].flatMap(({ sizeBytes, ...deposit }) => {
    const probe = { ...deposit, sizeBytes: sizeBytes + marginBytes };
    const nodes = refusingNodes(options, probe);
    if (nodes.length === 0) return [];
    const isForUndo = refusingNodes(options, { ...probe, isRestricted: false }).length === 0;
    return { sizeBytes, nodes, isForUndo, isHuge: nodes.every((node) => sizeBytes > reserveOn(node)) };
  });
}

/** Runs the checks of `PendingDeposit.plan`. Empty unless they fail for lack of space. */
function refusingNodes(
  options: ServiceOptions,
  { clientId, isRestricted, replicas, sizeBytes }: Probe,
): readonly NodeId[] {
  const members = options.replication.members();
  const count = Math.min(replicas, maxDefaultCount(members));
  const chosen = chooseNodesFor(options, { clientId, hasFullAccess: !isRestricted }, anyBlob, sizeBytes);
  try {
    requireReserve(chosen, count);
    requireCandidates(options, chosen, writeQuorum(count, members), sizeBytes);
    return [];
  } catch (error) {
    if (asExpectedError(error).code !== "not-enough-space") return [];
    return chosen.ranking.slice(chosen.candidates.length, chosen.liveCount).sort();
  }
}
