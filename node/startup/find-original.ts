/** The startup step that looks for this node at its previous address. If it still runs there, this is a clone. */

import { formatAddress } from "../base/addresses.ts";
import { asExpectedError } from "../base/errors.ts";
import { OutdatedDirectoryError } from "../consensus/membership/outdated-directory.ts";
import type { PeerClient } from "../peers/types.ts";
import type { DataDirectory } from "../storage/types.ts";
import { identityOf } from "./bootstrap.ts";
import type { NodeContext } from "./node-context.ts";

/**
 * Call it before the peer port opens, so that the node cannot find itself.
 * @throws {OutdatedDirectoryError} if the original has peers, which would take this node for it.
 */
export async function findOriginal(
  { formerAddress, logger }: NodeContext,
  directory: DataDirectory,
  peers: PeerClient,
): Promise<void> {
  if (formerAddress === undefined) return;
  const { nodeId, incarnation } = identityOf(directory);
  const hello = await peers.hello(formerAddress).catch((error: unknown) => void asExpectedError(error));
  if (hello?.self.incarnation !== incarnation) return;
  logger.warn(
    `this directory is a copy of node ${nodeId}, which is running at ${formatAddress(formerAddress)}. ` +
      "The two do not share their files",
  );
  if (hello.roster?.members.length !== 1) throw new OutdatedDirectoryError(nodeId, "clone");
}
