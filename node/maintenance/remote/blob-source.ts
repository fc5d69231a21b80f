/** Reads a blob's verified bytes from the nodes that hold it, for an upload to a remote. */

import { asExpectedError, DepositoError } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import { reportLoss } from "../../peers/rpc/serve-calls.ts";
import { presentSources } from "../read-sources.ts";
import type { LeaderContext } from "./context.ts";

/**
 * Yields the bytes `[start, end)`, in chunks that are valid until the next read. If a holder fails, the next one
 * continues at the same offset.
 * @throws {DepositoError} `blob-not-found` if no holder can supply them at the moment; the signal's reason
 */
export async function* readFromNodes(
  context: LeaderContext,
  blobId: BlobId,
  { start, end }: { readonly start: number; readonly end: number },
): AsyncGenerator<Uint8Array, void, void> {
  const { options, signal, reportLost } = context;
  const { self, holder, peers, clients } = options;
  const record = context.fileOf(blobId);
  if (record !== undefined && start === end) return;
  let offset = start;
  let cause: DepositoError | undefined;
  for (const node of record === undefined ? [] : presentSources(options, record)) {
    const range = { start: offset, end };
    try {
      const chunks = await (node === self
        ? holder.read(blobId, range, clients.buffers)
        : peers.readBlob(node, blobId, range, signal));
      for await (const chunk of chunks) {
        offset += chunk.length;
        yield chunk;
      }
      return;
    } catch (error) {
      signal.throwIfAborted();
      cause = asExpectedError(error);
      // A peer reports its own losses.
      if (node === self) reportLoss({ reportLost }, blobId, cause);
    }
  }
  throw new DepositoError("blob-not-found", `no node can read blob ${blobId}`, { cause });
}
