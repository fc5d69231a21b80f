/**
 * Checks, by reading it, that at least one replica of a file really exists. A deposit does this before it trusts the
 * catalog's record and skips storing the same bytes again.
 */

import { DepositoError } from "../../base/errors.ts";
import { sleep } from "../../base/flow/abort.ts";
import type { BlobId } from "../../base/ids.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { intactLocation } from "../../catalog/placement/remote-replica.ts";
import { presentSources } from "../../maintenance/read-sources.ts";
import { checkReplica } from "../../maintenance/replica-check.ts";
import type { ServiceOptions } from "../options.ts";
import { type NodeRead, readFromPeer } from "../read/read-from-peer.ts";

export type ProbeOptions = Pick<
  ServiceOptions,
  "self" | "replication" | "gossip" | "delays" | "holder" | "peers" | "clock" | "logger"
>;

/** How long a client waits for the probe. Receiving its bytes again would take no longer. */
const timeoutMs = 2000;
/** A replica up to this size is verified completely. Of a larger one, only the first block is verified. */
const smallBytes = 64 * 1024;

/**
 * Whether the bytes that an earlier attempt of a request stored still exist. A remote is not asked, since no deposit
 * waits for one: it was read back when it got them.
 */
export async function hasReadableReplica(options: ProbeOptions, record: FileRecord): Promise<boolean> {
  return intactLocation(record) !== undefined || (await isReadableOnNode(options, record));
}

/** Whether any node can read its replica of the file. False if none responds in time. */
export async function isReadableOnNode(options: ProbeOptions, record: FileRecord): Promise<boolean> {
  const probe = new AbortController();
  const timeoutError = new DepositoError("peer-unreachable", `no holder responded within ${timeoutMs} ms`);
  void sleep(options.clock, timeoutMs, probe.signal).then(() => probe.abort(timeoutError));
  try {
    const nodes = presentSources(options, record);
    for (const [index, node] of nodes.entries()) {
      if (await probeReplica(options, { node, record, signal: probe.signal, next: nodes[index + 1] })) return true;
      if (probe.signal.aborted) return false;
    }
    return false;
  } finally {
    probe.abort(timeoutError);
  }
}

async function probeReplica(options: ProbeOptions, probe: Omit<NodeRead, "range">): Promise<boolean> {
  const { self, holder, logger } = options;
  const { node } = probe;
  const { blob } = probe.record;
  const read = async (blobId: BlobId, range: NodeRead["range"]) =>
    node === self ? await holder.read(blobId, range) : readFromPeer(options, { ...probe, range });
  try {
    if (blob.sizeBytes <= smallBytes) return (await checkReplica({ read }, blob, async () => true)) === "sound";
    for await (const _ of await read(blob.blobId, { start: 0, end: 1 })) return true;
    return false;
  } catch (error) {
    if (!(error instanceof DepositoError)) throw error;
    logger.debug({ holder: node, blob: blob.blobId, err: error }, "a holder failed to read its replica for a probe");
    return false;
  }
}
