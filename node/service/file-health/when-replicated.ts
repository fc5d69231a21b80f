/** Lets a request wait, up to a timeout, until a file has all its replicas. */

import { hasCode } from "../../base/errors.ts";
import { sleep } from "../../base/flow/abort.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import { currentReplicaState } from "./file-health.ts";

/** Nothing signals that a node is reachable again, so the state is polled. */
const pollIntervalMs = 500;

/**
 * Waits until the file has all the replicas that `record` requests, the file changes again, `withinMs` passes or
 * `signal` aborts. Returns the current record, or the last record with this blob if the file was replaced or removed.
 */
export async function whenReplicated(
  options: Pick<ServiceOptions, "replication" | "gossip" | "clock">,
  record: FileRecord,
  { withinMs, signal }: { readonly withinMs: number; readonly signal: AbortSignal },
): Promise<FileRecord> {
  const { replication, clock } = options;
  const deadlineMs = clock.monotonicMs() + withinMs;
  let last = record;
  for (;;) {
    const current = currentRecord(replication, record);
    if (current?.blob.blobId !== record.blob.blobId) return last;
    last = current;
    const remainingMs = deadlineMs - clock.monotonicMs();
    const isSettled = current.version !== record.version || currentReplicaState(options, current) === "safe";
    if (isSettled || remainingMs <= 0 || signal.aborted) return current;
    const woken = new AbortController();
    const wake = () => woken.abort();
    const unsubscribers = [
      replication.files.watch(record.clientId, record.name, wake),
      replication.onClusterChange(wake),
    ];
    await sleep(clock, Math.min(remainingMs, pollIntervalMs), AbortSignal.any([signal, woken.signal]));
    for (const unsubscribe of unsubscribers) unsubscribe();
  }
}

/** Returns the file's current record; undefined if the file is gone or this node's catalog is already closed. */
function currentRecord(
  replication: ServiceOptions["replication"],
  { clientId, name }: FileRecord,
): FileRecord | undefined {
  try {
    return readFile(replication.catalog, clientId, name);
  } catch (error) {
    if (hasCode(error, "no-quorum")) return undefined;
    throw error;
  }
}
