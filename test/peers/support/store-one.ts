/** A shorthand for `storeSmall` in the peer tests. */

import { DepositoError } from "../../../node/base/errors.ts";
import type { NodeId, WriteSequence } from "../../../node/base/ids.ts";
import type { BlobInfo } from "../../../node/catalog/model/types.ts";
import type { PeerClient } from "../../../node/peers/types.ts";

/** Stores a batch of one blob on a peer. */
export async function storeOne(
  client: PeerClient,
  to: NodeId,
  info: BlobInfo,
  bytes: Uint8Array,
  checksum?: number,
): Promise<WriteSequence> {
  const [writeSequence] = await client.storeSmall(to, [{ info, bytes, checksum }]);
  if (writeSequence === undefined) throw new DepositoError("digest-mismatch", "the blob arrived damaged");
  return writeSequence;
}
