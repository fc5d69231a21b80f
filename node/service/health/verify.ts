/**
 * Verifies one file on demand: every holder that is up reads its whole replica and checks it. Damaged replicas are
 * reported and repaired, as after a scrub.
 */

import { DepositoError } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import type { FileRecord, Holder } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import type { ReplicaMaintenance } from "../../maintenance/replica-maintenance.ts";
import type { ServiceOptions } from "../options.ts";
import { fileNotFound } from "../request/read-record.ts";
import type { VerifiedFile } from "../types.ts";
import { currentNodes, healthViewOf } from "./file-health.ts";
import type { FileHealth } from "./types.ts";

type VerifyOptions = Pick<ServiceOptions, "self" | "replication" | "gossip" | "peers" | "clock" | "logger">;

/**
 * Returns the file's health after verification. A node that does not respond counts as unreachable.
 * @throws {DepositoError} `file-not-found` if the file was removed in the meantime; the signal's reason
 */
export async function verify(
  options: VerifyOptions,
  localReplicas: Pick<ReplicaMaintenance, "prove">,
  requested: FileRecord,
  signal: AbortSignal,
): Promise<VerifiedFile> {
  const { catalog } = options.replication;
  for (let record = requested; ; ) {
    const { health: holderHealth, damagedOn } = await readReplicas(options, localReplicas, record, signal);
    const health =
      holderHealth.state === "lost"
        ? await probeOtherNodes(options, localReplicas, record, holderHealth, signal)
        : holderHealth;
    if (damagedOn.length === 0) return { record, health };
    // A missing replica is not damage if the file was replaced or the replica was moved in the meantime.
    await options.replication.barrier();
    const current = readFile(catalog, record.clientId, record.name);
    if (current === undefined) throw fileNotFound();
    const isHolder = (node: NodeId) => current.holders.some((holder) => holder.node === node);
    if (current.blob.blobId === record.blob.blobId && damagedOn.every(isHolder)) return { record, health };
    record = current;
  }
}

async function readReplicas(
  options: VerifyOptions,
  localReplicas: Pick<ReplicaMaintenance, "prove">,
  record: FileRecord,
  signal: AbortSignal,
): Promise<Pick<VerifiedFile, "health"> & { readonly damagedOn: readonly NodeId[] }> {
  const { clock } = options;
  const startedAt = clock.wallMs();
  const nodes = currentNodes(options);
  const silent = new Set<NodeId>();
  const damagedOn: NodeId[] = [];
  const check = async (holder: Holder): Promise<Holder> => {
    const { node, state } = holder;
    if (state !== "present" || nodes.isSilent(node)) return holder;
    const isIntact = await isIntactOn(options, localReplicas, node, record, signal);
    if (isIntact === false) {
      damagedOn.push(node);
      return { node, state: "missing", lane: "repair", damaged: true };
    }
    if (isIntact === null) silent.add(node);
    return holder;
  };
  const holders = await Promise.all(record.holders.map(check));
  const isSilent = (node: NodeId) => silent.has(node) || nodes.isSilent(node);
  const { placement, ...health } = healthViewOf({ ...nodes, isSilent }).of({ ...record, holders });
  const verified = placement.map((each) => (each.state === "present" ? { ...each, verifiedAt: startedAt } : each));
  return { health: { ...health, placement: verified }, damagedOn };
}

/**
 * Looks on the other nodes for a file that has no replica on its recorded holders. One may exist there, for example
 * after a restore, and the file is then repaired from it. The file is lost only if every member confirms that it has no
 * replica.
 */
async function probeOtherNodes(
  options: VerifyOptions,
  localReplicas: Pick<ReplicaMaintenance, "prove">,
  record: FileRecord,
  health: FileHealth,
  signal: AbortSignal,
): Promise<FileHealth> {
  const wasChecked = (node: NodeId) =>
    record.holders.some((holder) => holder.node === node && holder.state === "present");
  const others = options.replication.members().filter(({ id, state }) => state !== "lost" && !wasChecked(id));
  const results = await Promise.all(others.map(({ id }) => isIntactOn(options, localReplicas, id, record, signal)));
  if (results.includes(true)) return { ...health, state: "at-risk", remedy: "wait" };
  return results.includes(null) ? { ...health, state: "unreachable", remedy: "return-node" } : health;
}

/**
 * Whether a node's replica is complete and correct; null if that cannot be determined now.
 * @throws the signal's reason
 */
async function isIntactOn(
  { self, peers, logger }: VerifyOptions,
  localReplicas: Pick<ReplicaMaintenance, "prove">,
  node: NodeId,
  { blob }: FileRecord,
  signal: AbortSignal,
): Promise<boolean | null> {
  try {
    const [isIntact = null] = await (node === self
      ? localReplicas.prove([blob], signal)
      : peers.verify(node, [blob], signal));
    return isIntact;
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof DepositoError)) throw error;
    logger.debug({ holder: node, blob: blob.blobId, err: error }, "a holder did not verify its replica");
    return null;
  }
}
