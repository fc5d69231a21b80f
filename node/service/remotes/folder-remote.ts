/** The conditions for a remote that is a folder of the server's machine (decision 68). */

import { asExpectedError, DepositoError } from "../../base/errors.ts";
import { hasSeveralMachines } from "../../catalog/placement/machines.ts";
import { nodeOnDisk } from "../../maintenance/health/remote-state.ts";
import { isFolder, type RemoteAddress, type RemoteCredentials } from "../../remote/types.ts";
import type { ServiceOptions } from "../options.ts";
import { type Consequence, consequence } from "../request/consent.ts";
import { withDeadline } from "./try-store.ts";
import type { ConnectionChange } from "./types.ts";

const unusable = (message: string) => new DepositoError("remote-unusable", message);

/** If a disk is not mounted, its folder lies on the disk below, which may be the data's. */
export function onDataDisk(
  { bucket: path }: Pick<RemoteAddress, "bucket">,
  sharesDisk: boolean,
): readonly Consequence[] {
  return sharesDisk ? [consequence("folder-shares-disk", path)] : [];
}

/**
 * Only reads, and lets any bucket pass. Returns whether the folder shares a disk with a node.
 * @throws {DepositoError} `remote-unusable`, `node-mismatch`
 */
export async function checkFolder(
  options: ServiceOptions,
  address: RemoteAddress,
  credentials: RemoteCredentials,
  request: ConnectionChange & { readonly isBackup?: boolean | undefined },
): Promise<boolean> {
  if (!isFolder(address)) return false;
  const { replication, remotes, gossip } = options;
  const { bucket: path } = address;
  await replication.barrier();
  if (hasSeveralMachines(replication.members()))
    throw unusable(
      "this cluster has several machines, and only one would reach the folder: serve that disk with deposito lend, and add the address that it prints",
    );
  if (!request.isBackup)
    throw unusable("a folder can only be the backup, because it is no independent replica: add it with --backup");
  if (request.region ?? request.addressing ?? request.caCertificate)
    throw unusable("a folder has no region, addressing or CA certificate: leave them out");
  const store = await remotes.connect(address, credentials);
  const place = await withDeadline(options, async (signal) => await store.locate?.(signal)).catch(
    (error: unknown) => void asExpectedError(error),
  );
  await store.close();
  // One answer for every cause, so that a caller learns nothing about the machine's paths.
  if (place === undefined)
    throw unusable(
      `the server does not see ${path} as a folder that this command has prepared: run deposito remote add, or remote set --address, on the server's machine, and inside its container if it has one. User ${process.getuid?.()} must be able to enter the folder`,
    );
  if (place.dataDirectory !== undefined)
    throw unusable(`${path} is inside the data directory ${place.dataDirectory}: choose a folder on another disk`);
  return nodeOnDisk(replication, gossip, place.diskName) !== undefined;
}
