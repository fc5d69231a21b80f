import { hasCode } from "../../base/errors.ts";
import { sleep } from "../../base/flow/abort.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import { currentFileState } from "./file-health.ts";

/** There is no event for a node that comes back, so the state is polled. */
const pollIntervalMs = 500;

/**
 * Waits until a file has all replicas that `record` wants, or is changed again; at most `withinMs`, or until `signal`
 * aborts. Returns its present record, or the last one with these bytes if the file was replaced or removed.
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
    const isSettled = current.version !== record.version || currentFileState(options, current) === "safe";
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

/** The present record; undefined also where this node's catalog is closed already. */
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
