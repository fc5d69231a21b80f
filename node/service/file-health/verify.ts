/**
 * Verifies one file on demand: every holder that is up reads its whole replica and checks it, and a replica on a remote
 * is downloaded. Damaged replicas are reported and repaired, as after a scrub.
 */

import { asExpectedError, DepositoError } from "../../base/errors.ts";
import type { BlobId, NodeId } from "../../base/ids.ts";
import type { ObjectId, RemoteId, RemoteReplica } from "../../catalog/model/remote-types.ts";
import type { FileRecord, Holder } from "../../catalog/model/types.ts";
import { targetOf } from "../../catalog/placement/remote-replica.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import { isReadOnly, type RemoteView } from "../../maintenance/health/remote-state.ts";
import { checkRemoteReplicas, type RemoteReplicaOptions, remoteBlobOf } from "../../maintenance/remote-replicas.ts";
import type { ReplicaMaintenance } from "../../maintenance/replica-maintenance.ts";
import type { ServiceOptions } from "../options.ts";
import { fileNotFound } from "../request/read-record.ts";
import { currentNodes, healthViewOf } from "./file-health.ts";
import type { FileHealth, VerifiedFile } from "./types.ts";

type VerifyOptions = RemoteReplicaOptions & Pick<ServiceOptions, "self" | "gossip" | "peers" | "clients">;

interface Findings extends Pick<VerifiedFile, "health"> {
  readonly damagedOn: readonly NodeId[];
  /** The remote's object in which the replica was not intact. */
  readonly damagedIn: ObjectId | undefined;
}

/**
 * Returns the file's health after verification. A holder that does not respond counts as unreachable.
 * @throws {DepositoError} `file-not-found` if the file was removed in the meantime; the signal's reason
 */
export async function verify(
  options: VerifyOptions,
  localReplicas: Pick<ReplicaMaintenance, "prove">,
  requested: FileRecord,
  signal: AbortSignal,
): Promise<VerifiedFile> {
  const { catalog } = options.replication;
  for (let record = requested; ;) {
    const { health: holderHealth, damagedOn, damagedIn } = await readReplicas(options, localReplicas, record, signal);
    const health =
      holderHealth.state === "lost" && holderHealth.isUndecryptable !== true
        ? await probeOtherNodes(options, localReplicas, record, holderHealth, signal)
        : holderHealth;
    if (damagedOn.length === 0 && damagedIn === undefined) return { record, health };
    // A missing replica is not damage if the file was replaced or the replica was moved in the meantime.
    await options.replication.barrier();
    const current = readFile(catalog, record.clientId, record.name);
    if (current === undefined) throw fileNotFound();
    const isHolder = (node: NodeId) => current.holders.some((holder) => holder.node === node);
    const isInPlace =
      damagedOn.every(isHolder) && (damagedIn === undefined || damagedIn === remoteBlobOf(current)?.objectId);
    if (current.blob.blobId === record.blob.blobId && isInPlace) return { record, health };
    record = current;
  }
}

async function readReplicas(
  options: VerifyOptions,
  localReplicas: Pick<ReplicaMaintenance, "prove">,
  record: FileRecord,
  signal: AbortSignal,
): Promise<Findings> {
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
  const [holders, isIntact] = await Promise.all([
    Promise.all(record.holders.map(check)),
    isIntactOnRemote(options, record, signal),
  ]);
  const remote = typeof isIntact === "boolean" ? checkedReplica(record.remote, isIntact) : record.remote;
  // This request is more recent than the leader's last one, from which the remote's condition is otherwise known.
  const remoteOf = (id: RemoteId): RemoteView | undefined => {
    const view = nodes.remoteOf(id);
    if (view === undefined || isIntact === undefined) return view;
    return {
      ...view,
      condition: isIntact === null ? "unreachable" : isReadOnly(view.condition) ? view.condition : "up",
    };
  };
  const isSilent = (node: NodeId) => silent.has(node) || nodes.isSilent(node);
  const { placement, ...health } = healthViewOf({ ...nodes, isSilent, remoteOf }).of({ ...record, holders, remote });
  const verified = placement.map((each) => (each.state === "present" ? { ...each, verifiedAt: startedAt } : each));
  const damagedIn = isIntact === false ? remoteBlobOf(record)?.objectId : undefined;
  return { health: { ...health, placement: verified }, damagedOn, damagedIn };
}

function checkedReplica(replica: RemoteReplica | undefined, isIntact: boolean): RemoteReplica | undefined {
  if (replica?.location === undefined) return replica;
  const { location } = replica;
  const target = targetOf(replica);
  return isIntact
    ? { ...target, state: "present", location }
    : { ...target, state: "missing", damaged: true, location };
}

/**
 * Like `isIntactOn`, for the file's remote; undefined if no remote has its bytes.
 * @throws the signal's reason
 */
async function isIntactOnRemote(
  options: VerifyOptions,
  record: FileRecord,
  signal: AbortSignal,
): Promise<boolean | null | undefined> {
  const replica = remoteBlobOf(record);
  if (replica === undefined) return undefined;
  const check = async function* (): AsyncGenerator<BlobId> {
    yield* await checkRemoteReplicas(options, [replica], signal);
  };
  try {
    const intact = options.clients.remoteReads.read(replica.remoteId, record.clientId, check(), signal);
    return (await Array.fromAsync(intact)).length > 0;
  } catch (error) {
    signal.throwIfAborted();
    options.logger.debug({ blob: replica.blobId, err: asExpectedError(error) }, "could not verify a remote's replica");
    return null;
  }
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
