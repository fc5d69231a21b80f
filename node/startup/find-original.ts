/** The startup step that looks for this node at its previous address. If it still runs there, this is a clone. */

import { formatAddress } from "../base/addresses.ts";
import { asExpectedError, DepositoError } from "../base/errors.ts";
import { hasSeveralMachines } from "../catalog/placement/machines.ts";
import { OutdatedDirectoryError } from "../consensus/membership/outdated-directory.ts";
import type { PeerClient } from "../peers/types.ts";
import type { DataDirectory } from "../storage/types.ts";
import { identityOf } from "./bootstrap.ts";
import type { NodeContext } from "./node-context.ts";

/**
 * Call it before the peer port opens, so that the node cannot find itself.
 * @throws {DepositoError} `data-directory-foreign` if the original has peers, which would take this node for it.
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
  const members = hello.roster?.members ?? [];
  if (members.length === 1) return;
  if (members.length === 0 || hasSeveralMachines(members)) throw new OutdatedDirectoryError(nodeId, "clone");
  // A copy of a whole store may be wanted, so this is not stored.
  throw new DepositoError(
    "data-directory-foreign",
    `this is a copy of a server with several disks, and would call the disks of its original at ${formerAddress.host}: ` +
      "stop the original, or start the copy where it cannot reach that address",
  );
}
