import type { Clock } from "../../base/clock.ts";
import { parseSha256, type Staged } from "../../base/ids.ts";
import type { BlobFacts } from "../../catalog/types.ts";
import type { LinkedParts, LinkRequest } from "../../storage/holder.ts";
import type { PeerLines } from "../call-lines.ts";
import { unreachable } from "../handshake.ts";
import { malformed, type Serve } from "../serving.ts";
import { blobIdOf, factsOf, isWhole, listOf, refusedAnswer, rowOf, stagedBy } from "./values.ts";

const checksumBytes = 4;

/**
 * Has a peer make one blob of parts that it holds. Older releases refuse it.
 *
 *   caller   blob id, parts, whether to hash ─────────────────────────► facts, checksum
 *   peer                      verifies and links ─► checksum, sha256 ───────────────────► commits ─► staged
 *
 * The peer drops the blob when the call ends before the facts.
 */
export async function linkParts(
  lines: PeerLines,
  { blobId, parts, hashes }: LinkRequest,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<LinkedParts> {
  const { peer, deadlines } = lines;
  const exchange = await lines.begin("own", "link", [blobId, parts.map(rowOf), hashes]);
  // Another holder may take hours longer to read its parts.
  const endSigns = exchange.giveSigns();
  const giveUp = (why: string) => {
    endSigns();
    exchange.abandon(unreachable(`node ${peer}`, why));
  };
  const abort = () => giveUp("the blob was given up");
  const commit = async (facts: BlobFacts, checksum?: number): Promise<Staged> => {
    endSigns();
    exchange.end([rowOf(facts), checksum]);
    const cancel = clock.after(deadlines.commitMs, () => giveUp("does not make the blob durable"));
    try {
      return stagedBy(peer, (await exchange.within(deadlines.progressMs, "is silent", exchange.last, true)).args);
    } finally {
      cancel();
    }
  };
  signal.addEventListener("abort", abort);
  try {
    signal.throwIfAborted();
    const first = await exchange.within(deadlines.progressMs, "is silent", exchange.pieces().next(), true);
    const piece = first.done === true ? Buffer.alloc(0) : first.value;
    const sha256 = parseSha256(piece.toString("hex", checksumBytes));
    if (piece.length < checksumBytes || (hashes && sha256 === undefined)) throw refusedAnswer(peer, "digest of parts");
    return { node: peer, checksum: piece.readUInt32BE(), sha256, commit, abort: async () => abort() };
  } catch (error) {
    abort();
    throw error;
  } finally {
    signal.removeEventListener("abort", abort);
  }
}

export const serveLink: Serve = async ({ args, exchange, services }) => {
  const [id, rows, hashes] = Array.isArray(args) ? (args as readonly unknown[]) : [];
  const request = { blobId: blobIdOf(id), parts: listOf(rows, factsOf), hashes: hashes === true };
  const linked = await services.holder.linkParts(request, exchange.gone);
  try {
    const found = Buffer.alloc(checksumBytes);
    found.writeUInt32BE(linked.checksum);
    await exchange.send(found, Buffer.from(linked.sha256 ?? "", "hex"));
    // Unlike `last`, this gives up on a caller that falls silent.
    if ((await exchange.pieces().next()).done !== true) throw malformed("a blob");
    const last = (await exchange.last).args;
    const [row, checksum] = Array.isArray(last) ? (last as readonly unknown[]) : [];
    const facts = factsOf(row);
    if (facts.blobId !== request.blobId || !isWhole(checksum)) throw malformed("the blob that was begun");
    return { args: await linked.commit(facts, checksum) };
  } catch (error) {
    await linked.abort();
    throw error;
  }
};
